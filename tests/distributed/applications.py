"""Programs that fork, exit or monkey-patch, and so need an interpreter of their own.

Usage: python applications.py DIRECTORY STEP...
"""

import os
import signal
import sys
import time

TIMEOUT = 30


def connect(timeout=TIMEOUT):
    import paxos_engine  # after any patching

    return paxos_engine.connect(sys.argv[1], timeout)


def patch(**options):
    from gevent import monkey

    monkey.patch_all(**options)


def patch_without_select():
    patch(select=False)


def error_of(function):
    try:
        function()
    except Exception as error:
        return str(error)
    return ""


def share(connection=None):
    """Use a connection and several subscriptions from many threads."""
    import asyncio
    import threading

    connection = connection or connect()
    seen = []

    def request():
        subscription = connection.subscribe(from_instance="now")
        reply = connection.submit("get x").result(TIMEOUT)
        assert "no running event loop" in error_of(asyncio.get_running_loop)
        seen.append(next(item for item in subscription if item.instance == reply.instance))

    threads = [threading.Thread(target=request) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(seen) == 4
    connection.close()


def patch_after_connecting():
    connection = connect()
    patch()
    share(connection)


def fork(in_child=lambda: None):
    """Fork with commands under way; each must take effect once."""
    connection = connect()
    closed = connect()
    closed.close()
    subscription = connection.subscribe()
    command = f"incr n{os.getpid()}"
    called_in = set()
    connection.subscribe(lambda _: called_in.add(os.getpid()))
    futures = [connection.submit(command) for _ in range(50)]
    futures[-1].add_done_callback(lambda _: called_in.add(os.getpid()))
    if not (child := os.fork()):
        signal.alarm(TIMEOUT)
        in_child()
        assert connection.unanswered == 0
        assert "does not survive a fork" in error_of(subscription.get)
        assert "is closed" in error_of(closed.submit(command).result)
        subscription.close()
        connection.submit(command).result(TIMEOUT)
        share(connection)
        assert os.getpid() not in called_in
        sys.exit()
    assert os.waitpid(child, 0)[1] == 0
    for future in futures:
        future.result(TIMEOUT)
    assert connection.submit(command).result(TIMEOUT).result == "52"
    assert subscription.get(TIMEOUT)
    connection.close()


def fork_and_patch():
    fork(in_child=patch)


def watch():
    """Wait for changes on several threads at once, fork, and leave a watch open at the exit."""
    import threading

    from paxos_engine import Cluster, ClusterConfig, Store

    for client in (connect(), Cluster(ClusterConfig(leaders=1, acceptors=1)).start()):
        store = Store(client, TIMEOUT)
        key = f"watched{os.getpid()}"
        seen = []
        watches = [store.watch(key) for _ in range(3)]
        threads = [threading.Thread(target=read_one, args=(it, seen)) for it in watches]
        for thread in threads:
            thread.start()
        store.set(key, "1")
        for thread in threads:
            thread.join()
        assert seen == ["1"] * 3
        if not (child := os.fork()):
            time.sleep(0.01)  # under gevent, the copies of the greenlets get a turn
            is_refused = "a watch does not survive a fork" in error_of(watches[0].get)
            watches[0].close()
            os._exit(0 if is_refused else 1)
        assert os.waitpid(child, 0)[1] == 0
        store.set(key, "2")
        assert watches[0].get(TIMEOUT).new == "2"
        threading.Thread(target=list, args=[watches[0]], daemon=True).start()


def read_one(changes, seen):
    seen.append(changes.get(TIMEOUT).new)


def exit_early():
    """Exit while a callback keeps the connection from sending."""
    import threading

    connection = connect(TIMEOUT / 6)  # so that the exit gives up before the callback ends
    is_blocked = threading.Event()

    def block(outcome):
        is_blocked.set()
        time.sleep(TIMEOUT)

    connection.submit_then("get x", block)
    is_blocked.wait()
    futures = [connection.submit("get x") for _ in range(3)]
    futures[0].cancel()


def count_in_worker(store):
    """Return which connection of which process has counted."""
    store.incr("jobs")
    submitter = store._cluster._submitter
    return os.getpid(), vars(submitter).setdefault("mark", os.urandom(8))


def use_and_close(connection):
    with connection:
        connection.submit("incr jobs")


def close_one_of_two(first, second):
    with first:
        pass
    second.submit("incr jobs")  # the worker's exit waits for it


def workers():
    """Hand a connection to the workers of `multiprocessing`, which pickles it."""
    import multiprocessing

    import paxos_engine

    os.chdir(sys.argv[1])
    with paxos_engine.connect(".", TIMEOUT) as connection, connect() as other:
        os.chdir("/")
        store = paxos_engine.Store(connection)
        store.delete("jobs")
        with multiprocessing.Pool(1) as pool:
            assert len(set(pool.map(count_in_worker, [store] * 20, chunksize=1))) == 1
            pool.map(use_and_close, [connection] * 3, chunksize=1)
        process = multiprocessing.Process(target=close_one_of_two, args=(connection, other))
        process.start()
        process.join()
        assert store.get("jobs") == "24"


if __name__ == "__main__":
    for step in sys.argv[2:]:
        globals()[step]()
