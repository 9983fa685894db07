"""The answers of a quorum come in any order, and `gather` raises the exception that comes first."""

import textwrap

from support import Case

#: Each voter answers with its index.
VOTERS = """
{top}
class Voter(Node):
    def vote(self): return self.me.index
class Chair(Node):
    result = job = None
    is_open = False
    def open(self): self.is_open = True
    def peek(self): self.result = self.job.result()[0]
    async def run(self):
        asking = quorum([voter.vote() for voter in voters], {need})
{body}
voters, chair = Voter.many({need}), Chair.one()
@always
def expected(): assert {claim}, chair.result
"""


class Quorums(Case):
    def voters(self, body: str, claim: str, need: int = 2, top: str = "") -> None:
        self.model(VOTERS.format(body=textwrap.indent(body, " " * 8), claim=claim, need=need, top=top))

    def test_code_that_depends_on_the_order_gets_each_order(self) -> None:
        for body in (
            "self.result = (await asking)[0]",
            "for vote in await asking: self.result = vote",
            "self.result = max(await asking, key=lambda vote: vote // 2)",
            "votes = await asking\nawait sleep()\nself.result, _ = votes",
            "votes = await wait_for(asking, None)\nawait choose(1, 2)\nself.result = votes.pop()",
            "votes = await asking\nchair.open()\nawait until(lambda: self.is_open)\nself.result = votes[1]",
        ):
            for value in (0, 1):
                with self.subTest(body=body, value=value):
                    self.voters(body, f"chair.result != {value}")
                    self.quorate("check model.py", 1, "expected is violated", "gets the answers in the order")

    def test_it_is_so_in_timed_mode_and_on_each_network(self) -> None:
        for top in ("timing(delay=1)", 'network("fifo")', 'network("duplicating")'):
            with self.subTest(top):
                self.voters("self.result = await asking", "chair.result != [1, 2, 0]", 3, top)
                self.quorate("check model.py --output json=run.json", 1, "expected is violated")
                self.quorate("replay run.json --load model.py", 0, "confirmed")

    def test_an_order_is_chosen_once(self) -> None:
        body = "votes = await asking\nfirst = votes[0]\nawait sleep()\nself.result = first == votes[0]"
        self.voters(body, "chair.result is not False", 3)
        self.quorate("check model.py", 0)

    def test_a_failure_in_one_order_is_found(self) -> None:
        self.voters("assert (await asking)[0] == 0", "chair.up")
        self.quorate("check model.py", 1, "handlers-behave is violated", "in the order [1, 0]")

    def test_code_that_ignores_the_order_has_no_further_states(self) -> None:
        counts = set()
        for value in ("votes and 2", "max(votes)", "len(votes)", "any(votes)", "sorted(votes)[0]", "sum(set(votes))"):
            self.voters(f"votes = await asking\nawait sleep()\nself.result = {value}", "chair.result != 9", 3)
            counts.add(self.report("check model.py --search full")["statistics"]["distinct"])
        # Each of three calls is a request, an answer or over. One more state follows the sleep.
        self.assertEqual(counts, {3**3 + 1})

    def test_a_handler_that_depends_on_the_order_is_refused(self) -> None:
        self.voters("self.job = spawn(asking)\nawait self.job\nchair.peek()", "chair.result != 9")
        self.quorate("check model.py", 2, "the order of the answers of a `quorum`")


class Gathering(Case):
    def test_the_earliest_exception_is_raised_although_both_have_failed(self) -> None:
        self.model("""
            class Client(Node):
                failed, seen = (), None
                async def fail(self, name):
                    self.failed += (name,)
                    raise OSError(name)
                async def run(self):
                    try: await gather(self.fail("a"), self.fail("b"))
                    except OSError as error: self.seen = error.args[0], self.failed
            client = Client.one()
            @always
            def earliest(): assert client.seen is None or client.seen[0] == client.seen[1][0]
            @sometimes
            def overtaken(): return client.seen == ("b", ("b", "a"))
        """)
        self.quorate("check model.py", 0)
