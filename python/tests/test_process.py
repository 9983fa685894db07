"""Child processes: another language, bad answers, and the end of the child."""

import os
import signal
import subprocess
from pathlib import Path

from support import Case

DESCRIPTION = '{"version":1,"model":{"roles":[{"name":"node"}]}}'
SAVER = """#!/usr/bin/env python3
import json, sys
more, is_optional = [], False
ends = {"name": "ends", "kind": "eventually", "reads": ["done"], "reads_disk": True}
model = {"roles": [{"name": "node"}], "buffered": ["done"], "marks": ["optional"], "properties": [ends]}
for request in map(json.loads, sys.stdin):
    if request["op"] == "describe":
        answer = {"version": 1, "model": model}
    elif request["op"] == "start":
        answer = {"state": {"done": 0}, "effects": [["set_timer", {"Save": {"~optional": is_optional}}]]}
    elif request["op"] == "timer":
        effects = [["caveat", "assumes", "a"], ["cut"]] if request["state"]["done"] else [["save", {"done": 1}], *more]
        answer = {"state": {"done": 1}, "effects": effects}
    else:
        answer = {"found": None if request["scene"]["nodes"][0]["fields"]["done"] else "it has not saved"}
    print(json.dumps(answer), flush=True)
"""


def is_running(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


class Processes(Case):
    def test_a_model_in_perl_has_the_states_of_the_one_in_python(self):
        self.copy("examples/counter.pl")
        self.copy("examples/counter.py")
        perl, python = (self.report(f"check ./counter.{it} -p clients=3", 1) for it in ("pl", "py"))
        self.assertEqual(perl["statistics"]["distinct"], python["statistics"]["distinct"])
        self.quorate("check ./counter.pl", 1, "2 writes are acknowledged, and the number is 1", "--load ./counter.pl")
        self.quorate("check ./counter.pl -p atomic=true --reduce symmetry", 0)
        self.write(
            "specs/counter.toml", 'protocol = "../counter.pl"\n[[check]]\nname = "a"\nparams = { atomic = true }'
        )
        self.quorate("check", 0)

    def test_each_slip_gets_a_warning(self):
        self.write("model", SAVER).chmod(0o755)
        self.assertNotIn("warning", self.quorate("check ./model", 0))
        for right, wrong, text in (
            ('"reads": ["done"]', '"reads": ["done", "dnoe"]', "`dnoe`, which no node has had; did you mean `done`?"),
            ('"buffered": ["done"]', '"buffered": ["dnoe"]', "`buffered` has the field `dnoe`, which no disk has had"),
            ('["save", {"done": 1}]', '["save", {"end": 1}]', "no disk has had a field of its `reads`"),
            ('"~optional": is_optional', '"~owner": 1', "only an option can have it"),
            ('{"Save": {"~optional": is_optional}}', '{"~optional": 1}', "it is no field of a variant"),
            ("[], False", '[["record", 1]], False', "`model` lacks `history`"),
            ('["save", {"done": 1}]', '["save", {"Done": 1}]', "no disk has had; did you mean `Done`?"),
            ('{"name": "node"}', '{"name": "node", "buffered": ["log"]}', "which no disk of node has had"),
            ('{"Save": {"~optional": is_optional}}', '{"a": 1, "b": {"~optional": 1}}', "it is no field of a variant"),
            ('"version": 1', '"version": 1, "faults": {}', "`faults` has no effect outside of `model`"),
            ("[], False", '[["set_timer", "again"]], False', "a step has the effect `cut`"),
        ):
            self.write("model", SAVER.replace(right, wrong))
            self.quorate("check ./model", 0, "warning", text)
        blind = '[ends, {"name": "blind", "kind": "always"}]'
        self.write(
            "model",
            SAVER.replace("[ends]", blind).replace(
                "None if request", 'None if "nodes" not in request["scene"] or request'
            ),
        )
        self.quorate("check ./model", 0, "blind reads nothing")

    def test_a_search_that_ends_early_misses_no_field(self):
        text = SAVER.replace('"buffered": ["done"]', '"buffered": ["late"]').replace("eventually", "always")
        self.write("model", text).chmod(0o755)
        self.assertNotIn("warning", self.quorate("check ./model", 1, "ends is violated"))

    def test_an_error_that_is_null_is_absent(self):
        self.write("model", SAVER.replace("dumps(answer)", 'dumps({**answer, "error": None})')).chmod(0o755)
        self.quorate("check ./model", 0)

    def test_a_mark_must_be_declared_and_not_false(self):
        self.write("model", SAVER.replace("[], False", "[], True")).chmod(0o755)
        self.quorate("check ./model", 1, "ends is violated")
        unmarked = SAVER.replace('"marks": ["optional"]', '"marks": []')
        self.write("model", unmarked)
        self.assertNotIn("warning", self.quorate("check ./model", 0))
        self.write("model", unmarked.replace("[], False", "[], True"))
        self.quorate("check ./model", 0, "`marks` lacks `optional`")

    def test_a_script_without_a_folder_gets_the_remedy(self):
        self.copy("examples/counter.pl")
        self.quorate("check counter.pl", 2, "as in `./model`")

    def program(self, script):
        self.write("model", f"#!/bin/sh\n{script}\n").chmod(0o755)

    def test_bad_answers_are_refused_without_waiting_for_the_timeout(self):
        self.env["QUORATE_MODEL_TIMEOUT"] = "1h"
        for answer, text in (
            ("echo nonsense", "invalid answer"),
            ("printf '\\377\\n'", "invalid answer"),
            ("yes '[' | head -n 100000 | tr -d '\\n'; echo", "recursion limit"),
            ("yes | tr -d '\\n'", "longer than 4 MiB"),
            ("exit 3", "its process ended (exit status: 3)"),
        ):
            with self.subTest(answer):
                self.program(f"read line; {answer}")
                self.quorate("check ./model", 2, text)
                self.program(f"read line; echo '{DESCRIPTION}'; while read line; do {answer}; done")
                self.quorate("check ./model", 2, "cannot be checked at the start", text)

    def test_answers_of_the_wrong_form_are_refused(self):
        for answer, text in (
            ("'{}'", "expected an object `state`"),
            ("""'{"state":{"a":0.5},"effects":[]}'""", "whole number"),
            ("""'{"state":{},"effects":[["send",1,0]]}'""", "invalid effect"),
            ("""'{"state":{"a":'$((n += 1))'},"effects":[]}'""", "gave two results"),
        ):
            with self.subTest(answer):
                self.program(f"read line; echo '{DESCRIPTION}'; n=0; while read line; do echo {answer}; done")
                self.quorate("check ./model", 1 if text == "gave two results" else 2, text)
        for old, new, text in (
            ('"version":1', '"version":2', "version 2; expected 1"),
            ('"name"', '"nam"', "unknown field `nam`"),
            ('"node"', '"node","count":100000000000', "expected 1 to 255"),
            ('"roles"', '"properties":[{"name":"a"}],"roles"', "needs a `kind`"),
        ):
            with self.subTest(new):
                self.program(f"read line; echo '{DESCRIPTION.replace(old, new)}'")
                self.quorate("check ./model", 2, text)

    def test_a_missing_interpreter_is_named(self):
        self.copy("examples/counter.py")
        self.env["QUORATE_PYTHON"] = "./no-python"
        self.quorate("check counter.py", 2, "cannot start", "no-python")

    def blocked_model(self):
        """Its handler starts a process, writes both ids, and waits in C, where it reads no input."""
        self.model("""
            import os, subprocess
            class Server(Node):
                def start(self):
                    sleeper = subprocess.Popen(["sleep", "600"])
                    with open("pids", "a") as file: file.write(f"{os.readlink('/proc/self')} {sleeper.pid} ")
                    sleeper.wait()
            server = Server.one()
        """)
        return self.write("pids", "")

    def assert_ended(self, pids):
        self.wait_until(lambda: not any(map(is_running, pids.read_text().split())))

    def test_a_blocked_handler_has_its_line_and_is_ended(self):
        # The timeout also covers loading, so a busy machine needs a longer one to reach the handler.
        for seconds in [3, 12, 48]:
            pids = self.blocked_model()
            self.env["QUORATE_MODEL_TIMEOUT"] = f"{seconds}s"
            process = self.start("check model.py", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            printed, _ = process.communicate(timeout=300)
            if len(pids.read_text().split()) >= 4:
                break
        self.assertEqual(process.returncode, 2, printed)
        self.assertIn(f"no answer within {seconds}s", printed)
        self.assertIn("model.py:7", printed)
        self.assertEqual(len(pids.read_text().split()), 4)
        self.assert_ended(pids)

    def test_children_end_when_quorate_is_killed(self):
        pids = self.blocked_model()
        process = self.start("check model.py", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.wait_until(pids.read_text)
        self.assertTrue(all(map(is_running, pids.read_text().split())))
        process.send_signal(signal.SIGKILL)
        self.assert_ended(pids)

    def test_a_child_that_dies_once_is_replaced_by_one_with_the_same_source(self):
        self.model("""
            import os
            class Server(Node):
                number = 0
                def start(self): self.set_timer(self.add)
                def add(self):
                    if not os.path.exists("died"):
                        open("died", "w").close()
                        with open(__file__, "w") as file: file.write("edited meanwhile")
                        os._exit(1)
                    self.number = 1
            server = Server.one()
            @sometimes
            def added(): return server.number == 1
        """)
        self.quorate("check model.py", 0, "added sometimes reachable")
        self.assertTrue(os.path.exists(self.folder / "died"))
