"""A second compilation of the model's plain functions, whose loops and comprehensions call `Folds`.

A twin takes the place of its function's code only while a diagram is built. It has the same result, or raises an
exception that makes the result unknown.
"""

from __future__ import annotations

import ast
import gc
from contextlib import contextmanager
from copy import deepcopy
from functools import cache
from types import CodeType, FunctionType

from .._context import context
from .._mentions import mentions
from .._rewrite import compile_twin

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

_FOLDS = "_quorate_folds"
_ITEMS = "_quorate_items"
_BUILTINS = frozenset(["all", "any", "len", "map", "max", "min", "set", "sum"])
_INTROSPECTION = frozenset(["_getframe", "currentframe", "dir", "eval", "exec", "locals", "super", "vars"])
_COMPREHENSIONS = (ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp)
_BOUND_TO_FRAME = (ast.NamedExpr, ast.Yield, ast.YieldFrom, ast.Await, ast.Nonlocal, ast.Global)
_PLAIN_STATEMENTS = (
    *(ast.Assign, ast.AugAssign, ast.Assert, ast.Expr, ast.Raise, ast.Return),
    *(ast.If, ast.For, ast.While, ast.Break, ast.Continue, ast.Pass),
)

_LOOP = """
_quorate_all = ITEMS
def _quorate_body(_quorate_item, {carried}):
    for TARGET in (_quorate_item,):
        pass
    else:
        return "next", ({carried})
    return "break", ({carried})
_quorate_end = FOLDS.loop(_quorate_all, _quorate_body, ({carried}))
if not _quorate_end:
    for TARGET in _quorate_all:
        pass
elif _quorate_end[0] == "return":
    ({others}) = [None] * {other_count}
    del ({others}), ({carried})
    return _quorate_end[1]
else:
    ({carried}) = _quorate_end[1]
    ({others}) = [None] * {other_count}
    del ({others})
"""
"""Variables that are not carried from item to item are unbound, so a wrong choice of them ends in a `NameError`.

A `return` carries none, and a `finally` may still read them.
"""


@contextmanager
def using_twins(folds: Any) -> Iterator[None]:
    for function, _, twin in _twins():
        function.__builtins__[_FOLDS] = folds
        function.__code__ = twin
    try:
        yield
    finally:
        for function, own, _ in _twins():
            function.__code__ = own


@cache
def _twins() -> list[tuple[Any, CodeType, CodeType]]:
    """The functions that have a twin, with both codes."""
    by_place: dict[Any, list[CodeType]] = {}
    for path, name in context.files.items():
        tree = ast.parse(context.texts[name], path)
        tree = _Twin(tree, _BUILTINS.difference(mentions.scopes[path])).visit(tree)
        codes = [compile_twin(ast.fix_missing_locations(tree), path)]
        for code in codes:
            codes += [it for it in code.co_consts if type(it) is CodeType]
            by_place.setdefault(_place(code), []).append(code)
    # The list leaves out frozen objects, and all are frozen once the model has loaded.
    gc.unfreeze()
    functions = [it for it in gc.get_objects() if type(it) is FunctionType]
    found = [(it, by_place.get(_place(it.__code__), [])) for it in functions]
    return [(it, it.__code__, twins[0]) for it, twins in found if len(twins) == 1]


def _place(code: CodeType) -> tuple[Any, ...]:
    return code.co_filename, code.co_firstlineno, code.co_name, code.co_varnames[: code.co_argcount], code.co_freevars


def _filled(template: str, at: Any, **parts: Any) -> Any:
    """The statements of a template at the position of a node, with these parts in the place of names."""
    parts["FOLDS"] = ast.Name(_FOLDS, ast.Load())

    class Filler(ast.NodeTransformer):
        def visit_Name(self, node: Any) -> Any:
            return parts.get(node.id, node)

    tree = ast.parse(template)
    for node in ast.walk(tree):
        ast.copy_location(node, at)
    return Filler().visit(tree).body


def _expression(template: str, at: Any, **parts: Any) -> Any:
    return _filled(template, at, **parts)[0].value


def _names(*nodes: Any) -> set[str]:
    return {it.id for node in nodes for it in ast.walk(node) if isinstance(it, ast.Name)}


def _assigned(node: Any) -> set[str]:
    """The variables that plain statements bind."""
    if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
        return {node.id}
    children = () if isinstance(node, _COMPREHENSIONS) else ast.iter_child_nodes(node)
    return set().union(*map(_assigned, children))


def _is_movable(node: Any) -> bool:
    """Whether its parts mean the same in an inner function."""
    words = {getattr(it, "id", None) or getattr(it, "attr", None) for it in ast.walk(node)}
    return _INTROSPECTION.isdisjoint(words) and not any(isinstance(it, _BOUND_TO_FRAME) for it in ast.walk(node))


def _bound(node: Any) -> Any:
    """The variable that a node may bind."""
    if isinstance(node, ast.Name):
        return None if isinstance(node.ctx, ast.Load) else node.id
    return next(filter(None, (getattr(node, key, None) for key in ("asname", "name", "arg", "rest"))), None)


