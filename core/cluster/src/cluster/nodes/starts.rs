//! Crashes within the first start of a node.
//!
//! All nodes have started in the initial state, so no step can interrupt a start. Take a node that announces its epoch, and
//! then saves it:
//!
//! | the crash comes | the system that has it |
//! |---|---|
//! | before the save | has another initial state, in which that node is down, and its announcement is in flight |
//! | before the announcement | may lose that message, if the node has taken no step before its crash |
//!
//! Every node has begun, so no crash comes before a save or a fact that is the first effect. Most starts only send, so most checks need no second initial state.

use quorate_system::system::Word;

use super::NodeGraphs;
use super::calls::Act;
use super::event::{CrashedStart, NodeEvent};
use super::graph::FirstSend;
use super::state::NodeState;
use crate::cluster::rules::{CrashRules, Points};

/// Each of these initial states takes a search of its own.
const STARTS_MAX: usize = 256;

/// The first starts of all nodes.
#[derive(Clone, Copy)]
pub(crate) struct Starts<'a>(pub(crate) &'a NodeGraphs);

impl<'a> Starts<'a> {
    /// Where a crash gives another initial state. That is the same at every breadth.
    pub(super) fn crash_rules(self) -> CrashRules {
        let real = self.0.rules.real_crashes();
        let points = if real.points == Points::Messages { Points::LateSaves } else { real.points };
        CrashRules { points, ..real }
    }

    /// The event with which a node begins in this system.
    pub(super) fn event(self, node: usize) -> NodeEvent {
        let crashed = self.crashes().iter().find(|it| it.node == node);
        crashed.map_or(NodeEvent::Start, |it| self.0.crash_at(node, NodeEvent::Start, it.place))
    }

    /// The crashes that have happened before the initial state of this system.
    pub(crate) fn crashes(self) -> &'a [CrashedStart] {
        match self.0.rules.environment().interpretation.interrupted_starts {
            0 => &[],
            number => self.crash_sets().and_then(|all| all.get(number as usize)).map_or(&[], Vec::as_slice),
        }
    }

    /// Each set of such crashes that the budgets allow, beginning with the empty one. `None` if there are too many.
    pub(crate) fn crash_sets(self) -> Option<&'a [Vec<CrashedStart>]> {
        self.0.crashed_starts.get_or_init(|| self.list_crash_sets()).as_deref()
    }

    fn list_crash_sets(self) -> Option<Vec<Vec<CrashedStart>>> {
        let layout = self.0.rules.layout();
        let full_budgets: Vec<Word> =
            std::iter::repeat_n(0, layout.history() + 1).chain(layout.first_words()).collect();
        let is_interruptible =
            |node: &usize| self.0.rules.targets().crashing[*node] && self.0.rules.real_crashes().points != Points::None;

        // After each node, `sets` has those of the nodes so far, each with the budgets that it leaves.
        let mut sets = vec![(Vec::new(), full_budgets)];
        for node in (0..self.0.nodes.len()).filter(is_interruptible) {
            let crashes = self.0.compute_crashes_within(node, self.0.unstarted(node), NodeEvent::Start);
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
    pub(crate) fn sends(self, node: usize) -> &'a [FirstSend] {
        self.0.nodes[node].first_sends.get_or_init(|| {
            let call = self.0.call(node, &NodeState::down(None), NodeEvent::Start);
            // A node whose start fails has sent nothing.
            let Ok(Act { after, commands }) = self.0.guarded(node, || self.0.handle(&call)) else {
                return Box::default();
            };
            self.0.stages(node, &commands, after).sends().map(|(message, stored)| (message, stored.storage)).collect()
        })
    }
}
