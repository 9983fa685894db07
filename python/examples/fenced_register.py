"""A lock with fencing tokens refines one register with atomic updates. Try `--deviation no-fencing`.

Each client takes the lock, reads a value, and writes it back with its own number at the end. The lease may expire
meanwhile. The storage refuses the write of a client whose token is older than that of a later reader.
"""

from quorate import Node, action, deviation, durable, param, refines

NO_FENCING = deviation("no-fencing", breaks="is-one-register", about="The storage takes every write.")


class Lock(Node):
    is_held = False
    token = durable(0)

    def acquire(self):
        if self.is_held:
            return None
        self.is_held = True
        self.token += 1
        self.save()
        self.set_timer(self.expire)
        return self.token

    def expire(self):
        self.is_held = False


class Storage(Node):
    token = durable(0)
    value: list[int] = durable([])

    def read(self, token):
        self.token = max(self.token, token)
        self.save()
        return self.value

    def write(self, token, value):
        if token == self.token or NO_FENCING:
            self.value = value
            self.save()


class Client(Node):
    async def run(self):
        token = await lock.acquire()
        if token is not None:
            value = await storage.read(token)
            storage.write(token, [*value, self.me.index])


lock = Lock.one()
storage = Storage.one()
clients = Client.many(param("clients", 2))


class Register(Node):
    value: list[int] = []

    @action(over=lambda self: range(len(clients)))
    def append(self, client):
        self.value.append(client)


@refines(Register)
def is_one_register():
    return {"value": storage.value}
