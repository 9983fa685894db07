//! An `ActorModel`, with what its author declares.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use quorate_cluster::behaviour::actors::{ErasedModel, Link, Shared};
use quorate_cluster::behaviour::{MemberInfo, Reads};
use quorate_cluster::cluster::BuildError;
use quorate_cluster::model::Environment;
use quorate_system::store::static_name;
use quorate_system::system::PropertySet;
use stateright::actor::{Actor, ActorModel, Envelope};

use super::code::{ModelCode, Reader, typed};
use crate::foreign::actors::{SharedActor, SharedHistory, environment, in_flight, role_of};
use crate::foreign::cards::cards;
use crate::foreign::cards::kind_of;

/// What the conditions of a model are declared to read.
#[derive(Clone, Default)]
pub struct DeclaredReads {
    actors: Option<Reader>,
    /// Whether the author has declared anything. Without `actors`, the conditions then read only the history.
    is_declared: bool,
    /// The indices of the properties that read more.
    exempt: Vec<usize>,
}

impl DeclaredReads {
    /// They read this of each actor, whose state is an `S`.
    pub fn add_actors<S: 'static, R>(&mut self, read: impl Fn(&S) -> R + Send + Sync + 'static)
    where
        R: Debug + Hash + PartialEq + Send + Sync + 'static,
    {
        self.is_declared = true;
        self.actors = Some(Arc::new(move |state| Arc::new(read(typed(state)))));
    }

    /// They read the history. Every declaration includes that, so this matters only as the sole one.
    pub fn add_history(&mut self) {
        self.is_declared = true;
    }

    /// These properties may read anything.
    pub fn exempt(&mut self, property_ixs: Vec<usize>) {
        self.exempt.extend(property_ixs);
    }

    /// Whether nothing is declared.
    pub fn is_empty(&self) -> bool {
        !self.is_declared
    }

    /// What the reductions give to the conditions of a model whose history is an `H`.
    ///
    /// They always give the history, because a test rarely notices that a condition needs it. A history without any
    /// bytes, such as `()`, has only one value, so leaving it out hides nothing.
    fn reads<H>(&self) -> Option<Reads> {
        let reads = match self.actors {
            Some(_) if size_of::<H>() == 0 => Reads::Nodes,
            Some(_) => Reads::NodesAndHistory,
            None => Reads::History,
        };
        self.is_declared.then_some(reads)
    }
}

/// What becomes of the first state of a run that is outside `within_boundary`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Boundary {
    /// It is dropped.
    AsInStateright,
    /// It must satisfy the invariants, and is then dropped.
    AsInTlc,
}

/// An `ActorModel` of which clusters can be built.
#[derive(Clone)]
pub struct ClusteredModel {
    pub(super) erased: Arc<ErasedModel>,
    pub(super) environment: Environment,
    /// Whether building the model is known to have created a hash map, which its actors may keep.
    pub(super) has_maps: bool,
}

impl ClusteredModel {
    /// # Errors
    /// If a cluster cannot express the model.
    pub fn new<A: SharedActor, C: Send + Sync + 'static, H: SharedHistory>(
        name: &'static str,
        model: &Arc<ActorModel<A, C, H>>,
        declared: &DeclaredReads,
        boundary: Boundary,
    ) -> Result<Self, BuildError> {
        let message = |it: Envelope<A::Msg>| -> (Link, Shared) { ([it.src.into(), it.dst.into()], Arc::new(it.msg)) };
        let properties = cards(model.properties.iter().map(|it| (it.name, kind_of(&it.expectation))).collect())?;
        let erased = ErasedModel {
            name,
            code: Box::new(ModelCode { model: Arc::clone(model), reader: declared.actors.clone() }),
            members: model.actors.iter().map(Actor::name).enumerate().map(|(id, name)| member(id, &name)).collect(),
            exempt: PropertySet::of(properties.len(), |ix| declared.exempt.contains(&ix)),
            properties,
            initial_messages: in_flight(&model.init_network).into_iter().map(message).collect(),
            reads: declared.reads::<H>(),
            checks_outside: boundary == Boundary::AsInTlc,
            trials: Default::default(),
        };
        match erased.initial_messages.iter().flat_map(|(link, _)| link).find(|id| **id >= erased.members.len()) {
            Some(&id) => Err(BuildError::UnknownActor { id }),
            None => Ok(Self { erased: Arc::new(erased), environment: environment(model), has_maps: false }),
        }
    }

    /// Its own network and faults.
    pub fn environment(&self) -> &Environment {
        &self.environment
    }
}

fn member(id: usize, name: &str) -> MemberInfo {
    let role = static_name(&role_of(name));
    MemberInfo { role, name: format!("{role}{id}") }
}
