"""Shortens a counterexample, and puts its moves into an order that is easy to follow."""

from collections.abc import Callable, Collection, Hashable, Iterable
from dataclasses import replace
from itertools import combinations, groupby
from typing import Final

from paxos_engine.grader.budget import CALL_COST, LOOKUP_COST, Budget, BudgetSpent
from paxos_engine.grader.counterexample import Counterexample, Move, Played, Run, confirm, replay
from paxos_engine.grader.messages import CRASH, PHASE_TWO, TIMEOUT, Number
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import COMMANDS, RANKS

MAX_SHORTENED: Final = 8
"""How many of the shortest counterexamples are shortened further."""

MAX_WORK: Final = 20_000 * CALL_COST
"""The budget for shortening, well above what ordinary bugs need.

A fault that needs nearly all of a long run, such as a state that has grown too large, would
otherwise be replayed once for each move, in every pass.
"""


def shortest(program: Program, counterexamples: Iterable[Counterexample]) -> Counterexample:
    """Shorten the most promising counterexamples, and return the best result in a tidy order."""

    def size(counterexample: Counterexample) -> tuple[int, int, int]:
        return len(counterexample.moves), counterexample.acceptors, counterexample.proposers

    budget = Budget(program, MAX_WORK)
    promising = sorted(counterexamples, key=size)[:MAX_SHORTENED]
    best = min((shorten(program, counterexample, budget) for counterexample in promising), key=size)
    for tidied in (_by_attempt, _by_slot, _renamed) if program.is_log else (_by_attempt,):
        tidy = confirm(program, replace(best, moves=tidied(program, best)))
        if tidy and tidy.fault is best.fault:
            best = shorten(program, tidy, budget)
    return best


def _renamed(program: Program, counterexample: Counterexample) -> list[Move]:
    """Return the moves with the commands called X, Y, Z and so on, as they are requested."""
    requests = [move.message for move in counterexample.moves if move.message.kind == "request"]
    names = dict(zip(dict.fromkeys(request.value for request in requests), COMMANDS, strict=False))
    moves = []
    for node, sender, message in counterexample.moves:
        votes = [vote._replace(value=names.get(vote.value, vote.value)) for vote in message.votes]
        value = names.get(message.value, message.value)
        moves.append(Move(node, sender, message._replace(value=value, votes=tuple(votes))))
    return moves


def _by_slot(program: Program, counterexample: Counterexample) -> list[Move]:
    """Return the moves with one slot finished before the next, which shows those that repeat."""

    def position(played: Played) -> tuple[object, ...]:
        node, sender, message = played.move
        slots = [message.slot] if sender else [sent.slot for sent in played.step.messages]
        return _number_of(played)[:1], slots[:1], PHASE_TWO.index(message.kind), node, sender

    moves = []
    rows = groupby(
        _played(program, counterexample), lambda played: played.move.message.kind in PHASE_TWO
    )
    for is_phase_two, row in rows:
        moves += [played.move for played in (sorted(row, key=position) if is_phase_two else row)]
    return moves


def _by_attempt(program: Program, counterexample: Counterexample) -> list[Move]:
    """Return the moves with lower numbers first, as far as each node's own order allows."""
    run = Run(program, counterexample.acceptors, counterexample.proposers, counterexample.model)
    left = _played(program, counterexample)
    while True:
        next_steps: dict[str, Played] = {}  # by node
        for played in left:
            next_steps.setdefault(played.move.node, played)
        ready = [played for played in next_steps.values() if run.allows(played.move)]
        if not ready or run.fault:
            return run.moves
        played = min(ready, key=_number_of)
        left.remove(played)
        run.play([played.move])


def _number_of(played: Played) -> list[Number]:
    """Return the number that a step gets, or else those that it sends."""
    return [played.move.message.number] if played.move.sender else played.step.requested_numbers


def _played(program: Program, counterexample: Counterexample) -> list[Played]:
    """Return the steps of a counterexample, without those on a perfect network."""
    return replay(program, replace(counterexample, alone=())).played


