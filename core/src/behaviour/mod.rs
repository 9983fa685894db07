//! A protocol's code with its types erased to numbers.
//!
//! A handler is given a state and an input, and returns a state and commands. [`Behaviour`] is that boundary with every
//! value of the protocol's own types replaced by a number: equal values have equal numbers. The
//! [cluster](crate::cluster) knows nothing else of a protocol, so it is compiled once and not for each protocol.
//!
//! [`typed`] implements it for a `Protocol`, and is the only code that is generic over the protocol. A protocol costs as
//! much to compile as this code does, so keep out anything that can work on numbers. [`dynamic`] implements it for
//! protocols that are described at run time, and [`actors`] for a stateright `ActorModel`.

pub(crate) mod actors;
mod data;
#[cfg(feature = "dynamic")]
pub(crate) mod dynamic;
mod labeller;
mod outline;
mod typed;

use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use stateright::actor::Id;

use self::data::Data;
pub(crate) use self::data::Kind;
use self::outline::Declaration;
pub(crate) use self::outline::{ConditionInfo, MemberInfo, Outline, Reads};
pub(crate) use self::typed::Erase;
use crate::refusal::Breakdown;
pub(crate) use crate::system::Mark;
use crate::system::{
    Caption, Caveat, Diagram, Evidence, Grounds, Handler, Lane, Linearization, Omissions, Oversight, Rejections,
    ShownNode, Value, ValuesOf,
};

/// An event for a node that is up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Input {
    /// A message arrives.
    Message(u32),
    /// A timer fires.
    Timer(u32),
    /// A choice is made: the option at this place.
    Option { options: u32, place: u32 },
}

/// A command issued by a handler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Command {
    /// Send a message to this node, which need not exist.
    Send { to: usize, message: u32 },
    /// Set a timer, or set it again.
    SetTimer { timer: u32, range: Range<Duration> },
    /// Let a timer that is set wait for an answer from these nodes, or from none.
    Await { timer: u32, peers: Vec<usize> },
    /// Cancel a timer.
    CancelTimer(u32),
    /// Open a choice, replacing any with the same key; without options, close it. If it ends a save, all options but
    /// the first are failures.
    Choose { key: u32, options: u32, option_count: u32, ends_save: bool },
    /// Replace the stored value.
    Save(u32),
    /// Sync the part of the storage with this name.
    Sync(String),
    /// Record the next fact of this step. Only its place among the commands matters, if a crash interrupts the step.
    #[cfg_attr(not(feature = "dynamic"), allow(dead_code))]
    Record,
    /// The step passes a bound of the model, so the search does not take it.
    #[cfg_attr(not(feature = "dynamic"), allow(dead_code))]
    Cut,
}

/// What a handler did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reaction {
    /// The state after it.
    pub(crate) state: u32,
    /// Its commands, in order.
    pub(crate) commands: Vec<Command>,
}

/// What a node finds at a restart besides its storage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Boot {
    /// How often it has crashed, if it [counts](Outline::counting_restarts) that.
    pub(crate) restarts: u32,
    /// Its clock, up to the [last tick](Outline::last_tick).
    pub(crate) ticks: u32,
}

/// Why a node takes a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Reason {
    /// The cluster starts.
    Start,
    /// The node comes back after a crash. The number is that of the restart, or 0 if the node does not count them.
    Restart(Boot),
    /// The node crashes.
    Crash,
    /// Something happens to the node while it is up.
    Input(Input),
}

/// A step of one node, as the observer sees it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StepView<'a> {
    pub(crate) node: usize,
    pub(crate) reason: Reason,
    pub(crate) before: NodeView,
    pub(crate) after: NodeView,
    /// The messages in the order in which they were sent.
    pub(crate) sent: &'a [u32],
}

/// A node, as properties see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct NodeView {
    /// `None` while the node is down.
    pub(crate) state: Option<u32>,
    /// `None` if nothing was saved.
    pub(crate) storage: Option<u32>,
    /// While the node is down: see [`Behaviour::seen_after_crash`].
    pub(crate) before_crash: Option<u32>,
}

impl NodeView {
    pub(crate) fn new(state: Option<u32>, storage: Option<u32>) -> Self {
        Self { state, storage, before_crash: None }
    }

    pub(crate) fn last_state(self) -> Option<u32> {
        self.state.or(self.before_crash)
    }
}

/// A timer that is set, or a choice that is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pending {
    Timer { node: usize, timer: u32 },
    Choice { node: usize, key: u32, options: u32 },
}

/// A node, and what it may be before and after a step.
pub(crate) type LeafOptions = (usize, Vec<[NodeView; 2]>);

