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
    from collections.abc import Callable, Iterator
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


def check_tests_for_none() -> None:
    """A `set` whose condition fails returns False, and None in redis-py. No value can notice `is None` by itself."""
    for place, is_certain in _tests_for_none():
        advice = "a `set` that sets nothing returns False here, and None in redis-py; test it with `not`"
        if is_certain:
            refuse(f"{place} compares the result of `set` with None: {advice}")
        caveat("warning", f"{place} may compare the result of `set` with None: {advice}")


@cache
def _tests_for_none() -> list[tuple[str, bool]]:
    """Follows the results through the names of variables, fields, parameters and functions."""
    nodes = [(file, node) for file, text in context.texts.items() for node in ast.walk(ast.parse(text))]
    functions = [node for _, node in nodes if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]
    flows = [flow for _, node in nodes for flow in _flows(node, functions)]
    names: list[str] = []

    def may_have(value: Any) -> bool:
        return any(_is_conditional_set(part) or _name(part) in names for part in ast.walk(value))

    while more := [name for name, value in flows if name not in names and may_have(value)]:
        names += more
    found = []
    for file, node in nodes:
        for tested in filter(may_have, _compared_with_none(node)):
            sources = [value for name, value in flows if isinstance(tested, ast.Name) and name == tested.id] or [tested]
            is_certain = all(isinstance(it, ast.Await) and _is_conditional_set(it.value) for it in sources)
            found.append((f"{file}:{tested.lineno}", is_certain))
    return found


def _name(node: Any) -> str | None:
    return node.id if isinstance(node, ast.Name) else node.attr if isinstance(node, ast.Attribute) else None


def _is_conditional_set(node: Any) -> bool:
    if not isinstance(node, ast.Call) or _name(node.func) != "set":
        return False
    keywords = [keyword.arg for keyword in node.keywords]
    return "get" not in keywords and (len(node.args) > 2 or any(name in keywords for name in ("nx", "xx", None)))


def _flows(node: Any, functions: list[Any]) -> Iterator[tuple[str, Any]]:
    """Each name that gets a value here, with that value."""
    if isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign | ast.NamedExpr) and node.value:
        targets = node.targets if isinstance(node, ast.Assign) else [node.target]
        yield from ((name, node.value) for target in targets for name in _assigned(target))
    elif isinstance(node, ast.For | ast.comprehension):
        yield from ((name, node.iter) for name in _assigned(node.target))
    elif node in functions:
        yield from ((node.name, it.value) for it in ast.walk(node) if isinstance(it, ast.Return) and it.value)
    elif isinstance(node, ast.Call):
        if isinstance(node.func, ast.Attribute) and node.func.attr in ("add", "append", "extend"):
            yield from ((name, value) for name in _assigned(node.func.value) for value in node.args)
        for function in (it for it in functions if it.name == _name(node.func)):
            yield from zip([it.arg for it in function.args.args if it.arg != "self"], node.args, strict=False)
            yield from ((it.arg, it.value) for it in node.keywords if it.arg)


def _assigned(target: Any) -> list[str]:
    if isinstance(target, ast.Tuple | ast.List):
        return [name for part in target.elts for name in _assigned(part)]
    return _assigned(target.value) if isinstance(target, ast.Subscript) else [*filter(None, [_name(target)])]


def _compared_with_none(node: Any) -> list[Any]:
    if isinstance(node, ast.Match):
        has_none = any(isinstance(it, ast.MatchSingleton) and it.value is None for it in ast.walk(node))
        return [node.subject] if has_none else []
    sides = [node.left, *node.comparators] if isinstance(node, ast.Compare) else []
    return sides if any(isinstance(it, ast.Constant) and it.value is None for it in sides) else []
