"""The CPU time of a check of programs grows in proportion to its rows. Usage: python3 benches/rows.py QUORATE"""

import ctypes
import os
import subprocess
import sys
import tempfile
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
SPEC = """[[check]]
name = "rows"
store = "postgres"
setup = "psql -c 'create table t (id serial primary key, n int); insert into t (n) select generate_series(1, {rows})'"
clients = ["{client}", "{client}"]
"""
CLIENT = "psql -c 'update t set n = n + 1 where id = 1' -c 'insert into t (n) values (0)'"


def seconds(rows: int) -> float:
    before = sum(os.times()[2:4])
    with tempfile.TemporaryDirectory() as folder:
        spec = Path(folder, "rows.toml")
        spec.write_text(SPEC.format(rows=rows, client=CLIENT))
        subprocess.run([sys.argv[1], "check", spec, "--threads=1"], check=True, stdout=subprocess.DEVNULL)
    try:
        while True:
            os.wait()
    except ChildProcessError:
        return sum(os.times()[2:4]) - before


# The process that ends the server outlives its parent. Its time counts only if this one adopts it.
ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
few = seconds(2_500)
many = seconds(10_000)
print(f"2,500 rows: {few:.1f} CPU s; 10,000 rows: {many:.1f} CPU s; ratio {many / few:.1f}, of at most 5")
sys.exit(many / few > 5)
