"""Formats the report on a variant as text."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from typing import Final

from paxos_engine.lab.takeovers import CONTENDED_TAKEOVERS, MAX_TAKEOVERS
from paxos_engine.scenarios.variant_file import changes_of
from paxos_engine.simulation import Searched
from paxos_engine.simulation.variant_quorums import quorum_sizes
from paxos_engine.trace.value_text import with_session_names
from paxos_engine.variants.report import Finding, Takeovers, VariantReport
from paxos_tui.commands.reports.explore_text import WIDTH
from paxos_tui.text import counted, visible
from paxos_tui.wrapping import wrap

INDENT: Final = 11

MAX_UNSEEN: Final = 4
"""The report names at most this many situations that no random run reached."""


def lines(report: VariantReport) -> Iterator[str]:
    """Yield the report's lines, with the verdict and its counterexample last."""
    yield from _labelled("variant", report.request.rule)
    yield from _labelled("overrides", changes_of(report.variant))
    if report.scripts:
        yield from _labelled("replayed", f"{report.scripts} of the built-in scenarios and lessons")
    yield from _searches(report)
    yield from _takeovers(report.contended, "contended chain", f"{CONTENDED_TAKEOVERS}")
    yield from _takeovers(report.takeovers, "random chain", f"up to {MAX_TAKEOVERS}")
    yield from _runs(report)
    yield f"took       {report.seconds:.1f} s"
    yield from _warnings(report)
    for mistake in report.mistakes:
        yield from _labelled("warning", mistake)
    if report.error:
        yield from _labelled("RAISED", report.error)
    if report.finding is not None:
        yield from _finding(report, report.finding)
        return
    if report.recorded:
        yield f"recording  {report.recorded}"
    if report.is_complete:
        yield "verdict    no harm found in what was searched, which is no proof"
    else:
        yield "verdict    no harm found, but the search is NOT COMPLETE"


def _labelled(label: str, text: str) -> list[str]:
    return wrap(f"{label:{INDENT}}{visible(text, full=True)}", INDENT, piped_width=WIDTH)


def _searches(report: VariantReport) -> Iterator[str]:
    if report.searches:
        yield "searched   one instance in every order, for two learned values:"
    for search in report.searches:
        yield from wrap(f"{'':{INDENT}}{_search(search)}", INDENT + 2, piped_width=WIDTH)
    if report.search_refusal:
        reason = f"no exhaustive search applies: {report.search_refusal}"
        yield from _labelled("SKIPPED", reason)


def _search(search: Searched) -> str:
    bounds = search.bounds
    acceptors = counted(bounds.acceptors, "acceptor")
    sizes = quorum_sizes(bounds.shape)
    if set(sizes) != {bounds.acceptors // 2 + 1}:
        acceptors += " (quorums of {} and {})".format(*sizes)
    parts = [
        acceptors,
        counted(bounds.leaders, "leader"),
        f"{counted(bounds.rounds, 'round')} each",
    ]
    if bounds.mode != "multi":
        parts.append(bounds.mode)
    parts.append("crashes" if bounds.crashes else "no crash")
    result = f"all {search.states:,} states"
    if search.path is not None:
        result = "FOUND"
    elif search.unfinished:
        result = search.unfinished
    return f"{', '.join(parts)}: {result}"


def _takeovers(tried: Takeovers | None, noun: str, length: str) -> Iterator[str]:
    if tried is not None:
        cluster = f"{counted(tried.acceptors, 'acceptor')}, {tried.leaders} leaders"
        yield from _labelled("takeovers", f"{counted(tried.branches, noun)} of {length}: {cluster}")


def _runs(report: VariantReport) -> Iterator[str]:
    request = report.request
    tally = report.tally
    if not tally.runs:
        if report.finding is None:
            yield from _labelled("not tried", "random runs, and so validity, answers and progress")
        return
    seeds = f"seed {request.seed}"
    if tally.runs > 1:
        seeds = f"seeds {request.seed} to {request.seed + tally.runs - 1}"
    if report.signal:
        seeds = "until they were stopped"
    acceptors = "up to 7 acceptors"
    if sizes := request.sizes:
        acceptors = "{acceptors} acceptors (quorums of {phase1} and {phase2})".format(**sizes)
    options = {
        "--new-disks": request.new_disks,
        "--small-pages": request.small_pages,
        "--liveness": request.liveness,
    }
    used = [option for option, is_on in options.items() if is_on]
    cluster = ", ".join([acceptors, "up to 4 leaders", *used])
    played = f"{counted(tally.runs, 'random run')} with faults, {seeds}, on {report.workers}"
    yield from _labelled("played", f"{played}: {cluster}")
    for rule, failures in tally.sorted_failures():
        yield from _labelled("failed", f'"{rule}" in {counted(failures.count, "run")}')
    if report.finding is not None:
        return
    yield from _labelled("judged", "validity, agreement, what is learned and answered, progress")
    unused = [option for option in options if option not in used]
    yield from _labelled("not tried", ", ".join([*unused, "every order in other clusters"]))
    if unseen := tally.coverage.unseen()["patterns"]:
        more = (
            f"; and {len(unseen) - MAX_UNSEEN} more, which --json lists"
            if len(unseen) > MAX_UNSEEN
            else ""
        )
        yield from _labelled("no run had", "; ".join(unseen[:MAX_UNSEEN]) + more)


def _warnings(report: VariantReport) -> Iterator[str]:
    if report.tally.runs and not (report.warnings or report.mistakes or report.finding):
        yield from _labelled("warnings", "none: no random run departed from a built-in rule")
    for warning in report.warnings:
        where = f"in {counted(warning.runs, 'run')}" if warning.runs else "in the counterexample"
        yield from _labelled("warning", f'it departs from "{warning.rule}" {where}')
        seed = f"seed {warning.seeds[0]}: " if warning.seeds else ""
        yield from _labelled("", f"{seed}{with_session_names(warning.text)}")


def _finding(report: VariantReport, finding: Finding) -> Iterator[str]:
    yield from _labelled(
        "verdict", f"{finding.verdict.upper()}: {with_session_names(finding.text)}"
    )
    if finding.steps:
        yield ""
        yield f"{finding.heading}:"
        for number, line in enumerate(finding.steps, 1):
            yield from wrap(f"{number:3}. {visible(line, full=True)}", 5, piped_width=WIDTH)
        yield ""
    if finding.file:
        is_branch = finding.file.endswith(".toml")
        replay = shlex.join(
            [
                "paxos-tui",
                "play" if is_branch else "replay",
                finding.file,
                "--rule",
                report.request.rule,
            ]
        )
        yield f"{'branch' if is_branch else 'recording':{INDENT}}{finding.file}"
        yield f"open it    {replay}"
