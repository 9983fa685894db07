//! What is the answer of a check, in one sentence and one colour?
//!
//! A check proves three properties, but a bound has cut some runs. Its headline is yellow, and says "3 properties hold up
//! to a bound, with 1 warning". With `--deny warnings`, it says instead that `bound-reached` is denied.
//!
//! The first of these that applies gives the sentence:
//!
//! 1. A property is violated.
//! 2. The result is wrong in another way.
//! 3. The check has asked only for witnesses, and all are reachable.
//! 4. The check passes with a proof. The sentence names what the proof rests on.
//! 5. The check passes, and accepts that it tests nothing.
//! 6. The check is undecided. The sentence says why.
//!
//! An [objection](super::ruling) replaces the sentence of a check that would pass.
//!
//! Only a complete answer without a warning is green, even if the check allows undecided properties.

#[cfg(feature = "commands")]
mod grounds;

use indexmap::{IndexMap, IndexSet};
use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::engine::{StopReason, Verdict};
use quorate_core::exit::Exit;
use quorate_core::system::caveats::{Omission, Subject};
use serde::Serialize;

#[cfg(feature = "commands")]
use self::grounds::Clause;
#[cfg(feature = "commands")]
pub(crate) use self::grounds::{Grounds, Premise};
use super::caveat::ReportedCaveat;
use super::phrases::{listed, subject};
use super::ruling::{Ruling, objections};
use super::undecided::undecided;
use crate::caveats::{Kind, Level};
use crate::run::{CheckOutcome, CheckResult, Walked, by_importance};
use crate::text::numbers::counted;

/// A longer sentence would take the result line beyond 120 columns.
const SENTENCE_CHARS_MAX: usize = 120 - "result: ".len();

/// Green, yellow or red.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Tone {
    Good,
    #[default]
    Doubtful,
    Bad,
}

impl Tone {
    /// The colour of a result: green if it is as expected and has no warning, red if it is wrong, and else yellow.
    pub(crate) fn of(exit: Exit, warning_count: usize) -> Self {
        match exit {
            Exit::Expected if warning_count == 0 => Self::Good,
            Exit::Expected | Exit::Undecided | Exit::Interrupted => Self::Doubtful,
            Exit::Differs | Exit::Usage | Exit::NothingSelected | Exit::Internal => Self::Bad,
        }
    }
}

/// The last line about a check.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Headline {
    pub(crate) tone: Tone,
    pub(crate) sentence: String,
    /// The sentence for a terminal. It refers to what is printed above it.
    #[serde(skip)]
    pub(crate) short: Option<String>,
    /// The parts of that sentence, if it is about a proof.
    #[serde(skip)]
    proof: Option<Proof>,
}

/// The sentence about a proof, in parts.
#[derive(Clone, Debug)]
struct Proof {
    /// For example, "7 properties hold".
    claim: String,
    /// For example, " in every run".
    scope: String,
    /// For example, ", under the assumptions above".
    premises: String,
    /// All other reservations.
    rest: String,
    /// The same, but it only says which properties have a condition. Their rows have its words.
    brief_rest: String,
}

/// The scope of a proof that no bound has cut.
const EVERY_RUN: &str = " in every run";

/// Whether a sentence lists its violations and its premises, or counts them.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wording {
    Full,
    Short,
}

/// What the verdicts of a check say, without its objections.
struct VerdictSummary {
    sentence: String,
    /// Whether the sentence answers all that the check has asked.
    is_complete: bool,
    proof: Option<Proof>,
}

