"""A state machine that is missed under its name gets the true cause."""

import sys
from dataclasses import replace

import pytest

from paxos_engine import ConfigError
from tests.distributed.harness import LocalCluster


@pytest.mark.parametrize(
    ("file", "machine", "ending"),
    [
        ("shop.py", "shop.py:Queue", r"; leave out \.py in .*cluster\.toml"),
        ("queue.py", "queue:Queue", r"another module hides .*queue\.py: rename yours, .*"),
        ("time.py", "time:Queue", r"another module hides .*time\.py: rename yours, .*"),
        ("email/__init__.py", "email.shop:Queue", r"another module hides .*email: rename .*"),
        ("other.py", "shop.py:Queue", "install it, or put it in .*"),
        ("shop.py", "shop:Queue", "has no method apply: write def apply.self, value."),
        ("shop.py", "queue:Queue", "has no method apply: write def apply.self, value."),
        ("shop.py", "shops:Queue", "install it, or put it in .*"),
    ],
)
def test_the_error_says_why_the_file_is_missed(file, machine, ending, tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", [*sys.path])
    spec = replace(LocalCluster(tmp_path / "demo").spec, machine=machine)
    path = spec.directory / file
    path.parent.mkdir(exist_ok=True)
    path.write_text("class Queue: pass")
    try:
        with pytest.raises(ConfigError, match=f"{ending}$"):
            spec.make_first_machine(spec.load_machine())
    finally:
        sys.modules.pop("shop", None)
