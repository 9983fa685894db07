"""Forgets the calls whose answer no task awaits, for the proofs of the decoupled search.

Such a call multiplies the states of its client: by the tag that it keeps in use, and by each answer that it can get.
But its answer only frees that tag, so it may as well arrive at once. And its request needs no tag of its own. It
becomes an *orphan*, which the server handles as before.

A client has at most one orphan for each peer, besides those from before a crash, and that one counts as an abandoned
call. So a loop still reaches the bound `timing(late=)`, and the search then begins again with all calls.
"""

from __future__ import annotations

from .._context import context
from .._environment import settings
from .._mentions import mentions
from .calls import EXCESS, HANG_UP
from .repeats import SLOT
from .waits import RETURN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]

ORPHAN = "-"
"""The tag of an orphan. No position has it."""


def forget(tasks: Json | None, peer: int, is_received: bool, message: Json) -> tuple[Json | None, Json | None] | None:
    """The encoded loop of a node and what is left of a message to it or from it, if the call is abandoned.

    `tasks` is None for a node that is down.
    """
    ((name, fields),) = message.items()
    if "await" not in fields or is_received != (name == RETURN) or _do_open_calls_matter():
        return None
    key, orphan = ({"#tuple": [{"#node": peer}, tag]} for tag in (fields["await"], ORPHAN))
    abandoned = (tasks or {}).get("abandoned", {}).get("#set", [])
    is_stale = key != orphan and (tasks is None or fields.get("~id", 0) != tasks.get("restarts", 0))
    if not is_stale and key != orphan and key not in abandoned:
        return None
    rest = [it for it in abandoned if it != key or is_stale]
    if is_received:
        return abandoning(tasks, rest), None
    # A hang-up finds its blocking call by the tag, and a retry its read.
    role = context.nodes[peer]._role
    needs_tag = name == HANG_UP or name in role._blocking or EXCESS in fields or SLOT in fields
    if needs_tag or _may_be_held(role, name, fields) or key == orphan or not is_stale and orphan in abandoned:
        return None
    untagged = {field: value for field, value in fields.items() if field != "~id"}
    return abandoning(tasks, rest if is_stale else [*rest, orphan]), {name: {**untagged, "await": ORPHAN}}


def _may_be_held(role: Any, name: str, fields: Json) -> bool:
    """A server that holds a call would have more states: with its tag, and without."""
    is_in_session = role._is_store and fields.get("session") is not None
    return is_in_session or name in role._handlers and role._handlers[name].__name__ in mentions.coroutines


def _do_open_calls_matter() -> bool:
    """Whether any open call lets a later message or a deadline overtake a task. See `Loop._can_be_overtaken`."""
    has_events = any(node._role._is_store and node._role._is_ordered for node in context.nodes)
    return has_events or settings.network() == "fifo"


def abandoning(tasks: Json | None, keys: list[Json]) -> Json | None:
    """The encoded loop with these abandoned calls in the place of its own."""
    if tasks is None:
        return None
    others = {name: value for name, value in tasks.items() if name != "abandoned"}
    return {**others, "abandoned": {"#set": keys}} if keys else others
