"""Laws between the verdicts of two checks of one random service. Unlike an oracle, they repeat none of the rules.

The effort sets the number of files of services that each law gets.
"""

import json
import subprocess
import sys
import unittest
from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import Any

from effort import FIRST_SEED, case_count
from laws import real
from laws.contention import Contention
from laws.rewrites import REWRITES
from laws.services import PROGRAMS, Services
from support import Case

FILES = case_count(1, 1)
STATES_MAX = 200_000

FAULTS = [
    "--loss {}",
    "--duplicates {}",
    "--crashes '{{total={},of=[\"server\"]}}'",
    '--crashes \'{{total={},of=["server"],in_flight="lost"}}\'',
    "--crashes '{{total={},of=[\"server\"],restart=false}}'",
    "--partitions '{{total={},of=[\"client\"]}}'",
    "--pauses '{{total={},of=[\"server\"]}}'",
]
BRANCHING = ("deadlock", "possible")
"""These properties ask what can follow a state, so further runs can repair them."""
OF_ENDS = (*BRANCHING, "eventually", "leads", "settles")


@dataclass
class Result:
    verdicts: dict[str, str]
    states: int
    warnings: list[dict]
    unbounded: set[str]
    """The properties that the resend search has decided."""

    def named(self, *verdicts: str) -> set[str]:
        return {name for name, verdict in self.verdicts.items() if verdict in verdicts}

    def warned(self, word: str) -> list[str]:
        return [it["sentence"] for it in self.warnings if it["word"] == word]


def law(test: Callable[[Any, Random], None]) -> Callable[[Any], None]:
    def for_each_seed(self: Any) -> None:
        for seed in range(FIRST_SEED, FIRST_SEED + FILES):
            with self.subTest(seed=seed):
                test(self, Random(f"{test.__name__} {seed}"))

    return for_each_seed


def any_services(random: Random) -> Services:
    return Services(random, has_store=random.random() < 0.3, is_connected=random.random() < 0.3)


def any_fault(random: Random) -> str:
    return random.choice(FAULTS).format(1) if random.random() < 0.5 else ""


