"""The run configuration: everything besides the inputs that determines the nodes' behaviour."""

from dataclasses import asdict, dataclass, fields
from typing import Any, Final, get_type_hints

import msgspec

from paxos_engine.journal.codec import JournalError, version_error
from paxos_engine.node.cycle import Publish, Transport
from paxos_engine.roles.acceptor import PAGE_BYTES
from paxos_engine.roles.assembly.config import RIGHT, ProtocolConfig, Rules
from paxos_engine.roles.revisions.selection import CURRENT_REVISION, FIRST_REVISION
from paxos_engine.trace.store.packed import Shared
from paxos_engine.wire.codec import COALESCE_BYTES, Codec
from paxos_engine.wire.sender import Sender
from paxos_engine.wire.sim_transport import SimTransport


@dataclass(frozen=True, slots=True)
class RunConfig(Shared):
    """The configuration needed to replay a run; its field names appear in recordings.

    Args:
        shape: the protocol configuration.
        disks: the kind of storage of leaders and acceptors, as named in the trace.
        coalesce_bytes: see `Codec`; None for the simulator, which has no datagrams.
        allow_empty: see `Node`.
        tells_messages: whether message events are traced.
        written_off: the leaders that were written off from the start.
    """

    shape: ProtocolConfig
    disks: str = "memory"
    coalesce_bytes: int | None = COALESCE_BYTES
    allow_empty: bool = False
    tells_messages: bool = True
    written_off: tuple[str, ...] = ()

    def to_plain(self) -> dict[str, Any]:
        """Return a JSON-compatible dict; wrong rules are stored by class name only."""
        protocol = asdict(self.shape)
        del protocol["rules"]
        if self.shape.page_bytes == PAGE_BYTES:  # keeps the recordings of existing seeds unchanged
            del protocol["page_bytes"]
        if not self.shape.in_order:
            del protocol["in_order"]
        if not self.shape.paired_clients:
            del protocol["paired_clients"]
        plain = {f.name: getattr(self, f.name) for f in fields(self)}
        return {**plain, "shape": protocol, "wrong_rules": wrong_rules(self.shape.rules)}

    @classmethod
    def from_plain(cls, plain: dict[str, Any], rules: Rules = RIGHT) -> RunConfig:
        """Parse the output of `to_plain`.

        Args:
            plain: the stored configuration.
            rules: the rules that the run used.

        Raises:
            JournalError: the data is malformed, the cluster too large, or `rules` does not match.
        """
        try:
            parsed = msgspec.convert(plain, _RunConfigSchema)
        except msgspec.ValidationError as error:
            raise version_error(f"no setting of a run: {error}") from error
        options = msgspec.structs.asdict(parsed.shape)
        protocol = ProtocolConfig(**options, rules=rules)
        if not all(
            1 <= n <= MAX_NODES for n in (protocol.leaders, protocol.acceptors, protocol.clients)
        ):
            raise JournalError(f"a cluster has 1 to {MAX_NODES} nodes of each kind")
        if not FIRST_REVISION <= protocol.revision <= CURRENT_REVISION:
            raise version_error(f"revision {protocol.revision} of the protocol")
        if parsed.wrong_rules != wrong_rules(rules):
            used = ", ".join(parsed.wrong_rules) or "the right rules"
            raise JournalError(f"it was played under {used}: give the rules that were played")
        others = msgspec.structs.asdict(parsed)
        del others["shape"], others["wrong_rules"]
        return cls(protocol, **others)

    @property
    def nodes(self) -> tuple[str, ...]:
        """All node ids, in the order of their indices in the journal."""
        protocol = self.shape
        return (*protocol.leader_names, *protocol.acceptor_names, *protocol.client_names)

    def disk_kind(self, node: str) -> str:
        """Return the node's kind of storage, as named in the trace."""
        is_client = node in self.shape.client_names
        return "memory" if is_client and self.coalesce_bytes is not None else self.disks

    def replay_transport(self, node: str, publish: Publish) -> Transport:
        """Return a transport that assigns the original run's message ids, but sends nothing."""
        if self.coalesce_bytes is None:
            return SimTransport(node, publish, lambda sender, to, envelopes: None)
        publish_messages = publish if self.tells_messages else None
        return NullSender(node, _ReplayCodec("", b"", self.coalesce_bytes), publish_messages)


MAX_NODES: Final = 99
"""The maximum number of leaders, of acceptors and of clients in a recorded run."""

_REQUIRED: Final = ("leaders", "acceptors", "clients")

_OLDEST: Final = ProtocolConfig(revision=FIRST_REVISION)

# A field that an older recording lacks gets its default, which must keep the old behaviour.
_ProtocolForm: Final = msgspec.defstruct(
    "_ProtocolForm",
    [
        (name, hint) if name in _REQUIRED else (name, hint, getattr(_OLDEST, name))
        for name, hint in get_type_hints(ProtocolConfig).items()
        if name != "rules"
    ],
)


class _RunConfigSchema(msgspec.Struct):
    shape: _ProtocolForm  # type: ignore[valid-type]
    disks: str = "memory"
    coalesce_bytes: int | None = COALESCE_BYTES
    allow_empty: bool = False
    tells_messages: bool = True
    written_off: tuple[str, ...] = ()
    wrong_rules: tuple[str, ...] = ()


def wrong_rules(rules: Rules) -> tuple[str, ...]:
    """Return the names of the classes in `rules` that replace the correct ones."""
    used = [(getattr(rules, f.name), getattr(RIGHT, f.name)) for f in fields(Rules)]
    return tuple(one.__name__ for one, right in used if one is not right)


class _ReplayCodec(Codec):
    """A codec that can be packed with its node, although msgpack's encoder cannot."""

    def __reduce__(self) -> tuple[type[Codec], tuple[str, bytes, int]]:
        return _ReplayCodec, ("", b"", self._coalesce_bytes)


class NullSender(Sender):
    """A sender without a socket, for replay: the journal already has each datagram's fate."""

    def _dispatch(self, to: str, data: bytes, ids: range, now: float) -> None:
        """Send nothing."""

    def _lose(self, to: str, ids: range, reason: str) -> None:
        """Publish no event: the journal stores losses verbatim."""
