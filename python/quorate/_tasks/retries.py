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

A client also repeats a call after its own timeout, and leaves the first attempt in flight. That takes a pause of the
store, or in timed mode a slow network. `models/stores/service/clients.rs` has the settings of each client.

redis-py repeats calls only if it comes from `Redis(host=)`. Unless the model says which client it has, the second
search also lets the first failure of a call end it, as with a client from `from_url`.
"""

from __future__ import annotations

from .._context import emit
from .._declare import chosen
from .._environment import settings
from .._order import Set, items_of
from .._values import Opaque, encode, known
from .names import call_tag, place_of, task_of
from .reads import classify
from .waits import current_loop

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    # The module `calls` has these classes, and imports this one.
    Asking = Any
    Calls = Any
    Key = tuple[Any, ...]
    Json = dict[str, Any]
    Phase = bool | str
    Retry = tuple[Key, Opaque, int, Phase]
    """A call, its request, how often it was repeated, and its phase."""
    Timer = tuple[str, Key, tuple[int, int]]
    """A name, a call, and the bounds of its time. With 0 for both it may fire at any moment."""

TIMERS = GIVE_UP, REPEAT, TIME_OUT, TIME_OUT_FINALLY = "give up", "repeat call", "time out", "time out finally"
"""A client ends a repeated call, its pause, one attempt, or its only attempt. No handler has such a name."""

_NO_RETRIES = "a client from `from_url` repeats no call; for `Redis(host=)`, write `Redis.one(retries=10)`"

IN_FLIGHT, PAUSING, OVERDUE = False, True, "overdue"
"""The phases of a call. It is overdue if another one has timed out meanwhile: the same pause lets it time out too."""


@known
class ReadTimeout(Exception):
    """The client has given up on a silent server. The call may have taken effect, or may do so later.

    It stands for `redis.TimeoutError` and botocore's `ReadTimeoutError`. Like those it is no `ConnectionError`.
    """


def _repeats_max(store: Any) -> int:
    client = store._role._client()
    timeouts_max = client.retries if client.timeouts_max is None else client.timeouts_max
    return int(min(client.retries, settings.resets() + timeouts_max))


def may_lack_retries(store: Any) -> bool:
    """Whether this search also has a client that never repeats a call."""
    return bool(chosen.get("all_races") and store._role._has_two_clients())


def _in_ticks(ms: int) -> tuple[int, int]:
    """The ticks around the timeout of a client, which should not make the model's own tick shorter."""
    tick_ms = settings.tick_ms or 1
    return ms // tick_ms * tick_ms, -(-ms // tick_ms) * tick_ms


