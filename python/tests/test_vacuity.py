"""A property that no real run puts to the test is not tested, whichever search decides it."""

from support import Case

GREETING = """
from quorate import Node, leads_to

class Client(Node):
    done = failed = False
    def start(self):
        server.hello()
        server.data()
    def ok(self):
        self.done = True
    def error(self):
        self.failed = True

class Server(Node):
    opened = False
    def hello(self):
        self.opened = True
    def data(self):
        if self.opened:
            client.ok()
        else:
            client.error()
            self.set_timer(self.data)

client = Client.one()
server = Server.one()

@leads_to(when=lambda: client.failed)
def recovers():
    return client.done
"""

LOCK = """
class Lock(Node):
    def acquire(self): self.sender.granted()
class Worker(Node):
    works = False
    def start(self): {start}
    def granted(self): self.works = self.me.index == 0
lock, workers = Lock.one(), Worker.many(2)
@always
def one_at_a_time(): assert sum(it.works for it in workers) <= 1
"""


class Vacuity(Case):
    def test_a_model_without_a_step_is_not_tested(self) -> None:
        self.model(LOCK.format(start="pass"))
        for command in ("check", "check --search reduced", "check --crashes 1", "check --partitions 1", "simulate"):
            with self.subTest(command):
                self.quorate(f"{command} model.py", 3, "one-at-a-time is not tested: the model takes no step")

        self.model(LOCK.format(start="lock.acquire()"))
        self.quorate("check model.py", 0)

    def test_a_restart_from_a_disk_tests_a_model(self) -> None:
        self.model("""
            class Server(Node):
                epoch = durable(0)
                def start(self):
                    self.epoch = max(self.epoch, 1)
                    self.save()
            server = Server.one()
            @always
            def small(): assert server.epoch <= 1
        """)
        self.quorate("check model.py", 3, "the model takes no step")
        self.quorate("check model.py --crashes 1", 0)

    def test_an_operation_that_never_returns_is_not_tested(self) -> None:
        model = self.copy("examples/register.py")
        model.write_text(model.read_text().replace("calls.returned(await", "str(await"))
        for search in ("full", "reduced"):
            with self.subTest(search):
                check = f"check register.py --property linearizable --search {search}"
                self.quorate(check, 3, "not tested: `Read` is invoked, and returns in no run")

    def test_a_trigger_that_needs_an_impossible_order_does_not_test_its_property(self):
        self.write("greeting.py", GREETING)
        self.quorate("check greeting.py --search full --network fifo", 3, "not tested")
        self.quorate("check greeting.py --search reduced --network fifo", 3, "undecided")
        self.quorate("check greeting.py --search reduced --network unordered", 0, "holds")

    def test_calls_that_never_return_are_not_tested_in_any_search(self):
        model = self.copy("examples/register.py")
        model.write_text(model.read_text().replace("calls.returned(", "str("))
        for search in ("full", "reduced"):
            with self.subTest(search):
                check = f"check register.py --property linearizable --search {search}"
                self.quorate(check, 3, "not tested: no recorded call returns")
