"""Reports render what a model declares: they guess nothing from its words, and all say the same."""

import html
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from string import Template
from typing import Any
from urllib.parse import unquote

from support import Case, long

FORMATS = ("text", "json", "jsonl", "junit", "sarif", "markdown", "github", "html")
INTERNALS = re.compile(r"\b(Execute\w*|Return|Expiry|Digest|stored|EndSession|Resume|Wake)\b")


def strings(value: Any) -> Iterator[str]:
    if isinstance(value, dict | list):
        for part in value.values() if isinstance(value, dict) else value:
            yield from strings(part)
    elif isinstance(value, str):
        yield value


def page_data(page: str) -> Any:
    return json.loads(page.split('id="runs">')[1].split("</script>")[0])


class Reports(Case):
    def reports(self, command: str, code: int) -> dict[str, str]:
        outputs = " ".join(f"--output {name}=report.{name}" for name in FORMATS)
        self.quorate(f"{command} --threads 1 {outputs}", code)
        return {name: (self.folder / f"report.{name}").read_text() for name in FORMATS}

    def assert_in_every_format(self, reports: dict[str, str], *sentences: str) -> None:
        readable = {
            **reports,
            **{name: " ".join(strings(json.loads(reports[name]))) for name in ("json", "sarif")},
            "jsonl": " ".join(strings([json.loads(line) for line in reports["jsonl"].splitlines()])),
            "github": unquote(reports["github"]),
            "junit": html.unescape(reports["junit"]),
            "markdown": html.unescape(reports["markdown"].replace("\\", "")),
            "html": " ".join(strings({**page_data(reports["html"]), "runs": []})),
        }
        for name, text in readable.items():
            for sentence in sentences:
                with self.subTest(format=name):
                    self.assertIn(sentence, " ".join(text.split()))


SHOP = Template("""
    EAGER = deviation("eager", breaks="modest")

    class Shop(Node):
        $one = 0
        $two = 0
        $table = {"$key": 0}

        def $order(self, amount):
            self.$one += amount
            self.$two += amount
            if EAGER:
                self.set_timer(self.$ring)

        @label("$ringing")
        def $ring(self):
            self.$table["$key"] = self.$one

    class User(Node):
        @action(times=1)
        @label("$buying")
        async def $buy(self):
            shop.$order(await choose(1, 2))
            await until(lambda: False)

    shop, user = Shop.one(), User.one()

    @always
    def modest():
        assert shop.$table["$key"] != 1, "$low"
        assert shop.$table["$key"] != 2, "$high"

    @eventually
    def busy():
        assert shop.$two > 2, "$idle"
""")
PLACES = ("one", "two", "table", "key", "order", "ring", "buy", "ringing", "buying", "low", "high", "idle")
MISLEADING = (
    (
        *("stored", "live", "messages", "count", "execute", "expiry", "tick"),
        *("rests on disk", "buys a ticket", "x.py:1 is live", "x.py:1 is high", "waits forever"),
    ),
    (
        *("answer", "operation", "stored", "rows", "fault", "click", "deadline"),
        *("sends it to user", "timeout: x.py:1", "panicked: 1", "panicked: 2", "cannot be checked: x.rs:1"),
    ),
)


