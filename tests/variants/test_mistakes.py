"""Code of a variant that never runs is reported before the search."""

import json

import pytest

from tests.tui.command import call

HEAD = """from paxos_engine import RIGHT, Rules
class Mine(RIGHT.acceptor_protocol):
    def may_promise(self, number): return super().may_promise(number)
"""
USES_IT = "\nRULES = Rules(acceptor_protocol=Mine)"


def explore(folder, source):
    (folder / "mine.py").write_text(source, encoding="utf-8")
    tiny = ("--exhaustive", "--rounds=1", "--acceptors=1", "--json")
    return call("explore", "--rule", str(folder / "mine.py"), *tiny)


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("rest", "said"),
    [
        (
            "    def may_acept(self, number): pass" + USES_IT,
            "mine.py:4: may_acept overrides nothing",
        ),
        ("    def mayAccept(self): super().mayAccept()" + USES_IT, "Did you mean may_accept?"),
        ("    states = property(lambda self: 0)" + USES_IT, "Did you mean state?"),
        ("RULES = RIGHT", "mine.py:2: RULES does not use Mine"),
    ],
)
def test_a_certain_mistake_is_refused(rest, said, tmp_path):
    code, out, err = explore(tmp_path, HEAD + rest)
    assert (code, out) == (2, "")
    assert said in err


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("source", "said"),
    [
        (HEAD + "    def can_vote(self): pass" + USES_IT, "mine.py:4: can_vote overrides nothing"),
        (HEAD + "    def may_promise2(self): pass" + USES_IT, "may_promise2 overrides nothing"),
        (HEAD + "class Other(RIGHT.leader): pass" + USES_IT, "put leader=Other into"),
        ("from paxos_engine import RIGHT as RULES", "mine.py overrides nothing"),
    ],
)
def test_what_may_be_meant_gets_a_warning_and_a_verdict(source, said, tmp_path):
    code, out, err = explore(tmp_path, source)
    (mistake,) = json.loads(out)["mistakes"]
    assert said in mistake
    assert (code, err) == (0, f"paxos-tui: warning: {mistake}\n")


def test_helpers_constants_and_base_classes_are_no_mistakes(tmp_path):
    rest = """    LIMIT = 3
    def reports(self): return [super().report()]
class Child(Mine):
    def report(self): return self.reports()[0]
RULES = Rules(acceptor_protocol=Child)"""
    code, _, err = explore(tmp_path, HEAD + rest)
    assert (code, err) == (0, "")
