"""The steps of nodes."""

from __future__ import annotations

from ._ambient import RANKS, offer_ranks
from ._context import context, emit, refuse
from ._dialogue import QUESTIONS, dialogue
from ._environment import NOTICE, check_duration, settings
from ._frames import Resumable, loose, refuse_at
from ._labels import action_of, arguments_of, label
from ._mentions import is_expected
from ._nodes import RETURN, SAVE_ENDS, Node, actions, background, corruptions, message_name, with_own_defaults
from ._tasks.calls import HANG_UP, answer, kept, on_hang_up, reply_to, tentative
from ._tasks.excess import bounded, is_bounded
from ._tasks.failures import Receipt, receipt
from ._tasks.loop import Loop, choice_key
from ._tasks.names import origin_of_message, origin_of_request
from ._tasks.reader import Reader
from ._tasks.repeats import verified
from ._tasks.retries import TIMERS, on_timer, timers, update_timers
from ._tasks.sessions import rename_apart
from ._tasks.task import key_of
from ._tasks.unawaited import loop_after_unawaited
from ._tasks.waits import Future, Wait, running
from ._tasks.writer import Writer
from ._values import Seen, decode, encode, encode_named, fields_of, has_mutable_part, members, restore

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    Json = dict[str, Any]

__all__ = ["corrupt", "label", "step"]

TASKS = "~tasks"
"""The field of a state with all that the node holds besides its own fields."""


def step(request: Json) -> Json:
    op, me = request["op"], context.nodes[request["node"]]
    state = request.get("state") or request.get("disk") or {}
    calls_functions = me._role._is_store and me._role._calls_functions
    has_clock = settings.last_tick() and (me._role._has_own_code() or calls_functions)
    if op == "tick" and me._role.on_tick is Node.on_tick and not has_clock:
        return {"state": state, "effects": [], **({QUESTIONS: []} if me._role._is_store else {})}
    if op == "message" and not me._role._is_store and (outcome := _outcome_of_unawaited(request)):
        return outcome
    running.node = node = restore(me._role, state)
    object.__setattr__(node, "me", me)
    object.__setattr__(node, "sender", context.nodes[request["from"]] if op == "message" else None)
    context.effects, running.task, running.reply = [], None, None
    for of_last_step in (loose, tentative, kept):
        of_last_step.clear()
    if me._role._is_store:
        dialogue.begin(node)
    running.loop = loop = Reader(node, state[TASKS]).read() if TASKS in state else Loop()
    agenda = Agenda(node, loop, is_start=op == "start")
    cancelled = [task for offer in agenda.offers.values() for task, _ in offer if task.cancels]
    if op == "start":
        loop.ticks = request.get("ticks", 0) if has_clock else 0
        _start(node, loop, request.get("restarts", 0))
    elif op == "tick":
        loop.ticks = min(loop.ticks + 1, settings.last_tick())
        context.function = node.on_tick
        node.on_tick()
    else:
        store = node.sender or _store_of_own_step(request["value"])
        client = loop.clients.get(store)
        callbacks = store._role._receive(client, store, node, request["value"]) if client else ()
        for value in (request["value"], *callbacks):
            _handle(node, loop, op, value, agenda)
    if me._role._is_store:
        node._end_step()
    if loop.calls.begun:
        loop.calls.transmit(None, None)
    loop.end_cancelled(cancelled)
    agenda.update()
    if op == "tick" and context.effects:
        refuse(
            "`on_tick` may only change fields that no `until` and no guard reads, and those cannot wait for `now()`; "
            "use `sleep` or a timer"
        )
    if me._role._is_store:
        return _outcome_of_store(request, node, loop)
    outcome = verified(request, {"state": _state(node, loop), "effects": checked_effects()})
    outcome["effects"] += _raise_forgotten(node, loop, is_partial="partial" in request)
    # A client library that this step has made wakes all tasks.
    if "partial" in request and loop.touched is not None and not (loop.clients or is_bounded(request)):
        outcome["touched"] = [encode(key) for key in loop.touched]
    return bounded(request, outcome, (TASKS,))


