"""Actions that select, deliver, lose and duplicate messages in the lab, and undo moves."""

from typing import Final

from paxos_engine.lab import Lab, LabError
from paxos_tui.console.handlers.base import Ui
from paxos_tui.console.handlers.display import DisplayHandler
from paxos_tui.console.handlers.explain import ExplainHandler
from paxos_tui.console.handlers.lab.base import LabHandler
from paxos_tui.console.handlers.seek import SeekHandler
from paxos_tui.timeline.lab import FIXED_RULES

MOVE_SECONDS: Final = 0.6
"""The pause between two moves that play by themselves, at normal speed."""


class MoveHandler(LabHandler):
    """Handles the "lab" actions. Keys for earlier rows are passed to the usual handlers."""

    def __init__(
        self, ui: Ui, seek: SeekHandler, display: DisplayHandler, explain: ExplainHandler
    ) -> None:
        super().__init__(ui)
        self._seek = seek
        self._display = display
        self._explain = explain
        self._typed: list[str] = []
        self._waited = 0.0

    # --- selecting -----------------------------------------------------------------------

    def line(self, step: int) -> None:
        """Move the selection through the possible moves, and the ladder rows above them."""
        timeline = self.timeline
        if not timeline.follows or (not timeline.choices.move_line(step) and step < 0):
            self._seek.rows(step)
            timeline.choices.select(0)
        self._browse()

    def scroll(self, step: int) -> None:
        """Move through the choices only."""
        self.timeline.choices.move_line(step)
        self._browse()

    def column(self, step: int) -> None:
        """Select the next or previous message."""
        self.timeline.choices.move_message(step)
        self._browse()

    def select(self, row: int, column: int) -> None:
        """Select the message that was clicked."""
        self.timeline.choices.select(row, column)
        self._browse()

    def _browse(self) -> None:
        self.timeline.choices.is_browsing = True
        self.main.redraw()

    def expand(self) -> None:
        """List the single messages of the selected row, or hide them."""
        choices = self.timeline.choices
        if not self.timeline.follows:
            self._display.messages()
        elif choices.choice is None or choices.message is None:
            self.refuse("This row has no messages to expand.")
        else:
            choices.expanded ^= {choices.choice.key}
            self.main.redraw()

    def enter(self) -> None:
        """Switch to the selected branch, or explain what is selected."""
        main = self.main
        choices = self.timeline.choices
        # Before the first move, Enter is more likely one too many from a lesson's pages.
        has_choice = choices.message is not None or bool(self.timeline.moves)
        if main.active == "branches" and not main.why.has_focus:
            name = main.side.branches.branch_at_cursor
            self.change(lambda lab: lab.switch(name), lambda _: main.activate("ladder"))
        elif main.is_ladder_active and self.timeline.follows and has_choice and choices.choice:
            self._explain.choice(choices.choice, choices.message)
        else:
            self._explain.here()

    # --- moves ---------------------------------------------------------------------------

    def message(self, verb: str) -> None:
        """Deliver, lose or double the selected message."""
        if (message := self.timeline.choices.message) is not None:
            self.do(message.move(verb))
        else:
            self.row(verb)

    def row(self, verb: str) -> None:
        """Deliver or lose the messages of the selected row, or run its wait."""
        choice = self.timeline.choices.choice
        if choice is None:
            self.refuse("No message is in flight.")
        elif not choice.messages and verb != "deliver":
            self.refuse("This row has no message. Press . to let it happen.")
        else:
            self.do(choice.move(verb))

    def take_over(self) -> None:
        """Make another leader start phase 1."""
        self.change(Lab.take_over, self.select_newest)

    def run_on(self) -> None:
        """Run until every command is answered; during playback, skip to the last move."""
        if self.timeline.queued_moves:
            self._play(len(self.timeline.queued_moves))
        else:
            self.do("run-on")

    def type_move(self) -> None:
        """Ask for a move in the language of scenarios."""
        question = "Type a move, such as claim L1, cut L1->A2 or wait 0.5 s"
        self.dialogs.ask(question, self._typed_move, history=self._typed)

    def _typed_move(self, text: str) -> None:
        self._typed.append(text)
        lines = [line.strip() for line in text.splitlines()]
        if self.timeline.has_fixed_rules and any(x.lower().startswith("rules") for x in lines):
            self.refuse(FIXED_RULES)
        else:
            self.do(*lines, then=self.select_newest)

    def undo(self) -> None:
        """Undo the last move before the cursor, and select its message again."""

        def undo(lab: Lab) -> str:
            moves = lab.moves
            if not lab.undo():
                raise LabError("there is no move to undo")
            return moves[-1]

        self.change(undo, self._select_move)

    def _select_move(self, move: str) -> None:
        self.timeline.choices.select_move(move)

    def redo(self) -> None:
        """Make the next move of this branch again."""

        def redo(lab: Lab) -> None:
            if not lab.redo():
                raise LabError("there is no move to redo")

        self.change(redo)

    # --- moves that play by themselves ---------------------------------------------------

    def tick(self, elapsed: float) -> None:
        """Make the next queued move when it is due. Dialogs and looking back pause the queue."""
        timeline = self.timeline
        main = self.main
        is_watching = timeline.follows and main.app.screen is main and not main.why.has_focus
        if timeline.queued_moves and is_watching:
            self._waited += elapsed * timeline.player.speed
            if self._waited >= MOVE_SECONDS:
                self._play(1)

    def _play(self, count: int) -> None:
        timeline = self.timeline
        self._waited = 0.0
        moves = list(timeline.queued_moves)
        remark = timeline.remark

        def played(_: object) -> None:
            timeline.remark = remark or timeline.remark
            timeline.play_moves(moves[count:])

        timeline.go_to_now()
        self.change(lambda lab: [lab.do(move) for move in moves[:count]], played)
