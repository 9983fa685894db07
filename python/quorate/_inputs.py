"""The files besides its own sources that a model reads while it loads. A change in one is a change of the model."""

from __future__ import annotations

import builtins
import io
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Inputs:
    """Notes the files that are opened inside a `with`. An audit hook would stay, and slow down every handler."""

    def __init__(self, model_builtins: dict[str, Any]) -> None:
        self._scopes = [vars(builtins), vars(io), model_builtins]
        # The `pathlib` of Python 3.10 keeps the `open` that it saw when it was imported.
        if accessor := getattr(sys.modules.get("pathlib"), "_normal_accessor", None):
            self._scopes.append(vars(accessor))
        self._open, self._known = open, set(sys.modules)
        self._paths: list[str] = []

    def _noting_open(self, file: Any, mode: str = "r", *args: Any, **named: Any) -> Any:
        """As a bound method it gets no further `self` when a class keeps it, like the real `open`."""
        if isinstance(file, str | os.PathLike) and not set(mode) - set("rbt"):
            self._paths.append(os.path.abspath(file))
        return self._open(file, mode, *args, **named)

    def __enter__(self) -> Inputs:
        for scope in self._scopes:
            scope["open"] = self._noting_open
        return self

    def __exit__(self, *_: object) -> None:
        for scope in self._scopes:
            scope["open"] = self._open

    def paths(self) -> list[str]:
        """With the modules that were imported, and without what is installed."""
        modules = [getattr(sys.modules[name], "__file__", None) for name in set(sys.modules) - self._known]
        paths = {path for path in (*self._paths, *modules) if isinstance(path, str) and os.path.isfile(path)}
        library = os.path.dirname(os.__file__)
        return sorted(path for path in paths if not path.startswith((library, "/proc/")) and "-packages" not in path)
