//! What can a system do, whatever else is in flight?
//!
//! A *bare* state has the nodes, the history, the budgets and the partition, and no message. A step needs at most one
//! message, so a search that keeps the messages itself can ask for the steps of each. Take a server that may lose one:
//!
//! | message | steps | the bare state afterwards |
//! |---|---|---|
//! | none | the client's timer fires, and sends `Put` | the same |
//! | `Put` | it arrives, and the server sends `Ack` | the server has the value |
//! | `Put` | it is lost | no loss is left |

use smallvec::SmallVec;

use super::{Feature, Receipt};
use crate::system::{FairInstance, PropertySet, Word};

/// What a step does, apart from changing the bare state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct BareStep {
    /// The kind of the step, and its message, timer, choice or node.
    pub instance: FairInstance,
    /// Whether it is a timer that never has to fire.
    pub is_voluntary: bool,
    /// The message that arrives or is lost.
    pub message: Option<Receipt>,
    /// Whether that copy stays in flight.
    pub is_duplicate: bool,
    pub wipe: Option<Wipe>,
    /// The messages that it adds afterwards, in the order of each channel. Those that are lost at once are left out.
    pub sends: SmallVec<Receipt, 4>,
    /// The messages of the calls that it abandons, as they are in flight afterwards. Only a view that holds calls has
    /// these, and sets the flags below.
    pub orphans: SmallVec<Receipt, 2>,
    /// Whether a run cannot rely on it: the real step may be a fault, or not have to happen.
    pub is_uncertain: bool,
    /// Whether it is a timeout without a charge, because the view does not know that the answer can come.
    pub is_presumed_free: bool,
    /// Whether it takes a request, and does not answer it.
    pub keeps_request: bool,
    /// The running timers that it sets again.
    pub renewed: SmallVec<FairInstance, 2>,
}

impl BareStep {
    /// A step that takes, sends and renews nothing.
    pub fn plain(instance: FairInstance) -> Self {
        Self {
            instance,
            is_voluntary: false,
            message: None,
            is_duplicate: false,
            wipe: None,
            sends: SmallVec::new(),
            orphans: SmallVec::new(),
            is_uncertain: false,
            is_presumed_free: false,
            keeps_request: false,
            renewed: SmallVec::new(),
        }
    }
}

/// A fault that loses all messages of some channels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Wipe {
    /// Those to a node that crashes.
    Inbox(u32),
    /// Those between the sides of a partition.
    Partition(Word),
}

/// A step that a [`BareSystem`] cannot describe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Uncovered {
    /// The step has no successor, and is still enabled.
    #[error("a step passes a bound of the model")]
    Bound,
    /// Whether the timer may fire, and what its retry replaces, depends on the messages in flight.
    #[error("a call has a timeout")]
    TimedCall,
    /// Other nodes may keep the loop from ending, and its timeout is then free.
    #[error("a loop repeats calls within one timeout")]
    CallsUnderDeadline,
}

/// A system whose steps depend on the network only by the one message that they take.
pub trait BareSystem {
    /// Divides a real state into its bare state and its messages, in the order of each channel.
    fn divide(&self, state: &[Word]) -> (Box<[Word]>, Vec<Receipt>);

    /// Visits the steps that deliver or lose `message`, or those that need none, each with the bare state after it.
    ///
    /// # Errors
    /// If this view does not describe one of them.
    fn steps(
        &mut self,
        bare: &[Word],
        message: Option<Receipt>,
        visit: &mut dyn FnMut(&BareStep, &[Word]),
    ) -> Result<(), Uncovered>;

    /// The timers that an event can set again forever, although it is none of these [`steps`](Self::steps). Those must
    /// have been computed.
    fn postponed(&self, bare: &[Word], message: Option<Receipt>) -> Vec<FairInstance>;

    /// Whether each channel keeps its order.
    fn is_ordered(&self) -> bool;

    /// The node that has sent a message.
    fn sender(&self, message: Receipt) -> usize;

    /// Whether a fault loses all copies of a message.
    fn is_wiped(&self, message: Receipt, wipe: Wipe) -> bool;

    /// Whether a property gets the messages in flight.
    fn reads_world(&self, property_ix: usize) -> bool;

    /// For an `ActorModel` with [`Feature::UndeclaredReads`]: the properties that have another result if these
    /// messages are in flight. All of them, if its boundary has.
    fn changed_by(&self, bare: &[Word], messages: &[Receipt]) -> PropertySet;
}

impl Feature {
    /// Whether a system with this feature can be a [`BareSystem`].
    pub fn has_bare_steps(self) -> bool {
        use Feature::*;
        match self {
            Fifo | Loss | Duplicates | Corruptions | Assumptions | ManyNodes => true,
            Crashes | UnlimitedCrashes | CrashesAtOnce | LossAtCrash | CrashesWithinSteps | CrashNotices => true,
            DiskFaults | Pauses | EndlessPauses | Partitions | EndlessPartitions | NoticedPartitions => true,
            // A timer that really waits for an answer is `Uncovered`.
            AwaitedTimeouts => true,
            // The caller tests what the conditions read.
            UndeclaredReads => true,
            // A message in flight can forbid a step, or change what a send does.
            Timed | ImperfectClocks | LongestPause | TimedNodeAssumptions | WorldAssumptions => false,
            Connections | ClosingConnections | MixedOrder => false,
            // This network has one copy of each message, and its own rules for what must arrive.
            Duplicating => false,
            // What production code does is confirmed only along real runs.
            RealNodes | NoActors => false,
        }
    }
}
