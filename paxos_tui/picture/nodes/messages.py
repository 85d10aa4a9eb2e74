"""The last messages in a node's pane: one line for each kind that it has sent or received."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from paxos_engine import ClusterView, NodeView, words
from paxos_engine.ladder.label_parts import format_nodes
from paxos_engine.ladder.labels import DESCRIBED_KINDS, row_label
from paxos_engine.ladder.rounds import ROW_KINDS, instances_of, start_row
from paxos_engine.ladder.rows import FaultState, RowMessage
from paxos_engine.roles import messages as msg
from paxos_engine.trace.view.messagelog import Exchange
from paxos_tui.picture.nodes.instances import span_text
from paxos_tui.picture.nodes.line import PaneLine, first_fitting
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.text import Quoted, visible

SENT: Final = "→"
RECEIVED: Final = "←"

MAX_VALUE_WIDTH: Final = 12


def message_lines(
    view: ClusterView, node: NodeView, rows: int, width: int, *, has_times: bool
) -> list[PaneLine]:
    """Return the lines of the newest `rows` kinds, the newest last."""
    rounds: dict[tuple[bool, str], list[Exchange]] = {}
    for exchange in view.messages.latest(node.name):
        kind = (exchange.is_sent, ROW_KINDS[type(exchange.body)])
        if kind in rounds:
            if _is_same_round(rounds[kind][0], exchange):
                rounds[kind].append(exchange)
        elif len(rounds) < rows:
            rounds[kind] = [exchange]
    return [_line(view, node, round_, width, has_times) for round_ in reversed(rounds.values())]


def _is_same_round(newest: Exchange, other: Exchange) -> bool:
    """Return whether two messages are copies of one broadcast, or like answers to one."""
    if isinstance(newest.body, msg.Promise) and isinstance(other.body, msg.Promise):
        return (newest.body.number, newest.body.first) == (other.body.number, other.body.first)
    if isinstance(newest.body, msg.PreVoteReply) and isinstance(other.body, msg.PreVoteReply):
        return newest.body.number == other.body.number
    return newest.body == other.body


def _line(
    view: ClusterView, node: NodeView, round_: Sequence[Exchange], width: int, has_times: bool
) -> PaneLine:
    newest = round_[0]
    is_again = _is_repeated_accept(newest)
    # The others have answered the first copy.
    peers = {it.peer for it in round_ if _is_repeated_accept(it) == is_again}
    names = format_nodes(peers, " ")
    if len(peers) > 1 and view.header is not None and peers.issuperset(view.header.acceptors):
        names = "all"
    arrow = Part(f" {SENT if newest.is_sent else RECEIVED} ")
    what = _describe(newest.body, node.name if newest.is_sent else newest.peer)
    is_routine = not (is_again or isinstance(newest.body, msg.Nack))
    content = Part(f"{what} again" if is_again else what, "dim" if is_routine else "plain")
    ends = Part(f" {'to' if newest.is_sent else 'from'} {names}", "dim")
    full = [arrow, content, ends]
    if ROW_KINDS[type(newest.body)] in DESCRIBED_KINDS:  # a sentence, which "to L1" would garble
        full = [arrow, Part(f"{ends.text.lstrip()}: ", "dim"), content]
    parts = first_fitting([full, (arrow, content)], width)
    time = f"{newest.t:.2f}"
    free = width - width_of(parts) - len(time) - 1
    if has_times and free >= 2:
        parts.append(Part(" " * free + time, "dim"))
    return PaneLine(parts, sent_seq=newest.sent_seq)


def _is_repeated_accept(exchange: Exchange) -> bool:
    body = exchange.body
    previous = exchange.previous
    if not isinstance(body, msg.Accept | msg.Accepts):
        return False
    if not isinstance(previous, msg.Accept | msg.Accepts) or previous.number != body.number:
        return False
    ((first, _),) = instances_of(body)
    ((previous_first, previous_last),) = instances_of(previous)
    return previous_first <= first <= previous_last


def _describe(body: msg.Message, sender: str) -> str:
    """Return a message in the words of the message log."""
    phrase = _phrase(body, sender)
    spans = instances_of(body)
    instances = ",".join(span_text(*span) for span in spans[:2]) + ("…" if len(spans) > 2 else "")
    match body:
        case msg.Prepare(number=number) | msg.Promise(number=number) | msg.Admit(number=number):
            return f"{phrase} {number}"
        case msg.Nack(promised=promised):
            return f"{phrase}: promised {promised}"
        case msg.Request(command=command) | msg.Requests(commands=(command,)):
            return Quoted(f"{phrase} {visible(words(command), MAX_VALUE_WIDTH)}")
        case msg.Requests(commands=commands):
            return f"{len(commands):,} requests"
        case msg.PreVoteReply(number=number) if number.round:
            return f"{phrase} {number.leader}"
        case msg.Decision():
            return f"{instances} chosen"
        case msg.CatchUpReply(entries=()):
            return "has nothing to send"
        case msg.SnapshotChunk():
            return "a part of a snapshot"
    return f"{phrase} {instances}".rstrip()


def _phrase(body: msg.Message, sender: str) -> str:
    """Return the words with which the message's row begins in a narrow log."""
    kind = ROW_KINDS[type(body)]
    if kind not in DESCRIBED_KINDS:
        return kind
    message = RowMessage(0, 0.0, "", sender, "", body)
    row = start_row(message, FaultState())
    row.messages.append(message)
    first, *_ = row_label(row)
    return first.short or first.text
