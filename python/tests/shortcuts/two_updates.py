"""Two requests update the same two rows. PostgreSQL may lock them in different orders."""

from quorate import Node, always, stores


class Api(Node):
    failed = False

    async def bump(self):
        try:
            await db.update("item", where={}, n=lambda row: row["n"] + 1)
        except stores.Deadlock:
            self.failed = True


class Client(Node):
    async def run(self):
        await api.bump()


db = stores.Sql.one(rows={("item", 1): {"n": 0}, ("item", 2): {"n": 0}})
api = Api.one()
clients = Client.many(2)


@always
def no_deadlock_error():
    assert not api.failed
