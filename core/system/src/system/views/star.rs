//! What does a system look like as clients around servers?
//!
//! As a *star*: a centre, and *leaves* that exchange messages only with the centre. The nodes of the centre are its
//! *hubs*. A state is a [`Centre`], one [`Part`] for each leaf, and the [`Budgets`] of faults that are left. The
//! decoupled search works on these.
//!
//! What a step does depends only on the centre and on at most one part. So the steps of a part at a centre, its *row*,
//! can be computed once for all states of the other leaves.
//!
//! # Example
//!
//! A lock server is the centre, and two clients are the leaves. Client 0 holds the lock, and its `Release` is in
//! flight. Client 1 waits.
//!
//! ```text
//! centre   the server: held by client 0, and client 1 is queued
//! part 0   client 0, and its `Release`
//! part 1   client 1
//! ```
//!
//! The row of part 0 has a move that delivers `Release`. It leads to a new centre, and to a part without the message.
//! The server also sends `Granted` to client 1. That is an *echo*: the move names it, and [`StarSystem::echoed`]
//! applies it to whichever part client 1 has.
//!
//! If one client sent a message to the other, the system would be no star with this centre. That is a *conflict*, and
//! the search needs another centre.

use crate::system::{Budgets, Diagram, FairInstance, Pruned, Pruning, Word};

/// The number of a centre: its nodes, the messages between them, the history, and what the assumptions read of each
/// leaf.
pub type Centre = u32;
/// The number of a part: one leaf, with the messages that are on their way to it and from it. It identifies its leaf.
pub type Part = u32;
/// The number of an echo: what a step of the centre does to one leaf that has not caused it. It sends messages, or
/// closes a connection.
pub type Echo = u32;

/// A step of a leaf, a step of the centre that takes a message of that leaf, or another step of the centre.
#[derive(Clone, Debug)]
pub struct StarMove {
    /// The centre after the step.
    pub centre: Centre,
    /// The row's part after the step. `None` in the row of the centre alone.
    pub part: Option<Part>,
    /// The other leaves that the step affects, ascending, each with its echo.
    pub echoes: Box<[(usize, Echo)]>,
    /// What the step takes of each budget. The search checks whether that much is left.
    pub cost: Budgets,
    /// The unit of fairness that the step takes: its message, timer, choice or node.
    pub instance: FairInstance,
    /// Whether a goal that lies behind the step is possible: the step is no fault, and each real state with this centre and
    /// this part has it.
    pub is_way: bool,
}

/// A unit of fairness that is enabled whatever the other leaves are, so that a fair run cannot neglect it forever.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owed {
    pub instance: FairInstance,
    /// Whether the instance is a timer that waits for an answer.
    pub is_deadline: bool,
}

/// The steps of one part at a centre, or of the centre alone.
#[derive(Debug, Default)]
pub struct StarRow {
    /// All steps except the tick, which needs every part.
    pub moves: Vec<StarMove>,
    pub owed: Vec<Owed>,
    /// The [`Part`] after a tick, or the [`Centre`] in the row of the centre alone. `None` if something is overdue, and
    /// in asynchronous time.
    pub ticked: Option<u32>,
    /// Whether a timer waits for an answer of a node that is up.
    pub is_waiting: bool,
    /// The number of messages in flight in the part and the centre. Each move may copy them.
    pub flight_count: u32,
    pub conflict: Option<Conflict>,
}

/// Two nodes that show that a system is no star with its centre. `to` is a leaf.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Conflict {
    pub from: usize,
    pub to: usize,
    pub dependence: Dependence,
}

/// What the first node of a [`Conflict`] does with the second.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dependence {
    /// It sends to it, or is connected to it. One of the two must be in the centre.
    Message,
    /// It sends a request, and awaits the answer. One of the two must be in the centre.
    Call,
    /// It has a timer that waits for an answer of the second alone. One of the two must be in the centre.
    SoleTimeout,
    /// It has a timer that waits for several answers. The second must be in the centre.
    Timeout,
}

/// When a timer that waits for a node which is up fires without a budget.
///
/// In the real system it is free if no answer can come. That can depend on all leaves, so a row has to approximate it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FreeTimeouts {
    /// It always needs the budget. The real system may have more runs.
    Never,
    /// It is free whenever the answer needs another leaf. The real system may have fewer runs.
    InDoubt,
}

/// The swap of two neighbours, which also renames them in the centre and in all parts. The result is an *image*.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Exchange {
    /// Of the leaf with this number and the next one.
    Leaves(u8),
    /// Of the hub with this number and the next one. Each leaf keeps its place.
    Hubs(u8),
}

impl Exchange {
    /// The first of the two leaves that change places, if any do.
    pub fn first_leaf(self) -> Option<usize> {
        match self {
            Self::Leaves(leaf) => Some(leaf.into()),
            Self::Hubs(_) => None,
        }
    }

    /// The leaf that this one becomes. `Leaves(1)` maps 1 to 2 and 2 to 1, and leaves 0 and 3 in place.
    pub fn image_of_leaf(self, leaf: usize) -> usize {
        match self.first_leaf() {
            Some(first) if leaf == first => leaf + 1,
            Some(first) if leaf == first + 1 => first,
            _ => leaf,
        }
    }

    /// Moves each item of a list that is indexed by leaf to the place of its image.
    pub fn reorder<T>(self, by_leaf: &mut [T]) {
        if let Some(first) = self.first_leaf() {
            by_leaf.swap(first, first + 1);
        }
    }
}

