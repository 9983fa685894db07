//! Why does a run violate its property? The *cause* answers in one sentence:
//!
//! ```text
//! skip-sync first shows at step 2, where the protocol without the deviation also sends `Ack` to client0;
//! server0 crashes at step 4; the violation is unavoidable after step 4.
//! ```
//!
//! Its clauses are, as far as the run has them:
//!
//! 1. the place at which the code panics;
//! 2. the first step at which a *deviation*, a deliberate mistake in the protocol, makes a difference;
//! 3. the faults that the violation needs, and the step at which stateright's tester rejects its history;
//! 4. if none of these explains the run: the message that is still in flight, and whose arrival would have prevented it;
//! 5. the step after which the violation is unavoidable.
//!
//! All are computed. The *labels* of a trace come from a replay: they have the model's words for each step, and the
//! *contrast* with the same steps in the *correct* protocol, which has no deviation. Equal steps do not show that the
//! correct protocol has the violation too, so that claim needs another replay. Steps are numbered from 1.

mod faults;
mod late;
mod missed;
mod quotes;
mod rerun;

use std::collections::BTreeSet;

use quorate_core::cluster::{Entry, Instance, find_entry};
use quorate_core::model::{Environment, FAULTS};
use quorate_core::running::places_of_panic;
use quorate_core::system::{Action, Breakdown, Explain};
use quorate_core::trace::{
    Contrast, Ending, Labels, NoReturn, Outcome, Replay, Step, Trace, invalidating_step, retake,
};
use serde::{Deserialize, Serialize};

use self::faults::{Blame, FaultyRun};
pub(crate) use self::late::LateMessage;
pub(crate) use self::missed::missed_messages;
pub(super) use self::quotes::{effect, quote};
use crate::run::ReplayTime;
use crate::text::visible::visible;

/// A report's name for the correct protocol. That may be a fork with a bug of its own, so no report calls it correct.
const PLAIN: &str = "the protocol without the deviation";

/// The cause of one violation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Cause {
    /// The text that follows "Cause:".
    pub(crate) sentence: String,
    /// The sentence without the clause that the protocol itself allows the run. `None` if nothing else is known.
    pub(crate) brief: Option<String>,
    /// The first step at which the correct protocol behaves differently.
    diverges: Option<usize>,
    /// The step after which the violation is unavoidable, unless it is the violating step itself.
    unavoidable: Option<usize>,
    /// Whether the run is compared with a base, and not with the protocol without its deviations.
    is_change: bool,
}

impl Cause {
    /// The extension of the file beside a saved code that has the cause of its change.
    pub(crate) const EXTENSION: &str = "cause";

    /// The cause of a violation that a base does not have. `diverges` is the first step at which the base differs.
    pub(super) fn of_change(sentence: &str, diverges: Option<usize>) -> Self {
        Self {
            sentence: sentence.to_owned(),
            brief: Some(sentence.to_owned()),
            diverges,
            unavoidable: None,
            is_change: true,
        }
    }

    /// The cause of a counterexample. It says less if its protocol is not in the catalogue. `None` for a witness, and for a
    /// refusal that declares a mistake in the model, since that explains itself.
    pub(crate) fn of(trace: &Trace, labels: &Labels, catalogue: &[&dyn Entry]) -> Option<Self> {
        Self::within(trace, labels, catalogue, ReplayTime::default())
    }

    /// Like [`of`](Self::of), for a check with this time for replays.
    pub(super) fn within(
        trace: &Trace,
        labels: &Labels,
        catalogue: &[&dyn Entry],
        time: ReplayTime<'_>,
    ) -> Option<Self> {
        Self::of_run(FaultyRun { trace, labels, catalogue, system: None, time })
    }

    /// Like [`of`](Self::of), for a caller that has the system of the trace.
    pub(crate) fn in_system(
        trace: &Trace,
        labels: &Labels,
        catalogue: &[&dyn Entry],
        system: &dyn Explain,
    ) -> Option<Self> {
        Self::of_run(FaultyRun { trace, labels, catalogue, system: Some(system), time: ReplayTime::default() })
    }

    fn of_run(run: FaultyRun<'_>) -> Option<Self> {
        let FaultyRun { trace, labels, .. } = run;
        if trace.verdict != Outcome::Violated {
            return None;
        }

        if let Some(Breakdown::Refusal(refusal)) = labels.breakdown() {
            // Most refusals do not declare whether the model has a mistake, or has hit a limit of the tool.
            return if refusal.is_mistake() { None } else { Some(Self::of_refusal()) };
        }

        Some(Self::of_violation(run))
    }

