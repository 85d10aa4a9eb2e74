"""Format errors that programmers make, each with a part of the advice that it must get."""

from collections import Counter
from itertools import count

from tests.trace.other_program import by_process


def without(*events):
    return lambda lines: [line for line in lines if line["event"] not in events]


def edited(subject, edit):
    """Change the lines of an event, or of a message such as "sent promise"; "" means all."""

    def change(lines):
        for line in lines[0 if subject == "header" else 1 :]:
            if subject in ("", line["event"], f"sent {line.get('kind')}"):
                edit(line)
        return lines

    return change


def setting(subject, key, value):
    """Set a field to a value, or to a function of its old value."""
    new = value if callable(value) else lambda old: value
    return edited(subject, lambda line: line.update({key: new(line.get(key))}))


def lacking(subject, key):
    return edited(subject, lambda line: line.pop(key))


def renamed(subject, key, new_key):
    return edited(subject, lambda line: line.update({new_key: line.pop(key)}))


def both(*changes):
    def change(lines):
        for one in changes:
            lines = one(lines)
        return lines

    return change


def everywhere(keys, new):
    """Change some fields at any depth."""

    def walk(item):
        if isinstance(item, list):
            return [walk(part) for part in item]
        if isinstance(item, dict):
            return {k: new(part) if k in keys else walk(part) for k, part in item.items()}
        return item

    return walk


def repeated(event):
    return lambda lines: [it for line in lines for it in [line] * (1 + (line["event"] == event))]


def postponed(event, by=25.5):
    """Write an event some lines too late."""

    def change(lines):
        order = {id(line): at + by * (line["event"] == event) for at, line in enumerate(lines)}
        return sorted(lines, key=lambda line: order[id(line)])

    return change


def merged_by_clocks(lines):
    rest = [line for own in by_process(lines).values() for line in own[1:]]
    return [lines[0], *sorted(rest, key=lambda line: line["t"])]


def counted_by_sender(lines):
    counts = Counter()
    ids = {}
    for line in lines:
        if line["event"] == "sent":
            counts[line["node"]] += 1
            ids[line["message"]] = str(counts[line["node"]])
    cited = setting("proposed", "promises", lambda old: [ids[message] for message in old])
    return cited(everywhere({"message"}, ids.get)(lines))


def without_own_messages(lines):
    """Leave out the messages between a leader and the acceptor in its process."""

    def is_local(line):
        peer = line.get("to") or line.get("from") or "C"
        return "C" not in (peer[0], line["node"][0]) and peer[1] == line["node"][1]

    return [line for line in lines if not is_local(line)]


def swap_ends(line):
    line["node"], line["from"] = line["from"], line["node"]


def own_client(line):
    line["value"]["client"] = line["node"]


def as_text(value):
    return value["value"] if isinstance(value, dict) else value


NO_VOTE = {"instance": 1, "number": [0, "L0"], "value": None}
FRESH_IDS = count()

