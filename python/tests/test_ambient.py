"""Unique tokens, the clock, and the default faults of a model."""

from support import Case, StoreCase, long


class Tokens(Case):
    @long
    def test_tokens_differ_after_crashes_and_keep_symmetry(self):
        self.model("""
            from quorate import stores
            OWN_NAME = deviation("own-name")
            class Client(Node):
                async def run(self):
                    token = self.me if OWN_NAME else unique_token()
                    assert await redis.sadd("used", token) and token != unique_token(), "it is used"
                    assert await redis.sismember("used", token)
            redis, clients = stores.Redis.one(), Client.many(2, symmetric=True)
            @always
            def few():
                assert redis.scard("used") < 4
            """)
        command = """check model.py --crashes '{total=1,of=["client"]}' --search full"""
        plain, reduced = (self.report(command + more)["statistics"]["distinct"] for more in ("", " --reduce symmetry"))
        self.assertLess(reduced, 0.6 * plain)
        self.quorate(command + " --deviation own-name", 1, "it is used")
        self.quorate(command.replace("1", "2"), 1, "SADD used client0#1.1")

    def test_no_token_returns_after_unlimited_crashes(self):
        self.model("""
            class Maker(Node):
                made = durable(frozenset())
                def start(self):
                    self.made |= {unique_token()}
                    self.save()
            maker = Maker.one()
            @always
            def few():
                assert len(maker.made) < 8
            """)
        self.quorate("check model.py --crashes unlimited", 1, "few is violated")


class Clock(StoreCase):
    @long
    def test_the_bound_is_named_only_if_the_clock_is_read_after_it(self):
        body = 'await sleep(2)\nawait store.set("at", now())\nassert 2 <= now() <= LATEST'
        head = 'LATEST = param("latest", 4)\ntiming(delay=1, horizon=param("horizon", 4))'
        self.script("stores.Redis.one()", body, head)
        self.assertNotIn("bound was reached", self.quorate("check model.py", 0))
        self.quorate("check model.py -p latest=3", 1)
        self.quorate("check model.py -p latest=3 -p horizon=3", 3, "the clock is read after 3 s")
        self.quorate("check model.py --timing asynchronous", 2, "reads the clock")
        self.script("stores.Redis.one()", "now()")
        self.quorate("check model.py", 2, "horizon=")

    def test_clocks_run_while_a_node_is_down_and_differ_by_their_skew(self):
        self.model("""
            timing(delay=0, horizon=3)
            class Peer(Node):
                async def run(self):
                    await sleep(1)
                    judge.compare(now())
            class Judge(Node):
                at = 0
                def compare(self, time):
                    assert time == now(), "the clocks differ"
                    self.at = time
            Peer.one()
            judge = Judge.one()
            faults(crashes={"total": 1, "of": ["peer"]})
            @sometimes
            def late():
                return judge.at == 3
            """)
        self.quorate("check model.py", 0)
        self.quorate("""check model.py --timing '{mode="timed",skew=1}'""", 1, "the clocks differ")


class DefaultFaults(StoreCase):
    def test_options_and_specs_replace_each_default(self):
        tail = 'faults(crashes={"total": 1, "of": client}, duplicates=1)'
        self.script("stores.Redis.one()", 'assert await store.incr("n") == 1', tail=tail)
        self.quorate("check model.py --duplicates 0", 1, "CRASH")
        self.quorate("check model.py --crashes 0", 1, "DUPLICATE")
        self.write(
            "spec.toml", 'protocol = "model.py"\n[[check]]\nname = "a"\nfaults = { crashes = 0, duplicates = 0 }'
        )
        self.quorate("check spec.toml", 0)

    def test_mistakes_name_the_nearest_key(self):
        for faults, text in (("crash=1", "`crashes`"), ('loss={"total": 1, "of": ["clint"]}', "`client`")):
            self.script("stores.Redis.one()", "pass", tail=f"faults({faults})")
            self.quorate("check model.py", 2, "default faults", text)
