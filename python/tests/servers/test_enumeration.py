"""The search loses no outcome."""

import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from effort import FIRST_SEED, case_count  # noqa: E402

COUNT = case_count(8, 8)


def compare(*arguments):
    command = [sys.executable, "-B", Path(__file__).with_name("enumeration.py"), *map(str, arguments)]
    ran = subprocess.run(command, capture_output=True, text=True)
    return ran.stdout + ran.stderr


class Enumeration(unittest.TestCase):
    def test_search_has_the_outcomes_of_all_schedules(self):
        for store in ["postgres", "redis"]:
            with self.subTest(store):
                self.assertIn(f"{COUNT} programs, 0 differences", compare(store, FIRST_SEED, COUNT))

    def test_planted_flaws_are_found(self):
        for store, flaw in [("postgres", "tail"), ("redis", "tail"), ("redis", "harmless")]:
            with self.subTest(store=store, flaw=flaw):
                self.assertIn("1 programs, 1 differences", compare(store, 0, 1, flaw))
        self.assertIn("1 programs, 1 differences", compare("postgres", 2, 1, "overlap"))