def _pause_ms(store: Any, count: int) -> int:
    """The longest pause after `count` repeats, rounded up to whole ticks or seconds, whichever are shorter."""
    unit_ms = min(settings.tick_ms or 1000, 1000)
    return int(-(-store._role._client().pauses_ms[count] // unit_ms) * unit_ms)


def _timeouts(store: Any, request: Json, count: int = 0) -> list[str]:
    """The timers of this attempt that the check can reach, and that others could notice."""
    ((name, fields),) = request.items()
    client = store._role._client()
    if client.timeouts_max == 0 or name == "ExecuteBlocking" or fields.get("session") is not None:
        return []

    is_repeated_read = client.retries and classify(store._role, name, fields)
    return [TIME_OUT] * (not is_repeated_read) + [TIME_OUT_FINALLY] * (count == 0 and may_lack_retries(store))


def may_repeat(peer: Any, request: Json) -> bool:
    """A session ends with its connection, so only its first request can be repeated."""
    (fields,) = request.values()
    if not peer._role._is_store:
        return False
    is_first = fields.get("session") is None or fields.get("opens") == "again"
    return bool(settings.resets() and _repeats_max(peer)) and is_first or bool(_timeouts(peer, request))


def keep(asking: Asking, key: Key, request: Json, count: int = 0, phase: Phase = IN_FLIGHT) -> None:
    """Lets a future keep its request, if the client may repeat that."""
    if key[0]._role._is_store and key[0]._role._has_two_clients() and not chosen.get("all_races"):
        emit("withholds_races")
    if may_repeat(key[0], request):
        asking.retries = asking.retries or Set()
        asking.retries.add((key, Opaque(request), count, phase))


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

    _, request, count, phase = kept
    if phase is PAUSING:
        keep(asking, key, request.json, count, phase)
    elif count >= _repeats_max(key[0]):
        return False
    else:
        pauses = settings.is_timed() and _pause_ms(key[0], count) > 0 or count == 0 and may_lack_retries(key[0])
        keep(asking, key, request.json, count + 1, PAUSING if pauses else IN_FLIGHT)
        if not pauses:
            calls.send(key, asking, request.json)
    return True


def on_timer(calls: Calls, name: str, key: Key) -> None:
    asking = calls.open.get(key)
    if asking is None or not (kept := take(asking, key)):
        return

    _, request, count, phase = kept
    store = key[0]
    if name in (TIME_OUT, TIME_OUT_FINALLY) and phase != OVERDUE and store._role._client().timeouts_max is not None:
        _count_timeout(calls, store)

    if name == GIVE_UP and _is_first_pause(store, count, phase):
        calls.give_up(
            key, is_in_flight=False, error=store._role._lost(f"the connection to {store} is lost, and {_NO_RETRIES}")
        )
    elif name == GIVE_UP:
        calls.give_up(key, is_in_flight=phase is not PAUSING)
    elif name == TIME_OUT_FINALLY:
        calls.give_up(key, is_in_flight=True, error=ReadTimeout(f"{store} does not answer, and {_NO_RETRIES}"))
    elif name == TIME_OUT:
        _time_out(calls, key, asking, request.json, count)
    else:
        keep(asking, key, request.json, count)
        calls.send(key, asking, request.json)


def _is_first_pause(store: Any, count: int, phase: Phase) -> bool:
    """Whether a client without retries would fail here."""
    return count == 1 and phase is PAUSING and may_lack_retries(store)


def _count_timeout(calls: Calls, store: Any) -> None:
    """One pause explains the timeouts of all calls that are open during it."""
    current_loop().timeouts += 1
    for asking in calls.open.values():
        for key, request, count, phase in _kept(asking):
            if key[0] is store and phase is IN_FLIGHT:
                take(asking, key)
                keep(asking, key, request.json, count, OVERDUE)


def _time_out(calls: Calls, key: Key, asking: Asking, request: Json, count: int) -> None:
    """The attempt keeps its tag until its answer has come, so the next one gets another."""
    store, tag, *identity = key
    client = store._role._client()
    if count >= client.retries:
        calls.give_up(key, is_in_flight=True, error=ReadTimeout(f"{store} does not answer"))
        return

    keys = ((store, call_tag(place_of(tag), number, task_of(tag)), *identity) for number in range(len(calls.open) + 1))
    repeated = next(it for it in keys if it not in calls.open)
    calls.open[key] = None
    asking.keys.discard(key)
    asking.keys.add(repeated)
    keep(asking, repeated, request, count + 1)
    calls.send(repeated, asking, request)


def timers(calls: Calls) -> set[Timer]:
    """The timers that must be set."""
    found: set[Timer] = set()
    for asking in calls.open.values():
        for key, request, count, phase in _kept(asking):
            client = key[0]._role._client()
            most = client.timeouts_max
            has_budget = most is None or phase == OVERDUE or current_loop().timeouts < most
            if phase is PAUSING:
                found.add((REPEAT, key, (0, _pause_ms(key[0], count - 1) if settings.is_timed() else 0)))
            elif has_budget and key not in calls.excess:
                for name in _timeouts(key[0], request.json, count):
                    found.add((name, key, _in_ticks(client.timeout_ms) if settings.is_timed() else (0, 0)))
            if count and settings.has_partitions() or _is_first_pause(key[0], count, phase):
                found.add((GIVE_UP, key, (0, 0)))
    return found


def _event(name: str, key: Key) -> Json:
    """Without a clock, no call has to time out."""
    is_optional = name in (TIME_OUT, TIME_OUT_FINALLY) and not settings.is_timed()
    return {name: {"~call": encode(key), **({"~optional": True} if is_optional else {})}}


def update_timers(before: set[Timer], calls: Calls) -> None:
    after = timers(calls)
    for name, key, _ in sorted(before - after, key=repr):
        emit("cancel_timer", _event(name, key))
    for timer in sorted(after, key=repr):
        name, key, bounds = timer
        if timer not in before or name in (TIME_OUT, TIME_OUT_FINALLY) and key in calls.sent:
            emit("set_timer", _event(name, key), *bounds)


def _kept(asking: Asking | None) -> list[Retry]:
    return list(items_of(asking.retries)) if asking is not None and asking.retries else []
