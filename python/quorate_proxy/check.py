"""A check of a spec. Quorate has validated it."""

from dataclasses import dataclass
from typing import Literal


class Refused(Exception):
    """The programs cannot be checked. The message has the reason and the remedy."""


@dataclass(frozen=True)
class Check:
    name: str
    store: Literal["postgres", "redis"]
    clients: list[str]
    setup: str | None = None
    crashes: int = 0
    reruns: int = 0
    lost_replies: int = 0
    #: `None` if the spec does not say how time passes.
    ticks_ms: list[int] | None = None
    client_time: Literal["unused", "ticks", "ignored"] = "unused"
    #: SQL or Lua. Without it, outcomes are compared with serial runs.
    condition: str | None = None
