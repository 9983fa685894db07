"""The syntax of newer versions of Python. `.ci/python versions` runs these tests with the newest."""

import ast
import sys
import unittest
from unittest.mock import patch

from support import PYTHON, Case
from test_await import Program

sys.path.insert(0, str(PYTHON))

from quorate import _grammar, _rewrite  # noqa: E402

needs_3_14 = unittest.skipIf(sys.version_info < (3, 14), "the syntax is that of Python 3.14")
needs_3_15 = unittest.skipIf(sys.version_info < (3, 15), "the syntax is that of Python 3.15")

CLIENT = """
class Client(Node):
    got = 0
    def start(self): self.set_timer(self.go)
    def go(self): self.got = {}
client = Client.one()
@no_deadlock
def gets_two(): assert client.got == 2
"""


class LikeCoroutines(unittest.TestCase):
    def compare(self, *expressions: str) -> None:
        real = Program(is_lowered=False)
        lowered = Program(is_lowered=True)
        for expression in expressions:
            source = f"async def main():\n    x = [7]\n    log({expression})"
            _grammar.refuse_unknown_syntax(ast.parse(source), "program.py")
            real.define(source)
            lowered.define(source)

            for seed in range(8):
                self.assertEqual(lowered.run(seed), real.run(seed), expression)

    @needs_3_14
    def test_template_strings(self) -> None:
        self.compare(
            't"{await W(1)} and {await W(2)}"',
            't"{x!r:>{await W(1)}}{x.append(8)}{await W(2)=}{x:{x[0]}}"',
            """t"{f'{x}{await W(1)}'!s:5}{t'{x}{await W(2)}'}" """,
        )

    @needs_3_15
    def test_comprehensions_that_unpack(self) -> None:
        self.compare(
            "[*range(await W(i)) for i in range(3)]",
            "[*x for i in range(3) if await W(i) for _ in [x.append(i)]]",
            "[*[*(i, await W(j)) for j in x] async for i in stream(2)]",
            "sorted({*(i, await W(i)) for i in range(3)})",
            "sorted({**{await W(i): i} for i in range(3)}.items())",
            "list(*x for _ in range(await W(0)))",
            "[*await W(0) for _ in x]",
            "{**[(1, await W(0))] for _ in x}",
        )


@needs_3_15
class LazyImports(Case):
    def test_a_handler_may_be_the_first_to_use_one(self) -> None:
        self.write("parts/__init__.py", "")
        self.write("parts/one.py", "lazy from .two import TWO\nONE = 1\ndef two(): return TWO")
        self.write("parts/two.py", "lazy from .one import ONE\nTWO = 2")
        self.write("parts/three.py", "THREE = 3")

        for imports, value in {
            "lazy import math, not_installed": "math.isqrt(4)",
            "lazy from math import isqrt as root": "root(4)",
            "__lazy_modules__ = ['math']\nimport math": "math.isqrt(4)",
            "lazy from parts.one import two": "two()",
            "lazy from parts import one": "one.two()",
            "lazy import parts.three, parts.one": "parts.three.THREE - parts.one.ONE",
        }.items():
            with self.subTest(imports):
                self.model(imports + CLIENT.format(value))
                self.quorate("check model.py", 0)

    def test_the_globals_of_its_module_are_watched(self) -> None:
        self.write("helper.py", "items = [2, 2]")
        self.model("lazy import helper" + CLIENT.format("helper.items.pop()"))
        self.quorate("check model.py", 2, "it changes `items`")


class Labels(Case):
    def test_none_is_shown_only_if_the_handler_has_other_results(self) -> None:
        self.model("""
            class Server(Node):
                def nothing(self): pass
                def maybe(self, x): return x or None
            class Client(Node):
                async def run(self):
                    await server.nothing()
                    assert await server.maybe(0)
            server, client = Server.one(), Client.one()
        """)
        printed = self.quorate("check model.py", 1, "nothing returns", "maybe returns None")
        self.assertNotIn("nothing returns None", printed)


class FutureSyntax(unittest.TestCase):
    def test_it_is_refused_by_name(self) -> None:
        """Today's syntax stands for it, with a table that lacks one thing."""
        for source, kind, fields, name in (
            ("a @ b", "MatMult", None, "`MatMult`"),
            ("raise a from b", "Raise", {"exc": "?"}, "`Raise` with `cause`"),
            ("{**a}", "Dict", {"keys": "", "values": ""}, "`Dict` without `keys`"),
            ("{*a}", "Set", {"elts": ""}, "`*` in `Set`"),
        ):
            known = {key: it for key, it in {**_grammar.KNOWN, kind: fields}.items() if it is not None}
            with patch.object(_grammar, "KNOWN", known), patch.object(_rewrite, "NEWEST_PYTHON", (3, 9)):
                with self.assertRaises(SyntaxError) as raised:
                    _rewrite.compile_model(f"raise a\n{source}", "model.py")
                self.assertIn(name, raised.exception.msg)
                self.assertEqual(raised.exception.lineno, 2)

    def test_the_shipped_models_and_stores_have_none(self) -> None:
        for file in [*PYTHON.glob("examples/*.py"), *PYTHON.glob("quorate/stores/*.py")]:
            _grammar.refuse_unknown_syntax(ast.parse(file.read_bytes()), str(file))
