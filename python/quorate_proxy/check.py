"""A check of a spec, which quorate has validated, and what it can report beside verdicts."""

from dataclasses import dataclass, field
from typing import Literal, NamedTuple

StoreName = Literal["postgres", "redis"]


class Refused(Exception):
    """The programs cannot be checked. The message has the reason and the remedy."""


class Mistake(Refused):
    """The reason is an error in the spec or its programs, and no limit of quorate."""


class Caveat(NamedTuple):
    kind: Literal["bound-reached", "assumes", "not-explored", "setup-failed", "warning"]
    text: str
    run: tuple[str, ...] = ()


@dataclass(frozen=True)
class Check:
    name: str
    stores: list[StoreName]
    clients: list[str]
    setup: str | None = None
    crashes: int = 0
    reruns: int = 0
    lost_replies: int = 0
    #: `None` if the spec does not say how time passes.
    ticks_ms: list[int] | None = None
    client_time: Literal["unused", "ticks", "ignored"] = "unused"
    #: SQL or Lua. Without any, outcomes are compared with serial runs.
    conditions: dict[StoreName, str] = field(default_factory=dict)
    #: How a client that fails only in a race is reported.
    race_failures: Literal["warning", "violation", "allowed"] = "warning"
