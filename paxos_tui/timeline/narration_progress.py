"""How far an audience has come in a scenario, so that nothing gives the answer away."""

from paxos_tui.timeline.player import Narration


class NarrationProgress:
    """Steps through the question, the lines and the answer of a scenario.

    Args:
        narration: the lines.
        begins: the `seq` of the question.
        ends: the `seq` of the answer, which the last line may share.

    Attributes:
        furthest_seq: the furthest position that the cursor has left.
        holds_answer: whether the cursor has stopped for a line at the very end.
    """

    def __init__(self, narration: Narration, begins: int, ends: int) -> None:
        self._narration = narration
        self._begins = begins
        self._ends = ends
        self.furthest_seq = 0
        self.holds_answer = False
        self._has_left_answer = False

    def leave(self, seq: int) -> None:
        """Note that the user is about to move the cursor away from `seq`."""
        self.furthest_seq = max(self.furthest_seq, seq)
        self._has_left_answer = seq == self._ends and not self.holds_answer
        self.holds_answer = False

    def step(self, seq: int, direction: int) -> int:
        """Return the `seq` of the next stop, or of the previous one if `direction` is negative."""
        lines = self._narration.lines
        count = self._narration.at(seq)
        if direction > 0:
            count += 1
        elif not self._has_left_answer:
            count -= 1
        if count <= 0:
            return self._begins
        if count > len(lines):
            return self._ends
        self.holds_answer = lines[count - 1].seq == self._ends
        return lines[count - 1].seq
