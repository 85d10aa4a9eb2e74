"""A variant travels to a worker with its constants, and without its annotations."""

import subprocess
import sys
from functools import partial

import pytest

from paxos_engine.roles.assembly.clone import clone
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.variants.chains import chain_searches
from tests.skips import needs_dev_extra


@pytest.mark.slow
@needs_dev_extra("cloudpickle")
@pytest.mark.parametrize("threads", [1, 4])
def test_constants_stay_one_object_in_each_task_of_a_worker(with_constants, threads):
    from paxos_engine.simulation.user_modules import _pickle_task

    module = sys.modules[with_constants.classes.acceptor.__module__]
    module.TABLE.clear()  # no pickle holds a proxy, a cache or a weak reference
    module.named = module.ALIVE = str
    *_, search = chain_searches(with_constants.classes, 8)
    task = _pickle_task(partial(search._play_batch, with_constants, range(1)))
    worker = (
        "import sys; from paxos_engine.simulation.user_modules import _run_pickled;"
        " from concurrent.futures import ThreadPoolExecutor; tasks = [sys.stdin.buffer.read()] * 8;"
        " sys.setswitchinterval(1e-5);"
        f" list(ThreadPoolExecutor({threads}).map(_run_pickled, tasks))"
    )
    done = subprocess.run(
        [sys.executable, "-c", worker], input=task, capture_output=True, check=False
    )
    assert done.returncode == 0, done.stderr


@pytest.mark.slow
@needs_dev_extra("cloudpickle")
def test_a_worker_takes_no_state_for_a_constant_that_a_run_has_left_in_a_global(with_constants):
    from paxos_engine.simulation.user_modules import _pickle_task

    module = sys.modules[with_constants.classes.acceptor.__module__]
    source = "lambda: [copy is old for old in (DURABLE, BY_NAME['A1']) for copy in [clone(old)]]"
    module.clone = clone
    module.BY_NAME["A1"] = module.Policy([])
    compare = eval(source, vars(module))
    worker = (
        "import sys; from paxos_engine.simulation.user_modules import _run_pickled;"
        " print(_run_pickled(sys.stdin.buffer.read()))"
    )
    done = subprocess.run(
        [sys.executable, "-c", worker],
        input=_pickle_task(compare),
        capture_output=True,
        check=False,
    )
    assert compare() == [True, False]
    assert done.stdout == b"[True, False]\n", done.stderr


@pytest.mark.slow
@needs_dev_extra("cloudpickle")
def test_a_typed_variant_travels_to_a_worker(typed):
    from paxos_engine.simulation.user_modules import _pickle_task

    config = ProtocolConfig(rules=load_variant(typed).classes)
    task = _pickle_task(partial(config.make, "A1", 1))
    worker = "import pickle, sys; print(pickle.load(sys.stdin.buffer)().extra['a'].count)"
    done = subprocess.run(
        [sys.executable, "-c", worker], input=task, capture_output=True, check=False
    )
    assert done.stdout == b"7\n", done.stderr
