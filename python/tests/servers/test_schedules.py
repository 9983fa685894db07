"""The proxy finds the outcomes of all schedules of real processes, and judges each as the oracle does."""

import sys
import unittest
from pathlib import Path

from schedules import generate, plain, proxied

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from effort import IS_NIGHTLY, MULTIPLE, seeds  # noqa: E402

SAMPLE = {"postgres": [7, 11, 16, 24, 26], "redis": [6, 8, 15]}


class Schedules(unittest.TestCase):
    def compare(self, store):
        with plain.server(store) as (path, admin):
            for seed in seeds(len(SAMPLE[store]) * MULTIPLE) if IS_NIGHTLY else SAMPLE[store]:
                program = generate.generated(store, seed)
                with self.subTest(seed=seed, clients=program.clients, reruns=program.reruns):
                    self.assertEqual(proxied.outcomes(program), plain.outcomes(program, path, admin))

    def test_postgres(self):
        self.compare("postgres")

    def test_redis(self):
        self.compare("redis")
