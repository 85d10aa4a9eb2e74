"""Wrong rules for the value that a leader proposes after phase 1."""

from paxos_engine.roles.leader_protocol import PaxosLeaderProtocol
from paxos_engine.roles.values import Value


class LastReplyOnly(PaxosLeaderProtocol):
    """The value is taken from the promise that completes the quorum."""

    def value_to_propose(self, own: Value) -> Value:
        """Use only the last promise's report."""
        last = list(self.promises.values())[-1].report
        return own if last is None else last.value


class FirstReport(PaxosLeaderProtocol):
    """A leader proposes the first reported value, not the highest-numbered one."""

    def value_to_propose(self, own: Value) -> Value:
        """Return the first reported value."""
        reports = [p.report for p in self.promises.values() if p.report is not None]
        return reports[0].value if reports else own


class MostCommonReport(PaxosLeaderProtocol):
    """A leader proposes the most often reported value, not the highest-numbered one."""

    def value_to_propose(self, own: Value) -> Value:
        """Return the most often reported value."""
        values = [p.report.value for p in self.promises.values() if p.report is not None]
        return max(values, key=values.count) if values else own


class OnlyMajorityReports(PaxosLeaderProtocol):
    """A leader ignores values that fewer than a quorum of acceptors report."""

    def value_to_propose(self, own: Value) -> Value:
        """Adopt a value only if a quorum reports it."""
        values = [p.report.value for p in self.promises.values() if p.report is not None]
        quorum_values = [v for v in values if values.count(v) >= self.quorums.phase1]
        return quorum_values[0] if quorum_values else own


class AlwaysOwnValue(PaxosLeaderProtocol):
    """A leader proposes its own value, whatever the promises report."""

    def value_to_propose(self, own: Value) -> Value:
        """Ignore all reports."""
        return own
