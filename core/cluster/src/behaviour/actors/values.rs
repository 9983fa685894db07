//! Calls the model's code, and numbers each result together with the call that first produced it.

use std::any::Any;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use quorate_system::store::cast;
use quorate_system::system::Value;

use super::code::{Link, Output, Shared, Stimulus};
use super::model::ErasedModel;
use crate::behaviour::data::{AnyDatum, Data};
use crate::behaviour::{Command, Input, Kind, Reaction};
use crate::debug_text::{canonical, debug_value};

/// The owner of histories and facts.
const NO_ACTOR: Link = [usize::MAX; 2];

/// The call that has produced a value. Its arguments are older than the value.
#[derive(Clone, Copy)]
pub(super) enum Origin {
    Given,
    Start { storage: Option<u32> },
    React { state: u32, input: Input },
    Option { options: u32 },
    Record { history: u32, facts: u32 },
}

/// A value in a table.
#[derive(Clone)]
pub(super) struct Item {
    /// The link of a message. Any other value has its actor twice: `==` may ignore what distinguishes two actors.
    pub(super) owner: Link,
    pub(super) value: Shared,
    /// It takes no part in `==`.
    pub(super) origin: Origin,
}

impl PartialEq for Item {
    fn eq(&self, other: &Self) -> bool {
        self.owner == other.owner && (*self.value).is_same(&*other.value)
    }
}

impl Eq for Item {}

impl Hash for Item {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.owner.hash(hasher);
        (*self.value).hash_into(hasher);
    }
}

impl fmt::Debug for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&canonical(&format!("{:?}", self.value), &[]))
    }
}

impl AnyDatum for Item {
    fn plain(&self) -> Value {
        debug_value(&format!("{self:?}"))
    }

    fn feed(&self, hasher: &mut dyn Hasher) {
        (*self.value).hash_into(hasher);
    }
}

/// A call of `record_msg_out` or `record_msg_in`.
#[derive(Debug, PartialEq, Hash)]
pub(super) struct Fact {
    pub(super) is_sent: bool,
    pub(super) message: Item,
}

/// The values of one cluster.
pub(super) struct Items {
    pub(super) model: Arc<ErasedModel>,
    pub(super) data: Data,
}

impl Items {
    pub(super) fn new(model: Arc<ErasedModel>) -> Self {
        fn datum(_: Kind, value: &dyn Any) -> &dyn AnyDatum {
            cast::<Item>(value)
        }
        Self { model, data: Data::new(datum) }
    }

    pub(super) fn get(&self, kind: Kind, number: u32) -> &Item {
        cast(self.data.get(kind, number))
    }

    pub(super) fn value(&self, kind: Kind, number: u32) -> &Shared {
        &self.get(kind, number).value
    }

    pub(super) fn add(&self, kind: Kind, owner: Link, value: Shared, origin: Origin) -> u32 {
        self.data.number(kind, &Item { owner, value, origin })
    }

    pub(super) fn numbers(&self, kind: Kind) -> std::ops::Range<u32> {
        0..self.data.count(kind) as u32
    }

    pub(super) fn start(&self, actor: usize, storage: Option<u32>) -> Reaction {
        let (state, outputs) = self.model.code.start(actor, storage.map(|it| self.value(Kind::Storage, it)));
        let origin = Origin::Start { storage };
        self.reaction(actor, self.add(Kind::State, [actor; 2], state, origin), outputs, origin)
    }

    pub(super) fn react(&self, actor: usize, state: u32, input: Input) -> Reaction {
        let (after, outputs) = self.call(actor, state, input);
        let origin = Origin::React { state, input };
        self.reaction(actor, after.map_or(state, |it| self.add(Kind::State, [actor; 2], it, origin)), outputs, origin)
    }