AT_ANY_LEVEL = {
    "capitalised events": (setting("", "event", str.capitalize), '"event": "submitted"'),
    "events as enums": (setting("", "event", lambda it: f"Kind.{it.upper()}"), '"submitted"'),
    "only votes capitalised": (setting("accepted", "event", "Accepted"), '"event": "accepted"'),
    "votes called vote": (setting("accepted", "event", "vote"), '"event": "accepted"'),
    "learnt": (setting("learned", "event", "learnt"), '"event": "learned"'),
    "fsync": (setting("synced", "event", "fsync"), '"event": "synced"'),
    "votes in other words": (
        both(renamed("accepted", "instance", "slot"), setting("accepted", "event", "p2b")),
        '"event": "accepted"',
    ),
    "no synced": (without("synced"), '"event": "synced"'),
    "no accepted": (without("accepted"), '"event": "accepted"'),
    "no proposed": (without("proposed"), '"event": "proposed"'),
    "no submitted": (without("submitted"), '"event": "submitted"'),
    "no applied": (without("applied"), '"event": "applied"'),
    "syncs by the disk": (setting("synced", "node", lambda it: f"{it}-disk"), "synced"),
    "syncs with mark 0": (setting("synced", "mark", 0), '"mark": '),
    "syncs count their records": (setting("synced", "mark", 1), '"mark": '),
    "syncs one behind": (setting("synced", "mark", lambda mark: mark - 1), '"mark": '),
    "instances from 0": (
        everywhere(
            {"instance", "from_instance", "to_instance", "first", "last", "cursor"},
            lambda instance: instance - 1,
        ),
        '"instance": 1',
    ),
    "lower-case acceptors": (setting("accepted", "node", str.lower), '"node": "A'),
    "votes by the leader": (setting("accepted", "node", lambda it: f"L{it[1]}"), '"node": "A1"'),
    "proposals by the acceptor": (setting("proposed", "node", "A1"), '"node": "L1"'),
    "header with one acceptor": (setting("header", "acceptors", ["A1"]), "list it there"),
    "one name for both roles": (setting("header", "acceptors", ["L1", "L2"]), '["A1"]'),
    "leaders of other names": (setting("header", "leaders", ["p1", "p2"]), '"leaders": ["L1"]'),
    "-1 for no end": (setting("promised", "to_instance", -1), '"to_instance": null'),
    "a placeholder for no vote": (
        setting("promised", "reported", lambda votes: votes or [NO_VOTE]),
        '"reported": []',
    ),
    "compacted 1": (setting("promised", "compacted", 1), '"compacted": 0'),
    "another source": (setting("learned", "source", "quorum"), '"source": "votes"'),
    "another outcome": (setting("answered", "outcome", "ok"), '"outcome": "chosen"'),
    "proposed after sending": (postponed("proposed"), "before its effect"),
    "submitted when answered": (postponed("submitted", 60.5), "before its effect"),
    "merged by clocks": (merged_by_clocks, "one file for each process"),
    "votes name their acceptor": (edited("accepted", own_client), '"client": "C1"'),
    "submitted counts by itself": (setting("submitted", "sequence", 7), '"sequence": 1'),
    "values as text": (everywhere({"value"}, as_text), '"value": {"client": "C1"'),
    "numbers as integers": (everywhere({"number"}, lambda it: it[0]), '"number": [3, "L2"]'),
    "numbers with a rank": (everywhere({"number"}, lambda it: [it[0], 1]), '[3, "L2"]'),
    "null for no vote": (setting("promised", "reported", lambda it: it or None), '"reported": [{'),
    "no mark": (lacking("accepted", "mark"), '"mark": 1'),
    "camel case": (renamed("prepared", "from_instance", "fromInstance"), "'fromInstance'"),
    "dates": (setting("", "t", "1 Jan, 10:00"), '"t": 0.5'),
    "nodes as numbers": (setting("", "node", 1), '"node": "A1"'),
    "type for event": (renamed("", "event", "type"), '"event": "accepted"'),
    "seq of each node": (setting("synced", "seq", 1), "one more than the last"),
}

WITH_MESSAGES = {
    "no level": (without("sent", "delivered"), '"level": "protocol"'),
    "no sent": (without("sent"), "`sent` and `delivered`"),
    "no delivered": (without("delivered"), '"event": "delivered"'),
    "no promised": (without("promised"), '"event": "promised"'),
    "no messages within a process": (without_own_messages, "within one process"),
    "capitalised kinds": (setting("sent", "kind", str.capitalize), '"kind": "request"'),
    "after is always 0": (setting("sent", "after", 0), '"after": 1'),
    "after is a line": (setting("sent", "after", 900), '"after": 0'),
    "ids counted by each sender": (counted_by_sender, '"message": "A1.7"'),
    "ids as numbers": (setting("sent", "message", 1), '"message": "A1.7"'),
    "ids made by the receiver": (
        setting("delivered", "message", lambda old: f"r{next(FRESH_IDS)}"),
        '"message": "A1.7"',
    ),
    "delivered by the sender": (edited("delivered", swap_ends), '"from": "C1"'),
    "from is an address": (setting("delivered", "from", "127.0.0.1:1"), '"from": "A1"'),
    "to all": (setting("sent prepare", "to", "all"), '"to": "A'),
    "sent after sending": (postponed("sent"), "before its effect"),
    "no promise is final": (setting("sent promise", "final", False), '"final": true'),
    "0 for no end": (setting("sent promise", "covers_to", 0), '"covers_to": null'),
    "half-open intervals": (
        setting("sent accepted", "intervals", lambda it: [[it[0][0], it[0][1] + 1]]),
        "[[1, 1]]",
    ),
    "a flat interval": (setting("sent accepted", "intervals", [1, 1]), "[[1, 1]]"),
    "reports only in messages": (setting("promised", "reported", []), '"reported": [{'),
}

HARMLESS = {
    "more fields": setting("", "pid", 7),
    "no promises cited": setting("proposed", "promises", []),
    "acceptors cited": setting("proposed", "promises", ["A1", "A2"]),
    "only the acceptors and leaders": without("applied", "answered", "learned", "prepared"),
    "no voters": lacking("learned", "voters"),
    "voters by number": setting("learned", "voters", ["1", "2"]),
    "proposed for each acceptor": repeated("proposed"),
    "prepared for each acceptor": repeated("prepared"),
    "the header twice": repeated("header"),
}
