"""No verdict rests on a name, or on a guess about the source. Each model in `shortcuts/` tempts one."""

from laws.rewrites import REWRITES, rewritten
from support import PYTHON, Case, long

HOLDS, VIOLATED, REFUSED, UNDECIDED = 0, 1, 2, 3
VERDICTS = {
    "finally_in_property.py -p workers=3": VIOLATED,
    "getattr_default.py": HOLDS,
    "margin_as_literal.py": VIOLATED,
    "margin_in_field.py": VIOLATED,
    "now_ms_property.py": UNDECIDED,
    "poller.py -p followers=1 --crashes 1,follower": HOLDS,
    "subscribed_twice.py": VIOLATED,
    "subscribed_twice.py -p loop=for": VIOLATED,
    "two_subscribers.py": HOLDS,
    "two_updates.py": VIOLATED,
    "watch_of_ended_task.py": HOLDS,
}


def in_edition(edition: str) -> dict[str, str]:
    """The edit that makes a model write the files of an earlier version."""
    return {"\nclass ": f"\n__import__('quorate')._declare.chosen['edition'] = {edition!r};\nclass "}


class ShortcutCase(Case):
    def check(self, command: str, code: int, *texts: str, edits: dict[str, str] | None = None, rewrite=str) -> str:
        name = command.split()[0]
        source = (PYTHON / "tests/shortcuts" / name).read_text()
        for old, new in (edits or {}).items():
            self.assertIn(old, source)
            source = source.replace(old, new)
        self.write(name, f"from quorate import *\n{rewrite(source)}")
        return self.quorate(f"check {command} --threads 1", code, *texts)


class Rewrites(ShortcutCase):
    def assert_verdicts(self, *rewrites) -> None:
        for command, code in VERDICTS.items():
            for rewrite in rewrites:
                with self.subTest(command, rewrite=rewrite.__name__):
                    self.assertNotIn("handlers-behave is violated", self.check(command, code, rewrite=rewrite))

    @long
    def test_each_model_has_its_verdict(self) -> None:
        self.assert_verdicts(str)

    @long
    def test_a_diagram_has_the_verdict_of_the_small_instance(self) -> None:
        self.check("finally_in_property.py", VIOLATED)

    @long
    def test_all_rewrites_together_change_no_verdict(self) -> None:
        self.assert_verdicts(rewritten)

    @long
    def test_no_single_rewrite_changes_a_verdict(self) -> None:
        self.assert_verdicts(*REWRITES)

    def test_a_coroutine_outside_of_its_class_gets_no_answer_from_before_a_restart(self) -> None:
        self.model("""
            class Server(Node):
                def echo(self, n): return n
            async def ask(node):
                node.starts += 1
                node.save()
                assert await server.echo(node.starts) == node.starts
            class Client(Node):
                starts = durable(0)
                def run(self): return ask(self)
            server, client = Server.one(), Client.one()
            """)
        self.quorate("check model.py --property handlers-behave --crashes 1", HOLDS)

    def test_a_call_to_the_end_of_a_connection_that_counts_as_its_client_is_named(self) -> None:
        self.model("""
            class Peer(Node):
                def ping(self): return True
                async def run(self):
                    try: await (right if self.me is left else left).ping()
                    except ConnectionError: pass
            left, right = Peer.one(name="left"), Peer.one(name="right")
            connect(left, right)
            """)
        command = "check model.py --property handlers-behave --crashes 1"
        self.quorate(command, HOLDS, "further calls that fail while a left is down")

    def test_a_timeout_that_is_passed_as_a_value_has_the_budget(self) -> None:
        edits = {"await wait_for(": "await limit(", "def run(self):": "def run(self, limit=wait_for):"}
        self.check("poller.py -p followers=1", HOLDS, "early timeout", edits=edits)


class Sessions(ShortcutCase):
    JOIN = 'spawn(self._forward(await redis.subscribe("news")))'

    def test_one_task_can_hold_two_equal_streams(self) -> None:
        edits = {self.JOIN: f"{self.JOIN}; {self.JOIN}", "joins < 2": "joins < 1"}
        self.check("subscribed_twice.py", VIOLATED, "pushed-once is violated", edits=edits)

    def test_a_field_holds_a_stream(self) -> None:
        keep = 'events = await redis.subscribe("news"); await events.confirmed(); self.streams.append(events)'
        publish = 'await redis.publish("news", "hello")'
        edits = {self.JOIN: keep, "pushed = 0": "pushed = 0; streams = []", publish: f"assert {publish} == 2"}
        self.check("subscribed_twice.py", HOLDS, edits=edits)

    def test_a_loop_that_drops_its_streams_has_finitely_many_states(self) -> None:
        edits = {self.JOIN: 'await (await redis.subscribe("news")).confirmed()', "joins += 1": "pass"}
        self.check("subscribed_twice.py --max-states 100", HOLDS, edits=edits)


