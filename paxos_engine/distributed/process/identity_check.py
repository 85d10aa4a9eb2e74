"""Finds out whether a connection to a peer has reached another node.

Machines with the same ports can swap addresses. All nodes have the same key, so the handshake with
the wrong one succeeds, and a peer port never replies. But the control port beside it refuses a
request that is meant for another node.

Each check opens a new connection, so it shows where the address leads now. Behind NAT or a proxy,
an older connection to the peer port may still lead to the wrong node.
"""

import contextlib
import time
from typing import Final

import zmq

from paxos_engine.distributed.address import Address
from paxos_engine.distributed.control import GetSettings
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.rpc import RpcClient, RpcError
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.transport import Dialer

RECHECK_SECONDS: Final = 30.0
"""The time between two checks. ZeroMQ may have reconnected unnoticed while the node was busy."""

MISDIRECTED_RECHECK_SECONDS: Final = 1.0
"""The same after a check has failed, so that a corrected forwarding is noticed soon."""


def shares_port(spec: ClusterSpec, name: str) -> bool:
    """Return whether another node has the port of `name`, and so could be taken for it."""
    ports = [address.port for address in spec.nodes.values()]
    return ports.count(spec.nodes[name].port) > 1


class IdentityCheck:
    """Sets `dialer.is_misdirected`, and reconnects once the address leads to the right node again.

    An IP address is used until a check fails there, and then not until one passes.
    """

    def __init__(self, spec: ClusterSpec, key: ClusterKey, peer: str, dialer: Dialer) -> None:
        self._spec = spec
        self._key = key
        self._peer = peer
        self._dialer = dialer
        self._endpoint: Address | None = None  # of the connection that is checked
        self._wrong_endpoint: Address | None = None  # set if the last check has failed
        self._recheck_at = 0.0
        self._client: RpcClient | None = None  # open until the reply has come
        self._request: int | None = None

    @property
    def has_failed(self) -> bool:
        """Whether the last check has found another node at the address that is dialled now."""
        return self._wrong_endpoint is not None and self._wrong_endpoint == self._dialer.endpoint

    def tick(self) -> None:
        """Begin or continue a check, without blocking."""
        endpoint = self._dialer.endpoint if self._dialer.check() else None
        now = time.monotonic()
        if endpoint != self._endpoint or now >= self._recheck_at:
            self.close()
            self._endpoint = endpoint
            self._recheck_at = now + RECHECK_SECONDS
            if endpoint is not None:
                # Without a free descriptor, the check waits for its next turn.
                with contextlib.suppress(zmq.ZMQError):
                    self._client = RpcClient(
                        self._spec, self._key, self._peer, at=endpoint, any_version=True
                    )
        if self._client is not None:
            self._ask(self._client)

    def close(self) -> None:
        """End the check that runs, if any."""
        if self._client is not None:
            self._client.close()
        self._client = None
        self._request = None

    def _ask(self, client: RpcClient) -> None:
        self._request = self._request or client.send(GetSettings())
        try:
            if (response := client.receive()) is None:
                return
            response.result(dict[str, str])
        except RpcError:
            self._dialer.is_misdirected = True
            self._wrong_endpoint = self._endpoint
            self._recheck_at = time.monotonic() + MISDIRECTED_RECHECK_SECONDS
        else:
            if self.has_failed:
                self._dialer.reconnect()  # the connection may be older than the correction
            self._wrong_endpoint = None
        self.close()
