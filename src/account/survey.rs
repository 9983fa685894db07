//! What does every format say about the searches beside the checks?
//!
//! If no check finds a bug in an edit, a *survey* searches their *neighbours*: instances with other values of
//! parameters, or with more faults. A *regression* is a violation there that counts against the edit. Suppose that an
//! edit lets a shop sell one item too many, and the only check has too few buyers for that. The account is then
//! `MISSED  shop.py: no check notices this edit, but not-oversold is now violated with buyers = 3`.
//!
//! | word | when | level |
//! |---|---|---|
//! | `MISSED` | there is a regression | that of the warning `missed` |
//! | `UNNOTICED` | there is none, and no check has changed | that of the warning `unnoticed` |
//! | `EXAMINED` | there is none, and a check has changed | a note |
//! | `COMPARED` | a fork has run in the instances that its original is known to fail | a note |
//!
//! Every survey lists the violations that do not count, each with the reason. In a fork it also says which progress the
//! variant has lost.

use indexmap::IndexMap;
use quorate_core::exit::Exit;

use super::change::{ChangeAccount, Topic, finding_and_sentence, flip_text, in_checks};
use super::run::RunResult;
use crate::caveats::{Kind, Level};
use crate::run::against::{
    Answer, Baseline, Excuse, Gain, KnownFailure, KnownFailures, Loss, Regression, Survey, Uncounted,
};
use crate::run::{CheckResult, Rank};
use crate::text::file_kind::is_python;
use crate::text::numbers::{counted, listed};
use crate::text::visible::visible;

/// A library protocol may have dozens of known failures. The text has the checks of this many that a variant does not
/// pass, and JSON has all.
const UNPASSED_SPECS_MAX: usize = 3;

impl<'a> ChangeAccount<'a> {
    pub(super) fn of_survey(survey: &'a Survey, run: &RunResult<'a>) -> Self {
        let mut account = match &survey.regression {
            Some(regression) => Self::of_regression(survey, regression, run),
            None if survey.is_noticed => Self::of_examined(survey, run),
            None => Self::of_unnoticed(survey, run),
        };

        if !survey.losses.is_empty() {
            let roles = Vec::from_iter(survey.losses.iter().map(|loss| visible(&loss.role)));
            account.title += &format!("; the variant loses progress if one {} stays down", roles.join(" or "));
            account.details.splice(..0, survey.losses.iter().flat_map(loss_lines));
        }
        account
    }

    /// A note without lines, verdicts or a counterexample, which belongs to one check.
    fn note(topic: Topic<'a>, word: &'static str, title: String, sentence: String, check_ix: usize) -> Self {
        Self {
            topic,
            word,
            title,
            level: Level::Note,
            kind: None,
            places: None,
            check_ixs: vec![check_ix],
            verdicts: Vec::new(),
            finding: None,
            rank: Rank::LAST,
            sentence,
            details: Vec::new(),
            advice: Vec::new(),
        }
    }

    /// The changed checks have accounts of their own, which name the lines.
    fn of_examined(survey: &'a Survey, run: &RunResult<'a>) -> Self {
        let title =
            format!("{}{}{}", protocol_prefix(survey, run), state_of_checks(survey, run), state_of_neighbours(survey));
        let note = Self::note(Topic::Survey(survey), "EXAMINED", title, coverage(survey), survey.check_ixs[0]);
        Self { details: uncounted_lines(&survey.uncounted, run), ..note }
    }

    fn of_unnoticed(survey: &'a Survey, run: &RunResult<'a>) -> Self {
        let check_ix = survey.check_ixs[0];
        let open = if survey.open_count > 0 { state_of_neighbours(survey) } else { String::new() };
        let title = format!("{}{}{open}", protocol_prefix(survey, run), unnoticed(survey, run));
        let scope = if uncompared_count(survey, run) > 0 { " in those checks" } else { "" };
        let compared = if survey.has_counts { "No verdict and no count" } else { "No verdict" };
        let sentence = format!("{compared} differs from the base{scope}. {}", coverage(survey));
        let advice = "If the edit is meant to change the behaviour, add a check or a property that shows it.";
        Self {
            level: run.checks[check_ix].check.levels.of(Kind::Unnoticed),
            kind: Some(Kind::Unnoticed),
            places: Some(&survey.places),
            details: uncounted_lines(&survey.uncounted, run),
            advice: vec![advice.to_owned()],
            ..Self::note(Topic::Survey(survey), "UNNOTICED", title, sentence, check_ix)
        }
    }

