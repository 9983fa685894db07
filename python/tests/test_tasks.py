"""Tasks, calls, timeouts and connections, each with a model whose verdict depends on it."""

import released
from support import Case, long

HOLDS, VIOLATED, REFUSED = 0, 1, 2

ECHO = """
class Refused(Exception): pass
class Server(Node):
    calls = 0
    def echo(self, value): return value
    def count(self): self.calls += 1
    def refuse(self): raise Refused("no", 1)
    def divide(self): return 1 // 0
server = Server.one()
"""


class Tasks(Case):
    def check(self, text, code, *texts, options=""):
        self.write("body.txt", text)
        self.model(ECHO + (self.folder / "body.txt").read_text())
        return self.quorate(f"check model.py --allow not-tested {options}", code, *texts)

    def run_body(self, body, code, *texts, options=""):
        lines = "".join(f"\n        {line}" for line in body.split("\n"))
        with self.subTest(body):
            text = f"class Client(Node):\n    work, value = [1, 2], None\n    async def run(self):{lines}"
            self.check(f"{text}\nclient = Client.one()", code, *texts, options=options)

    def test_an_exception_reaches_the_caller_through_a_handler_that_awaits(self):
        model = """
            class Api(Node):
                async def pay(self):
                    try: await server.refuse()
                    finally: await server.count()
            class Client(Node):
                got = None
                async def run(self):
                    try: await api.pay()
                    except Refused as error:
                        await server.count()
                        self.got = error.args
            api, client = Api.one(), Client.one()
            @always
            def never(): return (client.got, server.calls) != (("no", 1), 2)
        """
        self.check(model, VIOLATED, "api -> client: pay raises Refused('no', 1)")

    def test_a_mistake_is_never_swallowed(self):
        self.run_body("try: await server.ecko(1)\nexcept Exception: pass", VIOLATED, "did you mean `echo`?")
        self.run_body("try: await server.divide()\nexcept Exception: pass", VIOLATED, "ZeroDivisionError", "model.py:8")
        self.run_body("try: assert await server.echo(0)\nfinally: await until(lambda: False)", VIOLATED, "Assertion")
        parse = "import json\nasync def parse(): json.loads('{')\nawait gather(parse(), return_exceptions=True)"
        self.run_body(parse, VIOLATED, "JSONDecodeError")
        self.run_body(f"from json import JSONDecodeError as Garbled\n{parse}", HOLDS)
        self.run_body("spawn(wait_for(server.refuse(), None))", VIOLATED, "Refused")
        self.run_body(
            "t = spawn(wait_for(server.refuse(), None))\nawait sleep()\ntry: await t\nexcept Refused: pass", HOLDS
        )

    def test_a_missing_await_is_refused_at_its_line(self):
        for body in (
            "row = server.echo(1)",
            "if server.echo(1) is None: pass",
            "rows = [server.echo(1)]; await sleep(); assert rows[0] is not None",
            "self.value = server.echo(1)",
            "sleep(1)",
            "wait_for(server.count(), 1)",
        ):
            self.run_body(body, REFUSED, "`await`", "model.py:13")
        self.run_body(
            "[server.count() for _ in 'ab']\na, b = server.echo(1), server.echo(2)\nawait a\nassert await b", HOLDS
        )

    def test_variables_and_loops_behave_as_in_python(self):
        self.run_body("key = 1\nassert await server.echo(key) and await server.echo(2)", HOLDS)
        self.run_body("n = 0\nfor n in self.work:\n    await sleep()\n    self.work = []\nassert n == 2", HOLDS)
        self.run_body("for n in self.work:\n    await sleep()\n    self.work += [3][:n == 1]\nassert n == 3", HOLDS)
        self.run_body("work = self.work\nawait sleep()\nwork.append(3)\nassert self.work == [1, 2, 3]", HOLDS)
        self.run_body(
            "self.work = [[], []]\n(await choose(*self.work)).append(1)\nassert self.work != [[], [1]]", VIOLATED
        )
        self.run_body("import asyncio\nawait asyncio.sleep(0)", REFUSED, "import these names from quorate")

    def test_a_second_choice_keeps_the_first(self):
        model = """
            class Box(Node):
                taken, rows = (), [[1]]
                def start(self):
                    for item in "ab": self.choose(self.take, [item])
                    if COPY: self.choose(self.change, self.rows)
                def take(self, item): self.taken += (item,)
                def change(self, row): row.append(2)
            box, COPY = Box.one(), param("copy", False)
            @no_deadlock
            def both(): return sorted(box.taken) == ["a", "b"]
        """
        self.check(model, HOLDS)
        self.check(model, REFUSED, "`row` is a copy", options="-p copy=true")

    def test_a_handler_can_come_between_an_event_and_its_task(self):
        model = """
            class Worker(Node):
                ready = Event()
                def open(self): self.ready.set()
                def close(self): self.ready.clear()
                @task
                async def use(self):
                    await self.ready.wait()
                    assert self.ready.is_set()
            class Peer(Node):
                def start(self): worker.open(); worker.close()
            worker, peer = Worker.one(), Peer.one()
        """
        self.check(model, VIOLATED, "worker: use continues", options="--network fifo")

    def test_a_later_message_can_overtake_the_task_that_an_answer_resumes(self):
        model = """
            class Source(Node):
                def get(self):
                    self.set_timer(self.change)
                    return "old"
                def change(self): cache.invalidate()
            class Cache(Node):
                entry = None
                def invalidate(self): self.entry = None
                async def run(self): self.entry = await source.get()
            source, cache = Source.one(), Cache.one()
            @no_deadlock
            def fresh(): return cache.entry is None
        """
        self.check(model, VIOLATED, "cache: run continues", options="--network fifo")

    def test_a_deadline_can_come_between_a_shielded_answer_and_its_task(self):
        model = """
            class Client(Node):
                is_wasted = False
                async def run(self):
                    reply = spawn(server.echo(1))
                    try: await wait_for(shield(reply), 1)
                    except TimeoutError: self.is_wasted = reply.done()
            client = Client.one()
            @always
            def none_wasted(): return not client.is_wasted
        """
        self.check(model, VIOLATED)

    def test_a_task_in_a_field_can_be_cancelled(self):
        model = """
            class Client(Node):
                renewer, ended = None, False
                def start(self): self.renewer = spawn(self.renew())
                async def renew(self):
                    try:
                        while True: await server.echo(1)
                    finally: self.ended = True
                @action(times=1)
                def stop(self): self.renewer.cancel()
            client = Client.one()
            @eventually
            def stops(): return client.renewer.done()
            @sometimes
            def cleans_up(): return client.ended
        """
        self.check(model, HOLDS)

    def test_timeouts_share_one_budget_and_a_late_answer_is_dropped(self):
        model = """
            class Client(Node):
                failures, done = 0, False
                async def run(self):
                    while not self.done:
                        try: self.done = await wait_for(server.echo(self.failures), 1) == self.failures or 1 // 0
                        except TimeoutError: self.failures += 1
            clients = Client.many(2)
            @always
            def rare(): return sum(it.failures for it in clients) < 2
            @eventually
            def ends(): return all(it.done for it in clients)
        """
        self.check(model, HOLDS, "at most 1 early timeout")
        self.check(model, VIOLATED, "run times out", options="--timeouts 2 --property rare")
        self.check(model, HOLDS, options="--timeouts 0 --loss 1")

    def test_a_restart_disowns_its_calls(self):
        model = """
            class Client(Node):
                starts = durable(0)
                async def run(self):
                    self.starts += 1
                    self.save()
                    assert await server.echo(self.starts) == self.starts
            client = Client.one()
        """
        self.check(model, HOLDS, options="--crashes 2")

    def test_a_connection_tells_each_end_of_the_other_one_s_death(self):
        model = """
            class Locks(Node):
                holder = None
                async def acquire(self):
                    await until(lambda: self.holder is None)
                    self.holder = self.sender
                def disconnected(self): self.holder = None
            class Client(Node):
                failed = False
                async def run(self):
                    try: await locks.acquire()
                    except ConnectionError: self.failed = True
            locks, client = Locks.one(), Client.one()
            connect(client, locks)
            @no_deadlock
            def released(): return client.up or locks.holder is None
            @sometimes
            def fails(): return client.failed
        """
        self.check(model, HOLDS, options="--crashes '{total=1,restart=false}'")

    def test_a_pool_has_no_order(self):
        model = """
            network("fifo")
            class Client(Node):
                async def run(self):
                    send(server.count())
                    await server.echo(1)
                    self.done = True
                done = False
            client = Client.one()
            if param("pool", False): pool(client, server)
            @always
            def in_order(): return server.calls > 0 or not client.done
        """
        self.check(model, HOLDS)
        self.check(model, VIOLATED, options="-p pool=true")

    @long
    def test_the_tick_follows_from_the_durations(self):
        model = """
            timing(delay=0)
            LEASE, WORK = 0.6, param("work", 4) / 10
            class Client(Node):
                async def run(self):
                    async with timeout(LEASE):
                        await sleep(WORK)
                    await sleep(max(0.2, 0.25) if ODD else 0)
            client, ODD = Client.one(), param("odd", False)
        """
        self.check(model, HOLDS, "ticks of 200 ms")
        self.check(model, VIOLATED, "TimeoutError", options="-p work=7")
        self.check(model, HOLDS, "ticks of 50 ms", options="-p odd=true")
        self.check(model, HOLDS, "ticks of 50 ms", options="-p odd=true --checkpoint saved")
        self.quorate("simulate model.py -p odd=true --walks 10", REFUSED, "add `tick=0.05`")

    def test_a_quorum_of_peers_is_symmetric_and_a_loop_over_them_is_named(self):
        model = """
            class Voter(Node):
                voted, leads = False, False
                def vote(self):
                    is_free, self.voted = not self.voted, True
                    return is_free
                @action(when=lambda self: not self.voted)
                async def campaign(self):
                    self.voted = True
                    for peer in self.peers if LOOP else (): await peer.vote()
                    self.leads = bool(await quorum((peer.vote() for peer in self.peers), 1))
            voters, LOOP = Voter.many(3, symmetric=True), param("loop", False)
            @always
            def one_leader(): return sum(it.leads for it in voters) <= 1
            @sometimes
            def elects(): return any(it.leads for it in voters)
        """
        self.check(model, HOLDS, options="--reduce symmetry")
        printed = self.check(model, VIOLATED, "the loop at model.py:18", options="--reduce symmetry -p loop=true")
        self.assertNotIn("await:", printed)

    def test_a_dead_variable_breaks_no_symmetry(self):
        model = """
            class Leader(Node):
                async def run(self):
                    for _ in range(2):
                        for peer in peers: peer.count()
                        await choose(0)
            leader, peers = Leader.one(), Server.many(2, symmetric=True, name="peer")
        """
        self.check(model, HOLDS, options="--reduce symmetry")

    def test_an_action_runs_as_often_as_it_may(self):
        model = """
            class User(Node):
                clicks = 0
                @action(times=3, when=lambda self: self.clicks != LIMIT)
                def click(self): self.clicks += 1
            user, LIMIT = User.one(clicks=1), param("limit", 9)
            @no_deadlock
            def exact(): return user.clicks == min(4, LIMIT)
        """
        self.check(model, HOLDS)
        self.check(model, HOLDS, options="-p limit=2")

    def test_objects_and_exceptions_can_be_in_fields(self):
        model = """
            class Phase: pass
            IDLE, BUSY = Phase(), Phase()
            class Counter:
                def __init__(self): self.total = 0
                async def add(self): self.total += await server.echo(1)
            class Client(Node):
                phase, counter, error, lock = IDLE, Counter(), None, Lock()
                async def add(self):
                    async with self.lock if LOCKED else Lock(): await self.counter.add()
                async def run(self):
                    self.phase = BUSY
                    *_, self.error = await gather(self.add(), self.add(), server.refuse(), return_exceptions=True)
            client, LOCKED = Client.one(), param("locked", True)
            @no_deadlock
            def done(): return client.phase is BUSY and client.counter.total == 2 and client.error.args == ("no", 1)
        """
        self.check(model, HOLDS)
        self.check(model, VIOLATED, options="-p locked=false")

    def test_a_label_belongs_to_its_role(self):
        model = """
            class Other(Node):
                @label("stage {value}")
                def echo(self, value): assert False
                def start(self): self.me.echo(1)
            other = Other.one()
        """
        self.check(model, VIOLATED, "other -> other: stage 1")

    def test_the_services_of_the_tutorial_hold_and_fail_with_their_deviations(self):
        self.copy("examples/lease.py")
        self.copy("examples/version.py")
        self.quorate("check lease.py", HOLDS, "ticks of 5000 ms")
        self.quorate("check lease.py --deviation no-deadline", VIOLATED, "SET lock worker0#1 NX EX 10")
        self.quorate("check version.py", HOLDS)
        self.quorate("check version.py --deviation no-version", VIOLATED, "both clients have the last seat")

    def test_reports_show_nothing_internal(self):
        self.copy("examples/counter.py")
        printed = self.quorate("check counter.py --verbose", VIOLATED)
        for internal in ("await", "_run", "~", "frame"):
            self.assertNotIn(internal, printed)

    def test_traces_and_codes_of_the_last_release_replay(self):
        released.copy(".", self.folder)
        for stored in ("code.q1", "trace.json"):
            with self.subTest(stored):
                self.quorate(f"replay {stored} --load awaits.py", 0, "confirmed")
