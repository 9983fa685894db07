//! The observer's history of a commit protocol: votes, reasons to abort, and violations.

use std::collections::BTreeSet;

use quorate::model::History;
use quorate::{Id, Rename};
use serde::Serialize;

use super::decision::{Outcome, Vote};

/// What the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Ledger {
    /// Participants that have not voted Yes.
    pub silent: BTreeSet<Id>,
    /// Participants that have voted No, even if they also voted Yes.
    pub refused: BTreeSet<Id>,
    /// Participants that have lost their work in a crash; noted where work can be lost.
    pub lost: BTreeSet<Id>,
    /// The first reason to abort.
    pub excuse: Option<Excuse>,
    /// The first offence of each kind, in order of occurrence.
    pub offences: Vec<Offence>,
}

/// A reason to abort.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Excuse {
    /// A participant has voted No.
    No,
    /// A timeout has expired.
    Overdue,
    /// A node has crashed.
    Crash,
    /// The coordinator has restarted.
    Restart,
    /// A participant has lost its work in a crash.
    LostWork,
    /// The coordinator could not write its commit record.
    LogFailed,
}

/// An action that the protocol forbids under any fault.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Offence {
    /// A node commits although not all participants voted Yes.
    CommitsAgainst {
        /// The node that commits.
        node: Id,
        /// The participants that have not voted Yes, or have also voted No.
        unwilling: BTreeSet<Id>,
    },
    /// A participant commits without having voted Yes.
    CommitsUnwilling {
        /// The node that commits.
        node: Id,
    },
    /// A participant votes Yes for work that it has lost.
    VotesForNothing {
        /// The voter.
        node: Id,
    },
    /// A node aborts for no reason.
    AbortsWithoutExcuse {
        /// The node that aborts.
        node: Id,
    },
    /// A node replaces one outcome by another.
    Reverses {
        /// The node.
        node: Id,
        /// The old outcome.
        from: Outcome,
        /// The new outcome.
        to: Outcome,
    },
    /// A node erases its outcome.
    Retracts {
        /// The node.
        node: Id,
        /// The old outcome.
        from: Outcome,
    },
    /// The coordinator sends Commit without having logged it.
    TellsUnrecorded {
        /// The receiver.
        to: Id,
    },
    /// A participant acknowledges an outcome and has no record of it.
    AcksUnrecorded {
        /// The participant.
        node: Id,
    },
}

/// An event that the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Fact {
    /// A participant has voted.
    Voted(Id, Vote),
    /// A participant has lost its work.
    Lost(Id),
    /// There is a reason to abort.
    Excused(Excuse),
    /// A node has written its outcome.
    Decided(Id, Outcome),
    /// A node has written another outcome over its first.
    Reversed(Id, Outcome, Outcome),
    /// A node has erased its outcome. Recorded only in protocols whose logs never forget.
    Retracted(Id, Outcome),
    /// The coordinator has sent Commit without having logged it.
    ToldUnrecorded(Id),
    /// A participant has acknowledged an outcome and has no record of it.
    AckedUnrecorded(Id),
}

impl Fact {
    /// The fact to record when the outcome in the log of `node` changes from `old` to `new`.
    pub fn of_log(node: Id, old: Option<Outcome>, new: Option<Outcome>) -> Option<Self> {
        match (old, new) {
            (None, Some(new)) => Some(Self::Decided(node, new)),
            (Some(old), Some(new)) if old != new => Some(Self::Reversed(node, old, new)),
            (_, Some(_) | None) => None,
        }
    }
}

impl Ledger {
    /// A ledger without votes.
    pub fn new(participants: BTreeSet<Id>) -> Self {
        let refused = BTreeSet::new();
        let lost = BTreeSet::new();
        Self { silent: participants, refused, lost, excuse: None, offences: Vec::new() }
    }

    fn offend(&mut self, offence: Offence) {
        let kind = std::mem::discriminant(&offence);
        if self.offences.iter().all(|known| std::mem::discriminant(known) != kind) {
            self.offences.push(offence);
        }
    }

    fn record_decision(&mut self, node: Id, outcome: Outcome) {
        match outcome {
            Outcome::Commit => {
                let unwilling = &self.silent | &self.refused;
                if unwilling.contains(&node) {
                    self.offend(Offence::CommitsUnwilling { node });
                }
                if !unwilling.is_empty() {
                    self.offend(Offence::CommitsAgainst { node, unwilling });
                }
            }
            Outcome::Abort => {
                if self.excuse.is_none() {
                    self.offend(Offence::AbortsWithoutExcuse { node });
                }
            }
        }
    }
}

impl History for Ledger {
    type Fact = Fact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &Fact) {
        match *fact {
            Fact::Voted(node, Vote::Yes) => {
                self.silent.remove(&node);
                if self.lost.contains(&node) {
                    self.offend(Offence::VotesForNothing { node });
                }
            }
            Fact::Voted(node, Vote::No) => {
                self.refused.insert(node);
            }
            Fact::Lost(node) => {
                self.lost.insert(node);
            }
            Fact::Excused(excuse) => {
                self.excuse.get_or_insert(excuse);
            }
            Fact::Decided(node, outcome) => self.record_decision(node, outcome),
            Fact::Reversed(node, from, to) => self.offend(Offence::Reverses { node, from, to }),
            Fact::Retracted(node, from) => self.offend(Offence::Retracts { node, from }),
            Fact::ToldUnrecorded(to) => self.offend(Offence::TellsUnrecorded { to }),
            Fact::AckedUnrecorded(node) => self.offend(Offence::AcksUnrecorded { node }),
        }
    }
}
