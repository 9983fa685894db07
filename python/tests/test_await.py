"""`async def` as the library runs it. The oracle is the same source as a real coroutine."""

import json
import os
import random
import sys
import textwrap
import unittest

from support import PYTHON

sys.path.insert(0, str(PYTHON))

from quorate import _load, _order, _tasks  # noqa: E402
from quorate._context import HANDLER, LOADING, context  # noqa: E402
from quorate._rewrite import compile_model  # noqa: E402
from quorate._values import decode, encode  # noqa: E402

PROGRAMS = int(os.environ.get("QUORATE_TEST_PROGRAMS", 60))
STEPS_MAX = 60


def expression(dice, helpers):
    """It has one await at most where a value is pending."""
    name, number = dice.choice("abc"), dice.randrange(3)
    wait = dice.choice([f"await choose({number}, {name})", *(f"await self.{it}({name}, key=b)" for it in helpers)])
    forms = [name, f"self.log.count({name})", wait, f"(not {wait})", f"({name} - {wait})", f"max({name}, {wait})"]
    forms += [f"({name} and {wait})", f"({wait} or await choose(0, 2))", f"({wait} if {name} else await choose(1, 2))"]
    return dice.choice([*forms, f"({name} if {wait} else 5)", f"await choose({wait}, 1)", f"PAIR[({wait}) % 2]"])


def block(dice, helpers, depth, is_in_loop=False):
    def inner(is_loop=is_in_loop):
        return textwrap.indent(block(dice, helpers, depth - 1, is_loop), "    ")

    lines = []
    for _ in range(dice.randint(1, 3)):
        name, value = dice.choice("abc"), expression(dice, helpers)
        simple = [f"{name} = {value}", f"{name} += {value}", f"self.log.append({name})", f"self.last = {value}"]
        jumps = [f"return {value}", "raise ValueError", *(["break", "continue"] if is_in_loop else [])]
        kind = dice.randrange(9 if depth else 4)
        if kind < 3:
            lines.append(dice.choice(simple))
        elif kind == 3:
            lines.append(f"if {name} == 1: {dice.choice(jumps)}")
        elif kind == 4:
            lines.append(f"if {value}:\n{inner()}\nelse:\n{inner()}")
        elif kind == 5:
            lines.append(f"while (c := await choose(0, 1)):\n{inner(True)}\nelse:\n{inner()}")
        elif kind < 8:
            items = dice.choice(["PAIR", "[a, a]", "range(b % 3)", "reversed(PAIR)", "await choose((), (1, 0))"])
            lines.append(f"for {name} in {items}:\n{inner(True)}\nelse:\n{inner()}")
        else:
            lines.append(f"try:\n{inner()}\nexcept ValueError:\n    self.log.append(-1)")
    return "\n".join(lines)


def program(dice):
    inner, middle, outer = (
        textwrap.indent(block(dice, helpers, 2), " " * 8) for helpers in ([], ["inner"], ["inner", "middle"])
    )
    end = "        self.log.append((a, b, c))\n        return b"
    return (
        "PAIR = [2, 1]\nclass Role:\n"
        f"    async def inner(self, a, *, key):\n        b, c = key, 0\n{inner}\n{end}\n"
        f"    async def middle(self, c, key=0):\n        a, b = 1, key\n{middle}\n{end}\n"
        f"    async def run(self):\n        a, b, c = 0, 1, 2\n{outer}\n{end}\n"
    )


class RealChoice:
    def __init__(self, *options):
        self.options = options

    def __await__(self):
        return (yield self.options)


def new_node(module):
    node = module["Role"]()
    node.log, node.last, node.sender, node._methods = [], None, None, {"run": None}
    return node


def run_for_real(source, dice):
    module = {"choose": RealChoice}
    exec(source, module)
    node, answer, steps = new_node(module), None, []
    task = node.run()
    try:
        for _ in range(STEPS_MAX):
            options = sorted(task.send(answer), key=lambda option: repr(encode(option)))
            steps.append((options, list(node.log), node.last))
            answer = dice.choice(options)
    except (StopIteration, ValueError) as end:
        steps.append((type(end), node.log, node.last))
    return steps


def run_rewritten(source, dice):
    module = {"choose": _tasks.choose, "__builtins__": _load._BUILTINS, "__name__": "model"}
    context.phase = LOADING
    _tasks._functions.clear()
    exec(compile_model(source, "model.py"), module)
    context.phase = HANDLER
    node, waiting, answer, steps = new_node(module), None, None, []
    try:
        for _ in range(STEPS_MAX):
            context.effects = []
            waiting = _tasks.proceed(node, waiting, answer, set()) if answer else _tasks.begin(node, set())
            if waiting is None:
                raise StopIteration
            waiting = json.loads(json.dumps(waiting))
            answers = [option["Return"] for option in context.effects[0][2]]
            steps.append(([decode(it["value"]) for it in answers], list(node.log), node.last))
            answer = dice.choice(answers)
    except (StopIteration, ValueError) as end:
        steps.append((type(end), node.log, node.last))
    return steps


class Await(unittest.TestCase):
    def test_random_programs_do_what_coroutines_do(self):
        step_count = 0
        for seed in range(PROGRAMS):
            source = program(random.Random(seed))
            real = run_for_real(source, random.Random(seed))
            self.assertEqual(run_rewritten(source, random.Random(seed)), real, source)
            step_count += len(real)
        self.assertGreater(step_count, PROGRAMS * 3)

    def test_an_await_that_would_leave_hidden_state_is_refused_with_its_line(self):
        for statement in (
            "self.total += await f()",
            "x = self.total + await f()",
            "x = await f() + await f()",
            "self.log.append(await f())",
            "x = [await f() for _ in y]",
            "x = y + await f(y := 1)",
            "x[await f()] = 1",
            "with y: await f()",
            "for x in self.items(3): await f()",
            "async for x in y: pass",
            "try: await f()\nfinally: pass",
            "try: await f()\nexcept: pass",
            "try: pass\nexcept ValueError: await f()",
        ):
            with self.subTest(statement), self.assertRaises(SyntaxError) as raised:
                compile_model("async def run(self):\n" + textwrap.indent(statement, "    "), "model.py")
            self.assertEqual((raised.exception.lineno, "`" in raised.exception.msg), (2, True))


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
