"""`Store` and `paxos-tui submit` agree with a dict on any text, across a snapshot and a restart."""

import json
import random
import re
from pathlib import Path

import pytest

from paxos_engine import ClusterConfig, StateReached, Store, check_linearizable, connect, read_trace
from paxos_engine.distributed.spec import Options
from tests.distributed.commands import run
from tests.distributed.harness import TIMEOUT, LocalCluster
from tests.roles.any_text import any_text
from tests.runtime.driving import new_cluster


class CommandLineStore:
    """The calls of `Store`, made with `paxos-tui submit`."""

    def __init__(self, directory: Path, rng: random.Random) -> None:
        self._directory = directory
        self._rng = rng

    def _submit(self, *words: str) -> tuple[int, str]:
        done = run("submit", self._directory, "--json", "--", *words)
        return done.exit_code, json.loads(done.stdout)["result"]

    def refuses(self, *words: str) -> bool:
        """Return whether the command is not sent."""
        return run("submit", self._directory, "--", *words).exit_code == 2

    def set(self, key: str, value: str) -> None:
        """Give the value as a word, or on standard input."""
        if self._rng.random() < 0.5:
            assert self._submit("set", key, value) == (0, "ok")
            return
        words = ["--value-file", "-", "--", "set", key]
        assert run("submit", self._directory, *words, stdin=value.encode()).output == "ok\n"

    def get(self, key: str) -> str | None:
        """Return None for the exit code 5."""
        code, text = self._submit("get", key)
        return {0: text, 5: None}[code]

    def delete(self, key: str, *old: str) -> bool:
        """Return whether the key was deleted. With `old`, the exit code must say so."""
        if old:
            code, _ = self._submit("del", key, *old)
            return {0: True, 3: False}[code]
        return self._submit("del", key) == (0, "ok")

    def incr(self, key: str) -> int:
        """Raise ValueError for the exit code 3."""
        code, text = self._submit("incr", key)
        if code == 3:
            raise ValueError(text)
        return int(text)

    def cas(self, key: str, old: str | None, new: str) -> bool:
        """Return whether the exit code is 0 rather than 3."""
        code, _ = self._submit("cas", key, "(none)" if old is None else old, new)
        return {0: True, 3: False}[code]

    def keys(self, prefix: str = "") -> list[str]:
        """Return the JSON list."""
        return json.loads(run("submit", self._directory, "--json", "--", "keys", prefix).stdout)


def any_argument(rng: random.Random) -> str:
    """Return a text that a process can get as an argument."""
    return any_text(rng).replace("\0", "")


def compare_conditional_delete(store, model: dict[str, str], key: str, old: str) -> None:
    if old == "(none)" and isinstance(store, CommandLineStore):
        assert store.refuses("del", key, old)
        return
    assert store.delete(key, old) is (model.get(key) == old)
    if model.get(key) == old:
        del model[key]


def compare_one_call(store, model: dict[str, str], rng: random.Random, draw=any_text):
    key = rng.choice([draw(rng), *list(model)[-3:]])
    text = draw(rng)
    match rng.choice(["set", "set", "get", "delete", "delete if", "incr", "cas", "cas", "keys"]):
        case "set":
            store.set(key, text)
            model[key] = text
        case "get":
            assert store.get(key) == model.get(key)
        case "delete":
            assert store.delete(key) is (model.pop(key, None) is not None)
        case "delete if":
            compare_conditional_delete(store, model, key, rng.choice([model.get(key, text), text]))
        case "incr" if re.fullmatch("-?[0-9]+", model.get(key, "0")):
            model[key] = str(int(model.get(key, "0")) + 1)
            assert store.incr(key) == int(model[key])
        case "incr":
            with pytest.raises(ValueError, match="no whole number"):
                store.incr(key)
        case "cas" if text == "(none)" and isinstance(store, CommandLineStore):
            assert store.refuses("cas", key, model.get(key, "(none)"), text)
        case "cas":
            old = rng.choice([None, model.get(key), draw(rng)])
            if old == "(none)" and isinstance(store, CommandLineStore):
                old = None
            assert store.cas(key, old, text) is (model.get(key) == old)
            if model.get(key) == old:
                model[key] = text
        case "keys":
            assert store.keys(key[:1]) == sorted(k for k in model if k.startswith(key[:1]))


def contents(store: Store | CommandLineStore) -> dict[str, str | None]:
    return {key: store.get(key) for key in store.keys()}  # noqa: SIM118 - it is no dict


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(5))
def test_the_store_of_a_cluster_agrees_with_a_dict(tmp_path: Path, seed: int) -> None:
    rng = random.Random(seed)
    model: dict[str, str] = {}
    options = {"leaders": 1, "acceptors": 1, "snapshot_every": 30, "data_dir": tmp_path / "data"}
    for start in range(2):
        recording = tmp_path / f"{start}.jsonl"
        with new_cluster(ClusterConfig(**options, record=recording)) as cluster:
            store = Store(cluster)
            assert contents(store) == model
            assert start == 0 or isinstance(cluster.subscribe().get(0), StateReached)
            for _ in range(100):
                compare_one_call(store, model, rng)
        assert check_linearizable(read_trace(recording)) is None


@pytest.mark.slow
def test_a_connection_and_the_command_line_agree_with_a_dict(tmp_path: Path) -> None:
    rng = random.Random(1)
    model: dict[str, str] = {}
    directory = tmp_path / "c"
    options = {"leaders": 1, "acceptors": 1, "clients": 1, "options": Options(snapshot_every=30)}
    for start in range(2):
        with (
            LocalCluster(directory, on_thread=True, **options),
            connect(directory, TIMEOUT) as connection,
        ):
            stores = [Store(connection, TIMEOUT), CommandLineStore(directory, rng)]
            assert contents(stores[0]) == contents(stores[1]) == model
            assert start == 0 or isinstance(connection.subscribe().get(TIMEOUT), StateReached)
            for _ in range(200):
                compare_one_call(rng.choice(stores), model, rng, any_argument)
            with pytest.raises(ValueError, match="Store"):
                connection.submit("SET a 1")
            assert connection.submit(b"set a 1").result(TIMEOUT).result == "ordered"
