"""Values and node names stay text in a Mermaid diagram."""

import html
import re

import pytest

from paxos_engine import Command
from paxos_engine.ladder.rows import FaultState, Row, RowMessage
from paxos_engine.roles.messages import PreVoteReply, Request
from paxos_engine.roles.values import ProposalNumber
from paxos_tui.picture.mermaid import diagram, length_warning
from tests.bundled_scenarios import played


def request_diagram(value: str, client: str = "C1") -> list[str]:
    row = Row(1, 0.1, "request", FaultState(), client, subject=value)
    request = Request(Command(client, 1, value))
    row.messages.append(RowMessage(1, 0.1, "m1", client, "L1", request, fate="delivered"))
    return [*diagram(played("S04").entries[0].event, [row])]


@pytest.mark.parametrize(
    "value", ["a %%{init}%%", "$$5 or $$6", "style a:#f00;", r"C:\new", "```", "\ufb02°amp¶ß"]
)
def test_mermaid_syntax_in_a_value_is_escaped(value: str) -> None:
    label = request_diagram(value)[-1].partition(": ")[2]
    assert not set(label) & set("%$:\\`\ufb02¶")
    assert value in html.unescape(re.sub(r"#\d+;", r"&\g<0>", label))


@pytest.mark.parametrize("client", ["end", "10.0.0.1:80", "a-x b", "a\nb"])
def test_any_node_name_gets_a_plain_identifier(client: str) -> None:
    lines = request_diagram("X", client)
    (identifier,) = re.findall(r"participant (node_\w+) as [^:\n]+\n +part", "\n".join(lines))
    assert lines[-1].startswith(f"    {identifier}->>L1: ")


def test_the_arrow_of_a_pre_vote_reply_names_its_message() -> None:
    number = ProposalNumber(1, 1)
    row = Row(1, 0.1, "pre-vote-reply", FaultState(), "A1", number=number)
    reply = PreVoteReply(number, 200)
    row.messages.append(RowMessage(1, 0.1, "m1", "A1", "L2", reply, fate="delivered"))
    *_, arrow, note = diagram(played("S04").entries[0].event, [row])
    assert arrow == "    A1->>L2: pre-vote reply"
    assert note == "    Note over L2: last heard L1 lead, 0.2 s ago"


def test_the_length_of_a_diagram_is_counted_as_mermaid_counts_it() -> None:
    assert not length_warning("é" * 50_000)
    assert "50,002 characters" in length_warning("😀" * 25_001)
