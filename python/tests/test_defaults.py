"""The law of defaults: what holds by default also holds under the widest value of each setting that quorate chose."""

import json
import subprocess
import unittest
from random import Random

from effort import case_count, seeds
from laws import defaults
from support import Case


class Law(Case):
    def decided(self, options):
        command = f"check model.py --keep-going --threads 1 --output json {options}"
        process = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        printed, errors = process.communicate()
        self.assertIn(process.returncode, (0, 1, 3), errors)
        return {it["name"]: it["verdict"] for it in json.loads(printed)["checks"][0]["properties"]}

    def assert_law(self, draw, quick_count):
        checked = []
        for seed in seeds(case_count(quick_count, 10 * quick_count)):
            drawn = draw(Random(seed), seed % 2 == 1)
            # Some generators have only a dozen models, and the same checks would give the same verdicts again.
            if drawn in checked:
                continue
            checked.append(drawn)

            self.write("model.py", drawn.text)
            usual = self.decided(drawn.options)

            for options in drawn.widest:
                with self.subTest(seed=seed, options=options):
                    wide = self.decided(f"--search full {options}")
                    violated = [name for name, verdict in wide.items() if verdict == "violated"]
                    self.assertTrue(violated, drawn.text)
                    self.assertEqual([name for name in violated if usual[name] == "holds"], [], drawn.text)

    def test_crashes_within_steps(self):
        self.assert_law(defaults.crashing, 4)

    def test_ignored_messages(self):
        self.assert_law(defaults.quiet, 4)

    def test_abandoned_calls(self):
        self.assert_law(defaults.retrying, 2)

    def test_ticks(self):
        self.assert_law(defaults.clocked, 2)


class Crashes(Case):
    def transfer(self, body):
        self.model(f"""
            class Bank(Node):
                first, second = durable(1), durable(0)
                def move(self):
                    {body}
            class Client(Node):
                def start(self):
                    send(bank.move())
            bank, clients = Bank.one(), Client.many(2)
            faults(crashes={{"total": 1, "of": bank}})
            @always
            def total():
                assert saved(bank).first + saved(bank).second == 1
        """)

    def test_a_crash_comes_between_two_saves_in_every_search(self):
        self.transfer("self.first = 0; self.save(); self.second = 1; self.save()")
        for options in ["", "--search full", "--search reduced", "--network fifo"]:
            self.quorate(f"check model.py {options}", 1, "before the end of this step")

    def test_a_search_that_lacks_that_crash_proves_nothing(self):
        self.transfer("self.first = 0; self.save(); self.second = 1; self.save()")
        self.quorate("check model.py --search commuting", 3, "were not searched", "--search full")

    def test_no_depth_is_called_clear_without_that_crash(self):
        self.transfer("self.first = 0; self.save(); self.second = 1; self.save(); self.first = 1 - self.second")
        self.assertNotIn("in the first", self.quorate("check model.py --property handlers-behave --max-depth 2", 3))

    def test_a_late_save_in_the_first_start_proves_nothing(self):
        self.model("""
            class Issuer(Node):
                has_issued = durable(False)
                def start(self):
                    if not self.has_issued:
                        send(client.take())
                        self.has_issued = True
                        self.save()
            class Client(Node):
                count = 0
                def take(self):
                    self.count += 1
            issuer, client = Issuer.one(), Client.one()
            @always
            def once():
                assert client.count <= 1
        """)
        for crashes in ["1,issuer", "1,issuer,within_steps=saves"]:
            self.quorate(f"check model.py --crashes {crashes}", 3, "the start of issuer saves after a send")
        for crashes in ["1,client", "1,issuer,within_steps=never"]:
            self.quorate(f"check model.py --crashes {crashes}", 0)

    def test_its_trace_replays(self):
        self.transfer("self.first = 0; self.save(); self.second = 1; self.save()")
        self.quorate("check model.py --trace-dir traces", 1)
        (trace,) = (self.folder / "traces").glob("*.json")
        self.quorate(f"replay {trace} --load model.py", 0, "confirmed", "total")

    def test_a_resumed_check_has_that_crash(self):
        self.transfer("self.first = 0; self.save(); self.second = 1; self.save()")
        self.quorate("check model.py --crashes 1,bank,within_steps=never --max-depth 2 --checkpoint saved", 3)
        self.quorate("check model.py --resume saved", 1, "before the end of this step")

    def test_a_check_can_state_that_steps_are_atomic(self):
        self.transfer("self.first = 0; self.save(); self.second = 1; self.save()")
        self.quorate("check model.py --crashes 1,bank,within_steps=never", 0, "only between steps")

    def test_one_save_is_atomic(self):
        self.transfer("self.first, self.second = 0, 1; self.save()")
        self.quorate("check model.py --network fifo", 0)


class IgnoredMessages(Case):
    def test_an_ignored_message_does_not_block_an_assumption_forever(self):
        self.model("""
            class Watcher(Node):
                suspects = False
                def start(self):
                    self.set_timer(self.suspect)
                    send(watcher.hello())
                def hello(self):
                    pass
                def suspect(self):
                    self.suspects = True
            watcher = Watcher.one()
            @assumption
            def patient():
                return not (watcher.suspects and in_flight())
            @always
            def trusts():
                assert not watcher.suspects
        """)
        self.quorate("check model.py --assume patient", 1, "trusts is violated")
        self.assertEqual(self.verdicts("check model.py --assume patient --no-op wait", 3)["trusts"], "holds")


if __name__ == "__main__":
    unittest.main()
