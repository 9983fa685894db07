"""Completes the lazy imports of a model, from Python 3.15 on.

After `lazy import math`, the first use of `math` runs the import and replaces the global. A handler may do neither, and
the analyses of the model must see the real values. Making the imports eager instead would break those with a cycle.
"""

from __future__ import annotations

import sys
import types
from importlib import import_module

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

LAZY_IMPORT = getattr(types, "LazyImportType", None)
"""The type of a global whose import has not run yet."""


class LazyImports:
    """Notes the lazy imports of the modules in `scopes`. That list grows with each module of the model that runs."""

    def __init__(self, scopes: list[dict[str, Any]]) -> None:
        self._scopes = scopes
        self._pending: list[str] = []
        if set_filter := getattr(sys, "set_lazy_imports_filter", None):
            set_filter(self._note)

    def _note(self, importer: str, imported: str, _: object) -> bool:
        if any(scope["__name__"] == importer for scope in self._scopes):
            self._pending.append(imported)
        return True

    def complete(self) -> None:
        """A module that is not installed stays lazy, so it is an error only if the model uses it."""
        while self._pending:
            # The globals alone would not do: `lazy import a.b, a.c` binds only `a`.
            _import_if_installed(self._pending.pop(0))
            if not self._pending:
                for scope in self._scopes:
                    _resolve_globals(scope)


def _import_if_installed(name: str) -> None:
    try:
        import_module(name)
    except ModuleNotFoundError:
        return


def _resolve_globals(scope: dict[str, Any]) -> None:
    for name, value in list(scope.items()):
        if type(value) is LAZY_IMPORT:
            try:
                scope[name] = value.resolve()
            except ModuleNotFoundError:
                continue
