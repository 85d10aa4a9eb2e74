"""Holds a value that no longer changes, first as objects and later as compressed bytes.

A checkpoint of a busy run has some 100,000 objects. Packed, it takes some hundred kilobytes of a
temporary file, which has no name and which only this process reads.
"""

import io
import pickle
import zlib
from collections.abc import Callable
from types import FunctionType
from typing import Any, Final, NamedTuple

from paxos_engine.trace.store.spill import SpilledBytes

COMPRESSION_LEVEL: Final = 1


class Shared:
    """Marks a class whose instances are not packed: an unpacked value refers to the original."""

    __slots__ = ()


class _Pickle(NamedTuple):
    data: SpilledBytes
    shared: list[object]


class Packable[T]:
    """A value that one thread may pack while others load it.

    Args:
        value: must not change any more.
    """

    def __init__(self, value: T) -> None:
        self._content: T | _Pickle = value

    @property
    def is_packed(self) -> bool:
        """Whether the value is held as bytes."""
        return isinstance(self._content, _Pickle)

    def load(self) -> T:
        """Return the value, which the caller may change only if it was packed before."""
        content = self._content
        if not isinstance(content, _Pickle):
            return content
        value: T = _Unpickler(content).load()
        return value

    def pack(self, yield_cpu: Callable[[], None] = lambda: None) -> None:
        """Replace the objects with compressed bytes, calling `yield_cpu` every few objects."""
        value = self._content
        if not isinstance(value, _Pickle):
            output = _Compressor(yield_cpu)
            pickler = _Pickler(output, yield_cpu)
            pickler.dump(value)
            self._content = _Pickle(SpilledBytes(output.finish()), pickler.shared)

    def spill(self) -> bool:
        """Try again to move packed bytes to the temporary file; return whether they are there."""
        return isinstance(self._content, _Pickle) and self._content.data.spill()


class _Compressor:
    """A file for `pickle`, which writes 64 KiB at a time. Other threads run in between."""

    def __init__(self, yield_cpu: Callable[[], None]) -> None:
        self._yield_cpu = yield_cpu
        self._stream = zlib.compressobj(COMPRESSION_LEVEL)
        self._parts: list[bytes] = []

    def write(self, data: bytes) -> None:
        self._parts.append(self._stream.compress(data))
        self._yield_cpu()

    def finish(self) -> bytes:
        return b"".join([*self._parts, self._stream.flush()])


class _Reference:
    """Stands in a pickle for the function that looks up a shared object."""


class _Pickler(pickle.Pickler):
    """Pickles data, but only refers to code, which may have no importable name."""

    def __init__(self, output: _Compressor, yield_cpu: Callable[[], None]) -> None:
        super().__init__(output, pickle.HIGHEST_PROTOCOL)
        self.shared: list[object] = []
        self._yield_cpu = yield_cpu

    def reducer_override(self, obj: object) -> Any:
        self._yield_cpu()
        if not isinstance(obj, _NOT_PICKLED) or obj is _Reference:
            return NotImplemented
        self.shared.append(obj)
        return _Reference, (len(self.shared) - 1,)


_NOT_PICKLED: Final = (Shared, type, FunctionType, BaseException)


class _Unpickler(pickle.Unpickler):
    def __init__(self, content: _Pickle) -> None:
        super().__init__(io.BytesIO(zlib.decompress(content.data.read())))
        self._shared = content.shared

    def find_class(self, module: str, name: str) -> Any:
        if (module, name) == (__name__, _Reference.__name__):
            return self._shared.__getitem__
        return super().find_class(module, name)
