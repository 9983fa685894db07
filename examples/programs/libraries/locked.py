"""Adds one to a counter under python-redis-lock, which waits with BLPOP. Usage: locked.py [LEASE_SECONDS]"""

import os
import sys

import redis
import redis_lock

server = redis.Redis.from_url(os.environ["REDIS_URL"])
with redis_lock.Lock(server, "count", expire=int(sys.argv[1]) if sys.argv[1:] else None):
    server.set("count", int(server.get("count") or 0) + 1)
