"""Properties over many clients. A diagram has the results of plain calls, and the verdicts are the full search's."""

import itertools
import json
import random
import subprocess
import sys
import textwrap

from effort import case_count, seeds
from support import PYTHON, Case, long

ROUNDS = case_count(1, 2)
UNKNOWN = 2

HEAD = """
from contextlib import suppress
from itertools import combinations
class Server(Node):
    count, owner = 0, None
    def take(self):
        self.count += 1
        self.owner = self.owner or self.sender
        self.sender.got(min(self.count, 2))
class Client(Node):
    n = 0
    def start(self): server.take()
    def got(self, n): self.n = n
    def is_at(self, n): return self.n == n
server, clients = Server.one(), Client.many(param("clients", 4, high=20))
def those(test): return [c for c in clients if test(c)]
def demand(test):
    for c in clients:
        assert test(c), f"{c}"
"""
TESTS = ["c.n == K", "c.n > K", "c.n", "c.up", "c.is_at(K)", "c.n <= server.count", "(c.n != 1 or server.owner == c)"]
ODD_TESTS = ["2 // (c.n - K) > 0", "(c.index == 2 and c.n == K)", "c.n == clients[1].n", "next(iter({c.n, K})) == 1"]
SPLIT = [
    "assert sum(TEST for c in clients) <= LIMIT",
    "return sum(c.n for c in clients if TEST) != LIMIT + server.count",
    "return all(TEST for c in clients) or any([TEST for c in clients])",
    "return sum(TEST for c in clients) + sum(not TEST for c in clients) >= LIMIT",
    "return not any(map(lambda c: TEST, clients))",
    "some = [c for c in clients if TEST]\nassert len(some) <= LIMIT, f'{some} are too many'",
    "values = [c.n for c in clients]\nreturn values.count(K) <= LIMIT",
    "return len({c.n for c in clients if TEST}) <= K",
    "return max((c.n for c in clients if TEST), default=0) >= min(c.n for c in clients)",
    "return all(c.n != 1 or d.n != 1 for c in clients for d in clients if c != d)",
    "for c, d in combinations(clients, 2):\n    assert c.n != K or d.n != K",
    "demand(lambda c: TEST)",
    "total = 0\nfor c in clients:\n    if TEST:\n        total += 1\nreturn total <= LIMIT",
    "for c in clients:\n    if not TEST:\n        return False\nreturn True",
    "for n in (1, 2):\n    assert sum(c.n == n for c in clients) <= n * LIMIT",
]
"""Each has a small diagram."""
OTHERS = [
    "some = those(lambda c: TEST)\nreturn not some or some[0] == server.owner",
    "some = [c for c in clients if TEST]\nassert len(some) <= LIMIT, some[2].n",
    "some = [c.n for c in clients if TEST]\nreturn len(some) < 2 or some[0] <= some[1]",
    "seen = []\nfor c in clients:\n    if TEST:\n        seen.append(c)\nreturn len(seen) <= LIMIT",
    "seen = set()\nreturn sum(c.n in seen or bool(seen.add(c.n)) for c in clients) <= LIMIT",
    "rest = iter(range(9))\nreturn sum(next(rest) for c in clients if TEST) <= LIMIT",
    "rest = iter(clients)\nreturn not (any(TEST for c in rest) and any(TEST for c in rest))",
    "last = 0\nreturn all(last <= (last := c.n) for c in clients)",
    "for c in clients:\n    if TEST:\n        break\nreturn c.n != K",
    "n = 0\nfor c in clients:\n    if TEST:\n        break\n    n += 1\nreturn n != K",
    "n = 0\nfull = lambda: n > K\nfor c in clients:\n    n += c.n\n    assert not full()",
    "try:\n    demand(lambda c: TEST)\nexcept AssertionError as error:\n    return '1' in str(error)\nreturn True",
    "with suppress(ZeroDivisionError):\n    return sum(2 // c.n for c in clients) < LIMIT\nreturn False",
    "boxes = [[c.n] for c in clients]\nboxes[0].append(1)\nreturn sum(map(sum, boxes)) <= LIMIT",
    "return max(c.n == 1 or c.n - 1 for c in clients) is True",
    "return sum(c.n / 10 for c in clients) != 0.3",
    "n = 0\ntry:\n    for c in clients:\n        n += 1\n        if TEST:\n            return True\n    return True\n"
    "finally:\n    assert n != 2",
]
"""Their items depend on each other, or on their order."""
KINDS = ["always", "always_step", "no_deadlock", "eventually", "eventually_always", "always_possible", "leads_to"]


