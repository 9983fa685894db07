"""A law: every command gives the verdicts of `check`, on the models with discarded runs and on random services."""

import json
import subprocess
import sys
from random import Random

from effort import case_count, seeds
from laws.explorer import Explorer
from laws.services import Services
from support import PYTHON, QUORATE, Case, long

SEEDS = seeds(case_count(1, 1))
CLAIMS = ("holds", "violated", "undecided")
BUILT_IN = "handlers-behave"


def claims(status):
    return {it["property"]: it["verdict"] for it in status["verdicts"] if it["verdict"] in CLAIMS}


def named(verdicts, verdict):
    return {name for name, own in verdicts.items() if own == verdict}


class OneVerdict(Case):
    audit_states = 3000

    def output(self, command):
        printed, errors = self.start(f"{command} --output json", stdout=-1, stderr=-1).communicate()
        self.assertTrue(printed, errors)
        return json.loads(printed)

    def checked(self, source):
        self.model(source)
        properties = self.output("check model.py --keep-going --threads 1")["checks"][0]["properties"]
        return {it["name"]: it["verdict"] for it in properties if it["verdict"] in CLAIMS}

    def assert_explorer(self, expected):
        explorer = Explorer(self, "model.py")
        start = explorer.start()
        for step in (None, 0):
            whole = explorer.search(start, step)
            self.assertEqual(claims(whole), expected)
            self.assertFalse(whole["headline"]["tone"] == "good" and named(expected, "undecided"))

        # Each run begins with one of the first steps, so the worst verdict after them is that of the check.
        indices = [it["index"] for it in explorer.get("options", code=start)["possible"]]
        after = [claims(explorer.search(explorer.get("run", code=start, at=0, take=it)["code"], 1)) for it in indices]
        for name in (it["property"] for it in whole["verdicts"] if it["steps"] != 0):
            worst = max((it[name] for it in after), key=["holds", "undecided", "violated"].index)
            self.assertEqual(worst, expected[name], name)

        # A counterexample can still follow its own first half.
        one_of_each_kind = {it["kind"]: it for it in whole["verdicts"] if it["steps"]}
        for found in one_of_each_kind.values():
            onward = explorer.search(found["code"], found["steps"] // 2)
            (again,) = (it for it in onward["verdicts"] if it["property"] == found["property"])
            self.assertEqual(explorer.get("run", code=again["code"])["goal"]["property"], found["property"])
            self.assertEqual(named(claims(onward), "violated") & named(expected, "holds"), set())

    def assert_audit(self, expected):
        (audit,) = self.output(f"audit --beyond model.py --max-states {self.audit_states} --walks 1")
        self.assertEqual({it["property"] for it in audit["violated"]}, named(expected, "violated"))

    def assert_comparisons(self, source, expected):
        """Uses the model as the base of a version whose properties hold, and as the correct protocol of a deviation."""
        name = min(expected.keys() - named(expected, "holds"))
        trivial = "".join(f"@always\ndef {it.replace('-', '_')}(): return True\n" for it in expected if it != BUILT_IN)
        self.write("new/model.py", f"from quorate import *\nclass Idle(Node): pass\nIdle.one()\n{trivial}")
        changes = self.output("check new/model.py --against model.py --neighbour-time 0")["against"]["changes"]
        flips = [flip for change in changes for check in change["checks"] for flip in check["verdicts"]]
        self.assertEqual({it["property"] for it in flips if it["before"] == "violated"}, named(expected, "violated"))

        self.model(f"deviation('idle', breaks={name!r})\n{source}")
        (variant,) = self.output("variants model.py")["variants"]
        caught = ["fails-without"] if expected[name] == "violated" else ["undecided", "never-acted"]
        self.assertIn(variant["caught"], caught)

    def assert_test_fails(self, expected):
        code = "from quorate.testing import check; check('model.py')"
        env = {**self.env, "QUORATE": QUORATE, "PYTHONPATH": str(PYTHON)}
        ran = subprocess.run([sys.executable, "-Bc", code], cwd=self.folder, env=env, capture_output=True, text=True)
        self.assertIn("testing.CheckFailed" if named(expected, "violated") else "testing.CheckError", ran.stderr)

    def assert_walks(self):
        walks = self.start("simulate model.py --walks 200 --seed 1 --threads 1", stdout=-1, stderr=-1)
        printed = "".join(walks.communicate())
        self.assertRegex(printed, r"is violated|which `check` covers|\[bound-reached\]")

    def assert_law(self, source, *, has_audit=True):
        expected = self.checked(source)
        self.assert_explorer(expected)
        if has_audit:
            self.assert_audit(expected)
        if named(expected, "holds") != expected.keys():
            self.assert_test_fails(expected)
            self.assert_walks()
            self.assert_comparisons(source, expected)

    def assert_law_of(self, *names, **options):
        for name in names:
            with self.subTest(name):
                self.assert_law((PYTHON / f"tests/cuts/{name}.py").read_text(), **options)

    @long
    def test_one_model_for_each_rule_that_discards_runs(self):
        self.assert_law_of("tick_strict_ms", "deadline_spin", "horizon_goal", "refine_start_mutex")

    @long
    def test_the_other_models_with_discarded_runs(self):
        self.audit_states = 30_000
        self.assert_law_of("tick_check_then_write", "deadline_retry", "horizon_leak")
        # The audit's limit on states is too low for these.
        self.assert_law_of("lookahead_readers", "db_clock", "now_in_where", "now_in_set", has_audit=False)

    @long
    def test_random_services(self):
        for seed in SEEDS:
            with self.subTest(seed=seed):
                self.assert_law(Services(Random(seed), has_store=False, is_connected=seed % 2 == 1).model())

    @long
    def test_a_neighbour_has_the_times_between_two_ticks(self):
        self.copy("tests/cuts/lease_margin.py")
        self.quorate("audit --beyond lease_margin.py --max-states 3000 --walks 1", 1, "work=3: in-time is violated")

    def test_liveness_after_a_step_remembers_what_has_happened(self):
        self.model("""
            class Lamp(Node):
                phase = 0
                def start(self): self.set_timer(self.advance)
                def advance(self):
                    self.phase += 1
                    if self.phase < 3: self.set_timer(self.advance)
            lamp = Lamp.one()
            @eventually
            def flashes(): return lamp.phase == 1
            @leads_to(when=lambda: lamp.phase == 1)
            def answered(): return lamp.phase == 9
        """)
        explorer = Explorer(self, "model.py")
        (run,) = (it["code"] for it in explorer.search(explorer.start())["verdicts"] if it["code"])
        self.assertEqual(
            claims(explorer.search(run, 2)), {"flashes": "holds", "answered": "violated", BUILT_IN: "holds"}
        )
