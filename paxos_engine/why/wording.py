"""Selects the sentence templates and definitions that are true for a run."""

import re
from string import Template
from typing import NamedTuple

from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.glossary import GLOSSARY
from paxos_engine.why.sentences import (
    SENTENCES,
    breaches,
    foreign,
    textbook,
    user_code,
    variant,
    wrong_rule,
)


class Wording(NamedTuple):
    """What the words of an explanation have to allow for.

    Args:
        is_textbook: the run has one instance, and no clients, elections or clock.
        has_wrong_rule: the run is known to depart from the right rules, so nothing is guaranteed.
        has_user_code: the nodes run the user's own Paxos, which may be right or wrong.
        has_variant: the nodes run the user's variant, which may be right or wrong, too.
        is_foreign: the trace is the log of another program.
        is_typed: the store's commands read as they are typed, and not as they are stored.
    """

    is_textbook: bool = False
    has_wrong_rule: bool = False
    has_user_code: bool = False
    has_variant: bool = False
    is_foreign: bool = False
    is_typed: bool = False

    def template(self, kind: str) -> str:
        """Return the template of a kind of sentence."""
        tables = (
            (user_code.SENTENCES, self.has_user_code),
            (foreign.REWORDED, self.is_foreign),
            (foreign.HARMLESS, self.is_foreign and self.has_variant),
            (variant.TEXTBOOK, self.has_variant and self.is_textbook),
            (variant.SENTENCES, self.has_variant),
            (textbook.UNDER_A_WRONG_RULE, self.is_textbook and self.has_wrong_rule),
            (wrong_rule.SENTENCES, self.has_wrong_rule),
            (textbook.SENTENCES, self.is_textbook),
        )
        found = next((t[kind] for t, applies in tables if applies and kind in t), SENTENCES[kind])
        found = self._with_terms("${verdict}" + found if kind in breaches.SENTENCES else found)
        return re.sub(r"\[(.*?)\]", "" if self.is_textbook else r"\1", found)

    def calls_wrong(self, kind: str) -> bool:
        """Return whether a kind of sentence calls a step wrong."""
        return kind in breaches.SENTENCES and not self._may_be_right

    def fits(self, text: str) -> bool:
        """Return whether a line of a legend speaks only of things that the run has."""
        return not (self.is_textbook and textbook.ABSENT.search(text))

    def definition(self, term: str) -> str:
        """Return the definition of a term in `GLOSSARY`; empty if the run has no such thing."""
        if self.is_textbook and term in textbook.GLOSSARY:
            return textbook.GLOSSARY[term]
        if self.has_wrong_rule and term in wrong_rule.GLOSSARY:
            return self._with_terms(wrong_rule.GLOSSARY[term])
        return GLOSSARY[term]

    @property
    def _may_be_right(self) -> bool:
        return self.has_user_code or self.has_variant

    def _with_terms(self, text: str) -> str:
        return Template(text).substitute((user_code if self._may_be_right else wrong_rule).TERMS)


def departs_from_rules(view: ClusterView) -> bool:
    """Return whether the trace shows that a premise of safety does not hold."""
    if view.header is not None and sum(view.header.quorum) <= len(view.acceptors):
        return True  # two quorums need not meet
    if view.header is not None and view.header.variant_file:
        return True
    is_broken = view.violation is not None or bool(view.matrix.coverage.disputed)
    return is_broken or view.has_wrong_rule or view.incidents.has_unsafe_restart