    /// Whether stateright takes a handler for a no-op. A call of `to_mut` is enough to prevent that.
    pub(super) fn is_ignored(&self, actor: usize, state: u32, input: Input) -> bool {
        matches!(self.call(actor, state, input), (None, outputs) if outputs.is_empty())
    }

    fn call(&self, actor: usize, state: u32, input: Input) -> (Option<Shared>, Vec<Output>) {
        let stimulus = match input {
            Input::Message(message) => {
                let Item { owner: [from, _], value, .. } = self.get(Kind::Message, message);
                Stimulus::Message { from: *from, message: value }
            }
            Input::Timer(timer) => Stimulus::Timer(self.value(Kind::Timer, timer)),
            Input::Option { options, place } => {
                Stimulus::Option { options: self.value(Kind::Options, options), place: place as usize }
            }
        };
        self.model.code.react(actor, self.value(Kind::State, state), stimulus)
    }

    fn reaction(&self, actor: usize, state: u32, outputs: Vec<Output>, origin: Origin) -> Reaction {
        let own = |kind, value| self.add(kind, [actor; 2], value, origin);
        let command = |output| match output {
            Output::Send { to, message } => {
                Command::Send { to, message: self.add(Kind::Message, [actor, to], message, origin) }
            }
            Output::SetTimer(timer, range) => Command::SetTimer { timer: own(Kind::Timer, timer), range },
            Output::CancelTimer(timer) => Command::CancelTimer(own(Kind::Timer, timer)),
            Output::Choose { key, options, count } => Command::Choose {
                key: self.data.number_key(&key),
                options: own(Kind::Options, options),
                option_count: count as u32,
                ends_save: false,
            },
            Output::Save(storage) => Command::Save(own(Kind::Storage, storage)),
        };
        Reaction { state, commands: outputs.into_iter().map(command).collect() }
    }

    /// A list with only the option at this place, if there is one.
    pub(super) fn option(&self, options: u32, place: u32) -> Option<u32> {
        let Item { owner, value, .. } = self.get(Kind::Options, options);
        let option = self.model.code.option(value, place as usize)?;
        Some(self.add(Kind::Options, *owner, option, Origin::Option { options }))
    }

    pub(super) fn first_history(&self) -> u32 {
        self.add(Kind::History, NO_ACTOR, self.model.code.first_history(), Origin::Given)
    }

    /// Each fact is whether a message is sent, and its number.
    pub(super) fn add_facts(&self, facts: impl Iterator<Item = (bool, u32)>) -> Option<u32> {
        let fact = |(is_sent, message)| Fact { is_sent, message: self.get(Kind::Message, message).clone() };
        let facts: Vec<Fact> = facts.map(fact).collect();
        (!facts.is_empty()).then(|| self.add(Kind::Facts, NO_ACTOR, Arc::new(facts), Origin::Given))
    }

    pub(super) fn facts(&self, facts: u32) -> &[Fact] {
        cast::<Vec<Fact>>(&**self.value(Kind::Facts, facts))
    }

    /// Also numbers the histories between the facts, so that a test can find them.
    pub(super) fn record(&self, history: u32, facts: u32) -> Vec<u32> {
        let mut histories = vec![history];
        for Fact { is_sent, message } in self.facts(facts) {
            let before = histories[histories.len() - 1];
            if self.failure(before).is_some() {
                break;
            }
            let record =
                || self.model.code.record(self.value(Kind::History, before), *is_sent, message.owner, &message.value);
            let after = quorate_system::running::attempt(record).unwrap_or_else(|breakdown| Some(Arc::new(breakdown)));
            histories.extend(after.map(|it| self.add(Kind::History, NO_ACTOR, it, Origin::Record { history, facts })));
        }
        histories
    }

    /// The panic of a recorder, which has taken the place of the history.
    pub(super) fn failure(&self, history: u32) -> Option<&quorate_system::refusal::Breakdown> {
        (&**self.value(Kind::History, history) as &dyn Any).downcast_ref()
    }
}
