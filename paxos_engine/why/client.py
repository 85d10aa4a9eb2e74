"""Explanations of clients, and the lookup of their names.

With a data directory, the commands of node C1 carry a new client id in each run, such as C1-3fa9c2.
The program shows both names, so both can be asked about.
"""

from paxos_engine.roles import events as ev
from paxos_engine.trace.wording import counted
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.reason import Explanation, because


def node_of(client: str) -> str:
    """Return the name of the node that a client id belongs to."""
    return client.partition("-")[0]


def client_id(evidence: Evidence, name: str) -> str:
    """Return the id that a client's commands carry, given the name of its node or the id itself."""
    for _, submitted in reversed(list(evidence.of_node(name, ev.Submitted))):  # a restart renews it
        return submitted.client
    return next((client for client in _recent_ids(evidence) if node_of(client) == name), name)


def is_client(evidence: Evidence, name: str) -> bool:
    """Return whether `name` is a client node or its id. Simulated headers list no clients."""
    node = node_of(name)
    if name not in (node, client_id(evidence, node)):
        return False
    if node in evidence.view.nodes:
        return evidence.view.nodes[node].role == "client"
    return any(evidence.of_node(node, ev.Submitted)) or name in _recent_ids(evidence)


def explain_client(evidence: Evidence, name: str) -> Explanation:
    """Explain what a client is, and how many answers it is waiting for."""
    client = client_id(evidence, name)
    reasons = [because("client id", client=client)] if client != name else []
    waiting = tuple(
        pending.seq for pending in evidence.view.pending.values() if pending.client == client
    )
    if waiting and not evidence.wording.is_textbook:
        waits = because("client waits", client=client, commands=counted(len(waiting), "command"))
        reasons.append(waits._replace(events=waiting))
    return Explanation(because("client", node=name), tuple(reasons))


def _recent_ids(evidence: Evidence) -> list[str]:
    view = evidence.view
    return [client for client, _ in view.pending] + [answer.client for answer in view.answers]
