"""One client has the same verdicts in Rust and in Python, and leaves the same contents in its store.

`laws/one_client.rs` and `laws/one_client.py` run three operations on one store. For each content of the store and each
result of the client there is a witness. So two searches that reach the same witnesses have seen the same outcomes.
"""

import itertools
import json
import random

from effort import case_count, seeds
from support import PYTHON, Case

STORES = ["redis", "sql", "etcd", "zookeeper", "queue", "bucket"]
FAULTS = ["", "loss = 1", "crashes = { total = 1, of = ['client'] }", "crashes = 1", "partitions = 1", "pauses = 1"]
OUTCOMES = list(itertools.product(range(4), (False, True), (0, 1, 2, 3, 5)))
"""The content, whether the first operation has failed, and the last result."""


def name_of(content, has_first_failed, last):
    return f"has_{content}_after_{'failure' if has_first_failed else 'success'}_and_{last}"


def in_rust(content, has_first_failed, last):
    stores = "redis, db, etcd, zk, queue, bucket"
    body = f"ends_with(&client[0].results, {json.dumps(has_first_failed)}, {last}) && content({stores}) == {content}"
    return f"sometimes {name_of(content, has_first_failed, last)}(client, {stores}) {{ {body} }}"


def in_python(*outcome):
    return f"from quorate import sometimes\n@sometimes\ndef {name_of(*outcome)}():\n    return shows{outcome}\n"


def draw(seed):
    """The parameters and the fault of a check. Consecutive seeds cover each store under each fault."""
    rng = random.Random(seed)
    store = STORES[seed % len(STORES)]
    fault = FAULTS[seed // len(STORES) % len(FAULTS)]
    params = {"store": store, **{name: rng.randrange(5) for name in ("first", "second", "third")}}
    params |= {"timed": rng.random() < 0.4, "retries": rng.choice([0, 2])}
    return params | {"clients": 1 if fault or params["timed"] else 2}, fault


class Law(Case):
    def verdicts_in(self, file, cases):
        lines = [f'protocol = "{file}"']
        for number, (params, fault) in enumerate(cases):
            table = ", ".join(f"{key} = {json.dumps(value)}" for key, value in params.items())
            lines += ["[[check]]", f'name = "case {number}"', f"params = {{ {table} }}", f"faults = {{ {fault} }}"]
            if params["timed"] and file.endswith(".rs"):
                lines.append('time = { mode = "timed", tick_ms = 1000, delay = 1 }')
        self.write("spec.toml", "\n".join(lines))

        # No check reaches all witnesses.
        checks = json.loads(self.quorate("check spec.toml --output json", 1))["checks"]
        return [{it["name"]: it["verdict"] for it in check["properties"]} for check in checks]

    def test_a_client_has_the_same_outcomes_in_both_languages(self):
        for file, mark, witness in (("one_client.rs", "// ", in_rust), ("one_client.py", "# ", in_python)):
            source = (PYTHON / "tests/laws" / file).read_text()
            self.write(file, source.replace(mark + "PROPERTIES", "\n".join(itertools.starmap(witness, OUTCOMES))))

        # The searches are small, so optimising would take longer than it saves.
        self.env["RUSTFLAGS"] = "-Copt-level=0"
        cases = [draw(seed) for seed in seeds(case_count(36, 360))]
        both = [self.verdicts_in(file, cases) for file in ("one_client.rs", "one_client.py")]
        for case, rust, python in zip(cases, *both, strict=True):
            with self.subTest(case):
                self.assertEqual([it for it, verdict in python.items() if verdict == "undecided"], [])
                self.assertIn("reachable", python.values())
                self.assertEqual({it: (rust[it], verdict) for it, verdict in python.items() if rust[it] != verdict}, {})
