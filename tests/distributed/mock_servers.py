"""A port of a node, with replies that the test makes up."""

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

from paxos_engine.distributed.rpc import RpcServer
from paxos_engine.distributed.transport import Listeners


@contextmanager
def serving(spec, key, name, port, request_type, answer):
    """Reply with `answer(request)` on a thread. For None, there is no reply."""
    stopping = threading.Event()
    with closing(Listeners(key)) as listeners, ThreadPoolExecutor(1) as pool:
        server = RpcServer(listeners, spec, name, port, request_type)

        def serve():
            while not stopping.is_set():
                server.socket.poll(10)
                server.serve(lambda caller, request: answer(request))

        served = pool.submit(serve)
        try:
            yield
        finally:
            stopping.set()
            served.result()
