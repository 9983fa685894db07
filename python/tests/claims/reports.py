"""Reads the claims out of each kind of report. Nothing here runs a check."""

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import product
from typing import Any

from .designs import DEVIATION, Design
from .judge import ANY_VERDICT, TESTED, Claim
from .requests import GIVEN, NETWORKS, NOUNS, Budget, Request

Json = dict[str, Any]

GROWTH_ROWS = {"holds": TESTED, "holds_together": TESTED, "violated": "violated", "undecided": None}
GROWTH_LABELS = {"holds with": TESTED, "violated with": "violated", "undecided with": None}
GROWTH_LINE = rf"^  ({'|'.join(GROWTH_LABELS)}) (.+?)(?::\n +(quorate .*))?$"
GROWTH_TABLE = r"^  setting  .*\n(?:  .*\n)+"
FAULTS_IN_A_CRASH = ("lost_saves", "torn_saves", "power_failures")
NO_FAULTS = dict.fromkeys(["loss", "duplicates", "crashes"], Budget(0))
LASTING = {
    "every crashed node restarts": "crashes",
    "every pause ends": "pauses",
    "every partition heals": "partitions",
}


def decided(verdicts: dict[str, str | None]) -> dict[str, str]:
    """Leaves out what claims nothing."""
    return {name: verdict for name, verdict in verdicts.items() if verdict not in (None, "undecided")}


def _in_growth(name: str, verdict: str | None, words: str, given: Request) -> Claim:
    verb = {TESTED: "holds", "violated": "is violated", None: "is undecided"}[verdict]
    return Claim(f"{name} {verb} with {words}", decided({name: verdict}), given.changed_by(words))


def of_growth(growth: Json, given: Request) -> Iterator[Claim]:
    """The JSON of `check --grow`, or of the explorer."""
    in_given = decided({it["name"]: it["given"] for it in growth["properties"]})
    yield Claim(f"{GIVEN} has {in_given}", in_given, given, instance=growth["instance"])

    for extent in growth["properties"]:
        for row, verdict in GROWTH_ROWS.items():
            for it in extent[row]:
                claim = _in_growth(extent["name"], verdict, it["difference"], given)
                yield replace(claim, command=it["command"], instance=it["instance"])


def of_growth_text(text: str, given: Request) -> Iterator[Claim]:
    """The text of `check --grow --verbose`, with its last line."""
    for names, rows in re.findall(r"^(\S.*)\n((?:  .*\n|\n(?=  ))+)", text, re.M):
        for name, (label, words, command) in product(names.split(", "), _listed_instances(rows)):
            yield replace(_in_growth(name, GROWTH_LABELS[label], words, given), command=command or None)

    if result := re.search(r"^result: (\S+) is violated with ([^;\n]+)", text, re.M):
        yield _in_growth(result[1], "violated", result[2], given)


def _listed_instances(rows: str) -> list[tuple[str, str, str]]:
    """The label, the words and the command of each instance in the table of a growth, and in the lines below it."""
    listed = re.findall(GROWTH_LINE, rows, re.M)
    for table in re.findall(GROWTH_TABLE, rows, re.M):
        (_, *labels), *settings = (re.split(r"  +", line.strip()) for line in table.splitlines())
        for setting, *cells in settings:
            for label, cell in zip(labels, cells, strict=True):
                listed += [(label, _in_words(setting, value), "") for value in cell.split(", ") if value != "-"]
    return listed


def _in_words(setting: str, value: str) -> str:
    """`crashes of server` and `1` are `a crash of server`."""
    plural, of, roles = setting.partition(" of ")
    if setting == "network":
        return next(words for words in NETWORKS if value in words)
    if not any(re.fullmatch(noun, plural) for noun in NOUNS.values()):
        return f"{setting} = {value}"

    singular = "crash" if plural == "crashes" else plural.removesuffix("s")
    amounts = {"0": f"no {singular}", "1": f"{'an' if singular[0] in 'aeiou' else 'a'} {singular}"}
    return amounts.get(value, f"{value} {plural}") + of + roles


def of_grown_spec(report: Json, given: Request) -> Iterator[Claim]:
    """The report of a spec that a growth has written. The name of a check says its verdict and its settings."""
    for check in report["checks"]:
        name, verb, words = re.fullmatch(r"(\S+) (holds|fails) with (.+)", check["name"]).groups()
        verdicts = {name: "holds" if verb == "holds" else "violated"}
        yield Claim(f"the check `{check['name']}`", verdicts, given.changed_by(words), instance=check["instance"])


def of_beyond(audit: Json, given: Request, origin: Json, properties: set[str]) -> Iterator[Claim]:
    """The JSON of `audit --beyond`. `origin` is the environment of the given instance."""
    for it in audit["violated"]:
        yield Claim(f"{GIVEN} violates {it['property']}", {it["property"]: "violated"}, given)

    # The neighbours leave out what is violated already.
    searched = properties - {it["property"] for it in audit["violated"]}
    lacks_crash = origin["crashes"]["total"] == 0

    for it in audit["neighbours"]:
        if lacks_crash and it["change"].startswith(FAULTS_IN_A_CRASH):
            # A fault of disks comes with a crash, and only for the properties that survive the crash alone.
            label, _, roles = it["change"].partition(" of ")
            request = changed_by_label(given, label, origin)
            request = request.with_fault("crashes", 1, tuple(roles.split(" or ")) if roles else ())
            holding = searched & set(it["properties"])
        else:
            request, holding = changed_by_label(given, it["change"], origin), searched

        verdicts = dict.fromkeys(sorted(holding) if it["complete"] else [], "holds")
        verdicts |= {violation["property"]: "violated" for violation in it["violations"]}
        yield Claim(f"the neighbour {it['change']} has {verdicts}", verdicts, request, it["command"])


