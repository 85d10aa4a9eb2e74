"""A link brings back a branch, and one that is damaged or hostile is refused."""

import base64
import contextlib
import random
import zlib
from pathlib import Path
from unittest.mock import Mock

import pytest

from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.choices import move_for
from paxos_engine.system.tomlfile import MAX_FILE_BYTES
from paxos_tui.console.viewer import Viewer
from paxos_tui.site import addresses
from paxos_tui.site.addresses import address_of, linked_lab
from paxos_tui.site.console import Opening, _timeline
from paxos_tui.timeline.lab import LabTimeline

HEAD = 'id = "x"\ntitle = "x"\nquestion = "x"\nanswer = "x"\n'


def pack(text):
    return base64.urlsafe_b64encode(zlib.compress(text.encode())).decode()


def branch(start="lab", step='do = "claim L2"'):
    return f'{HEAD}[start]\nfrom = "{start}"\n[[step]]\n{step}\n[expect]\n'


def packed_of(lab):
    return address_of(LabTimeline(lab)).removeprefix("lab=")


@pytest.mark.parametrize(
    "start",
    [Lab, lambda: Lab.single("own-value", acceptors=5), lambda: Lab.from_scenario("S04", after=2)],
)
def test_a_link_brings_back_the_same_state_and_the_same_link(start):
    lab = start()
    rng = random.Random(1)
    if not lab.pending():
        lab.take_over()
    for _ in range(6):
        if pending := lab.pending():
            lab.do(move_for("deliver", [rng.choice(pending)]))
    again = linked_lab(packed_of(lab))
    assert (again.pending(), again.acceptors()) == (lab.pending(), lab.acceptors())
    assert again.wrong_rule == lab.wrong_rule
    assert packed_of(again) == packed_of(lab)


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (branch("/etc/hostname"), "no branch of the lab"),
        (branch("other.toml"), "no branch of the lab"),
        (branch(step='when = "quiet"\nsay = "x"'), "no branch of the lab"),
        (branch("single", 'do = "rules your-code"'), "--code"),
        (branch(step='do = "import os"'), "the link:8"),
        (branch() + "#" * MAX_FILE_BYTES, "limit of 4 MiB"),
    ],
    ids=range(6),
)
def test_a_link_names_no_file_holds_no_code_and_has_a_limit(text, reason):
    with pytest.raises(LabError, match=reason):
        linked_lab(pack(text))


def test_a_long_move_is_ended_at_the_limit_of_events_or_of_time(monkeypatch):
    packed = pack(branch(step='do = "wait 60s"'))
    monkeypatch.setattr("paxos_engine.lab.lab.MAX_ENTRIES", 200)
    with pytest.raises(LabError, match="more than 200 events"):
        linked_lab(packed)
    monkeypatch.setattr(addresses, "MAX_SECONDS", -1)
    with pytest.raises(LabError, match="take more than"):
        linked_lab(packed)


def test_a_damaged_link_is_refused_or_is_the_same_branch():
    packed = pack(branch()).rstrip("=")
    rng = random.Random(0)
    for _ in range(300):
        at = rng.randrange(len(packed))
        damaged = packed[:at] + rng.choice(["", "é", "%", "A", "=", "\0"])
        damaged += packed[at + 1 :] if rng.random() < 0.7 else ""
        with contextlib.suppress(LabError):
            assert linked_lab(damaged).moves == ("claim L2",)


def test_a_link_of_release_0_5_0_still_opens():
    link = Path(__file__).with_name("link-0.5.0.txt").read_text().strip()
    moves = linked_lab(link.removeprefix("#lab=")).moves
    assert (len(moves), moves[0]) == (8, "rules own-value")
    assert moves[-1].startswith("deliver promise A3->L1")


def test_the_moves_of_a_link_do_not_count_as_unsaved():
    lab = Lab()
    for move in ["fail A1", "recover A1"] * 5:
        lab.do(move)
    timeline = _timeline(Opening("lab", packed_of(lab)))
    assert len(timeline.moves) == 10
    assert not Viewer(timeline, Mock(), Mock(), Mock()).loss_warning()
