"""Histories: crashes between their facts and saves, their own errors, and the answers of calls."""

from support import Case

WITHIN_SAVES = """--crashes '{total=1,within_steps="saves"}'"""

STORE = """
class Acks(History):
    count = 0
    def acknowledged(self): self.count = 1
acks = Acks()
class Store(Node):
    value = durable(0)
    def start(self): self.set_timer(self.write)
    def write(self):
        self.value = 1
        {body}
class Peer(Node):
    def ping(self): pass
store, peer = Store.one(), Peer.one()
@always
def acknowledged_is_saved(): assert saved(store).value >= acks.count
"""

ANSWERS = """
import enum, typing
class Pair(typing.NamedTuple):
    a: int
    b: int
class Level(enum.IntEnum):
    LOW = 1
class Box(Sequential):
    def read(self): return {expected}
calls = linearizable(Box)
class Client(Node):
    def start(self): self.set_timer(self.go)
    def go(self):
        calls.invoke(Box.read)
        calls.returned({given})
Client.one()
"""

OVERLAPPING = """
class Register(Sequential):
    value = 0
    def read(self): return self.value
    def write(self, value): self.value = value
calls = linearizable(Register)
class Server(Node):
    value = 0
    def put(self, value): self.value = value
    def get(self): return self.value
    def stale(self): return 0
class Client(Node):
    async def _write(self):
        calls.invoke(Register.write, 1)
        await server.put(1)
        calls.returned()
    async def _read(self, is_stale=False):
        calls.invoke(Register.read)
        calls.returned(await (server.stale() if is_stale else server.get()))
    async def _begin(self):
        calls.invoke(Register.read)
        await sleep()
    async def run(self):
        {body}
server, clients = Server.one(), Client.many({count}, symmetric=True)
"""


class OverlappingCalls(Case):
    def check(self, body: str, code: int, *texts: str, count: int = 1, options: str = "") -> None:
        with self.subTest(body=body, options=options):
            self.model(OVERLAPPING.format(body=body, count=count))
            self.quorate(f"check model.py {options}", code, *texts)

    def test_each_task_gets_its_own_answer(self) -> None:
        self.check("await gather(self._write(), self._read(), self._read())", 0)
        self.check("job = spawn(self._write()); await self._read(); await job; await self._read()", 0)
        for options in ("--search full", "--search reduced", "--reduce symmetry"):
            self.check("await gather(self._write(), self._read())", 0, count=2, options=options)

    def test_a_call_that_is_overtaken_precedes_those_after_its_return(self) -> None:
        # The write returns only after the first read has begun.
        body = "calls.invoke(Register.write, 1); job = spawn(self._read()); await server.put(1); await job"
        self.check(f"{body}; calls.returned(); await self._read()", 0)
        self.check(f"{body}; calls.returned(); await self._read(True)", 1, "write(value=1) -> ", "read() -> 0")

    def test_a_call_that_is_overtaken_is_judged_itself(self) -> None:
        body = "await self._write(); calls.invoke(Register.read); await spawn(self._read()); calls.returned(ANSWER)"
        self.check(body.replace("ANSWER", "1"), 0)
        self.check(body.replace("ANSWER", "0"), 1, "linearizable is violated")

    def test_an_answer_that_may_belong_to_two_calls_is_refused(self) -> None:
        self.check("calls.invoke(Register.write, 1); calls.invoke(Register.read)", 2, "cannot tell which one returns")
        self.check("await spawn(self._begin()); calls.returned(0)", 0)


class Histories(Case):
    def test_a_crash_within_a_step_keeps_the_facts_before_the_unfinished_save(self):
        for body, code in (
            ("acks.acknowledged(); self.save()", 1),
            ("peer.ping(); acks.acknowledged(); self.save()", 1),
            ("self.save(); acks.acknowledged()", 0),
            ("peer.ping(); self.save(); acks.acknowledged(); peer.ping()", 0),
        ):
            with self.subTest(body):
                self.model(STORE.format(body=body))
                self.quorate(f"check model.py {WITHIN_SAVES} --output json=report.json", code)
                if code:
                    self.quorate("replay report.json --load model.py", 0, "confirmed")

    def test_an_error_in_a_history_that_no_property_reads_is_reported(self):
        self.model("""
            class Decisions(History):
                node = None
                def decided(self, node):
                    assert self.node is None, f"{self.node} has decided already"
                    self.node = node
            decisions = Decisions()
            class Voter(Node):
                def start(self): self.set_timer(self.decide)
                def decide(self): decisions.decided(self.me)
            voters = Voter.many(2, symmetric=True)
            @always
            def up(): assert all(voter.up for voter in voters)
        """)
        for options in ("", "--search reduced", "--search walks", "--reduce symmetry"):
            with self.subTest(options):
                self.quorate(f"check model.py {options} --max-states 10000", 1, "has decided already (model.py:5")

    def test_answers_are_compared_as_in_python(self):
        for expected, given, code in (
            ("{1}", "frozenset([1])", 0),
            ("{'a': [Pair(1, 0), Level.LOW]}", "{'a': [(True, False), 1]}", 0),
            ("[1]", "(1,)", 1),
            ("{1}", "frozenset([2])", 1),
        ):
            with self.subTest(given):
                self.model(ANSWERS.format(expected=expected, given=given))
                self.quorate("check model.py", code)

    def test_a_return_without_a_call_is_refused(self):
        self.model(ANSWERS.format(expected=0, given="calls.returned(0) or 5"))
        for search in ("auto", "full", "walks"):
            with self.subTest(search):
                self.quorate(f"check model.py --search {search}", 2, "returns an answer while it has no open call")
        self.model(ANSWERS.format(expected=0, given=0))
        self.quorate("check model.py", 0)
