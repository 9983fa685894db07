from contextlib import suppress

from quorate import Node, eventually, stores, wait_for


class Client(Node):
    done = False

    async def run(self):
        for _ in range(3):
            with suppress(TimeoutError):
                await wait_for(queue.receive(), 1)
        await queue.put("idle")
        self.done = True


queue = stores.Queue.one()

client = Client.one()


@eventually
def finishes():
    return client.done