    /// It belongs to the check that the broken instance is a neighbour of, so that check fails, unless it allows
    /// `missed` by name.
    fn of_regression(survey: &'a Survey, regression: &'a Regression, run: &RunResult<'a>) -> Self {
        let Regression { changed, checked, .. } = regression;
        let origin = &run.checks[changed.check_ix];
        let (finding, sentence) = finding_and_sentence(&regression.shown, checked, run);
        let property = finding.as_ref().map_or(&changed.flips[0].property, |finding| &finding.trace.property);

        let protocol = visible(&origin.check.instance.protocol);
        let unnoticed = if survey.is_noticed { String::new() } else { format!("{}, but ", unnoticed(survey, run)) };
        let title = format!("{protocol}: {unnoticed}{}", breakage(regression, property));

        let mut advice = vec![format!("Add this check to {}:", spec_file(origin))];
        advice.extend(indented(&regression.spec));
        if regression.baseline.is_new_feature() {
            advice.extend(how_to_declare(regression.baseline, property, origin));
        }

        let name = visible(&checked.check.name);
        Self {
            topic: Topic::Survey(survey),
            word: "MISSED",
            title,
            level: if origin.check.levels.accepts(Kind::Missed) { Level::Detail } else { Level::Error },
            kind: Some(Kind::Missed),
            places: Some(&survey.places),
            check_ixs: vec![changed.check_ix],
            verdicts: changed.flips.iter().map(|flip| format!("{}, in `{name}`", flip_text(flip))).collect(),
            // The neighbour has no expectations, and ranks as a check that expects the property to hold.
            rank: finding.as_ref().map_or(Rank::LAST, |finding| Rank::of(checked, finding.trace).failing()),
            finding,
            sentence,
            details: uncounted_lines(&survey.uncounted, run),
            advice,
        }
    }

    pub(super) fn of_known_failures(known: &'a KnownFailures, run: &RunResult<'a>) -> Self {
        let beside = &run.checks[known.check_ix];
        let all = counted(known.instances.len() as u64, "instance");
        let protocol = visible(&beside.check.instance.protocol);
        let title = format!("{protocol}: of {all} that the original fails, {}", tally(&known.instances));

        let mut sentence = "The spec requires none of this, so it does not change the exit code.".to_owned();
        if known.instances.iter().any(|it| it.answer == Answer::Undecided && it.error.is_none()) {
            sentence += " Raise --work to decide more.";
        }

        Self {
            verdicts: known
                .instances
                .iter()
                .flat_map(|it| [known_failure_line(it)].into_iter().chain(it.gains.iter().filter_map(gain_line)))
                .collect(),
            advice: how_to_require(&known.instances, beside),
            ..Self::note(Topic::KnownFailures(known), "COMPARED", title, sentence, known.check_ix)
        }
    }
}

/// What a variant has lost, and the command that shows it.
fn loss_lines(Loss { role, properties, command }: &Loss) -> [String; 2] {
    let properties = listed(properties);
    let sentence = format!("Lost: if one {role} stays down, only the variant violates {properties}:");
    [visible(&sentence).into_owned(), format!("  {}", visible(command))]
}

/// The start of a title, such as `raft: `. Empty if the checks of the survey have several protocols.
fn protocol_prefix(survey: &Survey, run: &RunResult<'_>) -> String {
    let first = &run.checks[survey.check_ixs[0]].check.instance.protocol;
    let is_alone = survey.check_ixs.iter().all(|ix| run.checks[*ix].check.instance.protocol == *first);
    if is_alone { format!("{}: ", visible(first)) } else { String::new() }
}

/// What the checks of the surveyed protocols say, for a title.
///
/// A survey runs unless a check has a new violation. A check may still fail, for example by a witness that is no longer
/// reached. The title stands above the rows of all checks, so it counts each that does not pass, for whatever reason.
fn state_of_checks(survey: &Survey, run: &RunResult<'_>) -> String {
    let unpassed = Vec::from_iter(checks_of(survey, run).filter(|checked| checked.exit() != Exit::Expected));
    let failed_count = unpassed.iter().filter(|it| it.exit() == Exit::Differs || it.is_denied()).count();

    match (failed_count, unpassed.len()) {
        (_, 0) => "the checks pass".to_owned(),
        (0, 1) => "1 check is undecided".to_owned(),
        (0, count) => format!("{count} checks are undecided"),
        (1, _) => "1 check fails".to_owned(),
        (count, _) => format!("{count} checks fail"),
    }
}

