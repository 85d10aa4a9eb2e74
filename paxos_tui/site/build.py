"""Writes the site: `index.html`, a folder with the program, and one with the manual.

The program's folder is named after its content. So a browser cannot mix the files of two versions,
and replacing one file publishes a new one.
"""

import hashlib
import json
import os
import re
import shutil
import tempfile
import zipfile
from collections.abc import Callable
from importlib import metadata
from pathlib import Path
from typing import Final

from paxos_engine.grader.source import MAX_FILE_BYTES, skeleton
from paxos_engine.lessons.catalog import Course
from paxos_engine.scenarios.parser import read_scenario
from paxos_engine.system.system_files import is_system_file
from paxos_tui.site import parts
from paxos_tui.site.identity import site_id
from paxos_tui.site.manual import MANUAL_FOLDER, write_manual
from paxos_tui.site.page import complete_page, write_still_picture
from paxos_tui.site.parts import BuildError
from paxos_tui.site.wheel import PACKAGE, data_folder, write_wheel

MARK: Final = b'<meta name="generator" content="paxos-tui">'

COPIED: Final = {
    "pyodide.js": "pyodide/pyodide.mjs",  # not every host knows the type of .mjs
    "pyodide.asm.js": "pyodide/pyodide.asm.mjs",
    "pyodide.asm.wasm": "pyodide/pyodide.asm.wasm",
    "pyodide-lock.json": "pyodide/pyodide-lock.json",
    "xterm.js": "@xterm/*/lib/*.js",
    "xterm.css": "@xterm/xterm/css/xterm.css",
    # page.css knows the font by this name, and browsers go by the content.
    "mono.ttf": "@fontsource-variable/roboto-mono/files/*-latin-wght-normal.woff2",
    "ace.js": "ace-builds/src-min-noconflict/ace.js",
    "ace-python.js": "ace-builds/src-min-noconflict/mode-python.js",
    "ace-theme.js": "ace-builds/src-min-noconflict/theme-github_dark.js",
}
"""Each file from npm, and the pattern of those that are joined to make it."""

SHARED: Final = (
    "terminal.js",
    "buttons.js",
    "leaving.js",
    "lesson.js",
    "scrolling.js",
    "reader.js",
    "page.css",
    "touch.css",
)
"""The files that `serve` has too."""

ZIPPED: Final = ("textual", "rich", "pygments", "markdown_it", "mdurl", "platformdirs")
"""These packages join the standard library, whose archive is never unpacked."""

LEFT_OUT: Final = re.compile(
    r"__pycache__|\.(pyi|h|c|pyx|md)$|^bin/|\.dist-info/(?!METADATA)|^textual/(demo|tree-sitter)/"
    # Rich imports Pygments, but the site highlights nothing with it.
    r"|^pygments/((lexers|formatters|styles)/(?!__init__|_mapping)|cmdline|sphinxext|unistring)"
    r"|^paxos_engine/distributed/|^paxos_tui/(commands/|docs/|cli\.|__main__\.)"
    r"|^paxos_tui/marking/(?!(__init__|level_search|mark|outline)\.)"
    r"|/static/|^(_pyrepl|xml|xmlrpc|wsgiref)/|^(mailbox|\w+[pm]lib)\.py|^encodings/(cp[5-9]|mac|iso)"
)

COMMAND_LINES: Final = re.compile(r"(?m)^(.*: +paxos-tui\b.*\n)+\n")
"""The paragraph of a skeleton that is meant for a terminal."""


def build_site(out: Path, course: Course, report: Callable[[str], None]) -> None:
    """Write the site into `out`, whose other files stay. Raises BuildError or OSError."""
    index = out / "index.html"
    if index.exists() and MARK not in index.read_bytes():
        raise BuildError(f"{index} is not from paxos-tui: name another folder")
    with tempfile.TemporaryDirectory(prefix="paxos-tui-site-") as temporary:
        work = Path(temporary)
        course_path = _copy_course(course, work / "python" / "course")
        report("Fetching Pyodide, xterm.js, the editor and the wheels.")
        parts.fetch(work)
        report("Compiling.")
        (assets := work / "assets").mkdir()
        _pack_python(work, assets, course_path)
        _add_page(work, assets, course_path)
        (manual := work / MANUAL_FOLDER).mkdir()
        _add_manual(work, assets, manual)
        write_still_picture(manual)
        complete_page(assets, course)
        _publish(assets, manual, out, site_id(index, course))


def _copy_folder(source: Path, target: Path) -> None:
    """Copy a folder without its permissions, because the installation may be read-only."""
    target.mkdir(parents=True, exist_ok=True)
    for path in source.iterdir():
        if is_system_file(path.name):
            continue
        if path.is_dir():
            _copy_folder(path, target / path.name)
        else:
            shutil.copyfile(path, target / path.name)


