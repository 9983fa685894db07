"""What a lost connection leaves at a store: requests that may still take effect, and sessions that have not ended.

    client                          PostgreSQL
    COMMIT        ------x           the connection is lost, with the COMMIT on its way
    SELECT        ---------->       on a new connection
                  <----------       no row
                                    the COMMIT takes effect

The cluster *strands* the requests of a connection that closes. They arrive before its notice, and the store keeps them as
*leftovers*. At the notice, the sessions that others can notice become a leftover too. From then on the store serves the
client's next connection, and a choice ends each leftover: a request takes effect or is lost, and the sessions close.
In timed mode that happens within one further delay.

Like a loop that abandons its calls, a client can leave one request more than `timing(late=)`,
and the sessions of as many connections.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from .._context import emit
from .._environment import settings
from .._nodes import deliver, replace_choices
from .._order import items_of
from .._tasks.calls import HANG_UP, bound_reached
from .._tasks.reads import classify
from .._tasks.waits import current_loop
from .._values import Opaque, decode, encode, known

TYPE_CHECKING = False
if TYPE_CHECKING:
    Json = dict[str, Any]

ARRIVES, IS_LOST, CLOSES = "arrives", "is lost", "closes"
"""The ends of a leftover."""
_BEFORE_NOTICE, _DELAYED, _DUE = "before notice", "delayed", "due"
"""Its stages. One that is due ends before time passes. Without a clock none is delayed."""


@known
class Leftover(NamedTuple):
    client: Any
    request: Opaque | None
    """None for the sessions of a connection."""
    connection: int | None = None
    """For those sessions and their requests: distinguishes the lost connections of the client."""
    stage: str = _BEFORE_NOTICE

    def session(self) -> Any:
        """The encoded name of the session to which the request belongs, or None."""
        return self.request and self.request.json.get("Execute", {}).get("session")


def stranded(role: Any, name: str, fields: Json) -> list[Json]:
    """The message that a request becomes when its connection closes, if it can still have an effect."""
    if name in (HANG_UP, "EndSession") or classify(role, name, fields):
        return []
    # These open a session, or read its next event.
    if name in ("Execute", "ExecuteBlocking") and (fields["request"] is None or fields["opens"] in ("once", "again")):
        return []

    arguments = {key: value for key, value in fields.items() if key != "await" and key[0] != "~"}
    return [{"KeepLate": {"request": encode(Opaque({name: arguments})), "~stranded": True}}]


def keep(client: Any, request: Opaque) -> None:
    if sum(bool(it.request) for it in _of(client)) > settings.late:
        return emit(*bound_reached())
    _replace([], [Leftover(client, request)])


def lose_connection(store: Any) -> None:
    """Handles the notice from `store.sender`."""
    client = store.sender
    number = _free_number(client)
    requests = [it for it in _of(client) if it.stage == _BEFORE_NOTICE]
    _replace(requests, [])

    sessions = encode(tuple([decode(it.session()) for it in requests if it.session()]))
    lingers = store._close_connection({"lingers_as": number, "with_late_requests": sessions})
    _add(store, [it for it in requests if not it.session()])
    if lingers:
        _add(store, [it._replace(connection=number) for it in requests if it.session()])
        _linger(store, number)
    _offer(store)


def make_due(store: Any, leftover: Leftover) -> None:
    copies = [it for it in _of(leftover.client) if it == leftover]
    _replace(copies, [it._replace(stage=_DUE) for it in copies])
    _offer(store)


def end(store: Any, how: str, leftover: Leftover) -> Any:
    """Takes an option of the choice. Returns what the handler of a request returns."""
    object.__setattr__(store, "sender", leftover.client)
    _replace([leftover], [])

    result = None
    if how == ARRIVES:
        result = _execute(store, leftover)
    elif how == CLOSES:
        _close(store, leftover.connection)
    _offer(store)
    return result


def _execute(store: Any, leftover: Leftover) -> Any:
    assert leftover.request is not None
    ((name, fields),) = leftover.request.json.items()
    number = _free_number(leftover.client) if leftover.connection is None else leftover.connection

    result, lingers = None, False
    if name in ("Execute", "ExecuteBlocking"):
        lingers = store._serve(**{key: decode(value) for key, value in fields.items()}, lost=number)
    else:
        result = store._run_late_method(lambda: deliver(store, {name: fields}))

    # A store may treat the keys of a connected client differently, so it learns of the loss again after the request.
    if not lingers:
        _close(store, number)
    elif leftover.connection is None:
        _linger(store, number)
    return result


def _linger(store: Any, number: int) -> None:
    if sum(not it.request for it in _of(store.sender)) > settings.late:
        emit(*bound_reached())
        return _close(store, number)
    _add(store, [Leftover(store.sender, None, number)])


def _close(store: Any, number: int | None) -> None:
    """Ends the sessions of a lost connection, and with them their requests."""
    ended = [it for it in _of(store.sender) if it.connection == number]
    for leftover in ended:
        if leftover.stage == _DELAYED:
            store.cancel_timer(store.make_due, leftover)
    _replace(ended, [])
    store._close_connection({"lost": number})


def _add(store: Any, leftovers: list[Leftover]) -> None:
    delay_ms = settings.delay_ms if settings.is_timed() else None
    staged = [it._replace(stage=_DELAYED if delay_ms else _DUE) for it in leftovers]
    _replace([], staged)
    for leftover in staged if delay_ms else ():
        store.set_timer(store.make_due, leftover, ms=(0, delay_ms))


def _offer(store: Any) -> None:
    options = []
    for leftover in dict.keys(_counts()):
        # The request of a session is lost when that closes.
        ends = [CLOSES] if not leftover.request else [ARRIVES] if leftover.session() else [ARRIVES, IS_LOST]
        options += [(how, leftover) for how in ends if leftover.stage == _DUE]
    replace_choices(store, store.end_leftover, [options] if options else [])


def _free_number(client: Any) -> int:
    taken = [it.connection for it in _of(client)]
    return next(number for number in range(len(taken) + 1) if number not in taken)


def _counts() -> dict[Leftover, int]:
    """How many there are of each leftover."""
    return dict(sorted(items_of(current_loop().leftovers), key=lambda pair: repr(encode(pair))))


def _of(client: Any) -> list[Leftover]:
    return [it for it, count in dict.items(_counts()) if it.client is client for _ in range(count)]


def _replace(old: list[Leftover], new: list[Leftover]) -> None:
    counts = _counts()
    for leftovers, change in ((old, -1), (new, 1)):
        for leftover in leftovers:
            counts[leftover] = counts.get(leftover, 0) + change
    current_loop().leftovers = frozenset(pair for pair in dict.items(counts) if pair[1])
