//! The trait that every protocol implements, and the types that are made of a protocol.
//!
//! They name one another, so they are defined in one file. How they are made stands in `property`, `condition`, `observable` and
//! `symmetry`.

use quorate_system::system::{Action, Caveat, Evidence, Linearization, ObservableCard, PropertyCard};
use stateright::actor::{Actor, Envelope, Id};

use super::{
    Cause, Countdown, Defaults, Deviation, Deviations, Environment, Facts, Hints, History, LogInvariant, NetworkKind,
    Node, Params, ProtocolActor, Reductions, Renaming, Roster, Step, StoragePart, StoreRoles, Time, Topology,
};

/// The description of a protocol.
#[derive(Clone, Copy, Debug)]
pub struct ProtocolInfo {
    /// Its name in kebab case, for specs and the command line.
    pub name: &'static str,
    /// Its title, for people.
    pub title: &'static str,
    /// The paper, RFC or product documentation that it follows.
    pub source: &'static str,
    /// What is modelled.
    pub modelled: &'static str,
    /// What is not modelled, and why that is sound.
    pub left_out: &'static str,
}

impl ProtocolInfo {
    /// A description with nothing but a name and a title.
    pub const fn new(name: &'static str, title: &'static str) -> Self {
        Self { name, title, source: "", modelled: "", left_out: "" }
    }
}