def changed_by_label(given: Request, label: str, origin: Json) -> Request:
    """`delay=3`, `loss=1`, or `crashes=1 of server`, which adds that role to those that crash already."""
    key, value, role = re.fullmatch(r"(\w+)=(\w+)(?: of (\w+))?", label).groups()
    if key not in NOUNS:
        return given.with_param(key, value)

    budget = origin.get(key, {"total": 0})
    roles = budget["of"] if budget["total"] else []
    return given.with_fault(key, int(value), (*roles, role) if role else tuple(roles))


def of_audited(check: Json, given: Request) -> Iterator[Claim]:
    """One check in the JSON of `audit`."""
    holding = dict.fromkeys([*check["unbroken"], *(it["property"] for it in check["broken"])], "holds")
    yield Claim(f"`{check['name']}` has {holding}", holding, given)

    for it in check["broken"]:
        words = f"{it['deviation']} breaks {it['property']} in `{check['name']}`"
        yield Claim(words, {it["property"]: "violated"}, given.with_deviation(it["deviation"]))
    for name in [] if check["was_cut"] else check["unbroken"]:
        yield Claim(f"nothing breaks {name} in `{check['name']}`", {name: "holds"}, given.with_deviation(DEVIATION))


def of_comparison(report: Json, given: Request) -> Iterator[Claim]:
    """The JSON of `check --against` for one check."""
    against = report["against"]
    own = decided({it["name"]: it["verdict"] for it in report["checks"][0]["properties"]})
    if against["unchanged"]:
        yield Claim(f"the check is unchanged, and has {own}", own, given, is_of_older=True)

    for check in (check for change in against["changes"] for check in change["checks"]):
        yield from _of_flips(check["verdicts"], GIVEN, given)

    for edit in against["edits"]:
        if regression := edit.get("regression"):
            yield from _of_flips(regression["verdicts"], regression["difference"], given)

        for it in edit["uncounted"]:
            words = f"{it['property']} with {it['difference']}: {it['reason']}"
            request = given.changed_by(it["difference"])
            yield Claim(words, {it["property"]: "violated"}, request)
            if excuse := re.fullmatch(r"the base violates (\S+) there", it["reason"]):
                yield Claim(words, {excuse[1]: "violated"}, request, is_of_older=True)


def _of_flips(flips: list[Json], words: str, given: Request) -> Iterator[Claim]:
    for side in ("before", "after") if flips else ():
        verdicts = decided({it["property"]: it[side] for it in flips})
        claim = Claim(f"{side} the edit, {words} has {verdicts}", verdicts, given.changed_by(words))
        yield replace(claim, is_of_older=side == "before")


def of_partial_results(check: Json, design: Design) -> Iterator[Claim]:
    """The notes of an undecided check of one part."""
    name = design.knobs[0].part.claim
    for sentence in (it["sentence"] for it in check.get("caveats", []) if it["sentence"].startswith("partial result")):
        if violated := re.search(r"(\S+) is violated with (.+): `(.+)`", sentence):
            yield Claim(sentence, {violated[1]: "violated"}, design.request.changed_by(violated[2]), violated[3])
        elif holding := re.search(rf"{name} holds with ([^;]+)(?:; the deviation \w+ is (.+) there)?", sentence):
            request = design.request.changed_by(holding[1])
            yield Claim(sentence, {name: TESTED}, request)

            # A deviation is named only if it was not caught.
            with_deviation = {None: "violated", "not caught": "holds", "undecided": None}[holding[2]]
            yield Claim(sentence, decided({name: with_deviation}), request.with_deviation(DEVIATION))
        else:
            raise AssertionError(f"a partial result of an unknown form: {sentence}")


def of_advice(text: str, given: Request, origin: Json) -> Iterator[Claim]:
    """Each `quorate check` in the text of a check, with what its line and the line above say about it.

    `origin` is the environment of the given instance.
    """
    for above, label, command in re.findall(r"^(?=(.*)\n(.*?)(quorate check .*))", text, re.M):
        words = " ".join(f"{above} {label}{command}".split())

        if needing := re.search(r"this check needs an? .+ to violate (\S+):", words):
            yield Claim(words, {needing[1]: "violated"}, given, command)
            yield Claim(words, {needing[1]: "holds"}, replace(given, faults=NO_FAULTS))
        elif "without that:" in label:
            key = next(key for premise, key in LASTING.items() if premise in above)
            lasting = Budget(origin[key]["total"], tuple(origin[key]["of"]), is_forever=True)
            yield Claim(words, {}, replace(given, faults={**given.faults, key: lasting}), command)
        elif "fails in:" in label:
            yield Claim(words, {re.search(r"(\S+) holds, although", above)[1]: "violated"}, command=command)
        elif untested := re.search(r"to test (\S+):", label):
            yield Claim(words, {untested[1]: ANY_VERDICT}, command=command)
        else:
            yield Claim(words, command=command)
