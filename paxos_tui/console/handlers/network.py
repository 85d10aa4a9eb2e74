"""Actions that inject and heal network faults, and make and fill gaps in the log."""

import asyncio
from collections.abc import Collection, Sequence
from functools import partial
from typing import Final

from paxos_engine import PROFILES
from paxos_engine.faults.profiles import describe_delay
from paxos_engine.roles.clients.flow import MIN_WINDOW
from paxos_engine.runtime.console_controls import ConsoleControls
from paxos_engine.runtime.gap_maker import (
    GAP_VALUE,
    LATER_VALUE,
    POLL_INTERVAL,
    STAGED_VALUES,
    GapError,
    MadeGap,
    check_can_make_gap,
    make_gap,
)
from paxos_engine.trace.view.reachability import newest_primary
from paxos_engine.trace.wording import listed
from paxos_tui.console.dialogs import changes
from paxos_tui.console.handlers.cluster import ClusterHandler
from paxos_tui.console.restrictions import refusal
from paxos_tui.text import counted, sentence, visible
from paxos_tui.timeline.timeline import Timeline

PROFILE_MESSAGE_SECONDS: Final = 8.0
"""Long enough to read the figures of a profile."""


class NetworkHandler(ClusterHandler):
    """Handles the "network" actions."""

    def adversary(self) -> None:
        """Switch between a calm and a hostile network."""
        name = "hostile" if self.cluster.faults.profile == "calm" else "calm"
        self._set_profile(name, _jitter_hint(name))

    def next_profile(self) -> None:
        """Step to the next fault profile."""
        self._set_profile(profile_after(self.cluster.faults.profile))

    def _set_profile(self, name: str, hint: str = "") -> None:
        self.cluster.faults.set_profile(name)
        text = f"{_describe_profile(name)} {hint}".rstrip()
        self.show_change(text, seconds=PROFILE_MESSAGE_SECONDS)

    def isolate(self) -> None:
        """Cut the primary off with a minority of the acceptors, or heal a partition."""
        cluster = self.cluster
        if cluster.faults.is_partitioned:
            self.heal()
            return
        primary = newest_primary(self.view.leaders) or cluster.leaders[-1]
        phase1 = cluster.quorums.phase1
        phase2 = cluster.quorums.phase2
        minority = isolated_acceptors(cluster.acceptors, phase1, phase2)
        self._apply_partition(complete_groups(cluster.nodes, [{primary, *minority}]))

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
            self.dialogs.refuse(str(error))
            return
        sides = " | ".join(",".join(sorted(group)) for group in groups)
        self.show_change(f"Partition: {sides}. Press h to heal it.")

    def heal(self) -> None:
        """End every partition."""
        if self.cluster.faults.is_partitioned:
            self.cluster.faults.heal()
            self.show_change("Every partition is healed.")
        else:
            self.dialogs.warn("There is no partition.", until=changes(self.faults))

    def lose_flights(self) -> None:
        """Lose the messages that are in flight in a slowed present."""
        if not self.timeline.follows:
            self.dialogs.refuse(
                "The past cannot be changed. End returns, and O opens the lab here."
            )
        elif not self.timeline.is_slow:
            self.dialogs.refuse("At full speed no message is in flight for long. Press - first.")
        elif ConsoleControls(self.local_cluster).lose_flights():
            self.show_change("The messages in flight were lost.")
        else:
            self.dialogs.warn("No message is in flight.", until=lambda: bool(self.timeline.flights))

    def take_over(self) -> None:
        """Make a leader that follows start phase 1; the selected one, if it can."""
        try:
            leader = ConsoleControls(self.local_cluster).take_over(self.selected_node)
        except ValueError as error:
            self.dialogs.warn(sentence(error))
        else:
            self.show_change(f"{leader} was told to start phase 1.")

    def fill_gaps(self) -> None:
        """Fill gaps now."""
        self.cluster.fill_gaps()
        if any(reason.kind == "help: fill gaps" for reason in self.main.why.reasons):
            self.main.close_explanation()
        count = self.view.open_gap_count
        can_make = not refusal(self.timeline, "network.make_gap")
        hint = " To see one, press G." if can_make else ""
        self.show_present()
        self.dialogs.show_status(
            f"Filling {counted(count, 'gap')}." if count else f"There is no gap.{hint}",
            until=lambda: self.view.open_gap_count != count,
        )

    def make_gap(self, outcome: str) -> None:
        """Make a real gap that ends with `outcome`, "no-op" or "found", and go to it."""
        if self.viewer.is_making_gap:
            text = "A gap is being made already."
            self.dialogs.warn(text, until=lambda: not self.viewer.is_making_gap)
            return
        self.viewer.is_making_gap = True
        self.main.run_worker(self._make_gap(found=outcome == "found"))

    async def _make_gap(self, *, found: bool) -> None:
        who = "one acceptor" if found else "no acceptor"

        def describe() -> str:
            if not self.viewer.is_making_gap or not self.viewer.is_home:
                return ""
            if (waiting := self.cluster.unanswered) > MIN_WINDOW:
                return f"Making a gap, after {waiting:,} waiting commands."
            return f"Making a gap: {who} gets {GAP_VALUE}."

        home = self.viewer.home
        flight_seconds = home.flight_seconds
        try:
            check_can_make_gap(self.local_cluster)
            home.notable_commands.staged = STAGED_VALUES
            self.show_present()
            self.dialogs.show_guide(describe)
            if self.seek.slow_motion.end():
                text = "The cluster is back at full speed, to make a gap."
                self.dialogs.remark(text)
            gap = await make_gap(self.local_cluster, found=found)
        except GapError as error:
            self.dialogs.warn(sentence(error), until=changes(self.faults))
        else:
            while home.indexed_count <= gap.opened_seq:
                await asyncio.sleep(POLL_INTERVAL)
            self._stop_at_gap(gap, flight_seconds)
        finally:
            self.viewer.is_making_gap = False

    def _stop_at_gap(self, gap: MadeGap, flight_seconds: float) -> None:
        """Go to the open gap; or, for slow motion with these flights, to before the accident."""
        if not self.viewer.is_home:
            return  # the user has gone on to a scenario or the lab
        home = self.viewer.home
        self.main.close_explanation()
        self.main.show_overview()
        if flight_seconds:
            home.player.set_slow_motion(flight_seconds)
            self.seek.before_event(gap.submitted_seq)
        else:
            self.seek.event(gap.opened_seq)

        def describe() -> str:
            if not self.viewer.is_home or (home.is_now and not home.is_seeking):
                return ""
            return gap_guide(home, gap, self._step_keys())

        self.dialogs.show_guide(describe)

    def _step_keys(self) -> str:
        """Return the keys that step on. Down needs the message log, and a row to go to."""
        log = self.timeline.log
        if self.main.focused is not None and self.main.focused.id == "filter":
            return "enter, then right"
        has_row = not log.filter_text or any(it.seq > log.seq for it in log.shown_lines())
        if self.main.active != "ladder" or not has_row:
            return "right"
        return "escape, then down" if self.main.why.has_focus else "down"


