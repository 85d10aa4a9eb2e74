"""No report of a terminal becomes a key, wherever its bytes are split and however late they are."""

import codecs
import random
from itertools import pairwise

import pytest
from textual import events

from paxos_tui.console.alt_keys import AmbiguousKey
from paxos_tui.console.input_splitter import ESCAPE_SECONDS, SEQUENCE_SECONDS
from paxos_tui.console.textual_private.key_parser import KeyParser
from tests.work_budget import seeds

REPORTS = {
    "colour": b"\x1b]11;rgb:1e1e/1e1e/2e2e\x1b\\",
    "colour, ended by a bell": b"\x1b]10;rgb:ffff/ffff/ffff\x07",
    "palette": b"\x1b]4;1;rgb:cdcd/0000/0000\x1b\\",
    "clipboard": b"\x1b]52;c;" + b"cHFy" * 100 + b"\x07",
    "title": "\x1b]lq p 漢字 [1]\x1b\\".encode(),
    "icon name": b"\x1b]Lq\x1b\\",
    "version": b"\x1bP>|XTerm(388)\x1b\\",
    "capability": b"\x1bP1+r544e=787465726d\x1b\\",
    "setting": b"\x1bP1$r0;1 q\x1b\\",
    "unit id": b"\x1bP!|00000000\x1b\\",
    "graphics": b"\x1b_Gi=31;OK\x1b\\",
    "attributes": b"\x1b[?64;1;2;6;9;15;16;17;18;21;22;28;29;52c",
    "secondary attributes": b"\x1b[>41;388;0c",
    "status": b"\x1b[0n",
    "colour scheme": b"\x1b[?997;1n",
    "cursor": b"\x1b[12;40R",
    "cursor with a page": b"\x1b[5;1;49R",
    "private cursor": b"\x1b[?12;40;1R",
    "private mode": b"\x1b[?2026;2$y",
    "mode": b"\x1b[4;2$y",
    "window size": b"\x1b[8;24;80t",
    "resize": b"\x1b[48;24;80;480;800t",
    "keyboard flags": b"\x1b[?1u",
    "modified keys": b"\x1b[>4;2m",
    "sixel geometry": b"\x1b[?2;0;1000;1000S",
    "parameters": b"\x1b[2;1;1;128;128;1;0x",
    "locator": b"\x1b[1;0;12;40;1&w",
    "focus": b"\x1b[I",
    "blur": b"\x1b[O",
    "mouse": b"\x1b[<35;12;4M",
    "mouse outside": b"\x1b[<35;-2;4M",
    "mouse of X10": b"\x1b[M q1",
    "mouse of rxvt": b"\x1b[32;12;4M",
    "end of a paste": b"\x1b[201~",
    "eight bits": b"\x9d11;rgb:1e/1e/2e\x9c",
    "eight bits in UTF-8": "\x9b?62;4c".encode(),
}

KEYS = {
    b"p": ["p"],
    b"]": ["right_square_bracket"],
    b"1": ["1"],
    b"\\": ["backslash"],
    b"\r": ["enter"],
    "é".encode(): ["é"],
    b"\x1b[A": ["up"],
    b"\x1b[15~": ["f5"],
    b"\x1bOP": ["f1"],
    b"\x1b[[B": ["f2"],
    b"\x1b[3$": ["shift+delete"],
    b"\x1b2": ["escape", "2?"],
    b"\x1b\x1b[D": ["escape", "left?"],
    b"\x1b[200~\x1b]q\xff\x1b[201~": ["\x1b]q\ufffd"],
}
"""What a user sends, and its keys. A question mark stands for an ambiguous one."""


class Line:
    """A parser at the end of a line with delays, driven as the terminal's driver does."""

    def __init__(self):
        self.keys = []
        self._now = 0.0
        self._parser = KeyParser(clock=lambda: self._now)
        self._decoder = codecs.getincrementaldecoder("utf-8")(errors="surrogateescape")

    def send(self, data, pause=0.0):
        self._collect(self._parser.feed(self._decoder.decode(data)))
        self._now += pause
        self._collect(self._parser.tick())
        return self

    def _collect(self, messages):
        for message in messages:
            if isinstance(message, events.Key):
                self.keys.append(message.key + "?" * isinstance(message, AmbiguousKey))
            elif isinstance(message, events.Paste):
                self.keys.append(message.text)