class Ticks(ShortcutCase):
    def test_a_limit_that_ends_a_finer_search_leaves_the_check_undecided(self) -> None:
        self.check("margin_as_literal.py --max-states 15", UNDECIDED)

    def test_a_margin_below_a_second_is_found_in_a_field(self) -> None:
        self.check("margin_in_field.py", VIOLATED, "ticks of 100 ms", edits={"2000": "200"})

    @long
    def test_the_result_names_the_shortest_tick(self) -> None:
        self.check("margin_in_field.py", UNDECIDED, "add `tick=0.01` to `timing`", edits={"2000": "0"})

    @long
    def test_a_computed_duration_shortens_the_tick(self) -> None:
        edits = {"sleep(0, at_most=10)": "sleep(self.pause_ms / SECOND)", "timing(": "SECOND = 1000\ntiming("}
        for pause_ms, code in (7500, UNDECIDED), (8500, VIOLATED):
            edits["overran = False"] = f"overran = False; pause_ms = {pause_ms}"
            self.check("margin_in_field.py --output json=report.json", code, edits=edits)
        self.quorate("replay report.json --load margin_in_field.py", 0, "confirmed")
        self.check("margin_in_field.py --checkpoint saved", VIOLATED, edits=edits)

    @long
    def test_the_base_follows_a_run_with_a_shorter_tick(self) -> None:
        self.write("base.py", (PYTHON / "tests/shortcuts/margin_in_field.py").read_text().replace(" > ends", " < 0"))
        printed = self.check("margin_in_field.py --against base.py --neighbour-time 0", VIOLATED, "first differs")
        self.assertNotIn("does not allow", printed)

    def test_a_reading_that_the_source_does_not_show_is_named(self) -> None:
        hidden = {"now_ms()": "clock()", "timing(": "clock = lambda: globals()['now_ms']()\ntiming("}
        self.check("margin_in_field.py", UNDECIDED, "only multiples of 10000 ms", edits=hidden)


class Causes(ShortcutCase):
    def test_a_timeout_that_the_crash_explains_is_no_second_fault(self) -> None:
        self.assertNotIn("TIMEOUT", self.check("two_attempts.py --crashes 1", VIOLATED, "cause: redis crashes"))


