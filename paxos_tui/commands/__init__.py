"""The commands of `paxos-tui`: one module each, with a click command of the same name.

To add one, write its module and list it in `LAZY_COMMANDS` of `paxos_tui/cli.py`. `--help` imports
every module here, so slow imports belong inside the functions.
"""
