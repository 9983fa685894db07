"""The texts of unique tokens keep symmetry, and have any order."""

from support import StoreCase

LAST_WRITER = """
    class Server(Node):
        tag = value = ""
        def write(self, tag, value):
            if {text} > self.tag:
                self.tag, self.value = {text}, value
    class Client(Node):
        done = False
        async def run(self):
            await server.write(unique_token({ordered}), "old")
            await server.write(unique_token({ordered}), "new")
            self.done = True
    server, client = Server.one(), Client.one()
    @always
    def last_write_wins():
        assert not client.done or server.value == "new"
"""
LOCK = """
    from contextlib import suppress
    from quorate import stores
    FORGETS = deviation("forgets", "all-finish", "A client creates a second node after a lost answer.")

    class Client(Node):
        holds = woken = done = False

        def wake(self, event):
            self.woken = True

        async def acquire(self, prefix):
            is_created = False
            while True:
                with suppress(stores.ConnectionLoss):
                    names = sorted(await zk.get_children("/lock"), key=lambda name: name[-10:]) if is_created else []
                    own = [name for name in names if name.startswith(prefix)]
                    if not own:
                        is_created = not FORGETS
                        await zk.create(f"/lock/{prefix}", ephemeral=True, sequence=True)
                        is_created = True
                    elif own[-1] == names[0]:
                        return
                    else:
                        self.woken = False
                        if await zk.exists(f"/lock/{names[names.index(own[-1]) - 1]}", watch=self.wake):
                            await until(lambda: self.woken)

        async def run(self):
            with suppress(stores.SessionExpiredError):
                await self.acquire(f"{unique_token()}-lock-")
                self.holds = True
                await sleep()
                self.holds = False
            await zk.stop()
            self.done = True

    zk, clients = stores.ZooKeeper.one(nodes={"/lock": ""}), Client.many(param("clients", 2), symmetric=True)

    @always
    def exclusive():
        owners = [zk.exists(path).ephemeralOwner[0] for path in zk.nodes if path != "/lock"]
        assert sum(client.holds and client in owners for client in clients) <= 1

    @no_deadlock
    def all_finish():
        assert all(client.done for client in clients)
"""


class Symmetry(StoreCase):
    def states(self, options):
        return self.report(f"check model.py --search full --property handlers-behave {options}")["statistics"][
            "distinct"
        ]

    def test_a_token_in_a_key_is_renamed_with_its_node(self):
        for store, write, read in (
            ("ZooKeeper", "create(self.key, 1)", "exists(self.key)"),
            ("Redis", "set(self.key, self.key)", "get(self.key) == self.key"),
            ("Etcd", "put(self.key, 1)", "get_prefix(self.key[:-1])"),
        ):
            self.model(f"""
                from quorate import stores
                class Client(Node):
                    key = None
                    async def run(self):
                        self.key = held = f"/{{unique_token()}}-{{unique_token()}}1"
                        await store.{write}
                        assert await store.{read} and held == self.key
                store, clients = stores.{store}.one(), Client.many(2, symmetric=True)
                """)
            with self.subTest(store):
                self.assertLess(self.states("--reduce symmetry"), self.states(""))

    def test_a_run_shows_the_name_of_the_node(self):
        self.script("stores.ZooKeeper.one()", 'assert not await store.create(f"/{unique_token()}")')
        self.assertNotIn("Id(", self.quorate("check model.py", 1, "create /<client#1>"))

    def test_the_lock_recipe_of_zookeeper_needs_its_token(self):
        self.model(LOCK)
        self.quorate("check model.py --reduce symmetry --loss 1", 0)
        self.quorate("check model.py --reduce symmetry --loss 1 --deviation forgets", 1, "all-finish is violated")


class Orders(StoreCase):
    def test_a_later_token_can_be_smaller(self):
        for text, ordered in (("str(tag)", ""), ('f"v{tag}"', "ordered=True")):
            self.model(LAST_WRITER.format(text=text, ordered=ordered))
            self.quorate("check model.py", 1, "last-write-wins is violated")

    def test_an_order_that_the_source_does_not_show_is_undecided(self):
        self.model(LAST_WRITER.format(text='f"v{tag}"', ordered=""))
        self.quorate("check model.py", 3, "[fixed-order]", "ordered=True")

    def test_a_store_that_lists_keys_with_tokens_is_undecided(self):
        for store, listing in (("Etcd", "get_prefix('k')"), ("Bucket", "list_keys('k')")):
            body = f"for value in 'ab':\n    await store.put(f'k{{unique_token()}}', value)\nawait store.{listing}"
            self.script(f"stores.{store}.one()", body)
            self.quorate("check model.py", 3, "[fixed-order]")

    def test_three_tokens_have_every_order_and_four_do_not(self):
        body = (
            "tokens = [unique_token() for _ in range({})]\nassert [it.number for it in sorted(tokens, key=str)] != {}"
        )
        for count, order, code in ((3, [2, 3, 1], 1), (3, [3, 2, 1], 1), (3, [], 0), (4, [4, 1, 2, 3], 3)):
            self.script("stores.Redis.one()", body.format(count, order))
            self.quorate("check model.py", code)

    def test_the_tokens_of_three_nodes_have_every_order_in_a_store(self):
        for order in ("[2, 0, 1]", "[1, 2, 0]"):
            self.model(f"""
                from quorate import stores
                class Client(Node):
                    async def run(self):
                        await etcd.put(("lock", unique_token(ordered=True)), self.me.index)
                etcd, clients = stores.Etcd.one(), Client.many(3)
                @sometimes
                def listed():
                    return [it.value for it in etcd.get_prefix(("lock",))] == {order}
                """)
            self.quorate("check model.py", 0)
