//! Stateright's options, and the choice between the two searches.

use std::fmt::Debug;
use std::hash::Hash;
#[cfg(feature = "explorer")]
use std::net::ToSocketAddrs;
use std::sync::Arc;
use std::time::Duration;

use quorate_core::auto::Accepted;
use quorate_core::cluster::Entry;
use quorate_core::foreign::{
    ActorEntry, Boundary, CheckOptions, Checkable, ClusteredModel, DeclaredReads, Design, DesignModel, Encoding,
    Fingerprint, Helper, Route, SharedActor, SharedHistory,
};
use quorate_core::model::{ParamValue, Params};
use quorate_core::system::Level;
use stateright::actor::ActorModel;
use stateright::{CheckerVisitor, HasDiscoveries, Model};

use super::design::IntoDesign;
use super::reductions;
use super::spawned::{QuorateChecker, Visitor, named};

/// Gives every stateright model the method [`quorate`](Self::quorate).
pub trait Quorate: Model {
    /// Like [`Model::checker`], with quorate's search.
    fn quorate(self) -> QuorateBuilder<Self> {
        QuorateBuilder {
            model: self,
            options: CheckOptions::default(),
            visitor: None,
            fairness: None,
            fingerprint: None,
            allows_incomplete: false,
            reads: DeclaredReads::default(),
            accepted: Accepted::default(),
        }
    }
}

impl<M: Model> Quorate for M {}

/// The counterpart of stateright's [`CheckerBuilder`](stateright::CheckerBuilder).
///
/// `symmetry`, `symmetry_fn`, `spawn_simulation` and `spawn_on_demand` are not supported, and do not compile:
///
/// ```compile_fail,E0277
/// # use quorate::checker::*;
/// fn reduced(model: impl stateright::Model) {
///     let _ = model.quorate().symmetry();
/// }
/// ```
#[must_use = "a builder checks nothing until `spawn_bfs` is called"]
pub struct QuorateBuilder<M: Model> {
    model: M,
    options: CheckOptions,
    visitor: Option<Visitor<M>>,
    fairness: Option<Level>,
    fingerprint: Option<Encoding<M::State>>,
    allows_incomplete: bool,
    reads: DeclaredReads,
    accepted: Accepted,
}

impl<M: Model> QuorateBuilder<M> {
    /// Sets the number of threads. The default is 1. No verdict or path depends on it.
    ///
    /// # Panics
    /// If it is 0.
    #[track_caller]
    pub fn threads(mut self, thread_count: usize) -> Self {
        assert!(thread_count > 0, "`threads` must be at least 1");
        self.options.threads = thread_count;
        self
    }

    /// Stops after the level that completes these discoveries. The default is [`HasDiscoveries::All`].
    pub fn finish_when(mut self, has_discoveries: HasDiscoveries) -> Self {
        self.options.finish_when = has_discoveries;
        self
    }

    /// Stops once `state_count`, which includes repeated states, has reached `count`. 0 is no limit.
    pub fn target_state_count(mut self, count: usize) -> Self {
        self.options.state_count = (count > 0).then_some(count);
        self
    }

    /// Stops at the states that are `depth - 1` steps from the start. 0 is no limit.
    pub fn target_max_depth(mut self, depth: usize) -> Self {
        self.options.max_depth = (depth > 0).then_some(depth);
        self
    }

    /// Stops after this time.
    pub fn timeout(mut self, duration: Duration) -> Self {
        self.options.timeout = Some(duration);
        self
    }

    /// Calls the visitor with a shortest path to each state, after the search.
    pub fn visitor(self, visitor: impl CheckerVisitor<M> + Send + Sync + 'static) -> Self {
        Self { visitor: Some(Box::new(visitor)), ..self }
    }

    /// Lets assertions pass, with a warning, if the search stops before it finds a violation.
    pub fn allow_incomplete(self) -> Self {
        Self { allows_incomplete: true, ..self }
    }

    /// Sets what `eventually` assumes about each action. Actions with the same `Debug` text count as one.
    ///
    /// The default for actors is [`Weak`](Level::Weak), and no run has to lose a message or crash an actor. A timer
    /// that is set again starts over, and a choice may take the same option each time, unless the level is
    /// [`Strong`](Level::Strong). The default for other models is [`Progress`](Level::Progress).
    pub fn fairness(self, level: Level) -> Self {
        Self { fairness: Some(level), ..self }
    }

    /// Takes states with the same [fingerprint](trait@Fingerprint) for equal, without comparing them. That is faster, and
    /// needs less memory. Among a billion states, the odds that two have the same one are below 1 in 10^11.
    pub fn fingerprints(self) -> Self
    where
        M::State: Fingerprint,
    {
        Self { fingerprint: Some(Encoding::default()), ..self }
    }
}

