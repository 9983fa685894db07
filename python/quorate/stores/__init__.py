"""Servers as nodes: Redis, PostgreSQL, etcd, ZooKeeper, a queue and an object store. `docs/stores.md` describes them.

These are thin clients. The stores themselves are the Rust models that `quorate conform` compares with real servers.

Other nodes await a method. A property calls it without `await`, to read. A subclass may add methods: each runs in one
step, like a script, and calls the others without `await`.
"""

from .. import _context, _mentions
from .._tasks.retries import ReadTimeout
from ._bucket import Bucket, ConditionalRequestConflict, NoSuchKey, Object, PreconditionFailed
from ._etcd import Etcd, KeyValue, LeaseNotFound, RangeResponse, RevisionCompactedError
from ._queue import Queue
from ._redis import Redis, ResponseError, SortedSet, WatchError
from ._session import Stream, Subscription
from ._sql import (
    BrokenConnection,
    Connection,
    DatabaseError,
    Deadlock,
    IntegrityError,
    LockNotAvailable,
    OperationalError,
    SerializationFailure,
    Sql,
    Transaction,
)

TYPE_CHECKING = False
if TYPE_CHECKING:
    from ._kazoo import (
        BadVersionError,
        ConnectionClosedError,
        ConnectionLoss,
        EventType,
        KazooException,
        KazooState,
        NoChildrenForEphemeralsError,
        NodeExistsError,
        NoNodeError,
        NotEmptyError,
        SessionExpiredError,
        WatchedEvent,
        ZnodeStat,
        ZookeeperError,
    )
    from ._zookeeper import ZooKeeper
else:

    def __getattr__(name):
        """Each start runs what it imports, so ZooKeeper waits for its first use."""
        if name not in __all__:
            if _context.context.phase in (_context.HANDLER, _context.PROPERTY) and not name.startswith("_"):
                raise _context.Lacking(f"`stores` lacks `{name}`{_context.suggestion(name, __all__)}")
            raise AttributeError(f"module 'quorate.stores' has no attribute {name!r}")
        # Without ZooKeeper, kazoo's name stands for the lost connection of any store or node.
        if name == "ConnectionLoss" and not _mentions.mentions.has_name("ZooKeeper"):
            return ConnectionError
        from . import _kazoo, _zookeeper

        return vars(_zookeeper if name == "ZooKeeper" else _kazoo)[name]


__all__ = [
    "BadVersionError",
    "BrokenConnection",
    "Bucket",
    "ConditionalRequestConflict",
    "Connection",
    "ConnectionClosedError",
    "ConnectionLoss",
    "DatabaseError",
    "Deadlock",
    "Etcd",
    "EventType",
    "IntegrityError",
    "KazooException",
    "KazooState",
    "KeyValue",
    "LeaseNotFound",
    "LockNotAvailable",
    "NoChildrenForEphemeralsError",
    "NoNodeError",
    "NoSuchKey",
    "NodeExistsError",
    "NotEmptyError",
    "Object",
    "OperationalError",
    "PreconditionFailed",
    "Queue",
    "RangeResponse",
    "ReadTimeout",
    "Redis",
    "ResponseError",
    "RevisionCompactedError",
    "SerializationFailure",
    "SessionExpiredError",
    "SortedSet",
    "Sql",
    "Stream",
    "Subscription",
    "Transaction",
    "WatchError",
    "WatchedEvent",
    "ZnodeStat",
    "ZooKeeper",
    "ZookeeperError",
]
