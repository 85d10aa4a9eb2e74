"""The report for one file, as data for JSON."""

from dataclasses import asdict
from typing import Any

from paxos_engine.grader.lessons import lesson_for
from paxos_engine.grader.narration import BrokenRule, Narration, StepText
from paxos_engine.grader.program import NodeText
from paxos_engine.grader.source import Place, Sources
from paxos_engine.grader.stages import Searched
from paxos_tui.grade_report.report import GradeReport


def report_data(report: GradeReport) -> dict[str, Any]:
    """Return the report for `json.dumps`."""
    narration = report.narration
    place = report.place
    return {
        "file": str(report.program.path),
        "exercise": "log" if report.program.is_log else "value",
        "verdict": report.grade.verdict,
        "summary": report.summary,
        "line": place and place.line,
        "line_file": place and str(place.path),
        "effort": report.effort,
        "searched": [_search_data(search) for search in report.grade.searched],
        "cut": [stage.title for stage in report.grade.cut],
        "left_out": report.left_out or None,
        "rules_kept": report.rules_kept,
        "doubts": [
            {
                "rule": rule,
                "acceptors": doubt.peers.bounds.acceptors,
                "steps": [
                    _step_data(step, report.program.sources) for step in report.steps_of(doubt)
                ],
            }
            for rule, doubt in report.doubts.items()
        ],
        "story": narration and _counterexample_data(narration, report.program.sources),
    }


def _search_data(searched: Searched) -> dict[str, Any]:
    stage, size, is_complete = searched
    bounds = {
        **(asdict(stage.bounds) if stage.bounds else {}),
        "runs" if stage.runs else "states": size,
    }
    return {"stage": stage.number, "title": stage.title, **bounds, "complete": is_complete}


def _counterexample_data(narration: Narration, sources: Sources) -> dict[str, Any]:
    counterexample = narration.counterexample
    focus = narration.focus
    lesson = lesson_for(narration)
    return {
        "proposers": counterexample.proposers,
        "acceptors": counterexample.acceptors,
        "steps": [_step_data(step, sources) for step in narration.steps],
        "may_be_shorter": counterexample.may_be_shorter,
        "perfect_network_from": len(counterexample.moves) + 1 if counterexample.alone else None,
        "slots": [{"slot": slot, "chosen": chosen} for slot, chosen in narration.slots.items()],
        "applied": narration.applied,
        "step": focus.step,
        "node": focus.node,
        "rule": focus.rule,
        "lesson": lesson and lesson.id,
        "breach": narration.breach and _breach_data(narration.breach),
        "detail": focus.detail or None,
        "kind": focus.kind,
        "related": [_place_data(sources.place(line)) for line in focus.related],
        "before": _attribute_data(focus.before),
        "after": _attribute_data(focus.after),
        "crashes": [step for step, _ in focus.crashes],
    }


def _breach_data(breach: BrokenRule) -> dict[str, Any]:
    slot = {"slot": breach.slot} if breach.slot else {}
    return {"step": breach.step, "rule": breach.rule, **slot}


def _step_data(step: StepText, sources: Sources) -> dict[str, Any]:
    places = [place for place in map(sources.place, step.lines) if place]
    return {
        **asdict(step),
        "sends": [{"text": text, **_place_data(sources.place(line))} for text, line in step.sends],
        "lines": [place.line for place in places],
        "line_files": [str(place.path) for place in places],
    }


def _place_data(place: Place | None) -> dict[str, Any]:
    return {"line": place.line if place else 0, "line_file": place and str(place.path)}


def _attribute_data(node: NodeText | None) -> dict[str, str] | None:
    return dict(node.attributes) if node else None
