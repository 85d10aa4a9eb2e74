"""The command line: `paxos-tui` opens the console, and `paxos-tui run` runs headless.

Textual is imported only when the console opens, so that `run` and `--help` start quickly.
"""

from __future__ import annotations

import contextlib
import locale
import os
import shlex
import signal
import sys
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NoReturn

import click

from paxos_engine import (
    ClusterConfig,
    ConfigError,
    RecorderError,
    StorageError,
    TraceFile,
    TraceFormatError,
    TraceLevel,
    relax_collector,
)
from paxos_tui.commands.shared.cluster_dir import (
    directory_argument,
    finite_seconds,
    one_line_errors,
)
from paxos_tui.commands.shared.files import record_option, trace_argument
from paxos_tui.commands.shared.options import (
    EXHAUSTIVE_OPTIONS,
    SHARED_OPTIONS,
    campaign_options,
    cluster_options,
    console_options,
    exhaustive_options,
    node_names,
    rule_option,
)
from paxos_tui.commands.shared.repeats import check_repeats
from paxos_tui.commands.shared.usage_errors import simplify_message, with_flag_name
from paxos_tui.commands.shared.workloads import WORKLOADS
from paxos_tui.picture.selection import Span, parse_span
from paxos_tui.signals import handle_signals
from paxos_tui.startup import importing

if TYPE_CHECKING:
    from paxos_engine import Cluster

PAST_BYTES: Final = 256 << 20
"""Size limit of the console's temporary journal: about twenty million events."""

LAZY_COMMANDS: Final = {
    **{name: name for name in ("bench", "explain", "init", "status", "submit", "up")},
    "help": "show_help",
}
"""The commands that are imported on first use: module in `commands/` -> function."""


