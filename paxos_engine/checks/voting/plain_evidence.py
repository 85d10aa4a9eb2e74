"""Words the findings in a plain log, with their lines and a table of their instance.

The rules keep only hashes and positions, so the log is read again for this.
"""

import json
from collections.abc import Iterable, Sequence
from itertools import takewhile
from typing import Final

from paxos_engine.checks.judgement import Proof
from paxos_engine.checks.voting.records import Ballot, Finding
from paxos_engine.roles.events import Violation
from paxos_engine.trace.recording.plain.lines import (
    ACCEPTED,
    DECIDED,
    PROMISED,
    PlainLine,
    PlainLocation,
)
from paxos_engine.trace.recording.plain.log import PlainLog

type _Cell = dict[str, PlainLine]
"""One node's lines in a row of the table, by their values."""

SINGLE_DECREE: Final = 0
"""The instance of all lines in a log that names none."""

MAX_BALLOTS_SHOWN: Final = 6
MAX_NODES_SHOWN: Final = 9
MAX_VALUES_SHOWN: Final = 2
MAX_CELL_LENGTH: Final = 10
MAX_TEXT_LENGTH: Final = 60

_LOWER: Final = "{node} accepted {number}{where}, although it had promised {other_number}"
_OVERRULES: Final = "{node} accepted {value}{where} under {number}, although {other} "
_DECIDES: Final = "{node} decided {value}{where}, "

_SENTENCES: Final = {
    "accepted lower": _LOWER,
    "accepted lower rank": _LOWER,
    "accepted below vote": (
        "{node} accepted {number}{where}, although it had voted under {other_number}"
    ),
    "promised lower": "{node} promised {number}{where}, although it had promised {other_number}",
    "number shared": "both {other} and {value} were accepted{where} under {number}",
    "two values": "{other} was chosen{where} under {other_number}, and {value} under {number}",
    "overrules chosen": _OVERRULES + "is chosen under {other_number}",
    "overrules choosable": _OVERRULES + "may still be chosen under {other_number}",
    "learned two": _DECIDES + "but {other_node} decided {other}",
    "learned another": _DECIDES + "but {other} is chosen under {other_number}",
    "learned early": _DECIDES + "but no quorum has voted for it",
    "learned from mixed votes": _DECIDES + "but no single ballot has a quorum of its votes",
    "learned unvoted no-op": _DECIDES + "but no quorum has voted for this no-op",
}

_CAUSE_OF_SHARED_BALLOT: Final = (
    "One ballot has two values ({earlier} and {later}). Most often, two proposers use the same"
    " ballot: give each its own, such as [round, node], log both parts, and begin a new round"
    " after a restart."
)
_CAUSES_OF_LOWER_BALLOT: Final = (
    "An acceptor goes back to a lower ballot ({earlier}, then {later}). Besides a bug, the possible"
    " causes are:"
    "\n- a lost disk, or several runs in one file"
    "\n- ballots that do not begin with the round"
    "\n- a lower node that wins within a round: negate it, as in [3, -2]"
    "\n- a promise that lacks its instance or from_instance"
    "\n- logging outside the acceptor's lock"
    "\n- logging votes that are copied from a peer or the disk"
    "\n- logging a received message or a refusal as promised or accepted"
)
_CAUSES_OF_OTHER_VALUE: Final = (
    "A node changes its own value ({earlier} and {later}). Besides a bug, the possible causes are a"
    " lost disk, and several runs in one log."
)


