"""Options that are given more than once. Click alone would silently keep the last."""

from collections import defaultdict
from collections.abc import Iterable, Sequence

import click


def merge_lists(lists: Iterable[str]) -> tuple[str, ...]:
    """Return the distinct items of lists such as `A1,A2` or `A1 A2`, in order."""
    return tuple(dict.fromkeys(" ".join(lists).replace(",", " ").split()))


def check_repeats(context: click.Context, arguments: Sequence[str]) -> None:
    """Warn of each setting that a later one overrides, as may happen behind a shell alias.

    It is no error, because existing scripts may rely on the last value winning.
    """
    _, _, parameters = context.command.make_parser(context).parse_args(list(arguments))
    uses: dict[str | None, list[click.Option]] = defaultdict(list)
    for parameter in parameters:
        if isinstance(parameter, click.Option) and not parameter.multiple:
            uses[parameter.name].append(parameter)
    for options in uses.values():
        flags = merge_lists(
            flag for option in options for flag in (option.opts[0], *option.secondary_opts)
        )
        if len(options) == 1 or (options[0].is_flag and len(flags) == 1):
            continue
        problem = f"{' or '.join(flags)} is given {len(options)} times"
        click.echo(f"paxos-tui: {problem}; the last one counts", err=True)