impl<M: Checkable> QuorateBuilder<M> {
    #[track_caller]
    fn spawn(self, route: impl FnOnce(M) -> Route<M>) -> QuorateChecker<M> {
        QuorateChecker::spawn(
            route(self.model).assuming(self.fairness),
            self.options,
            self.visitor,
            self.allows_incomplete,
        )
    }

    #[cfg(feature = "explorer")]
    #[track_caller]
    fn explore(mut self, route: impl FnOnce(M) -> Route<M>, addresses: impl ToSocketAddrs) -> Arc<QuorateChecker<M>> {
        // People explore models that have no end.
        self.options.timeout.get_or_insert(Duration::from_secs(5));
        let checker = self.spawn(route);
        if let Err(error) = super::serve::serve(&checker, addresses) {
            panic!("cannot serve the explorer: {error}");
        }
        Arc::new(checker)
    }
}

/// Starts the check of any model.
///
/// For an [`ActorModel`], the builder has faster methods of the same names, which the compiler prefers. It cannot do so
/// in a function that is generic over the whole model. There the [fairness](QuorateBuilder::fairness) is the same, but
/// timers are hidden: an `eventually` is incomplete if it needs a timer that its actor might set again forever.
pub trait SpawnModel<M: Model>: Sized {
    /// Starts a breadth-first search on another thread.
    ///
    /// # Panics
    /// If `finish_when` names an unknown property.
    fn spawn_bfs(self) -> QuorateChecker<M>;

    /// Searches breadth first, like [`spawn_bfs`](Self::spawn_bfs): quorate has no depth-first search.
    #[track_caller]
    fn spawn_dfs(self) -> QuorateChecker<M> {
        self.spawn_bfs()
    }

    /// Serves the explorer until the process ends, and prints its address. It also searches until the `timeout`, or for
    /// five seconds, and prints an address for each discovery.
    ///
    /// # Panics
    /// If the address is in use, or not on the loopback interface.
    #[cfg(feature = "explorer")]
    fn serve(self, addresses: impl ToSocketAddrs) -> Arc<QuorateChecker<M>>;
}

impl<M: Checkable> SpawnModel<M> for QuorateBuilder<M> {
    #[track_caller]
    fn spawn_bfs(self) -> QuorateChecker<M> {
        let fingerprint = self.fingerprint;
        self.spawn(|model| Route::plain(model, fingerprint))
    }

    #[cfg(feature = "explorer")]
    #[track_caller]
    fn serve(self, addresses: impl ToSocketAddrs) -> Arc<QuorateChecker<M>> {
        let fingerprint = self.fingerprint;
        self.explore(|model| Route::plain(model, fingerprint), addresses)
    }
}