class PlainEvidence:
    """The lines that some findings rest on, and the table of the first one.

    Args:
        log: the log, which is read once more.
        findings: what it was found to hold.
    """

    def __init__(self, log: PlainLog, findings: Sequence[Finding]) -> None:
        self._has_instances = log.has_instances
        self._finding = findings[0]
        self._lines: dict[int, tuple[PlainLocation, PlainLine]] = {}  # by position
        self._ballots: dict[Ballot, dict[tuple[str, str], _Cell]] = {}  # by event and node
        self._decisions: dict[str, _Cell] = {}
        self._remarks: set[str] = set()  # they stand below the table
        wanted = {position for finding in findings for position in finding.evidence}
        for place, line in log:
            if place.position in wanted:
                self._lines[place.position] = (place, line)
            first, last = log.span(line)
            if first <= self._finding.instance <= last:
                self._add_to_table(line, is_evidence=place.position in wanted)

    def violation(self, finding: Finding) -> Violation:
        """Return a finding in words."""
        _, line = self._lines[finding.record.position]
        _, other = self._lines[(finding.other or finding.record).position]
        values = _shortened([line.value, other.value])
        fields = {
            "node": _node_text(line.node),
            "number": _ballot_text(line),
            "value": values[line.value],
            "other_node": _node_text(other.node),
            "other_number": _ballot_text(other),
            "other": values[other.value],
        }
        text = _SENTENCES[finding.kind].format(where=self._where(line), **fields)
        return Violation(finding.rule, finding.evidence, text, finding.kind)

    def proof(self, finding: Finding) -> list[Proof]:
        """Return the lines of a finding, in words."""
        lines = [self._lines[position] for position in finding.evidence]
        values = _shortened(line.value for _, line in lines)
        return [
            Proof(place.line, place.position, 0.0, self._tell(line, values), place.file, True)
            for place, line in lines
        ]

    def possible_causes(self, finding: Finding) -> str:
        """Return what may explain a finding in which a node contradicts its own line."""
        assert finding.other is not None
        is_step_back = finding.record.ballot < finding.other.ballot
        causes = _CAUSES_OF_LOWER_BALLOT if is_step_back else _CAUSES_OF_OTHER_VALUE
        return self._with_places(causes, finding)

    def usual_cause(self, shared: Finding) -> str:
        """Return the usual cause of two values under one ballot, and its remedy."""
        return self._with_places(_CAUSE_OF_SHARED_BALLOT, shared)

    def _with_places(self, causes: str, finding: Finding) -> str:
        assert finding.other is not None
        earlier, _ = self._lines[finding.other.position]
        later, _ = self._lines[finding.record.position]
        return causes.format(earlier=earlier, later=later)

    def table(self) -> list[list[str]]:
        """Return the rows of the table: the nodes, each ballot's promises and votes, decisions."""
        nodes = self._nodes()
        short_names = {value: name for name, value in self._long_values().items()}
        title = f"instance {self._finding.instance}" if self._has_instances else ""
        rows = [[title, *map(_node_text, nodes)]]
        for label, cells in self._rows():
            rows.append([label, *(_cell_text(cells.get(node, {}), short_names) for node in nodes)])
        rows += [[remark] for remark in sorted(self._remarks)]
        if len(self._all_nodes()) > len(nodes):
            rows.append(["(other nodes are left out)"])
        return rows

    def legend(self) -> dict[str, str]:
        """Return the values that are too long for a cell, by their names in the table."""
        long_values = self._long_values()
        shortened = _shortened(long_values.values())
        return {name: shortened[value] for name, value in long_values.items()}

    def _add_to_table(self, line: PlainLine, *, is_evidence: bool) -> None:
        if line.event == DECIDED:
            cell = self._decisions.setdefault(line.node, {})
        else:
            row = self._ballots.setdefault(line.ballot, {})
            cell = row.setdefault((line.event, line.node), {})
            is_late = line.value in self._decisions.get(line.node, ())
            if is_late and self._finding.kind == "learned early":
                self._remarks.add("(a node's votes after its own decision do not count)")
        if is_evidence or len(cell) < MAX_VALUES_SHOWN:
            cell[line.value] = line
        elif line.value not in cell:
            self._remarks.add("(other values are left out)")
        if len(self._ballots) > max(MAX_BALLOTS_SHOWN, len(self._finding.vote_ballots)):
            self._remarks.add("(other ballots are left out)")
            del self._ballots[self._least_relevant_ballot()]

    def _least_relevant_ballot(self) -> Ballot:
        """Prefer the ballots of the finding, then those with votes, then those between its own."""
        records = (self._finding.record, self._finding.other)
        cited = sorted(record.ballot for record in records if record)

        def relevance(ballot: Ballot) -> tuple[bool, bool, bool, Ballot]:
            has_votes = any(event == ACCEPTED for event, _ in self._ballots[ballot])
            return ballot in cited, has_votes, cited[0] < ballot < cited[-1], ballot

        return min(self._ballots.keys() - self._finding.vote_ballots, key=relevance)

    def _rows(self) -> list[tuple[str, dict[str, _Cell]]]:
        """Return the label of each row, and its cells by node."""
        rows = []
        for _, row in sorted(self._ballots.items()):
            for event in (PROMISED, ACCEPTED):
                cells = {node: cell for (kind, node), cell in row.items() if kind == event}
                if lines := [line for cell in cells.values() for line in cell.values()]:
                    rows.append((f"{event} {_ballot_text(lines[0])}", cells))
        return [*rows, (DECIDED, self._decisions)] if self._decisions else rows

    def _all_nodes(self) -> set[str]:
        return {node for _, cells in self._rows() for node in cells}

    def _nodes(self) -> list[str]:
        """Return the nodes that get a column: first those of the evidence."""
        cited = {line.node for _, line in self._lines.values()}
        by_relevance = sorted(self._all_nodes(), key=lambda node: (node not in cited, node))
        return sorted(by_relevance[:MAX_NODES_SHOWN], key=lambda node: (len(node), node))

    def _long_values(self) -> dict[str, str]:
        nodes = self._nodes()
        shown = (cells.get(node, {}) for _, cells in self._rows() for node in nodes)
        values = dict.fromkeys(it for cell in shown for it in cell if len(it) > MAX_CELL_LENGTH)
        return {f"v{count}": value for count, value in enumerate(values, 1)}

    def _where(self, line: PlainLine) -> str:
        if not self._has_instances:
            return ""
        if line.from_instance is not None:
            return f" from instance {line.from_instance} on"
        return " for all instances" if line.instance is None else f" for instance {line.instance}"

    def _tell(self, line: PlainLine, values: dict[str, str]) -> str:
        subject = _ballot_text(line) if line.event == PROMISED else values[line.value]
        under = f" under {_ballot_text(line)}" if line.event == ACCEPTED else ""
        return f"{_node_text(line.node)} {line.event} {subject}{self._where(line)}{under}"


