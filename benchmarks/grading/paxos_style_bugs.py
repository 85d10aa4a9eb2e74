"""Bugs in the files of `paxos_styles/`, whose nodes have too many states to search them all."""

from typing import Final

from benchmarks.grading.paxos_variants import Edits

UNSAFE: Final[dict[tuple[str, str], Edits]] = {
    ("tables", "reports its oldest vote"): {"last = max(": "last = min("},
    ("tables", "sorts reports by value"): {
        "if each[1])": "if each[1]); reports.sort(key=lambda r: r[1])"
    },
    ("tables", "attempts share one dict"): {
        "[number] = {}": "[number] = self.promises.setdefault(0, {})"
    },
    ("tables", "counts votes by value"): {
        "setdefault(number, set())": "setdefault(self.values.get(number), set())",
        "self.votes[number])": "self.votes[self.values[number]])",
    },
    ("tables", "learns its own value from late votes"): {
        "learn(self.values[number])": (
            "learn(self.values[max(self.values)] if number == max(self.values) else"
            " self.node.value)"
        ),
    },
    ("tables", "saves the previous round"): {"save(self.round)": "save(self.round - 1)"},
    ("message_log", "compares with its last prepare"): {
        "for entry in self.log), default": (
            'for entry in self.log if entry[0] == "prepare"), default'
        ),
    },
    ("message_log", "saves only its last entry"): {"save(self.log)": "save(self.log[-1:])"},
    ("message_log", "counts messages"): {'{m["from"] for m in messages}': "messages"},
    ("message_log", "takes earlier numbers too"): {
        'm["number"] == self.number': 'self.number and m["number"] <= self.number'
    },
    ("message_log", "looks at the last two promises"): {"max(promises,": "max(promises[-2:],"},
    ("message_log", "keeps its value for the next attempt"): {
        'best["vote"][1] or self.node.value': (
            'getattr(self, "kept", best["vote"][1]) or self.node.value\n'
            "            self.kept = self.value"
        ),
    },
    ("sets", "forgets its proposals in a crash"): {
        (
            "self.proposals.add((ballot, choice))\n"
            "            self.node.save((self.ballots, self.proposals))"
        ): ("self.proposals.add((ballot, choice))"),
    },
    ("sets", "equal halves are quorums"): {"len(names) > len(": "len(names) >= len("},
    ("sets", "accepts any ballot that it has joined"): {
        "if all(ballot >= ": "if ballot in self.joined or all(ballot >= "
    },
    ("sets", "ignores reports of its own ballots"): {
        "each[3] is not None": "each[3] is not None and each[2] not in self.ballots"
    },
    ("sets", "reports only recent votes"): {
        "max(self.votes, default=NONE)": (
            "max((v for v in self.votes if v[0][0] >= ballot[0] - 1), default=NONE)"
        ),
    },
    ("sets", "restores its votes but not its ballots"): {
        "saved or (set(), set())": (
            "({b for b, _ in saved[1]}, saved[1]) if saved else (set(), set())"
        ),
    },
    ("state_machine", "promises count as votes"): {
        "Phase.ACCEPTING, []": "Phase.ACCEPTING, attempt.agreed[:1]"
    },
    ("state_machine", "never raises the highest report"): {
        "attempt.highest, attempt.value = voted, value": "attempt.value = value"
    },
    ("state_machine", "remembers the last report as the highest"): {
        "attempt.highest, attempt.value = voted, value": (
            "attempt.value = value\n        attempt.highest = voted"
        ),
    },
    ("state_machine", "keeps the highest report without its value"): {
        "self.node.rank), self.node.value)": (
            "self.node.rank), self.node.value, self.attempt.highest if self.attempt else (0, 0))"
        ),
    },
    ("state_machine", "a promise erases the vote on the disk"): {
        "self.state.promised = number\n            self.node.save(self.state)": (
            "self.node.save(Stable(number))\n            self.state.promised = number"
        ),
    },
    ("state_machine", "repeats phase 2 under a new number"): {
        "        self.phase = Phase.PREPARING\n": """        if self.phase is Phase.ACCEPTING:
            self.attempt = Attempt((self.round, self.node.rank), self.attempt.value)
            return self.node.accept(self.attempt.number, self.attempt.value)
        self.phase = Phase.PREPARING
"""
    },
    ("integers", "makes room for two proposers"): {
        "PROPOSERS = 3": "PROPOSERS = 2",
        "n > self.n_p": "n >= self.n_p",
    },
    ("integers", "takes the next number after a nack"): {
        "(self.seen // PROPOSERS + 1) * PROPOSERS + self.node.rank - 1": (
            "self.seen + self.node.rank"
        ),
        "n > self.n_p": "n >= self.n_p",
    },
    ("integers", "saves its fields in the wrong order"): {
        "[self.n_p, self.n_a, self.v_a]": "[self.n_a, self.n_p if self.v_a else -1, self.v_a]"
    },
    ("integers", "answers a repeated prepare without its vote"): {
        "        else:\n": (
            "        elif n == self.n_p:\n"
            "            self.node.promise(n, -1, None)\n"
            "        else:\n"
        ),
    },
    ("integers", "votes again without noting it"): {
        "self.n_p, self.n_a, self.v_a = n, n, v": (
            "self.n_p, self.n_a, self.v_a = n, self.n_a if v == self.v_a else n, v"
        ),
    },
    ("integers", "counts votes for any number"): {
        "n == self.n and acceptor": "self.sent and acceptor"
    },
}

STUCK: Final[dict[tuple[str, str], Edits]] = {
    ("tables", "proposes only once"): {"number not in self.values": "not self.values"},
    ("tables", "keeps at most three attempts"): {
        "self.promises[number] = {}": (
            "if len(self.promises) < 3:\n            self.promises[number] = {}"
        ),
    },
    ("message_log", "waits while a promise is unanswered"): {
        "        self.attempts += 1": (
            '        if self.value is None and self.current("promise"):\n'
            "            return\n"
            "        self.attempts += 1"
        ),
    },
    ("message_log", "never changes its vote"): {
        "value):\n        if number >= self.highest()": (
            "value):\n"
            "        if number >= self.highest() and all(e[2] in (None, value) for e in"
            " self.log)"
        ),
    },
    ("sets", "needs all reports to agree"): {
        "            choice =": (
            "            if len({value for _, value in reports}) > 1:\n"
            "                return\n"
            "            choice ="
        ),
    },
    ("state_machine", "ends after a refusal"): {
        "                self.on_timeout()": "                self.phase = Phase.DECIDED"
    },
    ("integers", "proposes only its own value"): {
        "self.node.accept(self.n, self.sent)": (
            "if self.sent == self.node.value:\n                self.node.accept(self.n, self.sent)"
        ),
    },
}
