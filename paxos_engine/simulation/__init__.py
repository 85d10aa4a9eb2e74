"""Deterministic simulation: the real roles on a virtual clock, network and disk.

The public API: randomised campaigns over many seeds, shrinking, and exhaustive search.
"""

from typing import TYPE_CHECKING

from paxos_engine.exports import lazy_exports

if TYPE_CHECKING:
    from paxos_engine.simulation.campaign import (
        BREAKS_OFF,
        LIVENESS,
        CampaignBroken,
        Failures,
        Tally,
        play_campaign,
        play_seeds,
    )
    from paxos_engine.simulation.coverage import Coverage
    from paxos_engine.simulation.executors import (
        Players,
        SchedulerError,
        dask_players,
        local_players,
        player_here,
        processors,
    )
    from paxos_engine.simulation.exhaustive.counterexample import play_path, tell_path
    from paxos_engine.simulation.exhaustive.moves import Bounds
    from paxos_engine.simulation.exhaustive.search import Search, Searched
    from paxos_engine.simulation.patterns import PATTERNS
    from paxos_engine.simulation.phases import PHASES
    from paxos_engine.simulation.record_failures import (
        record_run,
        record_small,
        record_stuck,
        shrunken_plan,
        smallest_of,
    )
    from paxos_engine.simulation.shrink.liveness import Stuck
    from paxos_engine.simulation.shrink.safety import Shrunk
else:
    __getattr__, __dir__ = lazy_exports(
        __name__,
        {
            "simulation.campaign": [
                "BREAKS_OFF",
                "LIVENESS",
                "CampaignBroken",
                "Failures",
                "Tally",
                "play_campaign",
                "play_seeds",
            ],
            "simulation.coverage": ["Coverage"],
            "simulation.executors": [
                "Players",
                "SchedulerError",
                "dask_players",
                "local_players",
                "player_here",
                "processors",
            ],
            "simulation.exhaustive.counterexample": ["play_path", "tell_path"],
            "simulation.exhaustive.moves": ["Bounds"],
            "simulation.exhaustive.search": ["Search", "Searched"],
            "simulation.patterns": ["PATTERNS"],
            "simulation.phases": ["PHASES"],
            "simulation.record_failures": [
                "record_run",
                "record_small",
                "record_stuck",
                "shrunken_plan",
                "smallest_of",
            ],
            "simulation.shrink.liveness": ["Stuck"],
            "simulation.shrink.safety": ["Shrunk"],
        },
    )

__all__ = [
    "BREAKS_OFF",
    "LIVENESS",
    "PATTERNS",
    "PHASES",
    "Bounds",
    "CampaignBroken",
    "Coverage",
    "Failures",
    "Players",
    "SchedulerError",
    "Search",
    "Searched",
    "Shrunk",
    "Stuck",
    "Tally",
    "dask_players",
    "local_players",
    "play_campaign",
    "play_path",
    "play_seeds",
    "player_here",
    "processors",
    "record_run",
    "record_small",
    "record_stuck",
    "shrunken_plan",
    "smallest_of",
    "tell_path",
]
