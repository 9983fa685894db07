"""The numbers that can make a model infinite, and that no field shows. A check that reaches a limit names them."""

from __future__ import annotations

import ast
from functools import cache

from ._context import context

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

_OF_STORES = {
    "etcd": {"the revision of etcd": "revision", "the leases that etcd has granted": "granted"},
    "queue": {"the messages that the queue has got": "count"},
    "zookeeper": {"the writes to ZooKeeper": "zxid"},
}


def counters(role: Any) -> dict[str, list[str]]:
    """By what readers call a counter: the names on the way to it in a state."""
    if role._is_store:
        return {name: ["stored", part] for name, part in _OF_STORES.get(role._kind, {}).items()}
    return _of_tasks()


@cache
def _of_tasks() -> dict[str, list[str]]:
    tokens: dict[str, None] = {}
    variables: dict[str, dict[str, None]] = {}
    for file, node in _in_loops():
        match node:
            case ast.Call(ast.Name("unique_token") | ast.Attribute(_, "unique_token")):
                tokens[f"{file}:{node.lineno}"] = None
            case (
                ast.AugAssign(ast.Name(name))
                | ast.Assign([ast.Name(name)], ast.BinOp())
                | ast.NamedExpr(ast.Name(name), ast.BinOp())
            ):
                variables.setdefault(name, {})[f"{file}:{node.lineno}"] = None
    return {
        f"calls of `unique_token()`{_at(tokens)}": ["~tasks", "tokens"],
        "sessions that a timeout or a cancellation has closed": ["~tasks", "closed_sessions"],
        **{f"`{name}`{_at(places)}": ["~tasks", "with", name] for name, places in variables.items()},
    }


def _at(places: dict[str, None]) -> str:
    return f" in the loop at {' or '.join(places)}" if places else ""


def _in_loops() -> Iterator[tuple[str, ast.AST]]:
    for file in context.files.values():
        text = context.texts.get(file, "")
        for loop in ast.walk(ast.parse(text)) if "while" in text and "async" in text else ():
            if isinstance(loop, ast.While | ast.AsyncFor):
                yield from ((file, node) for node in ast.walk(loop))
