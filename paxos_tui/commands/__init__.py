"""The headless subcommands, and the options of all commands."""
