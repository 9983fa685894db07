"""A model among the tools of a Python project: tests, the debugger, and editors."""

import json
import os
import shlex
import subprocess
import sys
import venv

from support import PYTHON, QUORATE, Case, long

RACE = """
    from quorate import *
    from quorate import stores

    class Client(Node):
        done = False

        async def run(self):
            number = int(await redis.get("count") or 0)
            await redis.set("count", number + 1)
            self.done = True

    redis, clients = stores.Redis.one(), Client.many(param("clients", 1))

    @always
    def counted():
        assert int(redis.get("count") or 0) >= sum(client.done for client in clients), "an update is lost"

    @sometimes
    def ends():
        return clients[0].done
"""
FIXED = RACE.replace('redis.set("count", number + 1)', 'redis.incr("count")')


class ProjectCase(Case):
    def python(self, *arguments, program=sys.executable, **variables):
        env = self.env | {"QUORATE": QUORATE, "PYTHONPATH": str(PYTHON)} | variables
        command = [program, "-B", *arguments]
        return subprocess.run(command, cwd="/", env=env, capture_output=True, text=True, timeout=300)

    def counterexample(self, source=RACE):
        self.write("race.py", source)
        self.quorate("check race.py -p clients=2 --network fifo --property counted --trace-dir traces", 1)
        [trace] = (self.folder / "traces").glob("*counted*.json")
        return f"{shlex.quote(str(trace))} --load race.py"


class Testing(ProjectCase):
    def call(self, arguments, **variables):
        """The standard error of a test that calls `check` from a folder below the model."""
        test = self.write("tests/test_it.py", f"from quorate.testing import check\nassert check({arguments})['checks']")
        return " ".join(self.python(str(test), **variables).stderr.split())

    def test_a_check_passes_or_fails_with_its_counterexample(self):
        self.write("race.py", RACE)
        self.assertEqual(self.call("'race.py', property=['counted', 'ends'], keep_going=True, verbose=False"), "")
        failure = self.call("'race.py', params={'clients': 2}, crashes={'total': 1, 'of': ['client']}")
        for text in ("CheckFailed", "an update is lost", "client1 -> redis: SET count 1", "crashes="):
            self.assertIn(text, failure)

    def counter(self, step="self.n += 1", claim="counter.n < 1", head=""):
        self.model(f"""
            {head}
            class Counter(Node):
                n = 0
                owner = None
                @action(when=lambda self: self.n < 2000)
                def add(self):
                    {step}
            counter = Counter.one()
            @always
            def small():
                assert {claim}
            """)

    def test_a_typo_in_a_property_is_an_error_of_the_model(self):
        for claim in ["counter.n < LIMT", "counter.nn < 9"]:
            self.counter(claim=claim)
            self.quorate("check model.py", 2, "typo in a property", "model.py:")

    def test_a_typo_is_no_violation(self):
        for typo in [{"step": "self.n += onee"}, {"step": "[].apend(1)"}, {"claim": "counter.n < LIMT"}]:
            self.counter(**typo)
            self.assertRegex(self.call("'model.py'"), "CheckError: .*the model has a typo")
        for step in ["assert self.n", "self.n = self.owner + 1"]:
            self.counter(step)
            self.assertIn("CheckFailed", self.call("'model.py'"))

    def test_a_failure_names_its_property_and_a_string_stays_a_string(self):
        self.counter(
            claim="counter.n < 1, repr(MODE)", head='MODE = param("mode", "a", options=["a", "1", "true", "07"])'
        )
        test = """
            from quorate.testing import CheckFailed, check
            for mode in ["1", "true", "07"]:
                try:
                    check("model.py", params={"mode": mode})
                except CheckFailed as failure:
                    print(*failure.violated, repr(mode) in str(failure))
            """
        ran = self.python(str(self.write("test_it.py", test)))
        self.assertEqual(ran.stdout, "small True\n" * 3, ran.stderr)

    def test_sarif_points_at_the_model_and_shortens_a_long_run(self):
        self.folder = self.write("project/.git/HEAD", "").parents[1] / "models"
        self.counter(claim="counter.n < 1010", head="# Its property has no description.")
        (run,) = json.loads(self.quorate("check model.py --output sarif", 1))["runs"]
        place = run["results"][0]["locations"][0]["physicalLocation"]
        self.assertEqual((place["artifactLocation"]["uri"], place["region"]["startLine"]), ("models/model.py", 12))
        flow = run["results"][0]["codeFlows"][0]["threadFlows"][0]["locations"]
        self.assertEqual((len(flow), flow[499]["location"]["message"]["text"]), (1000, "13 steps are left out"))
        self.assertTrue(all(rule["shortDescription"]["text"] for rule in run["tool"]["driver"]["rules"]))

    def test_a_spec_fails_where_it_differs(self):
        self.write("race.py", RACE)
        spec = 'protocol = "../race.py"\n[[check]]\nname = "two"\nparams.clients = 2\n'
        self.write("specs/race.toml", spec + 'expect.counted = "violated"')
        self.assertEqual(self.call("'specs'"), "")
        self.write("specs/race.toml", spec)
        self.assertRegex(self.call("'specs/race.toml'"), "CheckFailed.*an update is lost")

    def test_checks_that_are_skipped_for_their_size_are_counted(self):
        self.write("race.py", RACE)
        self.write("race.toml", 'protocol = "race.py"\n[[check]]\nname = "a"\n[[check]]\nname = "b"\nsize = "stress"')
        self.assertRegex(self.call("'race.toml'"), 'CheckWarning: skipped 1 larger check; pass `size="all"`')
        self.assertEqual(self.call("'race.toml', size='small'"), "")

    def test_an_edit_that_no_check_notices_is_a_warning(self):
        self.write("old/race.py", FIXED)
        self.write("race.py", FIXED.replace("self.done = True", "self.done = not False"))
        self.assertIn("CheckWarning", self.call("'race.py', against='old/race.py', neighbour_time='0'"))

    @long
    def test_no_verdict_is_neither_a_pass_nor_a_violation(self):
        self.write("race.py", FIXED)
        self.assertRegex(self.call("'race.py', params={'clients': 3}, max_states=2"), "CheckError.*exits with 3")
        self.assertRegex(self.call("'race.py', params={'client': 2}"), "CheckError.*`clients`")
        self.assertRegex(self.call("'race.py'", QUORATE=str(self.folder / "none")), "CheckError: there is no program")

    @long
    def test_a_warning_reaches_the_test(self):
        self.write("race.py", RACE.replace("self.done = True", "self.done = True\n            if number: print(1)"))
        self.assertRegex(self.call("'race.py'"), "test_it.py:2: CheckWarning.*race.py:11")
        self.assertRegex(self.call("'race.py', deny='warnings'"), "CheckError.*exits with 3")
        self.assertNotIn("never ran", self.call("'race.py', allow=['never-ran']"))