/// A distributed protocol: roles, parameters, deviations, properties.
///
/// An instance is made from parameters and a set of deviations. Without deviations it is the correct protocol.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait Protocol: Sized + Send + Sync + 'static {
    /// Name, title, source and what is modelled.
    const CARD: ProtocolInfo;
    /// Former names, oldest first. Command lines, specs and traces may still use them. Checkpoints are stored under the
    /// oldest name, so that a search can resume after a rename.
    const ALIASES: &'static [&'static str] = &[];

    /// The parameters.
    type Params: Params;
    /// The deliberate mistakes.
    type Deviation: Deviation;
    /// The actor of each member: usually an enum with one variant for each role.
    type Actor: ProtocolActor;
    /// What an observer records; `()` if properties need only the states of the nodes.
    type History: History;

    /// The instance with these parameters and deviations.
    ///
    /// # Errors
    /// A sentence that says which parameters contradict each other, and why.
    fn new(params: Self::Params, deviations: Deviations<Self::Deviation>) -> Result<Self, String>;

    /// The members, by role.
    fn roster(&self) -> Roster<Self::Actor>;

    /// The network that the protocol assumes. A check can choose another one.
    fn network(&self) -> NetworkKind {
        NetworkKind::Unordered
    }

    /// The model of time that the protocol assumes. A check can choose another one.
    const TIME: Time = Time::Asynchronous;

    /// The notice that both nodes get, as a message from the other, when their connection has closed. `None` if they
    /// have no connection. `one` has the lower id.
    ///
    /// A crash, a partition or a lost message [closes](crate::cluster#connections) a connection. The notice is never
    /// lost, and separates the messages of the old connection from those of the next. Connections cannot be checked
    /// on the [network](Self::network) `Duplicating`.
    fn closed(&self, one: Id, other: Id) -> Option<<Self::Actor as Actor>::Msg> {
        None
    }

    /// Whether `server` only answers `client` on their connection. A request may arrive after its connection has closed, and
    /// an answer may not. If neither end is a server, the messages of both are requests.
    fn serves(&self, server: Id, client: Id) -> bool {
        false
    }

    /// Whether the [network](Self::network) `Fifo` keeps the order only between nodes that have a connection. A check that
    /// names a network changes that.
    const ORDERS_ONLY_CONNECTIONS: bool = false;

    /// Whether the protocol assumes that no crash loses a message. The messages to a crashed node then wait for its restart,
    /// and those of a step are sent together with its last save. A result names this assumption.
    ///
    /// A check lifts its first half with `in_flight = "either"`, and its second half with `within_steps = "messages"`.
    fn assumes_reliable_links(&self) -> bool {
        false
    }

    /// Whether the protocol assumes that the stores in its own roles lack the misbehaviours that only ready-made ones have,
    /// such as the stale reads of ZooKeeper. A result names these assumptions. Otherwise they leave it undecided.
    fn assumes_kind_stores(&self) -> bool {
        false
    }

    /// The roles that are ready-made stores. `protocol!` implements this and the next method.
    fn store_roles(&self) -> Option<&dyn StoreRoles<Self::Actor>> {
        None
    }

    /// Gives those stores the environment of a check, before its first step.
    fn prepare_stores(&mut self, environment: &Environment) {}

    /// A perfect failure detector for nodes that stay down: the message that such a node sends to all others as it
    /// crashes. A node that restarts can send it in `on_start`.
    fn crash_notice(&self) -> Option<<Self::Actor as Actor>::Msg> {
        None
    }

    /// Whether two nodes talk through a pool of connections, so that their messages arrive in any order even on the
    /// network `Fifo`. `one` has the lower id.
    fn has_pool(&self, one: Id, other: Id) -> bool {
        false
    }

    /// The nodes whose answer a timer waits for. It is called when a handler sets the timer, and returns none for an
    /// ordinary timer.
    ///
    /// Such a timer fires freely only if the answer cannot come. Otherwise it is an
    /// [early timeout](crate::cluster#timeouts), a fault with the budget `timeouts`, which is 1 by default. So a retry
    /// loop needs no counter, and timeouts do not multiply the states of all nodes.
    const AWAITED: Option<Awaited<Self>> = None;

    /// Whether fairness applies to a timer. Return `false` for what may happen and never has to: a user's request, an
    /// operator's command, an eviction.
    ///
    /// Such a timer is no way out of a deadlock, and only `always_possible` counts on it.
    fn is_fair(&self, timer: &<Self::Actor as Actor>::Timer) -> bool {
        true
    }

    /// The messages that are retransmitted until they have an effect, if the protocol has no timers for that.
    const RETRANSMISSION: Option<Retransmission<Self>> = None;

    /// The environment that the protocol assumes: its [network](Self::network), its [time](Self::TIME), and no faults
    /// but one early timeout if timers [wait for answers](Self::AWAITED).
    fn environment(&self) -> Environment {
        defaults_of::<Self>().applied_to(Environment { network: self.network(), ..Environment::default() })
    }

    /// Refuses an environment in which the verdicts would be wrong. Checks from a catalogue call it.
    ///
    /// # Errors
    /// A sentence that says what is not supported, and what to use instead.
    fn accepts(environment: &Environment) -> Result<(), String> {
        Ok(())
    }

    /// Behaviour of the checked code that no search explores, each as a short phrase. Reports list it with the
    /// verdicts.
    fn not_explored() -> Vec<&'static str> {
        Vec::new()
    }

    /// Like [`not_explored`](Self::not_explored), for what depends on the steps that this instance has taken.
    /// `is_complete` is whether those are all its steps. The result must not depend on their order.
    fn omissions(&self, is_complete: bool) -> Vec<Caveat> {
        Vec::new()
    }

    /// Whether a step is a fault that the protocol injects itself. Reports name it as a cause.
    fn is_fault(action: &Action) -> bool {
        false
    }

    /// The history before the first step.
    fn history(&self) -> Self::History;

    /// Records facts about `step`.
    fn observe(&self, step: &Step<'_, Self::Actor>, facts: &mut Facts<<Self::History as History>::Fact>) {}

    /// Whether those facts are the ones that the handler has marked among its commands, as in `protocol!`. A crash can then
    /// come before each. Otherwise the observer sees the step as far as its saves are done.
    const MARKS_FACTS: bool = false;

    /// Whether the property or assumption with this name depends on a fact. Prefer [`history!`](crate::history), from which
    /// quorate derives that. This function is not called for such a history.
    ///
    /// The reduced search and bursts first record only the facts that a selected condition reads, and fewer histories make
    /// far fewer states. A condition must give the same result without the other facts. Quorate can only test that, so
    /// it then repeats the proof with all facts, unless the check has `--allow named-facts`.
    fn reads_fact(name: &str, fact: &<Self::History as History>::Fact) -> bool {
        let _ = (name, fact);
        true
    }

    /// An order of the calls in a history that explains their results, as far as there is one; `None` if the protocol
    /// has no calls. The explorer shows it. No property depends on it.
    fn linearization(history: &Self::History) -> Option<Linearization> {
        None
    }

    /// One tick of the clock of the node `id`, in timed mode.
    ///
    /// This is how a protocol reads its local clock: a member keeps the readings that it needs in its state, such as
    /// the ticks since it sent a request, and this method increments them. Bound them, since a reading that grows
    /// forever makes the number of states infinite. The method is also called while the node is paused, and not while
    /// it is down. The observer does not see it.
    fn tick_clock(&self, id: Id, state: &mut <Self::Actor as Actor>::State) {}

    /// Whether the node `id` tests a deadline at each request. Its times are then also counted down if it can pause.
    fn expires_on_access(&self, id: Id) -> bool {
        false
    }

    /// Whether states have the positions of tasks. A step that only moves a task is no way out of a deadlock.
    const HAS_TASKS: bool = false;

    /// With [`HAS_TASKS`](Self::HAS_TASKS): whether two states of a node differ only in its tasks, or in what it keeps for
    /// the tasks of its clients. This must be an equivalence.
    fn are_equal_apart_from_tasks(
        &self,
        one: &<Self::Actor as Actor>::State,
        other: &<Self::Actor as Actor>::State,
    ) -> bool {
        false
    }

    /// The same for what the node `id` has saved.
    fn are_storages_equal_apart_from_tasks(
        &self,
        id: Id,
        one: Option<&<Self::Actor as Actor>::Storage>,
        other: Option<&<Self::Actor as Actor>::Storage>,
    ) -> bool {
        false
    }

    /// When the next two methods are called for the node `id`, in timed mode.
    fn countdown(&self, id: Id) -> Countdown {
        Countdown::Never
    }

    /// [Counts down](super::CountDown::count_down) the times in the state of a node.
    fn count_down_state(&self, state: &mut <Self::Actor as Actor>::State, ms: u32) {}

    /// Counts down the times in what a node has saved. It is also called while the node is down.
    fn count_down_storage(&self, storage: &mut <Self::Actor as Actor>::Storage, ms: u32) {}

    /// The payloads that a corrupt message may have; none if the protocol does not model corruption.
    ///
    /// To model a checksum that detects the corruption, return a payload that the receiver rejects.
    fn corrupt(&self, message: &<Self::Actor as Actor>::Msg) -> Vec<<Self::Actor as Actor>::Msg> {
        Vec::new()
    }

    /// What may be in the storage if a crash interrupts the save of `saved` over `before`; nothing if saves are atomic.
    fn tear(
        &self,
        before: Option<&<Self::Actor as Actor>::Storage>,
        saved: &<Self::Actor as Actor>::Storage,
    ) -> Vec<<Self::Actor as Actor>::Storage> {
        Vec::new()
    }

    /// The parts of the storage whose writes a power failure may lose until they are [synced](super::Disk::sync).
    /// Whatever is in no part is durable as soon as it is saved.
    fn storage_parts(&self) -> Vec<StoragePart<<Self::Actor as Actor>::Storage>> {
        Vec::new()
    }

    /// The reductions that the protocol supports: whether it implements [`symmetry`](Self::symmetry) and
    /// [`is_stale`](Self::is_stale). It is a constant so that a protocol without them compiles faster.
    const REDUCTIONS: Reductions = Reductions::NONE;

    /// The members that are interchangeable. Only checks with the reduction `symmetry` use it, and they
    /// [confirm](crate::cluster) it.
    fn symmetry(&self) -> Option<Symmetry<Self>> {
        None
    }

    /// What the reductions try and verify if no symmetry is declared. The full search never uses it.
    const GUESSED_SYMMETRY: Option<fn(&Self) -> Symmetry<Self>> = None;

    /// Whether delivering `message` to `node` has no effect now and will never have one, not even after a crash and a
    /// restart. Only checks with the reduction `stale-messages` use it, and they [confirm](crate::cluster) it. Stale
    /// messages are then not in flight, so a property that reads the complete state
    /// ([`PropertyBuilder::by_world`](super::PropertyBuilder::by_world)) stays undecided, and an assumption that does so is refused.
    fn is_stale(&self, node: &Node<'_, Self::Actor>, message: &Envelope<<Self::Actor as Actor>::Msg>) -> bool {
        false
    }

    /// The properties, in the order of reports. They are the same for every instance.
    fn properties() -> Vec<Property<Self>>;

    /// Whether the property with this name can fail in this instance. If its condition needs parameters that the
    /// instance does not have, return `false`: reports then say "not tested" in the place of "holds". The condition is
    /// evaluated all the same.
    fn applies(&self, property: &str) -> bool {
        true
    }

    /// For the properties that `protocol!` states for each node of a role: their forms for all nodes but the first, in
    /// the order of the role. Each has the name of one of the [`properties`](Self::properties).
    fn further_subjects(&self) -> Vec<Property<Self>> {
        Vec::new()
    }

    /// Whether `protocol!` states the property with this name for each node of a role that has none.
    fn lacks_subjects(&self, property: &str) -> bool {
        let _ = property;
        false
    }

    /// Whether each change of this node tests the `always_step` property with this name, even if its reading stays.
    fn is_tested_by(&self, property: &str, node: Id) -> bool {
        false
    }

    /// The fields that a property is known to read. A run shows their changes first. No verdict depends on it.
    fn fields_read(property: &str) -> &'static [&'static str] {
        &[]
    }

    /// Which properties are about a feature or a fault that is off, and why the defaults are violated, if they are.
    fn hints(params: &Self::Params, environment: &Environment) -> Hints {
        Hints::default()
    }

    /// The names of the assumptions that say when a step can happen at all, such as "a session expires only if its
    /// client is down". Every assumption disables the steps that break it. But a run that is stuck behind any other
    /// one is no counterexample to a property that a check also proves without that assumption.
    const GUARDS: &'static [&'static str] = &[];

    /// The names of the assumptions that a check makes unless it names others. Each is a [guard](Self::GUARDS) too.
    const GIVEN: &'static [&'static str] = &[];

    /// For a model that bounds retries which the real system repeats without limit: the name of the assumption that
    /// they suffice. Its condition is broken where a node has resent, has no resend left, and waits for a message that
    /// is not in flight. It must be broken as soon as that message is lost, even if the wait begins only later, and never in
    /// an instance without resends.
    ///
    /// Unlike other assumptions, this one disables only steps that lose a message. Quorate also uses it to judge a stuck
    /// run. The property is undecided, and not violated, if it is proved without the losses that happen while a node
    /// waits with no resend left. To find these, quorate evaluates the condition without the messages in flight.
    const RETRY_BOUND: Option<&'static str> = None;

    /// Assumptions that a check can make by name: runs that violate them are ignored. They are the same for every
    /// instance.
    fn assumptions() -> Vec<Assumption<Self>> {
        Vec::new()
    }

    /// What two lines of a log can violate by themselves. The same for every instance.
    const LOG_INVARIANTS: &'static [LogInvariant] = &[];

    /// Quantities of a run, for estimates. They are the same for every instance.
    fn observables() -> Vec<Observable<Self>> {
        Vec::new()
    }

    /// The relative probability that `node` takes this step, among the possible steps of the same kind: the odds of a
    /// coin, or the share of a miner in the work. Only weighted random walks use it. They never take a step of weight
    /// 0.
    fn weight(&self, node: Id, cause: &Cause<'_, Self::Actor>) -> f64 {
        1.0
    }

    /// A message in the words of the system, such as `DEL lock`: about 40 characters at most. Write ids with `{:?}`,
    /// and reports put the names of the nodes in their place. Without a label, reports abbreviate the value.
    ///
    /// Labels and notes are computed when a run is shown. They are no part of states or trace files.
    /// [`labels!`](crate::labels) implements these methods by a table.
    fn message_label(&self, message: &<Self::Actor as Actor>::Msg) -> Option<String> {
        None
    }

    /// Like [`message_label`](Self::message_label), for a timer that fires: `lease of client0 expires`.
    fn timer_label(&self, timer: &<Self::Actor as Actor>::Timer) -> Option<String> {
        None
    }

    /// Whether a timer stands for something that a node does by itself, such as a user's request or a background job.
    /// Reports call its step `local`, and that of any other timer `timeout`.
    fn is_action(&self, timer: &<Self::Actor as Actor>::Timer) -> bool {
        false
    }

    /// What a timer stands for, if it is no timeout.
    fn timer_meaning(&self, timer: &<Self::Actor as Actor>::Timer) -> Option<quorate_system::system::Meaning> {
        self.is_action(timer).then_some(quorate_system::system::Meaning::Action)
    }

    /// Whether an option stands for what a Byzantine node sends to the node that chooses. Reports call its step
    /// `FORGED`, and count it as a fault.
    fn is_forged(&self, choice: &<Self::Actor as Actor>::Random) -> bool {
        false
    }

    /// The Byzantine nodes that send a [forged](Self::is_forged) option to `receiver`, which is in `state`. Reports
    /// show the step as a message from them.
    fn forgers(
        &self,
        receiver: Id,
        state: &<Self::Actor as Actor>::State,
        choice: &<Self::Actor as Actor>::Random,
    ) -> Vec<Id> {
        Vec::new()
    }

    /// Like [`message_label`](Self::message_label), for a chosen option. It replaces the key of the choice too.
    fn choice_label(&self, choice: &<Self::Actor as Actor>::Random) -> Option<String> {
        None
    }

    /// What matters in the state of a node, in two or three words, such as `voted A`. The explorer writes it on the
    /// node's lane. For a role without any label in a run, it chooses among the fields.
    fn lane_label(&self, state: &<Self::Actor as Actor>::State) -> Option<String> {
        None
    }

    /// The effect of a step in a few words, such as `created at revision 3`. Without a note, reports pick one of the
    /// step's changes. An empty note shows nothing. A note on [`Cause::Start`] describes an unusual initial state.
    fn step_note(&self, step: &Step<'_, Self::Actor>) -> Option<String> {
        None
    }
}

