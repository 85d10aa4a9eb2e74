"""The console of the site, and the views with which it can open."""

import base64
import math
import tempfile
import traceback
from collections.abc import Mapping, Sequence
from functools import cached_property, partial
from pathlib import Path
from typing import Any, Final, cast

from paxos_engine import Cluster, ClusterConfig, TraceFile
from paxos_engine.lab.save import is_built_in
from paxos_engine.lessons.catalog import Course
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.parser import read_scenario
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_engine.trace.store.quota import QUOTA
from paxos_tui.console.screens.work import Job
from paxos_tui.course.progress import Status
from paxos_tui.site.addresses import address_of, linked_lab
from paxos_tui.site.driver import PageDriver
from paxos_tui.site.guide import IN_PAST, STOPPED, Guide, GuideLine
from paxos_tui.site.log_text import log_text
from paxos_tui.site.messages import Opening, Send
from paxos_tui.site.runner import LoopRunner
from paxos_tui.text import visible
from paxos_tui.timeline.lab import LabTimeline, as_lab
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from paxos_tui.timeline.previewing import PreviewingTimeline
from paxos_tui.timeline.scenario import ScenarioTimeline
from paxos_tui.timeline.timeline import Timeline
from paxos_tui.web.console import VisitorApp
from paxos_tui.web.handlers import RemoteProgress, VisitorBranches, VisitorHandlers, download_name
from paxos_tui.web.protocol import Download, Start, View

SLOW_RATE: Final = 0.5
"""Values a second with which the live cluster begins: slow enough to follow each."""

LINKED: Final = "This branch came with the link. Backspace undoes a move, and ? lists all keys."


class SiteBranches(VisitorBranches):
    """Lets a search take its time, and also saves a branch that needs a recording."""

    max_search_seconds = math.inf
    how_to_open = '"Open a file" shows it.'

    def save(self) -> None:
        """Download the branch, with the recording of its past if it has one."""
        lab = self.timeline.lab.fork()
        name = download_name(f"lab-{self.timeline.branch}")
        if not lab.has_past:
            super().save()
            return

        def read(job: Job[dict[str, bytes]]) -> dict[str, bytes]:
            with tempfile.TemporaryDirectory() as folder:
                paths = lab.save(Path(folder, name), progress=job.report)
                return {path.name: path.read_bytes() for path in paths}

        def download(files: dict[str, bytes]) -> None:
            for file, data in files.items():
                self.send(Download(file, base64.b64encode(data).decode(), is_base64=True))
            self._report_saved(lab, "Downloading", list(files), '"Open a file" takes both at once.')

        self.run(Job("Saving the branch.", read), download)


class SiteHandlers(VisitorHandlers):
    """The handlers of the site's console."""

    @cached_property
    def _lab_branches(self) -> SiteBranches:
        return SiteBranches(self._ui)


class SiteProgress(RemoteProgress):
    """The progress that the browser keeps, which the visitor's other tabs also change."""

    def merge(self, statuses: Mapping[str, Status]) -> None:
        """Add the results of another tab."""
        for lesson_id, status in statuses.items():
            self._raise_to(lesson_id, status)


