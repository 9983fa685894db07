from quorate import Node, always, stores


class Client(Node):
    async def run(self):
        async with db.transaction() as tx:
            await tx.advisory_lock(1)
            await tx.update("item", n=lambda row: row["n"] + 1)


db = stores.Sql.one(rows={("item", id): {"n": 0} for id in (1, 2)})
clients = Client.many(2)


@always
def once():
    assert all(row["n"] < 2 for row in db.rows.values())
