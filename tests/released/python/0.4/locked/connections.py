"""A server and a database crash. `ConnectionLoss` catches both."""

from quorate import Node, connect, faults, stores
from quorate.stores import ConnectionLoss

faults(crashes=1)


class Server(Node):
    def ping(self):
        pass


class Client(Node):
    failures = 0

    async def run(self):
        for _ in range(2):
            try:
                await server.ping()
                await db.get("t", 1)
            except ConnectionLoss:
                self.failures += 1


db = stores.Sql.one()
server = Server.one()
connect(Client.one(), server)