class Retries(ShortcutCase):
    COMMAND = "poller.py -p followers=1 --deny bound-reached"
    READ = 'etcd.get("k")'
    WRITE = 'await etcd.put_if_not_exists("k", 1)'
    SERVER = """
class Server(Node):
    data = durable({"k": 1})
    reads = 0
    def get(self, key): return self._find(key)
    def _find(self, key): return self.data.get(key)
etcd = Server.one()"""

    def on(self, store: str, read: str) -> dict[str, str]:
        caught = "suppress(TimeoutError, ConnectionError)"
        return {
            "etcd = stores.Etcd.one()": store,
            self.READ: read,
            self.WRITE: "pass",
            "suppress(TimeoutError)": caught,
        }

    @long
    def test_a_repeated_read_of_each_store_is_decided(self) -> None:
        for store, read in (
            ('Redis.one(data={"k": 1})', 'get("k")'),
            ('Bucket.one(objects={"k": 1})', 'get("k")'),
            ('Sql.one(rows={("t", 1): {"n": 1}})', 'get("t", 1)'),
            ('Sql.one(rows={("t", 1): {"n": 1}})', 'select("t", lambda row: row["n"])'),
            ('ZooKeeper.one(nodes={"/k": 1})', 'exists("/k")'),
        ):
            with self.subTest(store):
                edits = self.on(f"etcd = stores.{store}", f"etcd.{read}")
                edits["ConnectionError"] = "ConnectionError" + ", stores.KazooException" * ("Zoo" in store)
                self.check(f"{self.COMMAND} --crashes 1", HOLDS, edits=edits)

    @long
    def test_a_repeated_read_of_a_node_is_decided(self) -> None:
        timed = "--timing '{mode=\"timed\",delay=1,tick_ms=1000}'"
        for options in ("1", "1 --network fifo", f"1 {timed}", "'{total=1,in_flight=\"lost\"}'", "1 --partitions 1"):
            with self.subTest(options):
                self.check(f"{self.COMMAND} --crashes {options}", HOLDS, edits=self.on(self.SERVER, self.READ))

    def test_a_rewritten_handler_is_still_a_read(self) -> None:
        self.check(f"{self.COMMAND} --crashes 1", HOLDS, edits=self.on(self.SERVER, self.READ), rewrite=rewritten)

    def test_a_client_that_polls_a_dead_store_is_found(self) -> None:
        crash = """--crashes '{total=1,of=["etcd"],restart=false}'"""
        edits = self.on('etcd = stores.Etcd.one(keys={"k": 1})', self.READ)
        self.check(f"{self.COMMAND} {crash}", VIOLATED, "all-know is", edits=edits)

    @long
    def test_a_retry_never_gets_the_answer_to_an_earlier_read(self) -> None:
        self.model("""
            from contextlib import suppress
            from quorate import stores
            class Client(Node):
                async def run(self):
                    while (n := await redis.incr("n")) < 4:
                        with suppress(TimeoutError):
                            assert await wait_for(redis.get("n"), 1) == n
            redis, client = stores.Redis.one(), Client.one()
            """)
        timed = "--timing '{mode=\"timed\",delay=2,tick_ms=1000}'"
        for options in ("--timeouts 3", "--timeouts 3 --network fifo", "--timeouts unlimited", timed):
            self.quorate(f"check model.py --property handlers-behave {options}", HOLDS)

    def test_a_read_that_was_given_up_can_still_fail(self) -> None:
        server = self.SERVER.replace("self.data.get(key)", "self.data[key]\n    def clear(self): self.data = {}")
        edits = {**self.on(server, self.READ), "await sleep(1)": "await sleep(1)\n        etcd.clear()"}
        self.check(self.COMMAND, VIOLATED, "KeyError", edits=edits)

    def test_a_write_that_looks_like_a_read_is_noticed(self) -> None:
        sly = "self[key]\n    def __getitem__(self, key):\n        self.reads = 1\n        return 1"
        edits = self.on(self.SERVER.replace("self.data.get(key)", sly), self.READ)
        self.check("poller.py -p followers=1 --crashes 1", UNDECIDED, "looks like a read", edits=edits)

    def test_a_repeated_write_needs_the_bound_only_if_each_copy_makes_a_revision(self) -> None:
        puts = self.on("etcd = stores.Etcd.one()", 'etcd.put("k", 1)')
        self.check("poller.py -p followers=1 --crashes 1", UNDECIDED, "abandoned ones", edits=puts)

        command = "poller.py -p followers=1 --timeouts unlimited --property handlers-behave --deny bound-reached"
        self.check(command, HOLDS, edits={self.READ: 'etcd.put_if_not_exists("k", 1)', "bool(": "None is not ("})


class StoredFiles(ShortcutCase):
    @long
    def test_a_checkpoint_with_former_rules_gives_the_verdict_of_today_and_stays_whole(self) -> None:
        self.check("two_updates.py --search full --max-states 8 --checkpoint old", 3, edits=in_edition("former-names"))
        files = {it: it.read_bytes() for it in self.folder.glob("old/*/*")}
        self.check("two_updates.py --search full --resume old --max-states 3", UNDECIDED, "stays as it is")
        self.check("two_updates.py --search full --resume old --max-states 3 --checkpoint new", UNDECIDED)
        for folder in ("old", "new"):
            self.check(f"two_updates.py --resume {folder}", VIOLATED)
        self.assertEqual({it: it.read_bytes() for it in self.folder.glob("old/*/*")}, files)

    @long
    def test_a_lock_and_a_run_with_abandoned_reads_still_fit(self) -> None:
        former = in_edition("former-calls")
        dead = "poller.py -p followers=1 --crashes '{total=1,of=[\"etcd\"],restart=false}' --output json=run.json"
        self.check(dead, VIOLATED, edits=former)
        self.write("spec.toml", 'protocol = "poller.py"\n[[check]]\nname = "polls"\nparams = { followers = 1 }')
        self.quorate("check spec.toml --update-lock", HOLDS)
        self.copy("tests/shortcuts/poller.py")
        self.quorate("check spec.toml", HOLDS, "has the counts of quorate 0.5")
        self.quorate("replay run.json --load poller.py", 0, "confirmed")


class Stores(ShortcutCase):
    def test_an_attribute_that_the_model_lacks_can_be_tested_for_but_not_swallowed(self) -> None:
        line = 'self.seen = getattr(found, "ttl", 0) + found.value'
        self.check("getattr_default.py", HOLDS, edits={line: 'assert not hasattr(etcd, "defragment")'})
        for caught, code in ("AttributeError", HOLDS), ("Exception", REFUSED):
            self.check("getattr_default.py", code, edits={line: f"try: found.ttl\n        except {caught}: pass"})
