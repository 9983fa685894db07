"""Which clients of ZooKeeper can notice that their server lags, and which can be paused for too long?

A stale read returns what a fresh one would have returned earlier. If ZooKeeper is all that a client hears from, it
could have sent the read that much earlier, and got the answer late. The nodes then reach the same states, so lag adds
nothing. It matters if a client can learn of a write in another way, or if a property sees when a call began.
"""

from __future__ import annotations

from functools import cache

from .._context import context
from .._declare import chosen, declared
from .._environment import settings
from .._history import kinds
from .._mentions import mentions
from .._properties import conditions

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_READS = {"ensure_path", "exists", "get", "get_children", "getattr"}


@cache
def lagging_clients() -> tuple[Any, ...]:
    """The nodes whose servers must be able to lag."""
    clients = [node for node in context.nodes if not node._role._is_store]
    has_other_store = len(context.nodes) - len(clients) > 1
    has_messages = any(mentions.may_send(name) for node in clients for name in node._role._methods)
    sees_order = bool(kinds) or any(it.kind in ("always-step", "assumption") for it in conditions.values())

    if settings.has_former_orders() or not (has_other_store or has_messages or sees_order):
        return ()
    # A helper or a decorator can hide which role reads.
    return tuple(clients) if any(map(mentions.has_name, _READS)) else ()


def long_pauses(timeout_ms: int) -> int:
    """How many pauses of the check can outlast a session. Its last ping may be a third of the timeout old."""
    pauses = chosen.get("pauses")
    if not pauses or settings.has_former_orders():
        return 0
    longest_ms = pauses["longest_ms"]
    is_long = longest_ms is None or 3 * (longest_ms + (settings.delay_ms or 0)) >= 2 * timeout_ms
    return int(pauses["total"]) if is_long else 0


def may_pause(node: Any) -> bool:
    roles = [role["name"] for role in declared["roles"] if role["count"]]
    return bool(chosen.get("pauses")) and roles.index(node._role_name) not in chosen["pauses"]["spared"]
