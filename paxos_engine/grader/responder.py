"""Answers the requests of `Program`, in the process that runs the user's code."""

import os
import traceback
from collections.abc import Callable
from typing import Any

from paxos_engine.grader.log.live_runs import LiveRuns
from paxos_engine.grader.messages import PlainMessage, from_plain
from paxos_engine.grader.runner import Runner
from paxos_engine.grader.steps import CALL, LINE, CodeError, GraderError, Status


class Responder:
    """Loads the file at the first request, which changes the standard library for the process."""

    def __init__(self, status: Status) -> None:
        self._status = status
        self._runner: Runner | None = None
        self._live_runs: LiveRuns

    @property
    def is_loaded(self) -> bool:
        """Whether the file has been loaded."""
        return self._runner is not None

    def respond(
        self, request: tuple[Any, ...], on_file: Callable[[str, str], None]
    ) -> tuple[Any, ...]:
        """Return "answer", "invalid" or "failure", followed by its content."""
        try:
            answer = self._answer(request, on_file)
        except CodeError as error:
            return "invalid", str(error), error.line, error.top_line, error.reason
        except GraderError as error:
            return "failure", str(error)
        except Exception as error:
            where = traceback.extract_tb(error.__traceback__)[-1]
            text = " ".join(traceback.format_exception_only(error)[-1].split())
            return "failure", f"{text:.300} ({os.path.basename(where.filename)}:{where.lineno})"
        self._status[LINE] = 0
        self._status[CALL] = 0
        return "answer", answer

    def _answer(self, request: tuple[Any, ...], on_file: Callable[[str, str], None]) -> Any:
        if self._runner is None:
            source, path = request
            self._runner = Runner(source, os.fsdecode(path), self._status, on_file)
            self._live_runs = LiveRuns(self._runner)
            return self._runner.is_log, self._runner.has_on_nack
        name, *arguments = request
        if name == "steps":
            return self._steps(self._runner, arguments)
        if name == "live_run":
            return self._live_runs.answer(*arguments)
        if name in ("moments", "returned"):
            state, given = arguments
            arguments = [state, from_plain(given)]
        return getattr(self._runner, name)(*arguments)

    def _steps(self, runner: Runner, calls: list[tuple[int, PlainMessage]]) -> list[object]:
        steps: list[object] = []
        for index, (state, given) in enumerate(calls):
            self._status[CALL] = index
            steps.append(runner.step(state, from_plain(given)).to_plain())
        return steps
