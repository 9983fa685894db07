"""Runs the file of a model and the modules beside it, and describes the result."""

from __future__ import annotations

import builtins
import os
import sys
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import decode_source
from itertools import islice
from types import ModuleType

from . import _caches, _environment, _history, _order, _probes, _purity
from ._codes import register
from ._compiled import NEW_FRAME, Compiled
from ._context import context, only_while_loading, refuse
from ._counters import counters
from ._declare import declared
from ._frames import new_frame, plans
from ._inputs import Inputs
from ._labels import declarations
from ._lazy import LazyImports
from ._mentions import global_names, instructions, mentions
from ._mistakes import mistakes, raise_mistake, unsuppressed
from ._nodes import Durable, prepare
from ._properties import conditions
from ._revision import revision
from ._rewrite import compile_model
from ._tasks.calls import note_use, watched
from ._values import note_constants

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def _next(items: Any) -> tuple[Any, ...]:
    """The next item in a tuple, which is empty at the end."""
    for item in items:
        return (item,)
    return ()


_BUILTINS = {
    **vars(builtins),
    "frozenset": _order.FrozenSet,
    "hash": _purity.model_hash,
    "id": _purity.model_id,
    "set": _order.Set,
    "sorted": _order.model_sorted,
    "_quorate_for_sorting": _order.for_sorting,
    NEW_FRAME: new_frame,
    "_quorate_is": isinstance,
    "_quorate_iter": iter,
    "_quorate_mistakes": mistakes,
    "_quorate_next": _next,
    "_quorate_raise_mistake": raise_mistake,
    "_quorate_unsuppressed": unsuppressed,
    "_quorate_used": note_use,
    "_quorate_watched": watched,
    "_quorate_ordered": _order.ordered,
    _probes.PROBE: _probes.reached.add,
}


def _read(path: str) -> str:
    """Decodes a source as Python does: by its `coding` line or its byte order mark, and with any ends of lines."""
    with open(path, "rb") as file:
        data = file.read()
    try:
        return decode_source(data)
    except (SyntaxError, UnicodeDecodeError) as error:
        cause = error if isinstance(error, UnicodeDecodeError) else error.__context__
        if not isinstance(cause, UnicodeDecodeError):
            raise SyntaxError(str(error), (path, 1, 1, None)) from None
        line = data.count(b"\n", 0, max(0, data.find(cause.object)) + cause.start) + 1
        advice = "save the file as UTF-8, or name its encoding in the first line: `# coding: latin-1`"
        raise SyntaxError(f"this is not {cause.encoding}; {advice}", (path, line, 1, None)) from None


def _buffered(role: Any) -> list[str]:
    return [name for name, first in role._fields.items() if type(first) is Durable and first.is_buffered]


def run_module(compiled: Compiled, scope: dict[str, Any]) -> None:
    """Runs a module of the model, or one of the library that has coroutines."""
    scope["__builtins__"] = _BUILTINS
    code = compiled.link()
    register(code, scope)
    if code.co_filename in context.files:
        mentions.globals[code.co_filename] = global_names(code)
    exec(code, scope)


def _callers() -> list[str]:
    """The roles that may await other nodes."""
    spawns = mentions.uses("spawn")
    if not (mentions.awaits_calls or spawns):
        return []
    owners = {name for plan in plans if plan.path in context.files for name in plan.name.split(".")}

    def has_tasks(role: Any) -> bool:
        """A coroutine may be outside of its class."""
        return any(it.__name__ in owners for it in mentions.globals_of(role))

    roles = {node._role_name: node._role for node in context.nodes if not node._role._is_store}
    return [name for name, role in roles.items() if spawns or has_tasks(role)]


class Loader:
    """Imports the modules in the folder of the model. Other modules are libraries, and stay as they are."""

    def __init__(self, path: str, texts: dict[str, str]) -> None:
        self._path, self._folder = path, os.path.dirname(path)
        self._given = texts
        self._packages: set[str] = set()
        self.texts: dict[str, str] = {}
        """The sources that have run, by their path from the folder."""
        self.modules: list[dict[str, Any]] = []
        self.inputs: list[str] = []
        """The paths of all files that the model has read or imported."""

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        package = name.partition(".")[0]
        if path is not None and package not in self._packages:
            return None
        spec = PathFinder.find_spec(name, path or [self._folder])
        if spec is not None:
            self._packages.add(package)
        if spec is None or not (spec.origin or "").endswith(".py"):
            return None
        spec.loader = self  # type: ignore[assignment]
        return spec

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: Any) -> None:
        only_while_loading(f"the import of `{module.__name__}`")
        path = module.__file__
        context.files[path] = name = os.path.relpath(path, self._folder)
        if name in self._given:
            self.texts[name] = self._given[name]
        else:
            self.texts[name] = _read(path)
        self.modules.append(vars(module))
        mentions.scopes[path] = vars(module)
        run_module(compile_model(self.texts[name], path), vars(module))

    def load(self) -> tuple[dict[str, Any], _purity.Globals]:
        """Runs the model. Returns its description, and its global values."""
        _purity.guard_sources()
        _caches.guard_caches()
        sys.path.insert(0, self._folder)
        sys.meta_path.insert(sys.meta_path.index(PathFinder), self)
        known = set(sys.modules)
        sys.modules["__model__"] = model = ModuleType("__model__")
        model.__file__ = self._path
        with Inputs(_BUILTINS) as inputs:
            lazy_imports = LazyImports(self.modules)
            self.exec_module(model)
            lazy_imports.complete()
        self.inputs = inputs.paths()
        if not context.nodes:
            refuse("the model has no nodes; add some with `Role.one()` or `Role.many(count)`")
        # The first pass finds the classes that first values may have, and the second sees what `prepare` has added.
        _purity.Globals(self.modules)
        note_constants(list(mentions.scopes.values()))
        roles = list(dict.fromkeys(ref._role for ref in context.nodes))
        for kind in (*roles, *_history.kinds.values()):
            prepare(kind)
        title, _, about = (model.__doc__ or "").strip().partition("\n")
        described = [(it.kind, it.describe()) for it in conditions.values() if not it.is_part]
        members = iter(context.nodes)
        for card in declared["roles"]:
            for role in {ref._role for ref in islice(members, card["count"])}:
                card.update(declarations(role), buffered=sorted(_buffered(role)), counters=counters(role))
                card["ignores_ticks"] = not _environment.counts_ticks(role)
                if role._is_store:
                    card.update(countdown=role._countdown(), expires_on_access=role._expires_on_access)
        description = {
            **declared,
            **_environment.describe(_callers()),
            **{key: kind._first for key, kind in _history.kinds.items()},
            "title": title.rstrip("."),
            "about": " ".join(about.split()),
            "properties": _history.linearizability + [card for kind, card in described if kind != "assumption"],
            "assumptions": [card for kind, card in described if kind == "assumption"],
            "reports_reads": True,
            "revision": revision(self.modules, sorted(set(sys.modules) - known)),
        }
        instructions.cache_clear()
        return description, _purity.Globals(self.modules, [*self.modules, _caches.loaded_results])