class Renaming(Reports):
    def all_reports(self, words: tuple[str, ...]) -> dict[str, str]:
        self.model(SHOP.substitute(dict(zip(PLACES, words, strict=True))))
        command = "check model.py --deviation eager --keep-going --counterexamples 3"
        return {**self.reports(command, 1), "verbose": self.quorate(f"{command} --verbose", 1)}

    def essence(self, name: str, report: str) -> Any:
        """Without times and codes. Values list their fields by name, so that order does not count either."""

        def of_text(text: str) -> list[str]:
            text = re.sub(r'q1:[\w-]+|\w+\.q1|time="[\d.]+"|[\d.,]+ (?:[mµ]?s|[kKMG]i?B)\b', "", text)
            return sorted(re.findall(r"\w+", text))

        def of_json(value: Any) -> Any:
            if isinstance(value, dict):
                kept = {key: of_json(it) for key, it in value.items() if not key.endswith(("_us", "_bytes"))}
                return {**kept, "changes": sorted(map(repr, kept.get("changes", ())))}
            if isinstance(value, list):
                return list(map(of_json, value))
            return of_text(value) if isinstance(value, str) else value

        if name in ("json", "sarif", "html"):
            return of_json(page_data(report) if name == "html" else json.loads(report))
        if name == "jsonl":
            return [of_json(json.loads(line)) for line in report.splitlines()]
        lines = list(map(of_text, report.splitlines()))
        return lines if name in ("text", "github") else sorted(lines)

    @long
    def test_each_report_changes_only_in_the_renamed_words(self) -> None:
        for words in MISLEADING:
            # Equal lengths keep the line breaks. The plain names ascend, and the misleading ones do not.
            plain = tuple(re.sub(r"\S", "q", word[:-2]) + "z" + chr(ord("a") + ix) for ix, word in enumerate(words))
            plain = tuple(f"j{name[-1]}{name[2:]}" for name in plain)
            expected, found = self.all_reports(plain), self.all_reports(words)
            self.assertIn("counterexample 2 of modest", found["text"])
            for name, report in expected.items():
                for old, new in zip(plain, words, strict=True):
                    report = report.replace(old, new).replace(old.capitalize(), new.capitalize())
                with self.subTest(format=name, words=words):
                    self.assertEqual(self.essence(name, report), self.essence(name, found[name]))


class Caveats(Reports):
    def program(self) -> str:
        source = (Path(__file__).parent / "declaring.py").read_text()
        self.write("counter", f"#!{sys.executable}\n{source}").chmod(0o755)
        return "./counter"

    def test_what_a_model_declares_is_in_every_format(self) -> None:
        reports = self.reports(f"check {self.program()}", 3)
        (run,) = self.folder.glob(".quorate/*.txt")
        reports["text"] = reports["text"].replace(f"run: .quorate/{run.name}", run.read_text())
        self.assert_in_every_format(
            reports,
            "a bound was reached: 2 requests",
            "the store is kinder than its server: it never evicts",
            "assumes: clients repeat themselves",
            "not explored: a third client",
            "not explored: a full disk",
            "bob comes second",
            "2 request bob -> server: INCR",
        )

    def test_what_a_search_finds_out_is_in_every_format(self) -> None:
        self.model("""
            UNUSED = deviation("unused")

            class Worker(Node):
                paid = 0

                async def run(self):
                    await sleep(1)

                def refund(self):
                    self.paid -= 1

            worker = Worker.one()

            @always
            def modest():
                assert worker.paid <= 1

            @eventually
            def settled():
                return worker.paid == 0

            @assumption
            def solvent():
                return worker.paid >= 0
        """)
        self.assert_in_every_format(
            self.reports("check model.py --loss 1 --assume solvent --deviation unused", 3),
            "never ran",
            "def refund(self):",
            "its goal holds at the start",
            "allowed, but never happened: drop",
            "assumption solvent removed nothing",
            "unused never acted",
        )

    def test_a_step_that_no_run_takes_raises_no_caveat(self) -> None:
        for search in ("full", "auto"):
            text = self.quorate(f"check {self.program()} --assume once --search {search}", 3, "it never evicts")
            self.assertNotIn("bound was reached", text)
            self.assertNotIn("comes second", text)

    def test_every_search_has_the_same_caveats_and_each_once(self) -> None:
        for search in ("full", "reduced", "commuting"):
            text = self.quorate(f"check {self.program()} --search {search}", 3)
            for sentence in ("2 requests", "it never evicts", "a third client", "comes second"):
                self.assertEqual(text.count(sentence), 1, text)

    def test_one_node_has_several_lanes(self) -> None:
        command = f"check {self.program()} -p most=1"
        self.quorate(command, 1, "client bob: ./add.sh with two clients 1 request ann -> server: INCR")
        self.quorate(f"check {self.program()} --allow kinder-store", 0, "counter two clients", "holds up to a bound")
        self.quorate(f"{command} --verbose", 1, "checked counter; two clients")
        self.quorate(f"{command} --output markdown", 1, "participant n1 as bob", "n0->>n2: 1. INCR")

    def test_the_cause_from_a_base_is_in_every_format(self) -> None:
        source = """
            from quorate import Node, always, stores

            class Shelf(stores.Redis):
                def take(self):
                    self.set("stock", {})

            class Buyer(Node):
                async def run(self):
                    await shelf.take()

            shelf, buyer = Shelf.one(data={{"stock": 1}}), Buyer.one()

            @always
            def covered():
                assert shelf.data["stock"] >= 0
        """
        self.write("old/shop.py", source.format(0))
        self.write("shop.py", source.format(-1))
        cause = "the base first differs at step 1: shelf changes `data[stock] 1 -> -1` and in the base it changes"
        self.assert_in_every_format(self.reports("check shop.py --against old/shop.py", 1), cause)


