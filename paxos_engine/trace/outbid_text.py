"""Words the message in which a leader heard of a higher promise, which its event does not say."""

from paxos_engine.roles.events import Yielded
from paxos_engine.roles.messages import HeartbeatReply, Message, Nack


def why_yielded(event: Yielded, sender: str, body: Message | None) -> str:
    """Return why a leader gave way.

    Args:
        event: its event.
        sender: who sent the last message that it received.
        body: that message; None if the trace does not show it.
    """
    if event == Yielded.outbid(event.number, sender):
        if isinstance(body, Nack):
            return f"{sender} sent a nack"
        if isinstance(body, HeartbeatReply):
            return f"{sender} named it in a heartbeat reply"
    return event.reason
