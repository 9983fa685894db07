"""Finds the code of a model that no step has reached, after a search.

It leaves out what is not meant to run: branches that a parameter or a deviation switches off, the methods that only
such branches or properties use, and branches that end in `assert False`.
"""

from __future__ import annotations

import ast

from ._context import ModelError, context
from ._history import kinds
from ._nodes import Node
from ._probes import FUNCTIONS, blocks, has_docstring, numbers

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

_PURE_CALLS = ("bool", "len", "max", "min", "range", "sorted")
_IMPOSSIBLE = ("AssertionError", "NotImplementedError", "assert_never")
_TAKING_METHODS = ("choose", "set_timer", "try_save")
_EXITS = (ast.Break, ast.Continue, ast.Raise, ast.Return)
_TEXT_CHARS = 100
_FAULTS = {"TimeoutError": "timeouts", "ConnectionError": "crashes", "disconnected": "crashes", "start": "crashes"}


def unreached(reached: set[int], modules: list[dict[str, Any]], texts: dict[str, str]) -> list[dict[str, Any]]:
    """The ranges of lines, in the order of the files. `reached` has the probes of all steps.

    Without any, the ranges that are not meant to run follow, marked as `off`.
    """
    wanted: set[str] = set()
    files = [File(module, texts[context.files[module["__file__"]]], reached, wanted) for module in modules]
    idle = [(file, method) for file in files for method in file.idle_methods]
    excused = _used_elsewhere(files, idle) if idle else set()
    while due := [it for it in idle if it[1].name in wanted or it[1] not in excused]:
        idle = [it for it in idle if it not in due]
        for file, method in due:
            file.report(method.body, method)
    found = [lines for file in files for lines in sorted(file.found, key=lambda lines: lines["line"])]
    if not reached:
        found += [file.off([method]) for file, method in idle]
        found += [file.off(statements) for file in files for statements in file.switched_off()]
    return found


def _used_elsewhere(files: list[File], idle: list[tuple[File, Any]]) -> set[Any]:
    """The idle methods that a property or a branch which is off may lead to. A property changes no field."""
    in_idle = {node for file, method in idle for node in file.enabled_nodes(method, is_deep=True)}
    pending = [node for file in files for node in ast.walk(file.tree) if node not in in_idle]
    used: set[Any] = set()
    while pending:
        mentioned = {name for node in pending for name in _names(node)}
        called = {name for node in pending if isinstance(node, ast.Call) or _is_on_self(node) for name in _names(node)}
        found = {method for _, method in idle if method.name in (called if _changes(method) else mentioned)} - used
        used |= found
        pending = [node for method in found for node in ast.walk(method)]
    return used


def _changes(method: Any) -> bool:
    return any(isinstance(it, ast.Attribute) and isinstance(it.ctx, ast.Store) for it in ast.walk(method))


def _names(node: Any) -> list[str]:
    """The methods that a node of the tree may name. The name of a field counts only where a method is expected."""
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        handlers = node.args[:1] if node.func.attr in _TAKING_METHODS else []
        return [it.attr for it in (node.func, *handlers) if isinstance(it, ast.Attribute)]
    name = node.value if isinstance(node, ast.Constant) else getattr(node, "attr", None)
    owners = (*(ref._role for ref in context.nodes), *kinds.values())
    return [name] if isinstance(name, str) and all(name not in owner._fields for owner in owners) else []


def _is_on_self(node: Any) -> bool:
    return isinstance(node, ast.Attribute) and getattr(node.value, "id", "") == "self"


def _is_impossible(statement: Any) -> bool:
    if isinstance(statement, ast.Assert):
        return isinstance(statement.test, ast.Constant) and not statement.test.value
    value = statement.exc if isinstance(statement, ast.Raise) else getattr(statement, "value", None)
    return getattr(getattr(value, "func", value), "id", None) in _IMPOSSIBLE


