"""Calls to other nodes, and their answers.

A request has a tag under `await`, which its answer repeats. It names the task and its position, with a number if that
is in use. A call that is abandoned keeps its tag in use until the answer has come. A counter would make the states of
a retry loop infinite, and reusing a tag at once would give a later call the answer to an earlier one. Only a
read can do that: see `repeats`.

Proofs edit these tags and the abandoned calls of a state: see `core/cluster/src/behaviour/tagged_calls.rs`.
"""

from __future__ import annotations

from .._context import context, emit, refuse
from .._environment import settings
from .._frames import loose, model_place, position, refuse_at
from .._order import Set, items_of
from .._values import Opaque, decode, encode, encode_error, encode_named
from . import retries
from .answers import open_orders
from .identity import identity
from .names import call_tag, hanging_up, is_of_read, place_of
from .repeats import as_read
from .waits import RETURN, CancelledError, Future, current_loop, running

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Iterable
    from typing import Any, TypeVar

    from .._frames import Place
    from .task import Task

    Value = TypeVar("Value")
    Key = tuple[Any, ...]
    """The node that is called, the tag, and the parts of the identity."""

EXCESS = "~excess"
"""Marks a request beyond the bound on abandoned calls."""
HANG_UP = "hang up"
"""The request that ends a blocking call at its store. No handler has such a name."""

tentative: dict[int, list[Any]] = {}
"""By the identity of a call that this step has made: the effect that sends it one-way, unless it is awaited."""
kept: set[int] = set()
"""The calls whose value the model has assigned or tested."""


class Asking(Future):
    """A future that answers settle."""

    keys: Any = ()
    """The requests that it has sent, and that are unanswered."""
    retries: Any = ()
    """Those of them that its client repeats after a lost connection."""
    is_blocking = False
    """Whether the peer is meant to hold the answer back, so that a timeout is no fault."""
    is_detached = False
    """Whether no code refers to it, and it waits for its answer all the same."""

    def answered(self, value: Any, error: BaseException | None) -> None:
        self.settle(value, error)

    def revived(self) -> None:
        super().revived()
        running.loop.calls.open.update(dict.fromkeys(items_of(self.keys) if self.keys else (), self))

    def cancel(self) -> bool:
        """The request may still take effect."""
        if self.is_done:
            return False
        self.withdraw()
        current_loop().calls.abandon(self)
        self.settle(None, CancelledError())
        return True

    def withdraw(self) -> None:
        """Makes sure that it is not sent later."""


class Call(Asking):
    """What `node.method(...)` returns. A call that nothing awaits or keeps is a one-way message."""

    __bool__ = __eq__ = __ne__ = __hash__ = Future._misused
    to: Any = None
    request: Opaque | None = None
    """Until it is started."""
    spawned_at: Place | None = None
    """The name of the file and the line at which `spawn` has made it a task, until it has ended."""

    def __init__(self, to: Any, name: str, request: dict[str, Any]) -> None:
        self.to, self.request = to, Opaque(request)
        self.is_blocking = name in to._role._blocking
        emit("send", to._id, request)
        tentative[id(self)] = context.effects[-1]
        self.must_be_awaited()

    def take(self) -> tuple[Any, Any]:
        """The receiver and the request, for the one use of this call."""
        if self.request is None:
            refuse("this call has been sent already; make another")
        to, request = self.to, self.request.json
        self.withdraw()
        return to, request

    def withdraw(self) -> None:
        self.to = self.request = None
        loose.pop(id(self), None)
        tentative.pop(id(self), []).clear()

    def start(self) -> None:
        if self.request is not None:
            current_loop().calls.begin(self, *self.take())

    def revived(self) -> None:
        super().revived()
        if self.request is not None:
            loose[id(self)] = self, None

    def settle(self, value: Any, error: BaseException | None) -> None:
        super().settle(value, error)
        place, self.spawned_at = self.spawned_at, None
        if place and error is not None and not isinstance(error, CancelledError):
            self.must_be_received(place)

    def interrupt(self, task: Any) -> bool:
        """As in asyncio, a task that awaits it has received its exception, even if it continues with another."""
        self.outcome()
        return super().interrupt(task)

    def dropped(self, place: Place | None) -> None:
        if self.raised_at:
            super().dropped(place)
        if id(self) in kept or id(self) in tentative and self.to._role._is_store:
            refuse_at(place, "this call has no value without `await`; add it, or use `send(...)` for no answer")


def note_use(value: Value) -> Value:
    """Surrounds the expressions in which a call without `await` would pass for its result."""
    if type(value) is Call and id(value) in loose:
        kept.add(id(value))
        loose[id(value)] = value, loose[id(value)][1] or model_place()
    return value


def watched(work: Any) -> Any:
    """Surrounds the argument of a `spawn` whose result is not kept. A call stays open, to raise its exception."""
    if type(work) is Call:
        work.is_detached = True
    return work


