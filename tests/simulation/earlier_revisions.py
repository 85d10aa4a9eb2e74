"""Three hosts, configured as the recordings of earlier revisions are."""

from dataclasses import replace

from paxos_engine.journal.revisions import EarlierConfig
from paxos_engine.roles.network.resend import EAGER_BYTES

REVISION_3 = EarlierConfig(leaders=3, acceptors=3, revision=3)
REVISION_4 = replace(
    REVISION_3, revision=4, eager_bytes=EAGER_BYTES, polls_peers=True, final_veto=True
)
