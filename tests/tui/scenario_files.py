"""Writes scenario files, as a user would."""

from pathlib import Path


def write_scenario(tmp_path: Path, history: str) -> str:
    """Write a scenario of a user's own; return its path."""
    file = tmp_path / "mine.toml"
    file.write_text(
        'id = "mine"\ntitle = "Mine"\nquestion = "Does it work?"\nanswer = "It does."\n'
        '[start]\nprimary = "L1"\n[[step]]\nsay = "X is submitted."\ndo = "submit X at L1"\n'
        f'[expect.right]\nhistory = ["{history}"]\n'
    )
    return str(file)