def _store_of_own_step(value: Json) -> Any:
    """The store whose client library has offered this option. None for any other event."""
    (fields,) = value.values()
    return decode(fields.get("~store"))


def _raise_forgotten(node: Any, loop: Loop, is_partial: bool) -> list[list[str]]:
    """Raises the exception of a task that is still held, if nothing can receive it any more.

    Returns a caveat for each one that later code may receive.
    """
    caveats = []
    for failed, place in list(loose.values()):
        if not isinstance(failed, Future) or failed.raised_at is None:
            continue
        found = receipt(failed, node, loop.tasks.values())
        if found is Receipt.POSSIBLE:
            caveats.append(["caveat", "kept-failure", type(failed.error).__name__])
        if found in (Receipt.AWAITED, Receipt.POSSIBLE):
            continue

        # A task that this step lacks may receive it.
        if is_partial:
            loop.touch()
            break
        if found is Receipt.UNKNOWN:
            problem = f"this task fails with {type(failed.error).__name__}, and no code clearly receives that"
            refuse_at(place, f"{problem}; catch it in the task, or `await` the field that keeps the task")
        failed.dropped(place)
    return sorted(caveats)


def _outcome_of_unawaited(request: Json) -> Json | None:
    state = request["state"]
    if (tasks := loop_after_unawaited(request, state.get(TASKS, {}))) is None:
        return None
    return {"state": _with_tasks(state, tasks), "effects": [], **({"touched": []} if "partial" in request else {})}


def _with_tasks(state: Json, tasks: Json | None) -> Json:
    fields = {name: value for name, value in state.items() if name != TASKS}
    return {**fields, TASKS: tasks} if tasks else fields


def _outcome_of_store(request: Json, node: Any, loop: Loop) -> Json:
    state = dialogue.pass_on(node, lambda: _state(node, loop))
    outcome = verified(request, {"state": state, "effects": checked_effects()})
    # The bound on abandoned calls reads which calls wait in the store.
    if request["op"] != "start" and not is_bounded(request):
        outcome[QUESTIONS] = dialogue.questions()
    return bounded(request, outcome, (TASKS, "live"))


def _start(node: Any, loop: Loop, restarts: int) -> None:
    loop.restarts, context.function = restarts, node.start
    node.start()
    chooses_ranks = offer_ranks(node, loop)
    for name, method in node._methods.items():
        if name == "run" or method in background:
            context.function = method
            work = method(node)
            if not isinstance(work, Resumable):
                refuse(f"`{name}` must be an `async def`; use `start` for plain code")
            loop.add(work, name, None)
    if len(loop.tasks) == 1 and not chooses_ranks:
        loop.run(*loop.ordered())


def _handle(node: Any, loop: Loop, op: str, value: Json, agenda: Agenda) -> None:
    ((tag, fields),) = value.items()
    if "~for_client" in fields:  # The client library of a store has handled it.
        return
    if RANKS in fields:
        loop.ranks = decode(fields[RANKS])
    elif tag == RETURN and op == "message":
        loop.on_answer(node.sender, fields)
    elif tag == HANG_UP:
        on_hang_up(node, fields)
    elif tag in TIMERS:
        loop.touch()
        on_timer(loop.calls, tag, decode(fields["~call"]))
    elif tag == RETURN and "end" in fields:
        outcome, is_stored = SAVE_ENDS[fields["end"]]
        if is_stored:
            emit("save", fields["disk"])
        context.function = method = node._handlers[fields["call"]]
        _finish(loop, method, method(node, outcome), None, {})
    elif tag == RETURN or "~task" in fields:
        agenda.taken = choice_key(key_of(fields)) if op == "choice" else None
        loop.on_event(tag, fields)
    elif op == "message" and value == NOTICE and settings.is_connected(node.me, node.sender):
        loop.on_disconnect(node.sender)
        if tag in node._handlers:
            _call(node, loop, op, tag, fields)
    else:
        name = node._handlers[tag].__name__
        if op == "choice":
            loop.choices.pop(fields.get("~key", name), None)
        elif action := action_of(fields):
            name = agenda.acted = action
            agenda.enabled.pop(action_key(name, encode_named(arguments_of(fields))), None)
            if actions[node._methods[name]].times is not None:
                loop.action_counts[name] = loop.action_counts.get(name, 0) + 1
        _call(node, loop, op, tag, fields)


