"""Requests and replies as msgpack structs, over DEALER and ROUTER sockets."""

import contextlib
import itertools
import time
from collections.abc import Callable, Iterable
from typing import Any, Final, NamedTuple

import msgspec
import zmq

from paxos_engine.distributed.address import Address, PortKind
from paxos_engine.distributed.client_limits import ClientLimit
from paxos_engine.distributed.control import GetSettings, GetStatus
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.report_codec import encode_report
from paxos_engine.distributed.spec import ClusterSpec, describe_difference
from paxos_engine.distributed.transport import (
    MAX_MESSAGE_BYTES,
    MAX_QUEUED_REPLIES,
    Dialer,
    Listeners,
    caller_context,
    drain,
    is_readable,
)
from paxos_engine.distributed.versions import earlier_version, other_version
from paxos_engine.wire.codec import VERSION

POLL_MILLISECONDS: Final = 20
"""How often a waiting caller checks its connection."""

MAX_REQUESTS_PER_TURN: Final = 64

_MORE_WITHOUT_WAITING: Final = int(zmq.SNDMORE | zmq.DONTWAIT)

_DECODE_ERRORS: Final = (msgspec.DecodeError, UnicodeDecodeError, RecursionError)


class Unreachable(ConnectionError):
    """A node did not answer in time."""


class RpcError(Exception):
    """A node refused a request; the message is one line."""


class TooManyClients(RpcError):
    """A node has no room for another client."""


class WrongNode(RpcError):
    """Another node of the cluster has answered, as after two machines have swapped addresses."""


class _Request(msgspec.Struct, array_like=True):
    id: int
    fingerprint: str  # and a slash and the version, so that even 1.x refuses before it acts
    node: str
    body: msgspec.Raw
    is_exempt: bool = False  # from the limit on the number of clients


class Response(msgspec.Struct, array_like=True):
    """A reply to the request `id`. It carries the server's settings if they are incompatible."""

    id: int
    body: msgspec.Raw
    error: str = ""
    settings: dict[str, str] | None = None
    is_full: bool = False
    version: int = 0

    def result[T](self, reply_type: type[T]) -> T:
        """Return the decoded reply; RpcError if the request was refused."""
        if self.error:
            raise (TooManyClients if self.is_full else RpcError)(self.error)
        return _decode(self.body, reply_type)


class Caller(NamedTuple):
    """Where a reply goes: ZeroMQ's id of a connection, and the id of the request."""

    connection: bytes
    request: int


class RpcServer:
    """Listens on the control or service port of a node, for requests of `request_type`."""

    def __init__(
        self,
        listeners: Listeners,
        spec: ClusterSpec,
        node: str,
        port: PortKind,
        request_type: Any,
        max_queued: int = MAX_QUEUED_REPLIES,
    ) -> None:
        address = spec.listen_address(node, port)
        self.socket = listeners.listen(zmq.ROUTER, node, address, MAX_MESSAGE_BYTES, max_queued)
        listeners.reserve.client_ports.add(address.port)
        # The control port has no limit: `status` must work when the service port is full.
        self._limit = ClientLimit(node, listeners.reserve) if port == "service" else None
        self._spec = spec
        self._node = node
        self._decoder = msgspec.msgpack.Decoder(request_type)

    def serve(self, handle: Callable[[Caller, Any], object]) -> None:
        """Answer waiting requests. `handle` returns the reply, or None to call `reply` later."""
        for _ in range(MAX_REQUESTS_PER_TURN):
            if not is_readable(self.socket):
                return
            sender = self.socket.recv(copy=False)
            connection = sender.bytes
            (data, *_) = self.socket.recv_multipart()
            caller = Caller(connection, 0)
            try:
                request = msgspec.msgpack.decode(data, type=_Request)
                caller = Caller(connection, request.id)
                fingerprint, _, version = request.fingerprint.partition("/")
                if (fingerprint, request.node) != (self._spec.fingerprint, self._node):
                    self._send(caller, None, "the cluster files differ", self._spec.settings)
                elif self._limit and (
                    reason := self._limit.refusal(
                        connection, _descriptor(sender), request.is_exempt
                    )
                ):
                    self._send(caller, None, reason, is_full=True)
                elif version != str(VERSION) and not _asks_for_status(request):
                    self._send(caller, None, other_version(self._node))
                elif (reply := handle(caller, self._decoder.decode(request.body))) is not None:
                    self._send(caller, reply)
            except _DECODE_ERRORS:
                self._send(caller, None, f"{self._node} does not understand the request")
            except RpcError as error:
                self._send(caller, None, str(error))

    def reply(self, caller: Caller, reply: object) -> None:
        """Send a reply without blocking; it is dropped if the caller has gone."""
        self._send(caller, reply)

    def refuse(self, caller: Caller, reason: str) -> None:
        """Like `reply`, for a request that has failed."""
        self._send(caller, None, reason)

    def notify(self, connection: bytes, reply: object) -> bool:
        """Send a reply that nobody has asked for; return False if the caller has gone."""
        self.socket.router_mandatory = True
        try:
            self._send(Caller(connection, 0), reply)
        except zmq.ZMQError as error:
            return error.errno != zmq.EHOSTUNREACH  # otherwise its queue is full
        finally:
            self.socket.router_mandatory = False
        return True

    def _send(
        self,
        caller: Caller,
        reply: object,
        error: str = "",
        settings: dict[str, str] | None = None,
        is_full: bool = False,
    ) -> None:
        body = msgspec.Raw(encode_report(reply))
        response = Response(caller.request, body, error, settings, is_full, VERSION)
        data = encode_report(response)
        self.socket.send(caller.connection, _MORE_WITHOUT_WAITING)
        self.socket.send(data)


