"""Enter explains the item under the cursor, and each sentence links to its event."""

import re

import pytest

from paxos_engine import ClusterConfig, Lab
from paxos_tui.console.handlers.explain import explain_row, keys_for
from paxos_tui.folding.narrowing import narrow
from paxos_tui.folding.notable_commands import CommandKey
from paxos_tui.picture.legend import glyphs_in
from paxos_tui.picture.parts import ASCII, GLYPHS, Glyphs
from paxos_tui.timeline import rereading
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.bundled_scenarios import played
from tests.runtime.driving import new_cluster
from tests.tui.driving import finish, open_console, open_trace, painted, timeline_of
from tests.tui.lab_driving import open_lab


def narrated(scenario: str, *, wrong: bool = False) -> NarratedScenario:
    return NarratedScenario(played(scenario, wrong))


@pytest.mark.slow
async def test_a_promise_says_what_its_leader_has_to_propose_again_and_why() -> None:
    async with open_trace(narrated("S04")) as console:
        await console.go_up_to("promise 2 of 3")
        explanation = await console.why("enter")
        assert "#3: A1 had accepted 'X' under 1.L1." in explanation
        assert "L2 must not propose anything but 'X' for #3." in explanation
        assert "promise  An acceptor agrees to refuse every" in explanation, "words are explained"


@pytest.mark.slow
async def test_a_sentence_leads_to_its_event_while_the_explanation_stays() -> None:
    async with open_trace(narrated("S04")) as console:
        main = console.app.main
        await console.press("end", "tab")
        explanation = await console.why("down", "enter")
        assert explanation.startswith("#4 holds 'Y'")
        assert main.why.body.selected == 0
        await console.press("down", "enter")
        assert console.app.timeline.seq == main.why.event > 0
        assert main.why.text == explanation
        await console.press("escape")
        await console.wait_until_hidden(main.why)
        assert console.pane("instances").has_focus


@pytest.mark.slow
async def test_the_row_of_an_answer_is_explained_as_it_is_once_the_client_has_it() -> None:
    async with open_trace("gap") as console:
        await console.go_up_to("replies #2 to #7")
        title, *rest = (await console.why("enter")).splitlines()
        assert title.startswith("L2 sends replies to C1: ")
        assert any(line.startswith("C1 has its answer to ") for line in rest)
        await console.press("escape")
        await console.go_up_to("reply #1 session 1")
        assert "C1 has had its session since #1." in await console.why("enter")


@pytest.mark.slow
async def test_two_chosen_values_name_the_step_that_was_wrong() -> None:
    async with open_trace(narrated("S10b", wrong=True), size=(80, 24)) as console:
        await console.press("end")
        explanation = await console.why("enter")
        assert "#3 has two chosen values, 'X' and 'Y'." in explanation
        assert "WRONG: A2 accepted 'X' under 1.L1, though it had promised to refuse" in explanation
        assert "every number below 2.L2" in explanation


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trace", "places"),
    [
        (
            "gap",
            {
                "e": "L1 has led under 2.L1",
                "tab tab tab enter": "A2 sends a vote to L2: 'left open 5' for #7",
                "tab tab tab tab enter": "#",
                "tab tab tab tab tab enter": "L1 has led under 2.L1",
                "n e": "L2 failed at",
            },
        ),
        ("no_quorum", {"E": "C1 has waited for its answer to ", "tab tab enter": "L1 "}),
    ],
)
async def test_every_list_has_something_to_explain(trace: str, places: dict[str, str]) -> None:
    async with open_trace(trace) as console:
        for keys, explanation in places.items():
            *there, explain = keys.split()
            await console.press(*there)
            assert explanation in (await console.why(explain)).splitlines()[0], keys
            await console.press("escape", "escape")


async def test_where_nothing_waits_there_is_nothing_to_explain() -> None:
    async with open_trace("fresh") as console:
        await console.press("E")
        await console.wait_for_status("No command is waiting.")


@pytest.mark.slow
async def test_an_old_instance_gets_the_same_explanation() -> None:
    async with open_trace("load") as console:
        await console.settle()
        await console.press("end", "tab")
        table = console.pane("instances")
        await console.press(*["up"] * table.row_count())
        await console.press("enter", "down", "down")  # into the first stretch
        explanation = await console.why("enter")
        assert explanation.startswith("#2 holds ")
        assert ", and heard A" in explanation


@pytest.mark.parametrize(
    ("remedy", "keys"),
    [
        ((), ""),
        (("recover", "A1", "A2"), "1 and 2"),
        (("recover", "L1"), "["),
        (("recover", "A12"), "r"),
        (("resume", "A2"), "r"),
        (("heal",), "h"),
        (("calm",), "a"),
        (("write off", "L2"), "F"),
        (("fast disks",), "d"),
        (("fill gaps",), "g"),
        (("fail", "L1"), "["),
    ],
)
def test_each_remedy_has_a_key(remedy: tuple[str, ...], keys: str) -> None:
    assert keys_for(remedy) == keys


