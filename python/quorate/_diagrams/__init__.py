"""The results of a condition for all combinations of the clients' fields, as one decision diagram.

The condition runs once for each value of each field that it reads. That alone would double with each client. So a sum,
a comprehension or a loop gets a diagram of its own, item by item, and the condition runs once for each of its results.

Nothing is guessed. A result is exact, or it is unknown and the checker calls the condition as it always does.

| module | contains |
|---|---|
| `forest` | diagrams, and their composition |
| `runs` | the diagram of a function, from all its runs |
| `folds` | the diagram of a loop, from those of its items |
| `twins` | a second compilation of the model, whose loops call `folds` |
"""

from __future__ import annotations

import json

from .._context import PROPERTY, ModelError, context
from .._properties import Condition, Scene, conditions
from .folds import Folds, NotIndependent
from .forest import UNKNOWN, Forest
from .runs import Runs
from .twins import using_twins

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    Json = dict[str, Any]

_WORK_PER_PAIR = 6_000
"""For each pair of clients, in edges of diagrams. Unlike a time, it gives the same answer on every machine."""
_CLAIMS = ("always", "always-step", "no-deadlock")
"""These are violated alike by a failed assertion, and by an exception in its message."""

_forest = Forest()


def diagram(request: Json, end_run: Callable[[], None]) -> Json:
    """Empty if there is none. `end_run` refuses a run that has changed a global value."""
    condition = conditions.get(request["condition"])
    # A refinement keeps results from call to call, and a library may hide a state or catch a failure.
    if type(condition) is not Condition or condition.calls_library:
        return {}
    _forest.begin(_WORK_PER_PAIR * len(request["leaves"]) ** 2)
    runs = Runs(_forest, end_run)
    folds = Folds(_forest, runs, needs_messages=condition.kind not in _CLAIMS)
    context.phase = PROPERTY
    context.scene = scene = _Scenes(condition, request, runs)

    def has_evidence() -> Any:
        is_found = condition.call() is not None
        # Whether a step counts depends on all that one call has read.
        return UNKNOWN if is_found and scene.is_step else is_found

    with using_twins(folds):
        while True:
            try:
                return _forest.export(runs.explore(has_evidence))
            except NotIndependent:
                continue
            except ModelError:
                return {}


class _Scenes(Scene):
    """All scenes of a request. Reading a field of a client is a decision of the run."""

    has_fixed_values = False

    def __init__(self, condition: Condition, request: Json, runs: Runs) -> None:
        super().__init__(condition, request)
        self._runs = runs
        self._leaves = {leaf["node"]: index for index, leaf in enumerate(request["leaves"])}
        self._fields: dict[tuple[Any, ...], int] = {}
        """By end and path: the diagram of the texts of its values."""
        self._by_text: dict[tuple[Any, ...], Any] = {}
        """Each read of a field gets the same object, from which a dict has its order."""

    def values(self) -> list[tuple[str, str, str]]:
        return []

    def get(self, end: str, path: tuple[Any, ...], first: Any = None) -> Any:
        if path[0] != "nodes" or path[1] not in self._leaves:
            return super().get(end, path, first)
        if (end, path) not in self._fields:
            leaf = self._leaves[path[1]]
            children = []
            for node in self.request["leaves"][leaf][end]:
                value = node["up"] if path[2] == "up" else node[path[2]].get(path[3], first)
                text = json.dumps(value)
                self._by_text[end, path, text] = value
                children.append(_forest.result(text))
            self._fields[end, path] = _forest.test(leaf, tuple(children))
        return self._by_text[end, path, self._runs.read(self._fields[end, path])]
