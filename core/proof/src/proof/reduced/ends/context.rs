//! What do all parts of the analysis of [ends](super) share: the round's tables, the limits, and the goals?
//!
//! Each loop calls [`WorkMeter::spend`], so that a limit or Ctrl-C ends the analysis at once. It can also give up at any
//! point, which only leaves its properties to the other searches.

use quorate_search::engine::StopReason;
use quorate_system::system::{EventSystem, Faults, PropertySet, Receipt, TransitionSystem, Word};

use crate::proof::reduced::classes::MessageClasses;
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::images::Exchange;
use crate::proof::reduced::round::SymmetryPremises;
use crate::proof::reduced::tables::{MessageId, StepTables};
use crate::proof::reduced::words::RoundWords;

/// Why the analysis ends early.
pub(super) enum Halt {
    /// A limit has ended the whole search.
    Limit(StopReason),
    /// The analysis is too expensive or no longer wanted, or has found something that its argument does not cover.
    GiveUp,
}

/// Takes the work since its last call, and the bytes that the analysis holds.
type Report<'m> = &'m mut dyn FnMut(u64, usize) -> Result<(), Halt>;

/// Counts the work of the analysis, in steps of the full search. The tables count the calls of the model themselves.
pub(super) struct WorkMeter<'m> {
    work_left: u64,
    bytes: usize,
    report: Report<'m>,
}

impl<'m> WorkMeter<'m> {
    pub(super) fn new(work_max: u64, report: Report<'m>) -> Self {
        Self { work_left: work_max, bytes: 0, report }
    }

    /// Reports work, and returns an error if the analysis must end.
    #[inline]
    pub(super) fn spend(&mut self, work: usize) -> Result<(), Halt> {
        self.work_left = self.work_left.checked_sub(work as u64).ok_or(Halt::GiveUp)?;
        (self.report)(work as u64, self.bytes)
    }

    /// Notes memory that stays in use until the analysis ends.
    pub(super) fn hold(&mut self, bytes: usize) {
        self.bytes += bytes;
    }
}

/// The system, as a round that counts has left it.
pub(super) struct EndContext<'c, 'a> {
    pub(super) tables: &'c mut StepTables<'a>,
    pub(super) classes: &'c MessageClasses,
    /// The view that knows the causes of steps.
    pub(super) events: Box<dyn EventSystem + 'a>,
    pub(super) faults: Faults,
    /// The exchanges of nodes that the round has used.
    pub(super) exchanges: Vec<Exchange>,
    pub(super) meter: WorkMeter<'c>,
}

impl<'c, 'a> EndContext<'c, 'a> {
    pub(super) fn new(words: &'c mut RoundWords<'a>, exchanges: Vec<Exchange>, meter: WorkMeter<'c>) -> Self {
        let (tables, classes) = words.tables_and_classes();
        let events = tables.system().events(PropertySet::EMPTY);
        Self { tables, classes, faults: events.faults(), events, exchanges, meter }
    }

    pub(super) fn node_count(&self) -> usize {
        self.tables.node_count()
    }

    /// Returns whether a test has switched this guard off.
    #[inline]
    pub(super) fn lacks(&self, guard: Guard) -> bool {
        self.tables.lacks(guard)
    }

    /// Returns the number of a message that a step of the round sends.
    pub(super) fn message_id(&self, receipt: Receipt) -> MessageId {
        self.tables.known_message(receipt).expect("a complete round has sent the message")
    }
}

/// Evaluates the goals of properties, and remembers each evaluation for the verification of symmetry.
pub(super) struct Goals<'g, 'a> {
    system: &'g dyn TransitionSystem,
    premises: &'g mut SymmetryPremises<'a>,
}

impl<'g, 'a> Goals<'g, 'a> {
    pub(super) fn new(system: &'g dyn TransitionSystem, premises: &'g mut SymmetryPremises<'a>) -> Self {
        Self { system, premises }
    }

    pub(super) fn system(&self) -> &'g dyn TransitionSystem {
        self.system
    }

    /// Returns those of the properties whose goal is false in a state without inboxes, or panics there.
    pub(super) fn missed(&mut self, state: &[Word], properties: PropertySet) -> PropertySet {
        if let Some(conditions) = &mut self.premises.conditions {
            conditions.add(properties, state);
        }
        self.system.findings(state, properties)
    }
}
