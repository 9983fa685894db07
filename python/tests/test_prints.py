"""What a model prints: a little during the search, and everything along a counterexample."""

import json
import subprocess

from support import Case

COUNTER = """
    class Counter(Node):
        n = 0
        def start(self):
            print("started")
            self.set_timer(self.count)
        def count(self):
            print("counts", "{")
            print("n =", self.n)
            self.n += 1
            self.set_timer(self.count)
    counter = Counter.one()
    @always
    def small():
        print("a property")
        assert counter.n < 50
"""


class Prints(Case):
    def test_a_search_shows_few_and_a_counterexample_all(self) -> None:
        self.model(COUNTER)
        command = "check model.py --threads 1 --output json --output text=text"
        out, err = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()
        self.assertIn("a property", err)
        self.assertIn("the model prints more", err)
        self.assertLess(err.count("counts {"), 5)

        (finding,) = json.loads(out)["checks"][0]["findings"]
        self.assertEqual([step["printed"] for step in finding["steps"]], [f"counts {{\nn = {n}\n" for n in range(50)])
        text = (self.folder / "text").read_text()
        self.assertIn("the start prints: started\n", text)
        self.assertIn("step 50 prints: counts {\n                n = 49\n", text)