impl Headline {
    /// The headline of a search, or `None` if the check has no verdicts. `warning_count` includes the warnings about
    /// changes against a base.
    pub(super) fn of_search(
        checked: &CheckResult,
        entry: Option<&dyn Entry>,
        caveats: &[ReportedCaveat],
        warning_count: usize,
    ) -> Option<Self> {
        let outcome = checked.outcome()?;
        let [summary, short] = [Wording::Full, Wording::Short]
            .map(|wording| VerdictSummary::of(checked, outcome, entry, caveats, warning_count, wording));

        // Only the whole run has shown which objections fail the check. Those that it tolerates are among its caveats.
        let mut all = outcome.objections.clone();
        all.extend(objections(caveats.iter().filter(|caveat| caveat.level < Level::Error)));
        let ruling = Ruling::of(checked.exit_of_verdicts(), summary.sentence, &all);

        // A check may pass with undecided properties, but it is not green.
        let exit = if summary.is_complete { ruling.exit } else { ruling.exit.and(Exit::Undecided) };
        Some(Self {
            tone: Tone::of(exit, warning_count),
            sentence: ruling.sentence,
            short: (!ruling.is_overruled).then_some(short.sentence),
            proof: short.proof.filter(|_| !ruling.is_overruled),
        })
    }

    /// The same headline, whose sentence for a terminal names the `grounds` of its proof as fully as one line allows.
    #[cfg(feature = "commands")]
    pub(crate) fn resting_on(&self, grounds: &Grounds) -> Self {
        let Some(proof) = &self.proof else { return self.clone() };
        let mut sentences = grounds.clauses().into_iter().flat_map(|clause| proof.sentences_with(&clause));
        let short = sentences.find(|sentence| sentence.chars().count() <= SENTENCE_CHARS_MAX);
        Self { short: short.or_else(|| self.short.clone()), ..self.clone() }
    }

    /// The headline of random walks, which prove nothing. `exit` is their result without objections.
    pub(super) fn of_walks(walked: &Walked, exit: Exit, caveats: &[ReportedCaveat]) -> Self {
        let hit_counts = walked.properties.iter().zip(&walked.simulation.met);
        let violated = hit_counts.filter(|(card, hit_count)| !card.kind.is_witness() && **hit_count > 0);
        let violated = Vec::from_iter(violated.map(|(card, _)| card.name.as_str()));
        let warning_count = caveats.iter().filter(|caveat| caveat.level == Level::Warning).count();
        let walks = counted(walked.simulation.walks, "walk");

        let sentence = match exit {
            _ if !violated.is_empty() => violation(&violated, exit),
            Exit::Expected => format!("no violation in {walks}{}", with_warnings(warning_count)),
            Exit::Differs => "the result differs from the spec".to_owned(),
            _ => format!("undecided after {walks} without a violation"),
        };

        let ruling = Ruling::of(exit, sentence, &objections(caveats));
        Self { tone: Tone::of(ruling.exit, warning_count), sentence: ruling.sentence, short: None, proof: None }
    }
}

impl Proof {
    /// Adds a reservation at the end.
    fn reserve(&mut self, clause: &str) {
        self.rest += clause;
        self.brief_rest += clause;
    }

    /// The ways to say it with a clause in the place of its premises. A later one leaves out more.
    #[cfg(feature = "commands")]
    fn sentences_with(&self, clause: &Clause) -> Vec<String> {
        let Self { claim, scope, rest, brief_rest, .. } = self;
        // A scope that limits the proof must stay.
        let brief_scope = if scope == EVERY_RUN { "" } else { scope };

        let mut sentences = Vec::new();
        for rest in [rest, if clause.is_about_fault { brief_rest } else { rest }] {
            for scope in [scope, brief_scope] {
                for others in [&clause.others, ""] {
                    sentences.push(format!("{claim}{scope}{}{others}{rest}", clause.text));
                }
            }
        }
        sentences
    }
}

