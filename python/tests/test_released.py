"""The files that each release wrote for a model still open. Never change them."""

import shutil

from support import PYTHON, Case


class Released(Case):
    def assert_opens(self, release):
        shutil.copytree(PYTHON / "tests/released" / release, self.folder, dirs_exist_ok=True)
        self.quorate("check spec.toml", 1, "violated")
        self.quorate("report merge share.json --load model.py", 1, "is violated after")
        for file in ["trace.json", "code.q1", "share.json"]:
            self.quorate(f"replay {file} --load model.py", 0, "confirmed")
        resumed = self.report("check model.py --resume saved", 1)
        self.assertEqual(resumed["statistics"]["widths"], self.report("check model.py", 1)["statistics"]["widths"])

    def test_a_model_with_handlers(self):
        self.assert_opens("9f4498df")

    def test_a_model_on_a_store(self):
        self.assert_opens("e6f1fd72")

    def test_a_model_with_several_tasks_and_sql_sessions(self):
        self.assert_opens("4372359c/tasks")

    def test_a_model_with_a_clock(self):
        self.assert_opens("4372359c/clock")

    def test_a_model_with_zookeeper(self):
        self.assert_opens("4372359c/zookeeper")

    def test_a_model_with_a_connection(self):
        self.assert_opens("4372359c/connection")
