"""ZooKeeper and etcd are as harsh as their servers, kazoo and python-etcd3."""

from support import StoreCase, long

TOLD = """
    from contextlib import suppress
    from quorate import stores
    class Writer(Node):
        async def run(self):
            await zk.set("/config", 2)
            await zk.set("/config", 3)
            send(reader.look())
    class Reader(Node):
        seen = ()
        async def look(self):
            {before}
            first, _ = await zk.get("/config")
            self.seen = first, (await zk.get("/config"))[0]
    zk, _, reader = stores.ZooKeeper.one(nodes={{"/config": 1}}{options}), Writer.one(), Reader.one()
    @always
    def fresh():
        assert reader.seen in ((), (3, 3))
    @always
    def monotonic():
        assert list(reader.seen) == sorted(reader.seen)
"""
HOLDER = """
    from contextlib import suppress
    from quorate import stores
    {head}
    class Holder(Node):
        holds = False
        async def run(self):
            with suppress(stores.ZookeeperError):
                self.holds = bool(await zk.create("/lock", ephemeral=True))
    class Other(Node):
        pass
    zk, holder, other = stores.ZooKeeper.one(timeout=6), Holder.one(), Other.one()
    @always
    def has_node():
        assert not holder.holds or "/lock" in zk.nodes
"""


