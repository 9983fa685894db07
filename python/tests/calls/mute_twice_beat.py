from quorate import Node, always, sleep, until, wait_for


class Server(Node):
    async def ping(self):
        await until(lambda: False)


class Clock(Node):
    beat = False

    async def run(self):
        while True:
            await sleep(1)
            self.beat = not self.beat


clock = Clock.one()


class Client(Node):
    bad = False

    async def run(self):
        misses = 0
        for _ in range(2):
            try:
                await wait_for(server.ping(), 3)
            except TimeoutError:
                misses += 1
        self.bad = misses == 2


server, client = Server.one(), Client.one()


@always
def never_bad():
    assert not client.bad
