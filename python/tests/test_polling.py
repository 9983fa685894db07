"""Loops that poll, renew or retry."""

import json
import subprocess
from random import Random

from effort import case_count, long, seeds
from laws.polling import KINDS, RESOURCES, Polling
from support import Case

FAULTS = "--crashes 1 --loss 1"
TWO_LOCKS = """
    from quorate import stores
    ORDERED = param("ordered", False)
    class Worker(Node):
        done = False
        async def run(self):
            names = ["a", "b"] if self.me.index == 0 or ORDERED else ["b", "a"]
            for name in names:
                while not await redis.set(name, 1, nx=True):
                    await sleep(1)
            await redis.delete(*names)
            self.done = True
    redis, workers = stores.Redis.one(socket_timeout=None), Worker.many(2)
    @no_deadlock
    def all_finish(): return all(worker.done for worker in workers)
"""
RETRY = """
    from contextlib import suppress
    ADDS, LIMIT = param("adds", False), param("limit", 1, 1, 9)
    class Server(Node):
        value = durable(0)
        def write(self):
            self.value = min(self.value + 1, 9) if ADDS else 1
            self.save()
    class Writer(Node):
        done = False
        async def run(self):
            while not self.done:
                with suppress(TimeoutError):
                    await wait_for(server.write(), 5)
                    self.done = True
    server, writer = Server.one(), Writer.one()
    @always
    def few(): assert server.value <= LIMIT
    @eventually
    def answered(): return writer.done
    @no_deadlock
    def ends(): return writer.done
"""
RESTARTED = """
    class Worker(Node):
        done = False
        def go(self): self.set_timer(self.work)
        def work(self): self.done = True
    class Boss(Node):
        is_odd = False
        def start(self): self.beat()
        def beat(self):
            worker.go()
            if BEATS:
                self.is_odd = not self.is_odd
                self.set_timer(self.beat)
    BEATS = param("beats", False)
    worker, boss = Worker.one(), Boss.one()
    @eventually
    def finishes(): return worker.done
"""


class Polls(Case):
    def test_two_workers_that_poll_for_each_others_lock_are_deadlocked(self) -> None:
        self.model(TWO_LOCKS)
        for search in ("auto", "commuting"):
            self.quorate(f"check model.py --search {search}", 1, "all-finish is violated", "no step makes progress")
        self.quorate("check model.py --search reduced", 3, "cannot decide it")
        self.quorate("check model.py -p ordered=true", 0)

    def test_a_run_continues_to_the_line_at_which_its_task_waits(self) -> None:
        self.model(TWO_LOCKS.replace("names = [", 'await redis.get("a"); await redis.blpop("jobs"); names = ['))
        self.quorate("check model.py", 1, "no step is possible", "waiting worker0")

    def test_a_loop_is_a_deadlock_with_any_timing_unless_something_ends_it(self) -> None:
        """So an untimed verdict covers the timed runs, as long as no timer races with another."""
        for seed in seeds(case_count(3, 2 * len(RESOURCES))):
            programs = Polling(Random(seed), RESOURCES[seed % len(RESOURCES)])
            stuck = [k for k, is_stuck in enumerate(programs.is_stuck) if is_stuck]

            for timing in ("timeouts=0", "delay=0, tick=1"):
                with self.subTest(seed=seed, timing=timing):
                    source = self.model(programs.model(timing)).read_text()
                    verdicts = self.verdicts("check model.py --search full", 1)

                    violated = {name for name, verdict in verdicts.items() if verdict == "violated"}
                    self.assertEqual(violated, {f"{kind}-{k}" for kind in KINDS for k in stuck}, source)
                    self.assertNotIn("undecided", verdicts.values(), source)

    @long
    def test_no_reduction_proves_that_such_a_loop_ends(self) -> None:
        for seed in seeds(case_count(0, len(RESOURCES))):
            programs = Polling(Random(seed), RESOURCES[seed % len(RESOURCES)])
            self.model(programs.model("timeouts='unlimited'"))
            stuck = [f"deadlock-{k}" for k, is_stuck in enumerate(programs.is_stuck) if is_stuck]

            for search in ("reduced", "commuting", "decoupled", "resend"):
                with self.subTest(seed=seed, search=search):
                    options = f"--search {search} --property {','.join(stuck)}"
                    command = f"check model.py {options} --keep-going --output json"
                    printed, _ = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()

                    # A search that does not apply has no verdicts.
                    properties = json.loads(printed)["checks"][0].get("properties", [])
                    self.assertEqual([it for it in properties if it["name"] in stuck and it["verdict"] == "holds"], [])


class Retries(Case):
    def test_a_write_that_changes_nothing_more_needs_no_bound(self) -> None:
        self.model(RETRY)
        for search in ("auto", "resend"):
            printed = self.quorate(f"check model.py {FAULTS} --search {search}", 0, "3 properties hold")
            self.assertNotIn("bound", printed)

    def test_the_loop_may_read_first_and_sleep_between_its_attempts(self) -> None:
        reading = RETRY.replace("await wait_for(", "await sleep(1); await wait_for(server.read(), 5); await wait_for(")
        self.model(reading.replace("def write(", "def read(self): return self.value\n        def write("))
        self.assertNotIn("bound", self.quorate("check model.py --crashes 1", 0, "3 properties hold"))

    def test_a_write_that_adds_happens_twice(self) -> None:
        self.model(RETRY)
        self.quorate(f"check model.py -p adds=true {FAULTS}", 1, "few is violated")

    def test_a_violation_beyond_the_bound_is_not_proved_away(self) -> None:
        self.model(RETRY)
        command = "check model.py -p adds=true -p limit=8 --crashes 1"
        self.assertNotIn("last attempt", self.quorate(f"{command} --allow bound-reached", 0, "up to a bound"))
        self.quorate(f"{command} --max-states 5000", 3, "[bound-reached]", "The model sets no such bound")

    def test_a_client_that_always_gives_up_too_early_is_never_answered(self) -> None:
        self.model(RETRY)
        options = "--timeouts unlimited --property answered --fairness strong"
        self.quorate(f"check model.py {options}", 1, "answered is violated")


class RestartedTimers(Case):
    def test_a_run_names_the_timer_and_the_message_that_restarts_it(self) -> None:
        self.model(RESTARTED)
        line = "worker: the timer work() never fires, because go() from boss restarts it"
        for options in ("--network duplicating", "--network duplicating --verbose", "-p beats=true --network fifo"):
            self.quorate(f"check model.py {options}", 1, line)

    def test_a_timer_that_fires_in_the_loop_is_not_named(self) -> None:
        self.model(RESTARTED.replace("self.done = True", "self.done = False"))
        # Under strong fairness the timer must fire.
        options = "-p beats=true --network duplicating --fairness strong"
        self.assertNotIn("never fires", self.quorate(f"check model.py {options}", 1))
