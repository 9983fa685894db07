"""Every statement about an instance is the verdict of that instance.

A report speaks of other instances than the one that the user has named: "holds with delay = 4". Each test takes such
claims from one kind of report about drawn models, and runs them as new checks. `claims/judge.py` has the rule.

The effort sets the number of models, and how many claims of a report are judged in Python, where a check costs most.
"""

import json
import shlex
import tempfile
from collections.abc import Callable, Iterable
from pathlib import Path
from random import Random
from typing import Any

from claims import exploring, judge, reports, scenarios
from claims.designs import ASYNCHRONOUS, DEVIATION, Design, Knob, draw, draw_for_advice, draw_too_large
from claims.judge import TESTED, Claim
from claims.parts import IN_PYTHON, SEARCHED_AGAIN
from claims.project import ERROR, OLDER, SPEC, Project
from claims.requests import Request
from effort import by_effort, case_count, long, seeds
from laws.explorer import Explorer
from support import Case

PYTHON, RUST = "model.py", "model.rs"
CLAIMS_MAX = {PYTHON: by_effort(3, 6, 6), RUST: 1000}
PROBLEMS_SHOWN = 5
FAULT_BUDGETS = ("losses", "haste", "restarts", "echoes")
"""The parts whose parameter and deviation set the number of faults."""
WORK = ["--work", "1000"]
"""More than any drawn model needs, so that no neighbour stays undecided."""
LONG_STATES = "9000000"
"""A check with so many states is long enough to get partial results."""


def designs(in_python: int, in_rust: int) -> list[Design]:
    """So many designs at the quick effort."""
    factor = case_count(1, 2)
    counts = {PYTHON: in_python * factor, RUST: in_rust * factor}
    return [draw(file, seed) for file, count in counts.items() for seed in seeds(count)]


