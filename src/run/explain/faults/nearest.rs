//! Where does a property that holds begin to fail?
//!
//! `check proof-of-work --property finality` holds, because two blocks make no fork that is long enough. A check of the spec
//! expects a violation, and differs only by `-p blocks=3`. The report names that one. No search is needed: the specs are
//! checked with each change of the library.
//!
//! A check that answers a textbook question comes first, if the question is about the faults that the user has allowed.

use quorate_core::cluster::Entry;
use quorate_core::engine::Verdict;
use quorate_core::model::{FAULTS, ParamValue};

use crate::program::{self, Question};
use crate::project::ModelOptions;
use crate::run::result::{CheckResult, by_importance};
use crate::spec::{CheckRequest, Size};
use crate::text::shell::command_line;

/// If the options that differ take more characters, the name of the check says more.
const DIFFERENCE_CHARS_MAX: usize = 48;

/// A check of the specs that violates a property which holds in the user's check.
pub(crate) struct KnownFailure {
    pub(crate) property: String,
    /// Where it is violated, such as "with `-p blocks=3`".
    pub(crate) difference: String,
    pub(crate) command: String,
    /// The textbook question that it answers.
    pub(crate) question: Option<&'static Question>,
    /// Whether it is a failure of the user's own variant of the protocol, with just the kinds of fault that the user has
    /// allowed. False if the user has allowed none.
    pub(crate) has_asked_faults: bool,
    /// The words of the command that choose its instance.
    instance: String,
}

/// How far a known check is from the user's. Earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Distance {
    /// A limit of the protocol itself says more than the failure of another protocol.
    deviations: usize,
    /// The kinds of fault that the user has asked about, and that the known check lacks.
    lacking_faults: usize,
    size: Size,
    options: usize,
    /// Of two numbers that show the failure, a larger one is the greater surprise.
    lowered_counts: usize,
}

impl KnownFailure {
    /// The nearest of the `known` checks that keeps the user's deviations.
    pub(crate) fn nearest(checked: &CheckResult, entry: &dyn Entry, known: Vec<CheckRequest>) -> Option<Self> {
        let outcome = checked.outcome().filter(|_| !known.is_empty())?;
        let own = without_defaults(checked.check.clone(), entry);
        let own_options = options(&own, entry);

        let mut holding = by_importance(&own, Some(entry), &outcome.properties);
        holding.retain(|ix| outcome.verdict(*ix) == Verdict::Holds);

        let known = Vec::from_iter(known.into_iter().map(|check| without_defaults(check, entry)));
        let candidates = known.iter().filter_map(|check| {
            // A property that is not tested counts if the user has named it, or only lacks the option that tests it.
            let is_meant = !own.selected.is_empty() || completes(&own_options, &options(check, entry));
            let rank = holding.iter().position(|ix| {
                check.expects_violation(&outcome.properties[*ix].name)
                    && (is_meant || checked.not_tested(*ix).is_none())
            })?;
            Some(((distance(&own, &own_options, check, entry)?, rank), check))
        });
        let ((_, rank), nearest) = candidates.min_by(|one, other| one.0.cmp(&other.0))?;

        let asked = textbook_failure(checked, &own_options, &known);
        let (check, property) = match asked {
            Some((question, check)) => (check, question.property),
            None => (nearest, outcome.properties[holding[rank]].name.as_str()),
        };

        let known_options = options(check, entry);
        let is_variant = check.instance.deviations != own.instance.deviations;
        // The name of a check says what its deviation does.
        let difference = Some(difference(&own_options, &known_options))
            .filter(|it| it.len() <= DIFFERENCE_CHARS_MAX && !(is_variant && asked.is_some()));
        let difference = difference.unwrap_or_else(|| format!("in the check \"{}\"", check.name));
        Some(Self {
            property: property.to_owned(),
            difference,
            command: ModelOptions::of(check, entry).command(program::target(entry), &[property.to_owned()]),
            question: asked.map(|(question, _)| question),
            has_asked_faults: !is_variant && has_faults(&own) && fault_keys(&own) == fault_keys(check),
            instance: format!("check {} {}", program::target(entry), spelt(known_options.iter())),
        })
    }

    /// Whether another command runs the same instance, so that a report needs only one of the two.
    pub(crate) fn is_shown_by(&self, command: &str) -> bool {
        command.ends_with(&self.instance)
    }
}

