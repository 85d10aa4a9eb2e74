"""Search for the command palette, by command name and description."""

from __future__ import annotations

from typing import Final

from textual.command import Hit, Hits
from textual.system_commands import SystemCommandsProvider

DESCRIPTION_SCORE: Final = 0.01
"""The score of a match in the description only, which ranks below every name match."""


class PaletteProvider(SystemCommandsProvider):
    """Searches command names first, then their descriptions."""

    async def search(self, query: str) -> Hits:
        """Yield the commands that match `query`."""
        named = set()
        async for hit in super().search(query):
            named.add(str(hit.text))
            yield hit
        words = query.lower().split()
        for name, description, callback, _ in self.app.get_system_commands(self.screen):
            if name not in named and all(word in f"{name} {description}".lower() for word in words):
                yield Hit(DESCRIPTION_SCORE, name, callback, help=description)
