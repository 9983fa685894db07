//! Crashes within the first start of a node.
//!
//! All nodes have started in the initial state, so no step can interrupt a start. Take a node that announces its epoch, and
//! then saves it:
//!
//! | the crash comes | the system that has it |
//! |---|---|
//! | before the save | has another initial state, in which that node is down, and its announcement is in flight |
//! | before the announcement | may lose that message while the node is down, and has saved nothing since |
//!
//! Most starts only send, so most checks need no second initial state.

use quorate_system::system::Word;

use super::NodeGraphs;
use super::calls::Act;
use super::event::{Crash, NodeEvent};
use super::state::NodeState;
use crate::cluster::rules::{Cost, CrashRules, Points};

/// Each of these initial states takes a search of its own.
const STARTS_MAX: usize = 256;

/// A crash within the first start of a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CrashedStart {
    pub(crate) node: usize,
    /// Its place among the crashes within that start.
    place: u32,
    crash: Crash,
}

impl CrashedStart {
    pub(crate) fn cost(self) -> Cost<'static> {
        Cost { kind: self.crash.kind, number: self.crash.number, within: None }
    }
}

impl NodeGraphs {
    /// Where a crash gives another initial state. That is the same at every breadth.
    pub(super) fn crashes_in_start(&self) -> CrashRules {
        let real = self.rules.real_crashes();
        let points = if real.points == Points::Messages { Points::LateSaves } else { real.points };
        CrashRules { points, ..real }
    }

    /// The event with which a node begins in this system.
    pub(super) fn start_event(&self, node: usize) -> NodeEvent {
        let crashed = self.crashed_starts().iter().find(|it| it.node == node);
        crashed.map_or(NodeEvent::Start, |it| self.crash_at(node, NodeEvent::Start, it.place))
    }

    /// The crashes that have happened before the initial state of this system.
    pub(crate) fn crashed_starts(&self) -> &[CrashedStart] {
        match self.rules.environment().interpretation.interrupted_starts {
            0 => &[],
            number => self.all_crashed_starts().and_then(|all| all.get(number as usize)).map_or(&[], Vec::as_slice),
        }
    }

    /// Each set of such crashes that the budgets allow, beginning with the empty one. `None` if there are too many.
    pub(crate) fn all_crashed_starts(&self) -> Option<&[Vec<CrashedStart>]> {
        self.crashed_starts.get_or_init(|| self.list_crashed_starts()).as_deref()
    }

    fn list_crashed_starts(&self) -> Option<Vec<Vec<CrashedStart>>> {
        let layout = self.rules.layout();
        let full_budgets: Vec<Word> =
            std::iter::repeat_n(0, layout.history() + 1).chain(layout.first_words()).collect();
        let is_interruptible =
            |node: &usize| self.rules.targets().crashing[*node] && self.rules.real_crashes().points != Points::None;

        // After each node, `sets` has those of the nodes so far, each with the budgets that it leaves.
        let mut sets = vec![(Vec::new(), full_budgets)];
        for node in (0..self.nodes.len()).filter(is_interruptible) {
            let crashes = self.compute_crashes_within(node, self.unstarted(node), NodeEvent::Start);
            let without_node = sets.clone();

            for (place, crash) in (0..).zip(crashes) {
                let start = CrashedStart { node, place, crash };
                for (others, budgets) in &without_node {
                    let mut left = budgets.clone();
                    if layout.spend(start.cost(), budgets, |position, word| left[position] = word).is_some() {
                        sets.push(([&others[..], &[start]].concat(), left));
                    }
                }
                if sets.len() > STARTS_MAX {
                    return None;
                }
            }
        }
        Some(sets.into_iter().map(|(set, _)| set).collect())
    }

    /// The messages that a node sends in its first start, each with what it has saved by then.
    pub(crate) fn first_sends(&self, node: usize) -> &[(u32, Option<u32>)] {
        self.nodes[node].first_sends.get_or_init(|| {
            let call = self.call(node, &NodeState::down(None), NodeEvent::Start);
            // A node whose start fails has sent nothing.
            let Ok(Act { after, commands }) = self.guarded(node, || self.handle(&call)) else { return Box::default() };
            self.stages(node, &commands, after).sends().map(|(message, stored)| (message, stored.storage)).collect()
        })
    }
}