def random_report(rng):
    """Return a known report, or any other that ECMA-48 allows."""
    text = bytes(rng.choices(range(0x20, 0x7F), k=rng.randrange(1, 60)))
    numbers = b";".join(b"%d" % rng.randrange(3000) for _ in range(rng.randrange(12)))
    string = b"\x1b%c%s\x1b\\" % (rng.choice(b"]PX^_"), text)
    ending = rng.choice([b"", b"$", b" ", b"*"]) + bytes([rng.randrange(0x40, 0x7F)])
    sequence = b"\x1b[%c%s%s" % (rng.choice(b"?>="), numbers, ending)
    return rng.choice([rng.choice(list(REPORTS.values())), string, sequence])


@pytest.mark.slow
@seeds(300, 20_000)
def test_keys_pass_and_reports_do_not_wherever_the_bytes_are_split(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        units = [rng.choice([random_report(rng), rng.choice(list(KEYS))]) for _ in range(6)]
        data = b"".join(units)
        cuts = sorted(rng.sample(range(len(data)), rng.randrange(len(data))))
        line = Line()
        for start, end in pairwise([0, *cuts, len(data)]):
            line.send(data[start:end], rng.uniform(0, ESCAPE_SECONDS / 2))
        line.send(b"", 2 * SEQUENCE_SECONDS)
        assert line.keys == [key for unit in units for key in KEYS.get(unit, [])], (seed, data)


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("name", REPORTS)
def test_a_report_that_stalls_at_any_byte_gives_at_most_an_escape(name):
    report = REPORTS[name]
    for cut in range(1, len(report)):
        line = Line().send(report[:cut], 0.8 * SEQUENCE_SECONDS).send(report[cut:] + b"p")
        assert line.keys == (["escape", "p"] if report[:cut] == b"\x1b" else ["p"]), cut


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("name", REPORTS)
def test_a_report_that_is_cut_off_does_not_take_later_keys(name):
    report = REPORTS[name].decode(errors="surrogateescape")
    for cut in range(3, len(report)):
        start = report[:cut].encode(errors="surrogateescape")
        assert Line().send(start, 2 * SEQUENCE_SECONDS).send(b"p").keys == ["p"], cut


@seeds(200, 20_000)
def test_the_keys_work_again_after_any_bytes(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        line = Line()
        for _ in range(8):
            noise = rng.choices(b"\x1b\x1b\x1b[[]OPM;<$19u~\\\x07\x9b\xff\0", k=rng.randrange(9))
            line.send(bytes(noise), rng.choice([0, 0.2]))
        line.send(b"", 2 * SEQUENCE_SECONDS).send(b"", 2 * SEQUENCE_SECONDS)
        assert line.send(b"p").keys[-1] == "p", seed


@pytest.mark.parametrize(("key", "name"), [(b"]", "right_square_bracket"), (b"P", "P")])
def test_a_key_that_begins_like_a_report_is_ambiguous_only_together_with_escape(key, name):
    assert Line().send(b"\x1b" + key, 2 * SEQUENCE_SECONDS).keys == ["escape", f"{name}?"]
    assert Line().send(b"\x1b", 0.2).send(key, 0.2).keys == ["escape", name]
    assert Line().send(b"\x1b", 0.2).send(key + b"r").keys == ["escape", name, "r"]


def test_ctrl_c_ends_a_report_that_does_not():
    assert Line().send(b"\x1b]11;rgb\x03q").keys == ["ctrl+c", "q"]


def test_a_key_code_beyond_unicode_takes_no_other_key_along():
    assert Line().send(b"a\x1b[99999999ub").keys == ["a", "b"]


def test_a_browsers_escape_key_needs_no_pause():
    parser = KeyParser()
    found = [key for data in ("\x1b", "q", "\x1bq") for key in parser.feed_from_browser(data)]
    assert [key.key for key in found] == ["escape", "q", "escape", "q"]
    assert [isinstance(key, AmbiguousKey) for key in found] == [False, False, False, True]
