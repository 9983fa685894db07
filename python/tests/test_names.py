"""A state does not record which task came first."""

from random import Random

from effort import FIRST_SEED, case_count
from laws.requests import CLIENTS, STEPS, SYMMETRIC, model, random_model
from support import Case, long

MODELS = case_count(3, 3)


class Names(Case):
    def states(self, options=""):
        """Some of the models have no property, so each check selects the built-in one."""
        command = f"check model.py --search full --threads 1 --property handlers-behave {options}"
        return self.report(command)["statistics"]["distinct"]

    def assert_law(self, source):
        with self.subTest(source):
            self.model(source)
            self.assertEqual(self.states(), self.states("-p apart=true"))

    @long
    def test_a_server_without_fields_has_the_states_of_one_node_for_each_request(self):
        for place, step in enumerate(STEPS):
            self.assert_law(model([step], CLIENTS[(place + 1) % len(CLIENTS)]))

    @long
    def test_so_has_a_random_one(self):
        for seed in range(FIRST_SEED, FIRST_SEED + MODELS):
            self.assert_law(random_model(Random(seed)))

    @long
    def test_symmetry_renames_tasks_calls_and_sessions(self):
        self.model(model([it for it in STEPS if "update" in it or "slow_echo" in it], SYMMETRIC))
        for options in ("", "--network fifo", "--crashes '{total=1,of=[\"api\"]}'"):
            self.assertLess(self.states(f"{options} --reduce symmetry"), 0.6 * self.states(options))

    @long
    def test_a_copied_or_late_answer_reaches_no_other_task(self):
        ask = next(it for it in STEPS if "wait_for" in it)
        # Both requests have one tag, so both tasks have one name.
        in_turn = (1, "n = 0\nwhile (n := n + 1) < 3:\n    await apis[0].serve(n)")
        for clients in (in_turn, CLIENTS[0]):
            self.model(model([ask], clients))
            self.assertLess(self.states(), self.states("--duplicates 1"))

    def test_each_request_of_one_client_gets_its_turn(self):
        spin = "while key == 0:\n    await choose(0, 1)"
        source = model(["await sleep(0)", spin], (1, "spawn(apis[0].serve(0))\nawait apis[0].serve(1)"))
        self.model(source.replace("@no_deadlock", "@eventually"))
        self.quorate("check model.py", 0)

    def test_calls_in_a_circle_have_finitely_many_names(self):
        self.model("""
            class Player(Node):
                async def run(self):
                    if self.me.index == 0:
                        await self.hit()
                def ball(self):
                    spawn(self.hit())
                async def hit(self):
                    spawn(self.peers[0].ball())
            Player.many(2)
            """)
        self.assertLess(self.states("--network fifo --max-states 500 --property handlers-behave"), 100)


class Messages(Case):
    def test_a_missing_import_is_named(self):
        self.model("db = stores.Sql.one()")
        self.quorate("check model.py", 2, "add `from quorate import stores`")

    def test_an_uncaught_connection_error_names_its_call_and_the_remedies(self):
        self.model(model(["pass"], (1, "await db.get('t', 0)")))
        self.quorate("check model.py --crashes 1", 1, "await db.get('t', 0)); catch it", "the roles in its `of`")
        self.quorate("check model.py --crashes '{total=1,of=[\"client\"]}'", 0)

    def test_an_uncaught_timeout_names_its_call_and_the_remedies(self):
        self.model(model(["pass"], (1, "async with timeout(1):\n    await backend.echo(1)")))
        self.quorate("check model.py", 1, "await backend.echo(1)); catch it", "`--timeouts 0`")
        self.quorate("check model.py --timeouts 0", 0)
        self.model(model(["pass"], (1, "raise TimeoutError")))
        self.assertNotIn("catch it", self.quorate("check model.py", 1))

    def test_a_model_that_grows_forever_names_the_cause(self):
        for line, cause in [
            ("await backend.echo(unique_token())", "calls of `unique_token()` in the loop at model.py:"),
            ("tries += 1; await sleep(1)", "`tries` in the loop at model.py:"),
            ("await etcd.put('k', 1)", "the revision of etcd"),
        ]:
            self.model(model(["pass"], (1, f"tries = 0\nwhile True:\n    {line}")) + "etcd = stores.Etcd.one()")
            self.quorate("check model.py --max-states 50", 3, f"may be endless {cause}")