async def test_a_command_that_waits_names_the_cause_and_the_key(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    async with open_trace("no_quorum") as console:
        await console.settle()
        explanation = await console.why("E")
        assert "acceptors" in explanation
        assert re.search(r"Press [1-5]", explanation)


async def test_the_explanation_of_a_node_follows_the_selection_and_no_other_does() -> None:
    async with open_trace(narrated("S04")) as console:
        assert (await console.why("e")).startswith("L1 ")
        assert (await console.why("n")).startswith("L2 ")
        assert (await console.why("n")).startswith("A1 is an acceptor")
        await console.press("escape", "n")
        assert not console.app.main.is_explaining
        of_row = await console.why("enter")
        await console.press("n")
        assert console.app.main.why.text == of_row


@pytest.mark.slow
async def test_a_backup_without_a_quorum_and_its_glossary_agree() -> None:
    async with open_console((80, 24)) as console:
        [primary] = console.view.primaries
        await console.press("1", "2", "3", "p")
        await console.wait_for_text("last heard")
        await console.press(*["n"] * (primary == "L1"))
        said = await console.why("e")
        assert re.search(r"2 of the 5 acceptors \(A4 and A5\) have answered .* needs 3", said)
        assert re.search(r"\nbackup  .*a quorum of pre-votes, and then of promises", said)
        assert re.search(r"\nheartbeat  .*begin a pre-vote", said)
        assert "\npre-vote  A poll before an election" in said


@pytest.mark.slow
async def test_an_explanation_follows_a_switch_of_the_rules() -> None:
    lab = Lab.single()
    lab.do("claim L1", "deliver prepare L1->*", "deliver promise *->L1", "deliver accept L1->*")
    async with open_lab(lab) as console:
        assert "no other value can ever be" in await console.why("enter")
        await console.close()
        await console.keys("R enter")
        said = await console.why("enter")
        assert "Under the right rules that would be final" in said
        assert "never change" not in said, "nor does the glossary promise it"
        await console.close()
        said = await console.why("e")
        assert not re.search("heartbeat|primary|backup|C1", said)


@pytest.mark.parametrize(
    ("drawn", "glyphs", "area", "shown"),
    [
        ("◁──●  │", GLYPHS, "ladder", ["●", "◁"]),
        ("◀──●  ✗", GLYPHS, "ladder", ["●", "◀", "✗"]),
        ("o--|-->", ASCII, "ladder", ["o", ">"]),
        ("o  .  +", ASCII, "instances", ["+", "o"]),
        (">L1 *primary  voted x", ASCII, "heads", ["*", ">"]),
    ],
)
def test_the_legend_has_the_signs_of_the_row_and_no_others(
    drawn: str, glyphs: Glyphs, area: str, shown: list[str]
) -> None:
    assert [glyph for glyph, _ in glyphs_in(drawn, glyphs, area)] == shown


async def test_enter_on_a_move_without_a_message_explains_that_move() -> None:
    async with open_lab(Lab.single()) as console:
        await console.keys(". down down")
        title, background, *_ = (await console.why("enter")).splitlines()
        assert title == "With this move, L2 starts phase 1; it wants Y."
        assert background.startswith("L2 is a leader.")


def test_a_row_that_is_older_than_the_evidence_still_knows_its_messages(monkeypatch) -> None:
    monkeypatch.setattr(rereading, "EVIDENCE_ENTRIES", 5)
    timeline = timeline_of("gap")
    timeline.log.go_to_now()
    timeline.finish_seek()
    row = next(row for row in timeline.log.ladder().rows if row.what == "accept")
    title, *rest = finish(explain_row(timeline, row)).lines
    assert title.text.startswith("L2 sends an accept to A1, ")
    assert [reason.text for reason in rest[:2]] == [
        "Those to A1, A2, A3, A4 and A5 arrived.",
        "The one to L1 was lost on a cut link.",
    ]


def test_a_narrowed_row_is_explained_without_the_commands_that_share_its_messages() -> None:
    with new_cluster(ClusterConfig()) as cluster:
        reader = cluster.trace.reader(limit=100_000)
        cluster.submit("first").result()
        values = [*["before"] * 20, "typed", *["after"] * 20]
        for future in [cluster.submit(value) for value in values]:
            future.result()
        timeline = timeline_of(list(reader.drain(100_000)))
    commands = timeline.cursor.index.milestones.commands
    commands.expect_typed("typed")
    timeline.log.go_to_now()
    timeline.finish_seek()
    (typed,) = (answer for answer in timeline.view.answers if answer.value == "typed")
    wanted = {CommandKey(typed.client, typed.sequence)}
    rows = [row for whole in timeline.log.ladder().rows if (row := narrow(whole, commands, wanted))]
    assert {row.kind for row in rows} == {"request", "accept", "accepted", "reply"}
    for row in rows:
        said = " ".join(reason.text for reason in finish(explain_row(timeline, row)).lines)
        assert "'typed'" in said
        assert "'before'" not in said
        assert "'after'" not in said
        assert "leaves out the other commands" in said


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize("row", ["reply #3", "request set cfg"])
async def test_a_long_value_can_be_read_back_once_and_as_plain_text(row) -> None:
    value = "[b]bold[/] [/ \x1b[31m " + " ".join(f"word{number}" for number in range(45))
    async with open_console((80, 24)) as console:
        for command in (f"set cfg {value}", "get cfg"):
            await console.submit(command)
        await console.wait_for_answers(2)
        await console.go_up_to(row)
        explanation = await console.why("enter")
        assert explanation.count(value.replace("\x1b", "␛")) == 1
        assert explanation.count("word9") == 1
        assert "word44" in painted(console)
