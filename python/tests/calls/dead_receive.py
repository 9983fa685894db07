from contextlib import suppress

from quorate import Node, eventually, sleep, stores, timing, wait_for

timing(delay=0)


class Client(Node):
    done = False

    async def run(self):
        with suppress(TimeoutError):
            await wait_for(queue.receive(), 1)
        await sleep(60)
        await queue.put("job")
        self.done = await wait_for(queue.receive(), 1) is not None


queue = stores.Queue.one()

client = Client.one()


@eventually
def finishes():
    return client.done
