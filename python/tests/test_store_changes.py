"""The option `on_change` of Redis, etcd and ZooKeeper."""

from support import StoreCase

HISTORY = """
    class Changes(History):
        all = ()
        def add(self, client, key, old, new):
            self.all += ((client, key, old, new),)
    changes = Changes()
    """


class OnChange(StoreCase):
    def assert_changes(self, store: str, body: str, expected: str, options: str = "") -> None:
        """Some run has all these changes, and no run has others."""
        tail = f"EXPECTED = {expected}\n@sometimes\ndef complete(): return changes.all == EXPECTED\n"
        tail += "@always\ndef prefix(): assert changes.all == EXPECTED[: len(changes.all)], changes.all"
        self.script(store, body, HISTORY, tail)
        self.quorate(f"check model.py --property complete --property prefix {options}", 0)

    def test_etcd_reports_each_changed_value(self) -> None:
        body = """
            await store.put("a", 1)
            await store.put_if_not_exists("a", 9)
            await store.transaction([], [("put", "b", 0), ("put", "a", 2)])
            await store.delete("b")
            """
        expected = '(client, "a", 1, 2), (client, "b", None, 0), (client, "b", 0, None)'
        restart = """--crashes '{total=1,of=["etcd"]}'"""
        body = f"with suppress(Exception):{body}"
        self.assert_changes('stores.Etcd.one(keys={"a": 1}, on_change=changes.add)', body, expected, restart)

    def test_the_expiry_of_a_lease_has_no_client(self) -> None:
        body = 'await fails(store.put("k", 1, await store.grant(1)), stores.LeaseNotFound)'
        for expiries in (None, 1):
            store = f"stores.Etcd.one(expiries={expiries}, on_change=changes.add)"
            self.assert_changes(store, body, '(client, "k", None, 1), (None, "k", 1, None)')

    def test_zookeeper_reports_data_and_no_metadata(self) -> None:
        body = """
            await store.create("/a/b", ephemeral=True)
            await store.set("/a", 1)
            await store.set("/a", 2)
            await store.stop()
            """
        expected = '(client, "/a/b", None, ""), (client, "/a", 1, 2), (client, "/a/b", "", None)'
        self.assert_changes('stores.ZooKeeper.one(nodes={"/a": 1}, on_change=changes.add)', body, expected)

    def test_the_expiry_of_a_session_has_no_client_even_in_the_step_of_a_write(self) -> None:
        body = 'await fails(store.create("/k", 1, ephemeral=True), stores.ZookeeperError)'
        store = "stores.ZooKeeper.one(expiries=1, on_change=changes.add)"
        self.assert_changes(store, body, '(client, "/k", None, 1), (None, "/k", 1, None)')

    def test_equal_values_of_other_types_are_a_change(self) -> None:
        for store, write in (
            ('Redis.one(data={"/k": (1,)}', "set"),
            ('Etcd.one(keys={"/k": (1,)}', "put"),
            ('ZooKeeper.one(nodes={"/k": (1,)}', "set"),
        ):
            body = f'await store.{write}("/k", (True,))'
            self.assert_changes(f"stores.{store}, on_change=changes.add)", body, '((client, "/k", (1,), (True,)),)')

    def test_redis_reports_each_command_of_a_transaction(self) -> None:
        body = 'await store.multi(None, ("set", "k", 1), ("incr", "k"), ("delete", "k"))'
        expected = '(client, "k", None, 1), (client, "k", 1, 2), (client, "k", 2, None)'
        self.assert_changes("stores.Redis.one(on_change=changes.add)", body, expected)

    def test_redis_reports_an_item_that_a_waiting_client_pops_at_once(self) -> None:
        body = 'await gather(store.blpop("k"), store.rpush("k", 1))'
        tail = "@no_deadlock\ndef complete(): return [it[2:] for it in changes.all] == [(None, [1]), ([1], None)]"
        self.script(
            "stores.Redis.one(on_change=changes.add, socket_timeout=None)",
            body,
            HISTORY.replace("old, new),", "old and [*old], new and [*new]),"),
            tail,
        )
        self.quorate("check model.py", 0)

    def test_an_observer_that_is_no_method_is_refused(self) -> None:
        for kind in ("Etcd", "ZooKeeper"):
            self.script(f"stores.{kind}.one(on_change=1)", "pass")
            self.quorate("check model.py", 2, "`on_change` is a method of the history")
