from contextlib import suppress

from quorate import Node, eventually, wait_for


class Server(Node):
    is_pinged = False

    def ping(self):
        self.is_pinged = True
        return True


class Client(Node):
    done = False

    async def run(self):
        while not self.done:
            with suppress(TimeoutError):
                self.done = await wait_for(server.ping(), 3)


server, client = Server.one(), Client.one()


@eventually
def finishes():
    return client.done