/// All checks of the surveyed protocols.
fn checks_of<'r>(survey: &Survey, run: &RunResult<'r>) -> impl Iterator<Item = &'r CheckResult> {
    let protocols = Vec::from_iter(survey.check_ixs.iter().map(|ix| &run.checks[*ix].check.instance.protocol));
    run.checks.iter().filter(move |checked| protocols.contains(&&checked.check.instance.protocol))
}

fn uncompared_count(survey: &Survey, run: &RunResult<'_>) -> usize {
    checks_of(survey, run).count() - survey.check_ixs.len()
}

/// That no check has changed, for a title. A check that was not compared might have.
fn unnoticed(survey: &Survey, run: &RunResult<'_>) -> String {
    match uncompared_count(survey, run) {
        0 => "no check notices this edit".to_owned(),
        count => format!("no compared check notices this edit ({count} not compared)"),
    }
}

/// The end of the title of a survey without a regression.
fn state_of_neighbours(&Survey { cleared_count, open_count, .. }: &Survey) -> String {
    let all = counted((cleared_count + open_count) as u64, "neighbour");
    match (cleared_count, open_count) {
        (0, 0) => String::new(),
        (_, 0) => format!("; the edit breaks nothing in {all}"),
        _ => format!("; {open_count} of {all} stayed undecided"),
    }
}

/// How many neighbours a survey without a regression has decided.
fn coverage(survey: &Survey) -> String {
    let Survey { cleared_count, open_count, safe_count, .. } = *survey;
    let safe = if safe_count > 0 { format!(", {safe_count} of them only in liveness") } else { String::new() };
    let all = counted((cleared_count + open_count) as u64, "neighbouring instance");
    let advice = if survey.is_cut { "allow more time" } else { "raise --work" };
    let sentence = match (cleared_count, open_count) {
        (0, 0) if !survey.uncounted.is_empty() => "No neighbouring instance has a violation that counts.".to_owned(),
        (0, 0) => "There is no neighbouring instance of a check in which a property holds.".to_owned(),
        (_, 0) => format!("The edit breaks no property in {all}, with other parameters or more faults."),
        (0, _) if safe_count == 0 => format!("The search of {all} decided nothing; {advice}."),
        _ => format!(
            "Of {all}, with other parameters or more faults, the edit breaks no property in {cleared_count}, and \
             {open_count} stayed undecided{safe}; {advice} to decide more."
        ),
    };
    match division_note(survey.share_count, open_count) {
        Some(note) => format!("{sentence} The work was divided: {note}."),
        None => sentence,
    }
}

/// What a merged report says if some instances are undecided. Each share has spent its own part of the work, on its own
/// instances, so one run would have left others.
pub(super) fn division_note(share_count: Option<usize>, undecided_count: usize) -> Option<String> {
    let share_count = share_count.filter(|count| *count > 1 && undecided_count > 0)?;
    let undecided = counted(undecided_count as u64, "instance");
    Some(format!("the {share_count} shares have left {undecided} undecided, where one run may find a violation"))
}

/// The violations that do not count, below a heading. Those that differ only in their check share a line.
fn uncounted_lines(all: &[Uncounted], run: &RunResult<'_>) -> Vec<String> {
    let mut checks_by_violation: IndexMap<_, Vec<usize>> = IndexMap::new();
    for Uncounted { check_ix, difference, property, excuse } in all {
        checks_by_violation.entry((property, difference, excuse)).or_default().push(*check_ix);
    }

    let mut lines = Vec::from_iter((!all.is_empty()).then(|| "These violations do not count:".to_owned()));
    for ((property, difference, excuse), check_ixs) in checks_by_violation {
        let checks = in_checks(&run.checks[check_ixs[0]], check_ixs.len() - 1);
        lines.push(format!("  {} with {}{checks}: {}", visible(property), visible(difference), excuse_text(excuse)));
    }
    lines
}

/// Why a violation does not count, as a clause.
pub(crate) fn excuse_text(excuse: &Excuse) -> String {
    match excuse {
        Excuse::BaseUnsafe(property) | Excuse::BaseFails(property) => {
            format!("the base violates {} there", visible(property))
        }
        Excuse::CheckUnsafe => "that check has a deviation or a violation already".to_owned(),
        Excuse::OtherNetwork => "no check requires that network".to_owned(),
        Excuse::Declared(name) => format!("`{}` expects it", visible(name)),
    }
}

