"""Clients share a quota of two. Each locks its row in a transaction, and takes one if any is left."""

from quorate import Node, always, deviation, eventually, param, stores

NO_LOCK = deviation("no-lock", breaks="within-quota", about="The row is read without a lock.")


class Client(Node):
    is_granted: bool | None = None

    async def run(self):
        async with db.transaction() as tx:
            row = await tx.get("quota", 1, for_update=not NO_LOCK)
            is_left = bool(row and row["left"] and await tx.update("quota", 1, left=row["left"] - 1))
        self.is_granted = is_left


db = stores.Sql.one(rows={("quota", 1): {"left": 2}})
clients = Client.many(param("clients", 3, high=16))


@always
def within_quota():
    assert sum(bool(client.is_granted) for client in clients) <= 2


@eventually
def all_answered():
    return all(client.is_granted is not None for client in clients)
