"""The built site, on a host that has it below a subfolder."""

import pytest

from benchmarks.browser.site import hosted
from tests.tui.command import call


@pytest.fixture(scope="session")
def root(tmp_path_factory):
    """Return a host's folder with the site, and a copy whose Python cannot switch stacks."""
    root = tmp_path_factory.mktemp("host")
    code, _, error = call("site", str(root / "a/paxos"))
    assert code == 0, error
    for path in (root / "a/paxos").rglob("*.*"):
        copy = root / "a/old" / path.relative_to(root / "a/paxos")
        copy.parent.mkdir(parents=True, exist_ok=True)
        prefix = b'import "./old.js";' if path.name == "worker.js" else b""
        copy.write_bytes(prefix + path.read_bytes())
        if prefix:
            copy.with_name("old.js").write_text("delete WebAssembly.Suspending;")
    return root


@pytest.fixture(scope="module")
def site(root):
    with hosted(root) as link:
        yield f"{link}a/paxos/"
