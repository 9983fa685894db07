//! Sentences on why runs differ.

use std::time::Duration;

use super::neighbours::DELAY_MAX;
use super::past::Run;
use super::process::{Decisions, Plan, Stepped};
use crate::message::Msg;
use crate::program::{OutcomeOf, Program};
use crate::service::Service;
use crate::task::{Effect, Place};

/// What distinguishes a run from the others.
pub(super) fn cause<P: Program>(run: &Run<P>, runs: &[Run<P>]) -> String {
    if run.last_plan().waits {
        return "its tasks do not run yet".to_owned();
    }
    let delay = |run: &Run<P>| run.plans.iter().map(|plan| plan.delay).sum::<Duration>();
    let choices = |run: &Run<P>| run.decisions.iter().map(|step| step.choices.clone()).collect::<Vec<_>>();
    let races = |run: &Run<P>| run.plans.iter().map(|plan| (plan.waits, plan.yields.clone())).collect::<Vec<_>>();
    let is_alike =
        |other: &&Run<P>| (delay(other), choices(other), races(other)) == (delay(run), choices(run), races(run));
    let is_open = |(step, _): &(usize, &Decisions)| {
        runs.iter().any(|other| other.decisions[*step].choices != run.decisions[*step].choices)
    };
    let chosen = run.decisions.iter().enumerate().filter(is_open).flat_map(|(_, step)| &step.choices);
    let chosen = chosen.map(|choice| match choice.name {
        Some(name) => name.to_owned(),
        None => format!("`choose` returns {}", choice.number),
    });
    // The steps in which this run has a race that another one does not have.
    let steps_with = |has: fn(&Plan) -> bool| {
        (0..run.plans.len()).filter(move |step| has(&run.plans[*step]) && runs.iter().any(|it| !has(&it.plans[*step])))
    };
    let yielded = steps_with(|plan| !plan.yields.is_empty()).flat_map(|step| &run.decisions[step].polled.yielded);
    let yielded = yielded.map(|spawn| match spawn {
        Some(site) => format!("the task from {} lets the others run first", Place::from(*site)),
        None => "`run` lets the other tasks run first".to_owned(),
    });
    let earliest = runs.iter().map(delay).min().unwrap_or_default();
    let causes = [
        runs.iter().any(|other| delay(other) != delay(run)).then(|| match delay(run) - earliest {
            Duration::ZERO => "no time has passed".to_owned(),
            late if late >= DELAY_MAX => format!("{} days have passed", late.as_secs() / (24 * 3600)),
            late => format!("{late:?} have passed"),
        }),
        steps_with(|plan| plan.is_overdue).next().map(|_| "a timer is overdue".to_owned()),
        steps_with(|plan| plan.waits)
            .next()
            .map(|_| "an earlier reply is ready together with the next input".to_owned()),
        (runs.iter().filter(is_alike).count() > 1).then(|| "`select!` had several ready branches".to_owned()),
    ];
    chosen.chain(causes.into_iter().flatten()).chain(yielded).collect::<Vec<_>>().join(", ")
}

/// The refusal of a node whose replay had another result. It omits what differs, so that it is the same in each run.
pub(super) fn differs<P: Program>(one: &Stepped<P>, other: &Stepped<P>) -> String {
    let requests = |outcome: &OutcomeOf<P>| -> Vec<String> {
        let label = |effect: &_| match effect {
            Effect::Send(_, Msg::Request(_, request)) => Some(P::Service::request_label(request)),
            _ => None,
        };
        outcome.effects.iter().filter_map(label).collect()
    };
    let what = match (one, other) {
        (Ok(one), Ok(other)) => match requests(one).iter().zip(&requests(other)).find(|(one, other)| one != other) {
            Some((one, other)) => {
                let same = one.split(' ').zip(other.split(' ')).take_while(|(one, other)| one == other);
                format!("sends another `{}…`", same.map(|(word, _)| format!("{word} ")).collect::<String>())
            }
            None if one.view.shown != other.view.shown => "shows another value".to_owned(),
            None => "behaves differently".to_owned(),
        },
        _ => "panics only sometimes".to_owned(),
    };
    not_deterministic(&what)
}

pub(super) fn not_deterministic(what: &str) -> String {
    format!(
        "the node is not deterministic: with the same inputs it {what}. Look for a random number, the order of a \
         `HashMap`, `SystemTime` or a global variable"
    )
}