/// A whole state, as properties see it.
#[derive(Clone, Debug)]
pub(crate) struct WorldView {
    /// By node.
    pub(crate) nodes: Vec<NodeView>,
    pub(crate) history: u32,
    /// A message that is in flight twice is here twice.
    pub(crate) in_flight: Vec<u32>,
    pub(crate) topology: crate::model::Topology,
    /// Empty unless the conditions [see them](Outline::has_stateright_conditions).
    pub(crate) pending: Vec<Pending>,
}

impl WorldView {
    fn of_nodes(nodes: Vec<NodeView>, history: u32) -> Self {
        Self { nodes, history, in_flight: Vec::new(), topology: Default::default(), pending: Vec::new() }
    }
}

/// The part of a state that a condition [reads](Reads).
#[derive(Clone, Copy, Debug)]
pub(crate) enum View<'a> {
    History(u32),
    /// By node, as [`Behaviour::read`] gave them. Then that of the history, if the condition reads both.
    Readings(&'a [u32]),
    World(&'a WorldView),
}

/// A protocol's code with its types erased to numbers.
///
/// Handlers, observers and conditions may panic: it is up to the caller to catch that.
pub(crate) trait Behaviour: Send + Sync {
    /// The untyped description of the instance.
    fn outline(&self) -> &Outline;
    /// For [`Erased::select`].
    fn outline_mut(&mut self) -> &mut Outline;
    /// Lists what the protocol declares.
    fn declare<'a>(&'a self, add: &mut dyn FnMut(Declaration<'a>));
    /// The values behind the numbers.
    fn data(&self) -> &Data;
    /// For a behaviour that has methods of its own.
    fn as_any(&self) -> Option<&dyn std::any::Any> {
        None
    }

    /// Runs `on_start`.
    fn start(&self, node: usize, storage: Option<u32>) -> Reaction;
    /// Like [`start`](Self::start), for a node that [counts](Outline::counting_restarts) its restarts.
    fn restart(&self, node: usize, storage: Option<u32>, _boot: Boot) -> Reaction {
        self.start(node, storage)
    }
    /// Runs the handler for an input.
    fn react(&self, node: usize, state: u32, input: Input) -> Reaction;
    /// The state that conditions still see after a crash in this one. No handler gets it.
    fn seen_after_crash(&self, _state: u32) -> Option<u32> {
        None
    }
    /// The state after one tick of the node's clock.
    fn tick_clock(&self, node: usize, state: u32) -> u32;
    /// The corrupted variants of a message, excluding the original.
    fn corrupt(&self, message: u32) -> Vec<u32>;
    /// The notice to `node` that its connection to `peer` has closed, if the outline has that connection.
    fn closed(&self, _node: usize, _peer: usize) -> Option<u32> {
        None
    }
    /// The [notice](crate::model::Protocol::crash_notice) that `node` sends to `peer` as it crashes for good.
    fn crash_notice(&self, _node: usize, _peer: usize) -> Option<u32> {
        None
    }
    /// What a crash may leave of a save.
    fn tear(&self, before: Option<u32>, saved: u32) -> Vec<u32>;
    /// The storage `to` with one part taken from `from`.
    fn copy_part(&self, part: usize, from: Option<u32>, to: u32) -> u32;
    /// Whether the storage of this node has that part.
    fn has_part(&self, _node: usize, _part: usize) -> bool {
        true
    }
    /// How likely a step is in relation to others of its kind.
    fn weight(&self, node: usize, reason: Reason) -> f64;
    /// What the protocol says about a message, a timer or an option.
    fn caption(&self, input: Input) -> Caption;
    /// What else it declares for reports.
    fn declaring(&self) -> Option<&dyn Declaring> {
        None
    }
    /// The protocol's note on a step.
    fn note(&self, step: &StepView<'_>) -> Option<String>;
    /// The code that runs for a reason other than a crash. `state` is any state of the node, if it has one.
    fn handler(&self, node: usize, reason: Reason, before: NodeView, state: Option<u32>) -> Option<Handler>;
    /// Known places in the code that may break its symmetry, each as a phrase.
    fn asymmetries(&self) -> &[String] {
        &[]
    }

    /// Sender and receiver of a message.
    fn ends(&self, message: u32) -> (usize, usize);

    /// The history before the first step.
    fn first_history(&self) -> u32;
    /// The facts to record for these steps, if any.
    fn observe(&self, steps: &[StepView<'_>]) -> Option<u32>;
    /// The same for a step and the crash that interrupts it after so many of [`Command::Record`].
    fn observe_interrupted(&self, steps: &[StepView<'_>], _recorded: usize) -> Option<u32> {
        self.observe(steps)
    }
    /// Those of some facts that one of the named properties or assumptions reads. `None` if there are none.
    fn select_facts(&self, facts: u32, readers: &[&str]) -> Option<u32>;
    /// The history after some facts.
    fn record(&self, history: u32, facts: u32) -> u32;
    /// How the code of a history has failed, if it has.
    fn history_failure(&self, history: u32) -> Option<Breakdown>;
    /// `None` if [`select_facts`](Self::select_facts) rests on no declaration, and keeps each fact that can fail.
    fn drafts(&self) -> Option<&dyn Drafts> {
        None
    }
    /// A linearization of the client calls in a history.
    fn linearization(&self, history: u32) -> Option<Linearization>;

    /// See [`Protocol::is_tested_by`](crate::model::Protocol::is_tested_by).
    fn is_tested_by(&self, _property: &str, _node: usize) -> bool {
        false
    }

    /// A condition's reading of one node. Each condition numbers its readings separately.
    fn read(&self, condition: usize, node: usize, view: NodeView) -> u32;
    /// The same for the history, for a condition that reads [both](Reads::NodesAndHistory).
    fn read_history(&self, condition: usize, history: u32) -> u32;
    /// Evaluates a state condition.
    fn judge(&self, condition: usize, view: View<'_>) -> Option<Evidence>;
    /// Evaluates a step condition.
    fn judge_step(&self, condition: usize, before: View<'_>, after: View<'_>) -> Option<Evidence>;
    /// The results of a condition for all options of some nodes. The rest is as in the worlds before and after a step.
    fn diagram(&self, _condition: usize, _worlds: &[WorldView; 2], _leaves: &[LeafOptions]) -> Option<Diagram> {
        None
    }
    /// An observable's increment for a step; 0 for one that is read at the end.
    fn measure_step(&self, observable: usize, step: &StepView<'_>) -> f64;
    /// An observable's value in the last state of a run; 0 for one that counts steps.
    fn measure_end(&self, observable: usize, world: &WorldView) -> f64;

    /// The order of two messages or two timers in their own type, which does not depend on threads.
    fn compare(&self, kind: Kind, one: u32, other: u32) -> Ordering;

    /// The value with the members renamed: `images[n]` is the new id of member `n`.
    fn rename(&self, kind: Kind, number: u32, images: &[u8]) -> u32;
    /// A list of just the option at this index.
    fn single_option(&self, options: u32, place: u32) -> u32;
    /// What the steps so far have left out of the protocol's code.
    fn omissions(&self, _is_complete: bool) -> Omissions {
        Omissions::default()
    }
    /// Whether a timer, an option or a message has this mark.
    fn has_mark(&self, input: Input, mark: Mark) -> bool;
    /// A number for the key of a choice together with the [owner](Mark::Owner) of one of its options.
    fn owner(&self, _key: u32, _option: Input) -> Option<u32> {
        None
    }
    /// Whether two messages have the same value for [`Mark::Slot`].
    fn have_same_slot(&self, _messages: [u32; 2]) -> bool {
        false
    }
    /// The simpler state of a node, unless it is down, and what is left of a message to it or from it, if that belongs
    /// to a call which the node has abandoned.
    fn forget(&self, _node: usize, _state: Option<u32>, _message: u32) -> Option<[Option<u32>; 2]> {
        None
    }
    /// Whether the sender of a message retransmits it in this state.
    fn retransmits(&self, sender: u32, message: u32) -> bool;
    /// Whether the protocol declares a message stale for a node.
    fn is_stale(&self, node: usize, view: NodeView, message: u32) -> bool;

    /// The likely mistakes that the steps so far have made.
    fn oversights(&self) -> Vec<Oversight> {
        Vec::new()
    }
    /// The code that the steps so far have not reached, and the durations that an untimed search ignores.
    fn unused(&self, _is_timed: bool) -> Vec<Oversight> {
        Vec::new()
    }
    /// Whether the code is described at run time. Its calls are then slow, and any members can be renamed.
    fn is_dynamic(&self) -> bool {
        false
    }
}

/// A made-up history. It has no number, so it leaves nothing in the tables.
pub(crate) type Draft = Box<dyn std::any::Any>;

/// The code of a history and its conditions, for made-up histories.
pub(crate) trait Drafts {
    fn first(&self) -> Draft;
    /// `None` if recording the facts panics.
    fn after(&self, draft: &Draft, facts: Option<u32>) -> Option<Draft>;
    /// Whether a condition has evidence in `after`, or in the step to it. `readings` are by node, if it reads nodes.
    fn finds(&self, condition: usize, readings: &[u32], before: &Draft, after: &Draft) -> bool;
}

/// The part of a behaviour behind [`Declarations`](crate::system::Declarations). A model that fails in one of these
/// methods has declared nothing.
pub(crate) trait Declaring {
    fn lanes(&self) -> Vec<Lane>;
    fn setting(&self) -> Option<String>;
    fn has_internals(&self) -> bool;
    fn has_former_options(&self) -> bool;
    /// An option as an earlier version of the model saved it.
    fn former_option(&self, option: Input) -> Option<Value>;

    /// The internal counters in a state of a node, each with its name for readers.
    fn counters(&self, node: usize, state: u32) -> Vec<(&str, i64)>;
    fn fields(&self, node: usize) -> &[String];
    fn name_for_readers(&self, node: usize, name: &str) -> Option<&str>;
    fn token_words(&self, tag: &str) -> Option<&str>;
    /// The caption for each node that can handle the input.
    fn captions(&self, input: Input) -> Vec<(usize, Caption)>;
    /// A state or a storage of a node, as readers see it.
    fn shown(&self, node: usize, kind: Kind, number: u32) -> Option<ShownNode>;
    fn grounds(&self, condition: usize, before: Option<&WorldView>, now: &WorldView) -> Option<Grounds>;
    /// `states` has the numbers of the states of each node.
    fn rejections(&self, condition: usize, states: &[Vec<u32>], source: ValuesOf) -> Option<Rejections>;
    /// The caveats that a handler raises.
    fn raised(&self, node: usize, reason: Reason, before: NodeView) -> Vec<Caveat>;
    /// The caveats that the model knows after a search.
    fn caveats(&self, is_complete: bool) -> Vec<Caveat>;
}

impl dyn Behaviour + '_ {
    /// What readers call a field, or a kind of message or timer, of a node.
    pub(crate) fn name_for_readers(&self, node: usize, name: &str) -> String {
        self.declaring().and_then(|it| it.name_for_readers(node, name)).unwrap_or(name).to_owned()
    }

    /// The value as plain data. For a message, only the payload.
    pub(crate) fn value(&self, kind: Kind, number: u32) -> Value {
        self.data().datum(kind, number).plain()
    }

    /// The value's `Debug` text, or its label if it may belong to a library. For a message, only the payload.
    pub(crate) fn text(&self, kind: Kind, number: u32) -> String {
        let input = match kind {
            Kind::Message => Some(Input::Message(number)),
            Kind::Timer => Some(Input::Timer(number)),
            Kind::Options => Some(Input::Option { options: number, place: 0 }),
            Kind::State | Kind::Storage | Kind::Facts | Kind::History => None,
        };
        let label = input
            .filter(|_| self.declaring().is_some_and(Declaring::has_internals))
            .and_then(|it| self.caption(it).label);
        label.map_or_else(|| format!("{:?}", self.data().datum(kind, number)), |label| format!("`{label}`"))
    }

    /// Feeds the value to a hasher.
    pub(crate) fn hash(&self, kind: Kind, number: u32, mut hasher: &mut dyn Hasher) {
        if kind == Kind::Message {
            let (from, to) = self.ends(number);
            (Id::from(from), Id::from(to)).hash(&mut hasher);
        }
        self.data().datum(kind, number).feed(hasher);
    }
}

/// An [erased](Erase) protocol, which has no outline yet.
pub(crate) struct Erased(Box<dyn Behaviour>);

impl Erased {
    /// The behaviour with the named assumptions and properties. `None` selects all properties.
    ///
    /// # Errors
    /// If there is no assumption with one of the names.
    pub(crate) fn select(
        mut self,
        assumed: &[String],
        properties: Option<&[String]>,
    ) -> Result<Arc<dyn Behaviour>, String> {
        *self.0.outline_mut() = self.outline(assumed, properties)?;
        Ok(self.0.into())
    }

    /// The behaviour without properties. It records a history only if an assumption may read it.
    ///
    /// # Errors
    /// As [`select`](Self::select).
    pub(crate) fn steps_only(mut self, assumed: &[String]) -> Result<Arc<dyn Behaviour>, String> {
        *self.0.outline_mut() = Outline { skips_observer: assumed.is_empty(), ..self.outline(assumed, Some(&[]))? };
        Ok(self.0.into())
    }

    fn outline(&self, assumed: &[String], properties: Option<&[String]>) -> Result<Outline, String> {
        let mut declarations = Vec::new();
        self.0.declare(&mut |declaration| declarations.push(declaration));
        Outline::new(&declarations, assumed, properties)
    }
}
