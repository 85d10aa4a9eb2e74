"""A student without a screen, who presses keys or makes random moves."""

import contextlib

from paxos_engine.lab import LabError


def said(session):
    return " ".join(paragraph.text for paragraph in session.paragraphs())


def press(session, key):
    """Do what a key does in a task, without a screen."""
    timeline = session.timeline
    choices = timeline.choices
    if key in ("down", "right"):
        (choices.move_line if key == "down" else choices.move_message)(1)
        return
    with contextlib.suppress(LabError):
        make_move(timeline.lab, key, choices.choice, choices.message)
    timeline.sync()


def make_move(lab, key, row, message):
    verb = {"l": "lose", "L": "lose", "*": "double"}.get(key, "deliver")
    if key == "T":
        lab.take_over()
    elif key == "backspace":
        lab.undo()
    elif message and key in ".l*":
        lab.do(message.move(verb))
    elif row and (message or verb == "deliver"):
        lab.do(row.move(verb))


def make_random_move(lab, rng):
    """Make any move, also with keys that the lesson has not taught."""
    key = rng.choice("......>>>>>>lLTT*KK")
    rows = lab.choices()
    row = rng.choice(rows[: rng.choice([1, 3, 20])]) if rows else None
    message = rng.choice(row.messages) if row and row.messages else None
    nodes = [*lab.config.leader_names, *lab.config.acceptor_names]
    down = [node for node in nodes if lab.status(node) != "up"]
    with contextlib.suppress(LabError):
        if down and rng.random() < 0.5:
            lab.do(f"recover {rng.choice(down)}")
        elif key == "K":
            lab.do(f"{rng.choice(['power-cut', 'power-cut', 'fail'])} {rng.choice(nodes)}")
        else:
            make_move(lab, key, row, message)
