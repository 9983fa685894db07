//! Which steps can a cluster take from a state?
//!
//! A state has a *word* for each node, which numbers its state together with its inbox. What a node can do depends
//! mostly on its own word. So its *moves* are computed once for each word, and stored as a *row* of numbers.
//!
//! Take the state `[2, 1, 0, 1]`: a server with a request in its inbox, a client that waits, the history, and one loss
//! that is left. The row of the server's word 2 has two moves:
//!
//! | move | new word | sends | applying it to the state | successor |
//! |---|---|---|---|---|
//! | deliver the request | 1 | an answer to the client | adds the answer to the client's word | `[1, 2, 0, 1]` |
//! | drop the request | 1 | nothing | charges the loss | `[1, 1, 0, 0]` |
//!
//! The state `[2, 1, 0, 0]` has the same row, but applying the drop fails. So a row has all that may be possible, and
//! the rest of the state decides: budgets, partitions and assumptions. A successor takes a few look-ups, and no handler
//! runs for it.
//!
//! | file | what |
//! |---|---|
//! | `rows`, `moves` | computing a row; its encoding |
//! | `transitions`, `batch` | applying rows to one state; to many states at once |
//! | `global` | the steps of no node: partitions, ticks and drift |
//! | `connections`, `repeats` | steps that remove messages at other nodes |
//! | `timeouts`, `answers`, `wait_outcomes`, `known_waits` | whether a timer that waits for an answer fires for free |
//! | `wait_cycles` | whether a node repeats calls under one deadline |
//! | `free_losses` | the losses that follow from a crash or a closed connection |
//! | `losses` | the losses that the assumption about resends excludes |
//! | `liveness`, `labels` | what fairness, and what random walks, need to know of a step |
//! | `bare`, `held` | the steps for one message at a time |
//! | `shortcuts` | which rules have left out runs |

mod answers;
mod bare;
mod batch;
mod connections;
mod free_losses;
mod global;
mod held;
mod known_waits;
mod labels;
mod liveness;
mod losses;
mod moves;
mod repeats;
mod rows;
mod shortcuts;
mod timeouts;
mod transitions;
mod wait_cycles;
mod wait_outcomes;

use quorate_system::store::table::Table;

pub(crate) use self::bare::BareSteps;
pub(crate) use self::global::GlobalStep;
pub(crate) use self::held::HeldCalls;
use self::known_waits::KnownWaits;
pub(crate) use self::moves::{Delivery, Move, corrupted, read_moves};
pub(crate) use self::shortcuts::{Shortcut, TakenShortcuts};
pub(crate) use self::transitions::Step;
use self::wait_outcomes::WaitOutcomes;
use super::judge::Judge;
use super::nodes::NodeGraphs;
use super::pruning::StepPruner;
use super::rules::{Layout, Rules};
use super::words::Words;

/// The steps out of the states of a cluster.
///
/// Each layer holds the next lower one by value, so reaching any of them costs nothing in the hot loops.
pub(crate) struct Steps {
    judge: Judge,
    /// By node, word and move: which message, timer or choice the move is about.
    instances: Vec<Table<Box<[u32]>>>,
    shortcuts: TakenShortcuts,
    wait_outcomes: WaitOutcomes,
    known_waits: KnownWaits,
    pruner: Option<StepPruner>,
}

impl Steps {
    pub(crate) fn new(judge: Judge) -> Self {
        Self {
            instances: (0..judge.rules().node_count()).map(|_| Table::default()).collect(),
            pruner: StepPruner::new(judge.words()),
            judge,
            shortcuts: TakenShortcuts::default(),
            wait_outcomes: WaitOutcomes::default(),
            known_waits: KnownWaits::default(),
        }
    }

    pub(crate) fn judge(&self) -> &Judge {
        &self.judge
    }

    pub(crate) fn shortcuts(&self) -> &TakenShortcuts {
        &self.shortcuts
    }

    /// `None` unless its steps prune.
    pub(crate) fn pruner(&self) -> Option<&StepPruner> {
        self.pruner.as_ref()
    }

    pub(crate) fn words(&self) -> &Words {
        self.judge.words()
    }

    pub(crate) fn graphs(&self) -> &NodeGraphs {
        self.judge.graphs()
    }

    pub(crate) fn rules(&self) -> &Rules {
        self.judge.rules()
    }

    pub(crate) fn layout(&self) -> &Layout {
        self.judge.layout()
    }

    /// Size of the tables of all layers in bytes, excluding heap memory owned by the values.
    pub(crate) fn table_bytes(&self) -> usize {
        let of_pruner = self.pruner.as_ref().map_or(0, StepPruner::bytes);
        self.judge.bytes() + self.instances.iter().map(Table::bytes).sum::<usize>() + of_pruner
    }
}
