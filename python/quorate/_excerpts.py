"""The functions of a model that one step runs, and their lines. The explorer shows them.

A statement has run if its probe was reached and a tracer has seen its line. Neither is enough: an exception may skip a
statement that has no probe of its own, and the code that resumes a task has the lines of statements that it jumps over.
"""

from __future__ import annotations

import ast
from functools import cache

from ._context import context, is_typo, own_places
from ._frames import Frame
from ._probes import FUNCTIONS, blocks, numbers, reached
from ._show import variables
from ._steps import enabled_actions

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    Place = tuple[str, int]


class Recording:
    """Follows one step. Pass `tracer` to `sys.settrace`."""

    def __init__(self) -> None:
        self._seen: dict[Place, int] = {}
        """Each line, with its position in the order of their first execution."""
        self._frames: list[Frame] = []
        self._resumed: list[Place] = []
        self._failed: list[Place] = []
        self._is_typo = False
        self._variables: dict[Place, dict[str, Any]] = {}
        """By the first line of a function: its variables when the step last left it."""

    def tracer(self, frame: Any, event: str, _: object) -> Any:
        if frame.f_code.co_filename not in context.files or event == "call" and _is_in_guard(frame):
            return None
        if event == "line":
            self._seen.setdefault((frame.f_code.co_filename, frame.f_lineno), len(self._seen))
        elif event == "return" and not frame.f_code.co_name.startswith("<"):
            self._variables[frame.f_code.co_filename, frame.f_code.co_firstlineno] = dict(frame.f_locals)
        elif event == "call" and frame.f_back.f_code is Frame.resume.__code__:
            resumed, block = (frame.f_back.f_locals[name] for name in ("self", "block"))
            if all(resumed is not other for other in self._frames):
                self._frames.append(resumed)
                if block:
                    self._resumed.append(place := (resumed.plan.path, resumed.plan.stops[block].line))
                    self._seen.setdefault(place, len(self._seen))
        return self.tracer

    def fail(self, error: BaseException) -> None:
        self._failed = own_places(error)[-1:]
        self._is_typo = is_typo(error)

    def excerpts(self) -> list[dict[str, Any]]:
        """In the order in which the step has entered the functions."""
        waiting = [place for frame in self._frames if frame.block and (place := frame.place())]
        marks = {"resumes": self._resumed, "waits": waiting, "fails": self._failed}
        found = []
        for path in dict.fromkeys(path for path, _ in self._seen):
            lines = context.texts[context.files[path]].split("\n")
            for name, function in _functions(path):
                span = range(min(it.lineno for it in (function, *function.decorator_list)), function.end_lineno + 1)
                marked = {key: [n for n in span for it in places if it == (path, n)] for key, places in marks.items()}
                marked["ran"] = sorted(set(self._ran(function.body, path)))
                if any(marked.values()):
                    text = "\n".join(lines[span[0] - 1 : span[-1]])
                    turn = min((self._seen[path, n] for n in span if (path, n) in self._seen), default=0)
                    excerpt = {"file": context.files[path], "name": name, "line": span[0], "text": text}
                    own = self._variables.get((path, function.lineno)) or self._variables.get((path, span[0]), {})
                    found.append((turn, {**excerpt, **marked, "typo": self._is_typo, "locals": variables(own.items())}))
        return [excerpt for _, excerpt in sorted(found, key=lambda pair: pair[0])]

    def _ran(self, body: list[Any], path: str) -> Iterator[int]:
        """The lines of the statements in a block that have run. A compound statement has only those of its header."""
        is_reached = False
        for statement in body:
            probe = numbers.get((path, statement.lineno, statement.col_offset))
            is_reached = is_reached if probe is None else probe in reached
            inner = blocks(statement)
            header = range(statement.lineno, _header_end(statement, inner) + 1)
            # The probe of a loop is before its first turn, which may have been in an earlier step.
            is_loop = isinstance(statement, ast.While | ast.For | ast.AsyncFor)
            if (is_reached or is_loop) and any((path, line) in self._seen for line in header):
                yield from header
            for _, block in inner:
                yield from self._ran(block, path)


def _header_end(statement: Any, inner: list[tuple[Any, list[Any]]]) -> int:
    if not inner:
        return int(statement.end_lineno)
    parts: list[Any] = [it for it in ast.iter_child_nodes(statement) if isinstance(it, ast.expr | ast.withitem)]
    return int(max([statement.lineno, *(getattr(it, "context_expr", it).end_lineno for it in parts)]))


def _is_in_guard(frame: Any) -> bool:
    """Every step evaluates the guards of all actions."""
    while frame and frame.f_code is not enabled_actions.__code__:
        frame = frame.f_back
    return frame is not None


@cache
def _functions(path: str) -> list[tuple[str, Any]]:
    """The outermost functions of a file, each with its qualified name."""

    def within(body: list[Any], prefix: str) -> Iterator[tuple[str, Any]]:
        for statement in body:
            if isinstance(statement, FUNCTIONS):
                yield prefix + statement.name, statement
                continue
            for _, block in blocks(statement):
                yield from within(block, f"{prefix}{statement.name}." if type(statement) is ast.ClassDef else prefix)

    return list(within(ast.parse(context.texts[context.files[path]]).body, ""))
