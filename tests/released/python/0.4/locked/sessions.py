"""Each request has a task and a transaction, which a timeout can close."""

from contextlib import suppress

from quorate import Node, stores, timeout


class Api(Node):
    async def add(self):
        with suppress(TimeoutError):
            async with timeout(1), db.transaction():
                pass


class Client(Node):
    async def run(self):
        await api.add()


db = stores.Sql.one()
api = Api.one()
Client.many(2)
