"""A model that speaks the protocol itself: one node that stands for a server and two clients, with every caveat."""

import json
import sys
from typing import Any

CLIENTS = ["ann", "bob"]
MODEL = {
    "roles": [{"name": "server", "store": "redis"}],
    "lanes": [{"name": name, "kind": "client", "command": "./add.sh"} for name in CLIENTS],
    "setting": "two clients",
    "params": [{"name": "most", "default": 2}],
    "not_explored": ["a third client"],
    "properties": [{"name": "few", "kind": "always", "reads": ["count"]}],
    "assumptions": [{"name": "once", "reads": ["count"]}],
}
limits = {"once": 1}


def step(count: int) -> dict[str, Any]:
    """The clients take turns."""
    caveats = [
        [("not-explored", "a third client"), ("not-explored", "a full disk")],
        [("kinder-store", "it never evicts")],
        [("kinder-store", "it never evicts"), ("bound-reached", "2 requests"), ("warning", "bob comes second")],
    ]
    choice = ["choose", "next", CLIENTS[count : count + 1]]
    return {"state": {"count": count}, "effects": [choice, *(["caveat", *it] for it in caveats[count])]}


def answer(request: dict[str, Any]) -> dict[str, Any]:
    match request["op"]:
        case "describe":
            limits["few"] = request["params"].get("most", 2)
            return {"version": 1, "labels": True, "caveats": True, "model": MODEL}
        case "label":
            return {"label": "INCR", "kind": "request", "actor": request["value"], "target": "server"}
        case "caveats":
            return {"caveats": [{"kind": "assumes", "text": "clients repeat themselves"}]}
        case "judge":
            count = request["scene"]["nodes"][0]["fields"].get("count", 0)
            return {"found": "too many" if count > limits[request["condition"]] else None}
    return step(request["state"]["count"] + 1 if request["op"] == "choice" else 0)


if __name__ == "__main__":
    for line in sys.stdin:
        print(json.dumps(answer(json.loads(line))), flush=True)
