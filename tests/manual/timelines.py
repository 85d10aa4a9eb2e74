"""Ways to run a command of the guide up to its console, and check what it would show."""

from unittest.mock import patch


def opens_timeline(is_expected):
    """Run a command up to the point where it would draw, and check what it opens."""

    def run(shell, line):
        module = f"paxos_tui.commands.{line.split()[1]}"

        def open_console(setup, timeline):
            assert is_expected(timeline), line
            return 0

        with (
            patch(f"{module}.require_terminal"),
            patch(f"{module}.open_console", side_effect=open_console) as opened,
        ):
            shell.run(line, code=1 if "--lab" in line else 0)
        opened.assert_called_once()

    return run


def opens_lesson(name):
    return opens_timeline(lambda timeline: timeline.session.lesson.scenario.id == name)