class Kazoo(StoreCase):
    def test_an_expired_client_fails_any_number_of_calls_and_then_recovers(self):
        body = """
            failures = 0
            while await fails(store.exists("/a"), stores.ZookeeperError) or await fails(store.get("/"), Exception):
                failures = min(failures + 1, 4)
            assert failures < param_failures
            """
        tail = "@eventually\ndef recovers():\n    return client.done"
        for failures, code in ((4, 1), (5, 0)):
            self.script("stores.ZooKeeper.one(expiries=1)", body, f"param_failures = {failures}", tail)
            self.quorate("check model.py", code)

    def test_stop_without_a_connection_leaves_the_ephemeral_nodes(self):
        body = """
            if await fails(store.create("/a", ephemeral=True), stores.ConnectionLoss):
                await store.stop()
                await store.start()
                await store.create("/a", ephemeral=True)
            """
        self.script("stores.ZooKeeper.one()", body)
        self.quorate("check model.py --loss 1", 1, "NodeExistsError")

    def test_a_session_that_stop_has_left_expires(self):
        body = (
            'await fails(store.create("/a", ephemeral=True), stores.ConnectionLoss)\nawait sleep()\nawait store.stop()'
        )
        self.script("stores.ZooKeeper.one()", body, tail="@no_deadlock\ndef freed():\n    return not store.nodes")
        self.quorate("check model.py --loss 1", 0)

    def test_only_a_connected_client_has_a_session_id(self):
        lost = 'if await fails(store.exists("/a"), stores.ConnectionLoss):\n    '
        self.script("stores.ZooKeeper.one()", f"{lost}store.session_id()")
        self.quorate("check model.py --loss 1", 1, "TypeError", "SUSPENDED")

        again = 'if not await fails(store.exists("/a"), stores.SessionExpiredError):\n        store.session_id()'
        self.script("stores.ZooKeeper.one()", lost + again)
        self.quorate("check model.py --loss 1", 0)

    def test_a_lost_connection_is_no_builtin_error(self):
        for caught, code in (("ConnectionError", 1), ("stores.ConnectionLoss", 0)):
            self.script("stores.ZooKeeper.one()", f'await fails(store.set("/", 1), {caught})')
            self.quorate("check model.py --loss 1", code)

    def test_a_call_after_stop_raises(self):
        self.script("stores.ZooKeeper.one()", 'await store.stop()\nawait store.exists("/a")')
        self.quorate("check model.py", 1, "ConnectionClosedError")

    def test_later_answers_overtake_a_callback_and_other_callbacks_do_not(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                seen = ()
                def fired(self, event):
                    self.seen += (event.path,)
                async def run(self):
                    await gather(zk.exists("/a", watch=self.fired), zk.exists("/b", watch=self.fired))
                    await zk.create("/b")
                    await zk.create("/a")
                    self.seen += ("done",)
            zk, client = stores.ZooKeeper.one(), Client.one()
            @sometimes
            def overtaken():
                return client.seen == ("done",)
            @no_deadlock
            def in_order():
                assert [it for it in client.seen if it != "done"] == ["/b", "/a"]
            """)
        self.quorate("check model.py", 0)

    def test_children_come_in_every_order(self):
        store = 'stores.ZooKeeper.one(nodes={"/a": 1, "/b": 2, "/c": 3})'
        for listing in ('await store.get_children("/")', '(await store.get_children("/", include_data=True))[0]'):
            for wrong, code in (("bac", 1), ("acb", 1), ("aab", 0)):
                self.script(store, f'assert "".join({listing}) != "{wrong}"')
                self.quorate("check model.py", code)


class Sessions(StoreCase):
    def test_a_session_can_expire_while_its_client_is_paused(self):
        self.model(HOLDER.format(head=""))
        self.quorate("check model.py", 0)
        self.quorate("check model.py --pauses 1", 1, "has-node is violated")
        for spared in ("other", "zookeeper"):
            self.quorate(f"""check model.py --pauses '{{total=1,of=["{spared}"]}}'""", 0)

    def test_a_short_pause_ends_no_session(self):
        self.model(HOLDER.format(head="timing(delay=0, tick=1)"))
        for longest, code in ((3, 0), (4, 1)):
            self.quorate(f"check model.py --pauses '{{total=1,longest={longest}}}'", code)

    def test_a_session_ends_up_to_a_tick_time_late(self):
        body = 'if not await store.exists("/a"):\n    await store.create("/a", ephemeral=True)\n    return\n'
        body += 'await sleep({})\nassert not await store.exists("/a")'
        for options, seconds, code in (("", 4, 1), ("", 6, 0), (", tick_time=0", 4, 0)):
            self.script(
                f"stores.ZooKeeper.one(timeout=3, longest_lag=0{options})", body.format(seconds), "timing(delay=0)"
            )
            self.quorate("""check model.py --crashes '{total=1,of=["client"]}' --property handlers-behave""", code)


class StaleReads(StoreCase):
    def test_a_read_can_miss_a_write_that_its_client_has_heard_of(self):
        self.model(TOLD.format(before="", options="") + "    @sometimes\n    def part(): return reader.seen == (1, 2)")
        verdicts = self.verdicts("check model.py", 1)
        self.assertEqual([verdicts[it] for it in ("fresh", "monotonic", "part")], ["violated", "holds", "reachable"])

    def test_sync_a_write_a_new_session_and_a_single_server_prevent_that(self):
        for before, options in (
            ('await zk.sync("/config")', ""),
            ('await zk.create("/mine")', ""),
            ("await zk.stop(); await zk.start()", ""),
            ("", ", stale_reads=False"),
        ):
            with self.subTest(before):
                self.model(TOLD.format(before=before, options=options))
                self.quorate("check model.py", 0)

    def test_a_watch_that_a_stale_read_sets_fires(self):
        self.model("""
            from quorate import stores
            class Writer(Node):
                async def run(self):
                    await zk.create("/a/b")
                    await zk.set("/a", 1)
                    await zk.delete("/c")
                    send(reader.look())
            class Reader(Node):
                missed = told = frozenset()
                def fired(self, event):
                    self.told |= {event.type}
                async def look(self):
                    is_old = {"CREATED": not await zk.exists("/a/b", watch=self.fired)}
                    is_old["CHILD"] = not await zk.get_children("/a", watch=self.fired)
                    is_old["CHANGED"] = not (await zk.get("/a", watch=self.fired))[0]
                    is_old["DELETED"] = await zk.exists("/c", watch=self.fired)
                    self.missed = frozenset(it for it in sorted(is_old) if is_old[it])
            zk, _, reader = stores.ZooKeeper.one(nodes={"/a": 0, "/c": 0}), Writer.one(), Reader.one()
            @sometimes
            def misses_all():
                return len(reader.missed) == 4
            @no_deadlock
            def is_told():
                assert reader.told == reader.missed
            """)
        self.quorate("check model.py", 0)

    @long
    def test_lag_adds_no_state_of_clients_that_hear_only_from_zookeeper(self):
        """The unused step property makes the servers lag."""
        text = """
            from quorate import stores
            class Client(Node):
                seen = ()
                async def run(self):
                    await zk.create(f"/{self.me}")
                    for peer in self.peers * 2:
                        self.seen += (bool(await zk.exists(f"/{peer}")),)
            zk, clients = stores.ZooKeeper.one(), Client.many(2)
            SEEN = [(), (False,), (True,), (False, False), (False, True), (True, False), (True, True)]
            def pair(one, other):
                def reached():
                    return (clients[0].seen, clients[1].seen) == (SEEN[one], SEEN[other])
                reached.__name__ = f"reached_{one}_{other}"
                sometimes(reached)
            for number in range(49):
                pair(*divmod(number, 7))
            """
        found = []
        for tail in ("", "@always_step\n            def unused(): return len(before(clients[0]).seen) < 3"):
            self.model(text + tail)
            found.append({name: it for name, it in self.verdicts("check model.py", 3).items() if name != "unused"})
        self.assertEqual(found[0], found[1])


class Etcd(StoreCase):
    def test_results_are_those_of_the_client(self):
        body = """
            lease = await store.grant(1)
            with suppress(stores.LeaseNotFound):
                await store.revoke(lease)
            assert await store.keep_alive(lease) == [(lease, 0)]
            assert (await store.keep_alive(await store.grant(1)))[0].TTL in (0, 2)
            assert (await store.keep_alive(await store.grant()))[0].TTL > 0
            assert (await store.delete_prefix("a/")).deleted == 2 and await store.delete_prefix("a/")
            assert await store.delete("b") is True and await store.delete("b") is False
            """
        self.script('stores.Etcd.one(keys={"a/1": 1, "a/2": 1, "b": 1})', body)
        self.quorate("check model.py", 0)

    def test_a_watch_misses_an_earlier_put(self):
        for arguments, code in (('"k"', 1), ('"k", existing=True', 0)):
            self.script('stores.Etcd.one(keys={"k": 1})', f"await anext(await store.watch({arguments}))")
            self.quorate("check model.py", code)

    def test_a_watch_of_one_key_reports_no_other(self):
        self.script(
            "stores.Etcd.one()", 'events = await store.watch("k")\nawait store.put("k2", 1)\nawait anext(events)'
        )
        self.quorate("check model.py", 1, "watch k =>", "ends is violated")

    def test_a_key_outlives_a_short_lease(self):
        body = 'await store.put("k", 1, await store.grant({}))\nawait sleep({})\nassert not await store.get("k")'
        for options, ttl, seconds, code in (
            ("", 1, 2, 1),
            ("min_ttl=1", 1, 2, 0),
            ("", 3, 3.25, 1),
            ("", 3, 4, 0),
            ("revokes_within=0", 3, 3.25, 0),
        ):
            self.script(f"stores.Etcd.one({options})", body.format(ttl, seconds), "timing(delay=0)")
            self.quorate("check model.py", code)

    def test_a_watch_from_a_compacted_revision_fails_when_it_is_read(self):
        body = """
            await store.put("k", 2)
            events = await store.watch_prefix("k", start_revision={})
            assert not await fails(anext(events), stores.RevisionCompactedError), "it is compacted"
            """
        for compacts, revision, code in ((False, 2, 0), (True, 3, 0), (True, 2, 1)):
            self.script(f'stores.Etcd.one(keys={{"k": 1}}, compacts={compacts})', body.format(revision))
            self.quorate("check model.py", code, *["it is compacted"] * code)


class Methods(StoreCase):
    def test_several_commands_in_one_step_need_a_server_with_scripts(self):
        for kind, call in (("Etcd", "get('k')"), ("ZooKeeper", "exists('/k')"), ("Bucket", "list_keys()")):
            for count, code in ((1, 0), (2, 2)):
                head = f"class Own(stores.{kind}):\n    def look(self):\n" + f"        self.{call}\n" * count
                self.script("Own.one()", "await store.look()", head)
                self.quorate("check model.py", code, *["the server has no scripts"] * (count - 1))
