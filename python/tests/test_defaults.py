"""The law of defaults: what holds by default also holds under the widest value of each setting that quorate chose."""

import json
import subprocess
import unittest
from random import Random

from effort import case_count, seeds
from laws import defaults
from laws.explorer import Explorer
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

    def test_a_crash_comes_before_a_late_save_in_the_first_start(self):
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
            self.quorate(f"check model.py --crashes {crashes}", 1, "issuer CRASHES before the end of its start")
        for crashes in ["1,client", "1,issuer,within_steps=never"]:
            self.quorate(f"check model.py --crashes {crashes}", 0)

        self.quorate("check model.py --crashes 1,issuer --trace-dir traces", 1)
        (trace,) = (self.folder / "traces").glob("*.json")
        self.quorate(f"replay {trace} --load model.py", 0, "confirmed", "once")

    def test_walks_have_that_crash(self):
        self.transfer("self.first = 0; self.save(); self.second = 1; self.save()")
        self.quorate("simulate model.py --seed 1", 1, "before the end of this step")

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


class LostMessages(Case):
    def dual_write(self, head=""):
        self.model(f"""
            {head}
            class Service(Node):
                placed = durable(False)
                def place(self):
                    self.placed = True
                    self.save()
                    send(broker.publish())
            class Broker(Node):
                published = durable(False)
                def publish(self):
                    self.published = True
                    self.save()
            class Customer(Node):
                def start(self):
                    send(service.place())
            service, broker, customer = Service.one(), Broker.one(), Customer.one()
            @no_deadlock
            def published():
                return broker.published or not service.placed
        """)

    def test_a_check_can_state_each_half_of_reliable_links(self):
        self.dual_write()
        self.quorate("check model.py --crashes 1,service", 1, "before the end of this step")
        self.quorate("check model.py --crashes 1,service,within_steps=late-saves", 0, "only before a late save")
        self.quorate("check model.py --crashes 1,broker", 1, "LOST")
        self.quorate("check model.py --crashes 1,broker,in_flight=kept", 0, "messages wait for crashed nodes")

    def test_a_result_names_reliable_links_and_a_check_can_lift_them(self):
        self.dual_write('network("unordered", reliable_links=True)')
        self.quorate("check model.py --crashes 1", 0, "no crash loses a message")
        for lifted in ["in_flight=either", "within_steps=messages"]:
            self.quorate(f"check model.py --crashes 1,{lifted}", 1)

    def test_walks_lose_them(self):
        self.dual_write()
        for role in ["service", "broker"]:
            self.quorate(f"simulate model.py --crashes 1,{role} --seed 1", 1, "published is violated")

    def test_the_explorer_offers_the_crash_between_the_save_and_the_send(self):
        self.dual_write('faults(crashes={"total": 1, "of": ["service"]})')
        explorer = Explorer(self, "model.py")
        start = explorer.start()
        steps = explorer.get("options", code=start)["possible"]
        (within,) = (it for it in steps if "during deliver" in it["text"])

        status = explorer.search(explorer.get("run", code=start, at=0, take=within["index"])["code"], 1)
        self.assertEqual(status["headline"]["tone"], "bad", status)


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
