"""What the source of a model mentions. The checker must know some things before any handler runs."""

from __future__ import annotations

import dis
import sys
from functools import cache
from types import CodeType, FunctionType, ModuleType

from ._context import ModelError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Mentions:
    def __init__(self) -> None:
        self.names: set[str] = set()
        """The variables that the model reads."""
        self.imported: set[str] = set()
        """The top-level packages that it imports by their names."""
        self.called: set[str] = set()
        """Those that it calls."""
        self.coroutines: set[str] = set()
        """The names of its functions with `async def`."""
        self.attributes: set[tuple[str, str]] = set()
        """Each `owner.attribute`. The owner is "" unless it is a variable."""
        self.keywords: set[str] = set()
        """The names of its keyword arguments."""
        self.texts: set[str] = set()
        """Its string literals."""
        self.commands: set[tuple[str, int]] = set()
        """What may be a command of a store, with the number of its arguments: `redis.get(k)` or `("get", k)`."""
        self.durations: list[tuple[str, Any, int]] = []
        """The file of each argument that is a duration, its syntax tree, and its unit in milliseconds."""
        self.waiting_loops: list[tuple[str, int, set[str]]] = []
        """The file and the line of each loop with an `await`, and the names in its iterable."""
        self.awaits_calls = False
        """Whether it awaits anything but a choice, a sleep or a condition."""
        self.compares_texts = False
        """Whether it plainly orders the texts of values: `str(a) < b`, or `key=str`."""
        self.scopes: dict[str, dict[str, Any]] = {}
        """The globals of each file."""
        self.globals: dict[str, set[str]] = {}
        """By file: the global variables that it reads."""

    def uses(self, *names: str) -> bool:
        """Whether the model may call one of these functions of the library: under any name, or as a value."""
        for path, scope in self.scopes.items():
            if any(is_of_library(scope.get(name), *names) for name in self.globals[path]):
                return True
            modules = [(scope.get(owner), name) for owner, name in self.attributes if name in names]
            if any(type(it) is ModuleType and is_of_library(getattr(it, name, None), name) for it, name in modules):
                return True
        return False

    def globals_of(self, role: Any) -> list[Any]:
        """The functions and classes that the code of a role names, directly or through those of the model."""
        found = [role]
        for value in found:
            if isinstance(value, type):
                is_own = any(value.__module__ == scope["__name__"] for scope in self.scopes.values())
                named = [*value.__bases__, *vars(value).values()] if is_own else []
            elif value.__code__.co_filename in self.scopes:
                named = [value.__globals__.get(name) for name in global_names(value.__code__)]
                modules = [it for it in self.scopes.values() if any(sys.modules[it["__name__"]] is m for m in named)]
                named += [it for scope in modules for it in scope.values()]
            else:
                continue
            for it in named:
                if issubclass(type(it), FunctionType | type) and it not in found:
                    found.append(it)
        return found

    def names_in(self, role: Any) -> set[str]:
        """The global variables and the attributes that the code of a role may use. For a global, also its own name."""
        names: set[str] = set()
        for value in self.globals_of(role):
            if isinstance(value, FunctionType):
                names.add(value.__name__)
                names |= _all_names(value.__code__) if value.__code__.co_filename in self.scopes else set()
        return names

    def may_read(self, attribute: str) -> bool:
        return "getattr" in self.names or any(name == attribute for _, name in self.attributes)

    def has_name(self, name: str) -> bool:
        """Whether the model reads a variable or an attribute with this name."""
        return name in self.names or any(name == it for _, it in self.attributes)

    def may_send(self, handler: str) -> bool:
        """Whether any node may send the message of this handler."""
        return "getattr" in self.names or any(name == handler and owner != "self" for owner, name in self.attributes)


mentions = Mentions()


@cache
def instructions(code: CodeType) -> list[dis.Instruction]:
    """Disassembling takes longer than compiling, and many properties reach the same functions."""
    return list(dis.get_instructions(code))


def global_names(code: CodeType) -> set[str]:
    """The global variables that this code or its inner functions read."""
    own = {it.argval for it in instructions(code) if it.opname in ("LOAD_GLOBAL", "LOAD_NAME")}
    return own.union(*(global_names(it) for it in code.co_consts if type(it) is CodeType))


def _all_names(code: CodeType) -> set[str]:
    return set(code.co_names).union(*(_all_names(it) for it in code.co_consts if type(it) is CodeType))


def is_of_library(value: Any, *names: str) -> bool:
    return type(value) in (FunctionType, type) and value.__name__ in names and value.__module__.startswith("quorate.")


def is_expected(error: BaseException) -> bool:
    """Whether an exception is part of the protocol, and goes to the caller. Others are reported at once."""
    if not isinstance(error, Exception) or isinstance(error, AssertionError | ModelError):
        return False
    if type(error).__module__.partition(".")[0] not in sys.stdlib_module_names or isinstance(error, OSError):
        return True
    return any(mentions.has_name(kind.__name__) for kind in (type(error), *type(error).__mro__[1:-3]))
