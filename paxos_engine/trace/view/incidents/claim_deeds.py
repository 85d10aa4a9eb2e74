"""Finds the deed that makes a leader claim. The message log and the view both ask it."""

from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Heartbeat, HeartbeatReply
from paxos_engine.trace.view.incidents.deeds import DEEDS, Deed

RECENT_SECONDS: Final = 0.35
"""More than lies between two heartbeats, and less than the silence that begins an election."""


class ClaimDeeds:
    """Follows what is done on purpose to the last heartbeat, and its reply, on each link."""

    def __init__(self) -> None:
        self._last_sent: dict[tuple[str, str], str] = {}  # (sender, receiver) -> message id
        self._hindered: dict[tuple[str, str], tuple[float, Deed]] = {}  # by the same link
        self._silenced: dict[str, Deed] = {}  # the primaries that a deed has made fall silent

    def copy(self) -> ClaimDeeds:
        """Return an independent copy."""
        clone = ClaimDeeds()
        clone._last_sent = self._last_sent.copy()
        clone._hindered = self._hindered.copy()
        clone._silenced = self._silenced.copy()
        return clone

    def on_sent(self, entry: ev.Entry, event: ev.Sent) -> None:
        """Note a heartbeat or its reply."""
        if type(event.body) is Heartbeat or type(event.body) is HeartbeatReply:
            self._last_sent[entry.node, event.to] = event.message

    def on_fate(self, entry: ev.Entry, event: ev.Lost | ev.Delayed, deed: Deed | None) -> None:
        """Note that a message is lost or delayed, by `deed` or by a fault."""
        link = (event.from_, entry.node)
        if self._last_sent.get(link) != event.message:
            return
        is_harmless = isinstance(event, ev.Delayed) and 0 < event.seconds < RECENT_SECONDS / 2
        if deed is None or is_harmless:
            self._hindered.pop(link, None)
        else:
            self._hindered[link] = (entry.t, deed)

    def on_fell_silent(
        self, entry: ev.Entry, event: ev.FellSilent, header: ev.Header | None
    ) -> None:
        """Note whether the primary would hear enough acceptors without the deeds."""
        self._silenced.pop(entry.node, None)
        unheard = (name for name in (header.acceptors if header else ()) if name not in event.heard)
        deeds = [deed for name in unheard if (deed := self._recent(entry.node, name, entry.t))]
        if deeds and not event.over and len(event.heard) + len(deeds) >= event.needed:
            self._silenced[entry.node] = deeds[0]

    def forget(self, node: str) -> None:
        """Forget the heartbeats of a node that goes down or gives way, since it sends no more."""
        self._silenced.pop(node, None)
        self._hindered = {link: it for link, it in self._hindered.items() if node not in link}

    def behind(self, entry: ev.Entry, event: ev.Suspected) -> Deed | None:
        """Return the deed that explains a claim, if any."""
        if deed := DEEDS.get((ev.Suspected, event.reason)):
            return deed
        primary = event.number.leader
        if deed := self._silenced.get(primary) or self._recent(primary, entry.node, entry.t):
            words = f"because heartbeats were {deed.words}"
            return Deed(words, f"heartbeats {deed.words}", "heartbeats hindered")
        return None

    def _recent(self, primary: str, other: str, now: float) -> Deed | None:
        found = filter(None, map(self._hindered.get, ((primary, other), (other, primary))))
        return next((deed for t, deed in found if now - t < RECENT_SECONDS), None)
