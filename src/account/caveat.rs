//! What limits the verdicts of a check. No format collects caveats of its own.

use serde::Serialize;

use crate::engine::{StopReason, Verdict};
use crate::run::{CheckOutcome, CheckResult, Warning};
use crate::spec::CheckRequest;
use crate::system::{FairClass, Level, Lines};
use crate::text::numbers::counted;
use crate::trace;

pub(crate) const SYMMETRY: &str = "symmetric states count as one";
pub(crate) const STALE_MESSAGES: &str = "stale messages are discarded";

/// Where a caveat comes from. A terminal has a place for each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// How the states of real nodes are compared.
    Observation,
    /// The time, the reductions and the assumptions of the check.
    Setting,
    /// A bound that the model sets, and that the spec does not show.
    Inherited,
    /// A property holds with more than the default fairness.
    Fairness,
    NotExplored,
    /// The search, or the model during it.
    Search(Warning),
    /// A fault that was allowed and never happened.
    UnusedFault,
    /// A fault that was allowed, and may never have happened.
    UnseenFault,
    /// Properties that are undecided in a check that allows that. A terminal has them among the verdicts.
    Undecided,
    /// Properties that the check passes without, because its search cannot decide them.
    Undecidable,
}

/// A limit of the verdicts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Caveat {
    /// Its kind, for machines.
    pub(crate) word: &'static str,
    /// `warning`, or `note` if it needs no action.
    pub(crate) level: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) property: Option<String>,
    pub(crate) sentence: String,
    /// The code that it is about.
    #[serde(flatten)]
    pub(crate) lines: Option<Lines>,
    /// A run that shows it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) run: Vec<String>,
    /// Whether the spec of the check says so itself. Summaries then leave it out.
    #[serde(skip)]
    pub(crate) is_known: bool,
    #[serde(skip)]
    pub(crate) origin: Origin,
}

impl Caveat {
    fn note(origin: Origin, word: &'static str, sentence: String) -> Self {
        Self { word, level: "note", property: None, sentence, lines: None, run: Vec::new(), is_known: false, origin }
    }

    fn of_warning(warning: &Warning) -> Self {
        Self {
            word: warning.word(),
            level: warning.level(),
            property: warning.property().map(str::to_owned),
            sentence: warning.to_string(),
            lines: warning.lines().cloned(),
            run: if let Warning::Declared(caveat) = warning { caveat.run().to_vec() } else { Vec::new() },
            is_known: warning.is_known(),
            origin: Origin::Search(warning.clone()),
        }
    }

    pub(crate) fn warning(&self) -> Option<&Warning> {
        if let Origin::Search(warning) = &self.origin { Some(warning) } else { None }
    }

    pub(crate) fn is_about_undecided(&self) -> bool {
        matches!(self.origin, Origin::Undecided | Origin::Undecidable)
    }

    pub(crate) fn is_note(&self) -> bool {
        !self.is_about_undecided() && self.warning().is_none_or(Warning::is_note)
    }

    /// The sentence, and the run below it.
    pub(crate) fn text(&self) -> String {
        self.run.iter().fold(self.sentence.clone(), |text, line| text + "\n" + line)
    }
}

/// All caveats of a check, each once.
pub(crate) fn caveats(checked: &CheckResult) -> Vec<Caveat> {
    let Some(outcome) = checked.outcome() else { return Vec::new() };
    let observation =
        outcome.observation.map(|it| Caveat::note(Origin::Observation, "observed", it.clause().to_owned()));
    let own_bounds = outcome.setting.clone().map(|it| (it, checked.check.inherited.has_own_bounds()));
    // A counterexample is real whatever the bounds are.
    let does_any_hold = (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Holds);
    let setting = |(sentence, is_inherited): (String, bool)| match is_inherited && does_any_hold {
        true => Caveat::note(Origin::Inherited, "setting", format!("the model sets: {sentence}")),
        false => {
            Caveat { is_known: checked.check.place.is_some(), ..Caveat::note(Origin::Setting, "setting", sentence) }
        }
    };
    let settings = own_bounds.into_iter().chain(settings(&checked.check)).map(setting);
    let settings = settings.chain(strong_fairness(checked, outcome));
    let omitted = outcome.not_explored.iter().map(|phrase| format!("not explored: {phrase}"));
    let omitted = omitted.map(|sentence| Caveat::note(Origin::NotExplored, "not-explored", sentence));
    let unused = checked.unused_steps().into_iter().map(|kind| format!("allowed, but never happened: {}", kind.word()));
    let unused = unused.map(|sentence| Caveat::note(Origin::UnusedFault, "unused-fault", sentence));
    let unseen = checked.unseen_steps().into_iter().map(|kind| {
        let sentence = format!("allowed, but not seen to happen: {}; --search full shows whether it does", kind.word());
        Caveat::note(Origin::UnseenFault, "unseen-fault", sentence)
    });
    let warnings = outcome.warnings.iter().map(Caveat::of_warning);
    let warnings = warnings.chain(undecided(checked)).chain(undecidable(checked, outcome));
    let mut distinct: Vec<Caveat> = Vec::new();
    for caveat in warnings.chain(unused).chain(unseen).chain(observation).chain(settings).chain(omitted) {
        if distinct.iter().all(|other| other.sentence != caveat.sentence) {
            distinct.push(caveat);
        }
    }
    distinct
}

