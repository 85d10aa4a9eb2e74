"""Model-checks paxos.pml and new_disk.pml with SPIN, under the right and the wrong rules.

    make model
    make model ARGS='--story --rule AcceptKeepsThePromise'

SPIN generates a verifier in C, which is compiled and run; each verdict is compared with the
expected one. The script needs only the standard library. Without SPIN or a compiler it prints
"skipped" and exits with 0.
"""

import argparse
import re
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Final

HERE: Final = Path(__file__).parent
MODEL: Final = "paxos.pml"
NEW_DISK_MODEL: Final = "new_disk.pml"
FILES: Final = (MODEL, NEW_DISK_MODEL, "wrong_rules.h")
LEADERS: Final = 2
COMPILERS: Final = ("gcc", "cc", "clang")
VALUES: Final = "xyzw"

# Every step accesses shared state, so partial order reduction would prune nothing; without it the
# search is complete by construction. Violations are searched breadth first, which finds a shortest
# path; the right rules depth first, which takes less memory.
COMPLETE: Final = ("-w", "-O2", "-DSAFETY", "-DNOREDUCE")
SHORTEST: Final = ("-w", "-O0", "-DSAFETY", "-DNOREDUCE", "-DBFS")
ANY_PATH: Final = ("-w", "-O0", "-DSAFETY", "-DNOREDUCE")
SHORTEST_MAX_NUMBERS: Final = 3  # with more, a breadth-first search takes too much memory
DEPTH_MAX: Final = 10_000


@dataclass(frozen=True, slots=True)
class Case:
    """One search: its rules, its bounds and the expected verdict.

    Args:
        rule: "right", or a name out of wrong_rules.h or new_disk.pml.
        expected: "safe" for the right rules, "broken" for a wrong one, "refuted" for a claim that
            the right rules must disprove.
        acceptors: how many there are.
        numbers: how many proposal numbers there are.
        quorum1: the size of a quorum of phase 1, 0 for a majority.
        quorum2: the size of a quorum of phase 2, 0 for a majority.
        losses: how many disks may be lost; above 0, the model is new_disk.pml.
    """

    rule: str
    expected: str = "broken"
    acceptors: int = 3
    numbers: int = 2
    quorum1: int = 0
    quorum2: int = 0
    losses: int = 0

    @property
    def model(self) -> str:
        """The file of the model."""
        return NEW_DISK_MODEL if self.losses else MODEL

    @property
    def title(self) -> str:
        """The name of the case in the table."""
        is_right = self.losses and self.rule == "right"
        return f"right, {self.losses} lost disks" if is_right else self.rule

    @property
    def compiler_flags(self) -> tuple[str, ...]:
        """The flags that select the kind of search."""
        if self.expected == "safe":
            return COMPLETE
        return SHORTEST if self.numbers <= SHORTEST_MAX_NUMBERS else ANY_PATH

    @property
    def quorums(self) -> str:
        """The sizes of the quorums, of phase 1 and of phase 2."""
        majority = self.acceptors // 2 + 1
        return f"{self.quorum1 or majority}+{self.quorum2 or majority}"

    @property
    def definitions(self) -> list[str]:
        """The -D flags for the preprocessor."""
        said = {"ACCEPTORS": self.acceptors, "NUMBERS": self.numbers, "LEADERS": LEADERS}
        if self.quorum1:
            said |= {"QUORUM1": self.quorum1, "QUORUM2": self.quorum2}
        if self.losses:
            said["LOSSES"] = self.losses
        rule = [] if self.rule == "right" else [f"-DRULE={self.rule}"]
        return [f"-D{name}={value}" for name, value in said.items()] + rule


SMALLEST: Final = Case("right", "safe")
RIGHT: Final = (
    SMALLEST,
    replace(SMALLEST, numbers=3),
    replace(SMALLEST, acceptors=4, quorum1=3, quorum2=2),
    replace(SMALLEST, acceptors=5),
)
DEEP: Final = (
    replace(SMALLEST, acceptors=4, numbers=3, quorum1=3, quorum2=2),
    replace(SMALLEST, numbers=4),
)
"""Cases that take minutes, and gigabytes of memory."""

WRONG: Final = (
    Case("LastReplyOnly"),
    Case("MostCommonReport", numbers=3),
    Case("OnlyMajorityReports"),
    Case("IgnoresReports"),
    Case("ReportsPromised"),
    Case("AcceptsBelowPromise"),
    Case("AcceptKeepsThePromise", numbers=3),
    Case("ComparesPortWithCount"),
    Case("PromiseMayFall"),
    Case("CountsMessages"),
    Case("QuorumsDoNotMeet"),
    Case("ReusesNumber", numbers=3),
    Case("NoOpWithoutPhaseOne"),
    Case("ForgetsPromise"),
    Case("ForgetsVote"),
    Case("WipedVotesAgain"),
    Case("NothingIsChosen", "refuted"),
    Case("NothingIsAdopted", "refuted"),
)
"""Cases that must fail, each with the smallest bounds that expose the failure."""

