"""Finds where a model uses a result of `Etcd` as the pair that python-etcd3 returns.

`value, metadata = await etcd.get("k")` is refused, and `(await etcd.get("k"))[0]` gets a warning.
"""

from __future__ import annotations

import ast
from functools import cache

from .._context import context, refuse
from .._mentions import mentions
from .._nodes import Ref
from ._node import caveat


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
