"""Actions on a whole branch of the lab: other rules, the search for a violation, and saving."""

import math
import os
import shlex
from collections.abc import Callable, Generator, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from paxos_engine.lab.lab import Lab, origin_of
from paxos_engine.lab.save import SourceExistsError, files_needed, suggested_name
from paxos_engine.lab.search import SAFETY_RULES, SearchProgress, break_it
from paxos_engine.roles.assembly.rule_set import is_variant_name
from paxos_engine.trace.wording import counted, listed
from paxos_tui.console.handlers.lab.base import LabHandler
from paxos_tui.console.screens.rules import RulesScreen
from paxos_tui.console.screens.work import Job
from paxos_tui.console.viewer import SavedMoves
from paxos_tui.console.working_folder import FOLDER_DELETED, is_in_deleted_folder
from paxos_tui.text import visible
from paxos_tui.timeline.lab import FIXED_RULES

RIGHT: Final = "right"

FIRST_RULE: Final = "own-value"
"""The wrong rule that is offered first, because it is the easiest to understand."""

ONLY_A_RECORDING: Final = "The start of the run is gone, so this is a recording and not a scenario."


class BranchHandler(LabHandler):
    """Handles the "branch" actions."""

    max_search_seconds: float = math.inf

    def rules(self) -> None:
        """Prompt for a wrong rule or the right rules, and replay the moves under them."""
        known = self.timeline.lab.rule_sets
        own = self._own_rules()
        offered = RIGHT if self.timeline.rules.name else next(iter(own), FIRST_RULE)
        names = (*own, *known)
        self._choose("make the same moves under these rules", names, offered, self._switch)

    def _own_rules(self) -> list[str]:
        """Return the name of the user's code or variant, if the lab has one."""
        known = self.timeline.lab.rule_sets
        return [name for name, rules in known.items() if rules.is_user_code or rules.is_variant]

    def _choose(
        self, title: str, names: Iterable[str], offered: str, then: Callable[[str], None]
    ) -> None:
        def chosen(name: str | None) -> None:
            if name is not None:
                then("" if name == RIGHT else name)

        if self.timeline.has_fixed_rules:
            self.refuse(FIXED_RULES)
            return
        known = self.timeline.lab.rule_sets
        texts = {name or RIGHT: known[name].description for name in ("", *names)}
        self.dialogs.open(RulesScreen(title, texts, offered), chosen)

    def _switch(self, rule: str) -> None:
        def switched(skipped: list[str]) -> None:
            text = "Your code runs." if rule else "The right rules apply."
            if self.timeline.rules.is_wrong:
                text = f"Wrong rule: {self.timeline.rules.description}."
            elif self.timeline.rules.is_variant:
                text = f"Your variant runs: {self.timeline.rules.description}."
            if skipped:
                text += f" Left out {counted(len(skipped), 'move')} that cannot happen now."
            self.timeline.remark = text

        self.change(lambda lab: lab.switch_rules(rule), switched)

    # --- break it ------------------------------------------------------------------------

    def break_it(self) -> None:
        """Ask for rules, search for a violation under them, and play it."""
        if (rules := self.timeline.rules).is_user_code:
            self._search(rules.name)
            return
        variants = list(filter(is_variant_name, self._own_rules()))
        offered = rules.name or next(iter(variants), FIRST_RULE)
        names = (*variants, *SAFETY_RULES)
        self._choose("break it: search under these rules", names, offered, self._search)

    def _search(self, rule: str) -> None:
        lab = self.timeline.lab.fork()
        number = self.timeline.move_number

        def search(job: Job[SearchProgress]) -> Generator[None, None, SearchProgress]:
            lab.rewind(number)
            for progress in break_it(lab, rule):
                job.text = progress.text
                job.progress = (progress.tried, progress.max_tries)
                if progress.best is not None:
                    job.hint = "escape: play what was found"
                yield
                if job.is_cancelled or job.elapsed() >= self.max_search_seconds:
                    break
            return progress

        # A stray key that waited would stop the playback of what is found.
        job = Job("Searching for a violation.", search, ignores_keys=True)
        self.run(job, partial(self._show_result, job))

    def _show_result(self, job: Job[SearchProgress], result: SearchProgress) -> None:
        timeline = self.timeline
        moves = result.best.moves if result.best else ()
        summary = result.summary
        if result.stage != "done" and job.elapsed() >= self.max_search_seconds:
            summary = f"The search ended at its limit of {self.max_search_seconds:g} s. {summary}"

        def show(_: object = None) -> None:
            timeline.remark = summary
            timeline.play_moves(moves[1:])
            self.viewer.repaint()

        if moves:
            self.change(lambda lab: lab.do(moves[0]), show)
        else:
            show()

    # --- saving --------------------------------------------------------------------------

    def save(self) -> None:
        """Ask for a file name, and save the branch as a scenario."""
        branch = self.timeline.branch
        self.dialogs.ask(
            f"Save branch {branch} as",
            lambda text: self._save(_path(text)),
            initial=suggested_name(origin_of(self.timeline.lab), f"lab-{branch}"),
            validate=_validate_path,
        )

    def _save(self, path: Path, *, overwrite: bool = False) -> None:
        lab = self.timeline.lab.fork()

        def write(job: Job[list[Path] | FileExistsError]) -> list[Path] | FileExistsError:
            try:
                return lab.save(path, overwrite, job.report)
            except SourceExistsError:
                raise  # the next recording under that name would destroy the branch
            except FileExistsError as error:
                return error

        def written(result: list[Path] | FileExistsError) -> None:
            if isinstance(result, FileExistsError):
                name = visible(str(result.filename or path), full=True)
                replace = partial(self._save, path, overwrite=True)
                self.dialogs.confirm(lambda: f"{name} already exists. Replace it?", replace)
                return
            how = f"To repeat it: paxos-tui play {shlex.quote(str(path))}"
            if code := self.timeline.code:
                how += f" --code {shlex.quote(str(code.path))}"
            if variant := lab.variant_needed:
                how += f" --rule {shlex.quote(variant)}"
            if needed := [_short_path(file) for file in files_needed(origin_of(lab))]:
                how = f"It holds only the new moves, so keep {listed(needed)}. {how}"
            self._report_saved(lab, "Saved", list(map(str, result)), how)

        self.run(Job(f"Saving {path}.", write), written)

    def _report_saved(self, lab: Lab, verb: str, files: Sequence[str], how_to_play: str) -> None:
        """Count the moves as saved, and say what the files are good for."""
        self.viewer.labs[self.timeline].add(SavedMoves(lab.wrong_rule, lab.moves))
        has_scenario = any(file.lower().endswith(".toml") for file in files)
        use = how_to_play if has_scenario else ONLY_A_RECORDING
        self.timeline.remark = f"{verb} {' and '.join(files)}. {use}"
        self.main.redraw()


def _path(text: str) -> Path:
    name = os.path.expanduser(text.strip())
    return Path(name if name.lower().endswith(".toml") else f"{name}.toml")


def _short_path(file: Path) -> str:
    return str(file) if is_in_deleted_folder() else os.path.relpath(file)


def _validate_path(text: str) -> str:
    if not os.path.basename(text.strip()) or not text.isprintable():
        return "Type the name of a file."
    folder = _path(text).parent
    if is_in_deleted_folder(folder):
        return f"Type a full path: {FOLDER_DELETED}."
    return "" if os.path.isdir(folder) else f"There is no directory {visible(str(folder), 50)}."
