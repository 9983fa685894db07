"""The scheduler of one node."""

from __future__ import annotations

from functools import cache

from .._context import context, emit, refuse
from .._environment import settings
from .._frames import Frame, model_place, resumable
from .._mentions import is_expected, mentions
from .._order import items_of
from .._values import Opaque, decode, decode_error, encode
from .answers import ANY_ORDER, ChooseOrder, open_orders
from .calls import Asking, Call, Calls, answer, lost_connection
from .dormant import dormant_groups
from .names import MAIN, origin_of, origin_of_request, task_key
from .retries import repeat
from .sessions import Named, task_of_session
from .task import Task, key_of
from .waits import CancelledError, Choose, Future, current_loop, running

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Iterator
    from typing import Any

    from .names import Key, Origin
    from .writer import Writer

_OF_TASKS = ("tokens", "ranks", "clients", "closed_sessions", "choices", "action_counts")
COUNTS = ("restarts", "ticks", "timeouts", *_OF_TASKS)
"""The attributes of a loop that are plain values."""

TASKS_MAX = 64
CANCELLED_MAX = 1
"""The cancelled tasks of one function that may wait for their turn when a further one starts."""


def spawn(work: Awaitable[Any], name: str | None = None) -> Task:
    """Starts a coroutine or a call beside the running code. The result can be awaited and cancelled."""
    task: Any = current_loop().spawn(work, name, may_outlive=True)
    if type(task) is Call and not task.is_done and (place := model_place()):
        task.spawned_at = context.files[place[0]], place[1]
    return task  # type: ignore[no-any-return]


