from quorate import Node, always, sleep, spawn


class Client(Node):
    bad = False

    async def _renew(self):
        await sleep(10)

    async def run(self):
        while True:
            renewal = spawn(self._renew())
            await sleep(1)
            renewal.cancel()


client = Client.one()


@always
def never_bad():
    assert not client.bad
