"""The lecturer's report: who has finished which lesson, and which questions were hard."""

from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Any

from paxos_engine.lessons.catalog import Course
from paxos_engine.lessons.lesson import Lesson
from paxos_tui.prose import readable
from paxos_tui.spreadsheet import Cell
from paxos_tui.text import counted
from paxos_tui.web.roster import Result, Visitor

type Report = dict[str, Any]


def make_report(course: Course, visitors: Sequence[Visitor]) -> Report:
    """Return the report as JSON data. Times are local, with their offset."""
    results = [visitor.results_in(course) for visitor in visitors]
    return {
        "visitors": [
            {
                "number": visitor.number,
                "name": visitor.name,
                "lessons": list(_lessons(course, own)),
            }
            for visitor, own in zip(visitors, results, strict=True)
        ],
        "questions": [row for lesson in course.lessons for row in _questions(lesson, results)],
        "results_of_other_lessons": sum(len(v.results) for v in visitors) - sum(map(len, results)),
    }


def _lessons(course: Course, results: dict[str, Result]) -> Iterator[dict[str, Any]]:
    """Yield a visitor's rows. Optional lessons that they have not worked on are not owed."""
    done = {name for name, result in results.items() if result.status != "new"}
    for lesson in course.lessons:
        if course.is_excused(lesson, lambda other: other.scenario.id in done):
            continue
        row = _lesson(lesson, results.get(lesson.scenario.id))
        if not lesson.is_optional or row["status"] != "new" or row["answered"]:
            yield row


def _lesson(lesson: Lesson, result: Result | None) -> dict[str, Any]:
    answers = result.answers.values() if result else ()
    return {
        "lesson": lesson.json_label,
        "id": lesson.scenario.id,
        "status": result.status if result else "new",
        "solved_at": _time(result.solved_at) if result else None,
        "watched_at": _time(result.watched_at) if result else None,
        "answered": len(answers),
        "first_wrong": sum(not answer.is_right for answer in answers),
        "optional": lesson.is_optional,
    }


def _time(moment: datetime | None) -> str | None:
    return moment.astimezone().isoformat(timespec="seconds") if moment else None


def _questions(lesson: Lesson, results: Sequence[dict[str, Result]]) -> Iterator[dict[str, Any]]:
    """Yield the lesson's questions, and then those that it had before it was edited."""
    given = [own[lesson.scenario.id].answers for own in results if lesson.scenario.id in own]
    asked = [step.prediction.ask for _, step in lesson.introduction() if step.prediction]
    for question in dict.fromkeys([*asked, *(text for answers in given for text in answers)]):
        answers = [answers[question] for answers in given if question in answers]
        wrong = Counter(answer.choice for answer in answers if not answer.is_right)
        yield {
            "lesson": lesson.json_label,
            "id": lesson.scenario.id,
            "question": question,
            "answered": len(answers),
            "first_wrong": wrong.total(),
            "most_common_wrong": wrong.most_common(1)[0][0] if wrong else None,
        }


def csv_rows(report: Report, *, questions: bool) -> Iterator[list[Cell]]:
    """Yield a heading, and a row for each visitor and lesson, or else for each question."""
    counts = ["answered", "first_wrong"]
    if questions:
        columns = ["lesson", "id", "question", *counts, "most_common_wrong"]
        rows = report["questions"]
    else:
        times = ["solved_at", "watched_at"]
        columns = ["number", "name", "lesson", "id", "status", *times, *counts, "optional"]
        rows = []
        for visitor in report["visitors"]:
            for lesson in visitor["lessons"]:
                rows.append(visitor | lesson | {"optional": int(lesson["optional"])})
    yield list(columns)
    yield from ([row[column] for column in columns] for row in rows)


def visitor_lines(report: Report) -> Iterator[str]:
    """Yield each visitor's finished lessons."""
    for visitor in report["visitors"]:
        lessons = visitor["lessons"]
        yield f"{readable(visitor['name'])} (visitor {visitor['number']}): {_totals(lessons)}"
        width = max(len(lesson["id"]) for lesson in lessons)
        for lesson in lessons:
            times = sorted(
                (t, kind) for kind in ("watched", "solved") if (t := lesson[f"{kind}_at"])
            )
            if done := ", ".join(f"{kind:7} {t[:10]} {t[11:16]}" for t, kind in times):
                yield readable(f"  {lesson['lesson']:>3}  {lesson['id']:{width}}  {done}")
    if others := report["results_of_other_lessons"]:
        yield f"Not shown: {counted(others, 'result')} of other lessons. Name their COURSE_DIR."


def _totals(lessons: Sequence[dict[str, Any]]) -> str:
    """Count a visitor's required lessons by status, and their optional ones apart."""
    required = Counter(lesson["status"] for lesson in lessons if not lesson["optional"])
    optional = Counter(lesson["status"] for lesson in lessons if lesson["optional"])
    text = f"{required['solved']} solved, {required['watched']} watched, {required['new']} to do"
    if optional["solved"] or optional["watched"]:
        text += f"; optional: {optional['solved']} solved, {optional['watched']} watched"
    return text


def question_lines(report: Report) -> Iterator[str]:
    """Yield how often each question was first answered wrongly."""
    answered = [row for row in report["questions"] if row["answered"]]
    yield "lesson  first wrong  question" if answered else "No question has been answered yet."
    for row in answered:
        share = f"{row['first_wrong']} of {row['answered']}"
        yield readable(f"{row['lesson']:>6}  {share:>11}  {' '.join(row['question'].split())}")
        if row["most_common_wrong"] is not None:
            yield readable(f"{'':21}most often: {row['most_common_wrong']}")
