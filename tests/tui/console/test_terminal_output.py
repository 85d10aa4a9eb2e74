"""Output to a terminal never blocks, and arrives whole and in order."""

import os
import pty
import tty

import pytest

from paxos_tui.console.terminal_output import MAX_BACKLOG, TerminalOutput

pytestmark = pytest.mark.real_time


def open_terminal() -> tuple[int, int]:
    master, slave = pty.openpty()
    tty.setraw(slave)
    return master, slave


@pytest.mark.parametrize("open_ends", [open_terminal, os.pipe])  # a pipe cannot be opened again
def test_what_nobody_reads_is_a_stall_and_arrives_later(open_ends) -> None:
    reader, writer = open_ends()
    calls: list[object] = []
    output = TerminalOutput(writer, lambda: calls.append("hang-up"), calls.append)
    lines = [f"△ {number:1000}" for number in range(3 * MAX_BACKLOG // 1000)]
    for line in lines:
        output.write(line)
        output.flush()
    assert calls == [True]
    assert os.get_blocking(writer), "the shell shares this mode"
    expected = "".join(lines).encode()
    received = b""
    while len(received) < len(expected):
        received += os.read(reader, 1 << 16)
    output.drain()
    assert received == expected
    assert calls == [True, False]
    os.close(reader)
    os.close(writer)


def test_a_terminal_that_closes_during_a_stall_is_reported_once() -> None:
    reader, writer = open_terminal()
    hang_ups: list[None] = []
    output = TerminalOutput(writer, lambda: hang_ups.append(None), lambda is_stalled: None)
    output.write("x" * 2 * MAX_BACKLOG)
    output.flush()
    os.close(reader)
    output.drain()
    output.write("more")
    output.drain()
    os.close(writer)
    assert len(hang_ups) == 1