/// What a regression breaks, such as `agreement is now violated with ballots = 3`. Only a base that holds justifies
/// "now".
fn breakage(regression: &Regression, property: &str) -> String {
    let property = visible(property);
    let difference = visible(&regression.difference);
    match regression.baseline {
        Baseline::Holds => format!("{property} is now violated with {difference}"),
        Baseline::Undecided => format!("{property} is violated with {difference}, where the base is undecided"),
        Baseline::LacksProperty => format!("the new property {property} is violated with {difference}"),
        Baseline::LacksInstance => format!("{property} is violated with {difference}, which is new"),
    }
}

/// How to say that the violation of a new feature is intended. Each language has its own way to refuse values.
fn how_to_declare(baseline: Baseline, property: &str, origin: &CheckResult) -> Vec<String> {
    let expect = format!("expect.{} = \"violated\"", visible(property));
    let mut lines = vec![format!("If this instance fails on purpose, add `{expect}` to that check.")];
    if baseline == Baseline::LacksInstance {
        let rule = if is_python(&origin.check.instance.protocol) {
            "`assert CONDITION, \"why\"` below the parameters"
        } else {
            "`require CONDITION, \"why\";` in `protocol!`, or an error from `new`"
        };
        lines.push(format!("Or let the protocol refuse such values, with {rule}."));
    }
    lines
}

/// The spec to which a check beside this one belongs.
fn spec_file(beside: &CheckResult) -> String {
    beside.check.place.as_ref().map_or_else(|| "a spec in `specs`".to_owned(), |(file, _)| visible(file).into_owned())
}

/// The lines of a check for a spec.
fn indented(spec: &str) -> impl Iterator<Item = String> {
    spec.lines().map(|line| format!("  {}", visible(line)))
}

/// How many known failures have each result, such as `the variant passes 1 and still fails 2`.
fn tally(instances: &[KnownFailure]) -> String {
    let mut clauses = Vec::new();
    for (answer, verb) in
        [(Answer::Holds, "passes"), (Answer::Violated, "still fails"), (Answer::Undecided, "is undecided in")]
    {
        let count = instances.iter().filter(|instance| instance.answer == answer).count();
        if count > 0 {
            clauses.push(format!("{verb} {count}"));
        }
    }
    format!("the variant {}", clauses.join(" and "))
}

/// The result of one known failure, such as ``agreement: still violated, in `the network splits` ``.
fn known_failure_line(KnownFailure { name, answer, properties, error, .. }: &KnownFailure) -> String {
    let name = visible(name);
    let result = match (error, answer) {
        (Some(error), _) => return format!("the variant cannot run `{name}`: {}", visible(error)),
        (None, Answer::Holds) => "now holds",
        (None, Answer::Violated) => "still violated",
        (None, _) => "undecided",
    };
    format!("{}: {result}, in `{name}`", visible(&properties.join(", ")))
}

/// How far a gain goes, such as `agreement holds with a crash, and not with 2 crashes`. `None` if nothing can grow.
fn gain_line(Gain { property, survives, holds, violated, undecided }: &Gain) -> Option<String> {
    let mut rest = String::new();
    for (lead, instances) in
        [(", and not with", violated), (". It also holds with", holds), (". It is undecided with", undecided)]
    {
        if !instances.is_empty() {
            rest += &format!("{lead} {}", instances.join("; "));
        }
    }

    let place = if survives.is_empty() { "there".to_owned() } else { format!("with {survives}") };
    (!rest.is_empty()).then(|| visible(&format!("  {property} holds {place}{rest}")).into_owned())
}

/// The checks that require the variant to pass: for all instances that it passes, and for the first of the others.
fn how_to_require(instances: &[KnownFailure], beside: &CheckResult) -> Vec<String> {
    let runnable = instances.iter().filter(|instance| instance.error.is_none());
    let (passed, unpassed): (Vec<_>, Vec<_>) = runnable.partition(|instance| instance.answer == Answer::Holds);

    let mut lines = Vec::new();
    for instance in passed.iter().chain(unpassed.iter().take(UNPASSED_SPECS_MAX)) {
        lines.extend(indented(&instance.spec));
    }
    if !lines.is_empty() {
        lines.insert(0, format!("If the variant is meant to pass one, add its check to {}:", spec_file(beside)));
    }
    if unpassed.len() > UNPASSED_SPECS_MAX {
        lines.push("`--output json` has the checks of the others.".to_owned());
    }
    lines
}
