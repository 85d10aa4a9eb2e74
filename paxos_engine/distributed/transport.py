"""Creates every ZeroMQ socket: encrypted with CURVE, open only to the cluster key, and bounded."""

import contextlib
import errno
import functools
import hmac
import os
import time
from collections.abc import Iterator, Mapping
from socket import AF_INET6, create_connection, create_server
from typing import Final

import zmq

from paxos_engine.distributed.address import Address
from paxos_engine.distributed.client_limits import FileReserve
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.resolver import RESOLVE_INTERVAL, poll_address
from paxos_engine.wire.pump import PortInUse

type Socket = zmq.Socket[bytes]

MAX_MESSAGE_BYTES: Final = 1 << 20
"""The largest message that a listener accepts, including the 33 bytes that CURVE adds.

ZeroMQ disconnects whoever sends more.
"""

MAX_REPLY_BYTES: Final = 16 << 20
"""The largest message that a caller accepts; a page of the longest results fits."""

MAX_QUEUED: Final = 512
"""How many messages may wait to be sent on a connection, or to be read by a listener."""

MAX_QUEUED_REPLIES: Final = 4096
"""More replies than a program can be waiting for, so that none is dropped."""

MAX_CALLER_SOCKETS: Final = 16_384
"""ZeroMQ's default of 1,023 would run out before the leaders refuse a subscription."""

REDIAL_SECONDS: Final = 10.0
"""How long a connection may be down or misdirected before the same IP address is dialled again."""

LOCAL_RETRY_SECONDS: Final = 0.1

_PEER_DOMAIN: Final = "peer"
_CALLER_DOMAIN: Final = "paxos"
"""These tell the authenticator whether a connection has come to a peer port or to another."""

_GREETING_START: Final = b"\xff"
"""What a ZeroMQ listener sends first, without being asked."""

_OPTIONS: Final = {
    zmq.LINGER: 0,
    zmq.SNDHWM: MAX_QUEUED,
    zmq.HANDSHAKE_IVL: 5000,
    zmq.CONNECT_TIMEOUT: 2000,
    zmq.RECONNECT_IVL: 50,
    zmq.RECONNECT_IVL_MAX: 400,
}

_DIALER_OPTIONS: Final = {
    # Drop a silent connection early: TCP's backoff would keep it so long after the link is back.
    zmq.HEARTBEAT_IVL: 1000,
    zmq.HEARTBEAT_TIMEOUT: 4000,
    # libzmq aborts if a heartbeat times out on a full queue. Only requested replies arrive here.
    zmq.RCVHWM: 0,
}

_KEEPALIVE_OPTIONS: Final = {
    zmq.TCP_KEEPALIVE: 1,
    zmq.TCP_KEEPALIVE_IDLE: 2,
    zmq.TCP_KEEPALIVE_INTVL: 1,
    zmq.TCP_KEEPALIVE_CNT: 4,
    zmq.TCP_MAXRT: 4000,  # ignored on macOS
}

# Free the descriptors of callers that have vanished. A suspended caller stays only while TCP's
# buffers hold its replies: once they are full, `TCP_MAXRT` drops it. Heartbeats would drop all.
_LISTENER_OPTIONS: Final = {zmq.RCVHWM: MAX_QUEUED, **_KEEPALIVE_OPTIONS}

# Plain integers, because operations on enum flags are slow.
READABLE: Final = int(zmq.POLLIN)
_WRITABLE: Final = int(zmq.POLLOUT)
_DONT_WAIT: Final = int(zmq.DONTWAIT)


