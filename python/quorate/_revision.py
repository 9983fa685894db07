"""A checksum of what a model depends on besides its sources."""

from __future__ import annotations

import os
import sys
from types import CellType, FunctionType, ModuleType
from zlib import crc32

from ._context import context
from ._order import items_of
from ._purity import attributes, held, is_data

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_DEPTH_MAX = 40


def revision(modules: list[dict[str, Any]], imported: list[str]) -> str:
    """Covers the interpreter, libraries, and all values that the top level has taken from files or the environment."""
    checksum, standard = 0, os.path.dirname(os.__file__)
    for path in (getattr(sys.modules[name], "__dict__", {}).get("__file__") or "" for name in imported):
        is_library = "-packages" in path or not path.startswith(standard)
        if is_library and path not in context.files and os.path.isfile(path):
            with open(path, "rb") as file:
                checksum = crc32(file.read(), checksum)
    values = _Checksums(modules).of([_public(module) for module in modules], _DEPTH_MAX)
    return f"{sys.version_info[0]}.{sys.version_info[1]} {checksum:08x} {values:08x}"


def _public(scope: Any) -> dict[str, Any]:
    return {name: value for name, value in scope.items() if not name.startswith("__")}


class _Checksums:
    """Checksums of values by their contents. They have no addresses, so they are equal in all processes."""

    def __init__(self, modules: list[dict[str, Any]]) -> None:
        self._modules = {module["__name__"] for module in modules}
        self._folder = os.path.dirname(modules[0]["__file__"])
        self._known: dict[int, tuple[Any, int]] = {}

    def of(self, value: Any, depth: int) -> int:
        if value is None or type(value) in (bool, int, float, str, bytes):
            text = hex(value) if type(value) is int else repr(value)
            # Workers may have the model in another folder.
            return crc32(text.replace(self._folder + os.sep, "").encode(errors="replace"))
        if id(value) not in self._known and depth:
            self._known[id(value)] = value, 0
            parts = [self.of(part, depth - 1) for part in self._parts(value)]
            parts = sorted(parts) if isinstance(value, set | frozenset) else parts
            self._known[id(value)] = value, crc32(repr([type(value).__name__, parts]).encode())
        return self._known.get(id(value), (None, 0))[1]

    def _parts(self, value: Any) -> list[Any]:
        kind = type(value)
        if issubclass(kind, set | frozenset):
            return list(items_of(value))
        if issubclass(kind, dict):
            return [part for pair in dict.items(value) for part in pair]
        if issubclass(kind, list | tuple):
            return list(value)
        if issubclass(kind, type):
            is_own = value.__module__ in self._modules
            return [value.__name__, *([_public(vars(value)), value.__bases__] if is_own else ())]
        if kind is FunctionType:
            code, inner = value.__code__, [vars(value), value.__defaults__, value.__kwdefaults__, value.__closure__]
            return [code.co_firstlineno, *inner] if code.co_filename in context.files else [code.co_name, vars(value)]
        if kind is ModuleType:
            return [value.__name__]
        if kind is CellType or kind.__module__ in self._modules or kind.__module__.startswith("quorate."):
            return [attributes(value), *held(value)]
        text = repr(value)
        public = {name: it for name, it in attributes(value).items() if is_data(value) and not name.startswith("_")}
        return [held(value), public, None if " at 0x" in text else text]
