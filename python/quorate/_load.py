"""Runs the file of a model and the modules beside it, and describes the result."""

from __future__ import annotations

import builtins
import json
import os
import sys
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType
from zlib import crc32

from . import _history, _order, _purity, _tasks
from ._context import context, only_while_loading, refuse
from ._declare import declared
from ._nodes import Durable, prepare
from ._properties import conditions
from ._rewrite import compile_model

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_BUILTINS = {
    **vars(builtins),
    "frozenset": _order.FrozenSet,
    "hash": _purity.model_hash,
    "id": _purity.model_id,
    "set": _order.Set,
    "sorted": _order.model_sorted,
    "_quorate_async": _tasks.resumable,
    "_quorate_enter": _tasks.enter,
    "_quorate_locals": locals,
    "_quorate_ordered": _order.ordered,
}


class Loader:
    """Imports the modules in the folder of the model. Other modules are libraries, and stay as they are."""

    def __init__(self, path: str, texts: dict[str, str]) -> None:
        self._path, self._folder = path, os.path.dirname(path)
        self._given = texts
        self._packages: set[str] = set()
        self.texts: dict[str, str] = {}
        """The sources that have run, by their path from the folder."""
        self._modules: list[dict[str, Any]] = []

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
            with open(path, encoding="utf-8-sig") as file:
                self.texts[name] = file.read()
        self._modules.append(vars(module))
        vars(module)["__builtins__"] = _BUILTINS
        exec(compile_model(self.texts[name], path), vars(module))

    def load(self) -> tuple[dict[str, Any], _purity.Globals]:
        """Runs the model. Returns its description, and its global values."""
        _purity.guard_sources()
        sys.path.insert(0, self._folder)
        sys.meta_path.insert(sys.meta_path.index(PathFinder), self)
        known = set(sys.modules)
        sys.modules["__model__"] = model = ModuleType("__model__")
        model.__file__ = self._path
        self.exec_module(model)
        if not context.nodes:
            refuse("the model has no nodes; add some with `Role.one()` or `Role.many(count)`")
        # The first pass finds the classes that first values may have, and the second sees what `prepare` has added.
        _purity.Globals(self._modules)
        roles = list(dict.fromkeys(ref._role for ref in context.nodes))
        for kind in (*roles, *_history.kinds.values()):
            prepare(kind)
        title, _, about = (model.__doc__ or "").strip().partition("\n")
        described = [(it.kind, it.describe()) for it in conditions.values() if it.kind != "when"]
        fields = [field for role in roles for field in role._fields.items()]
        description = {
            **declared,
            **{key: kind._first for key, kind in _history.kinds.items()},
            "title": title.rstrip("."),
            "about": " ".join(about.split()),
            "properties": _history.linearizability + [card for kind, card in described if kind != "assumption"],
            "assumptions": [card for kind, card in described if kind == "assumption"],
            "buffered": sorted({name for name, first in fields if type(first) is Durable and first.is_buffered}),
            "revision": self._revision(sorted(set(sys.modules) - known)),
        }
        return description, _purity.Globals(self._modules)

    def _revision(self, imported: list[str]) -> str:
        """Covers what the sources do not: the interpreter, libraries, and constants from files or the environment."""
        checksum, standard = 0, os.path.dirname(os.__file__)
        for path in (getattr(sys.modules[name], "__dict__", {}).get("__file__") or "" for name in imported):
            is_library = "-packages" in path or not path.startswith(standard)
            if is_library and path not in context.files and os.path.isfile(path):
                with open(path, "rb") as file:
                    checksum = crc32(file.read(), checksum)
        for module in self._modules:
            for name, value in module.items():
                if not name.startswith("__"):
                    checksum = crc32(json.dumps([name, _plain(value, 8)]).encode(), checksum)
        return f"{sys.version_info[0]}.{sys.version_info[1]} {checksum:08x}"


def _plain(value: Any, depth: int) -> Any:
    """The data in a value, without addresses."""
    if value is None or isinstance(value, int | float | str):
        return value
    if depth and isinstance(value, list | tuple | set | frozenset | dict):
        items = value.items() if isinstance(value, dict) else value
        plain = [_plain(item, depth - 1) for item in items]
        return sorted(plain, key=repr) if isinstance(value, set | frozenset) else plain
    return None