class Mistakes(Reports):
    def test_a_model_that_does_not_load_has_every_report_at_its_line(self) -> None:
        self.write("models/broken.py", "from quorate import Node\n\nclass Server(Node)\n    pass\n")
        self.write("specs/broken.toml", 'protocol = "../models/broken.py"\n[[check]]\nname = "one"\n')
        for target in ("models/broken.py", "specs/broken.toml"):
            reports = self.reports(f"check {target}", 2)
            self.assert_in_every_format(reports, "expected ':'")
            self.assertIn("::error file=models/broken.py,line=3,", reports["github"])

    def test_a_mistake_in_a_spec_has_every_report_at_its_line(self) -> None:
        self.model(COUNTER)
        self.write("spec.toml", 'protocol = "model.py"\n[[check]]\nname = "one"\nparams.time = 1\n')
        reports = self.reports("check spec.toml", 2)
        self.assert_in_every_format(reports, "did you mean `times`?")
        self.assertIn("::error file=spec.toml,line=4,", reports["github"])


COUNTER = """
    class Server(Node):
        count = 0

        def add(self):
            self.count += 1

    class Client(Node):
        @action(times=param("times", 1, low=0))
        def ask(self):
            server.add()

    server, client = Server.one(), Client.one()

    @always
    def few():
        assert server.count < 2

    @assumption
    def quiet():
        return server.count == 0
"""


FLAG = COUNTER.replace("count += 1", "count = 1")
SWITCH = """
    class Door(Node):
        is_open = True
        entered = False

        @action
        def toggle(self):
            self.is_open = not self.is_open

        @action(when=lambda self: self.is_open and not self.entered)
        def enter(self):
            self.entered = True

    door = Door.one()

    @always
    def bounded():
        assert door.is_open in (True, False)

    @eventually(fairness="strong")
    def enters():
        return door.entered

    @assumption
    def outside():
        return not door.entered

    @assumption
    def frozen():
        return door.is_open and not door.entered
"""


