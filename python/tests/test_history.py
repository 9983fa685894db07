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