class CommandGroup(click.Group):
    """A click group that suggests the right command when given a file name instead."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the names of all commands, including those that are not imported yet."""
        return sorted({*self.commands, *LAZY_COMMANDS})

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Return a command. An unknown name imports them all, so that click can suggest one."""
        if cmd_name not in self.commands:
            for name in [cmd_name] if cmd_name in LAZY_COMMANDS else LAZY_COMMANDS:
                module = import_module(f"paxos_tui.commands.{name}")
                self.add_command(getattr(module, LAZY_COMMANDS[name]))
        return super().get_command(ctx, cmd_name)

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the options of the console."""
        if not ctx.resilient_parsing:
            check_repeats(ctx, args)
        return super().parse_args(ctx, args)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Return the command that was named."""
        is_unknown = self.get_command(ctx, args[0]) is None and not ctx.resilient_parsing
        if is_unknown and os.path.isfile(args[0]):
            opens = "play" if args[0].endswith(".toml") else "replay"
            ctx.fail(f"{args[0]!r} is a file. To open it: paxos-tui {opens} {shlex.quote(args[0])}")
        name, command, rest = super().resolve_command(ctx, args)
        if command is not None and not ctx.resilient_parsing:
            check_repeats(click.Context(command, ctx, name), rest)
        return name, command, rest


@click.group(
    cls=CommandGroup,
    invoke_without_command=True,
    context_settings={"help_option_names": ["-h", "--help"]},
)
@click.version_option(package_name="paxos-tui", prog_name="paxos-tui")
@cluster_options
@console_options
@click.pass_context
def cli(context: click.Context, /, theme: str, no_mouse: bool, plain: bool, **options: Any) -> None:
    """Open a console with a real Paxos cluster.

    Leaders and acceptors run in the background and communicate over UDP on localhost. Submit
    values, fail nodes, disturb the network, and see why all leaders keep the same history.

    First keys: s submits a value, 1 to 9 fail or recover an acceptor, p fails the primary,
    a makes the network hostile, ? explains everything.

    New to Paxos? Start with: paxos-tui learn

    Without a terminal, use: paxos-tui run
    """
    if context.invoked_subcommand is not None:
        _refuse_misplaced(context)
        return
    if options["trace_level"] is TraceLevel.COUNTERS:
        fail(
            "the console can show nothing with --trace counters: choose protocol or everything,"
            " or use paxos-tui run"
        )
    require_terminal("paxos-tui run")
    _refuse_recording_to_screen(options["record"])
    with importing():
        from paxos_tui.console.app import PaxosApp  # noqa: PLC0415 - slow to import

    appearance = appearance_options(theme, plain)
    if options["threads"] == "auto":
        options["threads"] = "each"
    cluster = make_cluster(make_config(**options, past_bytes=PAST_BYTES))
    app = PaxosApp(cluster, notice=quorum_notice(cluster.config), **appearance)
    sys.exit(app.run_on_terminal(mouse=not no_mouse))


def _refuse_recording_to_screen(record: Path | None) -> None:
    if record == Path("/dev/stdout") and os.isatty(1):
        fail("--record - would write over the console: redirect standard output, or name a file")


def require_terminal(instead: str) -> None:
    """Exit with an error unless on a terminal; `instead` is the headless command to suggest."""
    if not (sys.stdin.isatty() and sys.stderr.isatty()):
        fail(f"the console needs a terminal; without one, use: {instead}")
    if (term := os.environ.get("TERM", "")).lower() in ("dumb", "unknown"):
        fail(f"the console cannot draw with TERM={term}: set TERM=xterm, or use: {instead}")


def appearance_options(theme: str, plain: bool) -> dict[str, Any]:
    """Return the `PaxosApp` keyword arguments for the theme and the glyph set.

    Args:
        theme: the name of a built-in theme, or the path of a theme file.
        plain: whether to draw only ASCII glyphs.
    """
    from paxos_tui.console.terminal import draws_wide  # noqa: PLC0415 - as above
    from paxos_tui.picture.parts import GLYPHS, glyphs_for  # noqa: PLC0415 - as above

    # Only in CJK locales do some terminals draw these glyphs two cells wide.
    is_eastern = str(locale.getlocale(locale.LC_CTYPE)[0])[:2] in ("ja", "ko", "zh")
    wide = is_eastern and not plain and draws_wide("".join(GLYPHS))
    return {**_theme_options(theme), "glyphs": glyphs_for(plain=plain or wide)}


def _theme_options(theme: str) -> dict[str, Any]:
    from paxos_tui.console.themes import ThemeError, load_shipped, load_theme  # noqa: PLC0415 - as above

    shipped = [each.name for each in load_shipped()]
    if theme in shipped:
        return {"theme": theme}
    try:
        own = load_theme(Path(theme))
    except ThemeError as error:
        fail(f"{error}; themes that ship: {', '.join(shipped)}")
    return {"theme": own.name, "extra_themes": [own]}


def _refuse_misplaced(context: click.Context) -> None:
    """Exit with an error if console options precede a subcommand, which would ignore them."""
    command = context.invoked_subcommand
    for parameter in context.command.params:
        given = context.get_parameter_source(parameter.name or "")
        if given is click.core.ParameterSource.COMMANDLINE:
            option = parameter.opts[0]
            fail(f"{option} before {command} would be ignored: write paxos-tui {command} {option}")


def _span(context: click.Context, parameter: click.Parameter, text: str | None) -> Span | None:
    try:
        return None if text is None else parse_span(text)
    except ValueError as error:
        raise click.BadParameter(str(error)) from error


def quorum_notice(config: ClusterConfig) -> str:
    """Return how many acceptors may fail, unless it is the usual minority of an odd number."""
    return config.explain() if config.acceptors % 2 == 0 or config.phase1 or config.phase2 else ""


@cli.command()
@cluster_options
@click.option(
    "--commands",
    default=1000,
    show_default=True,
    type=click.IntRange(1, 10_000_000),
    help="How many commands to submit.",
)
@click.option(
    "--workload",
    type=click.Choice(list(WORKLOADS)),
    default="opaque",
    show_default=True,
    help="Values without effect, or commands on a thousand keys (set, incr, cas, del, get).",
)
@click.option(
    "--fail", "failing", multiple=True, metavar="NODES", help="Nodes to fail, such as A1,A2."
)
@click.option(
    "--timeout",
    default=60.0,
    show_default=True,
    metavar="SECONDS",
    type=click.FloatRange(0.1),
    callback=finite_seconds,
    help="Give up when nothing is answered for this long.",
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option("--full", is_flag=True, help="Print whole histories instead of their ends.")
def run(
    commands: int,
    workload: str,
    failing: tuple[str, ...],
    timeout: float,
    as_json: bool,
    full: bool,
    **options: Any,
) -> None:
    """Submit commands to a new cluster, without a console.

    It prints the leaders' histories, throughput and latency. The exit code is 0 only if every
    command is chosen, all histories agree, and neither the cluster nor its recording had an error.
    """
    from paxos_tui.commands.reports.run import run_demo  # noqa: PLC0415 - the console does not need it

    config = make_config(**options)
    known = [*config.shape.leader_names, *config.shape.acceptor_names]
    nodes = list(node_names(failing))
    unknown = [name for name in nodes if name not in known]
    if unknown:
        fail(f"--fail: there is no node {unknown[0]}: choose from {', '.join(known)}")
    cluster = make_cluster(config)
    if quorum_notice(cluster.config):
        click.echo(quorum_notice(cluster.config), err=True)
    with stopping(cluster):
        report = run_demo(cluster, commands, nodes, timeout, WORKLOADS[workload])
        report.print(as_json=as_json, full=full)
    sys.exit(0 if report.good else 1)


@cli.command()
@trace_argument()
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
def check(file: Path, as_json: bool) -> None:
    """Check a recording against every invariant.

    FILE may come from another program: "paxos-tui help trace-format" defines the format. It may
    be compressed with gzip or zstd, and - is standard input.

    The exit code is 0 if it is safe, 1 if an invariant is violated, 2 if FILE is not a recording,
    and 3 if it cannot be fully checked, because entries are missing or the file is damaged.
    """
    from paxos_tui.commands.reports.check import EXIT_CODES, check_file, show  # noqa: PLC0415 - as above

    try:
        judgement = check_file(file)
    except TraceFormatError as error:
        fail(str(error))
    except OSError as error:
        fail(f"cannot read {file}: {error.strerror or error}")
    show(file, judgement, as_json=as_json)
    sys.exit(EXIT_CODES[judgement.verdict])


@cli.command()
@trace_argument()
@click.option("--ladder", is_flag=True, help="Print what happened as text, without a console.")
@click.option("--mermaid", is_flag=True, help="Print it as a Mermaid sequence diagram.")
@click.option(
    "--width",
    type=click.IntRange(40, 500),
    help="With --ladder: columns of the text; by default, those of the terminal.",
)
@click.option(
    "--instance",
    "instances",
    metavar="N[-M]",
    callback=_span,
    help="Print only the rows about this instance, or this range of instances.",
)
@click.option(
    "--events", metavar="N-M", callback=_span, help="Print only the rows of this range of events."
)
@console_options
def replay(
    file: Path,
    ladder: bool,
    mermaid: bool,
    width: int | None,
    instances: Span | None,
    events: Span | None,
    theme: str,
    no_mouse: bool,
    plain: bool,
) -> None:
    """Open a recording in the console, or print it.

    The console opens at the first violation, if there is one. With --ladder or --mermaid, the exit
    code is 3 if the file is damaged or the printed part lacks events.

    FILE may come from another program, and may still be growing. A damaged file is read up to the
    damage. It may be compressed with gzip or zstd. With --ladder or --mermaid, - is standard input.

    First keys: space plays, . and , step, ! goes to a violation, # to an event, ? explains all.
    "paxos-tui help console" explains them too.
    """
    if width is not None and not ladder:
        fail("--width needs --ladder")
    if ladder and mermaid:
        fail("--ladder prints text and --mermaid a diagram: choose one")
    if not (ladder or mermaid):
        if instances or events:
            fail(f"{'--instance' if instances else '--events'} needs --ladder or --mermaid")
        require_terminal(f"paxos-tui replay {file} --ladder")
    try:
        if ladder or mermaid:
            from paxos_tui.commands.reports.ladder import show  # noqa: PLC0415 - as above

            show(
                file, mermaid=mermaid, width=width, plain=plain, instances=instances, events=events
            )
            return
        trace = TraceFile(file)
    except TraceFormatError as error:
        fail(str(error))
    except OSError as error:
        fail(f"cannot read {file}: {error.strerror or error}")
    from paxos_tui.console.app import PaxosApp  # noqa: PLC0415 - as above
    from paxos_tui.text import visible  # noqa: PLC0415 - as above
    from paxos_tui.timeline.timeline import RecordedTimeline  # noqa: PLC0415 - as above

    timeline = RecordedTimeline(trace, f"paxos-tui replay {visible(file.name, 40)}")
    app = PaxosApp(timeline=timeline, **appearance_options(theme, plain))
    sys.exit(app.run_on_terminal(mouse=not no_mouse))


@cli.command()
@directory_argument
@click.option("--readonly", is_flag=True, help="Turn off every key that changes the cluster.")
@record_option("Record the events of all nodes to this file.")
@console_options
def attach(
    directory: Path, readonly: bool, record: Path | None, theme: str, no_mouse: bool, plain: bool
) -> None:
    """Open the console on a cluster that "paxos-tui up" runs.

    DIR holds cluster.toml and cluster.key. The keys act on the real nodes: C kills a process with
    SIGKILL, and what you submit stays in the history. Quitting leaves the cluster running.
    """
    require_terminal(f"paxos-tui status {shlex.quote(str(directory))}")
    _refuse_recording_to_screen(record)
    from paxos_engine.distributed.attach.attached import AttachedCluster  # noqa: PLC0415 - ZeroMQ
    from paxos_tui.console.app import PaxosApp  # noqa: PLC0415 - as above
    from paxos_tui.console.handlers.processes import left_down_text  # noqa: PLC0415 - as above
    from paxos_tui.timeline.attached import AttachedTimeline  # noqa: PLC0415 - as above

    appearance = appearance_options(theme, plain)
    with one_line_errors():
        cluster = AttachedCluster(
            directory, record=record, readonly=readonly, command=command_line()
        )
    app = PaxosApp(cluster, timeline=AttachedTimeline(cluster), **appearance)
    code = app.run_on_terminal(mouse=not no_mouse)
    if reminder := left_down_text(cluster):
        with contextlib.suppress(OSError):  # the terminal may be gone
            click.echo(f"paxos-tui: {reminder}", err=True)
    sys.exit(code)


@cli.command()
@click.option("--json", "as_json", is_flag=True, help="Print a JSON list.")
def scenarios(as_json: bool) -> None:
    """List the scenarios, which show why each rule matters."""
    from paxos_tui.commands.reports.scenarios import list_scenarios  # noqa: PLC0415 - as above

    list_scenarios(as_json=as_json)


@cli.command()
@click.argument("name", metavar="ID|FILE", default="")
@click.option("--headless", is_flag=True, help="Print it as text, without a console.")
@click.option("--wrong", is_flag=True, help="Play it under its wrong rule.")
@click.option("--all", "every", is_flag=True, help="With --headless: play every scenario.")
@click.option("--ladder", is_flag=True, help="Print its messages and narration as text.")
@click.option("--mermaid", is_flag=True, help="Print them as a Mermaid sequence diagram.")
@record_option("Record it to this file.")
@console_options
def play(
    name: str,
    headless: bool,
    wrong: bool,
    every: bool,
    ladder: bool,
    mermaid: bool,
    record: Path | None,
    theme: str,
    no_mouse: bool,
    plain: bool,
) -> None:
    """Play a built-in scenario, such as S04, or your own file.

    It opens in the console: > goes to the next line of the story, space plays, R switches to the
    wrong rule, i describes the scenario. "paxos-tui help scenarios" defines the format of a file.

    With --headless, --ladder or --mermaid, the exit code is 0 if everything went as expected, and 1
    if not. It is 2 if there is no such scenario or its file has a mistake.
    """
    from paxos_engine.scenarios import ScenarioError  # noqa: PLC0415 - as above
    from paxos_tui.commands.reports.scenarios import (  # noqa: PLC0415 - as above
        find_scenario,
        play_all,
        play_one,
        run_and_record,
    )

    if headless + ladder + mermaid > 1:
        fail("choose one of --headless, --ladder and --mermaid")
    if every and not headless:
        fail("--all plays without a console: add --headless")
    if every and (name or wrong or record):
        fail("--all plays every scenario under both rules: leave out ID, --wrong and --record")
    if not (every or name):
        fail("which scenario? give an id, a file, or --all; paxos-tui scenarios lists them")
    try:
        if every:
            sys.exit(0 if play_all() else 1)
        scenario = find_scenario(name)
        if wrong and not scenario.wrong_rule:
            fail(f"{scenario.id} has no wrong rule: leave out --wrong")
        if headless:
            sys.exit(0 if play_one(scenario, wrong, record) else 1)
        if ladder or mermaid:
            from paxos_tui.commands.reports.ladder import show_scenario  # noqa: PLC0415 - as above

            sys.exit(show_scenario(run_and_record(scenario, wrong, record), mermaid, plain))
        require_terminal(f"paxos-tui play {name} --headless")
        performance = run_and_record(scenario, wrong, record)
    except (ScenarioError, RecorderError) as error:
        fail(str(error))
    from paxos_tui.console.app import PaxosApp  # noqa: PLC0415 - as above
    from paxos_tui.timeline.story import NarratedScenario  # noqa: PLC0415 - as above
    from paxos_tui.timeline.timeline import ScenarioTimeline  # noqa: PLC0415 - as above

    app = PaxosApp(
        timeline=ScenarioTimeline(NarratedScenario(performance)), **appearance_options(theme, plain)
    )
    sys.exit(app.run_on_terminal(mouse=not no_mouse))


@cli.command()
@click.option("--single", is_flag=True, help="The textbook case: one instance, two proposers.")
@click.option("--acceptors", default=3, show_default=True, help="Number of acceptors.")
@click.option("--leaders", default=2, show_default=True, help="Number of leaders.")
@rule_option("Start under this wrong rule, such as own-value.")
@console_options
def lab(
    single: bool, acceptors: int, leaders: int, rule: str, theme: str, no_mouse: bool, plain: bool
) -> None:
    """Stop time, and decide what happens to each message.

    First keys: . delivers the selected message and > its whole row, l and L lose them, p fails the
    primary, T lets another leader take over, space runs on, backspace undoes, ? lists all keys.

    In a running cluster, a recording or a scenario, O opens the lab at the cursor.
    """
    require_terminal("paxos_engine.Lab in Python; see paxos-tui help lab")
    from paxos_engine.lab import Lab, LabError  # noqa: PLC0415 - as above
    from paxos_tui.console.app import PaxosApp  # noqa: PLC0415 - as above
    from paxos_tui.timeline.lab import LabTimeline, welcome  # noqa: PLC0415 - as above

    start = Lab.single if single else Lab
    try:
        timeline = LabTimeline(start(rule, acceptors=acceptors, leaders=leaders))
    except LabError as error:
        fail(str(error))
    timeline.remark = welcome(timeline.lab)
    app = PaxosApp(timeline=timeline, **appearance_options(theme, plain))
    sys.exit(app.run_on_terminal(mouse=not no_mouse))


@cli.command()
@click.argument("names", metavar="[DIR] [LESSON]", nargs=-1)
@click.option("--list", "listing", is_flag=True, help="Print the lessons and your progress.")
@click.option("--json", "as_json", is_flag=True, help="With --list: print a JSON list.")
@click.option("--check", "checking", is_flag=True, help="Verify the lessons, without a console.")
@console_options
def learn(
    names: tuple[str, ...],
    listing: bool,
    as_json: bool,
    checking: bool,
    theme: str,
    no_mouse: bool,
    plain: bool,
) -> None:
    """Learn Paxos in half an hour, by solving puzzles.

    The course continues where you left it. LESSON is a number or an id. DIR is a folder of your own
    lessons: see "paxos-tui help lessons".

    With --check, the exit code is 1 if a lesson does not work, and 2 if a file is invalid.
    """
    from paxos_tui.commands.reports.learn import check_lessons, list_lessons, select  # noqa: PLC0415 - as above

    if listing and checking:
        fail("choose one of --list and --check")
    if as_json and not listing:
        fail("--json needs --list")
    course, lesson = select(names, tolerant=checking)
    lessons = course.lessons if lesson is None else (lesson,)
    if checking:
        sys.exit(check_lessons(course, lessons))
    if listing:
        list_lessons(course, lessons, as_json=as_json)
        return
    require_terminal("paxos-tui learn --list")
    from paxos_tui.console.app import PaxosApp  # noqa: PLC0415 - as above
    from paxos_tui.course.progress import CourseProgress  # noqa: PLC0415 - as above
    from paxos_tui.course.session import LessonSession  # noqa: PLC0415 - as above

    progress = CourseProgress(course)
    session = LessonSession(course, lesson or progress.first_unfinished(), progress)
    app = PaxosApp(timeline=session.timeline, **appearance_options(theme, plain))
    sys.exit(app.run_on_terminal(mouse=not no_mouse))


@cli.command()
@campaign_options
@exhaustive_options
def explore(
    exhaustive: bool, acceptors: int | None, phase1: int, phase2: int, **options: Any
) -> None:
    """Search for bugs in simulated runs with random faults.

    Every invariant is checked, and the same seed always gives the same run. Failing runs are shrunk
    and saved as recordings, with the command that repeats them.

    With --exhaustive, visit every state of a small cluster instead, and print a shortest path to a
    violation. --leaders, --rounds, --mode, --crashes and --max-states apply only to this search.

    The exit code is 0 if every run was safe and completed, 1 if one failed, 2 if the runs could
    not be played, and 130 after Ctrl-C. It is 3 if an exhaustive search is incomplete, also after
    Ctrl-C.
    """
    search_options = {name: options.pop(name) for name in EXHAUSTIVE_OPTIONS}
    _refuse_inapplicable(exhaustive)
    if (phase1 or phase2) and not (acceptors or exhaustive):
        fail(f"{'--phase1' if phase1 else '--phase2'} needs --acceptors, which otherwise varies")
    quorums = make_config(acceptors=acceptors or 3, phase1=phase1, phase2=phase2).shape.quorums
    if exhaustive:
        from paxos_tui.commands.reports.exhaustive import exhaustive_command  # noqa: PLC0415 - as above

        both = {name: options[name] for name in SHARED_OPTIONS}
        sys.exit(
            exhaustive_command(**search_options, **both, quorums=quorums, command=command_line())
        )
    from paxos_tui.commands.reports.explore import explore_command  # noqa: PLC0415 - as above

    sys.exit(explore_command(**options, quorums=quorums if acceptors else None))


def _refuse_inapplicable(exhaustive: bool) -> None:
    """Exit with an error if an option does not apply to the selected kind of search."""
    context = click.get_current_context()
    for parameter in context.command.params:
        name = parameter.name or ""
        given = context.get_parameter_source(name) is click.core.ParameterSource.COMMANDLINE
        if (
            given
            and name not in (*SHARED_OPTIONS, "exhaustive", "acceptors", "phase1", "phase2")
            and (name in EXHAUSTIVE_OPTIONS) != exhaustive
        ):
            wrong = "cannot be used with" if exhaustive else "needs"
            fail(f"{parameter.opts[0]} {wrong} --exhaustive")


def make_config(**options: Any) -> ClusterConfig:
    """Build a `ClusterConfig` from the options, or exit with a one-line error."""
    try:
        return ClusterConfig(command=command_line(), **options)
    except ConfigError as error:
        fail(with_flag_name(error, click.get_current_context().command))


def make_cluster(config: ClusterConfig) -> Cluster:
    """Create the cluster, or exit with a one-line error."""
    from paxos_engine import Cluster, PortInUse  # noqa: PLC0415 - as above

    try:
        return Cluster(config)
    except (PortInUse, RecorderError, StorageError) as error:
        fail(str(error))
    except OSError as error:
        fail(f"the cluster cannot start: {error.strerror or error}")


def command_line() -> str:
    """Return the full command line, for the header of a trace."""
    return str(click.get_current_context().find_root().obj or "")


@contextlib.contextmanager
def stopping(cluster: Cluster) -> Iterator[None]:
    """Stop the cluster when the context exits, also on Ctrl-C, SIGTERM or SIGHUP."""
    with handle_signals(lambda number: sys.exit(128 + number), signal.SIGTERM, signal.SIGHUP):
        try:
            yield
        finally:
            cluster.stop()


def fail(text: str) -> NoReturn:
    """Print `text` to standard error and exit with code 2."""
    with contextlib.suppress(OSError):  # if stderr is closed, the exit code must suffice
        click.echo(f"paxos-tui: {text}", err=True)
    sys.exit(2)


def main() -> None:
    """Run the command line, reporting usage errors in one line without a traceback."""
    typed = shlex.join(["paxos-tui", *sys.argv[1:]])
    relax_collector()  # whatever the command is: this process runs, plays or checks a cluster
    try:
        # Outside standalone mode, click returns the code of an Exit instead of raising it.
        if code := cli.main(prog_name="paxos-tui", standalone_mode=False, obj=typed):
            sys.exit(code)
    except click.ClickException as error:
        fail(simplify_message(error.format_message()))
    except (click.Abort, KeyboardInterrupt):
        click.echo("paxos-tui: stopped", err=True)
        sys.exit(130)
