//! What users implement: a program, and its properties.
//!
//! [`Program`] and [`Cx`] name one another, so both are defined here. The methods of `Cx` are in `cx`.

mod cx;

use std::sync::{Arc, Mutex};

use quorate::__private::tokio::PropertyKind;
use quorate::model::{Datum, Deviation, Params};

pub use self::cx::{Failed, Responder};
use crate::message::Input;
use crate::service::Service;
use crate::task::{Outcome, Setup, Shared, View};

pub(crate) type RequestOf<P> = <<P as Program>::Service as Service>::Request;
pub(crate) type ReplyOf<P> = <<P as Program>::Service as Service>::Reply;
pub(crate) type InputOf<P> = Input<RequestOf<P>, ReplyOf<P>, <P as Program>::Disk>;
pub(crate) type ViewOf<P> = View<RequestOf<P>, <P as Program>::Disk, <P as Program>::Shown>;
pub(crate) type OutcomeOf<P> = Outcome<RequestOf<P>, ReplyOf<P>, <P as Program>::Disk, <P as Program>::Shown>;
pub(crate) type SetupOf<P> = Setup<<P as Program>::Params, <P as Program>::Deviation>;
pub(crate) type SharedOf<P> = Shared<<P as Program>::Service, <P as Program>::Disk, <P as Program>::Shown>;

/// A distributed program. Every node runs [`run`](Self::run), and runs it again after a crash.
///
/// Given the same inputs it must do the same: no random numbers but [`Cx::choose`], no clock but tokio's, no threads,
/// no real I/O, and no state outside its tasks.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait Program: Sized + Send + Sync + 'static {
    /// Its name in kebab case, for specs and the command line.
    const NAME: &'static str;
    /// Whether time passes. Without it `sleep` and `timeout` never end, steps are cheaper, and reports say so.
    const TIME_PASSES: bool = true;
    /// Whether the search tries races within a node: other orders of ready tasks, inputs that are ready together, and
    /// timers that end late. Without them the search is smaller, and reports say what it omits.
    const RACES: bool = Self::TIME_PASSES;
    /// The most inputs of a node between two checkpoints. One more is refused as a loop without an end.
    const INPUTS_MAX: usize = 64;

    /// The parameters: [`Clients`], or your own from `quorate::params!`. Every program also has the parameter
    /// `failures`: how many calls of each node may [fail](Cx::try_call) between two crashes.
    type Params: Params;
    /// The deliberate mistakes: [`NoDeviation`](crate::NoDeviation), or your own from `quorate::deviations!`.
    type Deviation: Deviation;
    /// What the nodes call.
    type Service: Service;
    /// What a node keeps in a crash.
    type Disk: Datum + Default;
    /// What properties see of a node: the default until it [shows](Cx::show) something, and while it is down.
    type Shown: Datum + Default;

    /// The roles, and the number of nodes of each. Nodes are numbered from 0 in this order.
    fn roles(params: &Self::Params) -> Vec<(&'static str, usize)>;

    /// The initial state of each store, if the service has stores.
    fn stores(params: &Self::Params) -> Vec<Self::Service> {
        vec![Self::Service::default()]
    }

    /// The first task of a node. The tasks that it spawns outlive it.
    fn run(cx: Cx<Self>) -> impl Future<Output = ()> + Send + 'static;

    /// The properties, in the order of reports.
    fn properties() -> Vec<Property<Self>>;
}

/// A node's connection to the other nodes, its disk and the properties. Clone it for other tasks.
pub struct Cx<P: Program> {
    setup: Arc<SetupOf<P>>,
    shared: Arc<Mutex<SharedOf<P>>>,
    is_restart: bool,
}

quorate::params! {
    /// Parameters for the clients of a store.
    #[non_exhaustive]
    pub struct Clients {
        /// The number of clients.
        pub clients: usize = 2, in 1..=8;
    }
}

/// The state of all nodes, as a property sees it.
pub struct Nodes<'a, P: Program> {
    pub(crate) params: &'a P::Params,
    pub(crate) shown: Vec<P::Shown>,
    pub(crate) disks: Vec<&'a P::Disk>,
    pub(crate) stores: Vec<&'a P::Service>,
}

impl<P: Program> Nodes<'_, P> {
    /// The parameters of the check.
    pub fn params(&self) -> &P::Params {
        self.params
    }

    /// What the nodes [show](Cx::show), indexed by node.
    pub fn shown(&self) -> &[P::Shown] {
        &self.shown
    }

    /// What the nodes have [saved](Cx::save), indexed by node.
    pub fn disks(&self) -> &[&P::Disk] {
        &self.disks
    }

    /// The stores.
    pub fn stores(&self) -> &[&P::Service] {
        &self.stores
    }

    /// The first store.
    ///
    /// # Panics
    /// If there is none.
    pub fn store(&self) -> &P::Service {
        self.stores.first().expect("the program has no store")
    }
}

type Condition<P> = fn(&Nodes<'_, P>) -> Option<String>;

/// A property of a program: a name in kebab case, a sentence, and a condition that returns its evidence.
pub struct Property<P: Program> {
    pub(crate) kind: PropertyKind,
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) condition: Condition<P>,
}

impl<P: Program> Property<P> {
    /// An invariant. The condition returns what is wrong.
    pub fn always(name: &'static str, about: &'static str, condition: Condition<P>) -> Self {
        Self { kind: PropertyKind::Always, name, about, condition }
    }

    /// A situation that must be reachable. The condition returns what it has found.
    pub fn sometimes(name: &'static str, about: &'static str, condition: Condition<P>) -> Self {
        Self { kind: PropertyKind::Sometimes, name, about, condition }
    }

    /// No work remains when nothing can change any more: no store, and nothing that a node shows or saves. Tasks may
    /// still poll. The condition returns the work that remains.
    pub fn no_deadlock(name: &'static str, about: &'static str, condition: Condition<P>) -> Self {
        Self { kind: PropertyKind::NoDeadlock, name, about, condition }
    }

    /// Every fair run reaches a state in which nothing is missing. The condition returns what is missing.
    pub fn eventually(name: &'static str, about: &'static str, condition: Condition<P>) -> Self {
        Self { kind: PropertyKind::Eventually, name, about, condition }
    }
}
