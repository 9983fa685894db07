"""The outcomes that the proxy finds. It runs in another process, and is asked through the model protocol."""

import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

from .plain import CLIENT, canonical, key_lines

PYTHON = Path(__file__).resolve().parents[3]
SERVE = """import sys, quorate_proxy.serve
quorate_proxy.serve.serve(sys.stdin.buffer, sys.stdout.buffer)"""


def row_lines(store, state):
    rows = state["changed"]["#map"]
    if store == "postgres":
        return [re.sub(r"\[#\d+\]", "", f"{label} {text}") for label, text in rows]
    return [line for key, text in rows for line in key_lines(key, text.strip("[]").split(", "))]


def outcomes(program):
    """Each outcome, and whether the property `outcome` holds in it."""
    check = {
        "name": "it",
        "stores": [program.store],
        "setup": shlex.join([*CLIENT, program.store, program.schema]) if program.schema else None,
        "clients": ["exec " + shlex.join([*CLIENT, program.store, *requests]) for requests in program.clients],
        "reruns": program.reruns,
        "ticks_ms": [],
    }
    source = "".join(path.read_text() for path in sorted(PYTHON.glob("quorate_proxy/**/*.c")))
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, "-Bc", SERVE], cwd=PYTHON, text=True, **pipes) as proxy:

        def ask(**request):
            print(json.dumps(request), file=proxy.stdin, flush=True)
            answer = json.loads(proxy.stdout.readline())
            assert "error" not in answer, answer
            return answer

        print(json.dumps({"checks": [check], "library": source}), file=proxy.stdin)
        ask(op="describe", params={})
        found = set()
        seen = set()
        waiting = [(ask(op="start"), [])]
        while waiting:
            answer, outputs = waiting.pop()
            state = answer["state"]
            if state["~key"] in seen:
                continue
            seen.add(state["~key"])
            printed = re.findall(r"(client\d) prints `(.*?)`", str(answer["effects"]))
            outputs = outputs + [" ".join(it) for it in printed]
            options = answer["effects"][-1][2]
            waiting += [(ask(op="choice", state=state, value=option), outputs) for option in options]
            if not options:
                verdict = ask(op="judge", condition="outcome", scene={"nodes": [{"fields": state}]})
                found.add((canonical(outputs + row_lines(program.store, state)), verdict["found"] is None))
        return found
