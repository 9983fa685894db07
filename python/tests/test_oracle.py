"""Quorate against an explorer that shares no code with it, on random models."""

import json
import random

from effort import FIRST_SEED, case_count
from oracle.explorer import Explorer, TooLarge
from oracle.generator import Generator
from oracle.library import Model
from support import Case

MODELS = case_count(10, 40)
STATES_MIN, STATES_MAX = 10, 1000


def properties(generator, explorer, *, may_fail):
    """Properties at the edge of what the explorer has seen: kind, expression, verdict and length of the run."""
    for _ in range(2):
        one, other, third = (generator.reading() for _ in range(3))
        for kind, reading in (
            ("always", f"({one[0]}, {other[0]})"),
            ("always", f"({one[0]} or {third[0]})"),
            ("always_step", f"({one[1]}, {one[0]})"),
            ("always_step", f"({third[1]}, {third[0]} and {other[0]})"),
        ):
            values = explorer.values(reading, of_steps=kind == "always_step")
            yield kind, f"{reading} in {list(values)}", "holds", None
            for value, steps in list(values.items())[-1:]:
                if may_fail:
                    yield kind, f"{reading} != {value}", "violated", steps
                elif kind == "always":
                    yield "sometimes", f"{reading} == {value}", "reachable", steps


def spec(environment, verdicts):
    faults = [f"{name} = 1" for name in ("loss", "duplicates") if name in environment]
    if "crashes" in environment:
        faults.append(f'crashes = {{ total = 1, within_steps = "{environment["within_steps"]}" }}')
    expect = ", ".join(f'{name} = "{verdict}"' for name, verdict in verdicts.items())
    check = f'network = "{environment["network"]}"\nfaults = {{ {", ".join(faults)} }}\nexpect = {{ {expect} }}'
    # A random property may read only what never changes. It is then not tested, which `compare` confirms.
    check += '\nundecided = "allowed"'
    full = f'[[check]]\nname = "full"\nsearch = "full"\n{check}'
    reduced = f'[[check]]\nname = "reduced"\nsearch = "reduced"\nlimits = {{ states = 300 }}\n{check}'
    return f'protocol = "model.py"\n{full}\n{reduced}'


class Oracle(Case):
    def test_random_models_have_the_verdicts_runs_counts_and_lines_of_the_plain_explorer(self):
        seed, compared = FIRST_SEED - 1, 0
        while compared < MODELS:
            generator = Generator(random.Random(seed := seed + 1))
            try:
                explorer = Explorer(Model(generator.text), STATES_MAX, **generator.environment)
            except TooLarge:
                continue
            if len(explorer.depths) >= STATES_MIN:
                compared += 1
                with self.subTest(seed=seed, awaits=generator.has_awaits, **generator.environment):
                    self.compare(generator, explorer, may_fail=bool(seed % 2))

    def compare(self, generator, explorer, *, may_fail):
        claims = {f"p{ix}": it for ix, it in enumerate(properties(generator, explorer, may_fail=may_fail))}
        functions = "".join(f"@{it[0]}\ndef {name}(): return {it[1]}\n" for name, it in claims.items())
        self.write("model.py", generator.text + functions)
        self.write("spec.toml", spec(generator.environment, {name: it[2] for name, it in claims.items()}))
        full, reduced = json.loads(self.quorate("check spec.toml --threads 1 --output json", 0))["checks"]
        for row in full["properties"][:-1]:
            self.assertEqual((row["verdict"], row.get("steps")), claims[row["name"]][2:], claims[row["name"]])
            if "not_tested" in row:
                kind, expression, *_ = claims[row["name"]]
                reading = expression.rpartition(" in ")[0]
                self.assertLessEqual(len(explorer.values(reading, of_steps=kind == "always_step")), 1, reading)
        # The explorer keeps more of a coroutine than quorate does.
        if not generator.has_awaits:
            self.assertEqual(full["statistics"]["distinct"], len(explorer.depths))
        if not may_fail:
            self.assertEqual(self.never_ran(full), self.unreached(generator.text, explorer))
            self.assertLessEqual(self.never_ran(reduced), self.never_ran(full))

    def never_ran(self, check):
        """The lines in the warnings, without those that only begin a method."""
        lines = (self.folder / "model.py").read_text().splitlines()
        ranges = [it for it in check.get("warnings", ()) if it["word"] == "never-ran"]
        numbers = {number for it in ranges for number in range(it["line"], it["last_line"] + 1)}
        return {number for number in numbers if lines[number - 1].startswith(" " * 8)}

    def unreached(self, text, explorer):
        lines = list(enumerate(text.splitlines(), 1))
        first = next(number for number, line in lines if line.endswith("(Node):"))
        return {number for number, line in lines[first:] if line.startswith(" " * 8)} - explorer.lines
