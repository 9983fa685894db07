"""Steps that only change fields and timers, computed without the scheduler of tasks.

A model of one node with actions has only such steps, and none repeats. So the work around its handlers is most of its
time. Here each value of a field is decoded once, and only the fields that a step may have changed are encoded. A
handler, a guard or a condition runs once for each combination of the values that it reads: see `_reads`.

A step that uses anything else, or fails in any way, is not *plain*. `_steps` then computes it again. That also takes
the second run of the steps which run twice. The same goes for the conditions that read only fields.
"""

from __future__ import annotations

from marshal import dumps

from ._context import HANDLER, PROPERTY, context
from ._frames import loose
from ._labels import action_of, arguments_of
from ._order import first_order, orders
from ._probes import reached
from ._reads import (
    ENTRY_BYTES,
    NO_REFERENCES,
    Flat,
    Layout,
    ReadTree,
    Size,
    Value,
    Values,
    can_load_lazily,
    key_of,
    lazy_role,
    not_plain,
)
from ._reruns import Sample, sample_of
from ._steps import action_key, calls_of_action, checked_effects, emit_action_changes
from ._tasks.waits import running
from ._values import Seen, encode_named, has_mutable_part

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from ._properties import Condition
    from ._reads import State

    Json = dict[str, Any]

_MARKS = frozenset(["~action", "~each", "~optional"])


class _NoLoop:
    """Takes the place of the scheduler."""

    __getattr__ = __setattr__ = not_plain


class Timer:
    """A timer or a call of an action, decoded once."""

    def __init__(self, role: Any, value: Json, size: Size) -> None:
        self.value = value
        ((tag, fields),) = value.items()
        self.method = role._handlers.get(tag)
        self.action = action_of(fields)
        self.is_plain = self.method is not None and all(name[0] != "~" or name in _MARKS for name in fields)
        """It turns false at its first step that is not plain."""
        self.arguments = arguments_of(fields) if self.is_plain else {}
        self.runs = ReadTree(size)

        is_counted = self.action is not None and role._actions[self.action].times is not None
        if is_counted or any(map(has_mutable_part, self.arguments.values())):
            self.is_plain = False


class Enabled:
    """The calls of actions that are possible in a state, and the probes that their guards have reached."""

    def __init__(self, calls: dict[tuple[str, str], Json], probes: frozenset[int]) -> None:
        self.calls, self.probes = calls, probes


class Result:
    """What a step does besides changing the fields. Many steps share it."""

    def __init__(self, effects: list[list[Any]], probes: frozenset[int]) -> None:
        self.effects, self.probes = effects, probes
        self.sample = sample_of("timer", None, probes)


class Judgement:
    """The answer to `judge`. Many states share it."""

    def __init__(self, answer: Json, sample: Sample) -> None:
        self.answer, self.sample = answer, sample


def _require_in_all_orders(first: object, run: Callable[[], object]) -> None:
    for pick in orders.others():
        orders.begin(pick)
        if run() != first:
            not_plain()
    orders.begin(first_order)


