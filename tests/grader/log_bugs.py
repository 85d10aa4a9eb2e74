"""Bugs in logs of other styles, written without a look at the search. Model-labelled."""

BUGS_IN_STYLES = {
    "a repeated vote is appended": (
        "integers",
        "unsafe",
        {("        if acceptor in self.acks[slot]:\n            return\n"): ""},
    ),
    "a hole stays open": (
        "integers",
        "stuck",
        {("            else:\n                self.propose(slot, None)\n"): ""},
    ),
    "an accept raises no promise": (
        "integers",
        "unsafe",
        {
            (
                "        self.promised = number\n        self.votes[slot] = (number, command)\n"
            ): "        self.votes[slot] = (number, command)\n"
        },
    ),
    "repeats are removed only on request": (
        "integers",
        "unsafe",
        {"if command is not None and command not in self.applied:": "if command is not None:"},
    ),
    "the next slot comes from a count": (
        "integers",
        "unsafe",
        {"self.next_slot = last + 1": "self.next_slot = len(best) + 1"},
    ),
    "a refused leader stays": (
        "stable_leader",
        "stuck",
        {"            self.role = Role.FOLLOWER\n": ""},
    ),
    "a late promise takes over again": (
        "stable_leader",
        "unsafe",
        {"is not Role.CANDIDATE or": "is Role.FOLLOWER or"},
    ),
    "it saves after it promises": (
        "stable_leader",
        "unsafe",
        {
            (
                "            self._sync()\n"
                "            self.node.promise(number, self.votes.copy())\n"
            ): (
                "            self.node.promise(number, self.votes.copy())\n"
                "            self._sync()\n"
            )
        },
    ),
    "saved decisions count as applied": (
        "stable_leader",
        "unsafe",
        {"self.executed_to = 0": "self.executed_to = len(self.decided)"},
    ),
    "proposals survive their ballot": (
        "stable_leader",
        "unsafe",
        {"        self.in_flight.clear()\n": ""},
    ),
    "a vote's slot is ignored": (
        "stop_and_wait",
        "unsafe",
        {" or s != len(self.log) + 1:": ":"},
    ),
    "it saves its ballot too early": (
        "stop_and_wait",
        "unsafe",
        {
            (
                "        self.b = (max(self.b, self.top) // 4 + 1) * 4 + self.n.rank\n"
                "        self.n.save(self.b)\n"
            ): (
                "        self.n.save(self.b)\n"
                "        self.b = (max(self.b, self.top) // 4 + 1) * 4 + self.n.rank\n"
            )
        },
    ),
    "the newest vote in any slot wins": (
        "stop_and_wait",
        "unsafe",
        {"v: v[s][0]": "v: max(b for b, _ in v.values())"},
    ),
    "dropped requests count as heard": (
        "stop_and_wait",
        "stuck",
        {"        self.heard = set()\n": ""},
    ),
    "the acceptor cuts off its log": (
        "stop_and_wait",
        "unsafe",
        {"self.log[s - 1] = (b, cmd)": "self.log[s - 1:] = [(b, cmd)]"},
    ),
    "an accept raises no promise behind a barrier": (
        "window",
        "unsafe",
        {"command)\n        self.promised = Ballot(*number)": "command)"},
    ),
    "it skips phase 1 again after a crash": (
        "skips_phase_one",
        "unsafe",
        {"1 and saved is None": "1 and self.round == 0"},
    ),
}
