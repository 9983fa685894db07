"""Adds one to a counter under redis-py's Lock, whose lease is 30 seconds."""

import os
import sys

import redis

server = redis.Redis.from_url(os.environ["REDIS_URL"])
try:
    with server.lock("lock", timeout=30):
        server.set("count", int(server.get("count") or 0) + 1)
except redis.exceptions.LockNotOwnedError:
    print("the lease has ended", file=sys.stderr)
