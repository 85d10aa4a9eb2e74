"""The about screen: a run's configuration, or a scenario's question, rules and outcome."""

from collections.abc import Iterator
from typing import ClassVar

from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.widgets import Static

from paxos_engine.trace.value_text import with_typed_commands
from paxos_tui.console.screens.prompt import DialogScreen
from paxos_tui.console.widgets.paint import Painter
from paxos_tui.prose import readable
from paxos_tui.text import counted
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from paxos_tui.timeline.timeline import Timeline

type Paragraph = tuple[str, list[tuple[str, str]]]
"""A heading and its (text, style name) lines."""


class AboutText(Painter, Static):
    """The description of a run or scenario."""

    def __init__(self, timeline: Timeline) -> None:
        super().__init__(markup=False)
        self._timeline = timeline

    def on_mount(self) -> None:
        """Render the paragraphs."""
        text = Text()
        narrated = self._timeline.narrated
        paragraphs = (
            _describe_scenario(narrated) if narrated is not None else _describe_run(self._timeline)
        )
        for head, lines in paragraphs:
            text.append(f"{readable(head)}\n", self.paint("head"))
            for line, paint in lines:
                text.append(f"{readable(line)}\n", self.paint(paint))
            text.append("\n")
        self.update(text)


def _describe_run(timeline: Timeline) -> Iterator[Paragraph]:
    header = timeline.header
    sizes = (
        f"{counted(len(header.leaders), 'leader')}, {counted(len(header.acceptors), 'acceptor')}"
    )
    quorums = f"{header.quorum[0]} must promise, {header.quorum[1]} must accept"
    yield "cluster", [(f"{sizes}; {quorums}", "plain"), (f"{header.mode} mode", "plain")]
    yield "seed", [(f"{header.seed}", "plain")]
    if header.command:
        yield "command", [(header.command, "plain")]
    verdict = timeline.verdict
    chosen = counted(timeline.view.chosen_count, "instance")
    checked = f"{verdict.rules} invariants over {timeline.indexed_count:,} events; {chosen} chosen"
    label = with_typed_commands(verdict.label, header.has_store)
    yield "checked", [(label, "up" if verdict.is_good else "fault"), (checked, "plain")]
    if timeline.view.scope:
        yield "kept", [(timeline.view.scope, "plain")]


def _describe_scenario(narrated: NarratedScenario) -> Iterator[Paragraph]:
    scenario = narrated.scenario
    performance = narrated.performance
    yield scenario.title, []
    yield "question", [(" ".join(scenario.question.split()), "strong")]
    yield "rules", [(narrated.about_rules, "plain")]
    answer_heading = f"answer {performance.answer_scope}".rstrip()
    yield answer_heading, [(" ".join(scenario.answer.split()), "plain")]
    yield "outcome", [(narrated.outcome, "up" if performance.good else "fault")]
    if performance.explanation:
        yield "explanation", [(line, "plain") for line in performance.explanation]
    yield (
        "expected",
        [
            (f"{'✓' if check.met else '✗ UNMET'} {check}", "plain" if check.met else "fault")
            for check in performance.checks
        ],
    )


class AboutScreen(DialogScreen[None]):
    """A scrollable dialog that describes a run.

    Args:
        timeline: the run.
    """

    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape,i,q", "dismiss", "Close")]

    def __init__(self, timeline: Timeline) -> None:
        super().__init__()
        self._timeline = timeline

    def compose(self) -> ComposeResult:
        """Show the text."""
        with VerticalScroll(id="about") as scroll:
            scroll.border_title = "about"
            scroll.border_subtitle = "up down pgup pgdn: scroll   escape: close"
            yield AboutText(self._timeline)
