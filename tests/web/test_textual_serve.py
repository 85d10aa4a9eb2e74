"""The parts of textual-serve on which the server relies are still those that were read."""

import hashlib
from pathlib import Path

import textual_serve

FINGERPRINTS = {
    "static/js/textual.js": "c1e7f29ed0fa",  # paxos_tui/web/xterm.py replaces its end
}


def test_nothing_that_is_overridden_has_changed():
    folder = Path(textual_serve.__file__).parent
    found = {name: hashlib.sha256((folder / name).read_bytes()) for name in FINGERPRINTS}
    assert {name: digest.hexdigest()[:12] for name, digest in found.items()} == FINGERPRINTS