    /// The cause of a run that ends because the checker refuses what the model does.
    fn of_refusal() -> Self {
        let sentence = "the model cannot be checked as it is written; this is no violation.".to_owned();
        Self { brief: Some(sentence.clone()), sentence, ..Self::default() }
    }

    /// The cause of a run that violates a property, or in which the model's code panics.
    fn of_violation(run: FaultyRun<'_>) -> Self {
        let FaultyRun { trace, labels, .. } = run;
        let Suspects { culprits: mut clauses, innocent } = Suspects::of(run);
        if trace.instance.environment.interpretation.interrupted_starts != 0 {
            let crashed = trace.start.nodes.iter().filter(|node| node.state.is_none());
            clauses.splice(..0, crashed.map(|node| format!("{} crashes within its start", node.name)));
        }
        let is_schedule_only = clauses.is_empty();
        let mut brief_clauses = clauses.clone();

        // A fault that the violation does not need decides nothing.
        let is_fault = |step: usize| step.checked_sub(1).is_some_and(|ix| labels.is_fault(ix, &trace.steps[ix].action));
        let unavoidable = unavoidable_after(trace).filter(|step| innocent.is_none() || !is_fault(*step));

        if let Some(clause) = innocent {
            brief_clauses.push(clause.clone());
            clauses.push(clause);
        } else if is_schedule_only && labels.breakdown().is_some() {
            clauses.push("the model's own code fails, with no injected fault".to_owned());
            brief_clauses.clone_from(&clauses);
        } else if is_schedule_only {
            clauses.push("the protocol itself allows this run, with no injected fault".to_owned());
            // That is news only if the check allows faults.
            if FAULTS.iter().any(|fault| fault.total(&trace.instance.environment).allows_any()) {
                brief_clauses.push("the run needs no fault".to_owned());
            }
        }

        if is_schedule_only && let Some(late) = run.late_message() {
            let clause = late_clause(&late, trace, labels);
            brief_clauses.push(clause.clone());
            clauses.push(clause);
        }

        if let Some(step) = unavoidable {
            let clause = unavoidable_clause(trace, labels, step, is_schedule_only);
            brief_clauses.push(clause.clone());
            clauses.push(clause);
        }

        Self {
            sentence: clauses.join("; ") + ".",
            brief: (!brief_clauses.is_empty()).then(|| brief_clauses.join("; ") + "."),
            diverges: first_different_step(labels),
            unavoidable,
            is_change: false,
        }
    }
}

/// What a run has that may explain its violation.
#[derive(Default)]
struct Suspects {
    /// The clauses about its panic, its deviation and its needed faults, or else about a timeout that may be early. Empty
    /// if only the order of its steps explains the violation.
    culprits: Vec<String>,
    /// The clause that the violation needs none of its faults.
    innocent: Option<String>,
}

impl Suspects {
    fn of(run: FaultyRun<'_>) -> Self {
        let FaultyRun { trace, labels, catalogue, .. } = run;
        let mut suspects = Self::default();

        suspects.culprits.extend(panic_clause(labels));
        suspects.culprits.extend(deviation_clause(trace, labels, catalogue));
        suspects.add(run.blame_faults());
        suspects.culprits.extend(invalid_history(trace, catalogue));
        suspects.culprits.extend(kept_session(labels));

        if suspects.culprits.is_empty() {
            suspects.add(run.blame_timeouts());
        }
        suspects
    }

    fn add(&mut self, blame: Blame) {
        match blame {
            Blame::Absent => {}
            Blame::Culprit(clause) => self.culprits.push(clause),
            Blame::Innocent(clause) => _ = self.innocent.get_or_insert(clause),
        }
    }
}

/// The clause about the faults of a run. `None` if it has none.
pub(super) fn faults(trace: &Trace, labels: &Labels, catalogue: &[&dyn Entry]) -> Option<String> {
    FaultyRun { trace, labels, catalogue, system: None, time: ReplayTime::default() }.blame_faults().into_clause()
}

fn late_clause(LateMessage { message, before }: &LateMessage, trace: &Trace, labels: &Labels) -> String {
    format!(
        "{} from {} to {} is still in flight, and had it arrived before step {before}, this run would not violate {}",
        quote(&labels.message_to(&message.to, &message.message)),
        visible(&message.from),
        visible(&message.to),
        trace.property
    )
}

/// The clause about a client of ZooKeeper that has no new session after its restart.
fn kept_session(labels: &Labels) -> Option<String> {
    let (step_ix, client) = labels.kept_session()?;
    Some(format!(
        "{} still uses its first session at step {}, and a real client would have a new one (number it with `Session::new`)",
        visible(client),
        step_ix + 1
    ))
}

