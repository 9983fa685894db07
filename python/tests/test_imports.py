"""The modules of the Python library import each other without a cycle, also for their types."""

import ast
import unittest
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def imported_by(file: Path) -> set[Path]:
    """The files of its relative imports, wherever they stand."""
    files = set()
    for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ImportFrom) and node.level:
            module = file.parents[node.level - 1].joinpath(*(node.module or "").split("."))
            for alias in node.names:
                places = [module / alias.name, module]
                candidates = [it for place in places for it in (place / "__init__.py", place.with_suffix(".py"))]
                files.add(next(it for it in candidates if it.exists()))
    return files


class Imports(unittest.TestCase):
    def test_there_is_no_cycle(self) -> None:
        graph = {file: imported_by(file) for file in ROOT.glob("quorate*/**/*.py")}
        self.assertIn(ROOT / "quorate/_tasks/writer.py", graph[ROOT / "quorate/_tasks/loop.py"])
        try:
            TopologicalSorter(graph).prepare()
        except CycleError as error:
            self.fail(" is imported by ".join(str(file.relative_to(ROOT)) for file in error.args[1]))
