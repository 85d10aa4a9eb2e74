"""The static site in Chromium: its size, its start, how soon a key is painted, and its memory."""

import asyncio
import gzip
import re
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from importlib.util import find_spec
from pathlib import Path
from typing import Final, NamedTuple

import psutil  # type: ignore[import-untyped]

from benchmarks.browser.chromium import CHROMIUM, Browser, Page, chromium
from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows, percentile
from benchmarks.measuring.scale import Scale
from benchmarks.ui.console_memory import GROWTH, PEAK, READINGS, WORKLOAD
from paxos_engine.lessons.catalog import read_course
from paxos_tui.site.build import build_site
from paxos_tui.site.parts import BuildError

TITLE: Final = "the static site in Chromium, at 1366x768"
MEMORY_TITLE: Final = "the memory of the site's tab"
LAB: Final = "lab"
LIVE: Final = "live, idle"
LOADED: Final = f"live, {WORKLOAD}"

DOWNLOAD: Final = "MB with gzip"
START: Final = "CPU s to first screen"
MEDIAN: Final = "ms to paint, median"
HEAP: Final = "heap MB"
FILES: Final = "spill and journal MB"
GROWTH_PER_COMMAND: Final = "kB a command"

SECONDS: Final = {"quick": 10.0, "usual": 1_800.0, "long": 7_200.0}

NOTES: Final = (
    "the download is all files of the site; a visitor who never grades fetches no editor",
    "the first screen counts all threads of the tab's process, with an empty cache",
    "a key is painted when the terminal has drawn its effect, without a GPU",
    "the keys deliver a message and undo that in the lab, and go back in time and return when live",
)

MEMORY_NOTES: Final = (
    "the heap is what Python has taken of its 1 GiB; a browser keeps temporary files in memory too",
    "grown, and kB a command: heap and files together, in the second half",
    "the peak is the resident size of the tab's process, which swings by some 50 MB",
)

MEMORY_PROBE: Final = """
const probe = new BroadcastChannel("memory");
probe.onmessage = async () => {
  const { python } = await started;
  const streams = python.FS.streams.filter((stream) => stream?.path.startsWith("/tmp/"));
  const files = new Set(streams.map((stream) => stream.node));
  probe.postMessage([python._module._sbrk(0), [...files].map((file) => file.usedBytes)]);
};
"""
"""Appended to `worker.js`, it answers `READ_MEMORY` with the bytes of the heap and of each file."""

READ_MEMORY: Final = """new Promise((resolve) => {
  globalThis.probe ??= new BroadcastChannel("memory");
  probe.onmessage = ({ data }) => resolve(data);
  probe.postMessage(null);
})"""

KEEP_TERMINAL: Final = """
let Kept;
Object.defineProperty(globalThis, "Terminal", {
  get: () => Kept,
  set(Terminal) {
    Kept = class extends Terminal {
      open(element) { super.open(element); globalThis.terminal = this; }
    };
  },
});
globalThis.screenText = () => !globalThis.terminal ? "" : Array.from(
  { length: terminal.rows }, (_, y) => terminal.buffer.active.getLine(y).translateToString(true),
).join("\\n");
globalThis.timeKey = (text, isShown) => {
  let start;
  addEventListener("keydown", (key) => { start = key.timeStamp; }, { capture: true, once: true });
  globalThis.keyTime = new Promise((resolve) => {
    const watch = terminal.onRender(() => {
      if (screenText().includes(text) !== isShown) return;
      watch.dispose();
      resolve(performance.now() - start);
    });
  });
};
"""
"""Gives a driver the page's terminal, which draws on a canvas."""

