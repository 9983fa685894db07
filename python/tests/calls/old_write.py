from quorate import Node, always, durable, stores


class Worker(Node):
    starts = durable(0)
    written = False

    async def run(self):
        self.starts += 1
        self.save()
        await redis.set("epoch", self.starts)
        self.written = True


redis, worker = stores.Redis.one(), Worker.one()


@always
def is_newest():
    return not worker.written or redis.get("epoch") == worker.starts
