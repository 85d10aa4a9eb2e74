"""`Variant`: rules in which a user has replaced some classes."""

from __future__ import annotations

from dataclasses import dataclass

from paxos_engine.roles.assembly.config import Rules


@dataclass(frozen=True, slots=True)
class Variant(Rules):
    """The rules of a user's file. They are judged by their outcomes, because they may be safe.

    Args:
        name: the file's name, by which recordings and saved branches refer to it.
        path: its absolute path.
    """

    name: str = ""
    path: str = ""