def filled(draw, text, tests):
    for word, options in (("TEST", tests), ("LIMIT", "012357"), ("K", "012")):
        while word in text:
            text = text.replace(word, draw.choice(options), 1)
    return text


def model(draw, bodies, tests, kinds=KINDS):
    """The properties are p0, p1 and so on."""
    parts = [HEAD]
    for number, body in enumerate(bodies):
        kind = draw.choice(kinds)
        own = [*tests, *["c.n >= before(c).n", "c.n != before(c).n"] * 3] if kind == "always_step" else tests
        trigger = filled(draw, "(when=lambda: sum(TEST for c in clients) == K)", tests) if kind == "leads_to" else ""
        parts.append(filled(draw, f"@{kind}{trigger}\ndef p{number}():\n{textwrap.indent(body, '    ')}", own))
    return "\n".join(parts)


class Diagrams(Case):
    def serve(self, clients):
        """Starts the model's process. Returns a function that sends it a request, and the properties."""
        code = "import sys; from quorate._serve import serve; serve(sys.argv[1], sys.stdin.buffer, sys.stdout.buffer)"
        command = [sys.executable, "-B", "-c", code, str(self.folder / "model.py")]
        process = subprocess.Popen(command, cwd=PYTHON, stdin=-1, stdout=-1, text=True)
        self.addCleanup(process.communicate)

        def ask(**request):
            print(json.dumps(request), file=process.stdin, flush=True)
            return json.loads(process.stdout.readline())

        described = ask(op="describe", version=1, params={"clients": clients}, deviations=[], files={})
        return ask, described["model"]["properties"]

    def ends(self, card):
        """For each end that the condition gets, the options of a client."""
        values = {"scene": (0, 1, 2), **({"before": (1, 1, 0)} if card["kind"] == "always-step" else {})}
        return {end: [{"up": n > 0, "fields": {"n": n}} for n in own] for end, own in values.items()}

    def scenes(self, card, options):
        server = {"up": True, "fields": {"count": 1, "owner": {"#node": 2}}}
        return {end: {"nodes": [server, *(own[it] for it in options)]} for end, own in self.ends(card).items()}

    def diagram(self, ask, card, clients):
        leaves = [{"node": node + 1, **self.ends(card)} for node in range(clients)]
        return ask(op="diagram", condition=card["name"], leaves=leaves, **self.scenes(card, [0] * clients))

    def test_a_call_of_a_store_reads_only_its_contents(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                phase = value = key = 0
            redis, db, etcd, bucket = stores.Redis.one(), stores.Sql.one(), stores.Etcd.one(), stores.Bucket.one()
            clients = Client.many(param("clients", 2))
            @always
            def empty(): assert not (redis.get("k") or db.row("t", 1) or db.select("t") or etcd.keys or bucket.get("k"))
        """)
        _, (card,) = self.serve(clients=2)
        self.assertEqual(card["reads"], ["stored"])

    @long
    def test_each_result_is_that_of_a_call(self):
        results = []
        for seed in seeds(3 * ROUNDS):
            self.model(text := model(random.Random(seed), SPLIT + OTHERS, TESTS + ODD_TESTS))
            ask, cards = self.serve(clients=4)
            for card in cards:
                diagram = self.diagram(ask, card, clients=4)
                for options in itertools.product(range(3), repeat=4):
                    result = diagram["root"] if diagram else UNKNOWN
                    while result > UNKNOWN:
                        leaf, children = diagram["tests"][result - UNKNOWN - 1]
                        result = children[options[leaf]]
                    answer = ask(op="judge", condition=card["name"], **self.scenes(card, options))
                    # An exception violates an invariant as a failed assertion does.
                    is_violation = card["kind"] in ("always", "no-deadlock") and "refused" not in answer
                    called = answer["found"] is not None if "found" in answer else is_violation or UNKNOWN
                    self.assertIn(result, (called, UNKNOWN), (card["name"], options, answer, text))
                    results.append(result)
        self.assertGreater(min(results.count(0), results.count(1)), len(results) // 5)

    def test_sums_tests_and_loops_have_small_diagrams(self):
        self.model(model(random.Random(0), SPLIT, TESTS, ["always", "eventually"]))
        ask, cards = self.serve(clients=20)
        for card, body in zip(cards, SPLIT, strict=True):
            with self.subTest(body):
                diagram = self.diagram(ask, card, clients=20)
                self.assertLess(len(diagram["tests"]), 20 * 20)
                self.assertNotIn(UNKNOWN, [diagram["root"], *(it for _, own in diagram["tests"] for it in own)])

    @long
    def test_the_verdicts_are_those_of_the_full_search(self):
        verdicts = []
        for seed in seeds(4 * ROUNDS):
            draw = random.Random(seed)
            # One odd property ends the symmetry for all.
            bodies, tests = (SPLIT + OTHERS, TESTS + ODD_TESTS[:3]) if seed % 4 > 1 else (SPLIT, TESTS)
            self.model(text := model(draw, draw.sample(bodies, 8), tests))
            options = """--crashes '{total=1,of=["client"]}'""" if seed % 2 else "-p clients=5"
            full, decoupled = (self.any_verdicts(f"{options} --search {it}") for it in ("full", "decoupled"))
            for name, verdict in decoupled.items():
                self.assertIn(verdict, (full[name], "undecided"), (name, text))
                verdicts.append(verdict)
        self.assertGreater(min(verdicts.count("holds"), verdicts.count("violated")), len(verdicts) // 5)

    def any_verdicts(self, options):
        process = self.start(f"check model.py {options} --threads 1 --keep-going --output json", stdout=-1, stderr=-1)
        (check,) = json.loads(process.communicate()[0])["checks"]
        return {it["name"]: it["verdict"] for it in check["properties"]}

    @long
    def test_a_client_that_a_property_names_is_not_exchanged(self):
        for index in (0, 3, 6):
            self.model(f"""
                class Server(Node):
                    is_taken = False
                    def take(self):
                        was_taken, self.is_taken = self.is_taken, True
                        return not was_taken
                class Client(Node):
                    n = 0
                    async def run(self):
                        self.n = await choose(1, 2)
                        self.n = 3 if await server.take() else 0
                server, clients = Server.one(), Client.many(7)
                @always
                def loses(): assert not any(c.n == 3 and c.index == {index} for c in clients)
            """)
            self.quorate("check model.py --search decoupled", 1, "loses is violated")

    def test_a_diagram_that_a_call_contradicts_is_dropped(self):
        # The diagram says that the property is violated everywhere, so one example would stand for all combinations.
        wrong = "from quorate._diagrams.forest import Forest; Forest.export = lambda *_: {'root': 1, 'tests': []}"
        for head in ("", wrong):
            self.model(f"""
                {head}
                class Server(Node):
                    def fetch(self): return "job"
                class Worker(Node):
                    busy = False
                    async def run(self):
                        await server.fetch()
                        self.busy = True
                        await server.fetch()
                        self.busy = False
                server, workers = Server.one(), Worker.many(8)
                @always
                def not_only_the_last_idle():
                    scanned = 0
                    try:
                        for worker in workers:
                            scanned += 1
                            if not worker.busy:
                                return True
                        scanned = 0
                        return True
                    finally:
                        assert scanned < len(workers)
            """)
            self.quorate("check model.py --search decoupled", 1, "not-only-the-last-idle is violated")

    def test_twenty_clients_need_few_calls(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                phase = "asking"
                async def run(self):
                    self.phase = "won" if await redis.set("job", self.me, nx=True) else "lost"
            redis, clients = stores.Redis.one(), Client.many(20)
            @always
            def one_winner():
                print("called")
                assert sum(c.phase == "won" for c in clients) <= redis.exists("job")
            @eventually
            def all_know(): return all(c.phase != "asking" for c in clients)
        """)
        self.env["QUORATE_PRINT"] = "all"
        process = self.start("check model.py --search decoupled --threads 1", stdout=-1, stderr=-1)
        self.assertLess(process.communicate(timeout=90)[1].count("called"), 20)
        self.assertEqual(process.returncode, 0)
