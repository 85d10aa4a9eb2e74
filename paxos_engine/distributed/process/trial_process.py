"""The program of the process in which a supervisor tries a user's state machine."""

import contextlib
import logging
import os
import signal
import sys
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Final

import msgspec

from paxos_engine.distributed.log_format import printable
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.spec import parse_spec
from paxos_engine.roles.history.machine import error_text
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage.disk import StorageError
from paxos_engine.system.raw_output import ignore_write_errors

TRIAL: Final = "trial"
"""What this process is launched as, in place of a node's name."""


class Trial(msgspec.Struct):
    """The supervisor's only message. It has locked the files of `leaders`."""

    directory: bytes
    cluster_file: str
    leaders: list[str]


def run_trial(channel: Connection) -> None:
    """Answer the `Trial` on `channel` with why the machine cannot run, or with None if it can."""
    logging.getLogger().setLevel(logging.INFO)  # such lines may explain a refusal
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores it
    refusal = _find_refusal(msgspec.msgpack.decode(channel.recv_bytes(), type=Trial))
    # If a thread of the machine keeps this process alive, it is killed with its buffers.
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(Exception):  # the machine may have put anything there
            stream.flush()
    channel.send_bytes(msgspec.msgpack.encode(refusal and printable(refusal)))


def _find_refusal(trial: Trial) -> str | None:
    spec = parse_spec(trial.cluster_file, Path(os.fsdecode(trial.directory)))
    stores = [NodeStore(spec, name) for name in trial.leaders]  # before the module can call chdir
    try:
        make_machine = spec.load_machine()
        ignore_write_errors()  # its module may have opened the streams anew
        for store in stores:
            store.make_data_dir()
        spec.make_first_machine(make_machine)
    except (ConfigError, StorageError) as error:
        return str(error)
    except BaseException as error:  # such as asyncio.CancelledError
        return f"the machine {spec.machine} cannot be loaded: {error_text(error)}"
    return None
