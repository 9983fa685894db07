"""Write a distributed protocol in Python, and check it with `quorate check model.py`.

A role is a class. Its class attributes are the state of a node, and its methods handle messages and timers.
`other.method(args)` sends a message. In `async def run`, `await other.method(args)` also waits for the result.

The checker has this package inside it, and runs that copy. An installed copy serves editors and type checkers.
"""

from ._context import ModelError
from ._declare import deviation, network, param
from ._history import Calls, History, Sequential, linearizable
from ._nodes import Node, Ref, corrupts, durable, label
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
from ._tasks import choose

__all__ = [
    "Calls",
    "History",
    "Message",
    "ModelError",
    "Node",
    "Ref",
    "Sequential",
    "always",
    "always_possible",
    "always_step",
    "assumption",
    "before",
    "choose",
    "corrupts",
    "deviation",
    "durable",
    "eventually",
    "eventually_always",
    "in_flight",
    "label",
    "leads_to",
    "linearizable",
    "network",
    "no_deadlock",
    "param",
    "saved",
    "sometimes",
]
