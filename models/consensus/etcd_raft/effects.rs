//! What `pre_vote` and `check_quorum` have done in a run, for the witness `guards-act`.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

use quorate::Id;
use quorate::model::{self, Cause, Step};
use quorate::system::Evidence;
use serde::{Serialize, Serializer};

use super::Guards;
use super::properties;
use super::state::{Msg, Server, Timer};

/// Something that only a guard does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[non_exhaustive]
pub enum Effect {
    /// A server loses a round of pre-votes, and keeps its term.
    LosesPreVote,
    /// A leader without a quorum steps down.
    StepsDown,
    /// A follower that has a leader ignores a candidate.
    IgnoresCandidate,
}

impl Effect {
    pub(super) fn of(server: &Server, step: &Step<'_, Server>) -> Option<Self> {
        let before = step.before?;
        let after = step.after?;
        match step.cause {
            Cause::Timeout(Timer::CheckQuorum) => after.leads().is_none().then_some(Self::StepsDown),
            Cause::Deliver { msg: Msg::PreVoteResp { reject: true, .. }, .. } => {
                let gives_up = before.is_pre_candidate() && !after.is_pre_candidate();
                (gives_up && after.durable == before.durable).then_some(Self::LosesPreVote)
            }
            Cause::Deliver { msg, .. } => {
                let is_ignored = before == after && step.sent.is_empty();
                (before.contact.has_lease && server.is_shielded(before, msg) && is_ignored)
                    .then_some(Self::IgnoresCandidate)
            }
            _ => None,
        }
    }
}

/// An event for the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Fact {
    /// The term of an election, and its winner.
    Elected(usize, Id),
    /// A guard has acted.
    Acted(Effect),
}

/// The elections that were won, and the effects of guards.
///
/// Without effects, it is hashed and printed as the history of [`EtcdRaft`](super::EtcdRaft), and so are its facts. The
/// checkpoints and traces of one then fit the other.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    pub(super) elections: properties::History,
    effects: BTreeSet<Effect>,
}

impl Hash for Fact {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match self {
            Self::Elected(term, leader) => (term, leader).hash(hasher),
            Self::Acted(effect) => effect.hash(hasher),
        }
    }
}

impl Hash for History {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.elections.hash(hasher);
        self.effects.iter().for_each(|effect| effect.hash(hasher));
    }
}

impl Serialize for History {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.effects.is_empty() {
            true => self.elections.serialize(serializer),
            false => (&self.elections, &self.effects).serialize(serializer),
        }
    }
}

impl model::History for History {
    type Fact = Fact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &Fact) {
        match *fact {
            Fact::Elected(term, leader) => self.elections.record(&(term, leader)),
            Fact::Acted(effect) => _ = self.effects.insert(effect),
        }
    }
}

impl History {
    /// Evidence that each guard that is on has had all its effects.
    pub(super) fn all_acted(&self, guards: &Guards) -> Option<Evidence> {
        let expected = [
            (Effect::LosesPreVote, guards.pre_vote),
            (Effect::StepsDown, guards.check_quorum),
            (Effect::IgnoresCandidate, guards.check_quorum),
        ];
        let is_complete = expected.iter().all(|(effect, is_on)| !is_on || self.effects.contains(effect));
        is_complete.then(|| match guards.is_any_on() {
            true => Evidence::new(format!("the guards have acted: {:?}", self.effects)),
            false => Evidence::new("no guard is on"),
        })
    }
}
