//! The protocol of the catalogue: [`RedisFailover`] with the parameter `keys_end` and its assumption.
//!
//! It is a type of its own because programs construct [`Sizes`] and [`Ledger`](super::Ledger), so these cannot get
//! another field. Until a key expires, its facts and its history are hashed and printed as those of `RedisFailover`,
//! so that the checkpoints and traces of one fit the other.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

use quorate::model::{
    self, Assumption, Cause, Condition, Deviations, Environment, Facts, Hints, ParamValue, Parameter, Property,
    Protocol, ProtocolInfo, Roster, Step, World,
};
use quorate::system::Evidence;
use serde::Serialize;

use super::properties::{self, Failover};
use super::{Deviation, Member, Phase, RedisFailover, Sizes, State, ledger};
use crate::locks::answers::{Answers, CallFact, Want};
use crate::locks::ownership::Grant;
use crate::locks::properties::{Lock, Stance};

quorate::params! {
    struct Expiry {
        /// Whether the key can expire. It then does so at any moment, unless `ttl-outlasts-owners` is assumed.
        keys_end: bool = false;
    }
}

/// The parameters: those of [`Sizes`], and `keys_end`.
#[derive(Clone, Debug)]
pub struct Params {
    sizes: Sizes,
    expiry: Expiry,
}

impl model::Params for Params {
    fn schema() -> Vec<Parameter> {
        [Sizes::schema(), Expiry::schema()].concat()
    }

    fn from_values(values: &[ParamValue]) -> Self {
        let (sizes, expiry) = values.split_at(Sizes::schema().len());
        Self { sizes: Sizes::from_values(sizes), expiry: Expiry::from_values(expiry) }
    }
}

/// An event for the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Fact {
    /// A call of a client began, or ended.
    Call(CallFact),
    /// A key has expired.
    Expired {
        /// Its owner.
        expired: Grant,
    },
}

impl Hash for Fact {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match self {
            Self::Call(call) => call.hash(hasher),
            Self::Expired { expired } => expired.hash(hasher),
        }
    }
}

/// The history that the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename = "Ledger")]
pub struct History {
    /// The state of the linearizability check, if it is enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    answers: Option<Answers>,
    /// The owners of the keys that have expired.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    expired: BTreeSet<Grant>,
}

impl Hash for History {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.answers.hash(hasher);
        self.expired.iter().for_each(|grant| grant.hash(hasher));
    }
}

impl model::History for History {
    type Fact = Fact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &Fact) {
        let call = match *fact {
            Fact::Call(call) => call,
            Fact::Expired { expired } => {
                self.expired.insert(expired);
                CallFact::Over(Some(expired.client))
            }
        };
        // A restarted client counts its rounds from the start.
        if let CallFact::Asked(grant, Want::Lock) = call {
            self.expired.remove(&grant);
        }
        self.answers.iter_mut().for_each(|answers| answers.follow(call));
    }
}

/// The lock on a primary with replicas, whose keys can expire.
#[derive(Debug)]
pub struct ExpiringFailover(RedisFailover);

impl Lock for ExpiringFailover {
    fn stance(state: &State) -> Option<Stance> {
        RedisFailover::stance(state)
    }
}

impl Failover for ExpiringFailover {
    fn cluster(&self) -> &RedisFailover {
        &self.0
    }

    fn answers(history: &History) -> Option<&Answers> {
        history.answers.as_ref()
    }
}

impl Protocol for ExpiringFailover {
    const CARD: ProtocolInfo = RedisFailover::CARD;

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = History;

    fn new(Params { sizes, expiry }: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self(RedisFailover { keys_end: expiry.keys_end, ..RedisFailover::new(sizes, deviations)? }))
    }

    fn roster(&self) -> Roster<Member> {
        self.0.roster()
    }

    fn history(&self) -> History {
        History { answers: self.0.history().answers, expired: BTreeSet::new() }
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
        ledger::observe(step, |call| facts.push(Fact::Call(call)));
        if let (Cause::Choose(()), Some(State::Server(server))) = (&step.cause, step.before) {
            facts.extend(server.owner().map(|expired| Fact::Expired { expired }));
        }
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn hints(params: &Self::Params, environment: &Environment) -> Hints {
        Hints::default()
            .assumes_if(!params.expiry.keys_end, "no key expires", "-p suspects=false -p keys_end=true")
            .assumes_if(
                params.sizes.reaches_all && params.sizes.replicas > 1,
                "the sentinel reaches every replica",
                "-p replicas=2 -p reaches_all=false --assume only-the-dead-are-replaced --property no-lost-lock \
                 --crashes '{total=1,of=[\"primary\"],restart=false}'",
            )
            .violated_by_default(
                "a primary that is up can be suspected, and a replica is then promoted beside it",
                Some("-p suspects=false --property one-primary"),
            )
            .off_unless(params.sizes.answers, &["linearizable"], "-p answers=true")
            .off_unless(params.sizes.min_replicas > 0, &["no-lone-grant"], "-p min_replicas=1")
            .progress_assumes_if(
                !environment.loss.total.allows_any(),
                &["no-waiter"],
                "no message is lost",
                "quorate check redis-failover --loss 1 --property no-waiter",
            )
    }

    const GUARDS: &'static [&'static str] = &["ttl-outlasts-owners", "only-the-dead-are-replaced"];

    fn assumptions() -> Vec<Assumption<Self>> {
        let about = "A key expires only when its owner is not up, or neither asks for the lock nor has it";
        let timely = Assumption::new("ttl-outlasts-owners", about, Condition::by_world(outlasted));
        vec![properties::only_the_dead_are_replaced(), timely]
    }

    fn message_label(&self, message: &super::Msg) -> Option<String> {
        self.0.message_label(message)
    }

    fn is_action(&self, timer: &super::Timer) -> bool {
        self.0.is_action(timer)
    }

    fn timer_label(&self, timer: &super::Timer) -> Option<String> {
        self.0.timer_label(timer)
    }

    fn choice_label(&self, choice: &()) -> Option<String> {
        self.0.choice_label(choice)
    }

    fn step_note(&self, step: &Step<'_, Member>) -> Option<String> {
        self.0.step_note(step)
    }
}

fn outlasted(_: &ExpiringFailover, world: &World<'_, ExpiringFailover>) -> Option<Evidence> {
    let relies = |grant: &&Grant| match world.node(grant.client).state {
        Some(State::Client(client)) => {
            client.round == grant.round && matches!(client.phase, Phase::Asking | Phase::Confirming | Phase::Holding)
        }
        Some(State::Server(_) | State::Sentinel(_)) | None => false,
    };
    let client = world.history.expired.iter().find(relies)?.client;
    Some(Evidence::new(format!("{client:?} asks for the lock or has it, and its key has expired")))
}