def sample(design: Design, claims: list[Claim]) -> list[Claim]:
    """As many claims as the effort allows: those that change a parameter and little else, and one of any kind."""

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
        self.has_failed = False
        self.share_count = 1

    def project(self, design: Design) -> Project:
        if repr(design) not in self.projects:
            self.projects[repr(design)] = Project(design, self.root / str(len(self.projects)), self.root / "cache")
        return self.projects[repr(design)]

    def for_each(self, designs: Iterable[Design], law: Callable[[Project], None]) -> None:
        for design in designs:
            with self.subTest(file=design.file, seed=design.seed, part=design.knobs[0].part.name):
                law(self.project(design))

    def report(self, project: Project, command: list[str], *outputs: str) -> str:
        """What a command prints, or the merge of its shares."""
        options = [word for output in outputs for word in ("--output", output)]
        if self.share_count == 1:
            return project.output(*command, *options)
        return project.merged(command, self.share_count, options)

    def problems(self, project: Project, claims: Iterable[Claim]) -> list[str]:
        claims = list(claims)
        self.judged += claims
        return [problem for claim in claims for problem in judge.problems(project, claim)]

    def sampled_problems(self, project: Project, claims: Iterable[Claim]) -> list[str]:
        return self.problems(project, sample(project.design, list(claims)))

    def assert_none(self, project: Project, command: list[str], problems: list[str]) -> None:
        if problems:
            self.has_failed = True
            more = [f"and {len(problems) - PROBLEMS_SHOWN} more"] * (len(problems) > PROBLEMS_SHOWN)
            self.fail(project.describe(command, problems[:PROBLEMS_SHOWN] + more))

    def assert_both_verdicts_were_claimed(self) -> None:
        """A false claim has the wrong verdict, so this says something only about a test that has passed."""
        claimed = {verdict for claim in self.judged for verdict in claim.verdicts.values()}
        has_both = "violated" in claimed and bool(claimed & {"holds", TESTED})
        self.assertTrue(has_both or self.has_failed, f"the law is vacuous: {claimed}")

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
        (project.folder / "grown.toml").unlink(missing_ok=True)
        text = self.report(project, command, "json=grown.json", "spec=grown.toml")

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
        command = ["audit", SPEC]
        [audit] = json.loads(self.report(project, command, "json"))
        [check] = audit["checks"]
        self.assert_none(project, command, self.problems(project, reports.of_audited(check, project.design.request)))

    @long
    def test_an_audit_of_safeguards(self) -> None:
        self.for_each(designs(1, 0), self.audit_of_safeguards)
        self.assert_both_verdicts_were_claimed()

    def audit_of_safeguards(self, project: Project) -> None:
        given = project.design.request
        command = ["audit", PYTHON, *given.as_options(), "--max-time", "60m"]
        [audit] = json.loads(self.report(project, command, "json"))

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
        command = ["audit", *project.given(), "--beyond"]
        [audit] = json.loads(self.report(project, command, "json"))

        origin = project.check(design.request).report["instance"]["environment"]
        claims = list(reports.of_beyond(audit, design.request, origin, {it.part.claim for it in design.knobs}))
        problems = self.sampled_problems(project, claims)

        lacking = [it for it in design.neighbours() if all(it != claim.request for claim in claims)]
        problems += [f"it lacks the neighbour `{shlex.join(it.as_options())}`" for it in lacking]
        self.assert_none(project, command, problems)

    def test_a_comparison_with_an_older_version(self) -> None:
        self.for_each(designs(2, 1), self.comparison)
        self.assert_both_verdicts_were_claimed()

    def comparison(self, project: Project) -> None:
        design = project.design
        command = ["check", *project.given(), "--against", f"{OLDER}/{project.older.design.file}", *WORK]
        report = json.loads(self.report(project, command, "json"))
        self.assertEqual(report["against"]["not_compared"], [], project.describe(command, []))

        problems = self.sampled_problems(project, reports.of_comparison(report, design.request))
        for edit in report["against"]["edits"]:
            if "regression" in edit:
                problems += self.problems_of_advised_check(project, edit["regression"])
            elif "The work was divided" not in edit["sentence"]:
                self.assertEqual(edit["neighbours"]["undecided"], 0, project.describe(command, [edit["sentence"]]))
                problems += [f"the report says: {edit['sentence']}\n  {it}" for it in judge.missed_regressions(project)]
        self.assert_none(project, command, problems)

    def problems_of_advised_check(self, project: Project, regression: dict[str, Any]) -> list[str]:
        """The check that a report offers for the spec has the settings that it names, and finds the regression."""
        # Without a spec, the check is written for a file one folder below the model.
        spec, up = ("missed.toml", "") if project.design.is_in_spec else ("advised/missed.toml", "../")
        project.write(spec, f'protocol = "{up}{project.design.file}"\n{regression["spec"]}')
        [check] = json.loads(project.output("check", spec, "--output", "json"))["checks"]

        request = project.design.request.changed_by(regression["difference"])
        problems = self.problems(project, [Claim(regression["spec"], request=request, instance=check["instance"])])
        return problems + [f"this check does not fail:\n{regression['spec']}"] * (check["exit"] != "differs")

    def test_a_merged_growth(self) -> None:
        self.share_count = 3
        self.for_each([draw(PYTHON, seed) for seed in seeds(case_count(1, 2))], self.growth)
        self.assert_both_verdicts_were_claimed()

    @long
    def test_merged_reports(self) -> None:
        self.share_count = 3
        count = case_count(1, 1)
        for law in (self.audit, self.audit_beyond, self.comparison):
            self.for_each([draw(file, seed) for file in (PYTHON, RUST) for seed in seeds(count)], law)
        self.for_each([draw(RUST, seed) for seed in seeds(count)], self.growth)
        self.for_each([draw(PYTHON, seed) for seed in seeds(1)], self.audit_of_safeguards)
        self.assert_both_verdicts_were_claimed()

    @long
    def test_a_merged_growth_has_the_violations_of_one_run(self) -> None:
        self.for_each([draw(PYTHON, seed) for seed in seeds(case_count(1, 3))], self.growth_in_one_run)

    def growth_in_one_run(self, project: Project) -> None:
        command = ["check", *project.given(), "--grow=2", *WORK]
        whole = json.loads(project.output(*command, "--output", "json"))
        merged = json.loads(project.merged(command, 3, ["--output", "json"]))

        def rows(growth: dict[str, Any], row: str) -> set[tuple[str, str]]:
            return {(it["name"], each["command"]) for it in growth["properties"] for each in it[row]}

        lacking = rows(whole, "violated") - rows(merged, "violated")
        if merged["undecided"]:
            self.assertIn("where one run may find a violation", json.dumps(merged["caveats"]))
        else:
            self.assert_none(project, command, [f"the merge lacks {it}" for it in lacking])
            self.assertEqual(merged["exit"], whole["exit"])

    def test_advice(self) -> None:
        count = case_count(1, 2)
        self.for_each([draw_for_advice(file, seed) for file in (PYTHON, RUST) for seed in seeds(count)], self.advice)

        for kind in ("without that:", "this check needs", "fails in:"):
            self.assertTrue(any(kind in claim.words for claim in self.judged), f"no report says `{kind}`")

    def advice(self, project: Project) -> None:
        design, first = project.design, project.design.knobs[0]
        revealing = Request(deviations=(DEVIATION,)).as_check("revealing") + f'expect.{first.part.claim} = "violated"'
        project.write("specs/model.toml", f'protocol = "../{design.file}"\n{revealing}\n')

        harmless = Request().with_param(first.part.name, 1).with_fault("loss", 0)
        occasions = [
            # Progress rests on the end of the pause.
            (harmless.with_fault("pauses", 1, ("sink",)), ["--property", "arrives"]),
            # The first part is violated without the loss, and the second only with it.
            (Request().with_param(first.part.name, first.violating_value()).with_fault("loss", 2), []),
            # The deviation breaks nothing here.
            (harmless.with_deviation(DEVIATION), []),
            # The property may be off.
            (harmless, ["--property", first.part.claim]),
        ]
        for request, selection in occasions:
            command = ["check", design.file, *request.as_options(), *selection]
            text = project.output(*command, "--output", "json=report.json")
            origin = project.read_json("report.json")["checks"][0]["instance"]["environment"]

            problems = self.problems(project, reports.of_advice(text, request, origin))
            if "the run without it is the same" in text:
                problems += judge.effects_of_deviation(project, request)

            with self.subTest(command=shlex.join(command)):
                self.assert_none(project, command, problems)

    @long
    def test_partial_results(self) -> None:
        self.for_each(map(draw_too_large, seeds(case_count(0, 2))), self.partial_results)
        self.assert_both_verdicts_were_claimed()

    def partial_results(self, project: Project) -> None:
        command = ["check", *project.given(), "--property", project.design.knobs[0].part.claim]
        command += ["--max-states", LONG_STATES]
        [check] = json.loads(project.output(*command, "--output", "json"))["checks"]

        claims = list(reports.of_partial_results(check, project.design))
        knob = project.design.knobs[0]
        if knob.part.name in FAULT_BUDGETS and not knob.is_reversed:
            # A smaller instance keeps the faults, so the deviation cannot raise them, and nothing could have failed.
            problems = ["it has a partial result"] if claims else []
        else:
            problems = self.problems(project, claims) if claims else ["it has no partial result"]
        self.assert_none(project, command, problems)

    def test_the_explorer(self) -> None:
        self.for_each(designs(1, 2), self.exploration)
        self.assert_both_verdicts_were_claimed()

    def test_the_explorer_keeps_an_option_that_equals_the_default_of_the_model(self) -> None:
        [part] = (it for it in IN_PYTHON if it.name == "asynchrony")
        # The model is asynchronous with this value, and timed with the one below.
        request = Request(time=ASYNCHRONOUS).with_param(part.name, 2)
        design = Design(1, PYTHON, (Knob(part, default=1, limit=1),), request, is_in_spec=True)
        self.exploration(self.project(design))

    def exploration(self, project: Project) -> None:
        design = project.design
        # A model that does not load fails here, with its error.
        project.check(design.request)

        self.folder, self.env = project.folder, project.env
        try:
            explorer = Explorer(self, shlex.join(project.given()))
            library = explorer.get("library")
            code = library["checks"][0]["code"]
            [model] = (it for it in library["protocols"] if it["name"] == library["checks"][0]["protocol"])
            [deviant] = (it["code"] for it in model["variants"] if it["name"] == DEVIATION)

            claims = [exploring.searched(explorer, "the check", code, design.request, check=0)]
            claims.append(exploring.searched(explorer, "the deviation", deviant, Request(deviations=(DEVIATION,))))
            for request in design.neighbours()[: CLAIMS_MAX[design.file]]:
                claims.append(exploring.edited_in_form(explorer, project, code, request))

            growth = explorer.ask({"code": code, "check": 0, "grow": True})["growth"]
            claims += sample(design, list(reports.of_growth(growth, design.request)))
        finally:
            # The server ends now, and not with the test.
            self.doCleanups()
        self.assert_none(project, ["explore", *project.given()], self.problems(project, claims))

    def test_a_scenario_that_a_known_run_fits(self) -> None:
        self.scenario_count = 0
        searched_again = [draw(PYTHON, seed, part) for part in SEARCHED_AGAIN for seed in seeds(case_count(1, 2))]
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
