"""Finds the comparisons that can tell a result of `Redis` from that of redis-py.

No value can notice `is None` by itself. So this follows the results through the names of variables, fields, parameters
and functions, and evaluates each comparison that they reach with both values.
"""

from __future__ import annotations

import ast
import operator
from contextlib import suppress
from functools import cache
from typing import Any, NamedTuple

from .._context import context
from ._node import caveat

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

_RELATIONS: dict[type, Callable[[Any, Any], Any]] = {
    ast.Eq: operator.eq,
    ast.NotEq: operator.ne,
    ast.Is: operator.is_,
    ast.IsNot: operator.is_not,
    ast.In: lambda item, items: item in items,
    ast.NotIn: lambda item, items: item not in items,
}


class Difference(NamedTuple):
    is_call: Callable[[ast.Call], bool]
    pairs: tuple[tuple[Any, Any], ...]
    """Each is a result of the model, and that of redis-py in its place. There are none if the result is data."""
    is_telling: Callable[[Any], bool]
    """Whether a comparison with this constant may show the difference."""
    advice: str


class _Comparison(NamedTuple):
    place: str
    constants: list[Any]
    is_certain: bool
    """Whether the operand can be nothing but such a result."""


def _is_conditional_set(call: ast.Call) -> bool:
    keywords = [keyword.arg for keyword in call.keywords]
    has_condition = len(call.args) > 2 or any(name in keywords for name in ("nx", "xx", None))
    return _name(call.func) == "set" and "get" not in keywords and has_condition


NOT_SET = Difference(
    _is_conditional_set,
    ((False, None),),
    lambda constant: constant in (None, False),
    "a `set` that sets nothing returns False here, and None in redis-py; test it with `not`",
)
FLAG = Difference(
    lambda call: _name(call.func) in ("hsetnx", "sismember"),
    ((False, 0), (True, 1)),
    lambda constant: type(constant) is bool,
    "`hsetnx` and `sismember` return a bool here, and 0 or 1 in redis-py; test it with `if` or `not`",
)
_READS = (
    "blmove",
    "blpop",
    "brpop",
    "get",
    "getdel",
    "getset",
    "hget",
    "hgetall",
    "lmove",
    "lpop",
    "lrange",
    "mget",
    "rpop",
)
BYTES = Difference(
    lambda call: _name(call.func) in _READS,
    (),
    lambda constant: type(constant) is bytes,
    "Redis returns the stored value here, and never bytes as redis-py does; compare it with a string",
)


def warn_of(difference: Difference) -> None:
    for comparison in _comparisons(difference):
        caveat("warning", f"the comparison in {comparison.place} may differ with redis-py: {difference.advice}")


def expects_none() -> bool:
    """Whether the model compares the result of `set` as redis-py needs it, and nowhere as version 0.3 did."""
    found = _comparisons(NOT_SET)
    return any(it.is_certain for it in found) and all(constant is None for it in found for constant in it.constants)


@cache
def has_bytes() -> bool:
    """Whether the model writes bytes as a literal, or decodes some."""
    return any(
        type(node.value) is bytes if isinstance(node, ast.Constant) else _name(node) == "decode" for _, node in _nodes()
    )


@cache
def _nodes() -> list[tuple[str, Any]]:
    return [(file, node) for file, text in context.texts.items() for node in ast.walk(ast.parse(text))]


@cache
def _all_flows() -> list[tuple[str, Any]]:
    functions = [node for _, node in _nodes() if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]
    return [flow for _, node in _nodes() for flow in _flows(node, functions)]


def _sources(value: Any) -> list[Any]:
    """What is assigned to it if it is a variable, or else itself."""
    value = value.value if isinstance(value, ast.NamedExpr) else value
    return [it for name, it in _all_flows() if isinstance(value, ast.Name) and name == value.id] or [value]


