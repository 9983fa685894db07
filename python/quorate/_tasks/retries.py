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
"""

from __future__ import annotations

from .._environment import settings
from .._order import Set, items_of
from .._values import Opaque

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    # The module `calls` has these classes, and imports this one.
    Asking = Any
    Calls = Any
    Key = tuple[Any, ...]
    Json = dict[str, Any]
    Retry = tuple[Key, Opaque, int]
    """A call, its request, and how often it was repeated."""

GIVE_UP = "give up"
"""The timer at which a client ends a repeated call. No handler has such a name."""


def _repeats_max(store: Any) -> int:
    return min(store._role._retries, settings.resets()) if store._role._is_store else 0


def may_repeat(peer: Any, request: Json) -> bool:
    """A session ends with its connection, so only its first request can be repeated."""
    (fields,) = request.values()
    return bool(_repeats_max(peer)) and (fields.get("session") is None or fields.get("opens") == "again")


def keep(asking: Asking, key: Key, request: Json, count: int = 0) -> None:
    """Lets a future keep its request, if the client may repeat that."""
    if may_repeat(key[0], request):
        asking.retries = asking.retries or Set()
        asking.retries.add((key, Opaque(request), count))


def take(asking: Asking, key: Key) -> Retry | None:
    """Removes what the future has kept for one of its calls."""
    kept: Retry | None = next((it for it in _kept(asking) if it[0] == key), None)
    if kept:
        asking.retries.discard(kept)
        asking.retries = asking.retries or ()
    return kept


def repeat(calls: Calls, key: Key) -> bool:
    """Sends a call again after its connection was lost. False if the client gives up instead."""
    asking = calls.open[key]
    if asking is None or not (kept := take(asking, key)) or kept[2] >= _repeats_max(key[0]):
        return False

    _, request, count = kept
    keep(asking, key, request.json, count + 1)
    calls.send(key, asking, request.json)
    return True


def repeated(calls: Calls) -> list[Key]:
    """The calls that the client may give up at any moment."""
    if not settings.has_partitions():
        return []
    return [key for key, asking in calls.open.items() if any(it[0] == key and it[2] for it in _kept(asking))]


def _kept(asking: Asking | None) -> list[Retry]:
    return list(items_of(asking.retries)) if asking is not None and asking.retries else []
