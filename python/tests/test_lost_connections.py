"""What a lost connection to a store can do: late requests, sessions that linger, and the retries of clients."""

from support import StoreCase, long

LOSS = "check model.py --loss 1"
PARTITION = "check model.py --partitions 1"
WRITES = {
    "stores.Redis.one(retries=0)": ('store.set("k", 1)', 'store.get("k")', 'store.get("k")'),
    "stores.Etcd.one()": ('store.put("k", 1)', 'store.get("k")', 'store.get("k")'),
    "stores.Bucket.one(retries=0)": ('store.put("k", 1)', 'store.get("k")', '"k" in store.objects'),
    "stores.Sql.one()": ('store.insert("t", 1)', 'store.get("t", 1)', "store.rows"),
}
"""By store: a write, the read that finds it, and the same for a property."""


def crash(role):
    return f"""check model.py --crashes '{{total=1,of=["{role}"]}}'"""


class LateRequests(StoreCase):
    def read_back(self, store, write, read, is_written, head=""):
        """A client that takes a write for lost if it reads nothing after the error."""
        body = f"""
            if await fails({write}, ConnectionError):
                with suppress(ConnectionError):
                    self.is_sure = not await {read}
            """
        tail = f"@always\ndef stays_lost():\n    return not (client.is_sure and {is_written})"
        self.script(store, body, head, tail)
        text = (self.folder / "model.py").read_text()
        self.write("model.py", text.replace("    done = False", "    done = is_sure = False"))

    def test_a_write_can_take_effect_after_the_next_connection_has_missed_it(self):
        for store, calls in WRITES.items():
            with self.subTest(store):
                self.read_back(store, *calls)
                self.quorate(LOSS, 1, "stays-lost is violated", ": late ")

    def test_so_it_can_in_a_partition_on_any_network_and_with_a_clock(self):
        store = "stores.Redis.one(retries=0)"
        self.read_back(store, *WRITES[store])
        self.quorate("check model.py", 0)
        self.quorate(PARTITION, 1, "stays-lost is violated")
        self.quorate(f"{LOSS} --network fifo", 1, "stays-lost is violated")
        for delay in (0, 1):
            self.read_back(store, *WRITES[store], head=f"timing(delay={delay})")
            self.quorate(LOSS, 1, "stays-lost is violated")

    def test_the_lowest_bound_still_has_a_late_write(self):
        store = "stores.Redis.one(retries=0)"
        self.read_back(store, *WRITES[store], head="timing(late=0)")
        self.quorate(LOSS, 1, "stays-lost is violated")

    def test_a_method_of_a_store_can_be_late_too(self):
        head = "class Redis(stores.Redis):\n    def claim(self):\n        self.set('k', self.sender.index + 1)"
        self.read_back("Redis.one(retries=0)", "store.claim()", 'store.get("k")', 'store.get("k")', head)
        self.quorate(LOSS, 1, "stays-lost is violated", "late claim()")

    def test_a_late_write_takes_effect_once_at_most_and_may_be_lost(self):
        tail = """
@always
def at_most_once():
    return store.get("n") <= 1
@always_possible
def may_end():
    return client.done
@no_deadlock
def takes_effect():
    return store.get("n") == 1
"""
        self.script('stores.Redis.one(data={"n": 0}, retries=0)', 'await fails(store.incr("n"), OSError)', tail=tail)
        verdicts = self.verdicts("check model.py --loss 2", 1)
        self.assertEqual([verdicts["at-most-once"], verdicts["takes-effect"]], ["holds", "violated"])

    def test_a_commit_can_be_late(self):
        body = """
            for attempt in (1, 2):
                with suppress(ConnectionError):
                    if attempt == 1 or not await store.get("payment", 1):
                        async with store.transaction() as tx:
                            await tx.insert("payment", ID)
                    break
            """
        tail = "@always\ndef paid_once():\n    return len(store.rows) <= 1"
        self.script("stores.Sql.one()", body.replace("ID", "attempt"), tail=tail)
        self.quorate(LOSS, 1, "paid-once is violated", "late COMMIT")

        # With one key for both attempts, the second waits for the first, and fails if that commits.
        fixed = body.replace("ID", "1").replace("(ConnectionError", "(ConnectionError, stores.IntegrityError")
        self.script("stores.Sql.one()", fixed, tail=tail)
        self.quorate(LOSS, 0)

    def test_a_late_commit_commits_no_statement_of_a_later_transaction(self):
        body = """
            for key in ("kept", "undone"):
                with suppress(ConnectionError, LookupError, stores.IntegrityError):
                    async with store.transaction() as tx:
                        await tx.insert("t", key)
                        if key == "undone":
                            raise LookupError
            """
        self.script("stores.Sql.one()", body, tail='@always\ndef undone():\n    return not store.row("t", "undone")')
        self.quorate("check model.py --loss 2", 0)
        self.quorate("check model.py --crashes 2,client", 0)

    def test_each_late_request_has_its_own_label(self):
        body = """
            for key in (1, 2):
                if not await fails(store.insert("t", key), ConnectionError):
                    return
            with suppress(ConnectionError):
                if not await store.select("t"):
                    assert len(await store.select("t")) < 2
            """
        self.script("stores.Sql.one()", body)
        self.quorate("check model.py --loss 2 --property handlers-behave", 1, "late INSERT t[1]", "late INSERT t[2]")

    def test_a_write_from_before_a_restart_can_come_after_the_new_ones(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                starts = durable(0)
                done = False
                async def run(self):
                    self.starts += 1
                    self.save()
                    await db.update("t", 1, by=self.starts)
                    self.done = True
            db, client = stores.Sql.one(rows={("t", 1): {"by": 0}}), Client.one()
            @always
            def last_start_wins():
                return not client.done or db.row("t", 1)["by"] == client.starts
            """)
        self.quorate(crash("client"), 1, "last-start-wins is violated")

    def test_the_locks_of_a_lost_connection_outlast_the_next_one_for_a_while(self):
        body = """
            for _ in range(2):
                with suppress(ConnectionError):
                    async with store.transaction() as tx:
                        assert await tx.get("t", 1, for_update=True, skip_locked=SKIPS), "its own lock is in the way"
                    break
            """
        self.script('stores.Sql.one(rows={("t", 1): {}})', body, 'SKIPS = param("skips", True)')
        self.quorate(LOSS, 1, "its own lock is in the way")
        self.quorate(f"{LOSS} -p skips=false", 0)

    def test_unlimited_losses_reach_a_bound_that_the_model_must_accept(self):
        body = 'while await fails(store.set("k", 1), ConnectionError):\n    pass'
        self.script("stores.Redis.one(retries=0)", body)
        self.quorate("check model.py --loss unlimited", 3, "timing(late=")
        self.script("stores.Redis.one(retries=0)", body, "timing(late=0)")
        self.quorate("check model.py --loss unlimited", 0)

    def test_a_search_with_late_requests_can_be_resumed(self):
        store = "stores.Redis.one(retries=0)"
        self.read_back(store, *WRITES[store])
        self.quorate(f"{LOSS} --search full --max-depth 3 --checkpoint saved", 3)
        self.quorate(f"{LOSS} --search full --resume saved", 1, "stays-lost is violated")


class Retries(StoreCase):
    def counter(self, options=""):
        tail = '@always\ndef at_most():\n    return store.get("n") <= MOST'
        store = f'stores.Redis.one(data={{"n": 0}}, durability="always"{options})'
        self.script(store, 'await fails(store.incr("n"), ConnectionError)', 'MOST = param("most", 1)', tail)

    def test_redis_py_repeats_a_command_once_for_each_fault(self):
        self.counter()
        for fault in (LOSS, PARTITION, crash("redis")):
            with self.subTest(fault):
                self.quorate(fault, 1, "at-most is violated")
                self.quorate(f"{fault} -p most=2", 0)
        self.quorate("check model.py --loss 2 -p most=2", 1, "at-most is violated")

    def test_a_model_can_switch_the_retries_off_or_limit_them(self):
        self.counter(", retries=0")
        self.quorate("check model.py --loss 2", 0)
        self.counter(", retries=1")
        self.quorate("check model.py --loss 2 -p most=2", 0)
        self.counter(", retries=True")
        self.quorate("check model.py", 2, "`retries` is a whole number from 0")

    def test_a_repeated_call_fails_only_in_an_outage(self):
        self.script(
            "stores.Redis.one(retries=10)", 'assert not await fails(store.get("n"), ConnectionError), "it fails"'
        )
        self.quorate("check model.py --loss 2", 0)
        self.quorate(crash("redis"), 1, "it fails")
        self.quorate(PARTITION, 1, "it fails", "gives up its call to redis")

    def test_with_a_clock_a_repeated_call_can_wait_for_the_restart(self):
        body = 'with suppress(ConnectionError):\n    assert await store.get("k"), "it has expired"'
        store = 'stores.Redis.one(data={"k": 1}, ttl={"k": 1000}, durability="always"%s)'
        self.script(store % "", body, "timing(delay=0)")
        self.quorate(crash("redis"), 1, "it has expired", "repeats its call to redis")
        self.script(store % ", retries=0", body, "timing(delay=0)")
        self.quorate(crash("redis"), 0)

    def test_with_a_clock_boto3_pauses_before_it_repeats(self):
        self.script(
            "stores.Bucket.one()", 'await wait_for(store.get("k"), LIMIT)', 'LIMIT = param("limit", 1)\ntiming(delay=0)'
        )
        self.quorate(LOSS, 1, "TimeoutError")
        self.quorate(f"{LOSS} -p limit=2", 0)

    def test_duplicates_still_apply_beside_a_loss(self):
        self.counter(", retries=0")
        self.quorate(f"{LOSS} --duplicates 1", 1, "at-most is violated")

    def test_a_quorum_and_a_spawned_call_are_repeated_too(self):
        for body in ('await quorum([store.incr("n")])', 'spawn(store.incr("n"))'):
            with self.subTest(body):
                tail = '@always\ndef once():\n    return store.get("n") <= 1'
                self.script('stores.Redis.one(data={"n": 0})', body, tail=tail)
                self.quorate(LOSS, 1, "once is violated")

    def test_a_conditional_write_can_fail_on_its_own_first_attempt(self):
        body = """
            with suppress(ConnectionError):
                assert not await fails(store.put("k", 1, if_none_match=True), stores.PreconditionFailed), "412"
            """
        self.script("stores.Bucket.one(conflicts=False)", body)
        self.quorate(f"{LOSS} --property ends", 1, "412")
        self.script("stores.Bucket.one(retries=0)", body)
        self.quorate(f"{LOSS} --property ends", 0)

    def test_a_transaction_can_have_run_despite_a_watch_error(self):
        body = """
            while True:
                with suppress(stores.WatchError):
                    watch = await store.watch("n")
                    await store.multi(watch, ("set", "n", await store.get("n") + 1))
                    break
            """
        self.script(
            'stores.Redis.one(data={"n": 0})', body, tail='@always\ndef once():\n    return store.get("n") <= 1'
        )
        self.quorate("check model.py", 0)
        self.quorate(LOSS, 1, "once is violated")


class Subscriptions(StoreCase):
    def waiter(self, confirmation, options=""):
        body = f"""
            while True:
                with suppress(ConnectionError):
                    messages = await store.subscribe("finished")
                    {confirmation}
                    if not await store.get("result"):
                        await anext(messages)
                    break
            """
        tail = """
class Worker(Node):
    async def run(self):
        while await fails(store.multi(None, ("set", "result", 1), ("publish", "finished", 1)), ConnectionError):
            pass
Worker.one()
"""
        self.script(f"stores.Redis.one({options})", body, tail=tail)

    def test_a_later_command_can_overtake_a_subscription_that_is_not_confirmed(self):
        self.waiter("pass")
        self.quorate("check model.py", 1, "ends is violated")
        self.quorate("check model.py --network fifo", 1, "ends is violated")
        self.waiter("await messages.confirmed()")
        self.quorate("check model.py", 0)

    @long
    def test_redis_py_subscribes_again_without_an_error(self):
        self.waiter("await messages.confirmed()")
        self.quorate(LOSS, 1, "ends is violated")
        self.waiter("await messages.confirmed()", "retries=0")
        self.quorate(LOSS, 0)