def shorten(
    program: Program, counterexample: Counterexample, budget: Budget | None = None
) -> Counterexample:
    """Remove needless moves and an idle third proposer, as far as the budget lasts."""
    shrinker = _Shrinker(program, counterexample, budget or Budget(program, MAX_WORK))
    try:
        shrinker.run()
        counterexample = shrinker.counterexample
    except BudgetSpent:
        counterexample = replace(shrinker.counterexample, may_be_shorter=True)
    needs_third = "L3" in counterexample.alone or any(
        move.node == "L3" for move in counterexample.moves
    )
    return counterexample if needs_third else replace(counterexample, proposers=2)


class _Shrinker:
    """Holds the shortest known `counterexample` with the outcome of the first."""

    def __init__(self, program: Program, counterexample: Counterexample, budget: Budget) -> None:
        self.counterexample = counterexample
        self._program = program
        self._budget = budget
        self._outcome = _outcome(program, counterexample)

    def run(self) -> None:
        """Drop moves until none can go without changing the outcome. Raises BudgetSpent."""
        if self._program.is_log:
            self.drop_whole_parts()
        length = len(self.counterexample.moves) + 1
        while len(self.counterexample.moves) < length:
            length = len(self.counterexample.moves)
            self.drop_single_moves()
            if self._program.is_log:
                self.drop_whole_parts()
            self.drop_parallel_timeouts()

    def drop_whole_parts(self) -> None:
        """In a log, drop the groups of steps of which none can go alone, or only slowly."""
        length = len(self.counterexample.moves) + 1
        while len(self.counterexample.moves) < length:
            length = len(self.counterexample.moves)
            self._drop_groups(_idle_group)
            self._drop_groups(_takeover_group)
            self._drop_slots()
            self._drop_groups(_command_group)
            self._drop_groups(_proposal_group)

    def _drop_groups(self, group_of: Callable[[Played], Hashable]) -> None:
        """Drop all steps of one group at a time, from the last. A step may be in none."""
        groups = list(map(group_of, _played(self._program, self.counterexample)))
        for group in reversed(dict.fromkeys(filter(None, groups))):
            indexes = [index for index, other in enumerate(groups) if other == group]
            if indexes and self._try_without(indexes):
                groups = list(map(group_of, _played(self._program, self.counterexample)))

    def _drop_slots(self) -> None:
        run = replay(self._program, replace(self.counterexample, alone=()))
        for slot in reversed(run.slots):
            self._try(_without_slot(self._program, self.counterexample, slot))

    def drop_single_moves(self) -> None:
        """Drop one move at a time, from the last to the first."""
        for index in reversed(range(len(self.counterexample.moves))):
            moves = self.counterexample.moves
            if index >= len(moves):
                continue  # other moves have gone with the last one
            equals_last_tried = index + 1 < len(moves) and moves[index] == moves[index + 1]
            if not equals_last_tried:
                self._try_without([index])

    def drop_parallel_timeouts(self) -> None:
        """Drop a timeout of several proposers at once, which keeps the order of their numbers."""
        for ranks in (RANKS, *combinations(RANKS, 2)):
            moves = self.counterexample.moves
            timeouts = [Move(f"L{rank}", "", TIMEOUT) for rank in ranks]
            if all(timeout in moves for timeout in timeouts):
                self._try_without([moves.index(timeout) for timeout in timeouts])

    def _try_without(self, indexes: Collection[int]) -> bool:
        """Remove these moves if the outcome stays the same, and return whether it does."""
        counterexample = self.counterexample
        if self._try(
            [move for index, move in enumerate(counterexample.moves) if index not in indexes]
        ):
            return True
        # A timeout shifts the numbers in later messages. In a log, any move may shift their slots.
        is_timeout = all(counterexample.moves[index].message == TIMEOUT for index in indexes)
        may_shift = self._program.is_log or is_timeout
        return may_shift and self._try(_renumbered(self._program, counterexample, indexes))

    def _try(self, moves: list[Move]) -> bool:
        """Take these moves if they have the same outcome sooner, and return whether they do."""
        self._budget.charge(LOOKUP_COST)
        other = confirm(self._program, replace(self.counterexample, moves=moves))
        if other is None or len(other.moves) >= len(self.counterexample.moves):
            return False
        if _outcome(self._program, other) != self._outcome:
            return False
        self.counterexample = other
        return True


