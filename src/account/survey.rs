//! What every format says about an edit in which no check has found a bug.

use super::change::{ChangeAccount, Topic, flipped, shown};
use super::run::RunResult;
use crate::caveats::{Kind, Level};
use crate::run::Rank;
use crate::run::against::{Regression, Survey};
use crate::text::numbers::counted;
use crate::text::visible::visible;

const UNNOTICED: &str = "no check notices this edit";

impl<'a> ChangeAccount<'a> {
    pub(super) fn of_survey(survey: &'a Survey, run: &RunResult<'a>) -> Self {
        let protocol = |ix: &usize| &run.checks[*ix].check.instance.protocol;
        let first = protocol(&survey.check_ixs[0]);
        let is_alone = survey.check_ixs.iter().all(|ix| protocol(ix) == first);
        let subject = if is_alone { format!("{}: ", visible(first)) } else { String::new() };
        let (word, kind, what) = match survey.is_noticed {
            true => ("EXAMINED", None, "the checks show no new bug"),
            false => ("UNNOTICED", Some(Kind::Unnoticed), UNNOTICED),
        };
        let plain = Self {
            topic: Topic::Survey(survey),
            word,
            title: format!("{subject}{what}"),
            level: kind.map_or(Level::Note, |kind| run.checks[survey.check_ixs[0]].check.levels.of(kind)),
            kind,
            place: survey.place.as_ref().filter(|_| !survey.is_noticed),
            check_ixs: vec![survey.check_ixs[0]],
            verdicts: Vec::new(),
            finding: None,
            rank: Rank::LAST,
            sentence: searched(survey),
            steps: Vec::new(),
            advice: Vec::from_iter((!survey.is_noticed).then(|| {
                "If the edit is meant to change the behaviour, add a check or a property that shows it.".to_owned()
            })),
        };
        let Some(regression) = &survey.regression else { return plain };
        let Regression { changed, checked, spec, .. } = regression;
        let (finding, sentence) = shown(&regression.shown, checked, run);
        let property = finding.as_ref().map_or("", |it| &it.trace.property);
        let unnoticed = if survey.is_noticed { String::new() } else { format!("{UNNOTICED}, but ") };
        let within = format!(", in `{}`", visible(&checked.check.name));
        let file = run.checks[changed.check_ix].check.place.as_ref().map(|(file, _)| visible(file));
        let heading = format!("Add this check to {}:", file.unwrap_or("a spec in `specs`".into()));
        Self {
            word: "MISSED",
            title: format!("{}: {unnoticed}{}", visible(protocol(&changed.check_ix)), broken(regression, property)),
            level: run.checks[changed.check_ix].check.levels.of(Kind::Missed),
            kind: Some(Kind::Missed),
            place: survey.place.as_ref(),
            check_ixs: vec![changed.check_ix],
            verdicts: changed.flips.iter().map(|flip| flipped(flip) + &within).collect(),
            rank: finding.as_ref().map_or(Rank::LAST, |it| Rank::of(checked, it.trace).failing()),
            finding,
            sentence,
            advice: [heading].into_iter().chain(spec.lines().map(|line| format!("  {}", visible(line)))).collect(),
            ..plain
        }
    }
}

/// Such as `agreement is now violated with ballots = 3`.
fn broken(regression: &Regression, property: &str) -> String {
    let (property, difference) = (visible(property), visible(&regression.difference));
    match regression.is_certain() {
        true => format!("{property} is now violated with {difference}"),
        false => format!("{property} is violated with {difference}, where the base is undecided"),
    }
}

fn searched(survey: &Survey) -> String {
    let Survey { cleared_count, open_count, .. } = *survey;
    let same = if survey.is_noticed { "" } else { "No verdict and no count differs from the base. " };
    let all = counted((cleared_count + open_count) as u64, "neighbouring instance");
    let found = match (cleared_count, open_count) {
        (0, 0) => "There is no neighbouring instance of a check in which a property holds".to_owned(),
        (_, 0) => format!("The edit breaks no property in {all}, with another parameter or one more fault"),
        (0, _) => format!("The search of {all} decided nothing; --neighbour-time gives it more time"),
        _ => format!(
            "Of {all}, with another parameter or one more fault, the edit breaks no property in {cleared_count}, and \
             {open_count} stayed undecided; --neighbour-time gives them more time"
        ),
    };
    format!("{same}{found}.")
}
