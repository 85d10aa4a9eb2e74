"""The results of a simulation campaign."""

from dataclasses import asdict, dataclass, field
from typing import Any

from paxos_engine.explore.failures import SavedFailure
from paxos_engine.explore.request import CampaignRequest
from paxos_engine.simulation import Tally


@dataclass(slots=True)
class CampaignReport:
    """The results of a campaign.

    Args:
        request: the campaign's parameters.
        tally: the aggregated results of the runs.
        seconds: the wall-clock duration.
        workers: a description of the workers.
        signal: the signal that interrupted the campaign, or 0.
        abort_reason: the error that aborted the campaign, or "".
        saved: the failing runs that were saved.
        recorded: the trace file of a single run, if one was requested.
    """

    request: CampaignRequest
    tally: Tally
    seconds: float = 0.0
    workers: str = "this process"
    signal: int = 0
    abort_reason: str = ""
    saved: list[SavedFailure] = field(default_factory=list)
    recorded: str = ""

    @property
    def exit_code(self) -> int:
        """The process exit code."""
        if self.signal:
            return 128 + self.signal
        if self.tally.failed:
            return 1
        return 2 if self.abort_reason else 0

    def as_data(self) -> dict[str, Any]:
        """Return the report as JSON-serialisable data."""
        tally = self.tally.as_data()
        coverage = tally.pop("coverage")
        return {
            "good": self.exit_code == 0,
            "asked": self.request.runs,
            "first_seed": self.request.seed,
            "rule": self.request.rule or None,
            **self.request.sizes,
            **({"new_disks": True} if self.request.has_new_disks else {}),
            **({"small_pages": True} if self.request.small_pages else {}),
            **({"liveness": True} if self.request.liveness else {}),
            **tally,
            "seconds": round(self.seconds, 3),
            "runs_per_second": round(self.tally.runs / max(self.seconds, 1e-3), 1),
            "events_per_second": round(self.tally.events / max(self.seconds, 1e-3)),
            "players": self.workers,
            "interrupted": bool(self.signal),
            "broken_off": self.abort_reason or None,
            "saved": [asdict(saved) for saved in self.saved],
            "recorded": self.recorded or None,
            "coverage": coverage,
        }