class File:
    """A module of the model. `wanted` collects the names in the code that has run, or is reported."""

    def __init__(self, module: dict[str, Any], text: str, reached: set[int], wanted: set[str]) -> None:
        self.tree = ast.parse(text)
        self.found: list[dict[str, Any]] = []
        self.idle_methods: list[Any] = []
        """The methods of roles that no step has entered."""
        self._functions: list[tuple[str, Any]] = []
        """Those outside of other functions, each with the name of its class."""
        self._module, self._lines, self._reached, self._wanted = module, text.split("\n"), reached, wanted
        self._locals: dict[int, set[str]] = {}
        """By the identity of a node in a function: the variables of that function."""
        self._outside(self.tree.body, "")

    def _outside(self, body: list[Any], owner: str) -> None:
        for statement in body:
            if not isinstance(statement, FUNCTIONS):
                for _, block in blocks(statement):
                    self._outside(block, statement.name if isinstance(statement, ast.ClassDef) else owner)
                continue
            self._functions.append((owner, statement))
            nodes = list(ast.walk(statement))
            stored = {it.id for it in nodes if isinstance(it, ast.Name) and not isinstance(it.ctx, ast.Load)}
            bound = {getattr(it, "arg", None) or getattr(it, "name", None) or "" for it in nodes[1:]}
            self._locals.update(dict.fromkeys(map(id, nodes), stored | bound))
            if self._is_entered(statement):
                self._block(statement.body, statement)
            elif self._is_method(owner, statement):
                self.idle_methods.append(statement)

    def _is_method(self, owner: str, function: Any) -> bool:
        """Whether some node has this method. It lacks an action whose `when` the parameters make false."""
        keywords = [it for call in function.decorator_list for it in getattr(call, "keywords", ())]
        guards = [it.value.body for it in keywords if it.arg == "when" and isinstance(it.value, ast.Lambda)]
        if any(self.truth(guard) is False for guard in guards):
            return False

        for role in {ref._role for ref in context.nodes}:
            base = next((base for base in role.__mro__ if function.name in vars(base)), None)
            if base and (base.__module__, base.__name__) == (self._module["__name__"], owner):
                member = vars(base)[function.name]
                code = getattr(getattr(member, "__wrapped__", member), "__code__", None)
                # A class may define a method in both branches of an `if`.
                first = min(it.lineno for it in (function, *function.decorator_list))
                is_other = code is not None and not first <= code.co_firstlineno <= function.end_lineno
                if not function.name.startswith("__") and not (is_other and not function.decorator_list):
                    return True
        return False

    def _is_skipped(self, statement: Any) -> bool:
        number = numbers.get((self._module["__file__"], statement.lineno, statement.col_offset))
        return number is not None and number not in self._reached

    def _is_entered(self, function: Any) -> bool:
        return not self._is_skipped(function.body[len(function.body) > 1 and has_docstring(function.body)])

    def _block(self, body: list[Any], header: Any) -> None:
        """Goes through a block whose header has run."""
        for index, statement in enumerate(body):
            if self._is_skipped(statement):
                self.report(body[index:], None if index else header)
                return
            self._want(statement, is_deep=False)
            if not isinstance(statement, FUNCTIONS) or self._is_entered(statement):
                for inner, block in self._enabled(statement):
                    is_fixed = isinstance(statement, ast.Match) and self.constant(statement.subject)
                    if not (is_fixed and self._is_skipped(block[0])):
                        self._block(block, None if block is getattr(statement, "orelse", None) else inner)
            if self._exits(statement):
                return

    def report(self, body: list[Any], header: Any) -> None:
        """Adds the statements of a block from the first that has not run."""
        while body and isinstance(body[0], ast.If) and self.truth(body[0].test) is False:
            body, header = [*body[0].orelse, *body[1:]], None
        if not body or _is_impossible(body[-1]):
            return
        for statement in body[: self._end(body)]:
            self._want(statement, is_deep=True)
        start = header if isinstance(header, (*FUNCTIONS, ast.ExceptHandler)) else body[0]
        shown = [start.lineno] if isinstance(header, FUNCTIONS) or header is None else []
        shown = shown or sorted({getattr(header, "pattern", header).lineno, body[0].lineno})
        text = " ".join(self._lines[line - 1].strip() for line in shown)
        file, text = context.files[self._module["__file__"]], text[:_TEXT_CHARS] + "…" * (len(text) > _TEXT_CHARS)
        lines = {"file": file, "line": start.lineno, "last_line": body[-1].end_lineno, "text": text}
        self.found.append({**lines, "fault": self._fault(header, start.lineno)})

    def _fault(self, header: Any, line: int) -> str | None:
        """The fault that a block handles, if its `except` or its method says so."""
        names = [it.name for _, it in self._functions if it.lineno <= line <= it.end_lineno]
        if isinstance(header, ast.ExceptHandler) and header.type:
            names[:0] = [getattr(it, "id", "") or getattr(it, "attr", "") for it in ast.walk(header.type)]
        return next((_FAULTS[name] for name in names if name in _FAULTS), None)

    def off(self, statements: list[Any]) -> dict[str, Any]:
        lines = {"line": statements[0].lineno, "last_line": statements[-1].end_lineno}
        return {"file": context.files[self._module["__file__"]], **lines, "text": "", "off": True}

    def switched_off(self) -> Iterator[list[Any]]:
        """The methods that no node of this instance has, and the statements that it switches off."""
        for owner, function in self._functions:
            kind = self._module.get(owner)
            is_of_role = isinstance(kind, type) and issubclass(kind, Node) and not function.name.startswith("__")
            if is_of_role and not self._is_method(owner, function):
                yield [function]
            else:
                yield from self.off_within(function.body)

    def off_within(self, body: list[Any]) -> Iterator[list[Any]]:
        end = self._end(body)
        for statement in body[:end]:
            # Only a run shows which case of a constant is taken.
            is_fixed = isinstance(statement, ast.Match) and self.constant(statement.subject)
            enabled = [] if is_fixed else [block for _, block in self._enabled(statement)]
            for _, block in blocks(statement):
                yield from self.off_within(block) if block in enabled else [block]
        if body[end:]:
            yield body[end:]

    def _enabled(self, statement: Any) -> Iterator[tuple[Any, list[Any]]]:
        """The blocks of a statement that this instance has not switched off."""
        test = getattr(statement, "test", None) or getattr(statement, "iter", None)
        truth = self.truth(test) if test else None
        for header, block in blocks(statement):
            if block is getattr(statement, "body", None):
                is_off = truth is False
            elif isinstance(header, ast.match_case):
                is_off = header.guard is not None and self.truth(header.guard) is False
            else:
                is_off = truth is True and isinstance(statement, ast.If | ast.While)
            if not is_off:
                yield header, block

    def _exits(self, statement: Any) -> bool:
        """Whether the next statement cannot run in this instance."""
        if not isinstance(statement, ast.If):
            return isinstance(statement, _EXITS)
        truth = self.truth(statement.test)
        branches = [statement.body] * (truth is not False) + [statement.orelse] * (truth is not True)
        return all(any(map(self._exits, branch)) for branch in branches)

    def _end(self, block: list[Any]) -> int:
        """How many statements of a block can run in this instance."""
        return next((index + 1 for index, statement in enumerate(block) if self._exits(statement)), len(block))

    def _want(self, node: Any, *, is_deep: bool) -> None:
        self._wanted.update(name for inner in self.enabled_nodes(node, is_deep=is_deep) for name in _names(inner))

    def enabled_nodes(self, node: Any, *, is_deep: bool) -> Iterator[Any]:
        """A node and what it contains, without what is switched off. Only `is_deep` includes inner statements."""
        yield node
        children = [
            it for it in ast.iter_child_nodes(node) if not isinstance(it, ast.stmt | ast.ExceptHandler | ast.match_case)
        ]
        if isinstance(node, ast.IfExp):
            truth = self.truth(node.test)
            children = [node.test, *[node.body] * (truth is not False), *[node.orelse] * (truth is not True)]
        elif isinstance(node, ast.BoolOp):
            ends = [self.truth(value) is isinstance(node.op, ast.Or) for value in node.values]
            children = [*node.values[: ends.index(True) + 1 if True in ends else None]]
        elif is_deep and isinstance(node, ast.stmt):
            children += [statement for _, block in self._enabled(node) for statement in block[: self._end(block)]]
        for child in children:
            yield from self.enabled_nodes(child, is_deep=is_deep)

    def truth(self, test: Any) -> bool | None:
        """None if it depends on the state."""
        if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
            truth = self.truth(test.operand)
            return None if truth is None else not truth
        if isinstance(test, ast.BoolOp):
            truths, deciding = list(map(self.truth, test.values)), isinstance(test.op, ast.Or)
            return deciding if deciding in truths else None if None in truths else not deciding
        if isinstance(test, ast.IfExp) and (truth := self.truth(test.test)) is not None:
            return self.truth(test.body if truth else test.orelse)
        values = self.constant(test)
        return bool(values[0]) if values else None

    def constant(self, expression: Any) -> list[Any]:
        """The value of an expression over global names, which no step changes. Empty for any other."""
        for node in ast.walk(expression):
            is_variable = isinstance(node, ast.Name) and node.id in self._locals.get(id(expression), ())
            if is_variable or isinstance(node, ast.Call) and getattr(node.func, "id", "") not in _PURE_CALLS:
                return []
        try:
            return [eval(compile(ast.Expression(expression), "<test>", "eval"), self._module)]
        except (Exception, ModelError):
            context.mistake = None
            return []