KEYS: Final = {
    "lab": ((".", "move 1", "true"), ("Backspace", "move 0", "true")),
    "live": (("ArrowUp", "End returns", "true"), ("End", "End returns", "false")),
}
"""By view: each key, and a text that is shown after it, or no longer."""


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the table of visits, and that of a long one under load."""
    if CHROMIUM is None or find_spec("aiohttp") is None:
        raise RuntimeError("it needs Chromium, npm and the extra web")
    with tempfile.TemporaryDirectory() as folder:
        try:
            build_site(site := Path(folder), read_course(), progress)
        except BuildError as error:
            raise RuntimeError(str(error)) from error
        with hosted(site) as link:
            yield visits(site, link, scale, progress)
            seconds = SECONDS[scale.name]
            progress(f"{WORKLOAD} for {seconds:,.0f} s")
            add_memory_probe(site)
            rows = make_rows({WORKLOAD: [asyncio.run(watch_memory(link, seconds))]})
            yield Table(f"{MEMORY_TITLE} for {seconds:,.0f} s", rows, list(MEMORY_NOTES))


def visits(site: Path, link: str, scale: Scale, progress: Progress) -> Table:
    """Return the table of first visits."""
    files = (path for path in site.rglob("*") if path.is_file())
    size = {DOWNLOAD: sum(len(gzip.compress(path.read_bytes(), 6)) for path in files) / 1e6}
    pairs = 3 if scale.is_quick else 20

    def sample(view: str, is_loaded: bool = False) -> Sample:
        return {**asyncio.run(_visit(link, view, is_loaded, pairs)), **size}

    samplers = {
        LIVE: partial(sample, "live"),
        LOADED: partial(sample, "live", is_loaded=True),
        LAB: partial(sample, "lab"),
    }
    return Table(TITLE, make_rows(interleave(samplers, scale.rounds, progress)), list(NOTES))


class _QuietHandler(SimpleHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def hosted(folder: Path) -> Iterator[str]:
    """Serve a folder to this machine, and yield its address."""
    handler = partial(_QuietHandler, directory=str(folder))
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()


async def see(page: Page, pattern: str, seconds: float = 120) -> re.Match[str]:
    """Wait until the terminal or the page around it shows `pattern`."""
    script = "screenText() + (document.querySelector('#view')?.innerText ?? '')"
    text = ""
    try:
        async with asyncio.timeout(seconds):
            while not (found := re.search(pattern, text := await page.poll(script) or "")):
                await asyncio.sleep(0.1)
    except TimeoutError:
        raise RuntimeError(f"{pattern!r} did not appear in:\n{text}\n{page.errors}") from None
    return found


async def _open(browser: Browser[Page], link: str) -> Page:
    profile = await browser.new_profile(Path(tempfile.gettempdir()))
    page = await browser.open(profile, link, (1366, 768), KEEP_TERMINAL)
    await see(page, r"(?s)\A(?!.*Paxos in your browser).*SAFE")  # only then does it take keys
    return page


async def _start_load(page: Page) -> None:
    await see(page, "load 0.5/s")
    await page.press("W")
    await see(page, "Values per second")
    for key in ("2", "0", "Enter"):
        await page.press(key)
    await see(page, "load 20/s")


async def _stop_load(page: Page) -> None:
    await see(page, "load 0.5/s")
    await page.press("w")


def _tab_process(browser: Browser[Page]) -> psutil.Process:
    """Return the largest renderer, which runs the page and its worker."""
    family = psutil.Process(browser.pid).children(recursive=True)
    renderers = (member for member in family if "--type=renderer" in " ".join(member.cmdline()))
    return max(renderers, key=lambda renderer: renderer.memory_info().rss)


async def _visit(link: str, view: str, is_loaded: bool, pairs: int) -> Sample:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        async with chromium(Path(folder), Page) as browser:
            await asyncio.sleep(3)  # until the browser itself has started
            page = await _open(browser, f"{link}#{view}")
            start = sum((tab := _tab_process(browser)).cpu_times()[:2])
            await see(page, "is primary|you are the network")
            if is_loaded:
                await _start_load(page)
            elif view == "live":
                await _stop_load(page)
            await asyncio.sleep(3)
            delays = []
            before = sum(tab.cpu_times()[:2])
            for key, text, is_shown in KEYS[view] * pairs:
                await page.evaluate(f"timeKey({text!r}, {is_shown})")
                await page.press(key)
                delays.append(await page.evaluate("keyTime"))
                await asyncio.sleep(0.4)
            cpu = (sum(tab.cpu_times()[:2]) - before) / len(delays)
    return {
        MEDIAN: percentile(delays, 0.5),
        "ms to paint, p95": percentile(delays, 0.95),
        "CPU ms from key to key": 1e3 * cpu,
        START: start,
    }


def add_memory_probe(site: Path) -> None:
    """Make a built site's worker tell its memory, which no interface of the browser does."""
    (worker,) = site.glob("*/worker.js")
    with worker.open("a", encoding="utf-8") as file:
        file.write(MEMORY_PROBE)


class MemoryReading(NamedTuple):
    """The megabytes that Python holds after so many commands."""

    heap: float
    files: float
    commands: int


async def _read_memory(page: Page) -> MemoryReading:
    heap_bytes, file_sizes = await page.evaluate(READ_MEMORY)
    screen = (await see(page, r"work-\d")).string
    commands = max(map(int, re.findall(r"work-(\d+)", screen)))
    return MemoryReading(heap_bytes / 1e6, sum(file_sizes) / 1e6, commands)


async def watch_memory(link: str, seconds: float) -> Sample:
    """Return the memory of a tab whose cluster runs under load for so long. It needs the probe."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        async with chromium(Path(folder), Page) as browser:
            page = await _open(browser, f"{link}#live")
            await _start_load(page)
            tab = _tab_process(browser)
            first_peak = await _peak_size(tab, seconds / 2)
            middle = await _read_memory(page)
            second_peak = await _peak_size(tab, seconds / 2)
            end = await _read_memory(page)
            await see(page, "SAFE")
    growth = (end.heap - middle.heap) + (end.files - middle.files)
    commands = end.commands - middle.commands
    per_command = {GROWTH_PER_COMMAND: 1e3 * growth / commands} if commands else {}
    return {
        HEAP: end.heap,
        FILES: end.files,
        GROWTH: growth,
        **per_command,
        "commands/s": commands / (seconds / 2),
        PEAK: max(first_peak, second_peak),
    }


async def _peak_size(process: psutil.Process, seconds: float) -> float:
    """Wait for so long, and return the largest resident size in megabytes."""
    sizes: list[int] = []
    for _ in range(READINGS):
        await asyncio.sleep(seconds / READINGS)
        sizes.append(process.memory_info().rss)
    return max(sizes) / 1e6
