from contextlib import suppress

from quorate import Node, eventually, sleep, stores, timeout


class Client(Node):
    done = False

    async def run(self):
        with suppress(TimeoutError):
            async with timeout(10):
                while not await redis.set("lock", "me", nx=True):
                    await sleep(1)
        self.done = True


redis = stores.Redis.one(data={"lock": "other"})

client = Client.one()


@eventually
def finishes():
    return client.done