def _copy_course(course: Course, target: Path) -> str:
    """Copy the lessons and the files that they start from, and no other.

    Returns:
        What the site must read, relative to `target`; "" for the built-in course.
    """
    target.mkdir(parents=True)
    if course.is_built_in:
        return ""
    files = [Path(os.path.abspath(lesson.scenario.file)) for lesson in course.lessons]
    for file in files:
        source = read_scenario(file).start.source if file.suffix.lower() == ".toml" else ""
        if os.path.isabs(source):
            raise BuildError(f"{file}: the site has no {source}: give a relative path in `from`")
        if (
            needed := Path(os.path.normpath(file.parent / source))
        ).is_file() and needed not in files:
            files.append(needed)
    root = os.path.commonpath([file.parent for file in files])
    for file in files:
        (copy := target / file.relative_to(root)).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, copy)
    read = files[0] if len(course.lessons) == 1 else files[0].parent
    return read.relative_to(root).as_posix()


def _pack_python(work: Path, assets: Path, course_path: str) -> None:
    """Write the standard library and all other Python as bytecode, which starts much faster."""
    shutil.unpack_archive(work / "node_modules/pyodide/python_stdlib.zip", work / "stdlib")
    for name in ("paxos_engine", "paxos_tui"):
        _copy_folder(PACKAGE.parent / name, work / "python" / name)
    _copy_folder(data_folder("themes"), work / "python/paxos_tui/themes")
    for name in ZIPPED:
        shutil.move(work / "python" / name, work / "stdlib")
    trees = {"python_stdlib.zip": work / "stdlib", "code.zip": work / "python"}
    for tree in trees.values():
        for path in tree.rglob("*.py"):
            if LEFT_OUT.search(path.relative_to(tree).as_posix()):
                path.unlink()
    purpose = f"build with the site's Python {parts.PYTHON}"
    parts.run(purpose, "node", PACKAGE / "site/compile.cjs", work, course_path)
    for name, tree in trees.items():
        with zipfile.ZipFile(assets / name, "w") as archive:
            for path in sorted(tree.rglob("*")):
                inner = path.relative_to(tree).as_posix()
                is_wanted = inner.startswith("course/") or not LEFT_OUT.search(inner)
                if path.is_file() and path.suffix != ".py" and is_wanted:
                    # Without a date, the same content gives the same archive.
                    archive.writestr(
                        zipfile.ZipInfo(inner), path.read_bytes(), zipfile.ZIP_DEFLATED, 9
                    )


def _add_page(work: Path, assets: Path, course_path: str) -> None:
    _copy_folder(PACKAGE / "site/static", assets)
    for name in SHARED:
        shutil.copyfile(PACKAGE / "web/static" / name, assets / name)
    for name, pattern in COPIED.items():
        found = sorted((work / "node_modules").glob(pattern))
        (assets / name).write_bytes(b"\n".join(path.read_bytes() for path in found))
    large = ("pyodide.asm.wasm", "pyodide-lock.json", "python_stdlib.zip", "code.zip")
    site = {
        "course": course_path,
        "sizes": {name: (assets / name).stat().st_size for name in large},
        "maxCodeBytes": MAX_FILE_BYTES,
        "skeletons": {
            "value": COMMAND_LINES.sub("", skeleton()),
            "log": COMMAND_LINES.sub("", skeleton(is_log=True)),
        },
    }
    (assets / "built.js").write_text(f"export default {json.dumps(site)};\n", encoding="utf-8")


def _add_manual(work: Path, assets: Path, manual: Path) -> None:
    """Write the manual, which must need no file from the program's folder."""
    shutil.move(assets / "manual.css", manual)
    for name in ("page.css", "mono.ttf"):
        shutil.copyfile(assets / name, manual / name)
    own = metadata.distribution("paxos-tui").read_text("licenses/LICENSE") or ""
    licences = (
        f"===== {name}\n\n{text}" for name, text in [("paxos-tui", own), *parts.licences(work)]
    )
    (manual / "licences.txt").write_text("\n\n".join(licences), encoding="utf-8-sig")
    write_manual(manual, write_wheel(manual))


def _publish(assets: Path, manual: Path, out: Path, identity: str) -> None:
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in sorted(assets.iterdir())))
    folder = out / f"paxos-{digest.hexdigest()[:12]}"
    page = assets / "index.html"
    text = page.read_bytes().replace(b"ASSETS/", f"{folder.name}/".encode())
    page.write_bytes(text.replace(b"SITE_ID", identity.encode(), 1))
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".paxos-", dir=out) as staging:
        staged_assets = shutil.copytree(assets, Path(staging, folder.name))
        staged_manual = shutil.copytree(manual, Path(staging, MANUAL_FOLDER))
        index = (staged_assets / page.name).replace(Path(staging, page.name))
        _move_files(staged_assets, folder)
        _move_files(staged_manual, out / MANUAL_FOLDER)
        index.replace(out / page.name)
    for old in out.iterdir():
        if old != folder and re.fullmatch(r"paxos-[0-9a-f]{12}", old.name):
            shutil.rmtree(old)


def _move_files(source: Path, target: Path) -> None:
    """Replace each file in one step. Others stay, since a link may lead to an earlier wheel."""
    target.mkdir(exist_ok=True)
    for file in source.iterdir():
        file.replace(target / file.name)
