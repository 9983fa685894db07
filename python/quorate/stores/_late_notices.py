"""What the option `notice_delay` adds to the role of Redis. Without that option its states have none of this.

Take a key that is set with `ex=30`. After 30 s no command finds it. But Redis looks for expired keys by sampling, and
only then notifies the channel `__keyspace__`. So an expiry has two steps here: the key goes, and its notice follows.

An untimed check needs none of this, because an event of a stream can arrive at any later moment.
"""

from __future__ import annotations

from .._context import refuse
from .._environment import milliseconds, note_duration, settings
from .._nodes import label
from .._values import encode
from ._node import Store

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def late_notices(delay: float | None) -> dict[str, Any]:
    """The class attributes. `unnotified` has the expired keys whose timers for a notice are set."""
    if delay is None:
        return {}
    delay_ms = milliseconds(delay)
    if not delay_ms:
        return {"_notice_delay_ms": 0}
    note_duration(delay_ms)
    return {"_notice_delay_ms": delay_ms, "unnotified": set(), "expiry": expiry, "notify_late": notify_late}


def require_notice_delay(store: Any, channel: Any) -> None:
    """The delay grows with the number of keys on the server, so no default would be right."""
    is_unstated = store._role._notice_delay_ms is None and not settings.has_former_orders()
    if channel == "__keyspace__" and settings.is_timed() and is_unstated:
        refuse(
            "Redis notifies of an expiry only when it finds the key, which takes longer the more keys it has; state "
            "the longest delay in seconds, as in `Redis.one(notice_delay=1)`, or assume none with `notice_delay=0`"
        )


def expiry(self: Any, timer: Any) -> None:
    if timer[0] != "Key" or not settings.is_timed():
        return Store.expiry(self, timer)

    # The key has been written again since an earlier expiry, and Redis has found that expiry then at the latest.
    key = timer[1]
    if key in self.unnotified:
        self.notify_late(key)

    self._act("choose", {"option": encode(("ExpireSilently", key))})
    self.unnotified.add(key)
    self.set_timer(self.notify_late, key, ms=(0, self._notice_delay_ms))


@label("finds that {key} has expired")
def notify_late(self: Any, key: Any) -> None:
    self.unnotified.remove(key)
    self._act("choose", {"option": encode(("Notify", key))})
