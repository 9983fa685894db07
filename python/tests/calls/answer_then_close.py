from contextlib import suppress

from quorate import Node, always, connect


class Server(Node):
    def acquire(self):
        return True


class Client(Node):
    leader = closed = False

    async def run(self):
        with suppress(ConnectionError):
            self.leader = await server.acquire()

    def disconnected(self):
        self.leader = False
        self.closed = True


server, client = Server.one(), Client.one()
connect(client, server)


@always
def is_connected():
    return not (client.leader and client.closed)
