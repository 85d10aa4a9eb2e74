"""Builds the lines of small plain logs."""


def promised(nodes, ballot, instance=0):
    return [{"node": n, "event": "promised", "instance": instance, "ballot": ballot} for n in nodes]


def accepted(nodes, ballot, value="x", instance=0):
    vote = {"event": "accepted", "instance": instance, "ballot": ballot, "value": value}
    return [{"node": node, **vote} for node in nodes]


def decided(nodes, value="x", instance=0):
    return [{"node": n, "event": "decided", "instance": instance, "value": value} for n in nodes]


def chosen(ballot=1, value="x"):
    return promised("ab", ballot) + accepted("ab", ballot, value) + decided("a", value)


def overruled(low=1, high=2, old="x", new="y"):
    return chosen(low, old) + promised("bc", high) + accepted("c", high, new)


def promised_from(nodes, ballot, first):
    return [line | {"from_instance": first} for line in promised(nodes, ballot, None)]


def random_lines(rng, values="xxxyyz"):
    """Return a few lines of four acceptors and a learner, which follow no protocol."""
    lines = []
    for _ in range(rng.randint(3, 12)):
        node = rng.choice("abcd")
        ballot = rng.randint(1, 3)
        value = rng.choice(values)
        instance = rng.choice([0, 0, 0, 1])
        vote = accepted(node, ballot, value, instance)
        decision = decided(rng.choice("abcde"), value, instance)
        lines += rng.choice([promised(node, ballot, instance), vote, vote, vote, decision])
    return lines
