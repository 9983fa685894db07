from quorate import Node, always, stores


class Client(Node):
    seen = None

    async def run(self):
        found = await etcd.get("k")
        self.seen = getattr(found, "ttl", 0) + found.value


etcd = stores.Etcd.one(keys={"k": 1})
client = Client.one()


@always
def right():
    assert client.seen in (None, 1)
