"""A client gives up a write after two attempts. One crash can defeat both."""

from contextlib import suppress

from quorate import Node, eventually, stores, wait_for


class Client(Node):
    done = False

    async def run(self):
        for _ in range(2):
            with suppress(TimeoutError):
                await wait_for(redis.set("k", 1), 1)
                self.done = True
                break


redis = stores.Redis.one()
client = Client.one()


@eventually
def written():
    return client.done
