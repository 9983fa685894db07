"""Write a distributed protocol in Python, and check it with `quorate check model.py`.

A role is a class. Its class attributes are the state of a node, and its methods handle messages and timers.
`other.method(args)` sends a message. In an `async def`, `await other.method(args)` also waits for the result.

The checker has this package inside it, and runs that copy. An installed copy serves editors and type checkers.
"""

from ._ambient import now, now_ms, unique_token
from ._context import ModelError
from ._declare import deviation, faults, network, param
from ._environment import connect, pool, timing
from ._history import Calls, History, Sequential, linearizable
from ._nodes import Node, Ref, action, corrupts, durable, label, task
from ._properties import (
    Message,
    always,
    always_possible,
    always_step,
    assumption,
    before,
    eventually,
    eventually_always,
    in_flight,
    leads_to,
    no_deadlock,
    saved,
    sometimes,
)
from ._tasks import CancelledError, Task, choose, quorum, send, shield, sleep, spawn, until

TYPE_CHECKING = False
if TYPE_CHECKING:
    from ._refinement import refines
    from ._tasks.aio import Event, Lock, asynccontextmanager, gather, timeout, wait_for
else:

    def __getattr__(name):
        """Each start compiles what it imports, so these wait for their first use."""
        if name not in __all__:
            raise AttributeError(f"module 'quorate' has no attribute {name!r}")
        if name == "refines":
            from ._refinement import refines

            return refines
        from ._tasks import aio

        return getattr(aio, name)


__all__ = [
    "Calls",
    "CancelledError",
    "Event",
    "History",
    "Lock",
    "Message",
    "ModelError",
    "Node",
    "Ref",
    "Sequential",
    "Task",
    "action",
    "always",
    "always_possible",
    "always_step",
    "assumption",
    "asynccontextmanager",
    "before",
    "choose",
    "connect",
    "corrupts",
    "deviation",
    "durable",
    "eventually",
    "eventually_always",
    "faults",
    "gather",
    "in_flight",
    "label",
    "leads_to",
    "linearizable",
    "network",
    "no_deadlock",
    "now",
    "now_ms",
    "param",
    "pool",
    "quorum",
    "refines",
    "saved",
    "send",
    "shield",
    "sleep",
    "sometimes",
    "spawn",
    "task",
    "timeout",
    "timing",
    "unique_token",
    "until",
    "wait_for",
]
