"""A lease in milliseconds. Both clients ask at the same time, so one gets it."""

from quorate import Node, always, now_ms, sleep, timing

timing(delay=0, horizon=4)


class Lock(Node):
    ends = grants = 0

    def acquire(self):
        if now_ms() >= self.ends:
            self.ends = now_ms() + 2000
            self.grants += 1


class Client(Node):
    async def run(self):
        await sleep(1)
        await lock.acquire()


lock = Lock.one()
clients = Client.many(2)


@always
def one_grant():
    assert lock.grants <= 1