/// A system that is divided into a centre and leaves. Leaves are numbered from 0, separately from nodes.
pub trait StarSystem {
    // ---- The shape of the star

    /// The node of each leaf, indexed by leaf.
    fn leaves(&self) -> &[usize];

    /// A conflict that shows before any step: two leaves of which one serves the other, is connected to it, or sends to
    /// it at the start.
    fn first_conflict(&self) -> Option<Conflict>;

    /// Whether time passes in ticks.
    fn is_timed(&self) -> bool;

    /// Whether a condition of the property reads the messages in flight, which no leaf can summarise.
    fn reads_world(&self, property_ix: usize) -> bool;

    /// Whether any timer of the system may wait for an answer.
    fn has_timeouts(&self) -> bool;

    // ---- States

    /// From now on, the centre and the parts lack all abandoned calls, and the messages to nodes that are down for good, as far
    /// as the environment allows. They then have every run of the real ones, unless a guess is [refuted](Pruned). They may
    /// have further runs, and a later call may have another name, so the runs need not replay.
    fn prune(&mut self, pruning: &Pruning);

    /// What [pruning](Self::prune) has done so far.
    fn pruned(&mut self) -> Pruned;

    /// For each count of [`Budgets`], the position of its word in a state of the real system.
    fn lanes(&self) -> &[usize];

    /// Divides a state of the real system into its centre, its parts indexed by leaf, and the budgets that are left.
    fn divide(&mut self, state: &[Word]) -> (Centre, Vec<Part>, Budgets);

    /// The state of the real system with this centre, these parts and these budgets: the inverse of
    /// [`divide`](Self::divide).
    fn join(&mut self, centre: Centre, parts: &[Part], left: Budgets) -> Box<[Word]>;

    // ---- Steps

    /// The steps of `part` at `centre`: those of its leaf, and those in which the centre takes one of its messages.
    /// Without a part, the steps of the centre that take no message of a leaf.
    fn row(&mut self, centre: Centre, part: Option<Part>, free: FreeTimeouts) -> StarRow;

    /// The part after an echo. Both must be of the same leaf.
    fn echoed(&mut self, echo: Echo, part: Part) -> Part;

    /// Whether a timer waits for an answer that may not come without other leaves. It looks at the timers of the part's
    /// leaf, or without a part at those of the centre.
    fn is_in_doubt(&mut self, centre: Centre, part: Option<Part>) -> bool;

    /// Whether a timer of the centre or of the part may stay set on a fair loop, and need the budget there although the
    /// timers in doubt are free. Each such loop has a place at which the result is `true`.
    fn may_starve(&mut self, centre: Centre, part: Option<Part>) -> bool;

    /// Whether a step in the rows so far has set a running timer again.
    fn has_renewals(&self) -> bool;

    /// The running timers of the centre and the part that some event sets again which needs no other leaf, even if that
    /// event changes nothing. They are ascending and distinct. Weak fairness does not make such a timer fire.
    fn renewed(&mut self, centre: Centre, part: Option<Part>) -> Vec<FairInstance>;

    // ---- Properties

    /// Numbers for what a property reads of a part: one for its condition, one for its trigger, and whether a handler
    /// of the leaf has failed. Two parts of a leaf with equal readings are the same to the property.
    fn reading(&self, property_ix: usize, part: Part) -> [u32; 3];

    /// Numbers for what a property reads of a centre. Two centres with equal readings are the same to the property.
    fn reading_of_centre(&self, property_ix: usize, centre: Centre) -> Vec<u32>;

    /// Whether the model may give [`diagrams`](Self::diagrams).
    fn has_diagrams(&self) -> bool;

    /// A diagram for the condition of a property, and then one for its trigger if it has one. `None` if the model
    /// cannot build them.
    ///
    /// `options` is indexed by leaf. The centre and each option have both ends of a step, which are equal for a state.
    fn diagrams(
        &mut self,
        property_ix: usize,
        centres: [Centre; 2],
        options: &[Vec<[Part; 2]>],
    ) -> Option<Vec<Diagram>>;

    // ---- Symmetry

    /// The exchanges that may be symmetries: those of leaves and then those of hubs, each ascending. Nothing is verified.
    fn exchanges(&self) -> Vec<Exchange>;

    /// The two nodes that an exchange swaps.
    fn exchanged_nodes(&self, exchange: Exchange) -> [usize; 2];

    /// The image of a centre.
    fn exchanged_centre(&mut self, centre: Centre, exchange: Exchange) -> Centre;

    /// The image of a part. If two leaves change places, a part of one becomes a part of the other.
    fn exchanged_part(&mut self, part: Part, exchange: Exchange) -> Part;

    /// The unit of fairness that the image of a step takes.
    fn exchanged_instance(&mut self, instance: FairInstance, exchange: Exchange) -> FairInstance;

    /// The number of centres so far. They include each that a step would lead to if no assumption blocked it, so that
    /// symmetry is verified for blocked steps too.
    fn centre_count(&self) -> Centre;

    // ---- Tests and costs

    /// For tests: from now on, centres lack what the assumptions read of the leaves.
    fn ignore_assumed_readings(&mut self);

    /// For tests: from now on, an echo does not depend on what the assumptions read of its leaf.
    fn share_all_echoes(&mut self);

    /// The work of calling the model's code once, in steps of the full search.
    fn call_work(&self) -> u64;

    /// The bytes of the star's own tables, without those of the real system.
    fn bytes(&self) -> usize;
}