class PlainSteps:
    """The plain steps of the one node of a model. `step` raises an exception for any other step."""

    def __init__(self, end_run: Callable[[], None]) -> None:
        """`end_run` refuses what a run of the model's code has changed outside of the node."""
        (me,) = context.nodes
        self.role = role = me._role
        self.size = Size()
        self.values = {name: Values(self.size) for name in role._first}
        self.layout = Layout(role._first, self.values)
        self.has_run = False
        """Whether the last step has run code of the model."""

        self._end_run = end_run
        self._is_lazy = can_load_lazily(role)
        self._node: Any = object.__new__(lazy_role(role, self.layout, self._load) if self._is_lazy else role)
        object.__setattr__(self._node, "me", me)
        self._fields = vars(self._node)
        self._places = list(self.layout.places.items())
        self._state: State = ()
        """That of the current run."""
        self._read: dict[int, None] = {}
        """The places of the fields that the runs of the current call have read, in order."""
        self._seen = Seen()

        self._timers: dict[bytes, Timer] = {}
        self._guards = {name: ReadTree(self.size) for name, action in role._actions.items() if action.times != 0}
        self._enabled_in: dict[State, Enabled] = {}
        # Equal ones are one object, so that more steps share their results.
        self._enabled_by_content: dict[bytes, Enabled] = {}
        self._enabled_by_parts: dict[tuple[Enabled, ...], Enabled] = {}
        self._results_of_handlers: dict[bytes, Result] = {}
        self._results: dict[tuple[Result, Enabled, Timer, Enabled], Result] = {}

    def begin(self) -> None:
        """Prepares for plain steps, after any other call."""
        context.phase, context.mistake = HANDLER, None
        running.node, running.loop, running.task, running.reply = self._node, _NoLoop(), None, None
        object.__setattr__(self._node, "sender", None)
        for of_last_step in (loose, self._seen.handles, self._fields):
            of_last_step.clear()
        orders.begin(first_order)

    def timer(self, value: Json) -> Timer:
        key = key_of(value)
        if key not in self._timers:
            self._timers[key] = Timer(self.role, value, self.size)
            self.size.bytes += len(key)
        return self._timers[key]

    def step(self, state: State, timer: Timer) -> tuple[State, Result]:
        known = timer.runs.get(state) if self._is_lazy else None
        self.has_run = known is None
        changes, result = known or self._call_handler(state, timer)

        after = state
        if changes:
            values = list(state)
            for place, value in changes:
                values[place] = value
            after = tuple(values)
        if not self._guards:
            return after, result

        enabled = self._enabled_in.get
        cause = result, enabled(state) or self._enabled(state), timer, enabled(after) or self._enabled(after)
        return after, self._results.get(cause) or self._with_actions(cause)

    def _load(self, place: int) -> Any:
        self._read[place] = None
        value = self._fields[self.layout.names[place]] = self._state[place].copy()
        return value

    def _begin_run(self, state: State) -> None:
        context.effects = []
        if self._is_lazy:
            self._state = state
            self._fields.clear()
        else:
            for name, place in self._places:
                self._fields[name] = state[place].copy()

    def _call_handler(self, state: State, timer: Timer) -> list[Any]:
        """The new values of fields, each with its place, and the result of the handler alone."""
        reached.clear()
        self._read.clear()
        changes = self._run_handler(state, timer)
        effects = context.effects
        if orders.counts:
            _require_in_all_orders((changes, key_of(effects)), self._again(state, timer))

        key = dumps((effects, *reached), NO_REFERENCES)
        run = [changes, self._results_of_handlers.get(key) or self._add_result(key)]
        if self._is_lazy and len(self._read) < len(state):
            timer.runs.add(state, self._read, run)
        return run

    def _again(self, state: State, timer: Timer) -> Callable[[], object]:
        return lambda: (self._run_handler(state, timer), key_of(context.effects))

    def _add_result(self, key: bytes) -> Result:
        self.size.bytes += len(key)
        result = self._results_of_handlers[key] = Result(checked_effects(), frozenset(reached))
        return result

    def _run_handler(self, state: State, timer: Timer) -> list[tuple[int, Value]]:
        self._begin_run(state)
        returned = timer.method(self._node, **timer.arguments)

        changes, layout, seen = [], self.layout, self._seen
        seen.clear()
        for name, value in self._fields.items():
            place = layout.places[name]
            old = state[place]
            # A field that the run has only assigned may have another value in other states.
            is_read = not self._is_lazy or place in self._read
            if is_read and value is old.decoded:
                continue
            if is_read and type(old) is Flat and old.is_kept_in(value) and id(value) not in seen:
                seen.add(id(value))
            else:
                changes.append((place, layout.values[place].of(value, seen)))

        self._end_run()
        if returned is not None or loose or seen.handles or not self._is_lazy and len(self._fields) != len(state):
            not_plain()
        return changes

    def _with_actions(self, cause: tuple[Result, Enabled, Timer, Enabled]) -> Result:
        """Adds the changes of the timers of actions to the result of a handler."""
        own, before, timer, after = cause
        context.effects = list(own.effects)

        calls = before.calls
        if timer.action:
            taken = action_key(timer.action, encode_named(timer.arguments))
            calls = {call: value for call, value in calls.items() if call != taken}
        emit_action_changes(self._node, calls, after.calls, timer.action)

        self.size.bytes += ENTRY_BYTES * (1 + len(context.effects))
        result = self._results[cause] = Result(checked_effects(), own.probes | before.probes | after.probes)
        return result

    def _enabled(self, state: State) -> Enabled:
        parts = tuple([runs.get(state) or self._call_guard(state, name) for name, runs in self._guards.items()])
        enabled = self._enabled_by_parts.get(parts)
        if enabled is None:
            calls = {call: value for part in parts for call, value in part.calls.items()}
            probes = frozenset(probe for part in parts for probe in part.probes)
            enabled = self._enabled_by_parts[parts] = Enabled(calls, probes)
            self.size.bytes += ENTRY_BYTES * len(calls)

        self.size.bytes += ENTRY_BYTES + len(state)
        self._enabled_in[state] = enabled
        return enabled

    def _call_guard(self, state: State, name: str) -> Enabled:
        """The possible calls of one action."""
        self.has_run = True
        reached.clear()
        self._read.clear()
        calls = self._run_guard(state, name)
        if orders.counts:
            _require_in_all_orders(calls.keys(), lambda: self._run_guard(state, name).keys())

        key = key_of([list(calls), sorted(reached)])
        enabled = self._enabled_by_content.get(key)
        if enabled is None:
            enabled = self._enabled_by_content[key] = Enabled(calls, frozenset(reached))
            self.size.bytes += len(key)
        if self._is_lazy and len(self._read) < len(state):
            self._guards[name].add(state, self._read, enabled)
        return enabled

    def _run_guard(self, state: State, name: str) -> dict[tuple[str, str], Json]:
        """A guard that changes a field, or has an effect, takes part in each step."""
        self._begin_run(state)
        calls = calls_of_action(self._node, name)
        self._end_run()
        if context.effects or loose or not self._is_lazy and len(self._fields) != len(state):
            not_plain()

        for field, value in self._fields.items():
            place = self.layout.places[field]
            old = state[place]
            is_same = value is old.decoded if type(old) is Value else value == old.decoded
            if not is_same or self._is_lazy and place not in self._read:
                not_plain()
        return calls


