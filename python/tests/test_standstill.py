"""What a counterexample says about the steps that do not happen, and about what a fault has hit."""

from support import Case

WORKER = """
from quorate import Node, action, no_deadlock

class Worker(Node):
    jobs = 2

    @action(when=lambda self: self.jobs > 0, OPTION)
    def work(self):
        self.jobs -= 1

worker = Worker.one()

@no_deadlock
def drained():
    return worker.jobs == 0
"""

READER = """
from quorate import Node, always, stores, wait_for

class Client(Node):
    saw = "held"

    async def run(self):
        try:
            self.saw = await wait_for(redis.get("lock"), 5)
        except TimeoutError:
            self.saw = "nothing"

redis = stores.Redis.one(data={"lock": "held"})
client = Client.one()

@always
def still_locked():
    assert client.saw != "nothing"
"""

TWO_KEYS = """
from quorate import Node, always, stores, timing
timing(delay=0)

class Client(Node):
    saw = "held"

    async def run(self):
        try:
            self.saw = await redis.get("lock")
        except ConnectionError:
            pass

redis = stores.Redis.one(data={"hint": 1, "lock": "held"}, ttl={"hint": 1000, "lock": 1000}, durability="always")
client = Client.one()

@always
def still_locked():
    assert client.saw == "held"
"""

POLLER = """
from quorate import Node, choose, eventually, no_deadlock, sleep, stores

class Poller(Node):
    n = 0
    is_done = False

    async def run(self):
        LOOP
        self.is_done = True

class Taker(Node):
    async def run(self):
        await redis.blpop("jobs")

redis = stores.Redis.one(socket_timeout=None)
poller, taker = Poller.one(), Taker.one()

@KIND
def ends():
    return poller.is_done
"""


class Standstill(Case):
    def test_an_action_that_has_used_up_its_times_is_named(self) -> None:
        self.write("worker.py", WORKER.replace("OPTION", "times=1"))
        self.quorate("check worker.py", 1, "worker: work could run, but has used up its `times`")

    def test_an_unfair_action_is_named(self) -> None:
        self.write("worker.py", WORKER.replace("OPTION", "fair=False"))
        self.quorate("check worker.py", 1, "work(), which need not happen")

    def test_a_restart_names_each_key_that_it_has_lost(self) -> None:
        self.write("reader.py", TWO_KEYS)
        self.quorate("check reader.py --crashes 1,redis", 1, "removes hint = 1, lock = held")

    def test_a_running_loop_with_one_await_does_not_wait(self) -> None:
        for loop in 'while not await redis.get("ready"): pass', "while not self.is_done: await sleep(1)":
            for kind in "eventually", "no_deadlock":
                with self.subTest(loop=loop, kind=kind):
                    self.write("poller.py", POLLER.replace("LOOP", loop).replace("KIND", kind))
                    printed = self.quorate("check poller.py", 1, "waiting taker (for redis)")
                    self.assertNotRegex(printed, "waiting +poller")

    def test_nor_does_a_loop_of_choices(self) -> None:
        loop = "while True: self.n = await choose(0, 1)"
        self.write("poller.py", POLLER.replace("LOOP", loop).replace("KIND", "eventually"))
        self.assertNotRegex(self.quorate("check poller.py", 1, "waiting taker (for redis)"), "waiting +poller")

    def test_an_early_timeout_names_its_call(self) -> None:
        self.write("reader.py", READER)
        self.quorate("check reader.py", 1, "at `self.saw = await wait_for(")

    def test_an_action_that_a_parameter_switches_off_is_no_warning(self) -> None:
        off = "    @action(when=lambda self: RESETS)\n    def reset(self):\n        self.jobs = 0\n\nworker ="
        model = WORKER.replace("OPTION", "times=2").replace("worker =", off)
        declared = 'no_deadlock, param\nRESETS = param("resets", False)\n'
        self.write("worker.py", model.replace("no_deadlock\n", declared, 1))
        self.quorate("check worker.py --deny warnings", 0, "1 property holds")
