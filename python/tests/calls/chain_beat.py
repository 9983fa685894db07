from contextlib import suppress

from quorate import Node, eventually, sleep, wait_for


class Server(Node):
    def ping(self):
        return True


class Clock(Node):
    beat = False

    async def run(self):
        while True:
            await sleep(1)
            self.beat = not self.beat


clock = Clock.one()


class Api(Node):
    async def ask(self):
        return await server.ping()


class Client(Node):
    done = False

    async def run(self):
        with suppress(TimeoutError):
            await wait_for(api.ask(), 3)
        self.done = True


api = Api.one()

server, client = Server.one(), Client.one()


@eventually
def finishes():
    return client.done
