"""The reduced and the commuting search, on the models of the bench."""

from support import Case, long


class Searches(Case):
    def setUp(self):
        super().setUp()
        for name in ("lamport_mutex", "tickets", "transfers", "turns"):
            self.copy(f"../benches/models/{name}.py")

    def test_the_reduced_search_names_a_handler_that_counts_duplicates(self):
        note = "`draw()` changes `last` of counter each time that it arrives again"
        self.quorate("check tickets.py --search reduced", 3, "the reduced search gives up", note)

    def test_the_reduced_search_notices_a_count_that_needs_a_timer_in_between(self):
        self.model("""
            class Lock(Node):
                is_held, token = False, 0
                def acquire(self):
                    if not self.is_held:
                        self.is_held, self.token = True, self.token + 1
                        self.set_timer(self.expire)
                def expire(self):
                    self.is_held = False
            class Client(Node):
                def start(self):
                    lock.acquire()
            lock, client = Lock.one(), Client.one()
            @always
            def counts():
                return lock.token >= 0
        """)
        self.quorate("check model.py --search reduced", 3, "changes `token` of lock")

    def test_the_commuting_search_proves_liveness_in_few_states(self):
        for check in ("transfers.py -p payers=4 -p sends=3", "turns.py -p workers=8", "tickets.py -p customers=4"):
            with self.subTest(check):
                report = self.report(f"check {check} --search commuting")
                self.assertEqual(
                    {(it["verdict"], it["search"]) for it in report["properties"]}, {("holds", "commuting")}
                )
                self.assertLess(report["statistics"]["distinct"], 2_000)

    def test_a_fair_run_may_never_take_one_option(self):
        self.model("""
            class Server(Node):
                is_written = False
                def put(self):
                    self.is_written = True
            class Client(Node):
                has_put, reads = False, 0
                def start(self):
                    self.choose(self.act, ["put", "read"])
                def act(self, operation):
                    if operation == "read":
                        self.reads = (self.reads + 1) % 8
                    elif not self.has_put:
                        self.has_put = True
                        server.put()
                    self.start()
            server, clients = Server.one(), Client.many(3)
            @eventually
            def written():
                return server.is_written
        """)
        for search in ("full", "commuting"):
            self.quorate(f"check model.py --search {search}", 1, "written is violated by a loop")

    @long
    def test_the_commuting_search_has_the_verdicts_of_the_full_search_under_faults(self):
        for check in ("transfers.py --loss 2", "turns.py --duplicates 1", "turns.py -p workers=2 --crashes 1"):
            with self.subTest(check):
                full, commuting = (self.verdicts(f"check {check} --search {it}", 1) for it in ("full", "commuting"))
                self.assertEqual(commuting, full)

    def test_the_commuting_search_declines_what_it_cannot_preserve(self):
        for options in ("--crashes 1 --lost-saves 1", "--timing timed"):
            with self.subTest(options):
                self.quorate(f"check turns.py --search commuting {options}", 2, "the commuting search does not apply")
        self.quorate("check turns.py --search commuting --partitions 1 --pauses 1", 0)
        self.quorate("check turns.py --search commuting --pauses {total=1,resume=false}", 3, "cannot decide it")
        self.quorate("check turns.py --search commuting --fairness progress", 3, "cannot decide it")

    @long
    def test_auto_gives_walks_a_share_after_slow_calls_with_any_threads(self):
        self.model("""
            class Writer(Node):
                digits = ()
                def start(self):
                    self.choose(self.add, range(3))
                def add(self, digit):
                    self.digits += (digit,)
                    self.start()
            writer = Writer.one()
            @always
            def short():
                assert len(writer.digits) < 10
        """)
        # An expected violation is not analysed, which would visit all states.
        self.write("spec.toml", 'protocol = "model.py"\n[[check]]\nname = "a"\nexpect = { short = "violated" }\n')
        one, two = (self.report(f"check spec.toml --threads {threads}") for threads in (1, 2))
        self.assertEqual(one["properties"][0]["search"], "walks")
        self.assertLess(one["statistics"]["distinct"], 10_000)
        self.assertEqual(one["statistics"]["distinct"], two["statistics"]["distinct"])
        self.assertEqual(one["properties"], two["properties"])

    @long
    def test_lamports_mutex_has_the_count_of_tlc(self):
        report = self.report("check lamport_mutex.py --assume clocks-bounded --search full")
        self.assertEqual(report["statistics"]["distinct"], 724_274)

    def test_a_goal_that_fails_in_a_passing_state_is_reported(self):
        text = """
            class Worker(Node):
                count = 0
                async def run(self):
                    await sleep()
                    await sleep()
                    self.count = None
                    await sleep()
                    self.count = 2
            worker = Worker.one()
            @eventually
            def counted():
                if worker.count is not None:
                    return worker.count > 1
        """
        for search in ("full", "commuting"):
            self.model(text)
            self.quorate(f"check model.py --search {search}", 2, "cannot be checked")
            self.model(text.replace("worker.count is not None", "True"))
            self.quorate(f"check model.py --search {search}", 1, "TypeError")

    @long
    def test_a_call_that_no_run_makes_is_no_coverage(self):
        self.model("""
            class Server(Node):
                seen = set()
                total = 0
                def add(self):
                    if self.sender in self.seen:
                        self.total += 100
                        return
                    self.seen.add(self.sender)
                    self.total += 1
            class Client(Node):
                async def run(self):
                    await server.add()
            server, clients = Server.one(), Client.many(10 if param("many", False) else 3)
            @always
            def bounded():
                assert server.total < 100
        """)
        warning = "model.py:7-8 never ran"
        self.assertNotIn("that were tried", self.quorate("check model.py --search commuting", 0, warning))
        self.quorate("check model.py --search commuting -p many=true", 0, warning, "that were tried")

    def test_the_commuting_search_takes_connections_that_no_fault_can_close(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                async def run(self):
                    await db.insert("visit", self.me)
            db, clients = stores.Sql.one(), Client.many(2)
            @no_deadlock
            def all_there():
                assert len(db.rows) == 2
        """)
        self.quorate("check model.py --search commuting", 0)
        self.quorate("check model.py --search commuting --crashes 1", 2, "connections under faults")
