"""Models that could get a wrong verdict without a word. Each must get the right one, or an error with its line."""

import textwrap

from support import PYTHON, Case, long

HOLDS, VIOLATED, REFUSED = 0, 1, 2

TRAPS = {
    "dict_order": (REFUSED, "depends on the order", "dict_order.py:24"),
    "dies": (REFUSED, "its process ended (exit status: 7)", "dies.py:11", "after 1 step"),
    "exception": (VIOLATED, "ZeroDivisionError", "exception.py:12", "after 2 steps"),
    "float_value": (REFUSED, "`log`: a float cannot be in a state", "float_value.py:10"),
    "forgot_assert": (REFUSED, "put `assert`, `return` or `_ =` before it", "forgot_assert.py:23"),
    "global_state": (REFUSED, "it changes `calls`", "global_state.py:10"),
    "hang": (REFUSED, "endless loop", "hang.py:11", "after 1 step"),
    "hidden_read": (VIOLATED, "never-two is violated after 2 steps"),
    "loop_position": (HOLDS, "done sometimes reachable in 8 steps"),
    "mutation": (HOLDS, "sent-by-value always holds"),
    "peek": (REFUSED, "only a property can read `seen`", "peek.py:16"),
    "prints": (HOLDS, "got a", "from a subprocess", "every reachable state was seen"),
    "randomness": (REFUSED, "random numbers", "randomness.py:11"),
    "rare_randomness": (REFUSED, "random numbers", "rare_randomness.py:11"),
    "set_order": (REFUSED, "`log` becomes ['a'] or ['b']", "set_order.py:10"),
    "spin_lock": (HOLDS, "every reachable state was seen"),
    "syntax": (REFUSED, "was never closed", "syntax.py:11"),
    "typo_field": (REFUSED, "no field `sen`; did you mean `seen`?", "typo_field.py:11"),
    "typo_message": (VIOLATED, "no handler `putt`; did you mean `put`?", "typo_message.py:16"),
}

CACHES = "from enum import Enum\nfrom functools import cache, cached_property, lru_cache"

# A timer runs BODY once.
HANDLER = """
import collections, copy, datetime, logging, os, random, time, uuid
from random import random as coin
{top}
class Server(Node):
    value = None
    table = {{"a": 1, "b": 2, "c": 3}}
    log = []
    def start(self):
        self.set_timer(self.fire)
    def fire(self):
{body}
    def put(self, item):
        pass
    async def helper(self):
        pass
server = Server.one()
"""