def _idle_group(played: Played) -> Hashable:
    """Group the crashes of a node, and all steps that have no effect."""
    move, before, step, _ = played
    if move.message == CRASH:
        return move
    return step.after == before and not step.sent and not step.error


def _takeover_group(played: Played) -> Hashable:
    return tuple(_number_of(played)[:1])


def _command_group(played: Played) -> Hashable:
    message = played.move.message
    return message if message.kind == "request" else None


def _proposal_group(played: Played) -> Hashable:
    message = played.move.message
    return (message.number, message.slot) if message.slot else None


def _without_slot(program: Program, counterexample: Counterexample, slot: int) -> list[Move]:
    """Return the moves without a slot and its requests. The later slots move down by one."""
    steps = _played(program, counterexample)
    run = Run(program, counterexample.acceptors, counterexample.proposers, counterexample.model)
    requests = _requests_behind(steps, slot)
    latest: dict[Hashable, Move] = {}
    for index, (move, *_) in enumerate(steps):
        old_slot = move.message.slot
        if old_slot == slot or index in requests:
            continue
        new_slot = old_slot - 1 if old_slot > slot else old_slot
        for sent in run.play([latest.get(_address(move, new_slot), move)]):
            latest[_address(sent, sent.message.slot)] = sent
    return run.moves


def _address(move: Move, slot: int) -> Hashable:
    """Return what stays the same about a message if other commands and votes come before it."""
    return move.node, move.sender, move.message.kind, move.message.number, slot


def _requests_behind(steps: list[Played], slot: int) -> set[int]:
    """Return the indexes of the requests whose commands a leader has put into a slot."""
    waiting: dict[tuple[str, str], int] = {}  # by leader and command
    found = set()
    for index, (move, _, step, _) in enumerate(steps):
        if move.message.kind == "request":
            waiting[move.node, move.message.value] = index
        for message in step.messages:
            if message.kind != "accept":
                continue
            request = waiting.pop((move.node, message.value), None)
            if request is not None and message.slot == slot:
                found.add(request)
    return found


def _renumbered(
    program: Program, counterexample: Counterexample, dropped: Collection[int]
) -> list[Move]:
    """Return the moves without some, with each message as it is sent in the shorter run."""
    old = Run(program, counterexample.acceptors, counterexample.proposers, counterexample.model)
    new = Run(program, counterexample.acceptors, counterexample.proposers, counterexample.model)
    counterparts: dict[Move, Move] = {}
    for index, move in enumerate(counterexample.moves):
        sent = old.play([move])
        if index not in dropped:
            others = new.play([counterparts.get(move, move)])
            counterparts.update(zip(sent, others, strict=False))
            if len(others) != len(sent):  # a slot has gone
                counterparts.update(_match_by_command(sent, others))
    return new.moves


def _match_by_command(old: list[Move], new: list[Move]) -> dict[Move, Move]:
    """Pair accepts by receiver and command, if that tells all the new moves apart."""
    accepts = {
        (move.node, move.message.value): move for move in new if move.message.kind == "accept"
    }
    if len(accepts) != len(new):
        return {}
    return {move: accepts.get((move.node, move.message.value), move) for move in old}


def _outcome(program: Program, counterexample: Counterexample) -> tuple[Fault, int]:
    """Return the fault of a counterexample, with the line if it is an error."""
    if counterexample.fault is not Fault.ERROR:
        return counterexample.fault, 0
    return counterexample.fault, replay(program, counterexample).played[-1].step.error_line
