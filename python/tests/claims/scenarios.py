"""A scenario from a trace: some of its steps, in their order, each with some of what is known about it."""

import json
from random import Random
from typing import Any

EVENTS = {"deliver": "receive", "timeout": "timeout", "choose": "choose", "crash": "crash", "restart": "restart"}


def whole(trace: dict[str, Any]) -> list[dict[str, Any]]:
    """A line for each step of a node that a log can name."""
    lines = []
    for step in trace["steps"]:
        action = step["action"]
        if action["kind"] not in EVENTS:
            continue

        node = action.get("node") or action["to"]
        line = {"node": node, "event": EVENTS[action["kind"]]}
        if action["kind"] == "deliver":
            line["from"] = action["from"]

        changes = [it for it in step["changes"] if it.get("node") == node and it["part"] == "state" and it["path"]]
        if state := {it["path"]: it["after"] for it in changes if "after" in it}:
            line["state"] = state
        lines.append(line)
    return lines


def thinned(lines: list[dict[str, Any]], random: Random) -> list[dict[str, Any]]:
    """The last line and some of the others. A line with a state may lose its event."""
    kept = [line for line in lines[:-1] if random.random() < 0.5] + lines[-1:]
    return [
        {"node": line["node"], "state": line["state"]} if "state" in line and random.random() < 0.5 else line
        for line in kept
    ]


def as_text(lines: list[dict[str, Any]]) -> str:
    return "".join(json.dumps(line) + "\n" for line in lines)
