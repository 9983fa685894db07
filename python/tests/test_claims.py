"""Every statement about an instance is the verdict of that instance.

A report speaks of other instances than the one that the user has named: "holds with delay = 4". Each test takes such
claims from one kind of report about drawn models, and runs them as new checks. `claims/judge.py` has the rule.

The effort sets the number of models, and how many claims of a report are judged in Python, where a check costs most.
"""

import json
import shlex
import tempfile
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

from claims import judge, reports, scenarios
from claims.designs import DEVIATION, Design, draw, draw_for_advice, draw_too_large
from claims.judge import TESTED, Claim
from claims.parts import SEARCHED_AGAIN
from claims.project import ERROR, OLDER, SPEC, Project
from claims.requests import Budget, Request
from effort import FIRST_SEED, by_effort, long, seeds
from laws.explorer import Explorer
from support import Case

PYTHON, RUST = "model.py", "model.rs"
CLAIMS_MAX = {PYTHON: by_effort(3, 8, 1000), RUST: 1000}
WORK = ["--work", "1000"]
"""More than any drawn model needs, so that no neighbour stays undecided."""
LONG_STATES = "9000000"
"""A check with so many states is long enough to get partial results."""


def designs(in_python: int, in_rust: int) -> list[Design]:
    """So many designs at the quick effort."""
    factor = by_effort(1, 5, 40)
    counts = {PYTHON: in_python * factor, RUST: in_rust * factor}
    return [draw(file, seed) for file, count in counts.items() for seed in seeds(count)]


def sample(design: Design, claims: list[Claim]) -> list[Claim]:
    """The claims that the effort allows: first those that change a parameter and little else, and then one of any kind."""

    def rank(claim: Claim) -> tuple[bool, int]:
        request = claim.request or design.request
        return request.params == design.request.params, len(request.as_options())

    ranked = sorted(claims, key=rank)
    count = CLAIMS_MAX[design.file] - 1
    rest = ranked[count:]
    return ranked[:count] + Random(design.seed).sample(rest, min(len(rest), 1))


