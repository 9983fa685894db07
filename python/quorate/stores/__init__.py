"""Servers as nodes: Redis, PostgreSQL, etcd, a queue and an object store. `docs/stores.md` describes them.

These are thin clients. The stores themselves are the Rust models that `quorate conform` compares with real servers.

Other nodes await a method. A property calls it without `await`, to read. A subclass may add methods: each runs in one
step, like a script, and calls the others without `await`.
"""

from ._bucket import Bucket, NoSuchKey, Object, PreconditionFailed
from ._etcd import Etcd, KeyValue, LeaseNotFound
from ._queue import Queue
from ._redis import Redis, ResponseError, WatchError
from ._session import Stream
from ._sql import DatabaseError, Deadlock, IntegrityError, LockNotAvailable, SerializationFailure, Sql, Transaction

__all__ = [
    "Bucket",
    "DatabaseError",
    "Deadlock",
    "Etcd",
    "IntegrityError",
    "KeyValue",
    "LeaseNotFound",
    "LockNotAvailable",
    "NoSuchKey",
    "Object",
    "PreconditionFailed",
    "Queue",
    "Redis",
    "ResponseError",
    "SerializationFailure",
    "Sql",
    "Stream",
    "Transaction",
    "WatchError",
]
