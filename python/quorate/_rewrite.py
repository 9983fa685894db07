"""Compiles the source of a model.

Sets become those of `_order`, and `_mistakes` sees what could hide a failure.

`_lower` makes coroutines plain data, and `_mentions` gets what the checker must know in advance.
"""

from __future__ import annotations

import ast
import sys

from ._compiled import Compiled
from ._context import context
from ._mentions import Mentions, mentions
from ._probes import probed

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from types import CodeType
    from typing import Any, NoReturn

NEWEST_PYTHON = (3, 15)
"""The last version of which `_grammar` has all syntax."""

_LEAVES = (ast.Name, ast.Constant, ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Lambda)
_DURATIONS = {"sleep": (0, 1000), "timeout": (0, 1000), "wait_for": (1, 1000)}
"""Functions with a duration: the place of the first such argument, and its unit in milliseconds."""
_DURATIONS |= {"expire": (1, 1000), "grant": (0, 1000), "pexpire": (1, 1), "receive": (0, 1000)}
_DURATIONS |= {"blmove": (2, 1000), "blpop": (1, 1000), "brpop": (1, 1000)}
_ONE_DURATION = {"psetex": (1, 1), "set": (2, 1000), "setex": (1, 1000)}
"""Functions whose further arguments are no durations."""
_UNITS = {
    "ms": 1,
    "time_ms": 1,
    "px": 1,
    **dict.fromkeys(("at_most", "ex", "seconds", "timeout", "ttl", "visibility"), 1000),
}
"""The same for keyword arguments."""
_LOCAL_WAITS = ("choose", "sleep", "until")


def compile_model(source: str, path: str) -> Compiled:
    tree = ast.parse(source, path)
    if sys.version_info[:2] > NEWEST_PYTHON:
        from ._grammar import refuse_unknown_syntax

        refuse_unknown_syntax(tree, path)

    return _Rewriter(path).compile(probed(tree, path))


def compile_twin(tree: ast.Module, path: str) -> CodeType:
    """Compiles a module without coroutines once more, after the model has loaded."""
    rewriter = _Rewriter(path)
    rewriter.mentions = Mentions()
    return rewriter.compile(tree).code


def _inside(*nodes: Any) -> Iterator[Any]:
    """The nodes and their descendants, without the contents of inner functions and classes."""
    pending = list(nodes[::-1])
    while pending:
        node = pending.pop()
        yield node
        if not isinstance(node, _LEAVES):
            pending += reversed(list(ast.iter_child_nodes(node)))


def _call(function: str, argument: Any) -> Any:
    name = ast.copy_location(ast.Name(function, ast.Load()), argument)
    return ast.copy_location(ast.Call(name, [argument], []), argument)


def _name(node: Any) -> str:
    """That of a variable or an attribute."""
    return getattr(node, "id", None) or getattr(node, "attr", "")


def _refuse(path: str, node: Any, message: str) -> NoReturn:
    raise SyntaxError(message, (path, node.lineno, node.col_offset + 1, None))


