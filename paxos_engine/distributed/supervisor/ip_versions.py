"""Compares the IP version of `--listen` with that of the address which the others dial."""

import ipaddress
import logging
import time
from collections.abc import Iterable, Sequence
from typing import Final

from paxos_engine.distributed.address import Address, resolve_all
from paxos_engine.distributed.resolver import poll_address
from paxos_engine.distributed.spec import ClusterSpec

_WILDCARDS: Final = {4: "0.0.0.0", 6: "::"}

_log = logging.getLogger(__name__)


def wildcard_advice(spec: ClusterSpec, host: str) -> str:
    """Name the `--listen` that stands for all addresses of the version under which `host` is known.

    If its name does not show that, as when it is loopback here, the other hosts do.
    """
    found = resolve_all(address.host for address in spec.nodes.values())
    ips = {name: ip for name, ip in found.items() if isinstance(ip, str)}
    telling = {name: ip for name, ip in ips.items() if _shows_version(name, ip)}
    versions = _versions([telling[host]] if host in telling else telling.values())
    choices = [f"{_WILDCARDS[v]} for all its IPv{v} addresses" for v in versions or _WILDCARDS]
    return ", or ".join(choices)


class VersionMismatchWarner:
    """Warns once for each host of `names` whose IP version is not that of `listen`.

    It does not refuse, because a proxy may translate. A name may resolve only once its nodes run.
    """

    def __init__(self, spec: ClusterSpec, names: Sequence[str], listen: str) -> None:
        self._listen = listen
        self._unchecked = {spec.nodes[name].host for name in names} if listen else set()
        self._started_at = time.monotonic()

    def check(self) -> None:
        """Check the hosts whose addresses have become known. Call this regularly."""
        for host in sorted(self._unchecked):
            if address := poll_address(Address(host, 0), self._started_at):
                self._unchecked.remove(host)
                self._compare(host, address.host)

    def _compare(self, host: str, ip: str) -> None:
        dialled = _version(ip)
        if dialled == _version(self._listen) or not _shows_version(host, ip):
            return
        _log.warning(
            "--listen %s takes only IPv%d, but the others dial %s over IPv%d: unless a proxy"
            " translates, restart with --listen %s",
            self._listen,
            _version(self._listen),
            host if host == ip else f"{host} ({ip})",
            dialled,
            _WILDCARDS[dialled],
        )


def _shows_version(host: str, ip: str) -> bool:
    """Return False for a name that may be loopback only here, as a machine's own is on Debian."""
    return host in (ip, "localhost") or not ipaddress.ip_address(ip).is_loopback


def _versions(ips: Iterable[str]) -> list[int]:
    return sorted({_version(ip) for ip in ips})


def _version(ip: str) -> int:
    return ipaddress.ip_address(ip).version
