"""The files that each release wrote for a model still open. Never change them."""

import re
import shutil
import sys

import released
from support import Case, long


class Released(Case):
    def copy_release(self, release):
        released.copy(release, self.folder)
        # States have the numbers of functions, and from Python 3.12 on a comprehension is no function.
        newer = self.folder / "saved-3.12"
        # Python 3.14 has other numbers again, and these checkpoints are from older versions.
        self.can_resume = sys.version_info < (3, 14) or not newer.exists()
        if sys.version_info >= (3, 12) and newer.exists():
            shutil.rmtree(self.folder / "saved")
            newer.rename(self.folder / "saved")

    def require_checkpoint(self):
        if not self.can_resume:
            self.skipTest("the checkpoint needs the version of Python that wrote it")

    def assert_opens(self, release):
        self.copy_release(release)
        self.quorate("check spec.toml", 1, "violated")
        self.quorate("report merge share.json --load model.py", 1, "is violated after")
        for file in ["trace.json", "code.q1", "share.json"]:
            self.quorate(f"replay {file} --load model.py", 0, "confirmed")
        self.require_checkpoint()
        resumed = self.report("check model.py --resume saved", 1)
        widths = self.report("check model.py", 1)["statistics"]["widths"]
        self.assertEqual(resumed["statistics"]["widths"], widths)

    def test_a_model_with_handlers(self):
        self.assert_opens("0.2")

    @long
    def test_a_model_on_a_store(self):
        self.assert_opens("0.3")

    @long
    def test_a_model_with_several_tasks_and_sql_sessions(self):
        self.assert_opens("0.4/tasks")

    @long
    def test_a_model_that_writes_several_rows(self):
        self.assert_opens("0.4/rows")

    @long
    def test_a_model_with_a_clock(self):
        self.assert_opens("0.4/clock")

    @long
    def test_a_model_with_zookeeper(self):
        self.assert_opens("0.4/zookeeper")

    def test_a_model_with_a_connection(self):
        self.assert_opens("0.4/connection")

    @long
    def test_the_same_models_from_release_0_5(self):
        outer = self.folder
        for name in ("tasks", "rows", "clock", "zookeeper", "connection"):
            with self.subTest(name):
                self.folder = outer / name
                self.assert_opens(f"0.5/{name}")

    @long
    def test_a_model_with_several_tasks_from_release_0_6(self):
        self.assert_opens("0.6/tasks")

    def test_a_model_with_a_connection_from_release_0_6(self):
        self.assert_opens("0.6/connection")

    def test_a_timed_restart_of_redis_from_release_0_6(self):
        self.copy_release("0.6/deadlines")
        self.quorate("replay trace.json --load model.py", 0, "confirmed")

        # Its verdict is corrected: the model does not expect the results and the errors of redis-py.
        self.quorate("check spec.toml", 1, "locked 243 states at depth 7")

    def test_a_timed_checkpoint_of_redis_in_rust_from_release_0_6_starts_again(self):
        self.copy_release("0.6/deadlines")
        self.quorate("check lock.toml --resume saved", 0, "stays as it is")

    def test_a_model_with_a_connection_from_release_0_7(self):
        self.assert_opens("0.7/connection")

    def test_a_model_with_a_key_that_expires_from_release_0_7(self):
        self.assert_opens("0.7/expiry")

    def test_a_model_with_a_connection_from_release_0_8(self) -> None:
        self.assert_opens("0.8/connection")

    def test_a_model_with_a_key_that_expires_from_release_0_8(self) -> None:
        self.assert_opens("0.8/expiry")

    @long
    def test_a_model_with_several_tasks_from_release_0_8(self) -> None:
        self.assert_opens("0.8/tasks")

    @long
    def test_a_model_with_a_clock_from_release_0_8(self) -> None:
        self.assert_opens("0.8/clock")

    @long
    def test_a_model_with_zookeeper_from_release_0_8(self) -> None:
        self.assert_opens("0.8/zookeeper")

    def test_a_model_with_a_connection_from_release_0_9(self) -> None:
        self.assert_opens("0.9/connection")

    def test_a_model_with_a_key_that_expires_from_release_0_9(self) -> None:
        self.assert_opens("0.9/expiry")

    def test_a_model_with_a_budget_of_timeouts_from_release_0_9(self) -> None:
        self.assert_opens("0.9/timeouts")

    @long
    def test_a_model_with_several_tasks_from_release_0_9(self) -> None:
        self.assert_opens("0.9/tasks")

    @long
    def test_a_model_with_zookeeper_from_release_0_9(self) -> None:
        self.assert_opens("0.9/zookeeper")

    def assert_store_opens(self, store: str, check_with_checkpoint: str, has_same_states: bool = False) -> None:
        """Each check of the spec has a trace and a code with its name. A checkpoint of other states stays as it is."""
        self.copy_release(f"0.10/{store}")
        checks = re.findall(r'^name = "(.+)"', (self.folder / "spec.toml").read_text(), re.MULTILINE)
        runs = [f"{check}.{ending}" for check in checks for ending in ("json", "q1")]
        replayed = self.quorate(f"replay {' '.join(runs)} --load model.py", 0)
        self.assertEqual(replayed.count("confirmed"), len(runs), replayed)

        self.require_checkpoint()
        resume = f"check spec.toml --name {check_with_checkpoint} --resume saved"
        # A search from the start would end after one step.
        files = {it: it.read_bytes() for it in self.folder.glob("saved/*/*")}
        text = "no violation in the first 3 steps" if has_same_states else "stays as it is"
        self.quorate(f"{resume} --max-depth 1", 3, text)
        self.assertTrue(has_same_states or files == {it: it.read_bytes() for it in self.folder.glob("saved/*/*")})
        self.quorate(resume, 1, "as-it-seems is violated")

    def test_redis_from_release_0_10(self) -> None:
        self.assert_store_opens("redis", "late", has_same_states=True)

    def test_sql_from_release_0_10(self) -> None:
        self.assert_store_opens("sql", "late")

    def test_etcd_from_release_0_10(self) -> None:
        self.assert_store_opens("etcd", "late")

    def test_zookeeper_from_release_0_10(self) -> None:
        self.assert_store_opens("zookeeper", "answer")

    def test_a_queue_from_release_0_10(self) -> None:
        self.assert_store_opens("queue", "repeat", has_same_states=True)

    def test_a_bucket_from_release_0_10(self) -> None:
        self.assert_store_opens("bucket", "late")

    def test_a_share_from_release_0_10(self) -> None:
        self.copy_release("0.10/redis")
        self.quorate("replay share.json --load model.py", 0, "confirmed")

        # A build with the share's own version merges it only if it is the executable that wrote it.
        share = (self.folder / "share.json").read_text()
        self.write("share.json", share.replace('"quorate": "0.10.0"', '"quorate": "0.10.0+released"', 1))
        self.quorate("report merge share.json --load model.py", 1, "is violated after 7 steps")

    def test_the_locks_of_release_0_5_pass(self):
        self.copy_release("0.5/locked")
        self.quorate("check clock.toml connections.toml expiry.toml sessions.toml", 0)

    def test_a_checkpoint_with_former_names_can_be_resumed_twice(self):
        self.copy_release("0.4/tasks")
        self.require_checkpoint()
        self.quorate("check model.py --resume saved --max-states 200", 3)
        self.quorate("check model.py --resume saved --trace-dir runs", 1)
        self.quorate(f"replay {next(self.folder.glob('runs/*.json'))} --load model.py", 0, "confirmed")

    def test_a_checkpoint_that_cannot_be_continued_stays_whole(self):
        self.copy_release("0.4/zookeeper")
        files = {it: it.read_bytes() for it in self.folder.glob("saved/*/*")}
        self.quorate("check model.py --resume saved --search full --max-states 3", 3, "stays as it is")
        self.assertEqual({it: it.read_bytes() for it in self.folder.glob("saved/*/*")}, files)

    @long
    def test_locks_pass_until_the_model_changes(self):
        self.copy_release("0.4/locked")
        self.quorate("check clock.toml", 0)
        for name in ("connections", "expiry", "sessions"):
            self.quorate(f"check {name}.toml", 0, "has the counts of quorate 0.4")
        self.write("sessions.py", (self.folder / "sessions.py").read_text().replace("timeout(1), ", ""))
        self.quorate("check sessions.toml", 1, "count changed")
