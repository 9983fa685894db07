"""Adds one under a lock of aioredlock, with a lease of 30 seconds."""

import asyncio
import os

import redis
from aioredlock import Aioredlock


async def main():
    server = redis.Redis.from_url(os.environ["REDIS_URL"])
    locks = Aioredlock([os.environ["REDIS_URL"]])
    try:
        async with await locks.lock("lock", lock_timeout=30):
            server.set("count", int(server.get("count") or 0) + 1)
            server.incr("done")
    finally:
        await locks.destroy()


asyncio.run(main())
