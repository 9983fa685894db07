"""Each worker is busy for a while. The property checks its own scan in a `finally`."""

from quorate import Node, always, param


class Server(Node):
    def fetch(self):
        return "job"


class Worker(Node):
    busy = False

    async def run(self):
        for _ in range(3):
            await server.fetch()
        self.busy = True
        await server.fetch()
        self.busy = False


server = Server.one()
workers = Worker.many(param("workers", 12, high=20))


@always
def never_only_the_last_idle():
    scanned = 0
    try:
        for worker in workers:
            scanned += 1
            if not worker.busy:
                return True
        scanned = 0
        return True
    finally:
        assert scanned < len(workers), "only the last worker is idle"
