"""Where the stores of version 0.3 differ from redis-py and python-etcd3.

A call in the meaning of that version works, and one in that of the real client works, is refused, or gets a warning.
"""

from __future__ import annotations

import ast
from functools import cache, wraps

from .._context import context, refuse
from .._mentions import mentions
from .._nodes import Ref, call_checked
from ._node import caveat

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, TypeVar

    Method = TypeVar("Method", bound=Callable[..., Any])


def formerly(**new_names: str) -> Callable[[Method], Method]:
    """Accepts the former names of parameters. A name that both signatures have is a former one only beside another."""

    def decorate(method: Any) -> Any:
        @wraps(method)
        def renaming(self: Any, /, *args: Any, **named: Any) -> Any:
            if any(name in new_names and name not in new_names.values() for name in named):
                renamed = {new_names.get(name, name): value for name, value in named.items()}
                named = renamed if len(renamed) == len(named) else named
            return call_checked(self, method, *args, **named)

        return renaming

    return decorate


def with_nx_third(method: Method) -> Method:
    """The third argument of `set` was `nx`, and is `ex` in redis-py. Their types differ."""

    @wraps(method)
    def reordering(self: Any, /, *args: Any, **named: Any) -> Any:
        if len(args) in (3, 4) and type(args[2]) is bool and "nx" not in named:
            return call_checked(self, method, *args[:2], **dict(zip(("nx", "px"), args[2:], strict=False)) | named)
        return call_checked(self, method, *args, **named)

    return reordering  # type: ignore[return-value]


def check_uses_as_pairs() -> None:
    """python-etcd3 returns a value with its metadata, and a stream with a function that cancels it."""
    for place, is_certain in _uses_as_pairs():
        advice = "etcd returns a `KeyValue` or a stream here, and a pair in python-etcd3; use `.value` or `.close()`"
        if is_certain:
            refuse(f"{place} unpacks a pair: {advice}")
        caveat("warning", f"{place} takes a part by its index: {advice}")


@cache
def _uses_as_pairs() -> list[tuple[str, bool]]:
    found = []
    for path, file in context.files.items():
        scope = mentions.scopes[path]
        names = [
            name for name, it in scope.items() if type(it) is Ref and it._role._is_store and it._role._kind == "etcd"
        ]
        for node in ast.walk(ast.parse(context.texts[file])):
            match node:
                case ast.Assign([ast.Tuple([first, second])], value) if ast.Starred not in (type(first), type(second)):
                    methods = ["get", "watch", "watch_prefix"]
                case ast.For(ast.Tuple([_, ast.Name()]), value) | ast.comprehension(ast.Tuple([_, ast.Name()]), value):
                    methods = ["get_prefix"]
                case ast.Subscript(value, ast.Constant()):
                    methods = ["get"]
                case _:
                    continue
            match value:
                case ast.Await(ast.Call(ast.Attribute(ast.Name(store), method))) if (
                    store in names and method in methods
                ):
                    found.append((f"{file}:{value.lineno}", not isinstance(node, ast.Subscript)))
    return found
