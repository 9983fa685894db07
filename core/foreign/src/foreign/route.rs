//! The two ways to check a model.

use std::sync::Arc;

use quorate_cluster::model::Environment;
use quorate_system::system::Level;
use stateright::actor::{Actor, ActorModel};
use stateright::{CheckerVisitor, Model};

use super::actors::{ActorSpace, Actors, ErasedActors, SharedActor, SharedHistory, environment};
use super::check::{self, Ask, CheckFailure, Checkable, Conclusion, Help, Helper, ModelRun, Monitor, TypedSpace};
use super::design::PlainSpace;
use super::fingerprint::Encoding;
use super::presenter::{OneNode, Presenter};
use super::replay::Replay;

/// With less, a periodic timer or a duplicate could delay any message forever.
const FAIRNESS_OF_ACTORS: Level = Level::Weak;

type NewSpace<M> = for<'a> fn(&'a M, &'a Monitor, Level) -> Box<dyn TypedSpace<<M as Model>::State> + 'a>;

/// A model, with the way in which it is searched and shown.
pub struct Route<M: Model> {
    model: Arc<M>,
    actor_space: Option<NewSpace<M>>,
    presenter: Arc<dyn Presenter<M>>,
    fingerprint: Option<Encoding<M::State>>,
    environment: Option<Environment>,
    fairness: Level,
    helper: Option<Box<Helper>>,
}

impl<A: SharedActor, C: Sync, H: SharedHistory> Route<ActorModel<A, C, H>> {
    /// The route that caches the steps of each actor. A large check asks the helper.
    pub fn of_actors(model: Arc<ActorModel<A, C, H>>, helper: Option<Box<Helper>>) -> Self {
        Self {
            environment: Some(environment(&model)),
            presenter: Arc::new(Actors::named(model.actors.iter().map(Actor::name))),
            model,
            helper,
            fingerprint: None,
            actor_space: Some(|model, monitor, fairness| Box::new(ActorSpace::new(model, monitor, fairness))),
            fairness: FAIRNESS_OF_ACTORS,
        }
    }
}

impl<M: Checkable> Route<M> {
    /// The route for any model.
    pub fn plain(model: M, fingerprint: Option<Encoding<M::State>>) -> Self {
        let (presenter, fairness): (Arc<dyn Presenter<M>>, _) = match ErasedActors::of::<M>() {
            Some(actors) => (Arc::new(actors), FAIRNESS_OF_ACTORS),
            // Any action may stand for a fault, so none has a claim to be taken.
            None => (Arc::new(OneNode), Level::Progress),
        };
        Self {
            model: Arc::new(model),
            actor_space: None,
            presenter,
            fingerprint,
            environment: None,
            fairness,
            helper: None,
        }
    }

    /// Replaces the default fairness, if there is another.
    #[must_use]
    pub fn assuming(self, fairness: Option<Level>) -> Self {
        Self { fairness: fairness.unwrap_or(self.fairness), ..self }
    }

    /// The model.
    pub fn model(&self) -> &M {
        &self.model
    }

    /// What `eventually` assumes about each action.
    pub fn fairness(&self) -> Level {
        self.fairness
    }

    /// Its network and its faults, if it is searched as actors.
    pub fn environment(&self) -> Option<&Environment> {
        self.environment.as_ref()
    }

    /// Searches the model, and then shows each state to the visitor.
    ///
    /// # Errors
    /// If the model panics, or cannot be checked.
    pub fn check(
        &self,
        monitor: &Monitor,
        visitor: Option<&(dyn CheckerVisitor<M> + Send + Sync)>,
    ) -> Result<Conclusion<M::State>, CheckFailure<M::State>> {
        let model = &*self.model;
        if let Some(space) = self.actor_space {
            let ask = self.helper.as_ref().map(|helper| {
                |open| {
                    let help = helper(open, monitor).unwrap_or_else(|reason| {
                        eprintln!("note: only the full search applies to this model: {reason}");
                        Help::default()
                    });
                    help.confirmed(model, &*self.presenter)
                }
            });
            let ask = ask.as_ref().map(|ask| ask as Ask<'_, M::State>);
            match check::check(model, &|| space(model, monitor, self.fairness), self.fairness, monitor, visitor, ask) {
                Err(CheckFailure::Refusal(reason)) if monitor.has_hidden_fields() => {
                    eprintln!("note: {reason}, so the steps of actors are not cached");
                }
                end => return end,
            }
        }
        check::check(model, &|| self.plain_space(monitor), self.fairness, monitor, visitor, None)
    }

    fn plain_space<'a>(&'a self, monitor: &'a Monitor) -> Box<dyn TypedSpace<M::State> + 'a> {
        Box::new(PlainSpace::new(&self.model, self.fingerprint, &*self.presenter, monitor, self.fairness))
    }

    /// Builds the runs of the examples that a check has left [unbuilt](Conclusion::unbuilt), indexed by property. The
    /// check has freed its states, so this searches again, up to the last of these examples.
    pub fn witness_runs(
        &self,
        conclusion: &Conclusion<M::State>,
        of_check: &Monitor,
    ) -> Vec<Option<ModelRun<M::State>>> {
        let monitor = of_check.for_witnesses();
        let space = match self.actor_space.filter(|_| !of_check.has_hidden_fields()) {
            Some(space) => space(&self.model, &monitor, self.fairness),
            None => self.plain_space(&monitor),
        };
        check::witness_runs(&*space, conclusion.runs.len(), conclusion.unbuilt(), &monitor)
    }

    /// The system that shows the runs from this initial state, or else from all.
    pub fn replay(&self, start: Option<&M::State>) -> Replay<M> {
        Replay::new(&self.model, &self.presenter, self.fairness, start)
    }
}
