"""The decoupled search, on models in Python."""

from random import Random

from effort import case_count, seeds
from support import Case, long

CRASH = """--crashes '{total=1,of=["client"]}'"""
RETRIES = """
    timing({timing})
    class Server(Node):
        count = 0
        def add(self): self.count += 1
    class Client(Node):
        async def run(self):
            while True:
                try:
                    return await wait_for(server.add(), 1)
                except TimeoutError:
                    pass
    server, clients = Server.one(), Client.many(2)
    @always
    def few():
        assert server.count <= {most}
"""
QUORUM = """
    timing(delay=1, tick=1)
    class Server(Node):
        count = 0
        def add(self):
            self.count += 1
            return self.count
    class Client(Node):
        phase = 0
        async def run(self):
            for _ in range({rounds}):
                await quorum([server.add() for server in servers], 1)
                self.phase += 1
            await sleep(3)
            self.phase = 9
    servers, clients = Server.many({servers}), Client.many({clients})
    @sometimes
    def all_arrive():
        return all(it.phase == 9 for it in clients) and all(it.count == {rounds} * {clients} for it in servers)
    @sometimes
    def one_lags():
        return all(it.phase == {rounds} for it in clients) and any(it.up and it.count == 0 for it in servers)
    @always
    def no_copies():
        assert all(it.count <= {rounds} * {clients} for it in servers)
    @eventually
    def done():
        return all(it.phase == 9 or not it.up for it in clients)
"""
SHARDS = """
    class Shard(Node):
        value = 0
        def get(self): return self.value
        def put(self, value): self.value = value
        def claim(self, value):
            self.value = self.value or value
            return self.value
    async def twice(make):
        for _ in range(2):
            try:
                return await wait_for(make(), 1)
            except TimeoutError:
                pass
    class Client(Node):
        number, seen, done = 0, None, False
        async def run(self):
            if self.number == 1:
                {}
                self.seen = await twice(lambda: {})
            else:
                {}
            self.done = True
    shards = Shard.many({shard_count})
    clients = [Client.one(name=name, number=number) for number, name in enumerate({roles}, 1)]
    @always
    def sees_no_other(): return clients[0].seen != 2
    @always
    def in_order(): return shards[0].value <= shards[-1].value
    @always
    def in_range(): return all(it.value <= len(clients) for it in shards)
    @always
    def unfinished(): return not all(it.done for it in clients)
    @eventually
    def first_ends(): return clients[0].done
"""


def random_shards(random: Random) -> str:
    """Each client is a role of its own. The first sends or calls before any timer waits for a shard."""
    methods = ["get()", "put(self.number)", "claim(self.number)"]
    first, second, other = (f"shards[{random.choice([0, -1])}].{random.choice(methods)}" for _ in range(3))
    return SHARDS.format(
        random.choice([f"send({first})", f"await {first}", "await quorum([it.get() for it in shards[:2]], 1)"]),
        second,
        random.choice([f"send({other})", f"await {other}", f"await twice(lambda: {other})"]),
        shard_count=random.choice([2, 3]),
        roles=["writer", "cleaner", "reader"][: random.choice([2, 3])],
    )


class Centre(Case):
    def test_awaited_servers_are_the_centre_although_each_role_of_clients_is_smaller(self) -> None:
        for seed in seeds(case_count(4, 20)):
            random = Random(seed)
            self.model(random_shards(random))
            faults = random.choice(["", "--loss 1", "--crashes 1", "--crashes 1 --loss 1", "--network fifo"])

            with self.subTest(faults, seed=seed):
                check = f"check model.py {faults} --threads 1 --search"
                self.assertEqual(self.verdicts(f"{check} decoupled", 1), self.verdicts(f"{check} full", 1))


