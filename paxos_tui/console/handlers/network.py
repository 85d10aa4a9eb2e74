"""Actions that inject and heal network faults, and make and fill gaps in the log."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Collection, Sequence
from functools import partial

from paxos_engine import PROFILES
from paxos_engine.runtime.gap_maker import GAP_VALUE, GapError, check_can_make_gap, make_gap
from paxos_tui.console.handlers.base import ClusterHandler
from paxos_tui.console.restrictions import refusal
from paxos_tui.text import counted, sentence, visible


class NetworkHandler(ClusterHandler):
    """Handles the "network" actions."""

    _making_gap = False

    def adversary(self) -> None:
        """Switch between a calm and a hostile network."""
        calm = self.cluster.faults.profile == "calm"
        self._set_profile("hostile" if calm else "calm")

    def next_profile(self) -> None:
        """Step to the next fault profile."""
        self._set_profile(profile_after(self.cluster.faults.profile))

    def _set_profile(self, name: str) -> None:
        self.cluster.faults.set_profile(name)
        self.dialogs.show_status(f"The network is now {name}.")

    def isolate(self) -> None:
        """Cut the primary off with a minority of the acceptors."""
        cluster = self.cluster
        primary = (self.view.primaries or cluster.leaders)[-1]
        phase1, phase2 = cluster.quorums.phase1, cluster.quorums.phase2
        minority = isolated_acceptors(cluster.acceptors, phase1, phase2)
        inside = {primary, *minority}
        self._apply_partition([inside, {node for node in cluster.nodes if node not in inside}])

    def partition(self) -> None:
        """Prompt for the groups of a partition; unnamed nodes form one more group."""
        self.dialogs.ask(
            "Groups, such as L1,A1,A2 | L2,A3,A4,A5",
            self._partition,
            validate=partial(validate_groups, self.cluster.nodes),
        )

    def _partition(self, text: str) -> None:
        self._apply_partition(complete_groups(self.cluster.nodes, parse_groups(text)))

    def _apply_partition(self, groups: list[set[str]]) -> None:
        try:
            self.cluster.faults.partition(groups)
        except ValueError as error:
            self.dialogs.show_status(str(error), warning=True)
            return
        self.dialogs.show_status(
            "Partition: " + " | ".join(",".join(sorted(group)) for group in groups)
        )

    def heal(self) -> None:
        """End every partition."""
        if self.cluster.faults.is_partitioned:
            self.cluster.faults.heal()
            self.dialogs.show_status("Every partition is healed.")
        else:
            self.dialogs.show_status("There is no partition.", warning=True)

    def fill_gaps(self) -> None:
        """Fill gaps now."""
        self.cluster.fill_gaps()
        count = len(self.view.open_gaps)
        can_make = not refusal(self.timeline, "network.make_gap")
        hint = " To see one, press : and type make a gap." if can_make else ""
        self.dialogs.show_status(
            f"Filling {counted(count, 'gap')}." if count else f"There is no gap.{hint}"
        )

    def make_gap(self, outcome: str) -> None:
        """Make a real gap that ends with `outcome`, "no-op" or "found", and show the gap pane."""
        if self._making_gap:
            self.dialogs.show_status("A gap is being made already.", warning=True)
            return
        self._making_gap = True
        self.main.run_worker(self._make_gap(found=outcome == "found"))

    async def _make_gap(self, *, found: bool) -> None:
        who = "one acceptor" if found else "no acceptor"
        ended = threading.Event()
        try:
            check_can_make_gap(self.local_cluster)
            self.main.activate("gaps")
            self.dialogs.show_status(
                f"Making a gap: {who} gets {GAP_VALUE}, and the primary fails."
            )
            filled = await asyncio.to_thread(
                make_gap, self.local_cluster, found=found, cancelled=ended.is_set
            )
        except GapError as error:
            self.dialogs.show_status(sentence(error), warning=True)
        else:
            result = "it was found and chosen" if found else "a no-op was chosen"
            self.dialogs.show_status(f"Gap #{filled.instance}: {who} had {GAP_VALUE}, so {result}.")
        finally:
            ended.set()  # stops the thread if the console quits
            self._making_gap = False


def profile_after(name: str) -> str:
    """Return the name of the fault profile that follows `name`."""
    names = list(PROFILES)
    position = names.index(name) if name in names else -1
    return names[(position + 1) % len(names)]


def complete_groups(nodes: Collection[str], groups: list[set[str]]) -> list[set[str]]:
    """Return `groups`, and one more for the nodes that are in none."""
    rest = set(nodes).difference(*groups)
    return [*groups, rest] if rest else groups


def isolated_acceptors(acceptors: Sequence[str], phase1: int, phase2: int) -> Sequence[str]:
    """Return the acceptors to isolate with the primary: no quorum, but leaving one for phase 1."""
    return acceptors[: min(phase2 - 1, len(acceptors) - max(phase1, phase2))]


def parse_groups(text: str) -> list[set[str]]:
    """Parse groups of node names, such as "L1,A1 | L2,A2"."""
    return [{*group.replace(",", " ").upper().split()} for group in text.split("|")]


def validate_groups(nodes: Collection[str], text: str) -> str:
    """Return an error message if `text` is not a valid partition, else ""."""
    named = [node for group in parse_groups(text) for node in group]
    unknown = sorted(set(named) - set(nodes))
    if unknown:
        return f"There is no {visible(unknown[0], 20)} in this cluster."
    twice = next((node for node in named if named.count(node) > 1), "")
    if twice:
        return f"{twice} is in two groups."
    return "" if all(parse_groups(text)) else "A group is empty."
