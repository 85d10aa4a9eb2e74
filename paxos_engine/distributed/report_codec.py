"""Encodes what a node or its supervisor reports, whatever text that quotes."""

import msgpack
import msgspec


def encode_report(report: object) -> bytes:
    """Return a reply or a status as msgpack, with backslash escapes for text that is not UTF-8.

    A path or an error may hold such text, which msgspec refuses. Users' values travel as bytes, and
    so stay exact.
    """
    try:
        return msgspec.msgpack.encode(report)
    except UnicodeEncodeError:
        plain = msgspec.to_builtins(report, builtin_types=[bytes], enc_hook=msgspec.msgpack.decode)
        escaped: bytes = msgpack.packb(plain, unicode_errors="backslashreplace")
        return escaped