/// The settings of a protocol that options and specs override, besides its network.
pub(crate) fn defaults_of<P: Protocol>() -> Defaults {
    let defaults = Defaults::of_protocol(P::TIME, P::AWAITED.is_some(), P::GIVEN);
    Defaults { orders_only_connections: P::ORDERS_ONLY_CONNECTIONS, ..defaults }
}

/// The type of [`Protocol::AWAITED`]. It gets the protocol, the id of a node and one of its timers.
pub type Awaited<P> = fn(&P, Id, &<<P as Protocol>::Actor as Actor>::Timer) -> Vec<Id>;

/// The complete global state, for properties that need more than the history or the nodes.
pub struct World<'a, P: Protocol> {
    /// The nodes, by id.
    pub nodes: Vec<Node<'a, P::Actor>>,
    /// The history that the observer has recorded.
    pub history: &'a P::History,
    /// The messages in flight. A message that is in flight twice is listed twice.
    pub in_flight: super::Messages<'a, <P::Actor as Actor>::Msg>,
    /// The links that a partition cuts.
    pub topology: Topology,
}

/// A property of a protocol: a name, a kind, a sentence, and a condition over what it reads.
pub struct Property<P: Protocol> {
    /// Name, kind and claim.
    pub card: PropertyCard,
    /// The condition.
    pub condition: Condition<P>,
    /// For a `leads_to` property: the states that contain a request. `None` means every state in which something is
    /// missing. For an `always_possible` property: the states from which the goal must be reachable. For an
    /// `always_step` property: evidence against the initial state, which the first step that it sees then reports.
    pub asked: Option<Condition<P>>,
}

