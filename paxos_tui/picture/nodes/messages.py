"""The last messages in a node's pane: one line for each kind that it has sent or received."""

from collections.abc import Sequence
from typing import Final

from paxos_engine import ClusterView, NodeView, words
from paxos_engine.ladder.label_parts import format_nodes
from paxos_engine.ladder.labels import DESCRIBED_KINDS, row_label
from paxos_engine.ladder.rounds import ROW_KINDS, instances_of, start_row
from paxos_engine.ladder.rows import FaultState, RowMessage
from paxos_engine.roles import messages as msg
from paxos_engine.trace.holes import Spans
from paxos_engine.trace.view.messagelog import Exchange
from paxos_tui.picture.nodes.instances import span_text
from paxos_tui.picture.nodes.line import PaneLine, first_fitting
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.text import Quoted, visible

SENT: Final = "→"
RECEIVED: Final = "←"

MAX_VALUE_WIDTH: Final = 12

ROUND_SECONDS: Final = 0.25
"""How much older a message may be than the like one whose line and time it shares."""

RECENT_SECONDS: Final = 2.0
"""A narrow line of an older message keeps its time, and gives up its peers."""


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
    return newest.t - other.t <= ROUND_SECONDS and _topic(newest.body) == _topic(other.body)


def _topic(body: msg.Message) -> object:
    match body:
        case msg.Promise(number=number, first=first):
            return number, first
        case msg.PreVoteReply(number=number):
            return number
        case msg.Accept() | msg.Accepts() | msg.Accepted(intervals=(_, *_)):
            _, last = instances_of(body)[-1]  # each link joins its messages differently
            return body.number, last
    return body


def _shared_instances(round_: Sequence[Exchange]) -> Spans:
    """Return instances that all messages of a round are about."""
    first, *others = (instances_of(exchange.body) for exchange in round_)
    if all(spans == first for spans in others):
        return first
    return (max(spans[-1] for spans in (first, *others)),)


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
    sender = node.name if newest.is_sent else newest.peer
    what = _describe(view.as_typed(newest.body), sender, _shared_instances(round_))
    is_routine = not (is_again or isinstance(newest.body, msg.Nack))
    content = Part(f"{what} again" if is_again else what, "dim" if is_routine else "plain")
    ends = f"{'to' if newest.is_sent else 'from'} {names}"
    full = [arrow, content, Part(f" {ends}", "dim")]
    if ROW_KINDS[type(newest.body)] in DESCRIBED_KINDS:  # a sentence, which "to L1" would garble
        full = [arrow, Part(f"{ends}: ", "dim"), content]
    time = f"  {newest.t:.2f} " if has_times else ""
    is_old = view.now - newest.t > RECENT_SECONDS
    parts = first_fitting([full, (arrow, content)], width - len(time) if is_old else width)
    free = width - width_of(parts)
    if time and len(time) <= free:
        parts.append(Part(time.rjust(free), "dim"))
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


def _describe(body: msg.Message, sender: str, spans: Spans) -> str:
    """Return a message in the words of the message log."""
    phrase = _phrase(body, sender)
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
            return f"last heard {number.leader}"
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