impl VerdictSummary {
    /// Applies the first rule of the module's list that fits the verdicts.
    fn of(
        checked: &CheckResult,
        outcome: &CheckOutcome,
        entry: Option<&dyn Entry>,
        caveats: &[ReportedCaveat],
        warning_count: usize,
        wording: Wording,
    ) -> Self {
        let exit = checked.exit_of_verdicts();
        let order = by_importance(&checked.check, entry, &outcome.properties);

        let violated = names_with(Verdict::Violated, checked, outcome, &order);
        if wording == Wording::Short && violated.len() > 2 && violation(&violated, exit).len() > SENTENCE_CHARS_MAX {
            let others = format!("{} other properties", violated.len() - 1);
            return Self::complete(violation(&[violated[0], &others], exit));
        }
        if !violated.is_empty() {
            return Self::complete(violation(&violated, exit));
        }

        if exit == Exit::Differs {
            // Only a check from a spec has a place.
            let sentence = match checked.check.place {
                Some(_) => "the result differs from the spec",
                None => "no verdict, because the model breaks a rule of the search",
            };
            return Self::complete(sentence.to_owned());
        }

        let stop_reason = first_stop_reason(outcome);
        let is_decided = stop_reason.is_none();
        if exit == Exit::Expected {
            let warnings = with_warnings(warning_count);

            let reached = names_with(Verdict::Reachable, checked, outcome, &order);
            if is_decided && !reached.is_empty() && reached.len() == checked.check.selected.len() {
                return Self::complete(format!("{} reachable{warnings}", subject(&reached)));
            }

            let holding = holding(checked, outcome);
            if !holding.is_empty() || is_decided && !checked.tests_nothing() {
                let others = if is_decided { "" } else { "; the others are undecided" };
                let mut proof = proof(&holding, outcome, caveats, wording);
                proof.reserve(&format!("{others}{warnings}"));

                let sentence = [&proof.claim, &proof.scope, &proof.premises, &proof.rest].map(String::as_str).concat();
                return Self { sentence, is_complete: is_decided, proof: Some(proof) };
            }
            if is_decided {
                let sentence = format!("no property is tested, which the check accepts{warnings}");
                return Self { sentence, is_complete: false, proof: None };
            }
        }

        let unreached = names_with(Verdict::Unreachable, checked, outcome, &order);
        let reason = why_undecided(outcome, stop_reason, &unreached);
        Self { sentence: format!("undecided, because {reason}"), is_complete: false, proof: None }
    }

    fn complete(sentence: String) -> Self {
        Self { sentence, is_complete: true, proof: None }
    }
}

/// The names of the properties with this verdict, in the given `order` of their indices. A property that needs other
/// options is left out, because this instance does not test it.
fn names_with<'a>(verdict: Verdict, checked: &CheckResult, outcome: &'a CheckOutcome, order: &[usize]) -> Vec<&'a str> {
    let ixs = order.iter().copied().filter(|ix| outcome.verdict(*ix) == verdict && checked.options_for(*ix).is_none());
    ixs.map(|ix| outcome.properties[ix].name.as_str()).collect()
}

/// Why the first undecided property has no verdict. `None` if all are decided.
fn first_stop_reason(outcome: &CheckOutcome) -> Option<StopReason> {
    (0..outcome.properties.len()).find_map(|ix| match outcome.verdict(ix) {
        Verdict::Undecided(reason) => Some(reason),
        _ => None,
    })
}

/// The model's own properties that hold and are tested. Every protocol has `handlers-behave`, so it is left out.
fn holding(checked: &CheckResult, outcome: &CheckOutcome) -> Vec<usize> {
    let holding = (0..outcome.properties.len()).filter(|ix| outcome.verdict(*ix) == Verdict::Holds);
    holding.filter(|ix| checked.not_tested(*ix).is_none() && outcome.properties[*ix].name != HANDLERS_BEHAVE).collect()
}

/// Why a check has no answer: a search has stopped, the witnesses `unreached` are missing, or else nothing was tested.
fn why_undecided(outcome: &CheckOutcome, stop_reason: Option<StopReason>, unreached: &[&str]) -> String {
    match stop_reason {
        Some(reason) => undecided(outcome, reason),
        None if unreached.is_empty() => "this instance does not test what was asked".to_owned(),
        None if outcome.has_reached_bound() => format!("{} not reached before a bound", subject(unreached)),
        None => format!("{} never reached", subject(unreached)),
    }
}

/// The sentence about violated properties, such as "agreement is violated, as expected".
fn violation(names: &[&str], exit: Exit) -> String {
    format!("{} violated{}", subject(names), if exit == Exit::Expected { ", as expected" } else { "" })
}

