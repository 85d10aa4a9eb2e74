"""A stylesheet that restyles only the widgets whose matching rules have changed."""

from collections.abc import Iterable
from typing import Any
from weakref import WeakKeyDictionary

from textual.css.match import _check_selectors
from textual.css.model import RuleSet, Selector, SelectorType
from textual.css.stylesheet import Stylesheet
from textual.dom import DOMNode
from textual.widget import Widget

Matches = tuple[list[RuleSet], list[bool]]
"""The rules that may apply to a widget by its names, and whether each of their selectors does."""


class _Candidates:
    """The rules that may apply to a widget, and the selectors to check, each with its classes."""

    def __init__(self, rules: list[RuleSet]) -> None:
        self.rules = rules
        selectors = (selector_set.selectors for rule in rules for selector_set in rule.selector_set)
        self.selectors = [(it, _classes_in(it)) for it in selectors if _can_change(it)]


def _can_change(selectors: list[Selector]) -> bool:
    """Return whether a match can begin or end. A widget keeps its type, its id and its parents."""
    return any(it.type is SelectorType.CLASS or it.pseudo_classes for it in selectors)


def _classes_in(selectors: list[Selector]) -> set[str]:
    return {selector.name for selector in selectors if selector.type is SelectorType.CLASS}


class IncrementalStylesheet(Stylesheet):
    """Skips a widget if the same rules match as before.

    When a class of the screen changes, Textual's own sets every style of every widget again.
    """

    def __init__(self, *, variables: dict[str, str] | None = None) -> None:
        super().__init__(variables=variables)
        self._cached_for: dict[str, list[RuleSet]] | None = None
        self._candidates: dict[frozenset[str], _Candidates] = {}
        self._applied: WeakKeyDictionary[DOMNode, Matches] = WeakKeyDictionary()
        self._restyled: set[DOMNode | None] = set()  # in the current update, with descendants

    def update_nodes(self, nodes: Iterable[DOMNode], animate: bool = False) -> None:
        """Restyle those of `nodes` that need it; parents come before their children."""
        super().update_nodes(nodes, animate)
        self._restyled.clear()

    def apply(self, node: DOMNode, **options: Any) -> None:
        """Apply the rules to `node`, unless it has them already."""
        if not isinstance(node, Widget):
            super().apply(node, **options)
            return
        matches = self._matches(node)
        before = self._applied.get(node)
        self._applied[node] = matches
        if matches != before:
            super().apply(node, **options)
            if before is not None:
                self._restyled.add(node)
            return
        if node.parent in self._restyled:
            self._restyled.add(node)
            node.notify_style_update()  # it inherits colours
        self._process_component_classes(node)  # the part of `apply` that must not be skipped

    def _matches(self, node: DOMNode) -> Matches:
        rules_map = self.rules_map
        if rules_map is not self._cached_for:  # the theme has changed, or rules were added
            self._cached_for = rules_map
            self._candidates.clear()
        # The keys by which Textual's `apply` looks rules up; no public property has them all.
        names = frozenset(rules_map.keys() & node._selector_names)
        candidates = self._candidates.get(names)
        if candidates is None:
            found = (rule for name in sorted(names) for rule in rules_map[name])
            candidates = _Candidates(list(dict.fromkeys(found)))
            self._candidates[names] = candidates
        path = node.css_path_nodes
        classes = {name for node in path for name in node.classes}
        # The public `match` only says whether any selector matches, but each has its specificity.
        return candidates.rules, [
            needed <= classes and _check_selectors(selectors, path)
            for selectors, needed in candidates.selectors
        ]
