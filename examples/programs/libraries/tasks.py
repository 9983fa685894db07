"""A task of huey that adds one to a counter. Usage: tasks.py enqueue|enqueue-locked|work"""

import os
import sys

from huey import RedisHuey

huey = RedisHuey(url=os.environ["REDIS_URL"], results=False)
server = huey.storage.conn


@huey.task()
def add():
    server.set("count", int(server.get("count") or 0) + 1)
    server.incr("done")


@huey.task()
@huey.lock_task("count")
def add_locked():
    add.call_local()


if sys.argv[1] != "work":
    for _ in range(2):
        add_locked() if sys.argv[1] == "enqueue-locked" else add()
elif task := huey.dequeue():
    huey.execute(task)
