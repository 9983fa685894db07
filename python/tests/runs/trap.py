"""Two workers take two locks in opposite orders."""

from quorate import Node, always_possible, until


class Lock(Node):
    is_held = False

    async def take(self):
        await until(lambda: not self.is_held)
        self.is_held = True

    def give(self):
        self.is_held = False


class Worker(Node):
    async def run(self):
        await locks[self.me.index].take()
        await locks[1 - self.me.index].take()
        for lock in locks:
            lock.give()


locks, workers = Lock.many(2), Worker.many(2)


@always_possible
def freed():
    return not any(lock.is_held for lock in locks)
