"""A lock with a lease, which guards a storage.

A client that is slow may write after its lease has ended. A fencing token lets the storage refuse that write.
"""

from quorate import Node, always_step, before, deviation, durable, eventually, param, sometimes

NO_FENCING = deviation("no-fencing", breaks="no-stale-write", about="The storage takes every write.")


class Lock(Node):
    holder = None
    token = durable(0)

    def acquire(self):
        if self.holder is not None:
            return None
        self.holder = self.sender
        self.token += 1
        self.save()
        self.set_timer(self.expire)
        return self.token

    def expire(self):
        self.holder = None


class Storage(Node):
    token = durable(0)

    def write(self, token):
        if token > self.token or NO_FENCING:
            self.token = token
            self.save()


class Client(Node):
    done = False

    async def run(self):
        token = None
        while token is None:
            token = await lock.acquire()
        await storage.write(token)
        self.done = True


lock = Lock.one()
storage = Storage.one()
clients = Client.many(param("clients", 2), symmetric=True)


@always_step
def no_stale_write():
    """No write follows that of a later holder."""
    assert storage.token >= before(storage).token, f"token {storage.token} writes after {before(storage).token}"


@sometimes
def second_holder_writes():
    return storage.token == 2


@eventually
def all_finish():
    return all(client.done for client in clients)