/// The clause about a client that breaks the rules of stateright's consistency tester. Its register clients save nothing,
/// so they do that after a restart, however correct the servers are.
fn invalid_history(trace: &Trace, catalogue: &[&dyn Entry]) -> Option<String> {
    let step_ix = invalidating_step(&trace.steps)?;
    let client = trace.steps[step_ix].action.place()?;
    let clause = format!(
        "{} invalidates the history at step {}, because stateright's tester needs its calls and answers to alternate",
        visible(client),
        step_ix + 1
    );

    let restart = Action::Restart { node: client.to_owned() };
    if trace.steps[..=step_ix].iter().all(|step| step.action != restart) {
        return Some(clause);
    }

    let remedy = crashes_of_other_roles(trace, client, catalogue).map(|table| format!("; try `--crashes '{table}'`"));
    Some(format!("the restarted {clause}{}", remedy.unwrap_or_default()))
}

/// The value of `--crashes` that spares the role of a node. `None` if there is no other role.
fn crashes_of_other_roles(trace: &Trace, node: &str, catalogue: &[&dyn Entry]) -> Option<String> {
    let system = find_entry(catalogue, &trace.instance.protocol)?.build(&trace.instance).ok()?;
    let declarations = system.report_internals().declarations?;
    let spared = declarations.role(trace.start.nodes.iter().position(|other| other.name == node)?);

    let roles = (0..trace.start.nodes.len()).map(|ix| declarations.role(ix)).filter(|role| *role != spared);
    let roles = Vec::from_iter(BTreeSet::from_iter(roles.map(|role| format!("{role:?}"))));
    let total = trace.instance.environment.crashes.total.bound().unwrap_or(1);
    (!roles.is_empty()).then(|| format!("{{total={total},of=[{}]}}", roles.join(",")))
}

/// Where the model's code panics. `None` if it does not, or if no place is known for the message.
fn panic_clause(labels: &Labels) -> Option<String> {
    let Some(Breakdown::Panic(message)) = labels.breakdown() else { return None };

    let places = places_of_panic(message);
    (!places.is_empty()).then(|| format!("the code panics at {}", quote(&places.join(" or "))))
}

/// The step after which the violation is unavoidable, or 0 for the initial state. `None` if that is unknown, or if it is
/// the last step, of which it is always true.
fn unavoidable_after(trace: &Trace) -> Option<usize> {
    match trace.no_return {
        Some(NoReturn::Step(step)) if step < trace.steps.len() => Some(step),
        _ => None,
    }
}

/// The clause that the violation is unavoidable after `step`. If only the schedule is to blame, no other clause names an
/// event, so this one quotes the step.
fn unavoidable_clause(trace: &Trace, labels: &Labels, step: usize, is_schedule_only: bool) -> String {
    let Some(step_ix) = step.checked_sub(1) else { return "the violation is unavoidable from the start".to_owned() };

    let clause = format!("the violation is unavoidable after step {step}");
    if is_schedule_only { format!("{clause}, {}", quote(&labels.text(&trace.steps[step_ix].action))) } else { clause }
}

/// The first step that the correct protocol takes differently, or cannot take.
fn first_different_step(labels: &Labels) -> Option<usize> {
    match labels.contrast() {
        Some(Contrast::Otherwise { step, .. } | Contrast::NotPossible { step, .. }) => Some(*step),
        _ => None,
    }
}

/// The name and the description of each deviation of an instance.
pub(crate) fn deviations(instance: &Instance, entry: Option<&dyn Entry>) -> Vec<(&'static str, &'static str)> {
    let cards = entry.map(Entry::deviations).unwrap_or_default().iter();
    let enabled = cards.filter(|card| instance.deviations.iter().any(|name| name == card.name));
    enabled.map(|card| (card.name, card.about)).collect()
}

/// What the deviations of a run change in it, compared with the correct protocol. `None` if it has no deviation,
/// or if the step at which the two differ is not found.
fn deviation_clause(trace: &Trace, labels: &Labels, catalogue: &[&dyn Entry]) -> Option<String> {
    let name = trace.instance.deviations.join(" + ");
    if name.is_empty() {
        return None;
    }
    let environment = &trace.instance.environment;

    Some(match labels.contrast() {
        None => format!("the protocol has the deviation {name}"),
        Some(Contrast::Never) => {
            format!("{name} changes no step of this run{}", verdict_without_deviation(trace, catalogue))
        }
        Some(Contrast::AtStart) => match labels.starts(trace) {
            Some([actual, correct]) => {
                format!("{name} changes the initial state, where {}", difference(&actual, &correct, labels))
            }
            None => format!("{name} changes the initial state"),
        },
        Some(Contrast::StillPossible { action }) => {
            format!("{name} ends the run where {PLAIN} continues with {}", quote(&labels.text(action)))
        }
        Some(Contrast::NotPossible { step, action, .. }) => {
            first_difference(&name, *step, &why_impossible(action, environment, labels), environment)
        }
        Some(Contrast::Otherwise { step, there: correct }) => {
            // The difference may lie in the sequel, the steps that follow the end of the trace.
            let actual = labels.steps().iter().chain(labels.sequel()).nth(step.checked_sub(1)?)?;
            first_difference(&name, *step, &difference(actual, correct, labels), environment)
        }
    })
}