class Claims(Case):
    root: Path
    projects: dict[str, Project]
    """By design. The tests share them, and so their compiled programs and their checks."""

    @classmethod
    def setUpClass(cls) -> None:
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.root, cls.projects = Path(folder.name), {}

    def setUp(self) -> None:
        super().setUp()
        self.judged: list[Claim] = []

    def project(self, design: Design) -> Project:
        if repr(design) not in self.projects:
            self.projects[repr(design)] = Project(design, self.root / str(len(self.projects)), self.root / "cache")
        return self.projects[repr(design)]

    def for_each(self, designs: Iterable[Design], law: Any) -> None:
        for design in designs:
            with self.subTest(file=design.file, seed=design.seed):
                law(self.project(design))

    def problems(self, project: Project, claims: Iterable[Claim]) -> list[str]:
        claims = list(claims)
        self.judged += claims
        return [problem for claim in claims for problem in judge.problems(project, claim)]

    def sampled_problems(self, project: Project, claims: Iterable[Claim]) -> list[str]:
        return self.problems(project, sample(project.design, list(claims)))

    def assert_none(self, project: Project, command: list[str], problems: list[str]) -> None:
        if problems:
            self.fail(project.describe(command, problems))

    def assert_both_verdicts_were_claimed(self) -> None:
        claimed = {verdict for claim in self.judged for verdict in claim.verdicts.values()}
        self.assertTrue("violated" in claimed and claimed & {"holds", TESTED}, f"the law is vacuous: {claimed}")

    def test_verdicts_flip_and_defaults_move_near_the_drawn_defaults(self) -> None:
        moved = set()
        for design in (it for it in designs(3, 2) if it.is_calm):
            project, knob = self.project(design), design.knobs[0]
            request = design.request.with_param(knob.part.name, knob.violating_value())
            self.assertIn(request, design.neighbours())

            given, beyond = project.check(design.request), project.check(request)
            verdicts = [it.verdicts().get(knob.part.claim) for it in (given, beyond)]
            self.assertEqual(verdicts, ["holds", "violated"], design.source())
            if given.report["instance"]["environment"] != beyond.report["instance"]["environment"]:
                moved.add(knob.part.name)

        self.assertTrue(moved, "no parameter has moved a default")

    def test_a_growth_and_its_spec(self) -> None:
        self.for_each(designs(3, 2), self.growth)
        self.assert_both_verdicts_were_claimed()

    def growth(self, project: Project) -> None:
        given = project.design.request
        command = ["check", *project.given(), "--grow=2", *WORK, "--verbose"]
        command += ["--output", "json=grown.json", "--output", "spec=grown.toml"]
        text = project.output(*command)

        in_given, *claims = reports.of_growth(project.read_json("grown.json"), given)
        problems = self.problems(project, [in_given]) + self.sampled_problems(project, claims)

        # The text makes the same claims, so they need no further checks.
        in_text = list(reports.of_growth_text(text, given))
        commands = {it.words: it.command for it in claims}
        self.assertEqual({it.words for it in in_text}, commands.keys(), project.describe(command, [text]))
        for claim in (it for it in in_text if it.command):
            self.assertEqual(claim.command, commands[claim.words], project.describe(command, [text]))

        if any(claim.verdicts for claim in claims):
            report = json.loads(project.output("check", "grown.toml", "--output", "json"))
            problems += [f"`{it['name']}` does not pass" for it in report["checks"] if it["exit"] != "expected"]
            problems += self.sampled_problems(project, reports.of_grown_spec(report, given))
        self.assert_none(project, command, problems)

    def test_an_audit(self) -> None:
        self.for_each(designs(3, 2), self.audit)
        self.assert_both_verdicts_were_claimed()

    def audit(self, project: Project) -> None:
        command = ["audit", SPEC, "--output", "json"]
        [audit] = json.loads(project.output(*command))
        [check] = audit["checks"]
        self.assert_none(project, command, self.problems(project, reports.of_audited(check, project.design.request)))

    @long
    def test_an_audit_of_safeguards(self) -> None:
        self.for_each(designs(1, 0), self.audit_of_safeguards)
        self.assert_both_verdicts_were_claimed()

    def audit_of_safeguards(self, project: Project) -> None:
        given = project.design.request
        command = ["audit", PYTHON, *given.as_options(), "--max-time", "60m", "--output", "json"]
        [audit] = json.loads(project.output(*command))

        # Without options it also tries some faults, and names each such setting as an option: `crashes=1`.
        def request(name: str) -> Request:
            key, _, total = name.partition("=")
            return given.with_fault(key, int(total)) if total and given == Request() else given

        claims = [claim for it in audit["checks"] for claim in reports.of_audited(it, request(it["name"]))]
        for it in audit["settings"]:
            verdicts = dict.fromkeys(it["violated"], "violated")
            claims.append(Claim(f"`{it['name']}` has {verdicts}", verdicts, request(it["name"])))
        self.assert_none(project, command, self.problems(project, claims))

    def test_an_audit_beyond_the_bounds(self) -> None:
        self.for_each(designs(2, 2), self.audit_beyond)
        self.assert_both_verdicts_were_claimed()

    def audit_beyond(self, project: Project) -> None:
        design = project.design
        command = ["audit", *project.given(), "--beyond", "--output", "json"]
        [audit] = json.loads(project.output(*command))

        origin = project.check(design.request).report["instance"]["environment"]
        claims = list(reports.of_beyond(audit, design.request, origin, {it.part.claim for it in design.knobs}))
        problems = self.sampled_problems(project, claims)

        lacking = [it for it in design.neighbours() if all(it != claim.request for claim in claims)]
        problems += [f"it lacks the neighbour `{shlex.join(it.as_options())}`" for it in lacking]
        self.assert_none(project, command, problems)

    def test_a_comparison_with_an_older_version(self) -> None:
        self.for_each(designs(2, 1), self.comparison)
        self.assertIn("violated", {verdict for claim in self.judged for verdict in claim.verdicts.values()})

    def comparison(self, project: Project) -> None:
        design = project.design
        command = ["check", *project.given(), "--against", f"{OLDER}/{project.older.design.file}", *WORK]
        report = json.loads(project.output(*command, "--output", "json"))
        self.assertEqual(report["against"]["not_compared"], [], project.describe(command, []))

        problems = self.sampled_problems(project, reports.of_comparison(report, design.request))
        for edit in report["against"]["edits"]:
            if "regression" in edit:
                problems += self.problems_of_advised_check(project, edit["regression"])
            elif edit["neighbours"]["undecided"] == 0:
                problems += [f"the report says: {edit['sentence']}\n  {it}" for it in missed_regressions(project)]
        self.assert_none(project, command, problems)

    def problems_of_advised_check(self, project: Project, regression: dict[str, Any]) -> list[str]:
        """The check that a report offers for the spec has the settings that it names, and finds the regression."""
        project.write("missed.toml", f'protocol = "{project.design.file}"\n{regression["spec"]}')
        [check] = json.loads(project.output("check", "missed.toml", "--output", "json"))["checks"]

        request = project.design.request.changed_by(regression["difference"])
        problems = self.problems(project, [Claim(regression["spec"], request=request, instance=check["instance"])])
        return problems + [f"this check does not fail:\n{regression['spec']}"] * (check["exit"] != "differs")

    def test_advice(self) -> None:
        count = by_effort(1, 6, 12)
        self.for_each([draw_for_advice(file, seed) for file in (PYTHON, RUST) for seed in seeds(count)], self.advice)

        for kind in ("without that:", "this check needs", "fails in:"):
            self.assertTrue(any(kind in claim.words for claim in self.judged), f"no report says `{kind}`")

    def advice(self, project: Project) -> None:
        design, first = project.design, project.design.knobs[0]
        revealing = Request(deviations=(DEVIATION,)).as_check("revealing") + f'expect.{first.part.claim} = "violated"'
        project.write("specs/model.toml", f'protocol = "../{design.file}"\n{revealing}\n')

        harmless = Request().with_param(first.part.name, 1)
        occasions = [
            # Progress rests on the restart.
            (replace(harmless, faults={"crashes": Budget(1, ("sink",))}), ["--property", "arrives"]),
            # The first part is violated without the loss, and the second only with it.
            (Request().with_param(first.part.name, first.violating_value()).with_fault("loss", 2), []),
            # The deviation breaks nothing here.
            (harmless.with_deviation(DEVIATION), []),
            # The property may be off.
            (harmless, ["--property", first.part.claim]),
        ]
        for request, selection in occasions:
            command = ["check", design.file, *request.as_options(), *selection]
            text = project.output(*command)
            problems = self.problems(project, reports.of_advice(text, request))
            if "the run without it is the same" in text:
                problems += effects_of_deviation(project, request)

            with self.subTest(command=shlex.join(command)):
                self.assert_none(project, command, problems)

    @long
    def test_partial_results(self) -> None:
        self.for_each(map(draw_too_large, seeds(by_effort(0, 2, 12))), self.partial_results)
        self.assert_both_verdicts_were_claimed()

    def partial_results(self, project: Project) -> None:
        command = ["check", *project.given(), "--property", project.design.knobs[0].part.claim]
        command += ["--max-states", LONG_STATES]
        [check] = json.loads(project.output(*command, "--output", "json"))["checks"]

        claims = list(reports.of_partial_results(check, project.design))
        self.assert_none(project, command, self.problems(project, claims) if claims else ["it has no partial result"])

    def test_the_explorer(self) -> None:
        self.for_each(designs(1, 2), self.exploration)
        self.assert_both_verdicts_were_claimed()

    def exploration(self, project: Project) -> None:
        design = project.design
        self.folder, self.env = project.folder, project.env
        try:
            explorer = Explorer(self, shlex.join(project.given()))
            library = explorer.get("library")
            [check] = library["checks"]
            [model] = (it for it in library["protocols"] if it["name"] == check["protocol"])
            [deviant] = (it for it in model["variants"] if it["name"] == DEVIATION)

            claims = [searched(explorer, "the check", check["code"], design.request, check=0)]
            claims.append(searched(explorer, "the deviation", deviant["code"], Request(deviations=(DEVIATION,))))
            claims += sample(design, list(edited_in_form(explorer, project, check["code"])))

            growth = explorer.ask({"code": check["code"], "check": 0, "grow": True})["growth"]
            claims += sample(design, list(reports.of_growth(growth, design.request)))
        finally:
            self.doCleanups()
        self.assert_none(project, ["explore", *project.given()], self.problems(project, claims))

    def test_a_scenario_that_a_known_run_fits(self) -> None:
        self.scenario_count = 0
        searched_again = [draw(PYTHON, seed, part) for part in SEARCHED_AGAIN for seed in seeds(by_effort(1, 4, 40))]
        self.for_each(designs(2, 2) + searched_again, self.scenario)
        self.assertGreaterEqual(self.scenario_count, len(searched_again))

    def scenario(self, project: Project) -> None:
        design, first = project.design, project.design.knobs[0]
        request = design.request.with_param(first.part.name, first.violating_value())
        random = Random(f"scenario {design.seed}")

        for it in project.check(request).report["properties"]:
            lines = scenarios.whole(it["trace"]) if "trace" in it else []
            stories = [scenarios.thinned(lines, random), lines][: by_effort(1, 2, 2)] if lines else []

            for story in map(scenarios.as_text, stories):
                project.write("story.ndjson", story)
                command = ["check", design.file, *request.as_options(), "--scenario", "story.ndjson", "--keep-going"]
                ran = project.run(*command, "--output", "json")
                self.scenario_count += 1

                title = f"the run of {it['name']} fits this scenario:\n{story}"
                self.assert_none(project, command, [f"{title}but: {ran.stderr}"] * (ran.returncode == ERROR))

                # The run itself is along the scenario, so the search must find a violation too.
                verdicts = {row["name"]: row["verdict"] for row in json.loads(ran.stdout)["checks"][0]["properties"]}
                if it["kind"] == "always" and verdicts[it["name"]] != "violated":
                    self.assert_none(project, command, [f"{title}but the property is {verdicts[it['name']]}"])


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
    return [f"the report says that the deviation never acted, but the states are {counts}"] * (len(set(counts.values())) > 1)