def detached(key: Key, place: Place, *kept: retries.Retry) -> Call:
    """Restores such a call from a state."""
    call = Call.__new__(Call)
    call.keys, call.spawned_at, call.is_detached = Set([key]), place, True
    call.retries = Set(kept) if kept else ()
    return call


def send(call: Awaitable[Any]) -> None:
    """`send(node.method(...))` sends the message, and asks for no answer."""
    if type(call) is not Call:
        refuse("`send` takes the call of another node's handler: `send(node.method(...))`; use `spawn` for a coroutine")
    if call.request is not None and retries.may_repeat(call.to, call.request.json):
        # The client still reads the answer, and repeats the call without one.
        call.is_detached = True
        return call.start()

    to, request = call.take()
    emit("send", to._id, request)


class _Quorum(Asking):
    """Keeps no list of its calls, so that symmetric nodes stay symmetric."""

    requests: tuple[tuple[Any, Opaque], ...] = ()
    answers: tuple[Any, ...] = ()
    need = left = 0
    counts_none = True

    def start(self) -> None:
        loose.pop(id(self), None)
        requests, self.requests = self.requests, ()
        for to, request in requests:
            current_loop().calls.begin(self, to, request.json)

    def withdraw(self) -> None:
        loose.pop(id(self), None)
        self.requests = ()

    def answered(self, value: Any, error: BaseException | None) -> None:
        self.left -= 1
        if error is None and value is not False and (value is not None or self.counts_none):
            self.answers = tuple(sorted((*self.answers, value), key=repr))
        if not len(self.answers) < self.need <= len(self.answers) + self.left:
            running.loop.calls.abandon(self)
            self.settle(list(self.answers) if len(self.answers) >= self.need else None, None)
            if self.value:
                open_orders.add(self.value)
            self.answers, self.need, self.left = (), 0, 0


def quorum(calls: Iterable[Awaitable[Value]], need: int | None = None) -> Awaitable[list[Value] | None]:
    """Sends the calls at once, and returns the first `need` answers in any order, by default a majority.

    An answer that is False or an exception does not count, and neither does the None of a `set` in Redis that has set
    nothing. The result is None once too few calls remain.
    """
    listed: list[Any] = list(calls)
    if any(type(call) is not Call for call in listed):
        refuse("`quorum` takes calls of other nodes: `quorum(peer.vote(term) for peer in self.peers)`")
    wait = _Quorum()
    wait.requests = tuple((to, Opaque(request)) for to, request in map(Call.take, listed))
    if any(to._role._is_store and to._role._fails_with_none(request.json) for to, request in wait.requests):
        wait.counts_none = False
    wait.left, wait.need = len(listed), len(listed) // 2 + 1 if need is None else need
    if not 0 < wait.need <= wait.left:
        refuse(f"a quorum of {wait.need} is impossible with {wait.left} calls; ask for 1 to all of them")
    wait.must_be_awaited()
    return wait