def _call(node: Any, loop: Loop, op: str, tag: str, fields: Json) -> None:
    context.function = method = node._handlers[tag]
    arguments, running.reply = arguments_of(fields), reply_to(node.sender, tag, fields)
    copies = [] if op == "message" else list(_copies_of_state(node, arguments))
    try:
        result = method(node, **with_own_defaults(method, dict(arguments)))
    except Exception as error:
        if running.reply is None or not is_expected(error):
            raise
        return answer(running.reply, error=error)
    for name, copy, first in copies:
        if encode(copy) != first and not any(part is copy for part in _parts(node)):
            refuse(f"`{name}` is a copy, so its change is lost; pass a key or an index, or use `await choose(...)`")
    _finish(loop, method, result, running.reply, arguments if op == "message" else {})


def _finish(loop: Loop, method: Any, result: Any, reply: Any, arguments: Json) -> None:
    """A handler that returns something to await goes on as a task."""
    if isinstance(result, Resumable) or reply and isinstance(result, Wait):
        origin = origin_of_request(reply) if reply else origin_of_message(running.node, arguments)
        task = loop.add(result, method.__name__, running.node.sender, origin)
        task.reply = reply
        loop.run(task)
    else:
        answer(reply, result)


def _parts(value: Any) -> Iterator[Any]:
    for _, part in members(value):
        yield part
        yield from _parts(part)


def _copies_of_state(node: Any, arguments: Json) -> Iterator[tuple[str, Any, Any]]:
    """The mutable parts of the arguments of a timer or an option that equal a part of a field, with their values."""
    for name, argument in arguments.items():
        if has_mutable_part(argument):
            of_state = [part for part in _parts(node) if has_mutable_part(part) and part]
            for copy in (argument, *_parts(argument)):
                if any(type(part) is type(copy) and encode(part) == encode(copy) for part in of_state):
                    yield name, copy, encode(copy)


def action_key(name: str, arguments: Json) -> tuple[str, str]:
    return name, repr(sorted(arguments.items()))


def enabled_actions(node: Any, loop: Loop) -> dict[tuple[str, str], Json]:
    """The timer of each call of an action that is possible now."""
    enabled: dict[tuple[str, str], Json] = {}
    counts = loop.action_counts
    running_names = {task.name for task in loop.tasks.values()} if node._actions else ()
    for name, action in node._actions.items():
        if name not in running_names and (action.times is None or counts.get(name, 0) < action.times):
            enabled.update(calls_of_action(node, name))
    return enabled


def calls_of_action(node: Any, name: str) -> dict[tuple[str, str], Json]:
    """The timer of each call that the guard of this action allows."""
    action, context.function = node._actions[name], node._methods[name]
    if not (calls := action.arguments(node)):
        return {}

    key = "~each" if action.is_each_fair else "~action"
    marks = {key: name, **({} if action.is_fair else {"~optional": True})}
    return {action_key(name, arguments): {message_name(name): {**arguments, **marks}} for arguments in calls}


def emit_action_changes(
    node: Any, before: dict[tuple[str, str], Json], after: dict[tuple[str, str], Json], acted: str | None
) -> None:
    """Sets and cancels the timers of actions. `acted` is the action that has run, whose call `before` lacks."""
    for call in sorted(after.keys() ^ before.keys()):
        emit("set_timer" if call in after else "cancel_timer", after.get(call) or before[call])
    if acted and node._actions[acted].has_alternatives:
        # Its other calls start over. So this one satisfies their fairness, even if it has changed nothing.
        for call in sorted(it for it in after.keys() & before.keys() if it[0] == acted):
            emit("set_timer", after[call])


