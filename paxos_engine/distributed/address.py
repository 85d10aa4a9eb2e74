"""Node addresses: parsing, name resolution, and the ports of a node."""

from __future__ import annotations

import ipaddress
import re
import socket
from typing import Final, Literal, NamedTuple, TypeAlias

from paxos_engine.runtime.config import ConfigError

PortKind: TypeAlias = Literal["peer", "control", "service"]
"""Who connects to a port: other nodes, consoles and `status`, or the user's programs."""

PORT_KINDS: Final[tuple[PortKind, ...]] = ("peer", "control", "service")
"""The consecutive ports of a node, starting at the one in its address."""

MAX_PORT: Final = 65_536 - len(PORT_KINDS)

_HOST_NAME: Final = re.compile(r"(?![\d.]+$)(?:\w[\w-]{0,62}\.)*\w[\w-]{0,62}\.?", re.ASCII)
_ADDRESS: Final = re.compile(r"(\[.*\]|[^:]*):([0-9]{1,9})")


class Address(NamedTuple):
    """A host name or IP address, and a TCP port."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    def for_port(self, kind: PortKind) -> Address:
        """Return the address of one of this node's ports."""
        return Address(self.host, self.port + PORT_KINDS.index(kind))

    def resolve(self) -> Address:
        """Return the address with an IP address as its host; OSError if there is none.

        Listeners and callers must pick the same one of several: the lowest, and IPv4 before IPv6.
        """
        if is_ip_address(self.host):
            return self
        found = socket.getaddrinfo(self.host, None, type=socket.SOCK_STREAM)
        _, host = min((family != socket.AF_INET, str(where[0])) for family, *_, where in found)
        return Address(host, self.port)

    def try_bind(self) -> None:
        """Raise OSError unless this machine could listen on the address now."""
        family, *_, where = socket.getaddrinfo(*self.resolve(), type=socket.SOCK_STREAM)[0]
        with socket.socket(family) as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # as ZeroMQ does
            probe.bind(where)


def is_ip_address(host: str) -> bool:
    """Return whether `host` is an IPv4 or IPv6 address rather than a name."""
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def is_local(host: str) -> bool:
    """Return whether `host` is an address or name of this machine."""
    try:
        Address(host, 0).try_bind()
    except OSError:
        return False
    return True


def parse_host(text: str) -> str:
    """Return a host name or IP address in its normal form; ConfigError if it is neither."""
    host = text.strip().lower().removeprefix("[").removesuffix("]")
    if is_ip_address(host) and re.fullmatch(r"[\w:.%-]+", host, re.ASCII):
        ip = ipaddress.ip_address(host)
        if ip.is_unspecified or ip.is_multicast:
            raise ConfigError(f"nobody can connect to {ip}: give the machine's own address")
        return str(ip)
    if len(host) > 253 or not _HOST_NAME.fullmatch(host):
        hint = ": set the port with --base-port" if _ADDRESS.fullmatch(text) else ""
        raise ConfigError(f"{text[:80]!r} is not a host name or an IP address{hint}")
    return host


def parse_address(text: str) -> Address:
    """Parse `host:port` or `[IPv6]:port`; ConfigError if it is neither."""
    found = _ADDRESS.fullmatch(text.strip())
    if found is None:
        raise ConfigError(f"{text[:80]!r} is not an address: write HOST:PORT or [IPV6]:PORT")
    return Address(parse_host(found[1]), int(found[2]))