/// The witnesses that a check has missed, as warnings. Reports list them as failures, which the explorer does not have.
#[cfg(feature = "explorer")]
pub(crate) fn missed_witnesses(outcome: &CheckOutcome) -> impl Iterator<Item = Caveat> {
    outcome.failures.iter().filter_map(|failure| {
        let crate::run::Failure::WitnessMissing { property_ix } = failure else { return None };
        let name = &outcome.properties[*property_ix].name;
        let sentence = format!("{name} is unreachable: other properties may hold vacuously");
        Some(Caveat { level: "warning", ..Caveat::note(Origin::NotExplored, "witness-missing", sentence) })
    })
}

/// The caveats of a search that began after a step. Code that never ran is none: it may run on other paths.
#[cfg(feature = "explorer")]
pub(crate) fn onward_caveats(system: &dyn crate::system::Explain, check: &CheckRequest) -> Vec<Caveat> {
    let omissions = system.omissions(false);
    let mut declared =
        std::collections::BTreeSet::from_iter(omissions.raised.into_iter().map(crate::system::Caveat::unconfirmed));
    declared.extend(system.declarations().into_iter().flat_map(|it| it.caveats(false)));
    let declared = declared.into_iter().map(|it| Caveat::of_warning(&Warning::Declared(it)));
    let settings = settings(check).map(|(sentence, _)| sentence).chain(omissions.notes);
    let settings = settings.map(|it| Caveat::note(Origin::Setting, "setting", it));
    let omitted = omissions.not_explored.iter().map(|phrase| format!("not explored: {phrase}"));
    declared.chain(settings).chain(omitted.map(|it| Caveat::note(Origin::NotExplored, "not-explored", it))).collect()
}

/// A check that allows undecided properties passes with them, so no failure names them.
fn undecided(checked: &CheckResult) -> Option<Caveat> {
    let outcome = checked.outcome().filter(|_| checked.check.undecided_allowed)?;
    let cut = (0..outcome.properties.len()).find_map(|ix| match outcome.verdict(ix) {
        Verdict::Undecided(cut) if cut != StopReason::Stopped => Some(cut),
        _ => None,
    })?;
    let sentence = format!("some properties are undecided: {cut}");
    Some(Caveat { level: "warning", ..Caveat::note(Origin::Undecided, "undecided-allowed", sentence) })
}

/// No failure names a property of which the check expects nothing.
fn undecidable(checked: &CheckResult, outcome: &CheckOutcome) -> Option<Caveat> {
    let names = Vec::from_iter(checked.undecidable().into_iter().map(|ix| outcome.properties[ix].name.as_str()));
    if names.is_empty() || checked.check.undecided_allowed {
        return None;
    }
    let sentence = format!("this search leaves undecided: {}; use --search full without reductions", names.join(", "));
    Some(Caveat { level: "warning", ..Caveat::note(Origin::Undecidable, "undecidable", sentence) })
}

/// A note for each property that holds with strong fairness. Less fairness than the default only claims more.
fn strong_fairness(checked: &CheckResult, outcome: &CheckOutcome) -> impl Iterator<Item = Caveat> {
    let is_tested = |ix: &usize| outcome.verdict(*ix) == Verdict::Holds && checked.not_tested(*ix).is_none();
    (0..outcome.properties.len()).filter(is_tested).filter_map(|ix| {
        let fairness = checked.fairness(ix)?;
        let strong = FairClass::ALL.into_iter().filter(|class| fairness.of(*class) == Level::Strong);
        let classes = Some(Vec::from_iter(strong.map(FairClass::word))).filter(|classes| !classes.is_empty())?;
        let name = &outcome.properties[ix].name;
        let sentence = format!("{name} holds assuming strong fairness of {}", classes.join(", "));
        Some(Caveat { property: Some(name.clone()), ..Caveat::note(Origin::Fairness, "fairness", sentence) })
    })
}

/// What the verdicts of this check rest on, unlike those of most checks, and whether its spec leaves that to the model.
fn settings(check: &CheckRequest) -> impl Iterator<Item = (String, bool)> {
    let environment = &check.instance.environment;
    let assumptions = environment.reported_assumptions();
    // The bound may be a default of the model, which the name of the check does not show.
    let timeouts = environment.fault_options().timeouts.total.bound().filter(|_| environment.timing().is_none());
    let timeouts = timeouts.filter(|bound| *bound > 0).map(|bound| counted(bound.into(), "early timeout"));
    let sentences = [
        environment.timing().map(|_| (trace::time(environment), check.inherited.has_time())),
        timeouts.map(|timeouts| (format!("at most {timeouts}"), check.inherited.has_timeouts())),
        check.reductions.symmetry.then(|| (SYMMETRY.to_owned(), false)),
        check.reductions.stale_messages.then(|| (STALE_MESSAGES.to_owned(), false)),
        (!assumptions.is_empty()).then(|| (format!("assuming {}", assumptions.join(", ")), false)),
    ];
    sentences.into_iter().flatten()
}