type OfHistory<P> = Box<dyn Fn(&P, &<P as Protocol>::History) -> Option<Evidence> + Send + Sync>;
type OfWorld<P> = Box<dyn Fn(&P, &World<'_, P>) -> Option<Evidence> + Send + Sync>;
type OfTwoHistories<P> =
    Box<dyn Fn(&P, &<P as Protocol>::History, &<P as Protocol>::History) -> Option<Evidence> + Send + Sync>;
type OfTwoWorlds<P> = Box<dyn Fn(&P, &World<'_, P>, &World<'_, P>) -> Option<Evidence> + Send + Sync>;

/// A condition, by what it reads.
pub enum Condition<P: Protocol> {
    /// The history only: asked once for each history.
    History(OfHistory<P>),
    /// Some fields of the history: asked once for each history.
    Fields(super::Fields<P, P::History>),
    /// A reading of each node, and perhaps one of the history.
    Nodes(Box<dyn Nodes<P>>),
    /// Everything: asked in every state.
    World(OfWorld<P>),
    /// Both ends of a step.
    Step(StepCondition<P>),
}

/// A condition over the two ends of a step, by what it reads of each.
pub enum StepCondition<P: Protocol> {
    /// The history only: asked once for each pair of histories.
    History(OfTwoHistories<P>),
    /// A reading of each node: asked of steps that change one.
    Nodes(Box<dyn NodesStep<P>>),
    /// Everything: asked of every step.
    World(OfTwoWorlds<P>),
}

/// A condition over a reading of each node, with the type of the readings hidden behind numbers.
pub trait Nodes<P: Protocol>: Send + Sync {
    /// The number of what is read of `node`: equal readings have equal numbers.
    fn reading(&self, protocol: &P, node: &Node<'_, P::Actor>) -> u32;

    /// What is found in the readings with these numbers, by id of their nodes. If the condition
    /// [reads the history](Self::reads_history), that reading comes last.
    fn judge(&self, protocol: &P, readings: &[u32]) -> Option<Evidence>;

    /// Whether the condition also reads the history.
    fn reads_history(&self) -> bool {
        false
    }

    /// The number of what is read of the history: equal readings have equal numbers.
    fn history_reading(&self, _protocol: &P, _history: &P::History) -> u32 {
        0
    }
}

/// A condition on what is read of each node at the two ends of a step.
pub trait NodesStep<P: Protocol>: Send + Sync {
    /// The number of what is read of `node`: equal readings have equal numbers.
    fn reading(&self, protocol: &P, node: &Node<'_, P::Actor>) -> u32;

    /// What is found in the readings with these numbers, by id of their nodes.
    fn judge(&self, protocol: &P, before: &[u32], after: &[u32]) -> Option<Evidence>;
}

/// A restriction of what is explored: a step into a state that breaks it never happens. So a state from which only such steps lead is a
/// deadlock. Verdicts rest on assumptions, and are printed with them.
pub struct Assumption<P: Protocol> {
    /// Its name, in kebab case.
    pub name: &'static str,
    /// What is assumed, in one sentence.
    pub about: &'static str,
    /// Returns evidence where the assumption is broken. Invariant: it is about states.
    pub broken: Condition<P>,
}

/// The assumption that nodes send some messages again and again.
///
/// A duplicating network may deliver further copies of a message, but never has to. A further copy of a message that
/// is retransmitted is a delivery like the first, and fairness applies to it. This stands for a timer that would
/// multiply the states. A node that is down or paused retransmits nothing, and a message that is lost stays lost.
///
/// It has no effect on safety, on other networks, or with a bound on delays. Reports name it beside the verdicts on
/// deadlocks and liveness.
pub struct Retransmission<P: Protocol> {
    pub(crate) about: &'static str,
    pub(crate) applies: Retransmits<P>,
}

type Retransmits<P> =
    fn(&P, &<<P as Protocol>::Actor as Actor>::State, &Envelope<<<P as Protocol>::Actor as Actor>::Msg>) -> bool;

impl<P: Protocol> Retransmission<P> {
    /// `about` completes the sentence "assuming that ...". `applies` says whether the sender, in the given state, still
    /// retransmits a message that it has sent.
    pub const fn new(about: &'static str, applies: Retransmits<P>) -> Self {
        Self { about, applies }
    }
}

/// A quantity of a run.
pub struct Observable<P: Protocol> {
    /// Name, unit and kind.
    pub card: ObservableCard,
    /// How it is read.
    pub reading: Reading<P>,
}

type OfEnd<P> = Box<dyn Fn(&P, &World<'_, P>) -> f64 + Send + Sync>;
type OfStep<P> = Box<dyn Fn(&P, &Step<'_, <P as Protocol>::Actor>) -> f64 + Send + Sync>;

/// How an observable is read.
pub enum Reading<P: Protocol> {
    /// From the last state of a run.
    AtEnd(OfEnd<P>),
    /// From every step of a node, and summed.
    PerStep(OfStep<P>),
}

pub(super) type Renamer<T> = fn(&T, &Renaming<'_>) -> T;

/// Which members of a protocol are interchangeable, and how its values are renamed.
///
/// Members of one group are interchangeable if the protocol works as before when they change places: every handler
/// does for a renamed node, state and message what it does for the original, renamed, and the observer likewise.
/// A protocol that compares ids, asks the members in an order, or starts them differently, is not symmetric in
/// them. A declaration is not believed: see [`cluster`](crate::cluster).
pub struct Symmetry<P: Protocol> {
    /// Disjoint groups of interchangeable members, each of two or more of one role.
    pub(crate) groups: Vec<Vec<Id>>,
    pub(crate) state: Renamer<<P::Actor as Actor>::State>,
    pub(crate) storage: Renamer<<P::Actor as Actor>::Storage>,
    pub(crate) message: Renamer<<P::Actor as Actor>::Msg>,
    pub(crate) timer: Renamer<<P::Actor as Actor>::Timer>,
    pub(crate) options: Renamer<Vec<<P::Actor as Actor>::Random>>,
    pub(crate) history: Renamer<P::History>,
    pub(crate) fact: Renamer<<P::History as History>::Fact>,
}
