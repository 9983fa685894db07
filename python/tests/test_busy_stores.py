"""The report names what a real server or client does only when it is busy, and its model does not."""

from support import StoreCase


class BusyStores(StoreCase):
    def test_statements_that_wait_for_one_transaction_race(self) -> None:
        self.model("""
            from quorate import stores
            class Holder(Node):
                async def run(self):
                    async with db.transaction() as tx:
                        await tx.get("item", 1, for_update=True)
                        for client in clients:
                            send(client.write())
                            await sleep(1)
            class Client(Node):
                async def write(self):
                    digit = self.me.index + 1
                    await db.update("item", 1, order=lambda row: row["order"] * 10 + digit)
            db, holder, clients = stores.Sql.one(rows={("item", 1): {"order": 0}}), Holder.one(), Client.many(2)
            timing(delay=0)
            @sometimes
            def first_wins(): return db.row("item", 1)["order"] == 12
            @sometimes
            def second_wins(): return db.row("item", 1)["order"] == 21
            """)
        verdicts = self.verdicts("check model.py", 0)
        self.assertEqual([verdicts["first-wins"], verdicts["second-wins"]], ["reachable"] * 2)