class _Uses:
    """Notes at each list comprehension of a function how much of it is `used`: "len", "bag" or "list"."""

    def __init__(self, function: Any, builtins: frozenset[str]) -> None:
        self._builtins = builtins
        self._parents: dict[Any, Any] = {it: node for node in ast.walk(function) for it in ast.iter_child_nodes(node)}

    def note(self) -> None:
        for node, parent in self._parents.items():
            if not isinstance(node, ast.ListComp):
                continue
            uses = [node]
            if isinstance(parent, ast.Assign) and [type(it) for it in parent.targets] == [ast.Name]:
                target: Any = parent.targets[0]
                uses = [it for it in self._parents if getattr(it, "id", None) == target.id and it is not target]
            needs = {self._need(it) for it in uses if it is node or not self._assertion(it)}
            vars(node)["used"] = used = "list" if "list" in needs else "bag" if "bag" in needs else "len"
            for use in uses if used != "list" else ():
                if self._need(use) not in ("len", used):
                    self._assertion(use).lacks_message = True

    def _assertion(self, node: Any) -> Any:
        """The one in whose message a node is."""
        while (parent := self._parents.get(node)) and getattr(parent, "msg", None) is not node:
            node = parent
        return parent

    def _callee(self, node: Any) -> str:
        """The built-in function whose only argument it is."""
        call = self._parents[node]
        is_only = isinstance(call, ast.Call) and call.args == [node] and not call.keywords
        return call.func.id if is_only and getattr(call.func, "id", "") in self._builtins else ""

    def _is_test(self, node: Any) -> bool:
        parent = self._parents[node]
        is_negated = isinstance(parent, ast.UnaryOp) and isinstance(parent.op, ast.Not)
        is_in_test = isinstance(parent, ast.BoolOp) and self._is_test(parent)
        return is_negated or is_in_test or getattr(parent, "test", None) is node

    def _need(self, node: Any) -> str:
        parent = self._parents[node]
        callee = self._callee(node)
        is_plain_text = isinstance(parent, ast.FormattedValue) and not parent.format_spec
        shown = self._parents[parent] if is_plain_text else node
        if callee == "len" or self._is_test(node) or getattr(self._parents[shown], "msg", None) is shown:
            return "len"
        is_counted = getattr(parent, "attr", "") == "count" and getattr(self._parents[parent], "func", None) is parent
        is_searched = getattr(parent, "comparators", None) == [node] and isinstance(parent.ops[0], ast.In | ast.NotIn)
        is_totalled = callee in ("sum", "any", "all") or callee == "set" and self._callee(parent) == "len"
        return "bag" if is_counted or is_searched or is_totalled else "list"


