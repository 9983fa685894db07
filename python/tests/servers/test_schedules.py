"""The proxy finds the outcomes of all schedules of real processes, and judges each as the oracle does.

`QUORATE_TEST_PROGRAMS` sets the number of generated programs for each store.
"""

import os
import unittest

from schedules import generate, plain, proxied

SAMPLE = {"postgres": [7, 11, 16, 24, 26], "redis": [6, 8, 15]}


class Schedules(unittest.TestCase):
    def compare(self, store):
        count = int(os.environ.get("QUORATE_TEST_PROGRAMS", "0"))
        with plain.server(store) as (path, admin):
            for seed in range(count) or SAMPLE[store]:
                program = generate.generated(store, seed)
                with self.subTest(seed=seed, clients=program.clients, reruns=program.reruns):
                    self.assertEqual(proxied.outcomes(program), plain.outcomes(program, path, admin))

    def test_postgres(self):
        self.compare("postgres")

    def test_redis(self):
        self.compare("redis")