class SiteApp(VisitorApp):
    """A console that shows `timeline`, or else what the address names. It reports its address.

    Raises:
        ValueError: the address or a file cannot be opened; the text says why.
    """

    HANDLERS = SiteHandlers

    def __init__(
        self, opening: Opening, course: Course, send: Send, timeline: Timeline | None = None
    ) -> None:
        view = opening.view
        argument = opening.argument
        runner = LoopRunner()
        start = Start("", "course", opening.statuses, opening.last_lesson)
        cluster = None
        if timeline is not None:
            pass
        elif view == "live":
            cluster = Cluster(
                ClusterConfig(past_bytes=QUOTA.journal_bytes, in_order=False),
                clock=runner.node_clock,
                runner=runner,
            )
        elif view == "lesson":
            start.lesson = course.find(argument).scenario.id
        elif view in ("course", "lab", "single") and not argument:
            start.view = cast("View", view)
        else:
            timeline = _timeline(opening)
        progress = SiteProgress(course, opening.statuses, partial(send, "event"))
        super().__init__(start, progress, runner, progress.send, timeline=timeline, cluster=cluster)
        self.driver_class = self._make_driver  # type: ignore[assignment]
        self.viewer.asks_about_cluster = True
        self.set_touch(has_touch=opening.has_touch)
        self.page: PageDriver | None = None
        self._send = send
        self._lists_scenarios = view == "scenarios"
        self._addressed: object = None
        self.progress = progress
        self._runner = runner
        self._is_hidden = False
        self._is_load_due = cluster is not None
        self._guide = Guide() if opening.is_guided and cluster is not None else None
        self._guide_line: GuideLine | None = None

    def _make_driver(self, app: SiteApp, **options: Any) -> PageDriver:
        self.page = PageDriver(app, partial(self._send, "output"), **options)
        return self.page

    def set_hidden(self, is_hidden: bool) -> None:
        """Stop the nodes and the frames while nobody can see the tab, or go on. Jobs never stop."""
        self._is_hidden = is_hidden
        self._runner.set_resting(is_hidden)
        if self._frame_timer is not None and not is_hidden:
            self._frame_timer.resume()
        if self.is_running:
            self._request_frame()

    def _request_frame(self) -> None:
        if self.cluster is None and not self._is_hidden:  # with a cluster, the frame timer runs
            super()._request_frame()

    def tick(self) -> None:
        """Also report the frames of the timer, and let it rest in a hidden tab."""
        super().tick()
        self._report_reading()
        self._report_buttons()
        if self._is_load_due and self.submit is not None and self.viewer.home.latest.primaries:
            self._is_load_due = False
            if not self.submit.has_workload:
                self.submit.start_workload(SLOW_RATE)
        self._report_guide()
        if self._is_hidden and self._frame_timer is not None:
            self._frame_timer.pause()

    def _report_guide(self) -> None:
        if self._guide is None or self.submit is None:
            return
        has_load = self._is_load_due or self.submit.has_workload
        line = self._guide.line(self.viewer.home.latest, has_load=has_load)
        if not self.viewer.home.follows and not line.is_last:
            line = GuideLine(line.step, IN_PAST)
        elif self.viewer.home.is_stopped and not line.is_last:
            line = GuideLine(line.step, STOPPED)
        if line != self._guide_line:
            self._guide_line = line
            self._send("guide", line)

    def proceed_in_guide(self) -> None:
        """Do what the guide's button says."""
        if self._guide is not None and self._guide.proceed(self.viewer.home.latest):
            self.action_do("nodes.toggle_primary")

    def action_do(self, name: str, *args: int | str) -> None:
        """Perform an action. The one that the guide asks for does not count as a visitor's work."""
        is_asked_for = self._guide is not None and self._guide.asks_for_failure
        had_changed = self.viewer.has_changed_cluster
        super().action_do(name, *args)
        if is_asked_for and name == "nodes.toggle_primary":
            self.viewer.has_changed_cluster = had_changed

    def report_log(self) -> None:
        """Send the message log as text. That takes too long for every frame, so the page asks."""
        if self.main.is_fully_mounted:
            self._send("log", log_text(self.timeline))

    def _report_reading(self) -> None:
        super()._report_reading()
        timeline = self.timeline
        lab = as_lab(self.timeline)
        if not self.main.is_fully_mounted or (lab and lab.is_busy):
            return
        if (shown := (timeline, lab and (lab.moves, lab.rules))) != self._addressed:
            self._addressed = shown
            self._send("address", address_of(timeline))
        if self._lists_scenarios:
            self._lists_scenarios = False
            self.action_do("look.scenarios")

    def record_crash(self, error: Exception) -> bool:
        """Tell the page of a bug."""
        self._send("failed", "".join(traceback.format_exception(error)))
        return True


def _timeline(opening: Opening) -> Timeline:
    view = opening.view
    argument = opening.argument
    if view == "lab":
        timeline = LabTimeline(linked_lab(argument))
        timeline.given_moves = [timeline.moves]
        timeline.remark = LINKED
        return timeline
    if view in ("scenarios", "scenario", "wrong"):
        if (scenario := shipped_scenario(argument or "S01")) is None:
            raise ValueError(f"there is no scenario {visible(argument, 40)}")
        return ScenarioTimeline(NarratedScenario(perform(scenario, view == "wrong")))
    raise ValueError(f"this site has no view called {visible(view, 40)}")


def file_timeline(paths: Sequence[Path]) -> Timeline:
    """Return the timeline of a recording or a chain of scenarios. Raises ValueError or OSError."""
    scenarios = {path: read_scenario(path) for path in paths if path.suffix.lower() == ".toml"}
    continued = set()
    for path, scenario in scenarios.items():
        if (source := scenario.start.source) and not is_built_in(source):
            if not (path.parent / source).exists():
                raise ValueError(f"{source} is missing. Choose it together with {path.name}")
            continued.add(path.parent / source)
    candidates = list(scenarios) or paths
    # In a circle, no file is the last. Playing any of them says so.
    path, *others = [it for it in candidates if it not in continued] or candidates[:1]
    if others:
        raise ValueError(f"{path.name} and {others[0].name} are separate runs: choose one")
    if path in scenarios:
        return ScenarioTimeline(NarratedScenario(perform(scenarios[path])))
    return PreviewingTimeline(TraceFile(path), f"paxos-tui replay {visible(path.name, 40)}")