class Loop:
    """What a node holds besides its fields."""

    def __init__(self) -> None:
        self.tasks: dict[Key, Task] = {}
        self.calls = Calls()
        self.started: tuple[Key, ...] = ()
        """The key of each task that this step has started."""
        self.opened: list[Named] = []
        """The sessions that this step has made."""
        self.touched: list[Key] | None = []
        """The keys on whose tasks this step depends, besides its addressee. None for all."""
        self.in_fields: set[int] = set()
        """The identity of each future that a field held before this step."""
        self.restarts = 0
        self.ticks = 0
        """Its clock, if the model has a horizon."""
        self.tokens = 0
        """How many unique tokens it has made since its last start."""
        self.ranks: tuple[int, ...] = ()
        """Those of its next ordered tokens."""
        self.clients: dict[Any, Any] = {}
        """By store: the state of its client library, if that has one."""
        self.closed_sessions: dict[Key, int] = {}
        """By task: its sessions whose requests may still arrive, so that their names must not come again."""
        self.choices: dict[str, Any] = {}
        """The options of each open `self.choose`, or their digest, by its key."""
        self.action_counts: dict[str, int] = {}
        self.timeouts = 0
        """The calls that have timed out in a pause of their store."""

    def write(self, writer: Writer) -> dict[str, Any]:
        """The loop as a part of the state of its node."""
        state = {name: encode(getattr(self, name)) for name in COUNTS if getattr(self, name)}
        if self.closed_sessions.keys() == {MAIN}:
            state["closed_sessions"] = self.closed_sessions[MAIN]
        if not (self.tasks or self.calls.open or writer.of_fields.handles):
            return state

        tasks = []
        for task in self.ordered():
            writer.owner = task.key
            tasks.append([encode(task.key), writer.attributes(task, ("key", "name"))])
        writer.owner = None
        by_path = sorted(([writer.path(it), it] for it in writer.of_fields.handles), key=lambda pair: repr(pair[0]))
        handles = [[path, writer.value(it) if writer.is_live(it) else writer.contents(it)] for path, it in by_path]
        writer.resolve_weak()
        awaited = {key for key, asking in self.calls.open.items() if writer.holds(asking)}
        unawaited = {key: self.calls.open[key] for key in self.calls.open.keys() - awaited - self.calls.excess}
        detached = {key: it for key, it in unawaited.items() if type(it) is Call and it.is_detached}
        if detached:
            entries = [
                (key, it.spawned_at, *(items_of(it.retries) if it.retries else ())) for key, it in detached.items()
            ]
            state["detached"] = {"#set": sorted(map(encode, entries), key=repr)}
        abandoned = unawaited.keys() - detached.keys()
        for name, keys in (("abandoned", abandoned), ("excess", awaited & self.calls.excess)):
            if keys:
                state[name] = {"#set": sorted(map(encode, keys), key=repr)}
        shared = writer.shared
        dormant = []
        for group in dormant_groups(self, writer):
            names = sorted(map(encode, group), key=repr)
            own = _maps(tasks=[it for it in tasks if it[0] in names], shared=[it for it in shared if it[0][0] in names])
            dormant.append([{"#set": names}, own])
            tasks = [it for it in tasks if it[0] not in names]
            shared = [it for it in shared if it[0][0] not in names]
        dormant.sort(key=lambda entry: repr(entry[0]))
        return {**state, **_maps(tasks=tasks, handles=handles, shared=shared, dormant=dormant)}

    def touch(self, key: Key | None = None) -> None:
        """The step depends on the task with this key and on its calls, or else on all. They may be dormant."""
        self.touched = None if key is None or self.touched is None else [*self.touched, key]

    def session_name(self, *purpose: Any) -> tuple[Any, ...]:
        """For the next session of the running task. Runs do not show an origin, which moves with every edit."""
        key = running.task.key
        task = (*key[:3], Opaque(encode(key))) if origin_of(key) else key
        return self.restarts, task, self.closed_sessions.get(key, 0), *purpose

    def retire_session(self, name: tuple[Any, ...]) -> None:
        """Makes sure that no later session gets this name."""
        key = task_of_session(name)
        self.closed_sessions[key] = self.closed_sessions.get(key, 0) + 1

    def ordered(self) -> list[Task]:
        tasks = self.tasks
        return [*tasks.values()] if len(tasks) < 2 else [tasks[key] for key in sorted(tasks, key=repr)]

    def spawn(self, work: Any, name: str | None = None, may_outlive: bool = False) -> Future:
        if isinstance(work, Future):
            work.start()
            return work
        parent = running.task
        sender = parent.key[1] if parent else running.node.sender
        # A task that belongs to the node, such as a timer that each heartbeat starts again, must forget its request.
        if may_outlive and running.node._fields:
            return self.add(work, name, sender)
        origin = origin_of(parent.key) if parent else running.reply and origin_of_request(running.reply)
        return self.add(work, name, sender, origin)

    def add(self, work: Any, name: str | None, sender: Any, origin: Origin = None) -> Task:
        """Makes a task, which has not run yet."""
        if len(self.tasks) >= TASKS_MAX:
            refuse(f"a node has more than {TASKS_MAX} tasks at once; let some end before others start")
        task, number = Task(), 0
        task.coroutine = inner = resumable(work)
        while not isinstance(inner, Frame) and inner.inner:
            inner = inner.inner
        task.name = name or (inner.plan.name.rpartition(".")[2].rstrip("'") if isinstance(inner, Frame) else "task")
        while task_key(task.name, sender, number, origin) in self.tasks:
            number += 1
        task.key = task_key(task.name, sender, number, origin)
        self.tasks[task.key] = task
        self.touch(task.key)
        self.started += (task.key,)
        return task

    def run(self, task: Task, chosen: Any = None) -> None:
        """Runs a task up to its next suspension."""
        if answers := open_orders.take_chosen():
            task.wait = ChooseOrder(answers, task.wait, chosen)
            return
        running.task, node, coroutine = task, running.node, task.coroutine
        assert coroutine is not None
        key = task.key
        context.function = node._methods.get(task.name, context.function)
        if task.key[1] is not None:
            object.__setattr__(node, "sender", task.key[1])
        value, error = task.next_input()
        value = value if chosen is None else chosen
        while True:
            try:
                result = coroutine.resume(value, error)
            except (Exception, CancelledError) as raised:
                self._end(task, None, raised)
                break
            if type(result) is tuple:
                self._end(task, result[0], None)
                break
            task.wait = result
            result.begin(task)
            if task.must_cancel and task.wait is not None:  # It has cancelled itself.
                task.must_cancel = not result.interrupt(task)
                task.wait = None if task.must_cancel else result
            if task.wait is None or not result.is_over():
                break
            value, error = task.next_input()
        running.task = None
        if self.calls.begun:
            self.calls.transmit(task, key)

    def end_cancelled(self, ready: list[Task]) -> None:
        """Runs the cancelled tasks that pile up, among those that were `ready` before this step.

        A loop that starts and cancels a task would otherwise have infinitely many states. An event loop has run them
        long before, and those orders are explored too.
        """
        for started in self.started:
            pile = [it for it in ready if it.key and _are_alike(it.key, started) and it.cancels and it.is_ready()]
            for task in pile[CANCELLED_MAX:]:
                self.run(task)

    def _end(self, task: Task, value: Any, error: BaseException | None) -> None:
        is_cancelled, reply, is_gathered = isinstance(error, CancelledError), task.reply, task.is_gathered
        if error is not None and not is_cancelled and not is_expected(error):
            raise error
        del self.tasks[task.key]
        task.end(value, error)
        if reply and not is_cancelled:
            answer(reply, value, error)
        elif error is not None and not is_cancelled and not is_gathered:
            task.must_be_received(_last_place(error))

    def on_answer(self, sender: Any, fields: dict[str, Any]) -> None:
        key = self.calls.answered_by(sender, fields)
        if key is None:
            return
        error = decode_error(fields["error"]) if "error" in fields else None
        value = decode(fields.get("value"))
        if ANY_ORDER in fields:
            open_orders.add(value if type(value) is list else value[0])
        asking = self.calls.close(key, value, error)
        waiting = [
            it for it in self.ordered() if it.wait is not None and any(part is asking for part in it.wait.parts())
        ]
        is_unnoticed = not self._can_be_overtaken(sender) and not self._can_be_seen(asking)
        if len(waiting) == 1 and waiting[0].is_ready() and is_unnoticed:
            self.run(waiting[0])

    def _can_be_seen(self, asking: Asking | None) -> bool:
        """Whether other code can learn that a call is done before the task that awaits it has continued."""
        # With `shield`, the task itself can look at the call after its deadline.
        is_at_hand = id(asking) in self.in_fields or _uses_shield()
        return is_at_hand and any(map(mentions.may_read, ("cancel", "done", "result")))

    def _can_be_overtaken(self, sender: Any) -> bool:
        """A task continues some time after its answer has arrived, and a later message may be handled first.

        That is the same as a late answer, and needs no step of its own, unless the network keeps the order. The notice
        of a closed connection always keeps it.
        """
        if "disconnected" in running.node._methods and settings.is_connected(sender, running.node.me):
            return True
        if sender in self.clients:
            return bool(sender._role._has_callbacks(self.clients[sender]) or self.calls.open)
        if settings.network() != "fifo" or settings.is_pool(sender, running.node.me):
            return False
        if len(self.tasks) > 1 or self.calls.open or any(map(mentions.may_send, running.node._methods)):
            return True
        self.touch()
        return False

    def on_disconnect(self, peer: Any) -> None:
        """The connection is gone, and with it all requests and answers."""
        self.touch()
        is_called = any(key[0] is peer for key in self.calls.open)
        if is_called and (peer._role_name, running.node.me._role_name) in settings.callers_only:
            advice = "name it second in `connect`"
            emit("caveat", "not-explored", f"further calls that fail while a {peer._role_name} is down; {advice}")
        for key in sorted((key for key in self.calls.open if key[0] is peer), key=repr):
            if not repeat(self.calls, key):
                self.calls.close(key, None, lost_connection(peer))
        for task in self.ordered():
            if task.key[1] is peer:
                task.reply = None

    def on_event(self, kind: str, fields: dict[str, Any]) -> None:
        """A timer or an option of a task."""
        task = self.tasks[key_of(fields)]
        if kind == "Timeout":
            task.expire(fields.get("depth", 0))
            if task.is_ready():
                self.run(task)
        elif isinstance(choice := task.wait, ChooseOrder):
            choice.arrange(fields)
            task.wait = choice.wait
            # The condition of an `until` may be false again.
            if task.is_ready():
                self.run(task, choice.chosen)
        else:
            self.run(task, task.wait.taken(fields) if isinstance(task.wait, Choose) else None)

    def offers(self) -> dict[str, list[tuple[Task, Any]]]:
        """By the key of a choice: the tasks that can continue or choose. A key cannot name a node, for symmetry."""
        offers: dict[str, list[tuple[Task, Any]]] = {}
        for task in self.ordered():
            choice = task.wait if isinstance(task.wait, Choose) else None
            if choice is not None or task.is_ready():
                offers.setdefault(choice_key(task.key), []).append((task, choice))
        return offers

    def awaited(self, task: Task) -> list[tuple[Any, list[Any]]] | None:
        """The calls that a task depends on, each with its nodes. None if it also waits for time or a condition."""
        leaves = list(self._leaves(task, set()))
        return None if None in leaves else leaves  # type: ignore[return-value]

    def _leaves(self, task: Task, seen: set[int]) -> Iterator[tuple[Any, list[Any]] | None]:
        seen.add(id(task))
        if task.wait is None or isinstance(task.wait, Choose):
            yield task, [running.node.me]
            return
        parts = [*task.wait.parts()]
        if task.wait.is_over() and parts:
            yield task, [running.node.me]
        elif not parts:
            yield None
        for part in parts:
            if isinstance(part, Asking) and not part.is_done:
                yield None if part.is_blocking else (part, self.calls.peers(part))
            elif isinstance(part, Task) and not part.is_done and id(part) not in seen:
                yield from self._leaves(part, seen)


@cache
def _uses_shield() -> bool:
    return mentions.uses("shield")


def _maps(**maps: list[Any]) -> dict[str, Any]:
    return {name: {"#map": entries} for name, entries in maps.items() if entries}


def _are_alike(one: Key, other: Key) -> bool:
    return one[:2] == other[:2] and origin_of(one) == origin_of(other)


def choice_key(key: Key) -> str:
    name, _, number = key[:3]
    return "run" if name == "run" and not number else f"task {name}{f' {number}' if number else ''}".replace("(", "[")


def _last_place(error: BaseException) -> tuple[str, int]:
    place, trace = ("", 1), error.__traceback__
    while trace:
        if trace.tb_frame.f_code.co_filename in context.files:
            place = trace.tb_frame.f_code.co_filename, trace.tb_lineno or 1
        trace = trace.tb_next
    # A state must not depend on where the model is.
    return context.files.get(place[0], ""), place[1]
