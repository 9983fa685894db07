"""One API serves two clients at once. Each request has its own task and SQL session, and one update is lost."""

from quorate import Node, always, stores, wait_for


class Api(Node):
    async def add(self):
        async with db.transaction() as tx:
            row = await tx.get("count", 1)
            await tx.update("count", 1, n=row["n"] + 1)


class Client(Node):
    done = False

    async def run(self):
        try:
            await wait_for(api.add(), 5)
            self.done = True
        except TimeoutError:
            pass


db = stores.Sql.one(rows={("count", 1): {"n": 0}})
api = Api.one()
clients = Client.many(2)


@always
def no_lost_update():
    assert db.row("count", 1)["n"] >= sum(client.done for client in clients)
