"""The report names what a real server or client does only when it is busy, and its model does not."""

from support import StoreCase

CRASH = """--crashes '{total=1,of=["client"],restart=false}'"""


class BusyStores(StoreCase):
    def test_a_timed_check_warns_if_a_waiting_statement_ends_with_its_connection(self) -> None:
        model = """
            from quorate import stores
            class Client(Node):
                async def run(self):
                    async with db.transaction() as tx:
                        await tx.update("item", 1, n=1)
            db, clients = stores.Sql.one(rows={("item", 1): {"n": 0}}), Client.many(param("clients", 2))
            @always
            def small(): assert db.row("item", 1)["n"] <= 1
            if param("timed", True):
                timing(delay=0)
            """
        self.model(model)
        for options, warns in (("", True), ("-p clients=1", False), ("-p timed=false", False)):
            printed = self.quorate(f"check model.py {CRASH} {options}", 3 if warns else 0)
            self.assertEqual("ends with its connection" in printed, warns, printed)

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

    def test_a_late_notice_of_an_expiry_is_named(self) -> None:
        self.script("stores.Redis.one()", 'await store.subscribe("__keyspace__")', "timing(delay=0)")
        self.quorate("check model.py", 0, "the notice of an expiry that comes late")

    def test_a_late_callback_of_a_watch_is_named(self) -> None:
        body = 'await store.exists("/k", watch=self.changed)'
        self.script("stores.ZooKeeper.one()", body)
        model = self.folder / "model.py"
        model.write_text(
            model.read_text().replace("    done = False\n", "    done = False\n    def changed(self, _): pass\n")
        )
        self.quorate("check model.py", 0, "a watch whose callback runs after later answers")
