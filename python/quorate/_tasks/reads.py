"""Which requests only read. In doubt a request is a write, and its retries are subject to `timing(late=)`."""

from __future__ import annotations

import ast
import builtins
from functools import cache
from types import FunctionType

from .._context import context
from .._mentions import is_of_library, mentions
from .._values import decode, is_value_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_FUNCTIONS = {"abs", "all", "any", "bool", "dict", "enumerate", "frozenset", "int", "isinstance", "len", "list", "max"}
_FUNCTIONS |= {"min", "next", "range", "reversed", "set", "sorted", "str", "sum", "tuple", "zip"}
_METHODS = {"copy", "count", "endswith", "get", "index", "items", "keys", "startswith", "values"}
_STATEMENTS = (ast.Assert, ast.Assign, ast.AnnAssign, ast.Expr, ast.If, ast.Match, ast.Pass, ast.Raise, ast.Return)
_CONTROL = (ast.Break, ast.Continue, ast.For, ast.Try, ast.While)


class Read:
    def __init__(self, signature: Any = None, runs_model: bool = False) -> None:
        self.signature = signature
        """What two attempts must share for one to replace the other, encoded."""
        self.runs_model = runs_model
        """Whether the server runs code of the model for it."""


def classify(role: Any, name: str, fields: dict[str, Any]) -> Read | None:
    """None if the request to a node of this role may have an effect."""
    handler = role._handlers[name]
    if not role._is_store:
        return Read([name, fields], runs_model=True) if _only_reads(role, handler) else None
    if name != "Execute" or fields.get("session") is not None or not handler.__module__.startswith("quorate."):
        return None
    if not role._classify(fields)["is_read"]:
        return None
    match role._kind, decode(fields["request"]):
        case "sql", ("Rows", _, _, _, _, function, *_) if function:
            return Read(fields, runs_model=True)
        case "zookeeper", ((_, _, session_number), _):
            return Read(session_number)
    return Read()


@cache
def _definitions(path: str) -> dict[int, Any]:
    """The functions of a file, by their first line."""
    nodes = ast.walk(ast.parse(context.texts[context.files[path]]))
    functions = [it for it in nodes if isinstance(it, ast.FunctionDef | ast.AsyncFunctionDef)]
    return {min(it.lineno for it in (function, *function.decorator_list)): function for function in functions}


@cache
def _only_reads(role: Any, function: Any, callers: tuple[Any, ...] = (), place: int | None = 0) -> bool:
    """Whether a function and all that it calls assign only to variables, and neither send nor wait.

    `place` is that of the node among its arguments.
    """
    if type(function) is not FunctionType:
        return isinstance(function, type) and (is_value_class(function) or issubclass(function, Exception))
    code = function.__code__
    if code.co_filename not in context.files:
        return is_of_library(function, "now", "now_ms")
    if function in callers:
        return True
    definition = _definitions(code.co_filename).get(code.co_firstlineno)
    if definition is None or definition.name != code.co_name:
        return False
    own = code.co_varnames[place] if place is not None and place < code.co_argcount else None
    nodes = [it for statement in definition.body for it in ast.walk(statement)]
    return all(_is_harmless(role, own, (*callers, function), it) for it in nodes)


def _is_harmless(role: Any, own: str | None, callers: tuple[Any, ...], node: Any) -> bool:
    """`own` is the name of `self` in the last of the `callers`."""
    match node:
        case ast.Call(ast.Name(name), arguments):
            place = next((at for at, it in enumerate(arguments) if isinstance(it, ast.Name) and it.id == own), None)
            called = callers[-1].__globals__.get(name, getattr(builtins, name, None))
            return name in _FUNCTIONS and called is getattr(builtins, name) or _is_reader(role, called, callers, place)
        case ast.Call(ast.Attribute(ast.Name(owner), name)) if owner == own:
            return name == "note" or _is_reader(role, getattr(role, name, None), callers)
        case ast.Call(ast.Attribute(receiver, name)):
            is_message = any(hasattr(it._role, name) for it in context.nodes)
            return name in _METHODS and (not is_message or _is_collection(role, own, receiver))
        case ast.Attribute(ast.Name(owner), name, ast.Load()) if owner == own and name not in ("me", "peers", "sender"):
            if isinstance(found := getattr(role, name, None), property):
                return _is_reader(role, found.fget, callers)
            return True
        case ast.Attribute(ctx=use) | ast.Subscript(ctx=use):
            return isinstance(use, ast.Load)
        case ast.AugAssign(target, _, value):  # With a list or a set, it could change a field.
            return isinstance(target, ast.Name) and isinstance(value, ast.Constant)
        case ast.Await(ast.Call(ast.Name() | ast.Attribute(ast.Name()))):  # The call has its own turn here.
            return True
        case ast.Return():  # A task from a field would be awaited for the caller.
            return not any(is_of_library(it, "spawn") for it in mentions.globals_of(role))
        case ast.stmt():
            return isinstance(node, (*_STATEMENTS, *_CONTROL))
    return not isinstance(node, ast.Await | ast.Call | ast.Yield | ast.YieldFrom)


def _is_reader(role: Any, called: Any, callers: tuple[Any, ...], place: int | None = 0) -> bool:
    return isinstance(called, FunctionType | type) and _only_reads(role, called, callers, place)


def _is_collection(role: Any, own: str | None, node: Any) -> bool:
    match node:
        case ast.Attribute(ast.Name(owner), name) if owner == own:
            return isinstance(decode(role._first.get(name)), dict | list | set | str | tuple)
    return False
