"""Servers as nodes: Redis, PostgreSQL, etcd, ZooKeeper, a queue and an object store. `docs/stores.md` describes them.

These are thin clients. The stores themselves are the Rust models that `quorate conform` compares with real servers.

Other nodes await a method. A property calls it without `await`, to read. A subclass may add methods: each runs in one
step, like a script, and calls the others without `await`.
"""

from .. import _context
from ._bucket import Bucket, NoSuchKey, Object, PreconditionFailed
from ._etcd import Etcd, KeyValue, LeaseNotFound, RangeResponse
from ._queue import Queue
from ._redis import Redis, ResponseError, WatchError
from ._session import Stream
from ._sql import DatabaseError, Deadlock, IntegrityError, LockNotAvailable, SerializationFailure, Sql, Transaction

ConnectionLoss = ConnectionError
"""kazoo's name. It catches the lost connection of any store, and ZooKeeper's is a `KazooException` too."""

TYPE_CHECKING = False
if TYPE_CHECKING:
    from ._zookeeper import (
        BadVersionError,
        ConnectionClosedError,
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
        ZooKeeper,
        ZookeeperError,
    )
else:

    def __getattr__(name):
        """Each start compiles what it imports, so ZooKeeper waits for its first use."""
        if name not in __all__:
            if _context.context.phase in (_context.HANDLER, _context.PROPERTY) and not name.startswith("_"):
                raise _context.Lacking(f"`stores` lacks `{name}`{_context.suggestion(name, __all__)}")
            raise AttributeError(f"module 'quorate.stores' has no attribute {name!r}")
        from . import _zookeeper

        return vars(_zookeeper)[name]


__all__ = [
    "BadVersionError",
    "Bucket",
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
    "PreconditionFailed",
    "Queue",
    "RangeResponse",
    "Redis",
    "ResponseError",
    "SerializationFailure",
    "SessionExpiredError",
    "Sql",
    "Stream",
    "Transaction",
    "WatchError",
    "WatchedEvent",
    "ZnodeStat",
    "ZooKeeper",
    "ZookeeperError",
]
