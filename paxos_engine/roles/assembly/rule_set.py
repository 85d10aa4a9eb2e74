"""`RuleSet`: the rules in force, which are the right ones, a wrong rule, or a user's own."""

from typing import Final, NamedTuple

from paxos_engine.roles.assembly.config import RIGHT, Rules

USER_CODE: Final = "your-code"
"""The name by which a saved branch asks for the user's code. It never says where the code is."""


def is_variant_name(name: str) -> bool:
    """Return whether the name of a rule is that of a Python file."""
    return name.lower().endswith(".py")


class RuleSet(NamedTuple):
    """A set of rules to play under.

    Args:
        name: empty for the right rules; else that of a wrong rule or a variant, or `USER_CODE`.
        description: what the nodes do under it.
        classes: the classes that implement it.
    """

    name: str = ""
    description: str = "Paxos as it should be"
    classes: Rules = RIGHT

    @property
    def is_user_code(self) -> bool:
        """Whether the nodes run the user's own Paxos, which may be right or wrong."""
        return self.name == USER_CODE

    @property
    def is_variant(self) -> bool:
        """Whether the nodes run the user's variant of our classes, which may be right or wrong."""
        return is_variant_name(self.name)

    @property
    def is_wrong(self) -> bool:
        """Whether a wrong rule is in force."""
        return bool(self.name) and not (self.is_user_code or self.is_variant)

    @property
    def label(self) -> str:
        """The rules in a few words."""
        if self.is_wrong:
            return f"wrong rule {self.name}"
        if self.is_variant:
            return f"variant {self.name}"
        return "your code" if self.name else "right rules"


RIGHT_RULES: Final = RuleSet()

SOME_WRONG_RULE: Final = RuleSet("unknown", "a rule that departs from the right ones")
"""Stands for a wrong rule of which only the effect is known."""