class PlainScene:
    """What a condition reads of the one node, if it reads only fields. It lacks what a failure needs."""

    def __init__(self, name: str, condition: Condition, steps: PlainSteps, end_run: Callable[[], None]) -> None:
        self.name, self._condition, self._end_run = name, condition, end_run
        self.is_plain = True
        """It turns false at its first call that is not plain."""
        self._size = steps.size
        self.layout = Layout([field for field in steps.values if field in condition.fields], steps.values)
        self._runs = ReadTree(steps.size)
        self._judgements: dict[bytes, Judgement] = {}
        self._state: State = ()
        self._read: dict[int, None] = {}
        """The places of the fields that the runs of the current call have read, in order."""
        self.has_run = False
        """Whether the last call has run the condition."""

    def judge(self, state: State) -> Judgement:
        """It raises an exception unless the call is plain."""
        judgement: Judgement | None = self._runs.get(state)
        self.has_run = judgement is None
        if judgement is not None:
            return judgement

        context.phase, context.scene = PROPERTY, self
        reached.clear()
        self._state = state
        read = self._read
        read.clear()
        found = self._run()
        if orders.counts:
            _require_in_all_orders(found, self._run)

        key = dumps((found, read, *reached), NO_REFERENCES)
        judgement = self._judgements.get(key) or self._add_judgement(key, found)
        if len(read) < len(state):
            self._runs.add(state, read, judgement)
        return judgement

    def _run(self) -> str | None:
        found = self._condition.call()
        self._end_run()
        return found

    def _add_judgement(self, key: bytes, found: str | None) -> Judgement:
        read = [("scene", "nodes", 0, "fields", self.layout.names[place]) for place in self._read]
        judgement = Judgement({"found": found, "read": read}, sample_of("judge", self.name, frozenset(reached)))
        self._size.bytes += len(key)
        self._judgements[key] = judgement
        return judgement

    def attribute(self, subject: Any, view: Any, name: str) -> Any:
        place = self.layout.places.get(name)
        if place is None or view is not subject:
            not_plain()
        self._read[place] = None
        return self._state[place].copy()

    __getattr__ = not_plain