class Calls:
    """The unanswered calls of one node."""

    def __init__(self) -> None:
        self.open: dict[Key, Asking | None] = {}
        """None for a call that is abandoned."""
        self.excess: set[Key] = set()
        """The open calls that are beyond the bound. No answer comes, so their tags are free once they are abandoned."""
        self.begun: list[tuple[Asking, Any, dict[str, Any]]] = []
        """The calls that wait for the position of their task, each with its receiver and its request."""
        self.sent: set[Key] = set()
        """The calls that this step has sent."""

    def begin(self, asking: Asking, to: Any, request: dict[str, Any]) -> None:
        self.begun.append((asking, to, request))

    def abandon(self, asking: Asking) -> None:
        self.begun = [entry for entry in self.begun if entry[0] is not asking]
        for key in list(items_of(asking.keys)) if asking.keys else ():
            if key in self.excess:
                self.excess.remove(key)
                del self.open[key]
                continue
            self.open[key] = None
            # In an untimed check the store may notice arbitrarily late, which is as good as never.
            if asking.is_blocking and settings.is_timed():
                self._hang_up(key)
        asking.keys = asking.retries = ()

    def give_up(self, key: Key, is_in_flight: bool, error: Exception | None = None) -> None:
        """Fails one call. If its request may still arrive, its tag stays in use."""
        self.close(key, None, error or lost_connection(key[0]))
        if is_in_flight:
            self.open[key] = None

    def _hang_up(self, key: Key) -> None:
        """Ends a blocking call at its store. This is a call too, so that it cannot hit a later one with that tag."""
        to, tag, *rest = key
        self.send((to, hanging_up(tag), *rest), None, {HANG_UP: {"call": encode(tag)}})

    def transmit(self, task: Task | None, task_key: Any) -> None:
        """Sends the calls that a task, or else a handler, has begun. A task that has ended no longer has its key."""
        begun, self.begun = self.begun, []
        place = position(task.coroutine if task else None)
        for asking, to, request in begun:
            tags = {key[1]: it for key, it in self.open.items() if key[0] is to}
            if read := as_read(task, place, to, request, tags):
                tag, request = read
            else:
                number = 0
                while (tag := call_tag(place, number, task_key)) in tags or hanging_up(tag) in tags:
                    number += 1
            key = to, tag, *(identity(task, request) if settings.may_copy(running.node.me, to) else ())
            unawaited = (other for other, it in tags.items() if it is None or it.is_detached)
            abandoned = [place_of(other) for other in unawaited if not is_of_read(other)]
            if not read and len(abandoned) > settings.late and place in abandoned:
                self.excess.add(key)
                for effect in bound_passed():
                    emit(*effect)
                emit("note", f"calls {to} again, and may repeat that any number of times")
            asking.keys = asking.keys or Set()
            asking.keys.add(key)
            retries.keep(asking, key, request)
            self.send(key, asking, request)

    def send(self, key: Key, asking: Asking | None, request: dict[str, Any]) -> None:
        to, tag, *rest = key
        ((name, fields),) = request.items()
        self.open[key] = asking
        self.sent.add(key)
        stamp = (running.loop.restarts, *rest) if rest else running.loop.restarts
        hidden = {**({"~id": encode(stamp)} if stamp else {}), **({EXCESS: True} if key in self.excess else {})}
        emit("send", to._id, {name: {**fields, "await": encode(tag), **hidden}})

    def answered_by(self, sender: Any, fields: dict[str, Any]) -> Key | None:
        """The call that an answer belongs to. None if that has ended, or was made before a restart."""
        stamp = decode(fields.get("~id", 0))
        restarts, *rest = stamp if isinstance(stamp, tuple) else (stamp,)
        key = sender, decode(fields["await"]), *rest
        return key if restarts == running.loop.restarts and key in self.open else None

    def close(self, key: Key, value: Any, error: BaseException | None) -> Asking | None:
        """Ends a call. Returns its future, unless the call is abandoned or unknown."""
        asking = self.open.pop(key, None)
        self.excess.discard(key)
        if asking is not None:
            retries.take(asking, key)
            asking.keys.discard(key)
            asking.keys = asking.keys or ()
            asking.answered(value, error)
        return asking

    def peers(self, asking: Asking) -> list[Any]:
        """The nodes whose answers it awaits."""
        return [key[0] for key, it in self.open.items() if it is asking]


def lost_connection(peer: Any) -> Exception:
    """What an open call raises."""
    message = f"the connection to {peer} is lost"
    return peer._role._lost(message) if peer._role._is_store else ConnectionError(message)


def bound_reached() -> list[str]:
    """The effect that names the bound on abandoned calls in the report."""
    bound = f"a loop repeats a call to a node that has over {settings.late} abandoned ones (`timing(late=)`)"
    if settings.is_late_given:
        return ["caveat", "bound-reached", bound]
    remedy = f"The model sets no such bound: to accept this one, write `timing(late={settings.late})`"
    return ["caveat", "default-bound", f"{bound}. {remedy}"]


def bound_passed() -> list[list[str]]:
    """The effects of a step that has a request beyond the bound, and is not cut.

    Its run is still one of the real program, unless a property counts the messages in flight. So a default bound has
    then left nothing out.
    """
    return [bound_reached()] if settings.is_late_given or settings.reads_in_flight else []


def reply_to(sender: Any, name: str, fields: dict[str, Any]) -> tuple[Any, ...] | None:
    """What an answer to this request needs, as a value for a state. None for a one-way message."""
    return (sender, name, decode(fields["await"]), decode(fields.get("~id", 0))) if "await" in fields else None


def on_hang_up(store: Any, fields: dict[str, Any]) -> None:
    """Answers the blocking call too, which frees its tag."""
    blocked = reply_to(store.sender, "ExecuteBlocking", {**fields, "await": fields["call"]})
    if store._withdraw(blocked):
        answer(blocked)
    answer(reply_to(store.sender, HANG_UP, fields))


def defer() -> tuple[Any, ...] | None:
    """For stores: keeps the running handler from answering, and returns the argument of a later `answer`."""
    reply, running.reply = running.reply, None
    return reply  # type: ignore[no-any-return]


def answer(reply: tuple[Any, ...] | None, value: Any = None, error: BaseException | None = None) -> None:
    """Sends the result or the exception of a handler to its caller, if that awaits one."""
    if reply is not None:
        caller, name, tag, stamp = reply
        outcome = encode_named({"value": value}) if error is None else {"error": encode_error(error)}
        emit(
            "send",
            caller._id,
            {RETURN: {"await": encode(tag), "call": name, **outcome, **({"~id": encode(stamp)} if stamp else {})}},
        )
