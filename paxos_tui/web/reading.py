"""The words on a console's screen as plain text, for screen readers and for copying."""

from paxos_tui.course.detect import as_lesson
from paxos_tui.timeline.lab import as_lab
from paxos_tui.timeline.timeline import Timeline
from paxos_tui.web.protocol import Reading


def reading_of(timeline: Timeline, status: str) -> Reading:
    """Return the text of the lesson, scenario or lab, with the last move and the status message."""
    lab = as_lab(timeline)
    lesson = as_lesson(timeline)
    news = [status]
    if lab is not None and lab.move_number:
        move, _, effects = lab.last_move()
        news.insert(0, f"Move {lab.move_number}: {move} {'; '.join(effects)}".strip())
    if (narrated := timeline.narrated) is not None:
        reading = Reading(title=narrated.title, paragraphs=[narrated.narration_at(timeline.seq)[1]])
    elif lab is None:
        reading = Reading(title="Live cluster" if timeline.is_live else "Recording")
    elif lesson is None:
        reading = Reading(paragraphs=[lab.remark] if lab.remark else [])
        reading.moves = [text for _, text in lab.transcript]
    else:
        session = lesson.session
        news.append(lab.remark)
        reading = Reading(
            lesson=session.lesson.scenario.id,
            title=f"Lesson {session.lesson.label}: {session.lesson.scenario.title}",
            paragraphs=[paragraph.text for paragraph in session.paragraphs()],
        )
    # JSON takes no subclass of `str`, such as `Quoted`.
    reading.paragraphs = list(map(str, reading.paragraphs))
    reading.news = [str(new) for new in news if new]
    return reading