impl<A: SharedActor, C: Send + Sync + 'static, H: SharedHistory> QuorateBuilder<ActorModel<A, C, H>> {
    /// Declares that the properties and the boundary read only this of each actor's state, and the history. A large model
    /// then gets the reductions, symmetry and random walks. The less `read` returns, the more states they can skip.
    ///
    /// Quorate tests the declaration on real and made-up states, and leaves a condition that reads more to the full search
    /// and the walks. That is a test and no proof, so name such properties with
    /// [`reads_everything`](Self::reads_everything). A discovery is always a run of the real model. If the full search cannot
    /// confirm a proof, the assertions pass only with [`allow_declared_reads`](Self::allow_declared_reads).
    ///
    /// From 20,000 states on, counts are only those of the first levels, and a discovery need not be a shortest one.
    /// With a visitor, `target_state_count` or `target_max_depth`, only the full search runs.
    pub fn reads_actors<R>(mut self, read: impl Fn(&A::State) -> R + Send + Sync + 'static) -> Self
    where
        R: Debug + Hash + PartialEq + Send + Sync + 'static,
    {
        self.reads.add_actors(read);
        self
    }

    /// Like [`reads_actors`](Self::reads_actors), for conditions that read only the history. Beside `reads_actors` it
    /// changes nothing, because conditions always get the history.
    pub fn reads_history(mut self) -> Self {
        self.reads.add_history();
        self
    }

    /// Lets assertions pass on a proof that rests on [`reads_actors`](Self::reads_actors) or
    /// [`reads_history`](Self::reads_history), although those are only tested. On the command line, use
    /// `--allow declared-reads` instead.
    pub fn allow_declared_reads(self) -> Self {
        Self { accepted: Accepted::ALL, ..self }
    }

    /// Declares that this property reads more than the others, such as the network. No reduction decides it.
    ///
    /// # Panics
    /// If the model has no such property.
    #[track_caller]
    pub fn reads_everything(mut self, property: &str) -> Self {
        self.reads.exempt(named(&self.model.properties, property));
        self
    }

    /// Like [`SpawnModel::spawn_bfs`]. It caches the results of handlers, which must be deterministic.
    #[track_caller]
    pub fn spawn_bfs(self) -> QuorateChecker<ActorModel<A, C, H>> {
        let route = self.route();
        self.spawn(route)
    }

    /// Searches breadth first, like [`spawn_bfs`](Self::spawn_bfs): quorate has no depth-first search.
    #[track_caller]
    pub fn spawn_dfs(self) -> QuorateChecker<ActorModel<A, C, H>> {
        self.spawn_bfs()
    }

    /// Like [`SpawnModel::serve`], with a node for each actor.
    #[cfg(feature = "explorer")]
    #[track_caller]
    pub fn serve(self, addresses: impl ToSocketAddrs) -> Arc<QuorateChecker<ActorModel<A, C, H>>> {
        let route = self.route();
        self.explore(route, addresses)
    }

    fn route(&self) -> impl FnOnce(ActorModel<A, C, H>) -> Route<ActorModel<A, C, H>> + use<A, C, H> {
        let counts_states =
            self.visitor.is_some() || self.options.state_count.is_some() || self.options.max_depth.is_some();
        let reads = Some(self.reads.clone()).filter(|reads| !reads.is_empty() && !counts_states);
        let accepted = self.accepted;
        move |model| {
            let model = Arc::new(model);
            let helper = reads.map(|reads| -> Box<Helper> {
                let clustered = ClusteredModel::new("model", &model, &reads, Boundary::AsInStateright);
                Box::new(move |open, monitor| reductions::decide(clustered.clone()?, accepted, open, monitor))
            });
            Route::of_actors(model, helper)
        }
    }
}

/// Makes an `ActorModel` a protocol of a catalogue, which gives it the command line, specs, fault budgets and the explorer.
///
/// `build` gets parameters from [`params!`](crate::params), or `()`. The model's network, losses and crashes are the
/// defaults of a check. Unlike in stateright, a crash can come within a handler, and can lose messages. Of the
/// builder's options, only those count that say what the conditions read. `docs/stateright.md` has an example, and all
/// differences.
pub fn actor_entry<P: Params, A: SharedActor, C: Send + Sync + 'static, H: SharedHistory>(
    name: &'static str,
    build: impl Fn(P) -> QuorateBuilder<ActorModel<A, C, H>> + Send + Sync + 'static,
) -> impl Entry {
    let clustered = move |values: &[ParamValue]| {
        let QuorateBuilder { model, reads, .. } = build(P::from_values(values));
        ClusteredModel::new(name, &Arc::new(model), &reads, Boundary::AsInTlc)
    };
    // `Add::add` has the overflow checks of the crate that instantiates this code.
    ActorEntry::new(
        name,
        P::schema(),
        Box::new(clustered),
        Some(|| std::ops::Add::add(std::hint::black_box(u8::MAX), 1)),
    )
}

/// Of the builder's options, only its fairness and its fingerprints count.
impl<M: DesignModel> IntoDesign for QuorateBuilder<M> {
    type Model = M;

    fn into_design(self) -> Design<M> {
        let design = Design::new(self.model).with_fingerprint(self.fingerprint);
        match self.fairness {
            Some(level) => design.with_level(level),
            None => design,
        }
    }
}

/// Nothing implements it. It gives the compiler's error a remedy.
#[diagnostic::on_unimplemented(
    message = "quorate does not support this option of stateright",
    label = "remove this call, or keep `.checker()` here",
    note = "an `ActorModel` gets symmetry and walks from `reads_actors`, and any other model from `Design::new(model)` in `model_entry`"
)]
pub trait Unsupported {
    fn absurd(self) -> !;
}

#[doc(hidden)]
impl<M: Model> QuorateBuilder<M> {
    pub fn symmetry(self) -> Self
    where
        M: Unsupported,
    {
        self.model.absurd()
    }

    pub fn symmetry_fn(self, _: fn(&M::State) -> M::State) -> Self
    where
        M: Unsupported,
    {
        self.model.absurd()
    }

    pub fn spawn_simulation<C>(self, _: u64, _: C) -> QuorateChecker<M>
    where
        M: Unsupported,
    {
        self.model.absurd()
    }

    pub fn spawn_on_demand(self) -> QuorateChecker<M>
    where
        M: Unsupported,
    {
        self.model.absurd()
    }
}
