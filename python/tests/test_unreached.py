"""After a "holds", the report names the code that never ran, and the durations that were ignored."""

import re

from support import Case

MODEL = '''
SKIP, FAST, SPARES = deviation("skip"), param("fast", False), param("spares", 0)
class Server(Node):
    boots, count = durable(0), 0
    def start(self):
        self.boots = min(self.boots + 1, 2)
        self.save()
        if self.boots > 1:
            self.count = 1  # restart
    def put(self, item):
        """A docstring."""
        if SKIP and item: return self._skip()
        if item > 5:
            self._large()  # large
        elif item < 0:
            assert False
        for spare in spares:
            spare.copy()
        if not FAST:
            return None
        self.set_timer(self.hurry)
    def _skip(self): pass
    def _large(self): pass  # helper
    def hurry(self): pass
    def is_small(self): return self.count < 2
    def on_tick(self): pass  # tick
class Spare(Node):
    def copy(self): pass
class Client(Node):
    async def run(self):
        try:
            await server.put(1)
        except KeyError:  # except
            pass
server, clients, spares = Server.one(), Client.many(2), Spare.many(SPARES)
@always
def small():
    if server.count > 7:
        return False
    return server.is_small()
'''


class Unreached(Case):
    def marks(self, options="", code=0):
        """The comments at the first lines of the code that never ran."""
        lines = self.model(MODEL).read_text().splitlines()
        warnings = self.report(f"check model.py {options}", code).get("warnings", [])
        return [lines[it["line"] - 1].rpartition("# ")[2] for it in warnings if it["word"] == "never-ran"]

    def test_every_search_names_the_same_lines_and_none_that_is_switched_off(self):
        for options in ("--threads 1", "--threads 3", "--search reduced", "--workers 2", "-p fast=true -p spares=1"):
            with self.subTest(options):
                self.assertEqual(self.marks(options), ["restart", "large", "helper", "tick", "except"])

    def test_the_warning_names_the_fault_that_the_lines_handle(self):
        self.model(MODEL)
        self.quorate("check model.py --deny never-ran", 3, "never ran [never-ran]", "help: try `--crashes 1`")

    def test_faults_and_time_reach_more(self):
        options = """--crashes '{total=1,of=["server"]}' --timing timed"""
        self.assertEqual(self.marks(options), ["large", "helper", "except"])

    def test_an_unfinished_search_names_nothing(self):
        self.assertEqual(self.marks("--max-depth 1", 3), [])

    def test_a_spec_names_only_what_ran_in_no_check(self):
        self.model(MODEL)
        crash = 'name = "crash"\nfaults = { crashes = { total = 1, of = ["server"] } }'
        self.write("spec.toml", f'protocol = "model.py"\n[[check]]\n{crash}\n[[check]]\nname = "calm"')
        printed = self.quorate("check spec.toml --threads 1 --output junit=junit.xml", 0, "--> model.py:26 ")
        self.assertEqual(printed.count("[never-ran]"), 1)
        self.assertNotIn("self.boots > 1", printed)
        junit = (self.folder / "junit.xml").read_text()
        self.assertEqual([junit.count(f"; model.py:{line} ") for line in (9, 26)], [0, 2])

    def test_a_check_that_switches_code_off_does_not_refute_its_warning(self):
        self.model("""
            CHECKS, SPARES, STRIDE = param("checks", True), param("spares", 1, 0), param("stride", 1)
            class Server(Node):
                count = 0
                async def run(self):
                    self.count += await choose(STRIDE, STRIDE)
                    if CHECKS and self.count > 9:
                        self.count = 0
                    if self.count > 1:
                        self.count = 1
                    if not CHECKS:
                        return
                    if self.count > 8:
                        self.reset()
                def reset(self): self.count = 0
            class Spare(Node):
                def copy(self): pass
            server, spares = Server.one(), Spare.many(SPARES)
            @always
            def small(): return server.count < 2
        """)
        checks = '[[check]]\nname = "on"\n[[check]]\nname = "off"\nparams = { checks = false, spares = 0, stride = 2 }'
        self.write("spec.toml", f'protocol = "model.py"\n{checks}')
        for command in ("check spec.toml --share 1/1 --output json=1.json", "report merge 1.json --load model.py"):
            lines = re.findall(r"--> model.py:(\d+)", self.quorate(command, 0))
            self.assertEqual(lines, ["8", "14", "15", "17"])

    def test_an_untimed_check_names_the_durations_that_it_ignores(self):
        self.model("""
            class Lock(Node):
                is_free = False
                def start(self): self.set_timer(self.expire, ms=(10, 20))
                def expire(self): self.is_free = True
            lock = Lock.one()
        """)
        self.assertNotIn("ignores", self.quorate("check model.py --allow not-tested", 0, "no faults; untimed"))
        self.quorate("check model.py --allow not-tested --verbose", 0, "ignores the 10 to 20 ms of `expire()` in lock")
        timed = """--timing '{mode="timed",tick_ms=10}'"""
        self.assertNotIn("untimed", self.quorate(f"check model.py --allow not-tested {timed}", 0))