class Green(Reports):
    """A result is plainly green only if nothing limits it."""

    def setUp(self) -> None:
        super().setUp()
        self.model(COUNTER)

    def test_an_assumption_that_rules_out_every_delivery_is_a_warning(self) -> None:
        reports = self.reports("check model.py --assume quiet", 0)
        self.assert_in_every_format(reports, "the assumptions rule out every delivery")
        self.assertIn("as expected, with 1 warning", reports["markdown"].splitlines()[0])
        self.assertNotIn("warning", "".join(self.reports("check model.py", 0)[it] for it in ("text", "markdown")))

    def test_an_assumption_that_rules_out_every_step_is_an_error(self) -> None:
        self.model(SWITCH)
        self.assert_in_every_format(self.reports("check model.py --assume frozen", 3), "no node takes a step")
        self.assertNotIn("no node takes", self.quorate("check model.py --assume outside --property bounded", 0))

    def test_a_model_without_a_property_is_undecided(self) -> None:
        self.model(COUNTER.replace("@always", ""))
        self.assert_in_every_format(self.reports("check model.py", 3), "the model has no property")
        self.assertNotIn("warning", self.quorate("check model.py --property handlers-behave", 0))

    def spec(self, keys: str, code: int = 0) -> dict[str, str]:
        self.write("spec.toml", f'protocol = "model.py"\n[[check]]\nname = "one"\n{keys}')
        return self.reports("check spec.toml", code)

    def test_a_property_that_the_search_cannot_decide_is_an_error(self) -> None:
        self.model(FLAG + "\n    @eventually\n    def counts():\n        return server.count > 1")
        reports = self.spec('search = "reduced"', 3)
        self.assert_in_every_format(reports, "this search leaves undecided: counts")
        self.assertIn("1 undecided, 1 holds", reports["text"])
        self.assertNotIn("warning", self.spec('search = "reduced"\nexpect.counts = "undecided"')["markdown"])

    def test_a_bound_of_the_model_is_in_the_heading_and_otherwise_a_detail(self) -> None:
        waits = COUNTER.replace("def ask", "async def ask").replace("server.add()", "await wait_for(server.add(), 2)")
        waits = waits.replace("await wait_for", "with suppress(TimeoutError): await wait_for")
        for head, sentence, keys in (
            ("", "at most 1 early timeout", "faults.timeouts = 1"),
            ("timing(delay=0)", "time in ticks of", 'time = { mode = "timed", delay = 0 }'),
        ):
            self.model(f"    from contextlib import suppress\n    {head}\n{waits}")
            self.assertIn(sentence, self.quorate("check model.py", 0).splitlines()[0])
            reports = self.spec("")
            self.assertIn(f"the model sets: {sentence}", reports["json"])
            self.assertNotIn(sentence, reports["markdown"])
            self.assertNotIn("the model sets", self.spec(keys)["json"])

    def test_allowing_a_bound_accepts_what_holds_up_to_it(self) -> None:
        self.model("""
            timing(delay=0, horizon=2, tick=1)
            class Job(Node):
                steps = 0
                async def run(self):
                    for _ in range(5):
                        await sleep(1)
                        self.steps = now()
            job = Job.one()
            @always
            def early():
                assert job.steps <= 2
            @eventually
            def ends():
                return job.steps == 5
        """)
        self.quorate("check model.py", 3, "result: undecided, because a bound cuts", "[bound-reached]")
        # No run reaches the goal within the bound, which is worth a warning of its own.
        allowed = self.quorate("check model.py --allow bound-reached", 0, "up to a bound", "ends is not tested")
        self.assertNotIn("[bound-reached]", allowed)
        text = self.quorate("check model.py --property early", 0, "1 property holds up to a bound")
        self.assertNotRegex(text, "every run|every reachable state")
        for command in ("check", "simulate --walks 5"):
            self.quorate(f"{command} model.py --property early --deny bound-reached", 3, "bound-reached is denied")

    def test_strong_fairness_is_in_every_format(self) -> None:
        self.model(SWITCH)
        self.assert_in_every_format(self.spec(""), "enters holds assuming strong fairness of deliveries, timers")
        self.assertNotIn("fairness", self.spec('fairness = "weak"\nexpect.enters = "violated"')["text"])

    def test_another_proof_names_a_fault_that_never_happened(self) -> None:
        self.model(FLAG)
        command = "check model.py --search reduced --corruptions 1 --loss 1"
        reports = self.reports(command, 0)
        self.assert_in_every_format(reports, "allowed, but never happened: corrupt")
        self.assertNotIn("drop", reports["markdown"])
        self.model(FLAG.replace("Client.one()", "Client.many(8)"))
        self.assert_in_every_format(self.reports(command, 0), "not seen to happen: corrupt")

    def test_a_fault_that_never_happened_is_a_warning(self) -> None:
        command = "check model.py -p times=0 --loss 1 --allow not-tested"
        self.quorate(command, 0, "warning: allowed, but never happened: drop")
        self.assertNotIn("never happened", self.quorate("check model.py --loss 1", 0))

    def test_the_summary_of_many_checks_counts_the_undecided_ones(self) -> None:
        check = '[[check]]\nname = "n{}"\nundecided = "allowed"\nlimits.states = 2\n'
        self.write("spec.toml", 'protocol = "model.py"\n' + "".join(map(check.format, range(21))))
        self.quorate("check spec.toml", 0, "warning: some properties are undecided", "n2; and 18 more")