class Listeners:
    """The listening sockets of a process, and the authenticator that guards them.

    CURVE alone would admit anyone who knows the public key.
    """

    def __init__(self, key: ClusterKey) -> None:
        from zmq.auth.thread import ThreadAuthenticator  # noqa: PLC0415 - slow; callers skip it

        self.reserve = FileReserve()
        self.context: zmq.Context[Socket] = zmq.Context()
        self.peer_connections = 0  # how many have been admitted so far
        self._key = key
        self._sockets: list[Socket] = []
        self._authenticator = ThreadAuthenticator(self.context)
        for domain in (_PEER_DOMAIN, _CALLER_DOMAIN):
            self._authenticator.configure_curve_callback(domain, self)
        self._authenticator.start()

    def callback(self, domain: str, public_key: bytes) -> bool:
        """Tell the authenticator whether to admit a caller that has proved to own `public_key`."""
        is_admitted = hmac.compare_digest(public_key, self._key.public)
        if is_admitted and domain == _PEER_DOMAIN:
            self.peer_connections += 1
        return is_admitted

    def listen(
        self,
        kind: int,
        node: str,
        address: Address,
        max_bytes: int,
        max_queued: int = MAX_QUEUED_REPLIES,
    ) -> Socket:
        """Return a bound socket for messages up to `max_bytes`; PortInUse if binding fails."""
        socket = _new_socket(self.context, kind, self._key, max_bytes, _LISTENER_OPTIONS)
        self._sockets.append(socket)
        socket.curve_server = True
        socket.zap_domain = (_PEER_DOMAIN if kind == zmq.PULL else _CALLER_DOMAIN).encode()
        socket.sndhwm = max_queued
        try:
            resolved = address.resolve()
            socket.ipv6 = ":" in resolved.host
            if resolved.host == "::":  # ZeroMQ's own socket would take all IPv4 addresses too
                ipv6_only = create_server(resolved, family=AF_INET6)
                ipv6_only.setblocking(False)
                socket.set(zmq.USE_FD, ipv6_only.detach())
            socket.bind(f"tcp://{resolved}")
        except (OSError, zmq.ZMQError) as error:
            raise bind_error(node, address, error) from error
        return socket

    def close(self) -> None:
        """Close the sockets first, because without the authenticator they would admit others."""
        for socket in self._sockets:
            socket.close()
        self._authenticator.stop()
        self.context.destroy()


class Dialer:
    """An outgoing connection, which queues nothing while it is down.

    ZeroMQ reconnects by itself. But it would resolve names on its only I/O thread, where a slow
    name server stalls all connections, so `check` does that in the background. It follows a name
    to its new address while the connection is down, or while its owner has set `is_misdirected`.
    It also dials the same address again then, because NAT or a proxy may now lead elsewhere.
    It never leaves a connection that works, because the name server's answer may be the stale one.

    It prefers the address `local`, if something on this machine listens there.
    """

    def __init__(
        self,
        context: zmq.Context[Socket],
        kind: int,
        key: ClusterKey,
        address: Address,
        local: Address | None = None,
        options: Mapping[zmq.SocketOption, int] = _DIALER_OPTIONS,
    ) -> None:
        self.address = address
        self.endpoint: Address | None = None  # the IP address that was dialled last
        self.is_misdirected = False  # whether another node answers on this connection
        self._is_closing = False
        self._public = address
        self._local = local
        self._try_local_at = 0.0
        self.socket = _dialing_socket(context, kind, key, options)
        self._down_since: float | None = None
        self._redial_at = 0.0
        self._may_move_at = 0.0
        self._move_delay = RESOLVE_INTERVAL
        self.check()

    def check(self) -> bool:
        """Return whether a message can be sent now. Call this regularly."""
        now = time.monotonic()
        is_writable = bool(_events(self.socket) & _WRITABLE)
        if is_writable and self._is_closing:
            return False
        if not is_writable:
            self.is_misdirected = False
        if is_writable and not self.is_misdirected:
            self._redial_at = now + REDIAL_SECONDS
            self._down_since = None
            return True
        if self._down_since is None:
            self._down_since = now
            self._may_move_at = now
            self._move_delay = RESOLVE_INTERVAL
        self._choose_address(now)
        if resolved := poll_address(self.address, self._down_since):
            has_moved = resolved != self.endpoint
            if now >= self._redial_at or (has_moved and now >= self._may_move_at):
                self._hang_up(now)
                # ZeroMQ closes in the background, and would lose what is sent meanwhile. Once a new
                # connection is up, nothing would tell the two apart.
                if not is_writable:
                    self._dial(resolved, now)
                return False
        return is_writable

    def reconnect(self) -> None:
        """Close the connection, so that `check` dials a new one."""
        self._hang_up(time.monotonic())

    def reset_backoff(self) -> None:
        """If the connection is down, look its name up as often as if it had just been lost."""
        if self._down_since is not None:
            self._down_since = time.monotonic()

    def send(self, data: bytes) -> bool:
        """Send without blocking; return False if the connection is down or full."""
        try:
            self.socket.send(data, _DONT_WAIT)
        except zmq.Again:
            return False
        return True

    def _choose_address(self, now: float) -> None:
        if self._local is None or now < self._try_local_at:
            return
        self._try_local_at = now + LOCAL_RETRY_SECONDS
        address = self._local if self._local.is_open_here() else self._public
        if address != self.address:
            self.address = address
            self._redial_at = now

    def _hang_up(self, now: float) -> None:
        self._is_closing = True
        self._redial_at = now
        _disconnect(self.socket, self.endpoint)

    def _dial(self, resolved: Address, now: float) -> None:
        if resolved != self.endpoint:
            # A name with changing answers must not cut every handshake on a slow link short.
            self._may_move_at = now + self._move_delay
            self._move_delay = min(2 * self._move_delay, REDIAL_SECONDS)
        self._redial_at = now + REDIAL_SECONDS
        self._is_closing = False
        self.endpoint = resolved
        self.is_misdirected = False
        _connect(self.socket, resolved)


