from contextlib import suppress

from quorate import Node, eventually, sleep, wait_for


class Server(Node):
    async def report(self):
        await sleep(2)
        return True


class Client(Node):
    done = False

    async def run(self):
        while not self.done:
            with suppress(TimeoutError):
                self.done = await wait_for(server.report(), 1)


server, client = Server.one(), Client.one()


@eventually
def finishes():
    return client.done
