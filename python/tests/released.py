"""The files in `tests/released/python`. That folder stores identical files only once, so tests open a copy."""

import shutil
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[2] / "tests/released"


def copy(subfolder: str, target: Path) -> None:
    """Writes all files of a subfolder, such as `0.4/tasks`, to `target`."""
    start = FOLDER / "python" / subfolder
    sources = {file: file for file in start.rglob("*") if file.is_file()}

    for line in (FOLDER / "identical.txt").read_text().splitlines():
        name, source = (FOLDER / it for it in line.split(" = "))
        if name.is_relative_to(start):
            sources[name] = source

    if not sources:
        raise FileNotFoundError(start)

    for name, source in sources.items():
        file = target / name.relative_to(start)
        file.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, file)
