"""A site's parts are fetched however the program was installed."""

import tomllib

import pytest

from paxos_tui.site import parts
from tests.layers import ROOT


def test_pip_is_installed_with_the_program():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    assert any(requirement.startswith("pip>=") for requirement in project["dependencies"])


@pytest.mark.parametrize(
    ("uv", "command"), [(None, "-m ensurepip$"), ("/bin/uv", "uv pip install --python .* pip$")]
)
def test_without_pip_the_error_has_the_command_that_adds_it(tmp_path, monkeypatch, uv, command):
    monkeypatch.setattr(parts, "find_spec", lambda name: None)
    monkeypatch.setattr("shutil.which", lambda name: uv)
    with pytest.raises(parts.BuildError, match=command):
        parts.fetch(tmp_path)
