"""The tasks of a node, and what they can await.

One rule orders tasks: the task that an event is meant for runs in that step, up to its next suspension. Any other task
that can continue does so in a step of its own, so that every message, timer and other task can come first.

| module | job |
|---|---|
| `waits` | what suspends a task: sleeps, conditions, choices, futures |
| `names` | the keys of tasks, and the tags of calls |
| `calls` | calls to other nodes, and their answers |
| `answers` | the order of the answers of a quorum, and of the children of a node of ZooKeeper |
| `identity`, `excess` | calls where the network makes copies; calls of a loop beyond its bound |
| `reads`, `repeats` | which calls only read; how a retry replaces one |
| `unawaited` | answers that a node takes without decoding its tasks |
| `sessions` | keeps the names of sessions apart |
| `task` | a task, with its cancellation and its timeouts |
| `failures` | whether the exception of a task may still be received |
| `loop` | the scheduler of one node |
| `writer`, `reader` | all of that as a value in the state |
| `dormant` | the tasks that a step can leave out |
| `aio` | timeouts, `gather`, `Lock` and `Event`; loaded on first use |
"""

from .calls import answer, defer, quorum, send
from .loop import spawn
from .task import Task, shield
from .waits import CancelledError, choose, sleep, until

__all__ = [
    "CancelledError",
    "Task",
    "answer",
    "choose",
    "defer",
    "quorum",
    "send",
    "shield",
    "sleep",
    "spawn",
    "until",
]
