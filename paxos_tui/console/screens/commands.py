"""Search for the command palette, by command name and description."""

from __future__ import annotations

from typing import Final

from textual.command import Hit, Hits
from textual.system_commands import SystemCommandsProvider

BEHIND: Final = 0.01
"""The score of a match in the description only, which ranks below every name match."""


class Commands(SystemCommandsProvider):
    """Searches command names first, then their descriptions."""

    async def search(self, query: str) -> Hits:
        """Yield the commands that match `query`."""
        named = set()
        async for hit in super().search(query):
            named.add(str(hit.text))
            yield hit
        words = query.lower().split()
        for name, told, callback, _ in self.app.get_system_commands(self.screen):
            if name not in named and all(word in f"{name} {told}".lower() for word in words):
                yield Hit(BEHIND, name, callback, help=told)
