"""The cluster file, cluster.toml: members, addresses, quorums, state machine and options."""

import json
import os
import pkgutil
import re
import sys
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from hashlib import sha256
from importlib.machinery import PathFinder
from os.path import realpath
from pathlib import Path
from typing import Final

import msgspec

from paxos_engine.distributed.address import (
    MAX_PORT,
    PORT_KINDS,
    WILDCARD_LOOPBACKS,
    Address,
    PortKind,
    is_local,
    parse_address,
)
from paxos_engine.distributed.events.eventlog import DEFAULT_MAX_BYTES
from paxos_engine.distributed.listen_files import read_listen_hosts
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.assembly.parameters import node_names
from paxos_engine.roles.clients.flow import MAX_IN_FLIGHT_BYTES
from paxos_engine.roles.history.machine import KeyValueStore, StateMachine, error_text
from paxos_engine.runtime.config import MAX_NODES, ClusterConfig, ConfigError
from paxos_engine.runtime.machine_check import MachineFactory
from paxos_engine.system.tomlfile import TomlError, parse_toml, read_text_file, suggestion

CLUSTER_FILE: Final = "cluster.toml"
MAX_FILE_BYTES: Final = 64 << 10
MIN_EVENT_BYTES: Final = 64 << 10

_DEFAULTS: Final = ClusterConfig()


