"""Where the server listens, and from which hosts and pages it takes requests."""

import contextlib
import ipaddress
import re
import socket
from dataclasses import dataclass

import psutil  # type: ignore[import-untyped]
from yarl import URL


def parse_public_url(text: str) -> URL:
    """Return the address under which a proxy offers the server, or raise ValueError."""
    with contextlib.suppress(ValueError):
        url = URL(text.strip())
        is_plain = not (url.user or url.query_string or url.fragment)
        is_web = url.scheme in ("http", "https") and url.host and url.port
        if is_web and is_plain and re.fullmatch(r"[\w/.~%-]*", url.raw_path):
            return url.with_path(url.raw_path.rstrip("/") + "/", encoded=True)
    raise ValueError("--public-url must look like https://example.edu/paxos")


def listen(host: str, port: int) -> socket.socket:
    """Return a listening socket, or raise OSError or ValueError."""
    if not host.strip():  # an unset shell variable must not open the server to everybody
        raise ValueError("--host needs a name or an address")
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    is_dual = host == "::" and socket.has_dualstack_ipv6()
    return socket.create_server((host, port), family=family, dualstack_ipv6=is_dual)


@dataclass(frozen=True, slots=True)
class Address:
    """The server as browsers see it.

    Args:
        url: the link without its secret.
        host: the name or address on which it listens.
        others: further links, if it listens on several addresses.
    """

    url: URL
    host: str
    others: tuple[URL, ...] = ()

    @classmethod
    def of(cls, listener: socket.socket, host: str, public_url: URL | None) -> Address:
        """Return the address of a server that listens on `listener`."""
        bound, port, *_ = listener.getsockname()
        if public_url is not None:
            return cls(public_url, host)
        is_everywhere = ipaddress.ip_address(bound).is_unspecified
        hosts = _network_addresses(listener) if is_everywhere else [host]
        first, *others = (
            URL.build(scheme="http", host=host, port=port, path="/") for host in hosts
        )
        return cls(first, host, tuple(others))

    def accepts_host(self, header: str) -> bool:
        """Return whether a `Host` header means this server. Any name could be made to lead here."""
        try:
            name = URL(f"http://{header}").host or ""
            if name not in (self.url.host, self.host.lower(), "localhost"):
                ipaddress.ip_address(name)
        except ValueError:
            return False
        return True

    def accepts_origin(self, origin: str | None, host: str) -> bool:
        """Return whether a request comes from our own page, or from no page at all."""
        public = self.url.origin()
        ours = [str(public.with_port(None) if public.is_default_port() else public)]
        if public.scheme == "http":
            ours.append(f"http://{host.lower()}")
        return origin is None or origin.lower() in ours


def _network_addresses(listener: socket.socket) -> list[str]:
    """Return every address under which other machines may reach `listener`, IPv4 first."""
    families = {listener.family}
    if listener.family == socket.AF_INET6 and not listener.getsockopt(
        socket.IPPROTO_IPV6, socket.IPV6_V6ONLY
    ):
        families.add(socket.AF_INET)
    stopped = {name for name, stats in psutil.net_if_stats().items() if not stats.isup}
    found = [
        ipaddress.ip_address(address.address)
        for name, addresses in psutil.net_if_addrs().items()
        for address in addresses
        if address.family in families and name not in stopped
    ]
    usable = dict.fromkeys(
        address for address in found if not (address.is_loopback or address.is_link_local)
    )
    return [str(host) for host in sorted(usable, key=lambda address: address.version)] or [
        "localhost"
    ]
