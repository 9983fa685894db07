"""Answers many calls of a model with one node at once. `src/external/README.md` defines the requests.

An answer has each distinct state and result once, and numbers for the calls. Each result is that of the single call.
A batch ends early at a failure, and when it takes long or grows large: the checker asks for the rest again.
"""

from __future__ import annotations

from ._context import context
from ._plain import Cache, PlainScene, PlainSteps, Source, Timer, key_of
from ._probes import reached
from ._properties import conditions
from ._reruns import is_rerun_due_on, may_have_outside_state

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Protocol

    Json = dict[str, Any]

    class Server(Protocol):
        """What `_serve` does for a batch."""

        ticks: int
        ticks_left: int | None
        tick_count: int

        def answer(self, request: Json) -> Json: ...
        def end_plain_run(self) -> None: ...
        def undo_plain_run(self) -> None: ...
        def failure_of_rerun(self, request: Json, first: Json) -> Json | None: ...


TICKS_MAX = 2
"""Of the server's timer. The checker looks at its limits between batches."""
BYTES_MAX = 1 << 20


def is_possible() -> bool:
    """The checker makes calls that no run may have, so those must leave no trace."""
    return len(context.nodes) == 1 and not context.nodes[0]._role._is_store and not may_have_outside_state()


class _Table:
    """The distinct values of one kind in an answer."""

    def __init__(self) -> None:
        self.values: list[Any] = []
        self.numbers: dict[bytes, int] = {}
        self.bytes = 0

    def number(self, value: Any, key: bytes) -> int:
        number = self.numbers.get(key)
        if number is None:
            number = self.numbers[key] = len(self.values)
            self.values.append(value)
            self.bytes += len(key)
        return number


class _Expansion:
    """The answer to one request `expand`, as it grows."""

    def __init__(self) -> None:
        self.states, self.effects, self.results = _Table(), _Table(), _Table()
        self.steps: list[int] = []
        self.shapes: dict[Any, tuple[int, tuple[Any, ...]]] = {}
        """By the shape of a plain step: the number of its result, and its path through the code."""

    def number_of_result(self, effects: list[list[Any]], probes: Any) -> int:
        result = {"effects": [self.effects.number(it, key_of(it)) for it in effects], "reached": sorted(probes)}
        return self.results.number(result, key_of(result))

    def effects_of(self, result: int) -> list[list[Any]]:
        return [self.effects.values[it] for it in self.results.values[result]["effects"]]

    def add(self, state: Json, answer: Json) -> None:
        """Adds the answer to a single call in this state."""
        if "error" in answer:
            result = self.results.number(answer, key_of(answer))
        else:
            state, result = answer["state"], self.number_of_result(answer["effects"], answer["reached"])
        self.steps += self.states.number(state, key_of(state)), result

    def is_large(self) -> bool:
        return self.states.bytes + self.effects.bytes + self.results.bytes > BYTES_MAX

    def answer(self) -> Json:
        tables = {"states": self.states.values, "effects": self.effects.values, "results": self.results.values}
        return {**tables, "steps": self.steps}


class Batches:
    """Takes each call of a batch as a plain one if it can, and else as a single one."""

    def __init__(self, server: Server) -> None:
        self._server = server
        self._plain = PlainSteps(server.end_plain_run)
        self._timers: Cache[Timer] = Cache()
        self._other_conditions: set[str] = set()
        """Those that have had a call which is not plain."""

    def _begin(self) -> None:
        self._plain.begin()
        self._server.ticks_left = self._server.ticks

    def _call(self, request: Json) -> Json:
        answer = self._server.answer(request)
        self._begin()
        return answer

    def _failure_of_rerun(self, request: Json, first: Json) -> Json | None:
        failure = self._server.failure_of_rerun(request, first)
        self._begin()
        return failure

    def expand(self, request: Json) -> Json:
        server, expansion = self._server, _Expansion()
        timers = [self._timer(value) for value in request["timers"]]
        last_tick = server.tick_count + TICKS_MAX
        self._begin()

        for state, indices in request["states"]:
            source = self._plain.source(state)
            for index in indices:
                if source and timers[index].is_plain:
                    answer = self._step(source, timers[index], expansion)
                else:
                    answer = self._call(_step_request(state, timers[index]))

                if answer:
                    expansion.add(state, answer)
                if answer and "error" in answer or server.tick_count >= last_tick:
                    return expansion.answer()
            if expansion.is_large():
                break
        return expansion.answer()

    def _timer(self, value: Json) -> Timer:
        key = key_of(value)
        return self._timers.get(key) or self._timers.add(key, Timer(self._plain.role, value))

    def _step(self, source: Source, timer: Timer, expansion: _Expansion) -> Json | None:
        """Adds a plain step. For any other, it returns the answer to the single call."""
        try:
            state, key, effects, shape = self._plain.step(source, timer)
            known = expansion.shapes.get(shape)
            if known is None:
                effects, probes = self._plain.completed(effects, shape)
                known = expansion.shapes[shape] = expansion.number_of_result(effects, probes), ("timer", None, probes)
        except BaseException:
            self._server.undo_plain_run()
            timer.is_plain = False
            return self._call(_step_request(source.state, timer))

        result, path = known
        if is_rerun_due_on(path):
            first = {"state": state, "effects": expansion.effects_of(result)}
            if failure := self._failure_of_rerun(_step_request(source.state, timer), first):
                return failure

        expansion.steps += expansion.states.number(state, key), result
        return None

    def judge_all(self, request: Json) -> Json:
        server, name, results, calls = self._server, request["condition"], _Table(), []
        scene = PlainScene(conditions[name], server.end_plain_run)
        last_tick = server.tick_count + TICKS_MAX
        self._begin()

        for fields in request["fields"]:
            is_plain = name not in self._other_conditions
            answer = self._judge(name, scene, fields) if is_plain else self._call(_judge_request(name, fields))
            calls.append(results.number(answer, key_of(answer)))
            if "error" in answer or server.tick_count >= last_tick or results.bytes > BYTES_MAX:
                break
        return {"results": results.values, "calls": calls}

    def _judge(self, name: str, scene: PlainScene, fields: Json) -> Json:
        reached.clear()
        try:
            answer = scene.judge(fields)
        except BaseException:
            self._server.undo_plain_run()
            self._other_conditions.add(name)
            return self._call(_judge_request(name, fields))

        if is_rerun_due_on(("judge", name, frozenset(reached))):
            return self._failure_of_rerun(_judge_request(name, fields), answer) or answer
        return answer


def _judge_request(name: str, fields: Json) -> Json:
    return {"op": "judge", "condition": name, "scene": {"nodes": [{"up": True, "fields": fields}]}}


def _step_request(state: Json, timer: Timer) -> Json:
    return {"op": "timer", "node": 0, "state": state, "value": timer.value}
