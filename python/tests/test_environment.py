"""What a model in any language can ask of its environment: timeouts, connections, pools, restarts and time."""

import sys

from support import Case

# A client sends the requests 0 and 1, and the server answers the second. The description has `KEYS` added.
PROGRAM = """
import json, sys

def describe(request):
    global network
    network = request.get("network")
    always = lambda name: {"name": name, "kind": "always", "reads": ["seen"]}
    names = ["patient", "in-order", "connected", "first-life", "declared-network"]
    roles = [{"name": "server"}, {"name": "client"}]
    return {"version": 1, "model": {"roles": roles, "properties": [always(name) for name in names], **KEYS}}

def step(request):
    op, is_client, seen = request["op"], request["node"] == 1, request.get("state", {}).get("seen", [])
    if op == "start" and is_client:
        waits = [["await", "t", [0]]] * AWAITS
        effects = [["send", 0, 0], ["send", 0, 1], ["set_timer", "t", 3000, 3000], *waits]
        seen = ["restart %d" % request["restarts"]] if "restarts" in request else []
        return {"state": {"seen": seen + [network] * bool(network)}, "effects": effects}
    if op in ("start", "tick"):
        return {"state": {"seen": seen}, "effects": []}
    effects = [["cancel_timer", "t"]] if is_client else [["send", 1, "done"]] * (request["value"] == 1)
    return {"state": {"seen": seen + [request["value"]]}, "effects": effects}

def judge(request):
    server, client = (node["fields"].get("seen", []) for node in request["scene"]["nodes"])
    is_found = {
        "patient": "t" in client,
        "in-order": server[:2] == [1, 0],
        "connected": "closed" in server,
        "first-life": "restart 2" in client,
        "declared-network": "fifo" in client,
    }
    return {"found": f"{server} {client}" if is_found[request["condition"]] else None}

for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"describe": describe, "judge": judge}.get(request["op"], step)(request)), flush=True)
"""
CRASH = """--crashes '{ total = %d, of = ["client"] }'"""


class Environment(Case):
    def program(self, awaits=False, **keys):
        self.write("model", f"#!{sys.executable}\nKEYS, AWAITS = {keys!r}, {awaits}\n{PROGRAM}").chmod(0o755)

    def test_an_early_timeout_is_a_fault_with_the_budget_of_the_model(self):
        self.program(awaits=True, timeouts=1)
        check = "check ./model --property patient"
        self.quorate(check, 1, "at most 1 early timeout", "1 TIMEOUT client", "client times out before its answer")
        self.quorate(f"{check} --timeouts 0", 0)
        self.quorate(f"{check} --timeouts 0 --loss 1", 1, "1 LOST", "2 timeout client")
        self.quorate("check ./model --property first-life --search full --stats text", 0, "early-timeout")

    def test_a_timer_that_waits_needs_the_key_timeouts(self):
        self.program(awaits=True)
        self.quorate("check ./model", 2, "add the key `timeouts`")

    def test_options_override_the_time_of_the_model(self):
        self.program(awaits=True, timeouts=1, timing={"tick_ms": 1000, "delay_ms": 900}, not_explored=["a third try"])
        check = "check ./model --property patient"
        self.quorate(check, 0, "ticks of 1000 ms, messages take 0 to 1 ticks", "not explored: a third try")
        self.quorate(f"""{check} --timing '{{ mode = "timed", tick_ms = 500 }}'""", 0, "messages take 0 to 2 ticks")
        self.quorate(f"""{check} --timing '{{ mode = "timed", delay = 2 }}'""", 1, "ticks of 1000 ms")
        self.quorate(f"""{check} --timing '{{ mode = "timed", tick_ms = 1 }}'""", 2, "more than 255 ticks")
        self.quorate(f"{check} --timing asynchronous", 1, "TIMEOUT")

    def test_a_pool_keeps_no_order(self):
        self.program(network="fifo")
        self.quorate("check ./model --property in-order", 0)
        self.program(network="fifo", pools=[["client", "server"]])
        self.quorate("check ./model --property in-order", 1)

    def test_a_notice_comes_after_the_requests_of_a_client_that_has_crashed(self):
        self.program(connections=[{"between": ["client", "server"], "notice": "closed"}])
        self.quorate("check ./model --property connected", 0)
        self.quorate(f"check ./model --property connected {CRASH % 1}", 1, "violated after 4 steps", "1, 'closed']")

    def test_a_node_can_count_its_restarts(self):
        self.program(counts_restarts=["client"])
        self.quorate(f"check ./model --property first-life {CRASH % 1}", 0)
        self.quorate(f"check ./model --property first-life {CRASH % 2}", 1, "restart 2")

    def test_a_model_can_learn_the_network_of_the_check(self):
        for reads_network, code in ((False, 0), (True, 1)):
            self.program(reads_network=reads_network)
            self.quorate("check ./model --property declared-network --network fifo", code)

    def test_wrong_descriptions_are_refused(self):
        for keys, text in (
            ({"pools": [["client", "sever"]]}, '`pools` names "sever", which is no role; did you mean `server`?'),
            ({"timing": {"tick_ms": 0}}, "`timing.tick_ms` must be at least 1"),
            ({"timing": {"tick_ms": 1, "delay_ms": 256}}, "more than 255 ticks"),
        ):
            self.program(**keys)
            self.quorate("check ./model", 2, text)
