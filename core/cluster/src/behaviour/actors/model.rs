//! What all clusters of one `ActorModel` share.

use parking_lot::Mutex;
use quorate_system::system::{PropertyCard, PropertySet};

use super::code::{ActorCode, Link, Shared};
use crate::behaviour::{MemberInfo, Reads};
use crate::model::{Environment, NoOpDelivery};

/// The name of the assumption that stands for the model's boundary.
pub const BOUNDARY: &str = "within-boundary";

/// An `ActorModel`. Its *conditions* are its properties, and then its boundary.
pub struct ErasedModel {
    pub name: &'static str,
    pub code: Box<dyn ActorCode>,
    pub members: Vec<MemberInfo>,
    pub properties: Vec<PropertyCard>,
    pub initial_messages: Vec<(Link, Shared)>,
    /// What the author has declared, if anything.
    pub reads: Option<Reads>,
    /// The conditions that the declaration leaves out.
    pub exempt: PropertySet,
    /// Whether invariants are evaluated just outside the boundary too, as in TLC. Stateright drops such a state unseen.
    pub checks_outside: bool,
    pub trials: Trials,
}

impl ErasedModel {
    pub(crate) fn boundary_ix(&self) -> usize {
        self.properties.len()
    }

    /// The conditions that the declaration is about.
    pub(crate) fn declared(&self) -> PropertySet {
        PropertySet::of(self.boundary_ix() + 1, |_| self.reads.is_some()).without(self.exempt)
    }

    /// A sentence for each condition that has failed a test.
    pub(crate) fn refutations(&self) -> Vec<String> {
        let sentence = |ix: usize| match self.properties.get(ix) {
            Some(card) => {
                format!("{} reads more than is declared, so it is left to the full search and the walks", card.name)
            }
            None => "`within_boundary` reads more than is declared, so the reductions cannot use it".to_owned(),
        };
        self.trials.refuted().iter().map(sentence).collect()
    }

    /// What a proof by a reduction rests on.
    pub(crate) fn premise(&self) -> String {
        let read = match self.reads {
            Some(Reads::History) => "the history",
            Some(Reads::NodesAndHistory) => "the history and what `reads_actors` returns",
            _ => "what `reads_actors` returns",
        };
        format!("the proofs assume that their conditions read only {read}; that was tested, and not proved")
    }
}

/// What the test before the proofs has found in one environment.
#[derive(Clone, Copy)]
pub struct Trial {
    /// The conditions that the reductions can use.
    pub(crate) passed: PropertySet,
    /// Whether it depends on the history which messages the recorders ignore.
    pub(crate) needs_all_facts: bool,
}

/// The tests of a declaration so far.
#[derive(Default)]
pub struct Trials {
    by_environment: Mutex<Vec<(Environment, Trial)>>,
    /// Only for reports: no check may depend on those before it.
    refuted: Mutex<PropertySet>,
}

impl Trials {
    pub(crate) fn get_or_run(&self, environment: &Environment, run: impl FnOnce(&Environment) -> Trial) -> Trial {
        // The searches of one check differ in this rule, and must agree on the result.
        let environment = Environment { no_op: NoOpDelivery::default(), ..environment.clone() };
        let mut known = self.by_environment.lock();
        known.iter().find(|(other, _)| *other == environment).map(|(_, trial)| *trial).unwrap_or_else(|| {
            let trial = run(&environment);
            known.push((environment, trial));
            trial
        })
    }

    pub(super) fn refute(&self, conditions: PropertySet) {
        let mut refuted = self.refuted.lock();
        *refuted = refuted.union(conditions);
    }

    fn refuted(&self) -> PropertySet {
        *self.refuted.lock()
    }
}
