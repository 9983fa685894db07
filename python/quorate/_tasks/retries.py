"""The usual client of a store repeats a call whose connection is lost, and the model's code does not notice.

    client                 Redis
    incr("n")  ---------->  n = 1
               x----------  returns 1     the connection is lost
    incr("n")  ---------->  n = 2         the client repeats the call
               <----------  returns 2

So the future of such a call keeps its request, and the number of repeats that are left. A run has no more lost
connections than faults, and further repeats could only be refused by a server that is down. So that number starts at
the lower of the client's setting and the faults of the check.

A partition outlasts any number of repeats. Where one is possible, a timer lets the client give up a repeated call.
In timed mode the client pauses before a repeat.
"""

from __future__ import annotations

from .._context import emit
from .._environment import settings
from .._order import Set, items_of
from .._values import Opaque, encode

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    # The module `calls` has these classes, and imports this one.
    Asking = Any
    Calls = Any
    Key = tuple[Any, ...]
    Json = dict[str, Any]
    Retry = tuple[Key, Opaque, int, bool]
    """A call, its request, how often its connection was lost, and whether the client pauses before it repeats it."""

GIVE_UP, REPEAT = "give up", "repeat call"
"""The timers at which a client ends a repeated call, or its pause. No handler has such a name."""


def _repeats_max(store: Any) -> int:
    return min(store._role._retries, settings.resets()) if store._role._is_store else 0


def _pause_ms(store: Any, count: int) -> int:
    """The longest pause after `count` repeats, in whole seconds. A shorter one would need a tick as short."""
    pauses = [store._role._backoff_ms(it) for it in range(store._role._retries)]
    # The attempts that a server refuses while it is down are left out, so the first pause has their time.
    ms = sum(pauses) if not count and settings.may_crash_store() else pauses[count]
    return (ms + 500) // 1000 * 1000


def may_repeat(peer: Any, request: Json) -> bool:
    """A session ends with its connection, so only its first request can be repeated."""
    (fields,) = request.values()
    return bool(_repeats_max(peer)) and (fields.get("session") is None or fields.get("opens") == "again")


def keep(asking: Asking, key: Key, request: Json, count: int = 0, pauses: bool = False) -> None:
    """Lets a future keep its request, if the client may repeat that."""
    if may_repeat(key[0], request):
        asking.retries = asking.retries or Set()
        asking.retries.add((key, Opaque(request), count, pauses))


def take(asking: Asking, key: Key) -> Retry | None:
    """Removes what the future has kept for one of its calls."""
    kept: Retry | None = next((it for it in _kept(asking) if it[0] == key), None)
    if kept:
        asking.retries.discard(kept)
        asking.retries = asking.retries or ()
    return kept


def repeat(calls: Calls, key: Key) -> bool:
    """Sends a call again after its connection was lost, or begins a pause. False if the client gives up instead."""
    asking = calls.open[key]
    if asking is None or not (kept := take(asking, key)):
        return False

    _, request, count, pauses = kept
    if pauses:
        keep(asking, key, request.json, count, pauses)
    elif count >= _repeats_max(key[0]):
        return False
    else:
        pauses = settings.is_timed() and _pause_ms(key[0], count) > 0
        keep(asking, key, request.json, count + 1, pauses)
        if not pauses:
            calls.send(key, asking, request.json)
    return True


def on_timer(calls: Calls, name: str, key: Key) -> None:
    asking = calls.open.get(key)
    if asking is None or not (kept := take(asking, key)):
        return

    _, request, count, pauses = kept
    if name == GIVE_UP:
        calls.give_up(key, is_in_flight=not pauses)
    else:
        keep(asking, key, request.json, count)
        calls.send(key, asking, request.json)


def timers(calls: Calls) -> set[tuple[str, Key, int]]:
    """The timers that must be set, each with its call and its longest time. With 0 it may fire at any moment."""
    found = set()
    for asking in calls.open.values() if settings.resets() else ():
        for key, _, count, pauses in _kept(asking):
            if pauses:
                found.add((REPEAT, key, _pause_ms(key[0], count - 1)))
            if count and settings.has_partitions():
                found.add((GIVE_UP, key, 0))
    return found


def update_timers(before: set[tuple[str, Key, int]], calls: Calls) -> None:
    after = timers(calls)
    for name, key, _ in sorted(before - after, key=repr):
        emit("cancel_timer", {name: {"~call": encode(key)}})
    for name, key, ms in sorted(after - before, key=repr):
        emit("set_timer", {name: {"~call": encode(key)}}, 0, ms)


def _kept(asking: Asking | None) -> list[Retry]:
    return list(items_of(asking.retries)) if asking is not None and asking.retries else []
