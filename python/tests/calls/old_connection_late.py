from contextlib import suppress

from quorate import Node, always, connect, stores


class Client(Node):
    done = False

    async def run(self):
        with suppress(ConnectionError):
            await redis.set("k", 1)
        with suppress(ConnectionError):
            await redis.delete("k")
            self.done = True


redis = stores.Redis.one()

client = Client.one()

connect(client, redis)


@always
def gone():
    assert not (client.done and redis.exists("k"))
