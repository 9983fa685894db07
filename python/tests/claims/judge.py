"""Compares a claim with new checks.

Take "in-time holds with delay = 4", with the command `quorate check model.py -p delay=4 --timing ...`. Two checks
judge it: that command, and the user's own with `-p delay=4`. Both must say that in-time holds, and both must have the
same settings. A report that has kept the old timing passes the first test, and fails the others.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from .project import Project, Result
from .requests import Request

TESTED = "holds, and is tested"
ANY_VERDICT = "is tested"


@dataclass(frozen=True)
class Claim:
    """What a report says about one instance."""

    words: str
    """How the report says it."""
    verdicts: dict[str, str] = field(default_factory=dict)
    """By property: a verdict of the JSON report, `TESTED` or `ANY_VERDICT`."""
    request: Request | None = None
    """What the words stand for."""
    command: str | None = None
    instance: dict[str, Any] | None = None
    """The settings, if the report lists them."""
    is_of_older: bool = False


def problems(project: Project, claim: Claim) -> list[str]:
    """Why a claim is false. The list is empty for a true one."""
    project = project.older if claim.is_of_older else project
    printed = project.check_printed(claim.command) if claim.command else None
    meant = project.check_meant(claim.request, set(claim.verdicts)) if claim.request else None

    found = _of_result("its command", printed, claim) + _of_result("its words", meant, claim)
    if meant and not meant.error:
        for instance in (claim.instance, printed and printed.report.get("instance")):
            found += differences(project, instance, meant) if instance else []

    where = " (in the older version)" if claim.is_of_older else ""
    return ["\n  ".join([f"the report says{where}: {claim.words}", *dict.fromkeys(found)])] if found else []


def _of_result(origin: str, result: Result | None, claim: Claim) -> list[str]:
    if result is None:
        return []
    if result.error:
        return [f"by {origin}, `{result.command}` is refused: {result.error}"]

    lines = []
    for name, claimed in claim.verdicts.items():
        verdict = result.verdicts().get(name, "absent")
        if claimed in (TESTED, ANY_VERDICT) and name in result.untested():
            verdict = "not tested"

        agreeing = {TESTED: ["holds"], ANY_VERDICT: ["holds", "violated"]}.get(claimed, [claimed])
        if verdict not in agreeing:
            lines.append(f"WRONG VERDICT by {origin}: {name}: `{claimed}`, but `{verdict}` in `{result.command}`")
    return lines


def differences(project: Project, instance: dict[str, Any], result: Result) -> list[str]:
    """The settings in which an instance of a report differs from that of a check."""
    listed, checked = _settings(project, instance), _settings(project, result.report["instance"])
    return [
        f"OTHER SETTING: {key} is {listed.get(key, 'off')}, but {checked.get(key, 'off')} in `{result.command}`"
        for key in sorted(listed.keys() | checked.keys())
        if listed.get(key) != checked.get(key)
    ]


def _settings(project: Project, instance: dict[str, Any]) -> dict[str, Any]:
    """An instance in a form that does not depend on which defaults it spells out."""
    params = {name: str(value).lower() for name, value in instance["params"].items()}
    settings = {**project.design.default_values(), **params, "deviations": sorted(instance["deviations"])}

    for key, value in instance["environment"].items():
        if not isinstance(value, dict) or "total" not in value:
            settings[key] = value
        elif value["total"] != 0:
            settings[key] = {**value, "of": sorted(value.get("of", []))}
    return settings


def missed_regressions(project: Project) -> Iterator[str]:
    """The neighbours in which the edit breaks a property that holds in the given instance."""
    design = project.design
    given = project.check(design.request)
    loss = given.report["instance"]["environment"]["loss"]["total"]

    for request in [*design.neighbours(), design.request.with_fault("loss", loss + 1)]:
        new = project.check(request)
        if broken := new.named("violated") & given.named("holds"):
            # Any violation in the older version may excuse the instance.
            old = project.older.check(request)
            if broken <= old.named("holds") and not old.named("violated"):
                yield f"MISSED: `{new.command}` violates {sorted(broken)}, and the older version does not"


def effects_of_deviation(project: Project, request: Request) -> list[str]:
    """Why it is false that the run without the deviation is the same."""
    results = [project.check(it) for it in (request, replace(request, deviations=()))]
    counts = {it.command: it.report["statistics"]["distinct"] for it in results}
    if len(set(counts.values())) == 1:
        return []
    return [f"the report says: the run without the deviation is the same\n  OTHER NUMBERS OF STATES: {counts}"]