class Comparison(Case):
    def check(self, model: str, options: str, search: str = "full") -> Result:
        self.model(model)
        command = f"check model.py --search {search} --keep-going --threads 1 --max-states {STATES_MAX} {options}"
        self.context = f"\n{command}\n{model.partition('@assumption')[0]}"
        process = self.start(f"{command} --output json", stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        printed, errors = process.communicate()
        self.assertIn(process.returncode, (0, 1, 3), errors + self.context)
        (check,) = json.loads(printed)["checks"]
        verdicts = {it["name"]: it["verdict"] for it in check["properties"]}
        unbounded = {it["name"] for it in check["properties"] if it.get("search") == "resend"}
        result = Result(verdicts, check["statistics"]["distinct"], check.get("warnings", []), unbounded)
        if search == "full":
            if result.states >= STATES_MAX:
                self.skipTest("the service is too large")
            self.assertEqual(verdicts["handlers-behave"], "holds", self.context)
            cut = OF_ENDS if result.warned("bound-reached") else ()
            self.assertEqual([it for it in result.named("undecided") if not it.startswith(cut)], [], self.context)
        return result

    def assert_kept(self, fewer: Result, more: Result, but: tuple[str, ...] = ()) -> None:
        """Asserts that each violation and witness of the first check is one of the second."""
        lost = fewer.named("violated", "reachable") & more.named("holds", "unreachable")
        self.assertEqual(sorted(name for name in lost if not name.startswith(but)), [], self.context)

    def assert_not_hidden(self, whole: Result, cut: Result, but: tuple[str, ...] = ()) -> None:
        """Like `assert_kept`. If the second check names a bound, only `eventually` covers the runs beyond it."""
        up_to_bound = ("always", "step", "sometimes", *BRANCHING, "leads", "settles")
        self.assert_kept(whole, cut, up_to_bound if cut.warned("bound-reached") else but)

    def assert_alike(self, one: Result, other: Result, but: tuple[str, ...] = ()) -> None:
        self.assert_kept(one, other, but)
        self.assert_kept(other, one, but)


class Laws(Comparison):
    @law
    def test_a_rewrite_changes_no_verdict(self, random: Random) -> None:
        model = any_services(random).model(timing=random.choice(["late=1", "late=1, delay=0"]))
        fault = any_fault(random)
        original = self.check(model, fault)
        for rewrite in random.sample(REWRITES, 3):
            model = rewrite(model)
        self.assertEqual(self.check(model, fault).verdicts, original.verdicts, self.context)

    @law
    def test_a_retry_that_replaces_its_read_changes_no_verdict(self, random: Random) -> None:
        services = Services(random, has_store=True, is_connected=random.random() < 0.3, polls=True)
        model = services.model(timing=random.choice(["late=2, timeouts=3", "late=2, delay=1, tick=1"]))
        fault = random.choice([it for it in FAULTS if "partitions" not in it]).format(1)
        options = f"{fault} --network {random.choice(['unordered', 'fifo'])}"
        # A whole former edition would also have other stores, to which a lost request is never sent again.
        keeps_reads = "import quorate\nquorate._environment.settings.has_former_calls = lambda: True"
        kept = self.check(f"{keeps_reads}\n{model}", options)
        replaced = self.check(model, options)
        self.assert_kept(kept, replaced)
        self.assert_not_hidden(replaced, kept)
        self.assert_alike(replaced, self.check(model, options, "decoupled"))

    @law
    def test_a_timed_violation_is_an_untimed_one(self, random: Random) -> None:
        services = any_services(random)
        fault = any_fault(random)
        timed = self.check(services.model(timing=f"late=1, tick=1, delay={random.randint(0, 1)}"), fault)
        self.assert_kept(timed, self.check(services.model(timing="late=1, timeouts='unlimited'"), fault), BRANCHING)

    @law
    def test_an_unrelated_node_changes_no_verdict(self, random: Random) -> None:
        services = any_services(random)
        fault = any_fault(random)
        alone, beside = (self.check(services.model(has_clock=it), fault) for it in (False, True))
        # A cluster in which some node runs forever has no deadlock.
        self.assert_alike(alone, beside, ("deadlock",))

    @law
    def test_a_bound_adds_no_violation_and_matters_only_if_it_is_reached(self, random: Random) -> None:
        services = any_services(random)
        fault = any_fault(random)
        late = random.randint(0, 1)
        low, high = (self.check(services.model(timing=f"late={it}"), fault) for it in (late, late + 1))
        self.assert_kept(low, high)
        self.assert_not_hidden(high, low)
        self.assertEqual(low.unbounded & high.named("violated", "reachable"), set(), self.context)
        if not low.warned("bound-reached") and not low.unbounded:
            self.assertEqual((low.verdicts, low.states), (high.verdicts, high.states), self.context)

    @law
    def test_more_faults_remove_no_violation(self, random: Random) -> None:
        model = any_services(random).model()
        fault = random.choice([*FAULTS, "--timeouts {}", "--crashes '{{total={},of=[\"client\"]}}'"])
        total = int(random.random() < 0.2)
        self.assert_kept(self.check(model, fault.format(total)), self.check(model, fault.format(total + 1)))

    @law
    def test_a_violation_on_fifo_is_one_on_unordered(self, random: Random) -> None:
        model = any_services(random).model()
        fault = any_fault(random)
        self.assert_kept(self.check(model, f"{fault} --network fifo"), self.check(model, fault), BRANCHING)

    @law
    def test_an_assumption_adds_no_violation_of_safety(self, random: Random) -> None:
        model = any_services(random).model()
        fault = any_fault(random)
        # `lowered` blocks each call of `put(True)`. No answer can then come, so its timeout is free.
        assumption, timeouts = random.choice([("unmarked", ""), ("lowered", "--timeouts unlimited")])
        plain = self.check(model, f"{fault} {timeouts}")
        assumed = self.check(model, f"{fault} --assume {assumption}")
        self.assert_kept(assumed, plain, OF_ENDS)

    @law
    def test_all_searches_agree(self, random: Random) -> None:
        model = Services(random, has_store=False, is_connected=False).model(timing="late=1, timeouts='unlimited'")
        search = random.choice(["commuting", "commuting", "reduced", "auto"])
        # Only a check without a violation lists the lines that never ran.
        options = random.choice(["", "--loss 1", "--property trivial"])
        full, other = (self.check(model, options, it) for it in ("full", search))
        self.assert_alike(full, other)
        # The reduced search also delivers messages twice.
        if search != "reduced" and not other.named("undecided"):
            for word in ("never-ran", "bound-reached"):
                self.assertEqual(full.warned(word), other.warned(word), self.context)

    @law
    def test_the_searches_agree_that_prune_abandoned_calls(self, random: Random) -> None:
        untimed = ["late=1", "late=0, timeouts=2", "late=1, timeouts='unlimited'"]
        timing = random.choice([*untimed, "late=1, delay=1", "late=1, delay=0"])
        # The clock is a second leaf.
        model = any_services(random).model(timing=timing, has_clock=True)
        of_client = ["--crashes '{{total=1,of=[\"client\"]}}'", "--crashes '{{total=1,of=[\"client\"]}}' --loss 1"]
        fault = random.choice(["", "--network fifo", FAULTS[0], *FAULTS[2:], *of_client * 3]).format(1)
        fault += random.choice(["", "", """ --fairness '{deliveries="none"}'"""])
        full = self.check(model, fault)

        # The symmetric search has nothing to merge here but calls, and the decoupled one declines noticed partitions.
        if "fifo" not in fault:
            self.assert_alike(full, self.check(model, fault, "symmetric"))
        if "partitions" not in fault:
            other = self.check(model, fault, "decoupled")
            undecided = [it for it in other.named("undecided") if it.startswith(("always", "step"))]
            self.assert_alike(full, other)
            self.assertEqual(undecided, [], self.context)

    @unittest.skipIf(sys.version_info < (3, 11), "asyncio has no `timeout`")
    @law
    def test_each_outcome_of_asyncio_is_reachable(self, random: Random) -> None:
        services = Services(random, has_store=False, is_connected=False)
        outcomes = {(k, *real.outcome(services, k, random)) for k in range(PROGRAMS) for _ in range(8)}
        seen = "(client.which, client.marks, client.done, server.flag)"
        witnesses = [f"@sometimes\ndef seen_{ix}(): return {seen} == {it}" for ix, it in enumerate(sorted(outcomes))]
        timing = random.choice(["late=2, delay=1, tick=1", "late=2, timeouts='unlimited'"])
        result = self.check(services.model(timing=timing, properties="\n".join(witnesses)), "")
        self.assertEqual(result.named("unreachable"), set(), f"{sorted(outcomes)}{self.context}")


class LawsOfCuts(Comparison):
    """A discarded run never makes a property hold."""

    @law
    def test_halving_the_inferred_tick_changes_no_verdict(self, random: Random) -> None:
        programs = Contention(random, is_timed=True, has_endless_holders=False)
        timing = f"delay={random.choice([0, 0, 2])}, horizon=6"
        inferred = self.check(programs.model(timing), "")
        halved = self.check(programs.model(f"{timing}, tick=1"), "")
        self.assert_alike(halved, inferred, BRANCHING)

    @law
    def test_a_timeout_with_endless_retry_removes_no_violation(self, random: Random) -> None:
        programs = Contention(random, is_timed=False)
        timing = f"late=1, timeouts={random.randint(0, 1)}"
        plain = self.check(programs.model(timing), "")
        # A client that retries is in no deadlock.
        self.assert_not_hidden(plain, self.check(programs.model(timing, retries="while True:"), ""), ("deadlock",))

    @law
    def test_a_bystander_with_many_states_makes_nothing_hold(self, random: Random) -> None:
        programs = Contention(random, is_timed=False, has_endless_holders=False)
        models = (programs.model("timeouts=0", retries="for _ in range(1):", bystander=it) for it in ("", "crowd"))
        # The loops of the other properties would each have hundreds of steps.
        options = " ".join(f"--property {kind}-{k}" for kind in ("sometimes", "possible") for k in range(PROGRAMS))
        alone, beside = (self.check(model, options) for model in models)
        self.assert_alike(alone, beside)

    @law
    def test_a_bystander_with_an_assumption_makes_nothing_hold(self, random: Random) -> None:
        is_timed = random.random() < 0.4
        programs = Contention(random, is_timed=is_timed)
        timing = "delay=0, horizon=6, tick=1" if is_timed else ""
        beside = self.check(programs.model(timing, bystander="sleeper" if is_timed else "bounded"), "--assume few")
        self.assert_not_hidden(self.check(programs.model(timing), ""), beside)

    @law
    def test_a_bystander_with_a_clock_makes_nothing_hold(self, random: Random) -> None:
        programs = Contention(random, is_timed=True)
        alone, beside = (self.check(programs.model("delay=0, horizon=6", bystander=it), "") for it in ("", "clock"))
        self.assert_not_hidden(alone, beside)

    @law
    def test_what_holds_without_a_caveat_holds_with_a_longer_horizon(self, random: Random) -> None:
        programs = Contention(random, is_timed=True)
        short, long = (self.check(programs.model(f"delay=0, horizon={it}"), "") for it in (random.randint(1, 5), 10))
        self.assert_not_hidden(long, short)