class Traps(Case):
    @long
    def test_each_trap_has_its_result(self):
        self.assertEqual(sorted(TRAPS), sorted(path.stem for path in (PYTHON / "tests/traps").glob("*.py")))
        for name, expected in TRAPS.items():
            with self.subTest(name):
                self.copy(f"tests/traps/{name}.py")
                self.quorate(f"check {name}.py --allow not-tested", *expected)

    def test_the_failure_of_a_handler_replays(self):
        self.copy("tests/traps/exception.py")
        self.quorate("check exception.py --output json=report.json", VIOLATED)
        self.quorate("replay report.json --load exception.py", 0, "confirmed")

    def handler(self, body, code, text, top="", options="--property handlers-behave"):
        with self.subTest(body):
            self.model(HANDLER.format(top=top, body=textwrap.indent(body, " " * 8)))
            self.quorate(f"check model.py {options}", code, text, *(["(model.py:"] if code else []))

    @long
    def test_order_is_noticed_wherever_a_set_or_a_dict_comes_from(self):
        for value in (
            'list({"a", "b"})',
            "next(iter({key for key in 'ab'}))",
            'set("ab").union("c").pop()',
            "[*(self.table.keys() - {'a'})]",
            'max(frozenset(["a", "b"]), key=len)',
            "list(self.table)[1]",
            "list({**self.table}) == ['b', 'c', 'a']",
            "list(copy.deepcopy(self.table).values())",
            "self.table.popitem()",
            "list(self.table.copy())",
            "list(self.table | {})",
            "list(dict.fromkeys({1, 2}))",
            "list(set(range(9)))[4]",
        ):
            self.handler(f"self.value = {value}", REFUSED, "depends on the order")
        self.handler("for key in self.table: server.put(key)", REFUSED, "its effects differ")

    def test_a_module_beside_the_model_has_the_same_rules(self):
        self.write("util/pick.py", "def first(items):\n    return next(iter(set(items)))")
        self.handler("self.value = first('ab')", REFUSED, "depends on the order", "from util.pick import first")
        self.handler("import util.pick", REFUSED, "belongs at the top level")

    def test_code_that_does_not_depend_on_order_is_accepted(self):
        body = """
            self.value = sorted(self.table.items()), sum({1, 2, 3}), {key: 0 for key in self.table}, list({2: 0, 1: 0})
            assert list(zip(self.table, self.table.values())) == list(self.table.items())
            logging.warning("the clock is %s", "read")
            self.log = copy.deepcopy([self.me])
        """
        self.handler(textwrap.dedent(body), HOLDS, "every reachable state was seen")

    def test_constants_with_caches_are_accepted(self):
        top = """
            import enum, functools, pathlib, typing
            class Mode(enum.Flag): A, B = 1, 2
            class Pair(typing.NamedTuple): a: int
            @functools.cache
            def double(n): return 2 * n
            HERE, LOG, PAIR = pathlib.Path("a", "b"), logging.getLogger("model"), Pair(1)
        """
        body = "LOG.debug(str(HERE))\nself.value = double(PAIR.a), bool(~Mode.A)"
        self.handler(body, HOLDS, "every reachable state was seen", textwrap.dedent(top))

    def test_a_cache_keeps_no_state(self):
        for top, body in (
            ("@cache\ndef known(): return []", "known().append(1)"),
            ("@lru_cache(8)\ndef known(key): return key, {}", "known(1)[1]['a'] = 1"),
            ("@cache\ndef known(): return [0]\nknown().append(1)", "known().pop()"),
            ("known = cache(set)", "known().add(1)"),
            ("class Box:\n  @cached_property\n  def known(self): return []\nbox = Box()", "box.known.append(1)"),
            ("class E(Enum):\n  A = 1\n  @cached_property\n  def known(self): return []", "E.A.known.append(1)"),
        ):
            self.handler(body, REFUSED, "outside of the state", f"{CACHES}\n{top}")
        for top, body, text in (
            ("@cache\ndef name(): return unique_token()", "self.value = name()", "`name()` is cached"),
            ("@cache\ndef first(): return list({1, 2})[0]", "self.value = first()", "depends on the order"),
            ("class Box:\n  @cache\n  def size(self): return 0", "Box().size()", "would outlast a change"),
            ("class Box: pass\n@cache\ndef size(key): return 0", "size((1, Box()))", "would outlast a change"),
        ):
            self.handler(body, REFUSED, text, f"{CACHES}\n{top}")

    def test_a_cached_result_may_be_read(self):
        top = f"{CACHES}\n@cache\ndef row(n): return [1] if n == 0 else [*row(n - 1), len(row(n - 1))]"
        self.handler("self.value = sum(row(40))", HOLDS, "every reachable state was seen", top)

    def test_a_handler_cannot_change_its_default_argument(self):
        for body, code, texts in (("seen.append(1)", REFUSED, ["outside of the state"]), ("len(seen)", HOLDS, [])):
            self.model(f"""
                class Server(Node):
                    def start(self): self.set_timer(self.put)
                    def put(self, seen=[]): {body}
                server = Server.one()
                @always
                def up(): assert server.up
            """)
            self.quorate("check model.py", code, *texts)

    def test_a_variable_of_a_thread_or_a_context_is_refused(self):
        self.handler("own.x = 1", REFUSED, "outside of the state", "import threading\nown = threading.local()")
        top = "import contextvars\nown = contextvars.ContextVar('own')"
        self.handler("own.set(1)", REFUSED, "outside of the state", top)

    @long
    def test_chance_and_clocks_are_refused(self):
        for test in ("coin() < 0", "random.SystemRandom().random() < 0", "uuid.uuid4() is None", "os.getpid() < 0"):
            self.handler(f"self.value = {test}", REFUSED, "random numbers")
        self.handler("try: coin()\nexcept BaseException: pass", REFUSED, "random numbers")
        self.handler("pass", REFUSED, "random numbers", top="LEADER = random.randrange(3)")
        self.handler("self.value = time.time() < 0", REFUSED, "the clock")
        self.handler("self.value = datetime.datetime.now().year", REFUSED, "the clock")
        self.handler("self.value = hash('a') % 2", REFUSED, "differs between processes")

    @long
    def test_state_outside_of_the_nodes_is_refused(self):
        closure = (
            "def make():\n    on = False\n    def flip():\n        nonlocal on\n        on = not on\n    return flip"
        )
        for top, body in (
            ("is_on = False", "global is_on\nis_on = not is_on"),
            ("known = {'a': []}", "known['a'].append(1)"),
            ("", "Server.value = 1"),
            ("def remember(seen=set()): seen.add(1)", "remember()"),
            ("class Box: pass\nbox = Box()", "box.item = 1"),
            (f"{closure}\nflip = make()", "flip()"),
            ("class Box: __slots__ = ('item',)\nbox = Box()", "box.item = 1"),
            ("class Box: __slots__ = ('items',)\nbox = Box()\nbox.items = []", "box.items.append(1)"),
            ("add = [].append", "add(1)"),
            ("import argparse\nflags = argparse.Namespace(on=False)", "flags.on = True"),
            ("import threading\nevent = threading.Event()", "event.set()"),
            ("import array\ncounts = array.array('i', [0])", "counts[0] = 1"),
            ("import enum\nclass Kind(enum.Enum): A = []", "Kind.A.value.append(1)"),
            ("numbers = iter([1, 2, 3, 4])", "next(numbers)"),
        ):
            self.handler(body, REFUSED, "outside of the state", top)
        self.model(HANDLER.format(top="import itertools\nnumbers = itertools.count()", body="        pass"))
        self.quorate("check model.py", REFUSED, "`numbers` is an iterator")

    def test_what_a_state_cannot_keep_is_refused(self):
        self.handler("self.value = self.log", REFUSED, "in two places of the state")
        self.handler("self.value = collections.defaultdict(int)", REFUSED, "a defaultdict cannot")
        self.handler("self.value = 2**63", REFUSED, "more than 64 bits")
        self.handler("self.value = self.me == self", REFUSED, "compare `self.me`")

    @long
    def test_a_plain_function_swallows_no_mistake(self):
        top = "from contextlib import suppress\nRETRIED = (OSError, Exception)"
        for body in (
            "try: FAILS\nexcept (TimeoutError, Exception): pass",
            "try: FAILS\nexcept RETRIED: pass",
            "try: FAILS\nexcept: pass",
            "try: FAILS\nfinally: return",
            "with suppress(Exception): FAILS",
        ):
            self.handler(body.replace("FAILS", "assert self.value"), VIOLATED, "AssertionError", top)
            self.handler(body.replace("FAILS", "self.table['z']"), HOLDS, "holds", top)
        self.handler("with suppress(AssertionError): assert self.value", HOLDS, "holds", top)

    def test_two_constants_may_be_equal(self):
        self.handler("self.value = self.value == READ and self.value == WRITE", HOLDS, "holds", "READ, WRITE = 2, 2")

    def test_a_handler_may_loop_with_any(self):
        self.handler("any(self.log.append(it) for it in 'ab'); assert not self.log", VIOLATED, "AssertionError")
        self.handler("any(it > 'a' and self.log.append(it) for it in 'ab')", HOLDS, "holds")
        self.handler("any(it == 1 for it in self.log)", REFUSED, "is not used")
        self.handler("all(self.log.append(it) for it in 'ab')", HOLDS, "holds")

    def test_a_coroutine_catches_a_foreseen_subclass_of_a_mistake(self):
        for caught, code in [("dataclasses.FrozenInstanceError", HOLDS), ("Exception", VIOLATED)]:
            self.model(f"""
                import dataclasses
                Entry = dataclasses.make_dataclass("Entry", ["term"], frozen=True)
                class Server(Node):
                    async def run(self):
                        try:
                            await sleep(1)
                            Entry(1).term = 2
                        except {caught}:
                            pass
                server = Server.one()
            """)
            self.quorate("check model.py --property handlers-behave", code)

    def test_a_history_swallows_no_mistake(self):
        top = (
            "class Log(History):\n  def add(self):\n    try: assert False\n    except Exception: pass\nhistory = Log()"
        )
        self.handler("history.add()", VIOLATED, "AssertionError", top)

    def test_a_missing_await_is_refused(self):
        self.handler("if server.put(1): pass", REFUSED, "no value without `await`")
        self.handler("self.helper()", REFUSED, "lacks its `await`")
        self.handler("server.put()", REFUSED, "needs the argument `item`")

    @long
    def test_a_property_without_a_test_is_refused(self):
        for body, code, text in (
            ("is_small(server.value)", REFUSED, "has no `assert` or `return`"),
            ("assert (server.value is None, 'no')", REFUSED, "always true"),
            ("return (value is None for value in [server.value])", REFUSED, "returns a generator"),
            ("return server.value and False", REFUSED, "returns None"),
            ("votes = [is_small(it.value) for it in [server]]; assert votes", HOLDS, "holds"),
            ("assert server.up; is_small(server.value)", HOLDS, "holds"),
            ("try: assert server.value is None\n    except Exception: pass", VIOLATED, "small is violated"),
            ("assert [it.up is True for it in [server] if it.value is None]", VIOLATED, "small is violated"),
        ):
            top = f"def is_small(value): return value is None\n@always\ndef small():\n    {body}"
            self.handler("self.value = 1", code, text, top, options="")
        top = "@always(reads=['value'])\ndef small():\n    return getattr(server, 'VALUE'.lower()) is None"
        self.model(HANDLER.format(top=top, body="        self.value = 1"))
        self.quorate("check model.py", VIOLATED, "small is violated after 1 step")

    def test_optimisation_does_not_remove_asserts(self):
        self.env["PYTHONOPTIMIZE"] = "2"
        self.copy("examples/counter.py")
        self.quorate("check counter.py", VIOLATED, "2 writes are acknowledged")

    def test_a_default_that_depends_on_a_parameter_is_refused(self):
        self.model("class Server(Node): pass\nservers = Server.many(param('quorum', param('size', 3) // 2 + 1))")
        self.quorate("check model.py -p size=5 -p quorum=2", REFUSED, "the same parameters, defaults")

    def test_a_model_without_nodes_is_refused(self):
        self.model("")
        self.quorate("check model.py", REFUSED, "the model has no nodes")