class Options(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The `[options]` table; see `ClusterConfig`. `event_bytes` caps each node's event files."""

    heartbeat_every: float = _DEFAULTS.heartbeat_every
    election_timeout: float = _DEFAULTS.election_timeout
    gap_fill_after: float = _DEFAULTS.gap_fill_after
    pipeline: int = _DEFAULTS.pipeline
    batch: int = _DEFAULTS.batch
    snapshot_every: int = _DEFAULTS.snapshot_every
    retain: int = _DEFAULTS.retain
    thrifty: bool = False
    distinguished: bool = False
    written_off: tuple[str, ...] = ()
    event_bytes: int = DEFAULT_MAX_BYTES


class _Document(msgspec.Struct, forbid_unknown_fields=True):
    id: str
    nodes: dict[str, str]
    machine: str = ""
    phase1: int = 0
    phase2: int = 0
    options: Options = Options()
    predecessor: str = ""


@dataclass(frozen=True)
class ClusterSpec:
    """The validated contents of a cluster file.

    Args:
        directory: holds the file, the key, and the disks of this machine's nodes.
        id: a random id, which the disks carry too.
        nodes: the address of each leader, acceptor and client.
        phase1: the phase 1 quorum size; 0 for a majority.
        phase2: the phase 2 quorum size; 0 for a majority.
        machine: the state machine as `module:Class`; empty for the key-value store.
        options: timing and limits.
        predecessor: the id of the cluster whose history the disks started with, if any.
        listen: the `--listen` of this machine's nodes that have one. It is not in the file.

    Raises:
        ConfigError: a value is invalid.
    """

    directory: Path
    id: str
    nodes: Mapping[str, Address]
    phase1: int = 0
    phase2: int = 0
    machine: str = ""
    options: Options = field(default_factory=Options)
    predecessor: str = ""
    listen: Mapping[str, str] = field(default_factory=dict, compare=False)

    def __post_init__(self) -> None:
        if not re.fullmatch("[0-9a-f]{16}", self.id):
            raise ConfigError(f"id is {self.id[:40]!r}: restore the 16 digits that init wrote")
        if self.machine and not re.fullmatch(r"[\w.]{1,200}:[\w.]{1,200}", self.machine):
            raise ConfigError(f"machine is {self.machine[:80]!r}: write module:Class")
        if self.options.event_bytes < MIN_EVENT_BYTES:
            raise ConfigError(f"event_bytes must be at least {MIN_EVENT_BYTES}")
        self._check_names()
        self._check_ports()
        _ = self.config  # validates the quorums and options

    @cached_property
    def leaders(self) -> tuple[str, ...]:
        """`L1`, `L2`, ..."""
        return self._names("L")

    @cached_property
    def acceptors(self) -> tuple[str, ...]:
        """`A1`, `A2`, ..."""
        return self._names("A")

    @cached_property
    def clients(self) -> tuple[str, ...]:
        """`C1`, `C2`, ...: the nodes to which programs hand their commands."""
        return self._names("C")

    @cached_property
    def config(self) -> ClusterConfig:
        """The same cluster as a one-process configuration, with the default state machine."""
        options = msgspec.structs.asdict(self.options)
        del options["event_bytes"]
        return ClusterConfig(
            len(self.leaders),
            len(self.acceptors),
            phase1=self.phase1,
            phase2=self.phase2,
            **options,
        )

    @cached_property
    def protocol(self) -> ProtocolConfig:
        """The protocol parameters, with the default state machine."""
        clients = len(self.clients)
        return replace(self.config.shape, clients=clients, room=MAX_IN_FLIGHT_BYTES // clients)

    @cached_property
    def identity(self) -> dict[str, str]:
        """The settings that must never change once a disk exists."""
        return {
            "id": self.id,
            "leaders": str(len(self.leaders)),
            "acceptors": str(len(self.acceptors)),
            "phase1": str(self.protocol.quorums.phase1),
            "phase2": str(self.protocol.quorums.phase2),
            "machine": self.machine or "the key-value store",
        }

    @cached_property
    def settings(self) -> dict[str, str]:
        """All settings as text, to compare the files of two machines."""
        options = msgspec.structs.asdict(self.options)
        return {
            **self.identity,
            "clients": str(len(self.clients)),
            **{name: json.dumps(value) for name, value in options.items()},
            **{name: str(address) for name, address in self.nodes.items()},
        }

    @cached_property
    def fingerprint(self) -> str:
        """A hash of the settings on which processes must agree to talk to each other."""
        shared = (self.identity, len(self.clients), self.options.distinguished)
        return sha256(json.dumps(shared).encode()).hexdigest()[:16]

    def with_listen(self, names: Collection[str], host: str) -> ClusterSpec:
        """Return a copy in which `names` listen on `host`, or if that is empty on their own."""
        listen = {name: other for name, other in self.listen.items() if name not in names}
        if host:
            listen |= dict.fromkeys(names, host)
        return replace(self, listen=listen)

    def listen_address(self, node: str, port: PortKind) -> Address:
        """Return what a node binds for one of its ports."""
        address = self.nodes[node].for_port(port)
        return Address(self.listen.get(node, address.host), address.port)

    def local_address(self, node: str, port: PortKind) -> Address | None:
        """Return where this machine may reach a node without its public address, if anywhere."""
        address = self.nodes[node].for_port(port)
        # A second `up` may start the node later, most likely as its neighbours were started.
        for name in (node, *self.listen):
            if (host := self.listen.get(name)) and self.nodes[name].host == address.host:
                return Address(WILDCARD_LOOPBACKS.get(host, host), address.port)
        return None

    def belongs_here(self, node: str) -> bool:
        """Return whether a node listens on an address of this machine when it runs."""
        host = self.listen_address(node, "peer").host
        return host in WILDCARD_LOOPBACKS or is_local(host)

    def data_dir(self, node: str) -> Path:
        """Return the directory of a node's WAL."""
        return self.directory / "data" / node

    def state_dir(self, node: str) -> Path:
        """Return the directory of the files that reveal a lost or outdated WAL."""
        return self.directory / "state" / node

    def events_dir(self, node: str) -> Path:
        """Return the directory of a node's event files."""
        return self.directory / "events" / node

    def load_machine(self) -> Callable[[], StateMachine]:
        """Import the state machine, which may be installed or lie beside the cluster file.

        Raises:
            ConfigError: it cannot be imported.
        """
        if not self.machine:
            return KeyValueStore
        if (directory := str(self.directory.absolute())) not in sys.path:
            sys.path.append(directory)
        try:
            factory: Callable[[], StateMachine] = pkgutil.resolve_name(self.machine)
        except (Exception, SystemExit) as error:
            raise self._load_error(error) from error
        return factory

    def make_first_machine(self, make: Callable[[], StateMachine]) -> MachineFactory:
        """Make and check a machine of `load_machine`, once a leader's directory is locked.

        Raises:
            ConfigError: it cannot be made, or lacks a method.
        """
        try:
            return MachineFactory(make)
        except ConfigError as error:
            raise ConfigError(f"{error}{self._name_advice()}") from error
        except (Exception, SystemExit) as error:
            raise self._load_error(error) from error

    def _load_error(self, error: BaseException) -> ConfigError:
        problem = f"the machine {self.machine} cannot be loaded: {error_text(error)}"
        if isinstance(error, ModuleNotFoundError) and not self._name_advice():
            problem += f"; install it, or put it in {self.directory}"
        return ConfigError(problem + self._name_advice())

    def _name_advice(self) -> str:
        """Return a clause on why the machine's name misses its file; empty if it does not."""
        module = self.machine.partition(":")[0]
        if module.endswith(".py") and os.path.isfile(self.directory / module):
            return f"; leave out .py in {self.directory / CLUSTER_FILE}"
        name = module.partition(".")[0]
        own = PathFinder.find_spec(name, [str(self.directory)])
        loaded = getattr(sys.modules.get(name), "__spec__", None)
        if own and own.origin and loaded and realpath(loaded.origin or "") != realpath(own.origin):
            path = own.origin.removesuffix("/__init__.py")
            return f"; another module hides {path}: rename yours, also in {CLUSTER_FILE}"
        return ""

    def to_toml(self) -> str:
        """Return the text of the cluster file."""
        lines = [
            "# Every machine needs the same copy of this file, and cluster.key.",
            "# Once disks exist, only addresses, clients and options may change.",
            f'id = "{self.id}"',
            *([f'predecessor = "{self.predecessor}"'] if self.predecessor else []),
            f'machine = "{self.machine}" # module:Class, or empty for the key-value store',
            f"phase1 = {self.phase1} # quorum sizes; 0 is a majority",
            f"phase2 = {self.phase2}",
            "",
            "# Leaders, acceptors and clients. Each uses its TCP port and the next two.",
            "[nodes]",
            *(f'{name} = "{address}"' for name, address in self.nodes.items()),
            "",
            "[options]",
            *(f"{name} = {self.settings[name]}" for name in Options.__struct_fields__),
        ]
        return "\n".join(lines) + "\n"

    def _names(self, prefix: str) -> tuple[str, ...]:
        return node_names(prefix, sum(name.startswith(prefix) for name in self.nodes))

    def _check_names(self) -> None:
        expected = {*self.leaders, *self.acceptors, *self.clients}
        if unexpected := self.nodes.keys() - expected:
            raise ConfigError(
                f"{min(unexpected)[:40]!r} does not belong in [nodes]: number them from L1, A1"
                " and C1, without gaps"
            )
        for kind in ("leaders", "acceptors", "clients"):
            check_count(kind, len(getattr(self, kind)))

    def _check_ports(self) -> None:
        owners: dict[Address, str] = {}
        for name, address in self.nodes.items():
            if not 1 <= address.port <= MAX_PORT:
                raise ConfigError(f"{name} has port {address.port}: give one from 1 to {MAX_PORT}")
            for port in map(address.for_port, PORT_KINDS):
                if owners.setdefault(port, name) != name:
                    raise ConfigError(
                        f"{owners[port]} and {name} both use {port}: a node needs its port and"
                        " the next two"
                    )


def check_count(kind: str, count: int) -> None:
    """Raise ConfigError unless a cluster can have `count` nodes of a kind."""
    if not 1 <= count <= MAX_NODES:
        raise ConfigError(f"a cluster needs 1 to {MAX_NODES} {kind}, not {count}")


def describe_difference(here: Mapping[str, str], there: Mapping[str, str]) -> str:
    """Describe the first few settings that differ; empty if none does."""
    names = [name for name in here if here[name] != there.get(name, here[name])]
    return "; ".join(f"{name}: {here[name]} here, {there[name]} there" for name in names[:3])


def read_small_file(path: Path) -> str:
    """Return the text of a UTF-8 or UTF-16 file; ConfigError if it cannot be read."""
    try:
        if not path.is_file():
            raise ConfigError(
                f"{path} is missing: copy it from another machine of the cluster, or create a"
                " new cluster with paxos-tui init"
            )
        return read_text_file(path, MAX_FILE_BYTES)
    except OSError as error:
        raise ConfigError(f"{path} cannot be read: {error.strerror or error}") from error


def load_spec(directory: str | os.PathLike[str]) -> ClusterSpec:
    """Read the cluster file, given its directory or its own path; ConfigError if it is invalid."""
    path = Path(directory)
    if path.name != CLUSTER_FILE or os.path.isdir(path):
        path /= CLUSTER_FILE
    spec = parse_spec(read_small_file(path), path.parent)
    return replace(spec, listen=read_listen_hosts(spec.directory, spec.nodes))


def parse_spec(text: str, directory: Path) -> ClusterSpec:
    """Parse the text of a cluster file; ConfigError if it is invalid."""
    try:
        table = parse_toml(text, str(directory / CLUSTER_FILE))
        _check_keys(table, _Document)
        _check_keys(table.get("options"), Options)
        raw = msgspec.convert(table, _Document)
        nodes = {name.upper(): parse_address(address) for name, address in raw.nodes.items()}
        if len(nodes) < len(raw.nodes):
            raise ConfigError("[nodes] names a node twice, in upper and in lower case")
        written_off = tuple(name.upper() for name in raw.options.written_off)
        options = msgspec.structs.replace(raw.options, written_off=written_off)
        return ClusterSpec(
            directory, raw.id, nodes, raw.phase1, raw.phase2, raw.machine, options, raw.predecessor
        )
    except TomlError as error:
        raise ConfigError(str(error)) from error
    except (ValueError, msgspec.ValidationError) as error:
        message = str(error).replace("`$.", "`").removeprefix("Object ")[:300]
        printable = "".join(character if character.isprintable() else "?" for character in message)
        raise ConfigError(f"{directory / CLUSTER_FILE}: {printable}") from error


def _check_keys(table: object, kind: type[msgspec.Struct]) -> None:
    known = kind.__struct_fields__
    for key in table if isinstance(table, dict) else ():
        if key not in known:
            raise ConfigError(f"unknown field `{key:.40}`{suggestion(key, known)}")
