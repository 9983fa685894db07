"""The files that a release wrote for a check of programs still open."""

import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support import PYTHON, Case  # noqa: E402


class StoredFormats(Case):
    def test_a_spec_its_share_and_its_trace(self):
        shutil.copytree(PYTHON / "tests/released/e6f1fd72", self.folder, dirs_exist_ok=True)
        self.quorate("check programs.toml", 1, "outcome is violated")
        self.quorate("report merge programs-share.json --load programs.toml", 1, "count is 1 instead of 2")
        self.quorate("replay programs-trace.json --load programs.toml", 0, "confirmed")
