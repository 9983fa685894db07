//! The facade over the layers of a cluster.

use std::sync::{Arc, OnceLock};

use quorate_system::hash_maps::Code;
use quorate_system::system::Observation;

use super::census::Levels;
use super::judge::Judge;
use super::measures::Measures;
use super::nodes::NodeGraphs;
use super::rules::{Merged, Messages, Rules};
use super::stepping::Stepper;
use super::steps::Steps;
use super::verify::{PassedOrbits, Twins};
use super::words::Words;
use crate::behaviour::Behaviour;
use crate::behaviour::actors::ActorBehaviour;
use crate::error::BuildError;
use crate::model::{Edition, Environment, Interpretation, NetworkKind, Reductions};

/// Builds the cluster of the same instance and properties in another environment, without reductions.
type Rebuild = Box<dyn Fn(&Environment) -> Option<AnyCluster> + Send + Sync>;

/// Builds a cluster again in an edition of its model's library.
type InEdition = dyn Fn(Edition) -> Option<AnyCluster> + Send + Sync;

/// The transition system of any protocol in an environment. [The module documentation](super) defines the rules.
///
/// It accesses the protocol only through the numbers of its `Behaviour`.
pub struct AnyCluster {
    pub(super) steps: Steps,
    pub(super) measures: Measures,
    pub(super) twins: Twins,
    /// What the comparison of twins has shown, once it has passed.
    pub(super) observation: OnceLock<Observation>,
    pub(super) passed_orbits: OnceLock<Arc<PassedOrbits>>,
    pub(super) levels: Levels,
    pub(super) editions: Option<Box<InEdition>>,
    pub(super) rebuild: Option<Rebuild>,
}

impl std::fmt::Debug for AnyCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("AnyCluster").field("environment", self.steps.rules().environment()).finish_non_exhaustive()
    }
}

impl AnyCluster {
    /// The cluster of a protocol in `environment`.
    ///
    /// # Errors
    /// If a fault targets an unknown role, faults conflict, an assumption does not hold initially, or a reduction does
    /// not apply.
    pub(super) fn new(
        behaviour: Arc<dyn Behaviour>,
        environment: &Environment,
        reductions: Reductions,
        tracked: Option<Messages>,
    ) -> Result<Self, BuildError> {
        let merged = Merged::as_declared(behaviour.outline(), reductions)?;
        let rules = Rules::new(behaviour.outline(), environment, merged, tracked)?;
        Self::with_rules(behaviour, rules)
    }

    /// A new cluster of the same behaviour. The environment must have the same assumptions.
    ///
    /// # Errors
    /// As [`new`](Self::new).
    pub(super) fn variant(
        &self,
        environment: &Environment,
        merged: Merged,
        tracked: Option<Messages>,
    ) -> Result<Self, BuildError> {
        let rules = Rules::new(self.behaviour().outline(), environment, merged, tracked)?;
        Self::with_rules(Arc::clone(self.steps.graphs().behaviour()), rules)
    }

    fn with_rules(behaviour: Arc<dyn Behaviour>, rules: Rules) -> Result<Self, BuildError> {
        let measures = Measures::new(&behaviour.outline().observables, rules.node_count());
        let graphs = NodeGraphs::new(behaviour, rules);
        if graphs.rules().group().is_some_and(|group| !graphs.channels().are_symmetric(&**graphs.behaviour(), group)) {
            return Err(BuildError::Unsupported(
                "interchangeable nodes have different connections: remove the reduction `symmetry`",
            ));
        }
        let judge = Judge::new(Words::new(graphs))?;
        let steps = Steps::new(judge);
        let twins = Twins::default();
        Ok(Self {
            steps,
            measures,
            twins,
            observation: OnceLock::new(),
            passed_orbits: OnceLock::new(),
            levels: Levels::default(),
            editions: None,
            rebuild: None,
        })
    }

    /// An empty record for other clusters of this instance. It takes over the tables of values, so no search may use this one.
    ///
    /// `None` where it would not help, or not be valid. All clusters of a dynamic protocol share the results of its calls
    /// anyway. Each cluster of an `ActorModel` derives a renaming of its own.
    pub fn new_passed_orbits(&self) -> Option<Arc<PassedOrbits>> {
        let graphs = self.steps.graphs();
        if self.behaviour().is_dynamic() || self.actors().is_some() || graphs.exchanges().is_empty() {
            return None;
        }
        let rules = Rules::new(self.behaviour().outline(), self.environment(), Merged::default(), None).ok()?;
        Some(PassedOrbits::new(NodeGraphs::new(Arc::clone(graphs.behaviour()), rules)))
    }

    /// Lets its verifiers of symmetry use and extend that record.
    pub fn share_orbits(&self, orbits: &Arc<PassedOrbits>) {
        self.passed_orbits.get_or_init(|| Arc::clone(orbits));
    }

    /// Records that building the protocol has created a hash map. Its actors may keep that, as a state keeps one of a
    /// step.
    pub fn note_hash_map(&self) {
        self.steps.graphs().repeats().count_call(Code::Step);
    }

    pub fn environment(&self) -> &Environment {
        self.steps.rules().environment()
    }

    /// The same protocol and properties in another environment, without reductions.
    pub fn in_environment(&self, environment: &Environment) -> Option<Self> {
        let own = self.environment();
        let Interpretation { breadth, interrupted_starts, .. } = environment.interpretation;
        match &self.rebuild {
            Some(rebuild) => rebuild(environment),
            // The assumptions, the subject and the edition are part of the behaviour.
            None if environment.assume != own.assume
                || environment.tested_assumptions != own.tested_assumptions
                || environment.interpretation
                    != Interpretation { breadth, interrupted_starts, ..own.interpretation } =>
            {
                None
            }
            None => self.variant(environment, Merged::default(), None).ok(),
        }
    }

    pub fn behaviour(&self) -> &dyn Behaviour {
        &**self.steps.graphs().behaviour()
    }

    /// Its behaviour, if that is an `ActorModel`.
    pub(super) fn actors(&self) -> Option<&ActorBehaviour> {
        self.behaviour().as_any()?.downcast_ref()
    }

    /// The cluster itself, if a log can be followed in it.
    ///
    /// # Errors
    /// If it cannot: following a log leaves out messages, and their losses, wherever the network is unordered.
    pub fn for_logs(self) -> Result<Self, BuildError> {
        if self.actors().is_some() {
            return Err(BuildError::Unsupported(
                "logs cannot be checked against an `ActorModel`: make its actors the roles of a `protocol!`",
            ));
        }

        let rules = self.steps.rules();
        if rules.has_connections() && rules.environment().network != NetworkKind::Fifo {
            return Err(BuildError::Unsupported("this protocol has connections, so its logs need the network `fifo`"));
        }
        Ok(self)
    }

    /// Single steps, for following a log.
    pub fn stepper(&self) -> Stepper<'_> {
        Stepper::new(&self.steps)
    }
}