BILLING = """
    from quorate import stores

    LOCKS = {}

    class Worker(Node):
        charges = 0

        async def run(self):
            if not await redis.set("lock", self.me, nx=True, ex=60):
                return
            async with db.transaction() as tx:
                row = await tx.get("invoices", 17, for_update=LOCKS)
                if row["status"] == "open":
                    await bucket.put("receipt", 17)
                    self.charges += 1
                    await tx.update("invoices", 17, status="paid")

    workers, redis, bucket = Worker.many(2), stores.Redis.one(), stores.Bucket.one()
    db = stores.Sql.one(rows={{("invoices", 17): {{"status": "open"}}}})

    @always
    def charged_once():
        assert sum(worker.charges for worker in workers) <= 1
"""


class Texts(Reports):
    def test_an_action_is_local_whatever_its_label_and_a_slot_is_overwritten(self) -> None:
        self.model("""
            class User(Node):
                balances = [5, 0, 0]

                @action(times=1)
                @label("buys a ticket")
                def buy(self):
                    self.balances[0] = 0

            user = User.one()

            @always
            def funded():
                return sum(user.balances) == 5
        """)
        self.quorate("check model.py", 1, "1 local user: buys a ticket balances[0] 5 -> 0")

    def test_a_refused_mistake_is_not_called_a_limit(self) -> None:
        self.model(COUNTER.replace("server.add()", "server.count = 1"))
        self.assertNotIn("limit", self.quorate("check model.py", 2, "cause: the model cannot be checked as it is"))

    def test_each_call_on_the_page_belongs_to_a_lane(self) -> None:
        self.copy("examples/register.py")
        self.quorate("check register.py --deviation read-backup --output html=page.html", 1)
        calls = re.findall(r'"client":"(.*?)","turn"', (self.folder / "page.html").read_text())
        self.assertEqual(set(calls), {"reader", "writer"})

    def test_two_exceptions_with_one_message_are_two_causes(self) -> None:
        self.model("""
            class Bank(Node):
                async def run(self):
                    amount = await choose(-2, -1, 200)
                    assert amount >= 0, f"billing.py:40 rejects {amount}"
                    assert amount <= 100, f"billing.py:40 rejects {amount}"

            Bank.one()
        """)
        text = self.quorate("check model.py --counterexamples 3", 1, "model.py:5", "model.py:6")
        self.assertNotIn("counterexample 3", text)

    @long
    def test_no_text_has_the_internals_of_the_library(self) -> None:
        self.model(BILLING.format(False))
        reports = self.reports("check model.py --verbose --stats text --counterexamples 2", 1)
        # A trace in JSON is the exact record that `replay` needs.
        texts = [reports[name] for name in ("text", "junit", "sarif", "markdown", "github")]
        (run,) = page_data(reports["html"])["runs"]
        texts += [export["text"] for export in run["exports"] if export["name"] not in ("json", "itf")]
        check = json.loads(reports["json"])["checks"][0]
        texts.append(json.dumps(check["findings"]))
        self.write("trace.json", json.dumps(check["properties"][0]["trace"]))
        for command in ("show", "to-test", "diff trace.json"):
            texts.append(self.quorate(f"trace {command} trace.json --load model.py", 0))
        texts.append(self.quorate("check model.py --max-states 30", 3))
        self.model(BILLING.format(True))
        texts.append(self.quorate("replay trace.json --load model.py", 1, "FOR UPDATE"))
        texts.append(self.quorate("replay trace.json --lenient --load model.py", 1, "FOR UPDATE"))
        self.model(BILLING.format(False).replace('"lock"', '"mutex"'))
        texts.append(self.quorate("replay trace.json --load model.py", 1, "worker0 now sends SET mutex"))
        for text in texts:
            self.assertIsNone(INTERNALS.search(text), text)

    def test_the_tag_of_an_object_is_in_words_and_only_in_a_model_with_a_bucket(self) -> None:
        source = """
            from quorate import stores

            class Writer(Node):
                tag = None

                async def run(self):
                    mine = {}
                    await sleep()
                    self.me.keep(mine)

                def keep(self, tag):
                    self.tag = tag

            writer, store = Writer.one(), stores.{}.one()

            @always
            def untagged():
                assert writer.tag is None
        """
        self.model(source.format('await store.put("head", 1)', "Bucket"))
        reports = self.reports("check model.py --verbose", 1)
        self.assertIn('tag none -> "the tag of 1"', reports["text"])
        for name in ("text", "junit", "sarif", "markdown", "github"):
            self.assertIsNone(INTERNALS.search(reports[name]), reports[name])
        self.model(source.format('("Digest", 1)', "Redis"))
        self.quorate("check model.py", 1, "keep(tag=('Digest', 1))", "tag none -> [Digest, 1]")

    def test_a_liveness_failure_has_its_values_and_its_stuck_tasks(self) -> None:
        self.model("""
            from quorate import stores

            class Worker(Node):
                done = False

                async def run(self):
                    while not await redis.get("go"):
                        await sleep(1)
                    self.done = True

                @task
                async def report(self):
                    await until(lambda: self.done)

            worker, redis = Worker.one(), stores.Redis.one()

            @eventually
            def finishes():
                return worker.done
        """)
        reports = self.reports("check model.py", 1)
        for name in ("text", "junit", "sarif", "markdown", "github"):
            self.assertIn("worker.done = False", reports[name])
            self.assertIn("report at model.py:14: await until(lambda: self.done)", reports[name])
            self.assertNotIn("run at model.py", reports[name])
            self.assertIsNone(INTERNALS.search(reports[name]), reports[name])
        (finding,) = json.loads(reports["json"])["checks"][0]["findings"]
        self.assertEqual(finding["grounds"]["read"], [["worker.done", "False"]])
        self.assertEqual([it["task"]["line"] for it in finding["waiting"]], [14])


class Marks(Reports):
    def test_no_text_for_people_has_a_mark_that_reverses_it(self) -> None:
        self.model(r"""
            class Client(Node):
                done = False

                @action
                def finish(self):
                    self.done = True
                    self.note("noted\u202e")

            client = Client.one()

            @always
            def busy():
                "claimed\u202e"
                assert not client.done, "observed\u202e"
        """)
        self.write("spec.toml", 'protocol = "model.py"\n[[check]]\nname = "named\\u202e"')
        reports = self.reports("check spec.toml", 1)

        # JSON is data, and so is the run in a page.
        texts = {name: reports[name] for name in ("text", "junit", "markdown", "github")}
        texts["sarif"] = " ".join(re.findall(r'"text": .*', reports["sarif"]))
        texts["show"] = self.quorate("show model.py", 0)
        texts["replay"] = self.quorate("replay report.json --load model.py", 0)
        for name in ("text", "mermaid", "markdown", "svg"):
            texts[f"trace as {name}"] = self.quorate(f"trace convert report.json --load model.py --to {name}", 0)

        for name, text in texts.items():
            with self.subTest(name):
                self.assertNotIn("\u202e", text)
                self.assertIn("202e", text)