/// The clause that a deviation makes its first `difference` at `step`. It says "acts" only where no earlier difference can
/// be hidden, and else "shows".
fn first_difference(deviation: &str, step: usize, difference: &str, environment: &Environment) -> String {
    let verb = if steps_show_everything(environment) { "acts" } else { "shows" };
    format!("{deviation} first {verb} at step {step}, where {difference}")
}

/// Why the correct protocol cannot take a step with this action, as precisely as the environment allows.
fn why_impossible(action: &Action, environment: &Environment, labels: &Labels) -> String {
    match action {
        Action::Deliver { .. } if only_ignored_messages_wait(environment) => {
            format!("{PLAIN} ignores {}", quote(&labels.action(action).subject()))
        }
        Action::TearSave { .. } => format!("{PLAIN} cannot lose this data"),
        _ => format!("{PLAIN} does not allow {}", quote(&labels.text(action))),
    }
}

/// The end of the clause about a deviation that changes no step: whether the violation needs it. Empty if that is unknown.
fn verdict_without_deviation(trace: &Trace, catalogue: &[&dyn Entry]) -> String {
    match violates_correct_protocol(trace, catalogue) {
        Some(true) => format!(", and {PLAIN} has the violation too"),
        Some(false) => format!(", but without it the run does not violate {}", trace.property),
        None => String::new(),
    }
}

/// Replays a run in the correct protocol, and returns whether it is a counterexample there too. `None` if that is unknown,
/// as when the replay takes other steps.
fn violates_correct_protocol(trace: &Trace, catalogue: &[&dyn Entry]) -> Option<bool> {
    let instance = Instance { deviations: Vec::new(), ..trace.instance.clone() };
    let correct = find_entry(catalogue, &instance.protocol)?.build(&instance).ok()?;
    let property_ix = correct.properties().iter().position(|card| card.name == trace.property)?;

    match retake(&*correct, trace, property_ix).0 {
        Replay::Confirmed { .. } => Some(true),
        // The search for a way out of a trap may have given up.
        Replay::OtherEnding { .. } if trace.ending == Some(Ending::Trap) => None,
        Replay::NotFound { .. } | Replay::OtherEnding { .. } => Some(false),
        Replay::Diverged { .. } | Replay::StartDiffers { .. } => None,
    }
}

/// Whether steps that look the same lead to the same state. They do not show the range of a timer, the order of saves
/// and messages, or a sync. Where those matter, a deviation may act long before it shows.
fn steps_show_everything(environment: &Environment) -> bool {
    let of_disks = [&environment.lost_saves, &environment.torn_saves, &environment.power_failures];
    environment.timing().is_none()
        && !environment.interrupts_steps()
        && of_disks.iter().all(|fault| !fault.total.allows_any())
}

/// Whether a delivery is disabled only if the receiver ignores the message, and not by an assumption or a delay.
pub(super) fn only_ignored_messages_wait(environment: &Environment) -> bool {
    !environment.consumes_no_ops()
        && environment.assume.is_empty()
        && environment.timing().is_none_or(|timing| timing.delay.at_least == 0)
}

/// What the `actual` step does that the `correct` one does not, or the reverse.
fn difference(actual: &Step, correct: &Step, labels: &Labels) -> String {
    let node = if labels.is_without_nodes() { "the action" } else { actual.action.place().unwrap_or("the network") };
    match labels.differing_phrases(actual, correct) {
        [Some(extra), Some(missing)] => {
            format!("{node} {} and {PLAIN} {}", effect(&extra, Some(&missing)), effect(&missing, Some(&extra)))
        }
        [Some(extra), None] => format!("{node} {} and {PLAIN} does not", effect(&extra, None)),
        [None, Some(missing)] => format!("{PLAIN} also {}", effect(&missing, None)),
        [None, None] => format!("{PLAIN} takes {} differently", quote(&labels.text(&actual.action))),
    }
}