/// The first textbook question whose answer is a violation of a property that holds here, with its check. A check with
/// faults gets a question about those faults. One without any option gets the first question.
fn textbook_failure<'k>(
    checked: &CheckResult,
    own_options: &[Setting],
    known: &'k [CheckRequest],
) -> Option<(&'static Question, &'k CheckRequest)> {
    let own = &checked.check;
    let is_bare = own_options.is_empty() && own.selected.is_empty();

    program::topic(&own.instance.protocol)?.questions.iter().find_map(|question| {
        let check = known.iter().find(|check| check.name == question.check)?;
        let is_contrary =
            question.verdict == Verdict::Violated && checked.verdict_of(question.property) == Some(Verdict::Holds);
        let property_ix = checked.outcome()?.properties.iter().position(|card| card.name == question.property);
        let is_tested = property_ix.is_some_and(|ix| checked.not_tested(ix).is_none());
        let has_same_faults = has_faults(own)
            && lacking_fault_count(own, check) == 0
            && check.instance.deviations == own.instance.deviations;
        (is_contrary && is_tested && (is_bare || has_same_faults)).then_some((question, check))
    })
}

/// Whether a check allows a fault that is a step of its own.
fn has_faults(check: &CheckRequest) -> bool {
    FAULTS.iter().any(|fault| fault.step.is_some() && fault.total(&check.instance.environment).allows_any())
}

/// The kinds of fault that a check allows.
fn fault_keys(check: &CheckRequest) -> Vec<&'static str> {
    let allowed = FAULTS.iter().filter(|fault| fault.total(&check.instance.environment).allows_any());
    allowed.map(|fault| fault.key).collect()
}

/// How many kinds of fault the user's `own` check allows, and the `known` one does not.
fn lacking_fault_count(own: &CheckRequest, known: &CheckRequest) -> usize {
    let lacking = FAULTS.iter().filter(|fault| {
        let [here, there] = [own, known].map(|check| fault.total(&check.instance.environment).allows_any());
        fault.step.is_some() && here && !there
    });
    lacking.count()
}

/// One option of a command line.
#[derive(PartialEq)]
struct Setting {
    flag: String,
    value: String,
}

impl Setting {
    /// Whether the two cannot both be given.
    fn replaces(&self, other: &Self) -> bool {
        self.flag == other.flag
            && match self.flag.as_str() {
                "-p" | "--deviation" | "--assume" => self.value.split('=').next() == other.value.split('=').next(),
                _ => true,
            }
    }
}

fn options(check: &CheckRequest, entry: &dyn Entry) -> Vec<Setting> {
    let words = ModelOptions::of(check, entry).arguments(&[]);
    words.chunks(2).map(|pair| Setting { flag: pair[0].clone(), value: pair[1].clone() }).collect()
}

fn spelt<'s>(settings: impl Iterator<Item = &'s Setting>) -> String {
    command_line(settings.flat_map(|setting| [setting.flag.as_str(), &setting.value]))
}

fn added<'s>(own: &'s [Setting], known: &'s [Setting]) -> impl Iterator<Item = &'s Setting> {
    known.iter().filter(|setting| !own.contains(setting))
}

fn removed<'s>(own: &'s [Setting], known: &'s [Setting]) -> impl Iterator<Item = &'s Setting> {
    own.iter().filter(|setting| !known.iter().any(|other| other.replaces(setting)))
}

/// Whether the user has given options, and the known check has these and one more.
fn completes(own: &[Setting], known: &[Setting]) -> bool {
    !own.is_empty() && known.len() == own.len() + 1 && added(own, known).count() == 1
}

/// For example, "with `--loss 1`, without `-p resends=true`".
fn difference(own: &[Setting], known: &[Setting]) -> String {
    let parts = [("with", spelt(added(own, known))), ("without", spelt(removed(own, known)))];
    let parts = parts.iter().filter(|(_, options)| !options.is_empty());
    Vec::from_iter(parts.map(|(word, options)| format!("{word} `{options}`"))).join(", ")
}

/// `None` if the `known` check lacks a deviation of the user's, or has the same options.
fn distance(own: &CheckRequest, own_options: &[Setting], known: &CheckRequest, entry: &dyn Entry) -> Option<Distance> {
    let known_options = options(known, entry);
    let options = added(own_options, &known_options).count() + removed(own_options, &known_options).count();
    if options == 0 || !own.instance.deviations.iter().all(|name| known.instance.deviations.contains(name)) {
        return None;
    }

    let lowered = entry.parameters().into_iter().filter(|parameter| {
        let default = parameter.domain.default_value();
        let [here, there] = [own, known].map(|check| check.instance.params.get(parameter.name).unwrap_or(&default));
        matches!(here, ParamValue::Count(_)) && there < here
    });
    Some(Distance {
        deviations: known.instance.deviations.len(),
        lacking_faults: lacking_fault_count(own, known),
        size: known.size,
        options,
        lowered_counts: lowered.count(),
    })
}

/// The same check, without the parameters that only repeat their defaults.
fn without_defaults(check: CheckRequest, entry: &dyn Entry) -> CheckRequest {
    CheckRequest { instance: check.instance.without_default_values(&entry.parameters()), ..check }
}