class Agenda:
    """The choices and the timers that follow from the state of a node. A step must emit their changes."""

    def __init__(self, node: Any, loop: Loop, is_start: bool) -> None:
        self.node, self.loop = node, loop
        self.offers = loop.offers()
        self.taken: str | None = None
        """The key of the choice that this step closes."""
        self.acted: str | None = None
        """The action that this step runs."""
        self.awaited = {task.key: loop.awaited(task) for task in loop.tasks.values() if task.deadlines}
        self.retry_timers = timers(loop.calls)
        self.enabled = {} if is_start else enabled_actions(node, loop)
        """The timers of actions that are set."""

    def update(self) -> None:
        function, offers, enabled = context.function, self.loop.offers(), enabled_actions(self.node, self.loop)
        context.function = function
        for key in sorted({*self.offers, *offers}):
            old, new = [] if key == self.taken else self.offers.get(key, []), offers.get(key, [])
            if [(id(task), id(it)) for task, it in old] != [(id(task), id(it)) for task, it in new]:
                options = [[task.resumption()] if it is None else it.options(task) for task, it in new]
                emit("choose", key, sorted((option for some in options for option in some), key=repr))
        emit_action_changes(self.node, self.enabled, enabled, self.acted)
        update_timers(self.retry_timers, self.loop.calls)
        if settings.has_timeouts:
            for task in self.loop.ordered():
                self._update_timeouts(task)

    def _update_timeouts(self, task: Any) -> None:
        """Tells the checker whose answers a timeout waits for, when a wait begins. It then knows what is a fault."""
        if task.deadlines:
            new, old = self.loop.awaited(task), self.awaited.get(task.key)
            known = {id(it) for it, _ in old or ()}
            is_same = old is None if new is None else all(id(it) in known for it, _ in new)
            peers = sorted({peer._id for _, some in new or () for peer in some})
            for depth, (_, has_expired) in enumerate(task.deadlines):
                timer = task.event("Timeout", depth)
                is_new = any(effect[:2] == ["set_timer", timer] for effect in context.effects)
                if not has_expired and (peers if is_new else not is_same):
                    emit("await", timer, peers)


def _state(node: Any, loop: Loop) -> Json:
    """Encodes the node. Whatever had to be awaited, and is not in the result, is lost."""
    seen = Seen()
    state, writer = fields_of(node, seen), Writer(node, seen)
    tasks = loop.write(writer)
    if rename_apart(loop.opened, writer):
        loop.opened = []
        return _state(node, loop)
    for value, place in list(loose.values()):
        if not writer.holds(value):
            value.dropped(place)
        elif id(value) in seen and not (isinstance(value, Future) and value.raised_at):
            refuse_at(place, "this call has no value without `await`; add it, or use `spawn(...)` to keep the call")
        elif id(value) in tentative:
            tentative[id(value)].clear()
    return {**state, TASKS: tasks} if tasks else state


def checked_effects() -> list[list[Any]]:
    effects = [effect for effect in context.effects if effect]
    for place, effect in enumerate(effects):
        if effect[0] == "set_timer":
            # The earliest end of a session is no duration of the model. The checker rounds it.
            ends_session = place + 1 < len(effects) and effects[place + 1][0] == "ends_session"
            for ms in effect[3:] if ends_session else effect[2:]:
                check_duration(ms)
    return effects


def corrupt(request: Json) -> Json:
    ((tag, fields),) = request["value"].items()
    receiver = context.nodes[request["node"]]
    role = receiver._role
    # A connection corrupts nothing. There the question is what remains of a request when it closes.
    if role._is_store and any(settings.is_connected(receiver, it) for it in context.nodes):
        return {"messages": role._stranded(tag, fields)}

    context.function = function = corruptions.get(role._handlers.get(tag))
    changes = [encode_named(change) for change in function(**arguments_of(fields))] if function else []
    if not all(change.keys() <= fields.keys() for change in changes):
        refuse("a corruption may change only the arguments of the message")
    return {"messages": sorted(({tag: {**fields, **change}} for change in changes), key=repr)}