class _Twin(ast.NodeTransformer):
    def __init__(self, module: Any, builtins: frozenset[str]) -> None:
        self._builtins = builtins.difference(map(_bound, ast.walk(module)))
        self._is_on = False
        """Whether the loops here are split."""
        self._is_allowed = True
        """Whether those of an inner function may be."""

    def _visit_scope(self, node: Any) -> Any:
        outer = self._is_on, self._is_allowed
        is_function = not isinstance(node, ast.ClassDef)
        has_class = any(isinstance(it, ast.ClassDef) for it in ast.walk(node))
        self._is_allowed &= not is_function or _is_movable(node) and not has_class
        if is_function and self._is_allowed and not self._is_on:
            _Uses(node, self._builtins).note()
            _note_loops(node, self._builtins)
        self._is_on = is_function and self._is_allowed
        self.generic_visit(node)
        self._is_on, self._is_allowed = outer
        return node

    visit_ClassDef = visit_Lambda = _visit_scope  # noqa: N815

    def visit_FunctionDef(self, node: Any) -> Any:
        """A twin is not linked, so its coroutines would have no plans."""
        is_manager = any(ast.unparse(it).endswith("contextmanager") for it in node.decorator_list)
        if is_manager or isinstance(node, ast.AsyncFunctionDef):
            return _filled(f"{node.name} = FOLDS.give_up()", node)
        return self._visit_scope(node)

    visit_AsyncFunctionDef = visit_FunctionDef  # noqa: N815

    def visit_Try(self, node: Any) -> Any:
        self.generic_visit(node)
        for block in (node.body, getattr(node, "orelse", []), *(it.body for it in getattr(node, "handlers", ()))):
            if block:
                (guard,) = _filled("with FOLDS: pass", node)
                guard.body = block[:]
                block[:] = [guard]
        return node

    visit_TryStar = visit_With = visit_Try  # noqa: N815

    def visit_Assert(self, node: Any) -> Any:
        self.generic_visit(node)
        if node.msg:
            lacking = "FOLDS.give_up() and" if hasattr(node, "lacks_message") else ""
            node.msg = _expression(f"FOLDS.needs_messages and {lacking} MESSAGE", node, MESSAGE=node.msg)
        return node

    def _items(self, node: Any) -> Any:
        node = self.visit(node)
        if isinstance(node, ast.Call):
            node.args.insert(0, node.func)
            node.func = _expression("FOLDS.arranged", node)
        return node

    def _split(self, template: str, comprehension: Any) -> Any:
        first = comprehension.generators[0]
        items = self._items(first.iter)
        first.iter = ast.Name(_ITEMS, ast.Load())
        return _expression(template, comprehension, ITEMS=items, PART=self.generic_visit(comprehension))

    def _total(self, kind: str, node: Any) -> Any:
        first, *inner = node.generators
        is_apart = _names(*(it.target for it in inner)).isdisjoint(_names(first, *(it.iter for it in inner)))
        if inner and is_apart and {"sum", "len"} <= self._builtins:
            part = ast.copy_location(type(node)(node.elt, inner), node)
            node.elt = _expression(f"{kind}(PART)", node, PART=part)
            node.generators = [first]
            kind = "sum" if kind == "len" else kind
        is_lazy = isinstance(node, ast.GeneratorExp)
        return self._split(f"FOLDS.total({kind!r}, {is_lazy}, ITEMS, lambda {_ITEMS}: {kind}(PART))", node)

    def _collection(self, kind: str, node: Any) -> Any:
        part = ast.copy_location((ast.SetComp if kind == "set" else ast.ListComp)(node.elt, node.generators), node)
        return self._split(f"FOLDS.collection({kind!r}, ITEMS, lambda {_ITEMS}: PART)", part)

    def _builtin(self, node: Any, argument_count: int) -> str:
        is_call = self._is_on and isinstance(node, ast.Call) and len(node.args) == argument_count
        return node.func.id if is_call and getattr(node.func, "id", "") in self._builtins else ""

    def visit_Call(self, node: Any) -> Any:
        name = self._builtin(node, 1)
        source = node.args[0] if name else None
        if source and self._builtin(source, 2) == "map" and not source.keywords:
            function, items = source.args
            if isinstance(function, ast.Name | ast.Lambda) and not isinstance(items, ast.Starred):
                source = _expression("(CALL(_quorate_it) for _quorate_it in ALL)", source, CALL=function, ALL=items)
        if isinstance(source, ast.GeneratorExp | ast.ListComp):
            is_total = name in ("sum", "any", "all") or name == "len" and isinstance(source, ast.ListComp)
            if is_total and not node.keywords:
                return self._total(name, source)
            if name == "set" and not node.keywords:
                return self._collection(name, source)
            if name in ("min", "max") and all(it.arg == "default" and not _names(it) for it in node.keywords):
                node.args = [self._collection(name, source)]
                return node
        return self.generic_visit(node)

    def visit_SetComp(self, node: Any) -> Any:
        return self._collection("set", node) if self._is_on else self.generic_visit(node)

    def visit_ListComp(self, node: Any) -> Any:
        if not self._is_on:
            return self.generic_visit(node)
        if node.used == "len" and "len" in self._builtins:
            return _expression("[None] * LENGTH", node, LENGTH=self._total("len", node))
        return self._collection("bag" if node.used == "bag" else "list", node)

    def visit_For(self, node: Any) -> Any:
        if not hasattr(node, "carried"):
            return self.generic_visit(node)
        others = _assigned(node) - node.carried
        carried, unbound = ("".join(f"{it}, " for it in sorted(names)) for names in (node.carried, others))
        template = _LOOP.format(carried=carried, others=unbound, other_count=len(others))
        statements = _filled(template, node, ITEMS=self._items(node.iter), TARGET=node.target)
        split = statements[1].body[0]
        whole = statements[3].body[0]
        split.body = deepcopy(node.body)
        whole.body = node.body
        for inner in [it for statement in split.body for it in ast.walk(statement) if isinstance(it, ast.Return)]:
            inner.value = _expression("'return', VALUE", inner, VALUE=inner.value or ast.Constant(None))
        self.generic_visit(split)
        self.generic_visit(whole)
        return statements


def _note_loops(function: Any, builtins: frozenset[str]) -> None:
    """Notes the `carried` variables at each loop whose body can become a function."""
    nodes = list(ast.walk(function))[1:]
    calls = [it for it in nodes if isinstance(it, ast.Call) and getattr(it.func, "id", "") in builtins - {"map"}]
    consumed = [it.args[0] for it in calls if len(it.args) == 1]
    lazy = [
        it for it in nodes if isinstance(it, ast.FunctionDef | ast.Lambda | ast.GeneratorExp) and it not in consumed
    ]
    # A closure would not see what the body assigns, or would see the variable of an earlier item.
    captured = _names(*lazy)
    for loop in nodes:
        if not isinstance(loop, ast.For) or loop.orelse or not captured.isdisjoint(_assigned(loop)):
            continue
        if all(isinstance(it, _PLAIN_STATEMENTS) for it in ast.walk(loop) if isinstance(it, ast.stmt)):
            assignments = [it for it in nodes if isinstance(it, ast.Assign | ast.AnnAssign)]
            earlier = [it for it in assignments if it.lineno < loop.lineno and it.col_offset <= loop.col_offset]
            vars(loop)["carried"] = _assigned(loop) & set().union(*map(_assigned, earlier))