def short_value(value: str) -> str:
    """Return the text of a value, or its start if it is long."""
    return _shortened([value])[value]


def _cell_text(cell: _Cell, short_names: dict[str, str]) -> str:
    return ", ".join(short_names.get(value, value or "yes") for value in cell) or "-"


def _node_text(node: str) -> str:
    return f"node {node:.{MAX_TEXT_LENGTH}}" if node.isdigit() else node[:MAX_TEXT_LENGTH]


def _ballot_text(line: PlainLine) -> str:
    written = line.written_ballot
    text = written if type(written) is str else json.dumps(written, ensure_ascii=False)
    return text[:MAX_TEXT_LENGTH]


def _shortened(values: Iterable[str]) -> dict[str, str]:
    """Return a short text for each value. Long ones show the part where they begin to differ."""
    shortened = {value: value for value in values}
    long_values = [value for value in shortened if len(value) > MAX_TEXT_LENGTH]
    shared = _shared_length(long_values) if len(long_values) > 1 else 0
    start = shared - MAX_TEXT_LENGTH // 2 if shared >= MAX_TEXT_LENGTH else 0
    for value in long_values:
        end = start + MAX_TEXT_LENGTH
        before = "..." if start else ""
        after = "..." if end < len(value) else ""
        shortened[value] = f"{before}{value[start:end]}{after}"
    return shortened


def _shared_length(texts: list[str]) -> int:
    """Return the length of the prefix that all `texts` have in common."""
    columns = zip(*texts, strict=False)
    return sum(1 for _ in takewhile(lambda column: len(set(column)) == 1, columns))
