"""`async def` through JSON at each `await`. The oracle is the same source as a real coroutine."""

import contextlib
import json
import random
import sys
import textwrap
import types
import unittest
import warnings

from effort import case_count, seeds
from programs import PRELUDE, WRITTEN, Generator
from support import PYTHON

sys.path.insert(0, str(PYTHON))

from quorate import _frames, _load, _order, _values, asynccontextmanager  # noqa: E402
from quorate._context import ModelError  # noqa: E402
from quorate._rewrite import compile_model  # noqa: E402
from quorate._tasks.reader import Reader  # noqa: E402
from quorate._tasks.writer import Writer  # noqa: E402
from quorate._values import decode, encode  # noqa: E402

PROGRAMS = case_count(60, 500)
STEPS_MAX = 60
NODE = object()


def written(value):
    writer = Writer(NODE, _values.Seen())
    state = {"value": writer.value(value)}
    writer.resolve_weak()
    return json.dumps({**state, "shared": {"#map": writer.shared}}, sort_keys=True)


class Program:
    """A module with the prelude, in which one `main` after the other is defined."""

    def __init__(self, is_lowered):
        self.is_lowered, self.entries = is_lowered, []
        name = f"program_{is_lowered}_{id(self)}"
        sys.modules[name] = module = types.ModuleType(name)
        self.scope = vars(module)
        manager = asynccontextmanager if is_lowered else contextlib.asynccontextmanager
        self.scope.update(Suspension=_frames.Suspension, asynccontextmanager=manager, ENTRIES=self.entries)
        self.define("def log(*values): ENTRIES.append(repr(values))\n" + PRELUDE)

    def define(self, source):
        if not self.is_lowered:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")  # Newer versions warn of a `return` in `finally`.
                return exec(source, self.scope)
        for plan in _frames.plans:
            plan.name = ""
        _load.run_module(compile_model(source, "program.py"), self.scope)
        _values.note_constants([{"__name__": "", "MISSING": self.scope.get("MISSING")}])

    def resume(self, coroutine, value, error):
        """Returns the coroutine for the next step, and what it awaits or a tuple with its result."""
        if not self.is_lowered:
            try:
                return coroutine, coroutine.throw(error) if error else coroutine.send(value)
            except StopIteration as stop:
                return None, (stop.value,)
        result = coroutine.resume(value, error)
        state = json.loads(written(coroutine))
        return Reader(NODE, state).value(state["value"]), result

    def run(self, seed):
        """All that one run logs, awaits, returns and raises."""
        dice, coroutine, value, error = random.Random(seed), self.scope["main"](), None, None
        self.entries.clear()
        try:
            for _ in range(STEPS_MAX):
                coroutine, result = self.resume(coroutine, value, error)
                self.entries.append(repr(result if type(result) is tuple else result.tag))
                if type(result) is tuple:
                    break
                value, error = dice.randrange(3), self.scope["Boom"]() if dice.random() < 0.08 else None
            else:
                entries = list(self.entries)
                # Otherwise the collector would run its `finally` blocks during a later run.
                with contextlib.suppress(Exception):
                    while not self.is_lowered:
                        coroutine.throw(self.scope["Boom"]()) if dice.random() < 0.3 else coroutine.send(0)
                return entries
        except Exception as raised:
            self.entries.append(f"raises {type(raised).__name__}")
        return list(self.entries)


class Await(unittest.TestCase):
    def compare(self, sources, run_count):
        real, lowered, step_count = Program(False), Program(True), 0
        for source in sources:
            real.define(source)
            lowered.define(source)
            for seed in range(run_count):
                expected = real.run(seed)
                self.assertEqual(lowered.run(seed), expected, source)
                step_count += len(expected)
        return step_count

    def test_random_programs_do_what_coroutines_do(self):
        sources = (Generator(random.Random(seed)).program() for seed in seeds(PROGRAMS))
        self.assertGreater(self.compare(sources, 2), PROGRAMS * 6)

    def test_closures_containers_and_context_managers_keep_their_identity(self):
        self.compare(WRITTEN, 8)

    def states(self, body, inputs):
        program = Program(True)
        program.define("async def main():\n" + textwrap.indent(textwrap.dedent(body), "    "))
        coroutine, states = program.scope["main"](), []
        for value in (None, *inputs):
            coroutine, _ = program.resume(coroutine, value, None)
            states.append(written(coroutine))
        return states

    def test_a_dead_variable_is_not_in_the_state(self):
        for use in (
            "for y in [x]: log(y)",
            "try:\n        y = x; log(y)\n    except Boom: pass",
            "if (y := x) > 0: log(y)",
            "match x:\n        case y: log(y)",
            "log(sum(x + y for y in (1, 2)))",
            "with Guard(x, 0) as y: log(y)",
        ):
            with self.subTest(use):
                self.assertEqual(len(set(self.states(f"while True:\n    x = await W(0)\n    {use}", [1, 2]))), 1)
        self.assertEqual(len(set(self.states("x = 0\nwhile True: x += await W(0)", [1, 2]))), 3)

    def test_what_a_state_cannot_hold_is_refused(self):
        with self.assertRaisesRegex(ModelError, "`items`: a task cannot keep a generator"):
            self.states("items = (x for x in 'ab')\nawait W(0)\nlog(*items)", [])
        for statement in ("x = (await f() for _ in y)", "x[await f()], y = z"):
            with self.subTest(statement), self.assertRaises(SyntaxError) as raised:
                compile_model(f"async def run(self):\n    {statement}", "model.py")
            self.assertEqual((raised.exception.lineno, "`await`" in raised.exception.msg), (2, True))


class Package(unittest.TestCase):
    def test_the_binary_embeds_every_module(self):
        listed = "".join((PYTHON.parent / f"src/external/{name}.rs").read_text() for name in ["launch", "programs"])
        for path in (PYTHON / "quorate").rglob("*.py"):
            name = path.relative_to(PYTHON / "quorate").with_suffix("").as_posix()
            self.assertTrue(f'"{name}"' in listed or name == "_boot", name)


class Values(unittest.TestCase):
    def value(self, dice, depth, is_key=False):
        kind = dice.randrange(1 if depth == 0 else 3 if is_key else 6)
        if kind == 0:
            return dice.choice([None, True, -(2**63), 7, "", "#node", "é\n"])
        items = [self.value(dice, depth - 1, is_key or kind in (2, 3, 5)) for _ in range(dice.randrange(4))]
        if kind == 5:
            return {key: self.value(dice, depth - 1) for key in items}
        return (tuple, frozenset, set, list)[kind - 1](items)

    def test_values_round_trip(self):
        for seed in range(500):
            value = self.value(random.Random(seed), 3)
            decoded = decode(json.loads(json.dumps(encode(value))))
            self.assertEqual((decoded, encode(decoded)), (value, encode(value)))

    def test_every_combination_of_orders_is_tried(self):
        def run(pick):
            _order.orders.begin(pick)
            return (*_order.Set("abcd"), *_order.Set([1, 2]))

        runs = [run(lambda _: 0)]
        runs += map(run, _order.orders.others())
        self.assertEqual((len(runs), len(set(runs))), (48, 48))
