"""Turns a reply whose result the leaders had to cut into an error."""

from typing import Final

from paxos_engine.roles.history.log import MAX_RESULT_BYTES, clipped
from paxos_engine.roles.messages import Reply
from paxos_engine.roles.values import utf8_size

_MARK: Final = "... (clipped)"
"""How `clipped` ends a result. Snapshots and state hashes hold the text, and no other sign."""

_CLIPPED_SIZES: Final = range(
    MAX_RESULT_BYTES // 2,  # `clipped` may also drop lone surrogates
    len(clipped(" " * (MAX_RESULT_BYTES + 1))) + 1,
)


class ResultTooLong(Exception):
    """The command has taken effect, but its result has more than 60,000 bytes. Do not repeat it.

    Attributes:
        reply: its reply, with the start of the result and then "... (clipped)".
    """

    reply: Reply


def whole_or_error(reply: Reply) -> Reply | ResultTooLong:
    """Return `reply`, or the error that takes its place if its result was cut."""
    if not (reply.result.endswith(_MARK) and utf8_size(reply.result) in _CLIPPED_SIZES):
        return reply
    error = ResultTooLong(
        f"the command has taken effect in #{reply.instance}, but its result has more than"
        f" {MAX_RESULT_BYTES:,} bytes: let the state machine return it in parts"
    )
    error.reply = reply
    return error