@cache
def _comparisons(difference: Difference) -> list[_Comparison]:
    names: list[str] = []

    def is_call(node: Any) -> bool:
        return isinstance(node, ast.Call) and difference.is_call(node)

    def may_have(value: Any) -> bool:
        return any(is_call(part) or _name(part) in names for part in _carriers(value))

    while more := [name for name, value in _all_flows() if name not in names and may_have(value)]:
        names += more
    joined = {part: node for _, node in _nodes() if isinstance(node, ast.BoolOp) for part in node.values}
    found = []
    for file, node in _nodes():
        sides = _sides(node)
        for tested in filter(may_have, sides):
            others = (source for side in sides if side is not tested for source in _sources(side))
            constants = [it for other in others for it in _constants(other) if difference.is_telling(it)]
            if constants and not _agrees(node, joined.get(node), tested, difference):
                is_certain = all(isinstance(it, ast.Await) and is_call(it.value) for it in _sources(tested))
                found.append(_Comparison(f"{file}:{tested.lineno}", constants, is_certain))
    return found


def _carriers(node: Any) -> Iterator[Any]:
    """The parts of an expression whose value may be in its own. One that is only tested or counted is not."""
    is_converted = isinstance(node, ast.Call) and _name(node.func) in ("all", "any", "bool", "len", "sum")
    if is_converted or isinstance(node, ast.Compare | ast.UnaryOp):
        return
    yield node
    for part in (node.body, node.orelse) if isinstance(node, ast.IfExp) else ast.iter_child_nodes(node):
        yield from _carriers(part)


def _sides(node: Any) -> list[Any]:
    """What this node compares."""
    match node:
        case ast.Compare(left, _, others):
            return [left, *others]
        case ast.Match(subject, cases):
            return [subject, *(it.pattern for it in cases)]
        case ast.Call(ast.Attribute(items, "count" | "index" | "remove"), [item]):
            return [items, item]
    return []


def _constants(node: Any) -> list[Any]:
    if isinstance(node, ast.Constant | ast.MatchSingleton):
        return [node.value]
    if isinstance(node, ast.Call | ast.Subscript):
        return [b""] if isinstance(node, ast.Call) and _name(node.func) == "encode" else []
    return [it for part in ast.iter_child_nodes(node) for it in _constants(part)]


def _agrees(comparison: Any, joined: ast.BoolOp | None, tested: Any, difference: Difference) -> bool:
    """Whether both results are known to give the same answer, as in `got is None or got is False`."""

    def answer(result: Any) -> bool | None:
        own = _evaluated(comparison, tested, result)
        if own is None or joined is None:
            return own
        known = [it for part in joined.values if (it := _evaluated(part, tested, result)) is not None]
        return any(known) if isinstance(joined.op, ast.Or) else all(known)

    answers = [list(map(answer, pair)) for pair in difference.pairs]
    return bool(answers) and all(own is not None and own == real for own, real in answers)


def _evaluated(test: Any, tested: Any, result: Any) -> bool | None:
    """With `result` in the place of `tested`. None if it depends on more than that and on plain constants."""
    if ast.dump(test) == ast.dump(tested):
        return bool(result)
    match test:
        case ast.UnaryOp(ast.Not(), operand):
            return None if (inner := _evaluated(operand, tested, result)) is None else not inner
        case ast.Compare(left, [relation], [right]) if type(relation) in _RELATIONS:
            with suppress(ValueError, TypeError):
                values = [result if ast.dump(it) == ast.dump(tested) else ast.literal_eval(it) for it in (left, right)]
                # If it is equal to a list, `tested` holds several results.
                if isinstance(relation, ast.In | ast.NotIn) or all(isinstance(it, int | None) for it in values):
                    return bool(_RELATIONS[type(relation)](*values))
    return None


def _name(node: Any) -> str | None:
    return node.id if isinstance(node, ast.Name) else node.attr if isinstance(node, ast.Attribute) else None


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
