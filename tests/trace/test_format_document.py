"""The format of recordings, in `docs/reference/trace-format.md`, must not change by accident.

The page lists the events and messages that the code declares, so it would follow any change.
`format_fields.txt` and `format_examples.jsonl` pin them. Never change or remove a released line
there. A new event or message adds its fields and an example, and a new field of a released one
needs a default, because older recordings lack it.
"""

import json
import re
from pathlib import Path

from click.testing import CliRunner

from docs.tools.generators.trace_format import fields_of
from docs.tools.reference import DOCS
from paxos_engine.roles.events import ALL_EVENTS
from paxos_engine.roles.messages import KINDS
from paxos_engine.trace.recording.json_codec import from_line, to_json
from paxos_tui.commands.check import check

HERE = Path(__file__).parent
DOCUMENT = (DOCS / "reference/trace-format.md").read_text(encoding="utf-8")
GUIDE = (DOCS / "guide/check.md").read_text(encoding="utf-8")
(MESSAGE,) = re.findall(r"```json\n(.*?)```", DOCUMENT, re.DOTALL)
_, RECORDING = re.findall(r"```json\n(.*?)```", GUIDE, re.DOTALL)
EXAMPLES = (HERE / "format_examples.jsonl").read_text(encoding="utf-8").splitlines()
STRUCTS = {
    **{f"event {event.name}": event for event in ALL_EVENTS},
    **{f"message {kind}": message for message, kind in KINDS.items()},
}


def test_events_and_messages_have_the_pinned_fields_types_and_defaults():
    declared = {
        f"{name}.{field.key}: {field.form}{field.default and ' = '}{field.default}"
        for name, struct in STRUCTS.items()
        for field in fields_of(struct)
    }
    pinned = (HERE / "format_fields.txt").read_text(encoding="utf-8").splitlines()
    assert declared == set(pinned), __doc__


def test_every_event_and_message_has_an_example():
    lines = [json.loads(line) for line in EXAMPLES]
    events = {f"event {line['event']}" for line in lines}
    messages = {f"message {line['kind']}" for line in lines if line["event"] == "sent"}
    assert events | messages == set(STRUCTS), __doc__


def test_each_example_is_read_and_written_again_as_the_same_object():
    for line in (*EXAMPLES, MESSAGE):
        assert to_json(from_line(line.encode())) == json.loads(line)


def test_check_calls_the_recording_in_the_guide_safe(tmp_path):
    path = tmp_path / "example.jsonl"
    path.write_text(RECORDING, encoding="utf-8")
    result = CliRunner().invoke(check, [str(path)])
    assert result.exit_code == 0, result.output


def test_the_messages_in_the_guide_complete_its_recording(tmp_path):
    (block,) = re.findall(r"```text\n({.*?)```", GUIDE, re.DOTALL)
    shown = {line["seq"]: line for line in map(json.loads, block.splitlines())}
    for seq in (7, 10, 14):
        sent = shown[seq]
        arrival = {"event": "delivered", "message": sent["message"], "from": sent["node"]}
        shown[seq + 1] = {"t": sent["t"], "node": sent["to"], **arrival}
    others = map(json.loads, RECORDING.replace(', "level": "protocol"', "").splitlines())
    lines = [(shown.get(seq) or next(others)) | {"seq": seq} for seq in range(17)]
    path = tmp_path / "example.jsonl"
    path.write_text("".join(f"{json.dumps(line)}\n" for line in lines), encoding="utf-8")
    result = CliRunner().invoke(check, [str(path), "--json"])
    assert (result.exit_code, json.loads(result.output)["checks_left_out"]) == (0, [])
