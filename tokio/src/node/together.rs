//! Whether inputs that are ready together do something that they do not do one after the other.
//!
//! Usually they do not, and a branch would only multiply the states.

use quorate::Id;

use super::past::{Past, Run, is_silent};
use super::process::Plan;
use crate::message::{Input, Msg, Saved, Tag, Timer};
use crate::program::{InputOf, OutcomeOf, Program, ReplyOf, RequestOf, ViewOf};
use crate::task::{Effect, Watch};

/// Overdue timers are compared with up to so many timers that end on time.
const TIMERS_MAX: usize = 2;

/// The result of several steps, without the tags of calls and the order of messages.
#[derive(PartialEq)]
struct Gist<V, Q, R, D> {
    view: V,
    awaited: Vec<(Id, Q)>,
    sent: Vec<(Id, Msg<Q, R>)>,
    saved: Vec<Saved<D>>,
    sleeps: bool,
}

type GistOf<P> = Gist<ViewOf<P>, RequestOf<P>, ReplyOf<P>, <P as Program>::Disk>;

fn gist<P: Program>(outcomes: &[OutcomeOf<P>], sleeps: bool) -> Option<GistOf<P>> {
    let mut view = outcomes.last()?.view.clone();
    let mut awaited: Vec<_> = view.awaited().map(|(to, _, request)| (to, request.clone())).collect();
    (view.calls, view.lanes) = Default::default();
    let mut sent = Vec::new();
    let mut saved = Vec::new();
    for effect in outcomes.iter().flat_map(|outcome| &outcome.effects).cloned() {
        match effect {
            Effect::Send(to, Msg::Request(_, request)) => sent.push((to, Msg::Request(Tag::default(), request))),
            Effect::Send(to, reply) => sent.push((to, reply)),
            Effect::Save(disk) => saved.push(disk),
        }
    }
    awaited.sort();
    sent.sort();
    Some(Gist { view, awaited, sent, saved, sleeps })
}

/// Some further steps of a node.
struct Trial<P: Program> {
    gist: GistOf<P>,
    /// Whether the node remembers nothing but its view afterwards.
    forgets: bool,
    has_selected: bool,
}

/// `None` if a step panics or is refused.
fn trial<P: Program>(past: &Past<'_, P>, plans: &[Plan], steps: &[(&InputOf<P>, Plan)]) -> Option<Trial<P>> {
    let (mut process, _) = past.replay(plans, Watch::of_trial()).ok()?;
    let mut outcomes = Vec::<OutcomeOf<P>>::new();
    let mut forgets = false;
    let mut has_selected = false;
    for (input, plan) in steps {
        let (stepped, decisions) = process.step(input, plan);
        let outcome = stepped.ok()?;
        forgets = outcome.forgets || forgets && outcomes.last().is_some_and(|before| before.view.discards(input));
        has_selected |= !decisions.polled.buckets.is_empty();
        outcomes.push(outcome);
    }
    Some(Trial { gist: gist::<P>(&outcomes, process.sleeps())?, forgets, has_selected })
}

/// Whether the timers that are overdue in the last step of a run lead to the same state if they end on time, before or
/// after the input. That is certain only if the node has ended or passed a checkpoint.
pub(super) fn is_sequential<P: Program>(past: &Past<'_, P>, input: &InputOf<P>, run: &Run<P>) -> bool {
    let Some(outcome) = run.stepped.as_ref().ok().filter(|outcome| outcome.forgets && run.last_plan().is_overdue)
    else {
        return false;
    };
    let together = gist::<P>(std::slice::from_ref(outcome), run.sleeps);
    let timer = Input::Timer(Timer::Time);
    let own = Plan { choices: run.last_plan().choices.clone(), ..Plan::default() };
    (1..=TIMERS_MAX).flat_map(|count| [(count, count), (count, 0)]).any(|(count, position)| {
        let mut steps = vec![(&timer, Plan::default()); count];
        steps.insert(position, (input, own.clone()));
        trial(past, &past.plans(), &steps).is_some_and(|trial| trial.forgets && Some(trial.gist) == together)
    })
}

/// What the search does about a second reply that is ready together with the input.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SecondReply {
    /// There is none, or the input is [silent](is_silent), so that a later step can make it wait.
    Covered,
    /// It can matter, so the input may wait for it.
    Awaited,
    /// It does not matter if it equals the input. Its real value is not known yet.
    Omitted,
}

pub(super) fn second_reply<P: Program>(past: &Past<'_, P>, input: &InputOf<P>, runs: &[Run<P>]) -> SecondReply {
    let (Input::Message(from, Msg::Reply(tag, reply)), Some(before)) = (input, past.steps.last()) else {
        return SecondReply::Covered;
    };
    let before = &before.outcome;
    let others: Vec<_> =
        before.view.awaited().map(|(to, tag, _)| (to, tag)).filter(|it| *it != (*from, *tag)).collect();
    let on_time = runs.iter().filter(|run| !run.last_plan().is_overdue).filter_map(|run| run.stepped.as_ref().ok());
    let acting: Vec<_> = on_time.filter(|after| !is_silent::<P>(before, input, after)).collect();
    if others.is_empty() || acting.is_empty() || before.view.discards(input) {
        return SecondReply::Covered;
    }
    let plans = past.plans();
    let matters = |other: &(Id, Tag)| {
        if acting.iter().any(|after| !after.view.awaited().any(|(to, tag, _)| (to, tag) == *other)) {
            return true;
        }
        let second = Input::Message(other.0, Msg::Reply(other.1, reply.clone()));
        let both = |one, plan, two| trial(past, &plans, &[(one, plan), (two, Plan::default())]);
        both(input, Plan::waiting(), &second).is_none_or(|together| {
            let is_same = |(one, two)| both(one, Plan::default(), two).is_some_and(|it| it.gist == together.gist);
            together.has_selected || ![(input, &second), (&second, input)].into_iter().any(is_same)
        })
    };
    if others.iter().any(matters) { SecondReply::Awaited } else { SecondReply::Omitted }
}