class _Rewriter(ast.NodeTransformer):
    def __init__(self, path: str) -> None:
        self.path = path
        self.mentions = mentions if path in context.files else Mentions()
        self.prefix = ""
        """Of the qualified names in the current scope."""
        self.is_lowered = False
        self.compiled = Compiled()

    def compile(self, tree: ast.Module) -> Compiled:
        # With `-O`, the asserts of the properties would be removed.
        self.compiled.code = compile(self.visit(tree), self.path, "exec", dont_inherit=True, optimize=0)
        return self.compiled

    def visit_Set(self, node: Any) -> Any:
        return _call("_quorate_ordered", self.generic_visit(node))

    visit_SetComp = visit_Set  # noqa: N815

    def visit_BinOp(self, node: Any) -> Any:
        """An operator on the keys or the items of a dict gives a built-in set."""
        self.generic_visit(node)
        may_be_set = isinstance(node.op, ast.BitAnd | ast.BitOr | ast.BitXor | ast.Sub)
        return _call("_quorate_ordered", node) if may_be_set and not isinstance(node.right, ast.Constant) else node

    def _is_plain_model_code(self) -> bool:
        return not self.is_lowered and self.path in context.files

    def visit_Expr(self, node: Any) -> Any:
        """`_falsify` cannot see a missing `assert`. `all` or `any` of calls may be there for their effects."""
        test = node.value
        if isinstance(test, ast.Call) and getattr(test.func, "id", "") in ("all", "any") and test.args:
            test = getattr(test.args[0], "elt", None)
        if isinstance(test, ast.BoolOp):
            test = test.values[-1]
        if isinstance(test, ast.Compare) or isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
            _refuse(self.path, node, "the result of this test is not used; put `assert`, `return` or `_ =` before it")
        self.generic_visit(node)
        match node.value:
            case ast.Call(function, [ast.Call() as work, *_]) if _name(function) == "spawn":
                node.value.args[0] = _call("_quorate_watched", work) if self.path in context.files else work
        return node

    def visit_Assert(self, node: Any) -> Any:
        """`_falsify` does not cover the assertions of handlers."""
        if isinstance(node.test, ast.Tuple | ast.GeneratorExp):
            _refuse(self.path, node, "this is always true; write `assert test, message` or `assert all(...)`")
        return self.generic_visit(node)

    def visit_Attribute(self, node: Any) -> Any:
        """These methods are written in C, where `_purity` cannot guard them."""
        owner = _name(node.value)
        self.mentions.attributes.add((getattr(node.value, "id", ""), node.attr))
        if owner in ("date", "datetime") and node.attr in ("now", "today", "utcnow"):
            _refuse(self.path, node, "a model cannot read the clock; use a timer")
        return self.generic_visit(node)

    def visit_arg(self, node: Any) -> Any:
        """An annotation such as `int | Entry` stays as it is."""
        return node

    def visit_Import(self, node: ast.Import) -> ast.AST:
        self.mentions.imported.update(alias.name.partition(".")[0] for alias in node.names)
        return self.generic_visit(node)

    def visit_ImportFrom(self, node: ast.ImportFrom) -> ast.AST:
        if node.module and not node.level:
            self.mentions.imported.add(node.module.partition(".")[0])
        return self.generic_visit(node)

    def visit_alias(self, node: Any) -> Any:
        self.mentions.names.update([node.name] if node.asname else [])
        return node

    def visit_Name(self, node: Any) -> Any:
        if isinstance(node.ctx, ast.Load):
            self.mentions.names.add(node.id)
        return node

    def visit_Await(self, node: Any) -> Any:
        operand = node.value
        self.mentions.awaits_calls |= getattr(getattr(operand, "func", None), "id", "") not in _LOCAL_WAITS
        return self.generic_visit(node)

    def visit_For(self, node: Any) -> Any:
        if self.is_lowered and any(isinstance(it, ast.Await | ast.AsyncWith) for it in _inside(node)):
            sources = [it.iter for it in getattr(node, "generators", [node])]
            names = set(map(_name, _inside(*sources)))
            self.mentions.waiting_loops.append((self.path, node.lineno, names))
        return self.generic_visit(node)

    visit_ListComp = visit_DictComp = visit_For  # noqa: N815

    def visit_AsyncWith(self, node: Any) -> Any:
        self.mentions.awaits_calls = True
        return self.generic_visit(node)

    visit_AsyncFor = visit_AsyncWith  # noqa: N815

    def visit_Constant(self, node: ast.Constant) -> ast.AST:
        if isinstance(node.value, str):
            self.mentions.texts.add(node.value)
        return node

    def visit_Tuple(self, node: ast.Tuple) -> ast.AST:
        self._note_command(node.elts)
        return self.generic_visit(node)

    def _note_command(self, words: list[ast.expr]) -> None:
        match words:
            case [ast.Constant(str(name)), *arguments]:
                self.mentions.commands.add((name, len(arguments)))

    def visit_Call(self, node: Any) -> Any:
        self.generic_visit(node)
        name = _name(node.func)
        self.mentions.called.add(getattr(node.func, "id", ""))
        if name == "execute_command":
            self._note_command(node.args)
        elif isinstance(node.func, ast.Attribute):
            self.mentions.commands.add((name, len(node.args)))
        self.mentions.keywords.update(it.arg for it in node.keywords if it.arg)
        self.mentions.compares_texts |= any(it.arg == "key" and _name(it.value) == "str" for it in node.keywords)
        first, unit = _DURATIONS.get(name) or _ONE_DURATION.get(name, (len(node.args), 0))
        found = [(it, unit) for it in node.args[first : first + 1 if name in _ONE_DURATION else None]]
        found += [(it.value, unit) for it in node.keywords if it.arg == "time"]
        found += [(it.value, _UNITS[it.arg]) for it in node.keywords if it.arg in _UNITS]
        self.mentions.durations += [(self.path, *duration) for duration in found]
        if name == "isinstance" and node.args:
            node.args[0] = _used(node.args[0])
        _spare_orders(node)
        return node

    def visit_Assign(self, node: Any) -> Any:
        self.generic_visit(node)
        targets = getattr(node, "targets", None) or [node.target]
        if isinstance(node.value, ast.Call) and any(getattr(it, "id", "_") != "_" for it in targets):
            node.value = _used(node.value)
        return node

    visit_NamedExpr = visit_Assign  # noqa: N815

    def visit_AnnAssign(self, node: Any) -> Any:
        """An annotation such as `int | Entry` stays as it is."""
        annotation, node.annotation = node.annotation, ast.Constant(None)
        self.visit_Assign(node).annotation = annotation
        return node

    def visit_Compare(self, node: Any) -> Any:
        self.generic_visit(node)
        if any(isinstance(it, ast.Lt | ast.LtE | ast.Gt | ast.GtE) for it in node.ops):
            operands = (node.left, *node.comparators)
            self.mentions.compares_texts |= any(type(it) is ast.Call and _name(it.func) == "str" for it in operands)
        if isinstance(node.ops[0], ast.Is | ast.IsNot):
            node.left = _used(node.left)
        return node

    def visit_Match(self, node: Any) -> Any:
        self.generic_visit(node)
        node.subject = _used(node.subject)
        return node

    def visit_Try(self, node: Any) -> Any:
        """See `_mistakes`."""
        self.generic_visit(node)
        if self.is_lowered:
            return node
        handlers, node.handlers = node.handlers, []
        for handler in handlers:
            caught = [handler.type] if handler.type else []
            mistakes = ast.Call(ast.Name("_quorate_mistakes", ast.Load()), caught, [])
            guard = ast.copy_location(ast.ExceptHandler(mistakes, None, [ast.Raise()]), handler)
            node.handlers += [ast.fix_missing_locations(guard), handler]
        if node.finalbody and self._is_plain_model_code():
            first = ast.Expr(ast.Call(ast.Name("_quorate_raise_mistake", ast.Load()), [], []))
            node.finalbody.insert(0, ast.fix_missing_locations(ast.copy_location(first, node.finalbody[0])))
        return node

    visit_TryStar = visit_Try  # noqa: N815

    def visit_With(self, node: Any) -> Any:
        self.generic_visit(node)
        if self._is_plain_model_code():
            for item in node.items:
                item.context_expr = _call("_quorate_unsuppressed", item.context_expr)
        return node

    def visit_ClassDef(self, node: Any) -> Any:
        return self._visit_scope(node, f"{node.name}.", is_lowered=False)

    def visit_FunctionDef(self, node: Any) -> Any:
        place = self.path, min(it.lineno for it in (node, *node.decorator_list)), node.name
        for inner in _inside(*node.body):
            if isinstance(inner, ast.Assert | ast.Raise):
                self.compiled.asserting.add(place)
            elif isinstance(inner, ast.Return) and inner.value:
                self.compiled.returning.add(place)
        # Other generators stay real ones, which a task cannot keep across an `await`.
        decorators = list(map(_name, node.decorator_list))
        is_lowered = isinstance(node, ast.AsyncFunctionDef) or "contextmanager" in decorators
        is_lowered &= isinstance(node, ast.AsyncFunctionDef) or any(type(it) is ast.Yield for it in _inside(*node.body))
        if isinstance(node, ast.AsyncFunctionDef):
            self.compiled.coroutines.add(node.name)
        self._visit_scope(node, f"{node.name}.<locals>.", is_lowered)
        if not is_lowered:
            return node
        from ._lower import lower

        return lower(node, self.prefix + node.name, self.path, self.compiled.plans)

    visit_AsyncFunctionDef = visit_FunctionDef  # noqa: N815

    def _visit_scope(self, node: Any, prefix: str, is_lowered: bool) -> Any:
        outer = self.prefix, self.is_lowered
        self.prefix, self.is_lowered = self.prefix + prefix, is_lowered
        self.generic_visit(node)
        self.prefix, self.is_lowered = outer
        return node


def _spare_orders(call: ast.Call) -> None:
    """Without this, `sorted(table.items())` would run its call again for each order of the dict."""
    match call:
        case ast.Call(ast.Name("sorted"), [ast.Call(ast.Attribute(attr="items" | "keys") as view, [], [])], []):
            mapping = _call("_quorate_for_sorting", view.value)
            mapping.args.insert(0, ast.copy_location(ast.Name("sorted", ast.Load()), call.func))
            view.value = mapping


def _used(node: Any) -> Any:
    """Notices a call of another node whose `await` is missing."""
    return node if isinstance(node, ast.Attribute | ast.Await | ast.Starred) else _call("_quorate_used", node)
