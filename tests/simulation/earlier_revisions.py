"""Three hosts, configured as the recordings of earlier revisions are."""

from paxos_engine.roles.assembly.config import ProtocolConfig

REVISION_3 = ProtocolConfig(leaders=3, acceptors=3, revision=3)
REVISION_4 = ProtocolConfig(leaders=3, acceptors=3, revision=4)