class Decoupled(Case):
    def setUp(self):
        super().setUp()
        for name in ("nightly", "quota", "stock"):
            self.copy(f"../benches/models/{name}.py")

    @long
    def test_it_has_the_verdicts_of_the_full_search(self):
        checks = {
            f"nightly.py -p clients=2 {CRASH}": 0,
            "nightly.py --deviation hopeful": 1,
            "nightly.py -p clients=2 --loss 1": 0,
            f"quota.py -p clients=2 {CRASH}": 0,
            "quota.py --deviation no-lock": 1,
        }
        for check, code in checks.items():
            with self.subTest(check):
                full, other = (self.verdicts(f"check {check} --search {it}", code) for it in ("full", "decoupled"))
                self.assertEqual(other, full)

    def test_the_disk_of_a_server_can_lose_a_write(self):
        self.model("""
            class Server(Node):
                count = durable(0, buffered=True)
                def add(self):
                    self.count += 1
                    self.save()
            class Client(Node):
                added = 0
                async def run(self):
                    await server.add()
                    self.added = 1
            server, clients = Server.one(), Client.many(2)
            @always
            def kept():
                assert not server.up or server.count >= sum(client.added for client in clients)
        """)
        check = "check model.py --crashes 1 --search decoupled"
        self.quorate(check, 0)
        for fault in "--lost-saves", "--power-failures":
            self.quorate(f"{check} {fault} 1", 1, "kept is violated")

    def test_clients_are_interchangeable_although_the_store_has_their_names(self):
        report = self.report(f"check nightly.py -p clients=5 {CRASH} --search decoupled")
        self.assertEqual({(it["verdict"], it["search"]) for it in report["properties"]}, {("holds", "decoupled")})
        # Each client could be the one in the key.
        self.assertLess(report["statistics"]["distinct"], 5 * 2)

    def test_a_client_that_differs_late_is_noticed(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                has_won = False
                async def run(self):
                    if await redis.set("first", self.me, nx=True):
                        self.has_won = self.me.index == 2 and await redis.get("first") == self.me
            redis, clients = stores.Redis.one(), Client.many(4)
            @always
            def none_wins():
                assert not any(client.has_won for client in clients)
        """)
        self.quorate("check model.py --search decoupled", 1, "none-wins is violated")

    def test_clients_that_renew_different_timers_are_not_exchanged(self):
        for lasting in (0, 1):
            self.model(f"""
                class Server(Node):
                    is_taken = False
                    def claim(self):
                        has_won, self.is_taken = not self.is_taken, True
                        return has_won
                    def ping(self): return True
                class Client(Node):
                    has_expired = False
                    async def run(self):
                        if await server.claim():
                            self.set_timer(self.expire)
                            self.set_timer(self.beat)
                            while await server.ping() and not self.has_expired:
                                self.set_timer(self.expire if self.me == clients[{lasting}] else self.beat)
                    def beat(self): self.set_timer(self.beat)
                    def expire(self): self.has_expired = True
                server, clients = Server.one(), Client.many(2)
                @eventually
                def lease_ends():
                    return any(client.has_expired for client in clients)
            """)
            self.quorate("check model.py --search decoupled", 1, "lease-ends is violated")

    def test_a_witness_that_raises_violates_the_built_in_property(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                count = 0
                async def run(self):
                    self.count = await redis.incr("count")
            redis, clients = stores.Redis.one(), Client.many(2)
            @sometimes
            def never():
                return 6 // (sum(client.count for client in clients) - 3) == 99
        """)
        self.quorate("check model.py --search decoupled", 1, "handlers-behave is violated")

    def test_a_timeout_is_free_if_another_client_keeps_the_answer_away(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                has_given_up = False
                async def run(self):
                    try:
                        await wait_for(redis.blpop("jobs"), 1)
                    except TimeoutError:
                        self.has_given_up = True
            redis, clients = stores.Redis.one(data={"jobs": ["one"]}, socket_timeout=None), Client.many(2)
            @always
            def none_gives_up():
                assert not any(client.has_given_up for client in clients)
        """)
        self.quorate("check model.py --timeouts 0 --search decoupled", 1, "none-gives-up is violated")

    def test_a_step_that_closes_connections_replays(self):
        self.model("""
            class Server(Node):
                count = 0
                def add(self): self.count += 1
            class Client(Node):
                def start(self): server.add()
            server, clients = Server.one(), Client.many(2)
            connect(clients, server)
            faults(crashes={"total": 1, "of": [server]})
            @always_step
            def rises():
                return server.count >= before(server).count
        """)
        self.quorate("check model.py --search decoupled", 1, "rises is violated")

    def test_forgotten_calls_still_take_effect(self):
        self.model(RETRIES.format(timing="timeouts=2", most=4))
        self.quorate("check model.py --search decoupled", 0)
        self.model(RETRIES.format(timing="timeouts=2", most=3))
        self.quorate("check model.py --search decoupled --output json=report.json", 1, "few is violated")
        self.quorate("replay report.json --load model.py", 0, "confirmed")

    def test_the_calls_that_a_quorum_gives_up_change_no_verdict(self):
        # The smaller role is the centre.
        for sizes in {"clients": 1, "servers": 2, "rounds": 2}, {"clients": 2, "servers": 2, "rounds": 1}:
            self.model(QUORUM.format(**sizes))
            for faults in "--loss 1 --crashes '{total=1,restart=false}'", CRASH:
                with self.subTest(faults, **sizes):
                    check = f"check model.py {faults} --search"
                    self.assertEqual(self.verdicts(f"{check} decoupled", 1), self.verdicts(f"{check} full", 1))

    def test_it_does_not_matter_which_server_has_completed_a_quorum(self):
        counts = []
        for servers in 2, 4:
            self.model(QUORUM.format(clients=1, servers=servers, rounds=2).replace("self.count += 1", "pass"))
            report = self.report("check model.py --loss 1 --property no-copies --search decoupled")
            counts.append(report["statistics"]["distinct"])
        self.assertLess(counts[1], 2 * counts[0])

    def test_a_slow_network_keeps_the_bound_on_abandoned_calls(self):
        self.model(RETRIES.format(timing="delay=2, tick=1, late=2", most=10**9))
        slow = """--timing '{mode="timed",delay={at_least=2,at_most=2}}'"""
        self.quorate(f"check model.py --search decoupled {slow} --max-states 500", 0, "timing(late=)")

    def test_a_loop_behind_a_held_call_is_not_cut(self):
        self.model("""
            timing(late=1, timeouts=0)
            class Log(History):
                events = ()
                def add(self, event): self.events = (*self.events, event)[:5]
            class Server(Node):
                was_asked = durable(False)
                def start(self): log.add("start")
                async def enter(self):
                    if not self.was_asked:
                        self.was_asked = True
                        self.save()
                        log.add("ask")
                    await until(lambda: False)
            class Client(Node):
                done = False
                async def run(self):
                    while self.me.index == 0 and not self.done:
                        try:
                            await wait_for(server.enter(), 1)
                            self.done = True
                        except TimeoutError:
                            log.add("timeout")
            log, server, clients = Log(), Server.one(), Client.many(2)
            faults(crashes={"total": 1, "of": [server]})
            @leads_to(when=lambda: log.events == ("start", "ask", "timeout", "timeout", "start"))
            def served():
                return clients[0].done
        """)
        self.assertEqual(self.verdicts("check model.py --search decoupled", 1)["served"], "violated")

    def test_an_abandoned_call_still_lets_a_notice_overtake_a_task(self):
        self.model("""
            network("fifo")
            class Auth(Node):
                def login(self): server.allow(self.sender)
            class Server(Node):
                allowed = set()
                def allow(self, who): self.allowed.add(who)
                def knows(self): return self.sender in self.allowed
            class Client(Node):
                is_surprised = False
                async def run(self):
                    _ = spawn(auth.login())
                    try:
                        self.is_surprised = await server.knows() and not await server.knows()
                    except ConnectionError:
                        pass
            auth, server, clients = Auth.one(), Server.one(), Client.many(2)
            connect(clients, server)
            faults(crashes={"total": 1, "of": [server]})
            @always
            def stays_known():
                assert not any(client.is_surprised for client in clients)
        """)
        self.quorate("check model.py --search decoupled", 1, "stays-known is violated")

    def test_its_counterexample_replays(self):
        self.quorate("check quota.py --deviation no-lock --search decoupled --output json=report.json", 1)
        self.quorate("replay report.json --load quota.py", 0, "confirmed")

    @long
    def test_auto_gives_it_a_share(self):
        report = self.report(f"check nightly.py -p clients=7 {CRASH}")
        self.assertEqual({(it["verdict"], it["search"]) for it in report["properties"]}, {("holds", "decoupled")})

    def test_it_declines_what_it_cannot_preserve(self):
        self.quorate("check stock.py --partitions 1 --search decoupled", 2, "search does not apply", "connections")