NEW_DISKS: Final = (
    Case("right", "safe", numbers=3, losses=2),
    Case("right", "safe", numbers=4, losses=2),
    Case("right", "safe", acceptors=4, numbers=3, quorum1=2, quorum2=3, losses=2),
    Case("right", "safe", acceptors=4, numbers=3, quorum1=3, quorum2=2, losses=2),
    Case("CountsOldPromise", losses=1),
    Case("CountsStalePromise", numbers=3, losses=2),
    Case("SmallAdmission", acceptors=4, quorum1=2, quorum2=3, losses=1),
    Case("AdmitsNewerDisk", numbers=4, losses=2),
    Case("ForgetsTable", numbers=3, losses=2),
    Case("NewDiskNeverVotes", "refuted", losses=1),
)
"""The cases in which disks are replaced."""


@dataclass(frozen=True, slots=True)
class Tools:
    """The programs that the search needs."""

    spin: str
    compiler: str


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of one search.

    Args:
        found: "safe", "broken", "refuted", "unfinished", or "mistake": the model itself is wrong.
        states: the number of distinct states visited.
        seconds: the duration of the search, without compiling.
        counterexample: one line for each step and each consequence.
        remark: SPIN's message if the search was inconclusive, otherwise empty.
    """

    found: str
    states: int
    seconds: float
    counterexample: tuple[str, ...] = ()
    remark: str = ""

    @property
    def steps(self) -> int:
        """The number of steps in the counterexample: prepares, deliveries, crashes."""
        return sum(line.startswith("- ") for line in self.counterexample)


class ToolError(Exception):
    """SPIN or the compiler failed; the message is one line."""


def find_tools() -> Tools | str:
    """Return the paths of SPIN and a C compiler, or a message naming the missing tool."""
    spin = shutil.which("spin")
    compiler = next((path for name in COMPILERS if (path := shutil.which(name))), None)
    if spin is None or compiler is None:
        missing = "spin" if spin is None else "a C compiler"
        return f"{missing} is not installed (Debian: apt install spin gcc)"
    # Another program, of a cloud platform, has the same name.
    said = subprocess.run([spin, "-V"], capture_output=True, text=True, check=False).stdout
    if not said.startswith("Spin Version"):
        return f"{spin} is not the model checker SPIN (Debian: apt install spin gcc)"
    return Tools(spin, compiler)


def call(command: list[str], folder: Path, *, may_fail: bool = False) -> str:
    """Run a program in `folder` and return what it printed.

    Raises:
        ToolError: it failed, and `may_fail` does not allow it.
    """
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    printed = done.stdout + done.stderr
    if done.returncode != 0 and not may_fail:
        lines = [line for line in printed.splitlines() if line.strip()] or ["it said nothing"]
        wrong = next((line for line in lines if "rror" in line), lines[0])
        raise ToolError(f"{Path(command[0]).name} failed: {wrong.strip()}")
    return printed


def search(case: Case, tools: Tools, memory_mb: int) -> Verdict:
    """Visit every state of one case, in a folder of its own.

    Raises:
        ToolError: SPIN or the compiler failed.
    """
    with tempfile.TemporaryDirectory(prefix="paxos-model-") as name:
        folder = Path(name)
        for file in FILES:
            shutil.copy(HERE / file, folder)
        spin = [tools.spin, f"-P{tools.compiler} -E -x c", *case.definitions]
        flags = case.compiler_flags
        call([*spin, "-a", case.model], folder)
        call([tools.compiler, *flags, f"-DMEMLIM={memory_mb}", "-o", "pan", "pan.c"], folder)
        start = time.perf_counter()
        printed = call([str(folder / "pan"), f"-m{DEPTH_MAX}", "-w20"], folder, may_fail=True)
        verdict = read_verdict(case, printed, time.perf_counter() - start)
        trail = f"{case.model}.trail"
        if not (folder / trail).exists():
            return verdict
        told = call([*spin, "-B", "-k", trail, case.model], folder, may_fail=True)
        return replace(verdict, counterexample=read_counterexample(case, told))


def read_verdict(case: Case, printed: str, seconds: float) -> Verdict:
    """Parse the verdict from the verifier's output.

    Only the model's own assertion counts as a violation: the search also stops at mistakes in the
    model, such as an index out of bounds, and those prove nothing.
    """
    # In a breadth-first search, `nominal` excludes the states inside the initial atomic step.
    counts = re.search(r"(\d+) nominal states", printed) or re.search(r"(\d+) states, st", printed)
    states = int(counts[1]) if counts else 0
    complaint = re.search(r"^(?:pan:1: |pan: reached |error: )(.*)$", printed, re.MULTILINE)
    remark = complaint[1] if complaint else ""
    if "MEMLIM" in remark:
        remark = "more memory is needed than --memory allows"
    if re.match("assertion violated (?!- )", remark):
        return Verdict("refuted" if case.expected == "refuted" else "broken", states, seconds)
    if remark.startswith("assertion violated - ") or "invalid end state" in remark:
        return Verdict("mistake", states, seconds, remark=remark)
    complete = "errors: 0" in printed and "not completed" not in printed and not remark
    return Verdict("safe" if complete else "unfinished", states, seconds, remark=remark)


def read_counterexample(case: Case, told: str) -> tuple[str, ...]:
    """Parse SPIN's replay of a trail into steps, with readable proposal numbers and values."""

    def name(match: re.Match[str]) -> str:
        which = int(match[2])
        if match[1] == "$":
            return "no-op" if which > case.numbers else VALUES[which - 1]
        above = which + LEADERS - 1
        return f"{above // LEADERS}.L{above % LEADERS + 1}" if which else "nothing"

    lines = (line.strip() for line in told.splitlines())
    return tuple(re.sub(r"([#$])(\d+)", name, line) for line in lines if line[:2] in ("- ", "= "))


