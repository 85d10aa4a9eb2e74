"""Loads a variant of the protocol from a Python file.

This runs the user's code, so only an explicit request may lead here: never a name that was read
from a recording, a scenario or a link.
"""

import hashlib
import sys
from dataclasses import fields
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import module_from_spec
from pathlib import Path
from types import ModuleType

from paxos_engine.roles.assembly.config import RIGHT, ProtocolConfig, Rules
from paxos_engine.roles.assembly.constants import note_constants
from paxos_engine.roles.assembly.rule_set import RuleSet, is_variant_name
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.simulation.variant_errors import VariantError, describe_error


def load_variant(file: Path | str) -> RuleSet:
    """Run a Python file, and return its `RULES`, named after the file.

    Raises:
        VariantError: the file does not load, or its rules cannot be judged.
    """
    path = Path(file).expanduser().absolute()
    if not (is_variant_name(path.name) and path.name.isprintable()):
        raise VariantError(f"{path.name!r} is no name for a variant, such as variant.py")
    try:
        if path.exists() and not path.is_file():
            raise VariantError(f"{file} is not a regular file")
        source = path.read_bytes()
    except OSError as error:
        raise VariantError(f"cannot read {file}: {error.strerror or error}") from error
    module = _run_module(path, source)
    variant = _variant_of(module, path)
    _make_roles(variant)
    summary, _, _ = (module.__doc__ or "").strip().partition("\n")
    return RuleSet(
        variant.name, summary.removesuffix(".") or f"changes {changes_of(variant)}", variant
    )


def _run_module(path: Path, source: bytes) -> ModuleType:
    """Return the module of a file, under a name that is the same in every process.

    Pickle finds classes by that name. The file's own could be taken, or be no identifier.
    """
    name = f"paxos_variant_{hashlib.sha256(bytes(path) + source).hexdigest()[:16]}"
    if name in sys.modules:
        return sys.modules[name]
    if str(path.parent) not in sys.path:
        sys.path.append(str(path.parent))  # last, so that its neighbours hide no other module
    module = module_from_spec(ModuleSpec(name, SourceFileLoader(name, str(path))))
    module.__file__ = str(path)
    sys.modules[name] = module
    try:
        exec(compile(source, path, "exec", dont_inherit=True), vars(module))
        note_constants(module)
    except (Exception, SystemExit) as error:
        del sys.modules[name]
        raise VariantError(_describe_load_error(path, source, error)) from error
    return module


def _describe_load_error(path: Path, source: bytes, error: BaseException) -> str:
    if b"\0" in source:
        return f"{path.name} is not text in UTF-8: save it in that encoding"
    if isinstance(error, SyntaxError) and error.filename:
        place = f"{Path(error.filename).name}:{error.lineno or 1}"
        return f"{place}: {type(error).__name__}: {error.msg}"
    return describe_error(Variant(name=path.name, path=str(path)), error)


def _variant_of(module: ModuleType, path: Path) -> Variant:
    rules = getattr(module, "RULES", None)
    if not isinstance(rules, Rules):
        raise VariantError(
            f"{path.name} must set RULES, as in: RULES = replace(RIGHT, leader_protocol=MyClass)"
        )
    if rules.machine is not RIGHT.machine:
        raise VariantError(
            f"{path.name} cannot be judged: it replaces the state machine, but the simulated"
            " clients know only the commands and answers of the key-value store"
        )
    classes = {field.name: getattr(rules, field.name) for field in fields(Rules)}
    for name, given in classes.items():
        if not (isinstance(given, type) and issubclass(given, getattr(RIGHT, name))):
            raise VariantError(f"{path.name}: RULES.{name} must be a subclass of RIGHT.{name}")
        if given is not getattr(RIGHT, name) and not overridden(given, getattr(RIGHT, name)):
            added = [method for method in vars(given) if not method.startswith("__")]
            hint = f": is {' or '.join(added)} misspelt?" if added else ""
            raise VariantError(
                f"{path.name}: {given.__name__} overrides nothing of RIGHT.{name}{hint}"
            )
    return Variant(**classes, name=path.name, path=str(path))


def _make_roles(variant: Variant) -> None:
    """Raise `VariantError` now if a constructor fails, which no driver expects."""
    config = ProtocolConfig(rules=variant)
    try:
        for name in ("L1", "A1", "C1"):
            config.make(name, 1)
        variant.acceptor_protocol(1)
        variant.recall()
    except Exception as error:
        raise VariantError(describe_error(variant, error)) from error


def module_of(variant: Variant) -> ModuleType:
    """Return the module of the variant's file, which runs again only if it has changed."""
    path = Path(variant.path)
    return _run_module(path, path.read_bytes())


def own_classes(variant: Rules) -> list[type]:
    """Return the classes that a variant adds to the built-in ones, including their bases."""
    return [
        kind
        for field in fields(Rules)
        for kind in getattr(variant, field.name).__mro__
        if kind not in getattr(RIGHT, field.name).__mro__
    ]


def source_files(variant: Variant) -> set[str]:
    """Return the paths of the variant's file, and of those from which it imports its classes."""
    modules = [sys.modules.get(kind.__module__) for kind in own_classes(variant)]
    files = [str(getattr(module, "__file__", "")) for module in modules]
    return {
        variant.path,
        *(file for file in files if file.endswith(".py") and Path(file).is_file()),
    }


def changes_of(variant: Rules) -> str:
    """Name the methods that a variant overrides."""
    changes = [
        f"{field.name}.{method}"
        for field in fields(Rules)
        for method in overridden(getattr(variant, field.name), getattr(RIGHT, field.name))
    ]
    return ", ".join(changes) or "nothing"


def overridden(given: type, base: type) -> list[str]:
    """Return the methods and constants of `base` that its subclass replaces."""
    names = (name for kind in given.__mro__ if kind not in base.__mro__ for name in vars(kind))
    ordinary = (name for name in names if name == "__init__" or not name.startswith("__"))
    return [name for name in dict.fromkeys(ordinary) if hasattr(base, name)]
