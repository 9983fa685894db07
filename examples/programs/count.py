"""Adds one to a counter under redis-py's Lock, whose lease is 30 seconds."""

import os
import sys

import redis

server = redis.Redis.from_url(os.environ["REDIS_URL"])
lock = server.lock("lock", timeout=30)
if not lock.acquire(blocking=False):
    sys.exit("the lock is taken")
server.set("count", int(server.get("count") or 0) + 1)
try:
    lock.release()
except redis.exceptions.LockNotOwnedError:
    print("the lease has ended", file=sys.stderr)
