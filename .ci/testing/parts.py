"""Reads `.ci/parts.toml`, whose first lines explain its keys, and writes measured minutes into it."""

import re
import sys
from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field, fields
from difflib import get_close_matches
from typing import Any

from . import ROOT, Refused
from .selection import EFFORTS

FILE = ROOT / ".ci/parts.toml"

# The limits in CPU minutes: a night for all parts, and an hour for one part or for an edit outside the core.
TOTAL_MINUTES_MAX = 600
PART_MINUTES_MAX = 60
EDIT_MINUTES_MAX = 59


@dataclass(frozen=True)
class Part:
    about: str
    needs: list[str]
    covers: list[str]
    commands: list[str]
    effort: str = "quick"
    other_tests: list[str] = field(default_factory=list)
    minutes: int | None = None
    derived_from: str | None = None


@dataclass(frozen=True)
class Table:
    parts: dict[str, Part]
    builds: dict[str, str]
    covered_by_all: list[str]
    by_hand: dict[str, str]

    def covering(self, file: str) -> list[str]:
        return [name for name, part in self.parts.items() if is_below(file, part.covers + self.covered_by_all)]

    def is_in_core(self, file: str) -> bool:
        """The files that all parts cover say how the core is compiled."""
        return is_below(file, ["core", *self.covered_by_all])

    def minutes(self, names: Iterable[str]) -> int:
        return sum(self.parts[name].minutes or 0 for name in names)

    def for_changes(self, names: list[str], files: list[str]) -> tuple[list[str], list[str]]:
        """Of these parts, those to run after the files have changed, and those that cover a file but are left out.

        The parts of one file outside the core take under an hour, but those of several files may not. Then the parts
        that cover the most files get the hour.
        """
        file_counts = Counter(name for file in files for name in self.covering(file))
        covering = [name for name in names if name in file_counts]
        if any(map(self.is_in_core, files)):
            return covering, []

        taken: list[str] = []
        for name in sorted(covering, key=lambda name: (-file_counts[name], self.minutes([name]))):
            if self.minutes([*taken, name]) <= EDIT_MINUTES_MAX:
                taken.append(name)
        return [name for name in covering if name in taken], [name for name in covering if name not in taken]


def is_below(file: str, paths: list[str]) -> bool:
    return any(file == path or file.startswith(f"{path}/") for path in paths)


def require_known(what: str, name: str, known: Collection[str]) -> None:
    if name not in known:
        nearest = get_close_matches(name, known, 1)
        remedy = f"did you mean `{nearest[0]}`?" if nearest else f"expected one of {', '.join(known)}"
        raise Refused(f"{what} `{name}` is unknown; {remedy}")


def _part(name: str, row: dict[str, Any], needs: list[str], groups: dict[str, list[str]]) -> Part:
    place = f".ci/parts.toml, part `{name}`"
    for key in row:
        require_known(f"{place}: the key", key, [it.name for it in fields(Part)])
    for key, kind in {"about": str, "needs": list, "covers": list, "commands": list}.items():
        if not isinstance(row.get(key), kind):
            raise Refused(f"{place}: `{key}` must be a {'sentence' if kind is str else 'list'}")

    row["covers"] = [path for it in row["covers"] for path in groups.get(it, [it])]
    part = Part(**row)
    require_known(f"{place}: the effort", part.effort, EFFORTS)
    for need in part.needs:
        require_known(f"{place}: the need", need, needs)
    return part


def read() -> Table:
    if sys.version_info < (3, 11):
        raise Refused("reading .ci/parts.toml needs Python 3.11 or newer")
    import tomllib

    try:
        document = tomllib.loads(FILE.read_text())
    except tomllib.TOMLDecodeError as error:
        raise Refused(f".ci/parts.toml: {error}") from None

    builds = document.get("builds", {})
    needs = [*builds, *document.get("tools", {})]
    groups = document.get("groups", {})
    parts = {name: _part(name, row, needs, groups) for name, row in document.get("parts", {}).items()}
    return Table(parts, builds, document.get("covered_by_all", []), document.get("by_hand", {}))


def write_minutes(name: str, minutes: int) -> None:
    """Changes single keys, so that the comments stay."""
    sections = re.split(r"^(?=\[\w)", FILE.read_text(), flags=re.MULTILINE)
    for index, section in enumerate(sections):
        if section.startswith(f"[parts.{name}]"):
            section = re.sub(r'^(minutes|derived_from) *= *("""[^"]*"""|.*)\n', "", section, flags=re.MULTILINE)
            sections[index] = section.replace("\n", f"\nminutes = {minutes}\n", 1)
    FILE.write_text("".join(sections))
