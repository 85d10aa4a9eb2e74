"""A dict of limited size, which is much cheaper to copy than an `OrderedDict`."""

from collections import deque
from collections.abc import Hashable


class BoundedDict[K: Hashable, V](dict[K, V]):
    """Keeps the `max_size` keys that were added last. Change it only with `put`."""

    def __init__(self, max_size: int) -> None:
        super().__init__()
        self._max_size = max_size
        self._order: deque[K] = deque()

    def put(self, key: K, value: V) -> None:
        """Set an item, and evict the oldest if there are too many."""
        self[key] = value
        if len(self) > len(self._order):
            self._order.append(key)
            if len(self) > self._max_size:
                del self[self._order.popleft()]

    def copy(self) -> BoundedDict[K, V]:
        """Return a shallow copy."""
        other: BoundedDict[K, V] = BoundedDict(self._max_size)
        other.update(self)
        other._order = self._order.copy()
        return other