HEAD: Final = f"{'rules':<22}{'acceptors':>9}{'numbers':>9}{'quorums':>9}  {'expected':<9}"


def run(cases: list[Case], tools: Tools, memory_mb: int, counterexample: bool) -> list[Case]:
    """Search all cases, print a line for each, and return those with an unexpected verdict."""
    print(f"{HEAD}{'found':<9}{'states':>11}{'seconds':>9}{'steps':>7}")
    unexpected = []
    for case in cases:
        verdict = search(case, tools, memory_mb)
        steps = f"{verdict.steps:>7}" if verdict.steps else ""
        print(
            f"{case.title:<22}{case.acceptors:>9}{case.numbers:>9}{case.quorums:>9}"
            f"  {case.expected:<9}{verdict.found:<9}{verdict.states:>11,}{verdict.seconds:>9.2f}"
            f"{steps}",
            flush=True,
        )
        for line in (verdict.remark, *(verdict.counterexample if counterexample else ())):
            if line:
                print(f"    {line}")
        if verdict.found != case.expected:
            unexpected.append(case)
    return unexpected


def chosen_cases(options: argparse.Namespace) -> list[Case]:
    """Return the cases that the command line asks for."""
    right = {"small": (SMALLEST,), "usual": RIGHT, "deep": (*RIGHT, *DEEP)}[options.bounds]
    new_disks = () if options.bounds == "small" else NEW_DISKS
    cases = (*right, *WRONG, *new_disks)
    return [case for case in cases if not options.rule or case.rule in options.rule]


def megabytes(text: str) -> int:
    """Read an amount of memory in megabytes off the command line."""
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text!r} is no number of megabytes from 1 up")
    return int(text)


def arguments() -> argparse.Namespace:
    """Read the command line."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    bounds = parser.add_mutually_exclusive_group()
    add_bounds = partial(bounds.add_argument, dest="bounds", action="store_const", default="usual")
    add_bounds("--small", const="small", help="the right rules in the smallest bounds only")
    add_bounds("--deep", const="deep", help="in larger bounds too: minutes, and gigabytes")
    parser.add_argument(
        "--rule",
        action="append",
        metavar="NAME",
        choices=sorted({case.rule for case in (*RIGHT, *WRONG, *NEW_DISKS)}),
        help="only these rules: right, or a wrong one; may be given again",
    )
    parser.add_argument("--story", action="store_true", help="print each path to a violation")
    parser.add_argument(
        "--memory",
        type=megabytes,
        default=4096,
        metavar="MB",
        help="the memory that one search may take (4096)",
    )
    return parser.parse_args()


def main() -> int:
    """Run the model; return 1 if a verdict is not the expected one, 2 if a program failed."""
    options = arguments()
    tools = find_tools()
    if isinstance(tools, str):
        print(f"skipped: {tools}")
        return 0
    cases = chosen_cases(options)
    try:
        unexpected = run(cases, tools, options.memory, options.story)
    except ToolError as error:
        print(f"make model: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print("stopped", file=sys.stderr)
        return 130
    print(f"{len(cases) - len(unexpected)} of {len(cases)} verdicts are as expected.")
    return 1 if unexpected else 0


if __name__ == "__main__":
    sys.exit(main())
