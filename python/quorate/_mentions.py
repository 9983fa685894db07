"""What the source of a model mentions. The checker must know some things before any handler runs."""

from __future__ import annotations

import sys
from types import FunctionType

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Mentions:
    def __init__(self) -> None:
        self.names: set[str] = set()
        """The variables that the model reads."""
        self.called: set[str] = set()
        """Those that it calls."""
        self.coroutines: set[str] = set()
        """The names of its functions with `async def`."""
        self.attributes: set[tuple[str, str]] = set()
        """Each `owner.attribute`. The owner is "" unless it is a variable."""
        self.awaited: set[str] = set()
        """The fields from which it awaits something, or takes a `result()`."""
        self.awaits_variables = False
        """The same for any variable."""
        self.keywords: set[str] = set()
        """The names of its keyword arguments."""
        self.durations: list[tuple[str, Any, int]] = []
        """The file of each argument that is a duration, its syntax tree, and its unit in milliseconds."""
        self.waiting_loops: list[tuple[str, int, set[str]]] = []
        """The file and the line of each loop with an `await`, and the names in its iterable."""
        self.awaits_calls = False
        """Whether it awaits anything but a choice, a sleep or a condition."""
        self.scopes: dict[str, dict[str, Any]] = {}
        """The globals of each file."""

    def uses(self, *names: str) -> bool:
        """Whether the model calls one of these functions of the library, under any name."""
        for scope in self.scopes.values():
            used = [scope[name] for name in self.called if type(scope.get(name)) in (FunctionType, type)]
            if any(it.__name__ in names and it.__module__.startswith("quorate.") for it in used):
                return True
            if any(name in names and scope.get(owner) is sys.modules["quorate"] for owner, name in self.attributes):
                return True
        return False

    def has_name(self, name: str) -> bool:
        """Whether the model reads a variable or an attribute with this name."""
        return name in self.names or any(name == it for _, it in self.attributes)

    def may_send(self, handler: str) -> bool:
        """Whether any node may send the message of this handler."""
        return "getattr" in self.names or any(name == handler and owner != "self" for owner, name in self.attributes)


mentions = Mentions()


def is_expected(error: BaseException) -> bool:
    """Whether an exception is part of the protocol, and goes to the caller. Others are reported at once."""
    if not isinstance(error, Exception) or isinstance(error, AssertionError):
        return False
    if type(error).__module__.partition(".")[0] not in sys.stdlib_module_names or isinstance(error, OSError):
        return True
    return any(mentions.has_name(kind.__name__) for kind in (type(error), *type(error).__mro__[1:-3]))
