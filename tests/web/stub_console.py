"""A stand-in for a visitor's console, which starts in a few milliseconds.

It prints its argument and environment, and echoes each packet. The keys `!CODE` end it, `*` makes
it print a lot, and `#TEXT` writes to standard error. Keys that begin with a brace are sent back as
an event.
"""

import os
import sys


def send(kind, payload):
    os.write(1, kind + len(payload).to_bytes(4, "big") + payload)


os.write(1, b"__GANGLION__\n")
send(b"D", f"{sys.argv[1]} {dict(os.environ)} pid={os.getpid()} ready".encode())
while header := sys.stdin.buffer.read(5):
    payload = sys.stdin.buffer.read(int.from_bytes(header[1:], "big"))
    if payload.startswith(b"!"):
        sys.exit(int(payload[1:]))
    if payload.startswith(b"#"):
        os.write(2, payload[1:])
    if payload == b"*":
        for _ in range(60):
            send(b"D", b"x" * 30_000)
    if header.startswith(b"D") and payload.startswith(b"{"):
        send(b"M", payload)
    send(b"D", b"got " + payload)
