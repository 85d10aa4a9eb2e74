"""`Variant`: rules in which a user has replaced some classes."""

from dataclasses import dataclass, fields

from paxos_engine.roles.assembly.config import RIGHT, ProtocolConfig, Rules


@dataclass(frozen=True, slots=True)
class Variant(Rules):
    """The rules of a user's file. They are judged by their outcomes, because they may be safe.

    Args:
        name: the file's name, by which recordings and saved branches refer to it.
        path: its absolute path.
        min_acceptors: the acceptors that shrinking leaves; it may be written for one cluster.
    """

    name: str = ""
    path: str = ""
    min_acceptors: int = 1


def is_too_small(config: ProtocolConfig) -> bool:
    """Return whether a cluster has fewer acceptors than its variant is meant for."""
    return isinstance(config.rules, Variant) and config.acceptors < config.rules.min_acceptors


def has_own_leaders(rules: Rules) -> bool:
    """Return whether `rules` are a variant that replaces more than the classes of acceptors."""
    names = [field.name for field in fields(Rules)]
    replaced = {name for name in names if getattr(rules, name) is not getattr(RIGHT, name)}
    return isinstance(rules, Variant) and bool(replaced - {"acceptor", "acceptor_protocol"})
