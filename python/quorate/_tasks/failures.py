"""May the model still receive the exception of a task that has failed?

An exception that nothing receives violates `handlers-behave`. That is certain once nothing refers to the task. But
after `self.job = spawn(...)` the field may keep it forever, or a later `await self.job` may receive it. So each step
asks whether code that can still run on the node takes a result from a field or a variable that holds the task.

The answer comes from the names in the source. An assignment or a loop makes *aliases*: after `for job in self.jobs`,
`await job` receives from `.jobs` too. A value that is returned, or passed to a function that is not the model's,
*escapes*. If only that could receive the exception, the source does not show the answer, and the model is refused.
Whether code that may receive the exception does run is a question about all runs, which the checker answers.
"""

from __future__ import annotations

import ast
from enum import Enum, auto
from functools import cache

from .._context import context
from .._frames import Frame
from .._mentions import mentions
from .._values import Seen
from .writer import Writer

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from typing import Any

    from .task import Task
    from .waits import Future

_COLLECTING = {"dict", "enumerate", "iter", "list", "next", "reversed", "sorted", "tuple", "zip"}
"""The functions whose result has the items of their arguments."""
_ADDING = {"append", "appendleft", "extend", "insert", "setdefault", "update"}
"""The methods that put their arguments into their object."""
_LOOKING = {"all", "any", "bool", "cancel", "cancelled", "done", "isinstance", "len", "print", "remove", "sum"}
"""The functions and methods that take no result from a task, and return none."""
_WAITING = {"as_completed", "gather", "shield", "wait", "wait_for"}
"""The functions that take the results of their arguments."""
_ANY_FIELD = ".*"
"""The holder of a value that `getattr` returns."""
_CALLED_BY_LIBRARY = {"disconnected", "on_tick"}
_TOP_LEVEL = ""


class Receipt(Enum):
    AWAITED = auto()
    POSSIBLE = auto()
    UNKNOWN = auto()
    IMPOSSIBLE = auto()


def _name(node: Any) -> str:
    return getattr(node, "id", None) or getattr(node, "attr", "")


def _holders(node: Any) -> set[str]:
    """The variables and the `.attributes` that the value of an expression may come from."""
    match node:
        case ast.Name(name):
            return {name} - {"self"}
        case ast.Attribute(owner, name):
            return {f".{name}"} | _holders(owner)
        case ast.Subscript(container):
            return _holders(container)
        case ast.Call(ast.Name("getattr")):
            return {_ANY_FIELD}
        case ast.Call(ast.Name(name), arguments, keywords) if name in _COLLECTING:
            return set().union(*map(_holders, [*arguments, *keywords]))
        case ast.Call(ast.Attribute(owner, name)) if name not in _LOOKING:
            return _holders(owner)
        case None | ast.Call() | ast.Compare() | ast.JoinedStr() | ast.Lambda() | ast.UnaryOp() | ast.comprehension():
            return set()
    return set().union(*map(_holders, ast.iter_child_nodes(node)))


class _Function:
    """What the functions of the model with one name do, with their inner functions."""

    def __init__(self) -> None:
        self.received: set[str] = set()
        """The holders from which it takes a result."""
        self.escaping: set[str] = set()
        self.called: set[str] = set()
        """The names that it calls."""


