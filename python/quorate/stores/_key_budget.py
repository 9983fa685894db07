"""What the option `expiries` adds to the role of Redis. Without that option its states have none of this.

Take a lock that a client sets with `ex=30`. In an untimed check its timer could fire at any moment, again and again.
With a budget the key has no timer while that client is connected, and expires only by an action that spends the budget.
When the connection closes the key gets its timer, so the lock of a dead client is still freed.
"""

from __future__ import annotations

from .._environment import settings
from .._nodes import action, label
from ._node import Store

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def key_budget(expiries: Any) -> dict[str, Any]:
    """The class attributes.

    `kept_keys` has the keys that the budget applies to, each with the client that has last set its time. The fields are
    not durable, because a save would also write the keys of a server without persistence.
    """
    return {"expiries_left": expiries, "kept_keys": {}, "expire_early": expire_early, "_update_timer": _update_timer}


def _kept(store: Any) -> list[Any]:
    return sorted(dict.keys(store.kept_keys), key=repr)


@action(when=lambda self: self.expiries_left, over=_kept, fair=False)
@label("{key} expires early")
def expire_early(self: Any, key: Any) -> None:
    self.expiries_left -= 1
    self.expiry(("Key", key))


def _update_timer(store: Any, timer: Any, ms: list[int]) -> None:
    if timer[0] != "Key":
        return Store._update_timer(store, timer, ms)

    key = timer[1]
    store.kept_keys.pop(key, None)
    if ms and settings.is_timed():
        # The timer runs as usual, so it does not matter whose key this is.
        store.kept_keys[key] = None
    elif ms and store.sender is not None:
        store.kept_keys[key] = store.sender
        ms = []
    Store._update_timer(store, timer, ms)


def release_keys(store: Any) -> None:
    """Starts the timers of the keys whose client has lost its connection."""
    for key in _kept(store):
        if store.kept_keys[key] is store.sender:
            del store.kept_keys[key]
            store.set_timer(store.expiry, ("Key", key))
