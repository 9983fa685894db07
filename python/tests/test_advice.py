"""Each setting that a report advises is run, and a setting that would be refused is not advised."""

import itertools
import re
import shlex
import subprocess

from support import PYTHON, Case

BEATS = """
    class Leader(Node):
        async def run(self):
            while True:
                await sleep(2)
                for follower in followers:
                    follower.beat()

    class Follower(Node):
        is_odd = False

        def beat(self):
            self.is_odd = not self.is_odd

    leader = Leader.one()
    followers = Follower.many(3)

    @always
    def few():
        assert sum(follower.is_odd for follower in followers) < 4
"""
UNREACHED = """
    class Client(Node):
        async def run(self):
            await sleep(1)
            server.add()

    class Server(Node):
        count = 0

        def add(self):
            self.count += 1
            if self.count > 5:
                self.count = 0

    client = Client.one()
    server = Server.one()

    @always
    def few():
        assert server.count < 9
"""
SELDOM = """
    class Climber(Node):
        height = 0

        async def run(self):
            while await self.is_lucky():
                self.height += 1

        async def is_lucky(self):
            for _ in range(8):
                if await choose(True, False):
                    return False
            return True

    climber = Climber.one()

    @always
    def above_ground():
        assert climber.height >= 0
"""
KINDS_OF_CAVEAT = PYTHON.parent / "core/system/src/system/caveats/kind.rs"
LIMIT = "--max-states 15000"
TIMED = '{mode="timed",tick_ms=%d,delay=1}'


class Advice(Case):
    def advised(self, command: str) -> list[str]:
        """The settings in the report of a check that stalls. Each must say what it does to the runs."""
        printed = self.quorate(f"check {command} {LIMIT}", 3, "are made of")
        lines = [line for line in printed.splitlines() if re.search(r"(may help +|use |with )`", line)]
        for line in lines:
            self.assertRegex(line, "That (adds|leaves out the) runs")
        return [line.split("`")[1] for line in lines]

    def assert_runs(self, arguments: str) -> None:
        process = self.start(f"check {arguments} {LIMIT}", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        printed, _ = process.communicate(timeout=300)
        self.assertIn(process.returncode, [0, 3], printed)

    def followed(self, options: dict[str, str]) -> list[str]:
        """Runs the model with each advised option in the place of the given one, and returns their names."""
        advised = dict(shlex.split(setting) for setting in self.advised(arguments_of(options)))
        for name, value in advised.items():
            self.assertNotEqual(options.get(name), value)
            self.assert_runs(arguments_of({**options, name: value}))
        return list(advised)

    def test_each_advised_option_runs(self) -> None:
        self.model(BEATS)
        self.assertEqual(self.followed({}), ["--network"])
        self.assertEqual(self.followed({"--timing": TIMED % 1000, "--crashes": "1"}), ["--crashes"])
        slow = '{mode="timed",tick_ms=10,delay=150}'
        self.assertEqual(self.followed({"--timing": slow, "--loss": "3"}), ["--timing"])

        duplicating = {"--timing": TIMED % 100, "--pauses": "3", "--network": "duplicating"}
        self.assertIn("--network", self.followed(duplicating))

    def test_a_fifo_network_is_told_that_it_would_lose_its_order(self) -> None:
        self.model(BEATS)
        self.quorate(f"check model.py --network fifo {LIMIT}", 3, "twice or out of order", "impossible on your network")

    def test_connections_get_no_duplicating_network(self) -> None:
        self.model(BEATS + "    connect(leader, followers)\n")
        self.quorate("check model.py --network duplicating", 2, "has connections")
        self.assertEqual(self.followed({}), [])

    def test_a_model_with_a_clock_gets_no_other_tick(self) -> None:
        clock = "    timing(tick=0.1, delay=0.1, horizon=60)\n"
        self.model(BEATS.replace("while True:", "while now() < 50:") + clock)
        self.quorate(f"check model.py --timing '{TIMED % 200}'", 2, "its own tick")
        self.assertNotIn("--timing", self.followed({"--pauses": "1"}))

    def test_a_setting_that_would_not_decide_the_check_is_not_advised(self) -> None:
        counting = BEATS.replace("is_odd = False", "is_odd = False\n        count = 0")
        self.model(counting.replace("def beat(self):", "def beat(self):\n            self.count += 1"))
        self.assertNotIn("may help", self.quorate(f"check model.py {LIMIT}", 3, "in flight, and growing"))

    def test_a_setting_that_would_violate_a_property_is_not_advised(self) -> None:
        members = "is_odd = False\n        greetings = 0\n        def greet(self): self.greetings += 1"
        once = BEATS.replace("is_odd = False", members)
        greeting = once.replace("while True:", "followers[0].greet()\n            while True:")
        self.model(greeting.replace("assert sum(", "assert followers[0].greetings < 2 and sum("))
        self.assertNotIn("may help", self.quorate(f"check model.py {LIMIT}", 3, "in flight, and growing"))

    def test_a_field_that_only_one_schedule_raises_is_named(self) -> None:
        self.model(SELDOM)
        self.quorate("check model.py --max-states 1500", 3, "still growing climber.height up to")

    def test_a_spec_gets_a_key_because_it_takes_no_options(self) -> None:
        self.model(BEATS)
        spec = "protocol = 'model.py'\n[[check]]\nname = 'beats'\n"
        self.write("spec.toml", spec)
        [key] = self.advised("spec.toml")

        self.write("spec.toml", spec + key)
        self.quorate("check spec.toml", 0)

    def faults_to_try(self, arguments: str) -> list[str]:
        printed = self.quorate(f"check {arguments}", 0, "never ran")
        [line] = [line for line in printed.splitlines() if "help: try `" in line]
        return line.split("`")[1::2]

    def test_each_fault_that_is_advised_for_unreached_code_runs(self) -> None:
        connected = UNREACHED + "    connect(client, server)\n"
        timed = {"--timing": TIMED % 1000}
        for model, options in [(UNREACHED, {"--network": "fifo"}), (UNREACHED, timed), (connected, {})]:
            self.model(model)
            for fault in self.faults_to_try(arguments_of(options)):
                self.assert_runs(f"{arguments_of(options)} {fault}")

    def test_a_spec_gets_keys_for_its_unreached_code(self) -> None:
        self.model(UNREACHED)
        spec = "protocol = 'model.py'\n[[check]]\nname = 'adds'\n"
        self.write("spec.toml", spec)

        for key in self.faults_to_try("spec.toml"):
            self.write("spec.toml", spec + key)
            self.assert_runs("spec.toml")

    def test_the_options_in_fixed_hints_are_accepted(self) -> None:
        self.model(UNREACHED)
        self.write("spec.toml", "protocol = 'model.py'\n[[check]]\nname = 'adds'\n")
        options = set(re.findall(r"`(--[a-z]+ [a-z]+)`", KINDS_OF_CAVEAT.read_text()))
        self.assertIn("--search full", options)

        for target, option in itertools.product(["model.py", "spec.toml"], options):
            self.assert_runs(f"{target} {option}")


def arguments_of(options: dict[str, str]) -> str:
    return shlex.join(["model.py", *itertools.chain(*options.items())])