class Regression(ProjectCase):
    @long
    def test_the_test_fails_until_the_bug_is_fixed(self):
        source = self.quorate(f"trace to-test --regression {self.counterexample()}", 0, '"--network", "fifo"')
        test = str(self.write("tests/test_bug.py", source))
        # The second edit only removes the recorded run.
        for model, code in ((RACE, 1), (RACE.replace('"count"', '"sum"'), 1), (FIXED, 0)):
            self.write("race.py", model)
            ran = self.python(test, PYTHONPATH="")
            self.assertEqual((ran.returncode, "an update is lost" in ran.stderr), (code, bool(code)), ran.stderr)

    @long
    def test_a_witness_is_refused(self):
        self.write("race.py", RACE)
        self.quorate("check race.py --property ends --trace-dir traces", 0)
        [trace] = (self.folder / "traces").glob("*.json")
        self.quorate(f"trace to-test --regression traces/{trace.name} --load race.py", 2, "needs a counterexample")


class Debugger(ProjectCase):
    STOPPING = RACE.replace("await redis.set", "breakpoint()\n            await redis.set").replace(
        "assert int", "breakpoint()\n        assert int"
    )

    def debug(self, trace, commands):
        self.env.pop("PYTHONBREAKPOINT", None)
        process = subprocess.run(
            [QUORATE, "replay", "--debug", *shlex.split(trace)],
            input=commands,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            cwd=self.folder,
            env=self.env,
            text=True,
            timeout=300,
        )
        self.assertEqual(process.returncode, 0, process.stdout)
        return process.stdout

    @long
    def test_it_stops_once_in_each_step_of_the_run_and_in_the_property(self):
        trace = self.counterexample()
        self.write("race.py", self.STOPPING)
        printed = self.debug(trace, "p self.me, number\nc\n" * 2 + "p [it.done for it in clients]\nc\n")
        self.assertRegex(
            printed, r"(?s)step 2 of 8.*\(client0, 0\).*step \d.*\(client1, 0\).*is violated.*\[True, True\]"
        )
        self.assertEqual(printed.count("(Pdb)"), 6, printed)

    @long
    def test_a_search_ignores_breakpoints_and_quit_skips_the_rest(self):
        printed = self.debug(self.counterexample(self.STOPPING), "q\ny\n")
        self.assertEqual(printed.count("(Pdb)"), 1, printed)
        self.assertIn("step 8 of 8", printed)

    @long
    def test_a_model_without_a_breakpoint_gets_a_note(self):
        self.assertIn("the model has no `breakpoint()`", self.debug(self.counterexample(), ""))


class Library(ProjectCase):
    def test_a_virtual_environment_gets_the_whole_library(self):
        venv.create(self.folder / "env", symlinks=True)
        self.quorate("new --library env", 0, "site-packages/quorate written")
        [package] = self.folder.glob("env/lib/*/site-packages/quorate")
        (package / "stale.py").touch()
        self.quorate("new --library env", 0)

        def files(folder):
            return {it.relative_to(folder) for it in folder.rglob("*") if it.suffix in (".py", ".typed")}

        self.assertEqual({it.name for it in files(package) ^ files(PYTHON / "quorate")}, {"_boot.py"})
        code = "from quorate import *; import quorate.stores, quorate.testing as it; print(it.__file__)"
        ran = self.python("-c", code, program=os.fspath(self.folder / "env/bin/python"), PYTHONPATH="")
        self.assertIn("site-packages/quorate/testing.py", ran.stdout, ran.stderr)

    def test_another_package_of_that_name_is_kept(self):
        other = self.write("quorate/__init__.py", "mine")
        self.quorate("new --library .", 2, "exists, and this command has not written it")
        self.assertEqual(other.read_text(), "mine")