/// The sentence about a proof: how many properties hold, in which runs, and what that rests on.
fn proof(holding: &[usize], outcome: &CheckOutcome, caveats: &[ReportedCaveat], wording: Wording) -> Proof {
    let holding_count = holding.len();
    let unbounded_count = holding.iter().filter(|ix| !outcome.is_bounded(**ix)).count();
    let mut scope = match unbounded_count {
        0 if outcome.has_reached_bound() => " up to a bound".to_owned(),
        0 => " in any run".to_owned(),
        _ if unbounded_count == holding_count => EVERY_RUN.to_owned(),
        _ => format!(" ({unbounded_count} in every run, {} up to a bound)", holding_count - unbounded_count),
    };
    let claim = match holding_count {
        0 => "nothing fails".to_owned(),
        1 => "1 property holds".to_owned(),
        _ => format!("{holding_count} properties hold"),
    };

    if let Some(resolution_ms) = outcome.decisions.cuts().resolution_ms() {
        scope += &format!(" with time in steps of {resolution_ms} ms");
    }
    let mut proof = Proof { claim, scope, premises: String::new(), rest: String::new(), brief_rest: String::new() };
    add_reservations(&mut proof, caveats, wording);

    // Allowing or denying a caveat does not change what the proof rests on.
    let only_tested = Vec::from_iter(caveats.iter().filter_map(|caveat| match (caveat.kind, wording) {
        // Only the author of the model knows that declaration by its name.
        (Kind::NamedFacts, Wording::Short) => Some("one assumption"),
        _ => caveat.only_tested,
    }));
    if !only_tested.is_empty() {
        proof.reserve(&format!("; {} tested, not proved", subject(&only_tested)));
    }

    let chosen = caveats.iter().filter(|caveat| matches!(caveat.omission, Some(Omission::Chosen(_))));
    let accepted = chosen.filter(|caveat| caveat.only_tested.is_none() && caveat.is_note());
    let accepted = IndexSet::<&str>::from_iter(accepted.map(|caveat| caveat.kind.name()));
    if !accepted.is_empty() {
        proof.reserve(&format!("; {} allowed", subject(&Vec::from_iter(accepted))));
    }
    proof
}

/// Adds the clauses that weaken a proof: the failures that it assumes away, the properties that may test nothing, and the
/// premises of progress. A caveat that the user has allowed is a detail, and adds no clause.
fn add_reservations(proof: &mut Proof, caveats: &[ReportedCaveat], wording: Wording) {
    let mut premises = Vec::new();
    let mut progress_premises = Vec::new();
    let mut idle_properties = Vec::new();
    let mut conditions: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for warning in caveats.iter().filter(|caveat| caveat.level > Level::Detail).filter_map(ReportedCaveat::warning) {
        match (warning.kind, &warning.subject) {
            (Kind::Idealised, _) => premises.push(warning.text.as_str()),
            (Kind::Progress, _) => progress_premises.push(warning.text.as_str()),
            (Kind::Conditional, Subject::Property(name)) => conditions.entry(&warning.text).or_default().push(name),
            (_, Subject::Assertion { property, is_whole: true, .. }) => idle_properties.push(property.as_str()),
            _ => {}
        }
    }

    let is_short = wording == Wording::Short;
    proof.premises = match premises[..] {
        [] if !is_short || progress_premises.is_empty() => String::new(),
        _ if is_short && caveats.iter().filter(|caveat| caveat.is_assumption()).count() == 1 => {
            ", under the assumption above".to_owned()
        }
        _ if is_short => ", under the assumptions above".to_owned(),
        [premise] => format!(", if {premise}"),
        _ => format!(", under the {} assumptions above", premises.len()),
    };

    if !idle_properties.is_empty() {
        proof.reserve(&format!(", but {} may test nothing", listed(&idle_properties)));
    }
    for (condition, names) in conditions {
        proof.rest += &format!("; {} only if {condition}", listed(&names));
        proof.brief_rest += &format!("; {} conditional", subject(&names));
    }
    if !is_short && !progress_premises.is_empty() {
        proof.reserve(&format!("; progress assumes that {}", listed(&progress_premises)));
    }
}

/// The end of a sentence about a result, such as ", with 2 warnings". Empty if there is none.
pub(crate) fn with_warnings(count: usize) -> String {
    if count == 0 { String::new() } else { format!(", with {}", counted(count as u64, "warning")) }
}