class _Source:
    def __init__(self) -> None:
        self.aliases: list[set[str]] = []
        self.functions: dict[str, _Function] = {_TOP_LEVEL: _Function()}
        self.passed_on: set[str] = set()
        """The names that are used without a call, as for a timer."""
        self.parameters: dict[str, list[ast.arguments]] = {}
        """By the name of each function of the model."""

        trees = [ast.parse(text) for text in context.texts.values()]
        for node in (node for tree in trees for node in ast.walk(tree)):
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                self.parameters.setdefault(node.name, []).append(node.args)
        for tree in trees:
            self._visit(tree, self.functions[_TOP_LEVEL])

    def _visit(self, node: Any, function: _Function, is_called: bool = False) -> None:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and function is self.functions[_TOP_LEVEL]:
            function = self.functions.setdefault(node.name, _Function())

        match node:
            case ast.Name() | ast.Attribute():
                (function.called if is_called else self.passed_on).add(_name(node))
                function.received |= _holders(getattr(node, "value", None)) if _name(node) == "result" else set()
            case ast.Await(value):
                function.received |= _holders(value)
            case ast.Return(value) | ast.Yield(value) | ast.Match(value) | ast.Lambda(_, value):
                function.escaping |= _holders(value)
            case ast.arguments():
                function.escaping.update(*map(_holders, [*node.defaults, *node.kw_defaults]))
            case ast.Assign(targets, value):
                for target in targets:
                    self._assign(target, value)
            case ast.AnnAssign(target, _, value) | ast.AugAssign(target, _, value) | ast.NamedExpr(target, value):
                self._join(target, value)
            case ast.For(target, items) | ast.comprehension(target, items):
                self._join(target, items)
            case ast.Call():
                self._call(node, function)

        for child in ast.iter_child_nodes(node):
            self._visit(child, function, isinstance(node, ast.Call) and child is node.func)

    def _assign(self, target: ast.expr, value: ast.expr) -> None:
        match target, value:
            case ast.Tuple(targets), ast.Tuple(values) if not any(type(it) is ast.Starred for it in targets + values):
                for pair in zip(targets, values, strict=False):
                    self._assign(*pair)
            case _:
                self._join(target, value)

    def _call(self, call: ast.Call, function: _Function) -> None:
        name, arguments = _name(call.func), [*call.args, *call.keywords]
        for parameters in self.parameters.get(name, ()):
            self._pass(call, parameters)

        if name in _WAITING:
            function.received.update(*map(_holders, arguments))
        elif name in self.parameters:
            return
        elif name in _ADDING and isinstance(call.func, ast.Attribute):
            self._join(call.func.value, *arguments)
        elif name not in _LOOKING | _COLLECTING:
            function.escaping.update(*map(_holders, arguments))

    def _pass(self, call: ast.Call, parameters: ast.arguments) -> None:
        """Makes each argument an alias of its parameter. With `*` or `**` it may be any of them."""
        names = [it.arg for it in ast.walk(parameters) if isinstance(it, ast.arg) and it.arg != "self"]
        is_unpacked = any(type(it) is ast.Starred for it in call.args) or not all(it.arg for it in call.keywords)
        if is_unpacked or parameters.vararg or parameters.kwarg:
            return self._join(*map(ast.Name, names), *call.args, *call.keywords)

        for name, argument in [*zip(names, call.args, strict=False), *((it.arg, it.value) for it in call.keywords)]:
            self._join(ast.Name(str(name)), argument)

    def _join(self, *nodes: Any) -> None:
        joined = self.with_aliases(set().union(*map(_holders, nodes)))
        self.aliases = [*(it for it in self.aliases if not it & joined), joined]

    def with_aliases(self, holders: set[str]) -> set[str]:
        return holders.union(*(it for it in self.aliases if it & holders))

    def reachable(self, starts: Iterable[str]) -> list[_Function]:
        """These functions, and any that they may call."""
        is_dynamic = mentions.has_name("getattr")
        unnamed = (name for name in self.functions if is_dynamic or name.startswith("__"))
        names = list({*starts, *unnamed, *self.passed_on, _TOP_LEVEL} & self.functions.keys())
        for name in names:
            names += (self.functions[name].called & self.functions.keys()).difference(names)
        return [self.functions[name] for name in names]


_source = cache(_Source)


@cache
def _uses(role: Any, running: frozenset[str]) -> tuple[set[str], set[str]]:
    """The holders that are received, and those that escape, on a node whose tasks are in these functions."""
    entries = [it for it in role._methods if it in role._actions or it in _CALLED_BY_LIBRARY or mentions.may_send(it)]
    source = _source()
    functions = source.reachable([*entries, *running])
    received = set().union(*(it.received for it in functions))
    escaping = set().union(*(it.escaping for it in functions))
    return source.with_aliases(received), source.with_aliases(escaping)


def _links(task: Task) -> Iterator[Any]:
    """The coroutine of a task, and each one that it awaits."""
    link = task.coroutine
    while link is not None:
        yield link
        link = link.inner


def receipt(failed: Future, node: Any, tasks: Iterable[Task]) -> Receipt:
    def holds(value: Any) -> bool:
        writer = Writer(node, Seen())
        writer.value(value)
        return writer.holds(failed)

    holders = {f".{name}" for name, value in vars(node).items() if holds(value)}
    running = set()
    for task in tasks:
        if task.wait is not None and any(part is failed for part in task.wait.parts()):
            return Receipt.AWAITED
        for link in _links(task):
            if isinstance(link, Frame) and link.plan.path in context.files and link.block is not None:
                running.add(link.plan.name.partition(".<locals>")[0].rpartition(".")[2].rstrip("'"))
                dead = link.plan.stops[link.block].dead
                holders.update(name for name, cell in link.cells().items() if name not in dead and holds(cell))
            elif link.inner is None and holds(link):
                return Receipt.POSSIBLE

    # The lowering keeps the rest of an expression or of a loop in variables of its own.
    if not holders or any(name.startswith("%") for name in holders):
        return Receipt.POSSIBLE

    received, escaping = _uses(node.me._role, frozenset(running))
    if holders & received:
        return Receipt.POSSIBLE
    return Receipt.UNKNOWN if holders & escaping or _ANY_FIELD in received | escaping else Receipt.IMPOSSIBLE