def searched(explorer: Explorer, title: str, code: str, request: Request, check: int | None = None) -> Claim:
    """What the explorer says about the instance of a code."""
    status = explorer.ask({"code": code, "check": check, "every": True})
    verdicts = reports.decided({it["property"]: it["verdict"] for it in status["verdicts"]})
    if not verdicts:
        raise AssertionError(f"the explorer decides nothing in {title}: {status['ended']}")
    return Claim(f"{title} has {verdicts}", verdicts, request, instance=explorer.get("run", code=code)["instance"])


def edited_in_form(explorer: Explorer, project: Project, code: str) -> Iterator[Claim]:
    """Changes one parameter in the form of settings, and searches the new instance."""
    instance, fields = explorer.get("run", code=code)["instance"], explorer.get("settings", code=code)
    totals = {key: fault["total"] for key, fault in fields["faults"].items()}

    for request in project.design.neighbours():
        params = {name: json.loads(value) for name, value in request.params.items()}
        form = {**instance, "params": params, "totals": totals, "fault_options": fields["fault_options"]}
        edited = explorer.get("reconfigure", code=code, instance=json.dumps(form))["code"]
        claim = searched(explorer, f"the form with {params}", edited, request)

        # The form shows the faults and the network, so the user may mean them as they stand. It does not show the time.
        shown = replace(request, network=instance["environment"]["network"])
        for key in ("loss", "duplicates", "crashes", "timeouts"):
            own, usual = (it["environment"].get(key, {"total": 0}) for it in (claim.instance, project.check(request).report["instance"]))
            if own != usual and own["total"] == totals[key]:
                shown = shown.with_fault(key, own["total"], tuple(own.get("of", ())))
        yield claim if not judge.differences(project, claim.instance, project.check(request)) else replace(claim, request=shown)
