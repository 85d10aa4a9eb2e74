"""The wheel, installed into a fresh environment outside the checkout, is the whole program."""

import shutil
import site
import subprocess
import sys
import venv
from pathlib import Path

import pytest

from tests.skips import needs_dev_extra
from tests.tui.terminals import Terminal

pytestmark = [pytest.mark.slow, needs_dev_extra("hatchling")]

ROOT = Path(__file__).parent.parent


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Build the wheel and install it; return the environment's folder of programs."""
    directory = tmp_path_factory.mktemp("wheel")
    source = directory / "source"
    source.mkdir()
    for name in ("pyproject.toml", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, source)
    for name in ("paxos_engine", "paxos_tui", "themes", "docs"):
        shutil.copytree(ROOT / name, source / name, ignore=shutil.ignore_patterns("__pycache__"))
    _run(
        sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", str(directory), cwd=source
    )
    (wheel,) = directory.glob("*.whl")
    home = directory / "home"
    venv.create(home, with_pip=False)
    (packages,) = home.glob("lib/python*/site-packages")
    _run(sys.executable, "-m", "pip", "install", "-q", "--no-deps", "--prefix", str(home),
         "--ignore-installed", "--no-compile", str(wheel))  # fmt: skip
    # The dependencies are those of this environment; the program itself is not among them.
    (packages / "dependencies.pth").write_text("\n".join(site.getsitepackages()) + "\n")
    return home / "bin"


def _run(*command: str, cwd: Path | None = None) -> str:
    done = subprocess.run(
        command, capture_output=True, text=True, check=False, timeout=240, cwd=cwd
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def program(installed: Path) -> tuple[str, str]:
    """Return the command line for the installed script, whose shebang names another Python."""
    return str(installed / "python"), str(installed / "paxos-tui")


def test_the_installed_program_is_that_of_the_wheel(installed: Path, tmp_path: Path) -> None:
    where = "import paxos_tui; print(paxos_tui.__file__)"
    output = _run(str(installed / "python"), "-c", where, cwd=tmp_path)
    assert Path(output).is_relative_to(installed.parent)
    assert "version" in _run(*program(installed), "--version", cwd=tmp_path)


def test_the_benchmarks_stay_in_the_checkout_and_it_says_so(
    installed: Path, tmp_path: Path
) -> None:
    done = subprocess.run(
        [*program(installed), "bench"],
        capture_output=True, text=True, check=False, timeout=60, cwd=tmp_path,
    )  # fmt: skip
    assert done.returncode == 2
    (line,) = done.stderr.splitlines()
    assert "in a checkout, run make bench" in line


def test_the_installed_program_brings_its_scenarios(installed: Path, tmp_path: Path) -> None:
    output = _run(str(installed / "paxos-tui"), "play", "S04", "--headless", cwd=tmp_path)
    assert "as expected, safe" in output


def test_the_installed_program_brings_its_manual_and_nothing_else_of_docs(
    installed: Path, tmp_path: Path
) -> None:
    page = ROOT / "docs/reference/console.md"
    output = _run(*program(installed), "help", "console", cwd=tmp_path)
    assert output == page.read_text(encoding="utf-8")
    (folder,) = installed.parent.glob("lib/python*/site-packages/paxos_tui/docs")
    manual = [*(ROOT / "docs").rglob("*.md"), *(ROOT / "docs/pictures").iterdir()]
    assert {file.relative_to(folder) for file in folder.rglob("*") if file.is_file()} == {
        file.relative_to(ROOT / "docs") for file in manual
    }


@pytest.mark.real_time
def test_the_installed_console_opens_on_a_terminal_in_a_theme_that_ships(
    installed: Path, tmp_path: Path
) -> None:
    command = [str(installed / "paxos-tui"), "--theme", "paxos-light"]
    with Terminal(command, size=(120, 36), cwd=tmp_path) as terminal:
        terminal.expect(" is primary.")
        terminal.expect_raw(b"48;2;250;250;247")
        terminal.type("sfrom a wheel\r")
        terminal.expect("from a wheel -> chosen, in #")
        terminal.type("q")
        assert terminal.read_until_exit() == 0
    assert not list(tmp_path.iterdir())
