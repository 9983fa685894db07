"""Keeps handlers and properties functions of their arguments.

The result of a call is kept, and stands for every later call with the same arguments. Repeating a call would miss a
coin that rarely falls the other way, so chance, clocks and changes to global values are refused outright.
"""

from __future__ import annotations

import _random
import os
import sys
import time
from types import CellType, FunctionType, GeneratorType, MappingProxyType, SimpleNamespace

from ._context import LOADING, context, refuse
from ._order import items_of
from ._values import classes, is_value_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_CHANCE = "a model cannot draw random numbers; use `await choose(...)` or `self.choose(...)` to explore every outcome"
_CLOCK = "a model cannot read the clock or sleep; use a timer"
_CLOCKS = ("monotonic", "perf_counter", "process_time", "thread_time", "time", "clock_gettime")
_RANDOM_MODULES = ("random", "secrets", "uuid", __name__)


def _is_called_by_model() -> bool:
    frame: Any = sys._getframe(1)
    while frame and frame.f_globals.get("__name__") in _RANDOM_MODULES:
        frame = frame.f_back
    return frame is not None and frame.f_code.co_filename in context.files


def _guarded(function: Any, message: str, *, spares_libraries: bool) -> Any:
    """A library may read the clock for its log, and draw numbers while it is imported."""

    def guard(*args: Any, **named: Any) -> Any:
        if not (spares_libraries or context.phase is LOADING) or _is_called_by_model():
            refuse(message)
        return function(*args, **named)

    return guard


class _Guard:
    """Unlike a function, it does not become a method in a class that stores it, as `logging` does with clocks."""

    def __init__(self, function: Any, message: str, *, spares_libraries: bool) -> None:
        self._guard = _guarded(function, message, spares_libraries=spares_libraries)

    def __call__(self, *args: Any, **named: Any) -> Any:
        return self._guard(*args, **named)


def guard_sources() -> None:
    """Replaces the sources of chance and time, before the model imports them."""
    clocks = [*_CLOCKS, *(f"{name}_ns" for name in _CLOCKS), "ctime", "gmtime", "localtime", "sleep"]
    for module, names, message in ((time, clocks, _CLOCK), (os, ["getpid"], _CHANCE), (os, ["urandom"], _CHANCE)):
        for name in filter(vars(module).__contains__, names):
            setattr(module, name, _Guard(getattr(module, name), message, spares_libraries=name != "urandom"))
    base = _random.Random
    methods = {
        name: _guarded(getattr(base, name), _CHANCE, spares_libraries=False) for name in ("getrandbits", "random")
    }
    vars(_random)["Random"] = type("Random", (base,), methods)
    sys.modules.pop("random", None)


def model_hash(value: Any) -> int:
    if sys._getframe(1).f_code.co_name != "__hash__":
        refuse("`hash` differs between processes; compute a number from the value yourself")
    return hash(value)


def model_id(value: Any) -> int:
    refuse("`id` differs between processes; nodes have an `index`")


class Globals:
    """Every mutable value that the modules of a model can reach, with a shallow copy.

    One comparison of two lists shows that nothing has changed, and takes about a microsecond.
    """

    def __init__(self, modules: list[dict[str, Any]]) -> None:
        self._names: list[str] = []
        self._owners: list[Any] = []
        self._live: list[Any] = []
        self._cells: list[tuple[str, Any, Any]] = []
        self._seen: dict[int, Any] = {}
        self._modules = {module["__name__"] for module in modules}
        for module in modules:
            self._watch("", module, module)
        self._copies = [container.copy() for container in self._live]

    def _watch(self, name: str, owner: Any, container: Any) -> None:
        self._names.append(name)
        self._owners.append(owner)
        self._live.append(container)
        if isinstance(container, dict | MappingProxyType):
            for key, value in list(container.items()):
                if not _is_special(key):
                    self._visit(name if owner is container and name else f"{name}.{key}".lstrip("."), value)
        else:
            for item in items_of(container) if isinstance(container, set) else container:
                self._visit(name, item)

    def _visit(self, name: str, value: Any) -> None:
        kind = type(value)
        if id(value) in self._seen or kind in (int, str, bool):
            return
        self._seen[id(value)] = value
        inner: Any = ()
        if isinstance(value, dict | list | set | bytearray) or kind.__name__ == "deque":
            self._watch(name, value, value)
        elif isinstance(value, tuple | frozenset):
            inner = value
        elif isinstance(value, type):
            if is_value_class(value):
                classes.setdefault(value.__name__, value)
            if value.__module__ in self._modules and not hasattr(value, "__members__"):
                self._watch(name, value, vars(value))
                inner = value.__bases__
        elif kind is FunctionType:
            inner = [*(value.__defaults__ or ()), value.__kwdefaults__, getattr(value, "__wrapped__", None)]
            if value.__code__.co_filename in context.files:
                self._watch(name, vars(value), vars(value))
                inner += value.__closure__ or ()
        elif kind is CellType:
            inner = _contents(value)
            self._cells.append((name, value, inner))
        elif kind in (staticmethod, classmethod, property):
            inner = [value.fget if kind is property else value.__func__]
        elif kind is GeneratorType or kind.__module__ == "itertools":
            refuse(f"`{name}` is an iterator, whose position would be outside of the state; use a list or a field")
        elif (kind.__module__ in self._modules or kind is SimpleNamespace) and not hasattr(kind, "__members__"):
            inner = [kind]
            if hasattr(value, "__dict__"):
                self._watch(name, vars(value), vars(value))
        for item in inner:
            self._visit(name, item)

    def check(self) -> None:
        """Refuses a change, and undoes it for later calls."""
        changed = []
        for name, cell, contents in self._cells:
            if _contents(cell) != contents:
                changed.append(f"a variable of {name}")
                for value in contents:
                    cell.cell_contents = value
        if self._live != self._copies:
            for index, container in enumerate(self._live):
                if container != self._copies[index]:
                    changed += self._undo(self._names[index], self._owners[index], container, self._copies[index])
                    self._copies[index] = container.copy()
        if changed:
            refuse(f"it changes `{changed[0]}`, which is outside of the state; use a field of the node, or a history")

    def _undo(self, name: str, owner: Any, container: Any, copy: Any) -> list[str]:
        if not isinstance(container, dict | MappingProxyType):
            container.clear()
            (container.update if isinstance(container, set) else container.extend)(copy)
            return [name]
        # Python itself adds special names to modules and classes.
        keys = [key for key in {**copy, **container} if not _is_special(key)]
        keys = [key for key in keys if key not in copy or key not in container or [container[key]] != [copy[key]]]
        for key in keys:
            if isinstance(owner, type):
                setattr(owner, key, copy[key]) if key in copy else delattr(owner, key)
            elif key in copy:
                owner[key] = copy[key]
            else:
                del owner[key]
        return [name or str(key) for key in keys]


def _is_special(key: Any) -> bool:
    return type(key) is str and key.startswith("__") and key.endswith("__")


def _contents(cell: Any) -> list[Any]:
    try:
        return [cell.cell_contents]
    except ValueError:
        return []
