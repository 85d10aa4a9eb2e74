"""A stylesheet that restyles only the widgets whose matching rules have changed."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any
from weakref import WeakKeyDictionary

from textual.css.match import _check_selectors
from textual.css.model import RuleSet, SelectorSet
from textual.css.stylesheet import Stylesheet
from textual.dom import DOMNode
from textual.widget import Widget

Matches = tuple[frozenset[str], tuple[bool, ...]]
"""A widget's names in selectors, and whether each selector that ends in one of them matches."""


class IncrementalStylesheet(Stylesheet):
    """Skips a widget if the same rules match as before, for it and for its ancestors.

    When a class of the screen changes, Textual's own sets every style of every widget again.
    """

    def __init__(self, *, variables: dict[str, str] | None = None) -> None:
        super().__init__(variables=variables)
        self._cached_for: dict[str, list[RuleSet]] | None = None
        self._selectors: dict[frozenset[str], list[SelectorSet]] = {}
        self._applied: WeakKeyDictionary[DOMNode, Matches] = WeakKeyDictionary()

    def apply(self, node: DOMNode, **options: Any) -> None:
        """Apply the rules to `node`, and remember which have matched."""
        if isinstance(node, Widget):
            matches = self._matches(node)
            self._applied[node] = matches
        super().apply(node, **options)

    def update_nodes(self, nodes: Iterable[DOMNode], animate: bool = False) -> None:
        """Restyle those of `nodes` that need it; parents come before their children."""
        changed: dict[Any, None] = {}
        for node in nodes:
            if node.parent in changed or self._matches(node) != self._applied.get(node):
                changed[node] = None
                continue
            self._process_component_classes(node)
            if isinstance(node, Widget) and any(node.scrollbars_enabled):
                changed[node] = None  # its scroll bars are no children, but have rules too
        super().update_nodes(changed, animate)

    def _matches(self, node: DOMNode) -> Matches:
        rules_map = self.rules_map
        if rules_map is not self._cached_for:  # the theme has changed, or rules were added
            self._cached_for = rules_map
            self._selectors.clear()
            self._applied.clear()
        names = frozenset(rules_map.keys() & node._selector_names)  # noqa: SLF001
        if names not in self._selectors:
            rules = {rule for name in names for rule in rules_map[name]}
            self._selectors[names] = [each for rule in rules for each in rule.selector_set]
        path = node.css_path_nodes
        return names, tuple(_check_selectors(s.selectors, path) for s in self._selectors[names])