class RpcClient(contextlib.AbstractContextManager["RpcClient"]):
    """A connection to one port of a node, for one thread at a time. It never resends.

    With `at`, it dials that in place of the node's address in the cluster file. A node of another
    version refuses every request, unless `any_version` is set. It then tells only its status.
    """

    def __init__(
        self,
        spec: ClusterSpec,
        key: ClusterKey,
        node: str,
        port: PortKind = "control",
        *,
        at: Address | None = None,
        any_version: bool = False,
    ) -> None:
        self.node = node
        self._any_version = any_version
        self._fingerprint = spec.fingerprint if any_version else f"{spec.fingerprint}/{VERSION}"
        self._spec = spec
        address = (at or spec.nodes[node]).for_port(port)
        local = None if at else spec.local_address(node, port)
        self._dialer = Dialer(caller_context(), zmq.DEALER, key, address, local)
        self.socket = self._dialer.socket
        self._ids = itertools.count(1)

    def __exit__(self, *error: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the connection."""
        self.socket.close()

    @property
    def address(self) -> Address:
        """The host and port that it tries."""
        return self._dialer.address

    def is_connected(self) -> bool:
        """Return whether a request could be sent now."""
        return self._dialer.check()

    def send(self, request: object, *, is_exempt: bool = False) -> int | None:
        """Send a request and return its id; None if the connection is down.

        With `is_exempt`, the node serves it even if it has `MAX_CLIENTS` already.
        """
        number = next(self._ids)
        body = msgspec.Raw(msgspec.msgpack.encode(request))
        envelope = _Request(number, self._fingerprint, self.node, body, is_exempt)
        data = msgspec.msgpack.encode(envelope)
        return number if self._dialer.check() and self._dialer.send(data) else None

    def receive(self) -> Response | None:
        """Return the next waiting response, if any.

        Raises:
            WrongNode: it comes from another node. The connection then follows the host name.
            RpcError: it is malformed.
        """
        for data in drain(self.socket, 1):
            response = _decode(data, Response)
            if response.version < VERSION and not self._any_version:
                response.error = earlier_version([self.node])
                return response
            self._dialer.is_misdirected = response.settings is not None
            if response.settings is not None:
                if not describe_difference(self._spec.settings, response.settings):
                    raise WrongNode(
                        f"another node answers at {self._dialer.endpoint} in place of {self.node}:"
                        f" make {self._spec.nodes[self.node].host} lead to the right machine"
                    )
                response.error = files_differ(self._spec, self.node, response.settings)
            return response
        return None

    def call[T](self, request: object, reply_type: type[T], timeout: float) -> T:
        """Send a request once, and wait for its reply.

        Raises:
            Unreachable: no reply came within `timeout` seconds.
            RpcError: the node refused the request.
        """
        deadline = time.monotonic() + timeout
        number = None
        while time.monotonic() < deadline:
            number = number or self.send(request)
            self.socket.poll(POLL_MILLISECONDS, zmq.POLLIN if number else zmq.POLLOUT)
            while (response := self.receive()) is not None:
                if response.id == number:
                    return response.result(reply_type)
        raise Unreachable(f"{self.node} does not answer at {self.address}")


def addresses_text(clients: Iterable[RpcClient]) -> str:
    """Name the addresses that were tried, as in "C1 at db1:7417, C2 at db2:7420"."""
    return ", ".join(sorted(f"{client.node} at {client.address}" for client in clients))


def files_differ(spec: ClusterSpec, node: str, settings: dict[str, str]) -> str:
    """Return the message for a node that runs with other `settings` than `spec` has."""
    difference = describe_difference(spec.settings, settings) or "it has other settings"
    return (
        f"{node} runs with a different cluster.toml ({difference}): use the same file everywhere,"
        " and restart paxos-tui up after a change"
    )


def _asks_for_status(request: _Request) -> bool:
    try:
        msgspec.msgpack.decode(request.body, type=GetStatus | GetSettings)
    except msgspec.ValidationError:
        return False
    return True


def _descriptor(frame: zmq.Frame) -> int:
    """Return the file descriptor on which `frame` arrived."""
    return int(frame.get(zmq.SRCFD))


def _decode[T](data: bytes | msgspec.Raw, expected: type[T]) -> T:
    try:
        return msgspec.msgpack.decode(data, type=expected)
    except _DECODE_ERRORS as error:
        raise RpcError("a reply cannot be read: use the same version everywhere") from error
