"""May the model still receive the exception of a task that has failed?

An exception that nothing receives violates `handlers-behave`. That is certain once nothing refers to the task. But
after `self.job = spawn(...)` the field may keep it forever, or a later `await self.job` may receive it. So each step
asks whether code that can still run on the node takes a result from a field or a variable that holds the task.

The answer comes from the names in the source. An assignment or a loop makes *aliases*: after `for job in self.jobs`,
`await job` receives from `.jobs` too. A value that is returned or passed to a function counts as received. So a
mistake of this analysis can only keep an exception pending, and reports no false violation.
"""

from __future__ import annotations

import ast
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
_CALLED_BY_LIBRARY = {"disconnected", "on_tick"}
_TOP_LEVEL = ""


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
        case ast.Call(ast.Name(name), arguments) if name in _COLLECTING:
            return set().union(*map(_holders, arguments))
        case ast.Call(ast.Attribute(owner, name)) if name not in _LOOKING:
            return _holders(owner)
        case None | ast.Call() | ast.Compare() | ast.JoinedStr() | ast.Lambda() | ast.UnaryOp() | ast.comprehension():
            return set()
    return set().union(*map(_holders, ast.iter_child_nodes(node)))


class _Source:
    """What the functions of the model do. Those with the same name count as one, with their inner functions."""

    def __init__(self) -> None:
        self.aliases: list[set[str]] = []
        self.received: dict[str, set[str]] = {}
        """By function: the holders from which it may take a result."""
        self.called: dict[str, set[str]] = {}
        """By function: the names that it calls."""
        self.passed_on: set[str] = set()
        """The names that are used without a call, as for a timer."""
        for text in context.texts.values():
            self._visit(ast.parse(text), _TOP_LEVEL)

    def _visit(self, node: Any, function: str, is_called: bool = False) -> None:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and function == _TOP_LEVEL:
            function = node.name
        received = self.received.setdefault(function, set())
        called = self.called.setdefault(function, set())

        match node:
            case ast.Name() | ast.Attribute():
                (called if is_called else self.passed_on).add(_name(node))
                received |= _holders(getattr(node, "value", None)) if _name(node) == "result" else set()
            case ast.Await(value) | ast.Return(value) | ast.Yield(value) | ast.Match(value) | ast.Lambda(_, value):
                received |= _holders(value)
            case ast.Assign(targets, value):
                self._join(*targets, value)
            case ast.AnnAssign(target, _, value) | ast.AugAssign(target, _, value) | ast.NamedExpr(target, value):
                self._join(target, value)
            case ast.For(target, items) | ast.comprehension(target, items):
                self._join(target, items)
            case ast.Call(ast.Attribute(owner, name), arguments) if name in _ADDING and not self._is_own(name):
                self._join(owner, *arguments)
            case ast.Call(callee, arguments, keywords) if _name(callee) not in _LOOKING | _COLLECTING:
                received.update(*map(_holders, [*arguments, *keywords]))
            case ast.arguments():
                received.update(*map(_holders, [*node.defaults, *node.kw_defaults]))

        for child in ast.iter_child_nodes(node):
            self._visit(child, function, isinstance(node, ast.Call) and child is node.func)

    def _is_own(self, name: str) -> bool:
        return any(f"def {name}(" in text for text in context.texts.values())

    def _join(self, *nodes: Any) -> None:
        joined = set().union(*map(_holders, nodes))
        joined = joined.union(*(it for it in self.aliases if it & joined))
        self.aliases = [*(it for it in self.aliases if not it & joined), joined]

    def receivable(self, starts: Iterable[str]) -> set[str]:
        """The holders from which these functions, or any that they may call, take a result."""
        special = (name for name in self.called if name.startswith("__"))
        functions = list({*starts, *special, *self.passed_on, _TOP_LEVEL})
        for function in functions:
            functions += self.called.get(function, set()).difference(functions)

        holders = set().union(*(self.received.get(function, ()) for function in functions))
        return holders.union(*(it for it in self.aliases if it & holders))


_source = cache(_Source)


@cache
def _receivable(role: Any, running: frozenset[str]) -> set[str]:
    """The same on a node whose tasks are in these functions."""
    entries = [it for it in role._methods if it in role._actions or it in _CALLED_BY_LIBRARY or mentions.may_send(it)]
    return _source().receivable([*entries, *running])


def _links(task: Task) -> Iterator[Any]:
    """The coroutine of a task, and each one that it awaits."""
    link = task.coroutine
    while link is not None:
        yield link
        link = link.inner


def may_be_received(failed: Future, node: Any, tasks: Iterable[Task]) -> bool:
    def holds(value: Any) -> bool:
        writer = Writer(node, Seen())
        writer.value(value)
        return writer.holds(failed)

    if mentions.has_name("getattr"):
        return True

    holders = {f".{name}" for name, value in vars(node).items() if holds(value)}
    running = set()
    for task in tasks:
        if task.wait is not None and any(part is failed for part in task.wait.parts()):
            return True
        for link in _links(task):
            if isinstance(link, Frame) and link.plan.path in context.files and link.block is not None:
                running.add(link.plan.name.partition(".<locals>")[0].rpartition(".")[2].rstrip("'"))
                dead = link.plan.stops[link.block].dead
                holders.update(name for name, cell in link.cells().items() if name not in dead and holds(cell))
            elif link.inner is None and holds(link):
                return True

    # The lowering keeps the rest of an expression or of a loop in variables of its own.
    is_in_expression = any(name.startswith("%") for name in holders)
    return is_in_expression or not holders or not holders.isdisjoint(_receivable(node.me._role, frozenset(running)))
