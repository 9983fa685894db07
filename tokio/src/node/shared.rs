//! What the tasks of a node share with the search: open calls, events, the disk, and the effects of the current step.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::panic::Location;
use std::task::Waker;

use quorate::Id;
use quorate::system::Value;
use tokio::sync::oneshot;

use crate::message::{Caller, Input, Msg, Saved, Tag, Timer};
use crate::program::{Program, ReplyOf, RequestOf};

/// The most open calls to one node. More mean a loop that calls without waiting.
const CALLS_MAX: u8 = 64;

pub(super) type InputOf<P> = Input<RequestOf<P>, ReplyOf<P>, <P as Program>::Disk>;
pub(super) type ViewOf<P> = View<RequestOf<P>, <P as Program>::Disk, <P as Program>::Shown>;
pub(super) type OutcomeOf<P> = Outcome<RequestOf<P>, ReplyOf<P>, <P as Program>::Disk, <P as Program>::Shown>;

/// A call that has no reply yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Call<Q> {
    /// `None` once the caller has stopped waiting. The tag stays in use until the reply arrives.
    pub(crate) request: Option<Q>,
    may_fail: bool,
    /// The index of its [`Lane`], if it has one.
    pub(crate) lane: Option<usize>,
}

/// A connection of an adapter, whose requests the store handles in order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Lane {
    pub(crate) is_open: bool,
    /// Alternates between bursts. A burst starts with a request that is sent when all earlier ones are answered.
    pub(crate) burst: bool,
    /// The number of requests in this burst.
    pub(crate) sent_count: u16,
}

/// All that the search can see of a node without running it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct View<Q, D, S> {
    pub(crate) shown: S,
    pub(crate) saved: Saved<D>,
    pub(crate) epoch: u16,
    pub(crate) checkpoint: Option<(&'static Location<'static>, Value)>,
    /// The results of `choose` since the checkpoint.
    pub(crate) chosen: Vec<u32>,
    pub(crate) calls: BTreeMap<(Id, Tag), Call<Q>>,
    pub(crate) lanes: Vec<Lane>,
    /// Requests that no task has accepted yet.
    pub(crate) queue: VecDeque<(Caller, Q)>,
    /// Requests that a task has accepted and not answered yet.
    pub(crate) accepted: BTreeMap<Caller, Q>,
    pub(crate) failures_left: usize,
    /// The events that may happen now.
    pub(crate) events: BTreeSet<&'static str>,
    /// Whether all tasks have ended.
    pub(crate) has_ended: bool,
}

impl<Q, D, S> View<Q, D, S> {
    /// The failures and events that may happen now.
    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        let failing = self.calls.iter().filter(|(_, call)| call.may_fail && self.failures_left > 0);
        failing.map(|((to, tag), _)| Timer::Fail(*to, *tag)).chain(self.events.iter().map(|name| Timer::Event(name)))
    }

    /// Whether the input changes anything.
    pub(super) fn reacts_to<R>(&self, input: &Input<Q, R, D>) -> bool {
        match input {
            Input::Message(from, Msg::Reply(tag, _)) => self.calls.contains_key(&(*from, *tag)),
            _ => !self.has_ended,
        }
    }

    /// Whether the input is the reply to a call that no task waits for. It only frees the tag.
    pub(super) fn discards<R>(&self, input: &Input<Q, R, D>) -> bool {
        let Input::Message(from, Msg::Reply(tag, _)) = input else { return false };
        self.calls.get(&(*from, *tag)).is_some_and(|call| call.request.is_none())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Effect<Q, R, D> {
    Send(Id, Msg<Q, R>),
    Save(Saved<D>),
}

/// The visible result of a step.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Outcome<Q, R, D, S> {
    pub(super) view: View<Q, D, S>,
    pub(super) effects: Vec<Effect<Q, R, D>>,
    /// Whether earlier inputs no longer matter: the node has passed a checkpoint, or has ended.
    pub(super) forgets: bool,
}

/// A call of `choose`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Choice {
    pub(super) number: u32,
    pub(super) options: u32,
    /// What the result means, for reports.
    pub(super) name: Option<&'static str>,
}

type Guard<P> = Box<dyn Fn(&<P as Program>::Shown) -> bool + Send>;

pub(crate) struct Shared<P: Program> {
    pub(crate) view: ViewOf<P>,
    /// The random values that an adapter has replaced by names, in the order of their first use.
    #[cfg(feature = "redis")]
    pub(crate) random_values: Vec<Vec<u8>>,
    pub(super) events: BTreeMap<&'static str, (Guard<P>, oneshot::Sender<()>)>,
    pub(super) acceptors: Vec<Waker>,
    pub(super) idlers: Vec<oneshot::Sender<()>>,
    /// Dropping a sender makes its call fail.
    answers: BTreeMap<(Id, Tag), oneshot::Sender<ReplyOf<P>>>,
    effects: Vec<Effect<RequestOf<P>, ReplyOf<P>, P::Disk>>,
    forgets: bool,
    /// Whether the shown value has changed in this step.
    has_shown: bool,
    /// What the next calls of `choose` return in this step, last first. Further calls return 0.
    planned: Vec<u32>,
    /// The calls of `choose` in this step.
    choices: Vec<Choice>,
}

