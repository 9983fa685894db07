"""Steps without the dormant tasks give the same search as steps of the whole node."""

import json
import subprocess
from random import Random

from laws.requests import CLIENTS, STEPS, model
from support import Case, long
from test_names import FIRST_SEED, MODELS

TIES = [
    "self.count += 1\nawait sleep(1)\nawait until(lambda: self.count > 1)",
    "async with self.lock:\n    await sleep(1)",
    "self.last and self.last.cancel()\nself.last = spawn(self.ask(key))",
    "seen = self.seen\nawait sleep(1)\nself.seen = [len(seen)]\nseen.append(0)",
    "spawn(self.ask(key))",
    "self.call = spawn(backend.echo(key))\nawait sleep(1)\nawait self.call",
]
FIELDS = "class Api(Node):\n    count = 0\n    lock = Lock()\n    last = call = None\n    seen = []\n"
ENVIRONMENTS = ["", "--network fifo", "--crashes '{total=1,of=[\"sql\"]}'", "--timing '{mode=\"timed\",delay=1}'"]
SWITCH = """
from quorate._tasks import dormant, loop
def groups(*arguments):
    print("(a step in Python)")
    return dormant.dormant_groups(*arguments) if {} else []
loop.dormant_groups = groups
"""


class Dormant(Case):
    def search(self, source, options):
        self.model(source)
        self.env["QUORATE_PRINT"] = "all"
        command = f"check model.py --search full --keep-going --threads 1 --max-depth 12 --output json {options}"
        out, err = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()
        self.assertIn('"widths"', out, err)
        (report,) = json.loads(out)["checks"]
        verdicts = [it["verdict"] for it in report["properties"]]
        return (report["statistics"]["widths"], report["statistics"]["generated"], verdicts), err.count("(a step in")

    def saved_calls(self, steps, clients, options):
        source = model(steps, clients).replace("class Api(Node):\n", FIELDS)
        plain, plain_calls = self.search(source + SWITCH.format(False), options)
        fast, fast_calls = self.search(source + SWITCH.format(True), options)
        self.assertEqual(fast, plain, (steps, clients, options))
        return plain_calls - fast_calls

    @long
    def test_tasks_that_share_something_take_part_in_each_step(self):
        for tie in TIES:
            self.saved_calls([tie], CLIENTS[1], "")

    def test_a_closed_connection_reaches_every_task(self):
        self.saved_calls(["with suppress(ConnectionError):\n    await db.get('t', 0)"], CLIENTS[0], ENVIRONMENTS[2])

    def test_independent_tasks_need_fewer_calls(self):
        self.assertGreater(self.saved_calls(["await sleep(1)"] * 4, CLIENTS[0], ""), 30)

    @long
    def test_random_services_have_the_same_states(self):
        for seed in range(FIRST_SEED, FIRST_SEED + MODELS):
            random = Random(seed)
            self.saved_calls(random.sample(STEPS + TIES, 2), random.choice(CLIENTS), random.choice(ENVIRONMENTS))