class PeerDialer(Dialer):
    """The connection to a peer, which can fill the peer's queue and so must have no heartbeats.

    libzmq aborts if it finds a heartbeat behind a full queue, on a connection that has died since.
    TCP keepalive takes their place. That cannot see past a proxy, nor end a busy connection on
    macOS. So a second connection carries only heartbeats, and the first is replaced along with it.
    """

    def __init__(
        self,
        context: zmq.Context[Socket],
        key: ClusterKey,
        address: Address,
        local: Address | None = None,
    ) -> None:
        self._pulse = _dialing_socket(context, zmq.PUSH, key, _DIALER_OPTIONS)
        self._had_pulse = False
        super().__init__(context, zmq.PUSH, key, address, local, _KEEPALIVE_OPTIONS)

    def check(self) -> bool:
        """Return whether a message can be sent now. Call this regularly."""
        has_pulse = bool(_events(self._pulse) & _WRITABLE)
        if self._had_pulse and not has_pulse:
            self.reconnect()
        is_up = super().check()
        self._had_pulse = is_up and has_pulse
        return is_up

    def close(self) -> None:
        """Close both connections."""
        self.socket.close()
        self._pulse.close()

    def _hang_up(self, now: float) -> None:
        super()._hang_up(now)
        self._had_pulse = False
        _disconnect(self._pulse, self.endpoint)

    def _dial(self, resolved: Address, now: float) -> None:
        super()._dial(resolved, now)
        _connect(self._pulse, resolved)


def sends_greeting(address: Address, timeout: float) -> bool:
    """Return whether ZeroMQ listens on `address`. A proxy accepts even if nothing is behind it."""
    try:
        with create_connection(address.resolve(), timeout) as connection:
            return connection.recv(1) == _GREETING_START
    except OSError:
        return False


def caller_context() -> zmq.Context[Socket]:
    """Return this process's context for outgoing requests."""
    return _caller_context(os.getpid())


@functools.cache
def _caller_context(pid: int) -> zmq.Context[Socket]:
    context: zmq.Context[Socket] = zmq.Context()
    context.set(zmq.MAX_SOCKETS, MAX_CALLER_SOCKETS)
    return context


def is_readable(socket: Socket) -> bool:
    """Return whether a message is waiting."""
    return bool(_events(socket) & READABLE)


def drain(socket: Socket, limit: int) -> Iterator[bytes]:
    """Yield up to `limit` waiting frames, without blocking."""
    for _ in range(limit):
        try:
            yield socket.recv(_DONT_WAIT)
        except zmq.Again:
            return


def bind_error(node: str, address: Address, error: OSError | zmq.ZMQError) -> PortInUse:
    """Return the one-line error for an address on which a node cannot listen."""
    code = error.errno or 0
    if code == errno.EADDRINUSE:
        problem = "the port is in use; stop the program that has it, or edit cluster.toml"
    elif code in (errno.EADDRNOTAVAIL, errno.ENODEV):
        problem = (
            f"that is not an address of this machine; start {node} there, or edit cluster.toml;"
            " behind NAT, give --listen with an address that this machine has"
        )
    else:
        problem = error.strerror or os.strerror(code)
    return PortInUse(f"{node} cannot listen on {address}: {problem}")


def _events(socket: Socket) -> int:
    return int(socket.get(zmq.EVENTS))


def _connect(socket: Socket, endpoint: Address) -> None:
    socket.ipv6 = ":" in endpoint.host
    socket.connect(f"tcp://{endpoint}")


def _disconnect(socket: Socket, endpoint: Address | None) -> None:
    if endpoint is not None:
        with contextlib.suppress(zmq.ZMQError):  # there may be no such endpoint any more
            socket.disconnect(f"tcp://{endpoint}")


def _dialing_socket(
    context: zmq.Context[Socket],
    kind: int,
    key: ClusterKey,
    options: Mapping[zmq.SocketOption, int],
) -> Socket:
    socket = _new_socket(context, kind, key, MAX_REPLY_BYTES, options)
    socket.curve_serverkey = key.public
    socket.immediate = True
    return socket


def _new_socket(
    context: zmq.Context[Socket],
    kind: int,
    key: ClusterKey,
    max_bytes: int,
    options: Mapping[zmq.SocketOption, int],
) -> Socket:
    socket = context.socket(kind)
    for option, value in {**_OPTIONS, **options}.items():
        socket.set(option, value)
    socket.maxmsgsize = max_bytes
    socket.curve_secretkey = key.secret
    socket.curve_publickey = key.public
    return socket