impl<P: Program> Shared<P> {
    pub(super) fn new(saved: Saved<P::Disk>, is_restart: bool, failures: usize) -> Self {
        let view = View {
            shown: P::Shown::default(),
            epoch: saved.epoch + u16::from(is_restart),
            saved,
            checkpoint: None,
            chosen: Vec::new(),
            calls: BTreeMap::new(),
            lanes: Vec::new(),
            queue: VecDeque::new(),
            accepted: BTreeMap::new(),
            failures_left: failures,
            events: BTreeSet::new(),
            has_ended: false,
        };
        Self {
            view,
            #[cfg(feature = "redis")]
            random_values: Vec::new(),
            events: BTreeMap::new(),
            acceptors: Vec::new(),
            idlers: Vec::new(),
            answers: BTreeMap::new(),
            effects: Vec::new(),
            forgets: false,
            has_shown: false,
            planned: Vec::new(),
            choices: Vec::new(),
        }
    }

    /// Sends a request. The receiver gets an error if the call fails.
    pub(crate) fn call(
        &mut self,
        to: Id,
        request: RequestOf<P>,
        may_fail: bool,
        lane: Option<usize>,
    ) -> oneshot::Receiver<ReplyOf<P>> {
        let epoch = self.view.epoch;
        if self.view.saved.epoch != epoch {
            self.view.saved.epoch = epoch;
            self.save();
        }
        let mut tags = (0..CALLS_MAX).map(|slot| Tag { epoch, slot });
        let Some(tag) = tags.find(|tag| !self.view.calls.contains_key(&(to, *tag))) else {
            panic!("more than {CALLS_MAX} calls to one node have no reply yet: bound the loop that makes them")
        };
        let (answer, reply) = oneshot::channel();
        self.effects.push(Effect::Send(to, Msg::Request(tag, request.clone())));
        self.view.calls.insert((to, tag), Call { request: Some(request), may_fail, lane });
        self.answers.insert((to, tag), answer);
        reply
    }

    pub(super) fn reply(&mut self, caller: Caller, reply: ReplyOf<P>) {
        self.effects.push(Effect::Send(caller.node, Msg::Reply(caller.tag, reply)));
    }

    pub(super) fn save(&mut self) {
        self.effects.push(Effect::Save(self.view.saved.clone()));
    }

    pub(super) fn show(&mut self, shown: P::Shown) {
        if shown != self.view.shown {
            assert!(
                !self.has_shown,
                "no property can see {}, because the node shows another value in the same step: \
                 put `cx.event(\"name\").await` between the two",
                Value::of(&self.view.shown)
            );
            (self.view.shown, self.has_shown) = (shown, true);
        }
    }

    pub(super) fn checkpoint(&mut self, place: &'static Location<'static>, state: Value) {
        self.view.checkpoint = Some((place, state));
        self.view.chosen.clear();
        self.forgets = true;
    }

    pub(super) fn choose(&mut self, options: u32, names: &[&'static str]) -> u32 {
        let number = self.planned.pop().unwrap_or(0).min(options - 1);
        self.choices.push(Choice { number, options, name: names.get(number as usize).copied() });
        self.view.chosen.push(number);
        number
    }

    /// Wakes the task that waits for this input.
    pub(super) fn start_step(&mut self, input: &InputOf<P>, choices: &[u32]) {
        self.planned = choices.iter().rev().copied().collect();
        match input {
            Input::Message(node, Msg::Request(tag, request)) => {
                self.view.queue.push_back((Caller { node: *node, tag: *tag }, request.clone()));
                self.acceptors.drain(..).for_each(Waker::wake);
            }
            Input::Message(from, Msg::Reply(tag, reply)) => {
                self.view.calls.remove(&(*from, *tag));
                if let Some(answer) = self.answers.remove(&(*from, *tag)) {
                    _ = answer.send(reply.clone());
                }
            }
            Input::Timer(Timer::Fail(to, tag)) => {
                self.view.failures_left = self.view.failures_left.saturating_sub(1);
                self.answers.remove(&(*to, *tag));
            }
            Input::Timer(Timer::Event(name)) => {
                if let Some((_, happened)) = self.events.remove(name) {
                    _ = happened.send(());
                }
            }
            Input::Boot { .. } | Input::Timer(Timer::Time | Timer::Expire(_)) => {}
        }
    }

    /// The outcome of the step, and its calls of `choose`.
    pub(super) fn end_step(&mut self, has_ended: bool) -> (OutcomeOf<P>, Vec<Choice>) {
        let Self { view, answers, events, .. } = self;
        answers.retain(|_, answer| !answer.is_closed());
        for (_, call) in view.calls.iter_mut().filter(|(key, _)| !answers.contains_key(key)) {
            (call.request, call.may_fail) = (None, false);
        }
        events.retain(|_, (_, happened)| !happened.is_closed());
        view.events = events.iter().filter(|(_, (guard, _))| guard(&view.shown)).map(|(name, _)| *name).collect();
        if has_ended {
            (view.checkpoint, view.failures_left, view.has_ended) = (None, 0, true);
            (view.chosen, view.lanes, view.queue) = Default::default();
        }
        // Between two saves, the order of messages to different nodes has no effect.
        let mut effects = std::mem::take(&mut self.effects);
        let receiver = |effect: &Effect<_, _, _>| if let Effect::Send(to, _) = effect { Some(*to) } else { None };
        effects.split_mut(|effect| receiver(effect).is_none()).for_each(|sends| sends.sort_by_key(receiver));
        self.has_shown = false;
        let forgets = std::mem::take(&mut self.forgets) || has_ended;
        (Outcome { view: self.view.clone(), effects, forgets }, std::mem::take(&mut self.choices))
    }
}
