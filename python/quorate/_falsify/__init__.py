"""Looks for states that an invariant would reject, after a search has found none.

The states are made up: each field has a value that it has had, in any mixture, and sometimes with a small change. An
assertion that passes in all of them probably tests nothing. That is a guess, so it is only a warning.
"""

from __future__ import annotations

import sys
from contextlib import suppress

from .._context import ModelError, context, own_places
from .._properties import Condition, conditions
from .source import Source
from .states import States

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    Json = dict[str, Any]

_TRIES_MAX = 1500
_TRIES_MIN = 150
"""With fewer, no failure means nothing."""
_MIXTURES = 40
"""The first states have only real values, which make the best example."""
_WORK_MAX = 150_000
"""In lines that run and parts of values that are read. Unlike a time, it gives the same answer on every machine."""
_SHOWN_MAX = 6


class _OutOfWork(ModelError):
    """A made-up state may have a cycle where the property expects none."""


def falsify(request: Json, modules: list[Json], judge: Callable[[Json], Json]) -> Json:
    condition = conditions[request["condition"]]
    # A refinement has a witness that it moves.
    if type(condition) is not Condition or condition.function.__code__.co_filename not in context.files:
        return {}
    source = Source(condition.function, modules)
    if source.is_off():
        return {}
    states = States(request["values"], source, is_step=condition.kind == "always-step")
    trial = _Trial(condition, source, states, judge)
    tries = 0
    while tries < _TRIES_MAX and states.work < _WORK_MAX and (trial.example is None or trial.idle):
        trial.run({"op": "judge", "condition": request["condition"], **states.new(may_change=tries >= _MIXTURES)})
        tries += 1
    idle = [source.definition] if trial.example is None else trial.idle
    lines = [source.lines(it) for it in idle] if tries >= _TRIES_MIN else []
    found = {"example": trial.example, "idle": lines, "constant": states.constant_fields()}
    return {**found, "is_unfinished": bool(idle) and tries < _TRIES_MIN}


class _Trial:
    def __init__(self, condition: Condition, source: Source, states: States, judge: Callable[[Json], Json]) -> None:
        self._condition = condition
        self._source = source
        self._states = states
        self._judge = judge
        self._lines: set[tuple[str, int]] = set()
        """Those that some state has reached."""
        self.example: str | None = None
        self.idle = source.assertions()

    def run(self, request: Json) -> None:
        line_count = len(self._lines)
        if self._fails(request):
            self.example = self.example or _values()
            failed = [line for path, line in self._condition.failed_within if path == self._source.path]
            self.idle = [it for it in self.idle if not any(it.lineno <= line <= it.end_lineno for line in failed)]
        self._states.review(has_new_lines=len(self._lines) > line_count)

    def _fails(self, request: Json) -> bool:
        self._condition.failed_within = []
        sys.settrace(self._trace)
        try:
            return self._judge(request)["found"] is not None
        except (Exception, ModelError) as error:
            # A made-up state may be malformed, so only an exception that the model raises itself counts.
            return any(place in self._source.raises for place in own_places(error)[-1:])
        finally:
            sys.settrace(None)

    def _trace(self, frame: Any, *_: object) -> Any:
        path = frame.f_code.co_filename
        if path not in context.files:
            return None
        self._lines.add((path, frame.f_lineno))
        self._states.work += 1
        if self._states.work > _WORK_MAX:
            raise _OutOfWork
        return self._trace


def _values() -> str:
    """What the last call has read."""
    values = []
    with suppress(Exception, ModelError):
        values = [f"{subject}.{name} = {value}" for subject, name, value in context.scene.values()]
    values[:-_SHOWN_MAX] = ["…"] * (len(values) > _SHOWN_MAX)
    return ", ".join(values) or "some states"
