"""The requests of a loop beyond `timing(late=)`.

A loop that gives up and asks again has infinitely many states, since its requests pile up. So the further ones are
marked, and one of them in flight stands for any number. The caller notices nothing. While such a request is delayed or
lost, or its receiver is down, the run is one of the real program. The run is cut where the request would take effect.
"""

from __future__ import annotations

from .._context import context
from .._values import canonical, decode
from .calls import EXCESS, bound_passed, bound_reached
from .names import place_of
from .repeats import SLOT
from .waits import RETURN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    Json = dict[str, Any]

BEHIND = "~behind"
"""The field of a state with the unanswered requests behind which marked ones wait."""
_OF_WAITING = ("await", "cancel_timer", "caveat", "note", "set_timer")
"""The effects of a handler that only begins to wait."""


def _is_marked(request: Json) -> bool:
    return request["op"] == "message" and any(EXCESS in fields for fields in request["value"].values())


def is_bounded(request: Json) -> bool:
    """Whether `bounded` may change the outcome of this step."""
    return _is_marked(request) or BEHIND in request["state"]


def bounded(request: Json, outcome: Json, waiting_in: tuple[str, ...]) -> Json:
    """Applies the bound to the outcome of a step. `waiting_in` has the fields in which the node keeps requests."""
    before = request.get("state") or {}
    if _is_marked(request):
        return _queued(request, outcome, waiting_in) or _cut(before)
    if BEHIND not in before:
        return outcome
    held = list(_replies([outcome["state"].get(name) for name in waiting_in]))
    if any(reply not in held for reply in before[BEHIND]["#set"]):
        return _cut(before)
    return {**outcome, "state": {**outcome["state"], BEHIND: before[BEHIND]}}


def _cut(state: Json) -> Json:
    return {"state": state, "effects": [bound_reached(), ["cut"]]}


def _queued(request: Json, outcome: Json, waiting_in: tuple[str, ...]) -> Json | None:
    """A request that only waits, as earlier ones of its loop do, has no effect until one of those is answered.

    So a client that retries forever for a lock which is never released is a counterexample.
    """
    before = request["state"]
    ((name, fields),) = request["value"].items()
    loop = [{"#node": request["from"]}, name, place_of(decode(fields["await"]))]
    held = _replies([before.get(field) for field in waiting_in])
    earlier = [reply for reply in held if [*reply[:2], place_of(decode(reply[2]))] == loop]
    changed = [field for field, value in outcome["state"].items() if canonical(value) != canonical(before.get(field))]
    if not earlier or any(field not in waiting_in for field in changed):
        return None
    effects: list[list[Any]] = bound_passed()
    for kind, *arguments in outcome["effects"]:
        if kind == "send":
            to, message = arguments
            ((call, sent),) = message.items()
            # A session has the name of its task, and no task is kept for this request.
            if call == RETURN or "await" not in sent or _opens_session(to, sent):
                return None
            sent.pop(SLOT, None)
            effects.append(["send", to, {call: {**sent, EXCESS: True}}])
        elif kind not in _OF_WAITING:
            return None
    behind = sorted([*before.get(BEHIND, {}).get("#set", ()), *earlier], key=repr)
    return {"state": {**before, BEHIND: {"#set": behind}}, "effects": effects}


def _opens_session(to: int, fields: Json) -> bool:
    return bool(context.nodes[to]._role._is_store and fields.get("opens") in ("once", "again"))


def _replies(value: Any) -> Iterator[list[Any]]:
    """The items of each result of `reply_to` in an encoded value."""
    match value:
        case {"#tuple": [{"#node": _}, str(), str() | {"#tuple": [str(), _]}, _] as reply}:
            yield reply
        case dict() | list():
            for part in value.values() if isinstance(value, dict) else value:
                yield from _replies(part)