def gap_guide(timeline: Timeline, made: MadeGap, step_keys: str) -> str:
    """Return the state of a gap at the cursor, and the keys that go on from there."""
    filled = made.filled
    gap = f"Gap #{filled.instance}"
    step_on = f"Press {step_keys} to step on."
    if timeline.flight_seconds:
        step_on = "Space plays in slow motion." if timeline.is_still else "Space pauses."
    if timeline.is_seeking:
        return f"{gap}: moving the cursor."
    if timeline.flight_seconds and timeline.seq < made.submitted_seq:
        return f"{gap} is made. This is just before the accident. {step_on}"
    view = timeline.view
    is_open = any(line.instance == filled.instance for line in view.open_gaps)
    if timeline.seq < made.opened_seq:  # the old primary may not have failed yet
        return f"{gap} is {'open' if is_open else 'found later'}. {step_on}"
    if is_open and not view.chosen_values(filled.instance):
        return (
            f"{gap} is open: the primary was cut off as it proposed {GAP_VALUE}, got {LATER_VALUE}"
            f" chosen, and failed, so heartbeats are missed. {step_on}"
        )
    value = "a no-op" if filled.outcome == "no-op" else GAP_VALUE
    if is_open:
        return f"{gap} is open: {value} is chosen, but a leader has yet to learn that. {step_on}"
    return f"{gap} is filled with {value}. End returns."


def _describe_profile(name: str) -> str:
    """Return a sentence that says what a fault profile does to messages."""
    if name == "calm":
        return "The adversary is off: the network is calm."
    faults = PROFILES[name]
    rates = {"reorders": faults.reorder, "duplicates": faults.duplicate, "loses": faults.loss}
    effects = [f"delays messages by {describe_delay(faults)}"]
    effects += [f"{verb} {rate:.0%}" for verb, rate in rates.items() if rate]
    if not faults.loss:
        effects.append("loses none")
    return f"The adversary is on: a {name} network {listed(effects)}."


def _jitter_hint(name: str) -> str:
    """Return a sentence that says how to get from the profile `name` to the jittery one."""
    names = list(PROFILES)
    presses = (names.index("jittery") - names.index(name)) % len(names)
    keys = {1: "A", 2: "A twice"}.get(presses, f"A {presses} times")
    return f"Press {keys} for delays without loss."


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
    return [set(group.replace(",", " ").upper().split()) for group in text.split("|")]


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
