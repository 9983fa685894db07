"""Each part of the library changes a verdict."""

from support import Case


class Features(Case):
    def test_parameters_and_deviations(self):
        self.model("""
            MODE, LOUD = param("mode", "safe", options=["safe", "fast"]), param("loud", False)
            SKIP = deviation("skip", breaks="is_safe")
            class Server(Node): pass
            servers = Server.many(param("servers", 1, 1, 3))
            @always
            def is_safe(): assert not SKIP and (MODE, LOUD, len(servers)) != ("fast", True, 3)
        """)
        self.quorate("check model.py -p mode=fast -p loud=true -p servers=2", 0, "is-safe always holds")
        self.quorate("check model.py -p mode=fast -p loud=true -p servers=3", 1)
        self.quorate("check model.py --deviation skip", 1)
        self.quorate("check model.py -p servers=4", 2, "from 1 to 3")
        self.quorate("check model.py -p mod=fast", 2, "`mode`")

    def test_every_kind_of_property_holds_and_fails(self):
        self.model("""
            STUCK = deviation("stuck")
            class Walker(Node):
                place = 0
                def start(self): self.set_timer(self.step)
                def step(self):
                    self.place = {0: 2, 2: 1}[self.place] if STUCK else self.place + 1
                    if self.place != (1 if STUCK else 3): self.set_timer(self.step)
            walker = Walker.one()
            def is_there(): return walker.place == 3
            for kind, name in [(sometimes, "a"), (no_deadlock, "b"), (eventually, "c"), (eventually_always, "d")]:
                kind(name=name)(is_there)
            always_possible(name="e")(is_there)
            leads_to(name="f", when=lambda: walker.place == 2)(is_there)
            always_step(name="g")(lambda: walker.place > before(walker).place)
            always(name="h")(lambda: not STUCK or walker.place != 1)
            eventually(name="unfair", fairness={"timers": "none"})(is_there)
        """)
        rest = {"unfair": "violated", "handlers-behave": "holds"}
        self.assertEqual(
            self.verdicts("check model.py", 1), {"a": "reachable", **dict.fromkeys("bcdefgh", "holds"), **rest}
        )
        expected = {"a": "unreachable", **dict.fromkeys("bcdefgh", "violated"), **rest}
        self.assertEqual(self.verdicts("check model.py --deviation stuck", 1), expected)

    def test_history_assumptions_and_messages_in_flight(self):
        self.model("""
            class Log(History):
                taken = []
                def take(self, node, item): self.taken.append((node, item))
            history = Log()
            class Server(Node):
                count = 0
                def put(self, item):
                    self.count += 1
                    history.take(self.sender, item)
            class Client(Node):
                def start(self): server.put(1); server.put(2)
            server, client = Server.one(), Client.one()
            @always
            def in_order(): assert history.taken in ([], [(client, 1)], [(client, 1), (client, 2)]), history.taken
            @always
            def none_lost(): assert len(history.taken) == server.count == 2 - len(in_flight()), in_flight()
            @always_step
            def grows(): assert history.taken[:-1] == before(history).taken
            @assumption
            def one_first(): return not history.taken or history.taken[0][1] == 1
        """)
        self.quorate("check model.py", 1, "in-order is violated after 1 step: [(client, 2)]")
        self.quorate("check model.py --network fifo", 0)
        self.quorate("check model.py --assume one-first", 0)
        self.quorate("check model.py --loss 1 --property none-lost", 1, "client -> server: put {'item':")

    def test_an_error_in_the_history_is_a_counterexample(self):
        self.model("""
            class Log(History):
                total = 0
                def add(self, number): self.total += 1 // number
            history = Log()
            class Server(Node):
                def start(self): self.choose(self.add, [0, 1])
                def add(self, number): history.add(number)
            server = Server.one()
            @always
            def small(): assert history.total < 2
        """)
        self.quorate("check model.py", 1, "ZeroDivisionError", "model.py:4", "add(number=0)")

    def test_linearizability(self):
        self.copy("examples/register.py")
        self.quorate("check register.py --crashes '{total=1,of=[\"reader\"],restart=false}'", 0)
        self.quorate("check register.py --deviation read-backup", 1, "no order explains these calls", "read() -> 0")

    def test_disks(self):
        self.model("""
            SYNC, IS_BUFFERED = param("sync", True), param("buffered", False)
            class Log(History):
                is_acknowledged = False
                def acknowledge(self): self.is_acknowledged = True
            history = Log()
            class Server(Node):
                a, b = durable(0, buffered=IS_BUFFERED), durable(0)
                def start(self):
                    if not self.b: self.set_timer(self.write)
                def write(self):
                    self.a = self.b = 1
                    self.save()
                    if SYNC: self.sync()
                    history.acknowledge()
            server = Server.one()
            @always
            def kept(): assert server.a == saved(server).a == 1 or not history.is_acknowledged
            @always
            def whole(): assert server.a == server.b
        """)
        self.quorate("check model.py --crashes 2", 0)
        self.quorate("check model.py --crashes 1 --lost-saves 1 --property kept", 1)
        self.quorate("check model.py --crashes 1 --torn-saves 1 --property whole", 1)
        power = "check model.py -p buffered=true --power-failures 1 --property kept"
        self.quorate(f"{power} --crashes '{{total=1,within_steps=\"saves\"}}'", 0)
        self.quorate(f"{power} --crashes 1 -p sync=false", 1)

    def test_saves_that_fail(self):
        self.model("""
            class Server(Node):
                value, outcome = durable(0), None
                def start(self):
                    self.value = 1
                    self.try_save(self.ended)
                def ended(self, outcome): self.outcome = outcome
            server = Server.one()
            @always
            def honest(): assert (server.outcome, saved(server).value) not in (("done", 0), ("failed", 1))
            @always
            def never_in_doubt(): assert (server.outcome, saved(server).value) != ("in-doubt", 1)
        """)
        self.quorate("check model.py", 0)
        verdicts = self.verdicts("check model.py --failed-saves 1", 1)
        self.assertEqual((verdicts["honest"], verdicts["never-in-doubt"]), ("holds", "violated"))

    def test_a_model_without_saves_is_told_which_faults_do_nothing(self):
        self.model("""
            class Server(Node):
                value = 0
            server = Server.one()
            @always
            def zero(): assert server.value == 0
        """)
        self.quorate("check model.py --failed-saves 1 --undecided allowed", 0, "never happened: fail-save")
        self.quorate("check model.py --power-failures 1", 2, "`buffered=True` in Python")

    def test_timed_mode_orders_timers_and_ticks_clocks(self):
        self.model("""
            class Server(Node):
                fired, ticks = [], 0
                def start(self):
                    self.set_timer(self.fire, "early", ms=10)
                    self.set_timer(self.fire, "late", ms=(30, 40))
                    self.set_timer(self.fire, "never")
                    self.cancel_timer(self.fire, "never")
                def fire(self, name): self.fired.append(name)
                def on_tick(self): self.ticks = min(self.ticks + 1, 3)
            server = Server.one()
            @always
            def in_order(): assert server.fired in ([], ["early"]) or server.ticks == 3, server.fired
        """)
        self.quorate("check model.py", 1, "['late']")
        self.quorate("check model.py --timing '{mode=\"timed\",tick_ms=10,delay=1}'", 0)

    def test_corruption_labels_and_values_of_own_classes(self):
        self.model("""
            import dataclasses, enum, typing
            class Colour(enum.Enum): RED, BLUE = 1, 2
            class Pair(typing.NamedTuple):
                colour: Colour
                nodes: frozenset[Ref]
            @dataclasses.dataclass(frozen=True)
            class Entry:
                pair: Pair | None
            class Server(Node):
                entries = {Entry(None)}
                @label("PAINT {colour.name}")
                def paint(self, colour):
                    self.entries.add(Entry(Pair(colour, frozenset([self.sender]))))
                    self.note("is painted")
            class Client(Node):
                def start(self): server.paint(Colour.RED)
            server, client = Server.one(), Client.one()
            @corrupts(Server.paint)
            def other(colour): return [{"colour": Colour.BLUE}]
            @always
            def red(): assert server.entries <= {Entry(None), Entry(Pair(Colour.RED, frozenset([client])))}
        """)
        self.quorate("check model.py", 0)
        self.quorate("check model.py --corruptions 1", 1, "PAINT BLUE", "is painted")

    def test_symmetry_is_used_and_verified(self):
        self.copy("examples/lock.py")
        safety = "check lock.py --property no-stale-write --search full"
        whole, reduced = (self.report(it)["statistics"]["distinct"] for it in (safety, f"{safety} --reduce symmetry"))
        self.assertLess(reduced, whole * 0.6)
        self.write("lock.py", (self.folder / "lock.py").read_text().replace("+= 1", "+= 1 + self.sender.index"))
        self.quorate(f"{safety} --reduce symmetry", 1, "not symmetric")

    def test_an_answer_resumes_only_the_call_that_it_belongs_to(self):
        self.model("""
            class Echo(Node):
                def echo(self, value): return value
            class Client(Node):
                async def ask(self, value):
                    assert await echo.echo(value) == value
                async def run(self):
                    for value in (1, 2):
                        await self.ask(value)
                    await self.ask(3)
            echo, client = Echo.one(), Client.one()
        """)
        self.quorate("check model.py --property handlers-behave --network duplicating", 0)
