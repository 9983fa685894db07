from contextlib import suppress

from quorate import Node, eventually, sleep, timeout


class Client(Node):
    done = False

    async def run(self):
        while not self.done:
            with suppress(TimeoutError):
                async with timeout(1):
                    await sleep(5)
                    self.done = True


client = Client.one()


@eventually
def finishes():
    return client.done
