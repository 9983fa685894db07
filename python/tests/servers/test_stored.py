"""The files that a release wrote for a check of programs still open."""

import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import released  # noqa: E402
from support import Case  # noqa: E402


class StoredFormats(Case):
    def test_a_spec_its_share_and_its_trace(self):
        self.assert_opens("0.3")
        self.assert_opens("0.4")
        self.assert_opens("0.5")
        self.assert_opens("0.6")
        self.assert_opens("0.7")
        self.assert_opens("0.8")
        self.assert_opens("0.9")

    def assert_opens(self, release):
        released.copy(release, self.folder)
        self.quorate("check programs.toml", 1, "outcome is violated")
        self.quorate("report merge programs-share.json --load programs.toml", 1, "count is 1 instead of 2")
        self.quorate("replay programs-trace.json --load programs.toml", 0, "confirmed")

    def test_a_run_whose_random_values_had_numbers(self):
        released.copy("0.3", self.folder)
        self.quorate("replay token.q1 --load token.toml", 0, "confirmed")

    def test_a_run_from_before_writes_could_overlap(self):
        released.copy("0.4", self.folder)
        self.quorate("replay autocommit-trace.json --load autocommit.toml", 0, "confirmed")
        self.quorate("trace show autocommit-trace.json --load autocommit.toml", 0, "client0 -> postgres")

    def test_a_replay_without_the_server_names_the_missing_program(self) -> None:
        released.copy("0.3", self.folder)
        programs = self.folder / "bin"
        programs.mkdir()
        for name in ("sh", "cc", "as", "ld"):
            (programs / name).symlink_to(shutil.which(name) or name)
        self.env["PATH"] = str(programs)

        for run in ("programs-trace.json --load programs.toml", "token.q1 --load token.toml"):
            self.quorate(f"replay {run}", 2, "cannot be replayed: cannot find `redis-server`")
