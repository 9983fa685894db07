//! What do the commands of one handler do to its node's timers and choices?
//!
//! Suppose that a handler sets the timer `Retry`, cancels `Idle`, and sets `Retry` again. The commands apply in order,
//! so the second `Retry` replaces the first. A node state has only the number of its list of timers. So the list is
//! copied at the first command that needs it, and numbered once at the end. Most handlers need no copy.

use super::NodeGraphs;
use super::state::{Choices, Lists, NodeState, OpenChoice, SetTimer, Timers, choose, set_timer};
use crate::behaviour::Kind;

/// The timers and the choices of a node during its commands. A list is `None` while the node's state still has it.
pub(super) struct ListEdits<'a> {
    graphs: &'a NodeGraphs,
    timers: Option<Timers>,
    choices: Option<Choices>,
}

impl<'a> ListEdits<'a> {
    #[inline]
    pub(super) fn new(graphs: &'a NodeGraphs) -> Self {
        Self { graphs, timers: None, choices: None }
    }

    #[inline]
    fn timers(&mut self, state: &NodeState) -> &mut Timers {
        self.timers.get_or_insert_with(|| Timers::from(self.graphs.lists.timers(state)))
    }

    /// Sets a timer, or starts it again.
    #[inline]
    pub(super) fn set_timer(&mut self, state: &NodeState, set: SetTimer) {
        let behaviour = self.graphs.behaviour();
        set_timer(self.timers(state), set, |one, other| behaviour.compare(Kind::Timer, one, other));
    }

    #[inline]
    pub(super) fn cancel_timer(&mut self, state: &NodeState, timer: u32) {
        self.timers(state).retain(|set| set.timer != timer);
    }

    /// Lets a timer of `node` that is set wait for an answer from `peers`. It stays an ordinary one if this check has
    /// no such timers there, or if a peer does not exist, because no answer comes from that.
    pub(super) fn await_answer(&mut self, node: usize, state: &NodeState, timer: u32, peers: &[usize]) {
        let graphs = self.graphs;
        let Some(set) = self.timers(state).iter_mut().find(|set| set.timer == timer) else { return };

        let waits = graphs.rules.targets().awaiting[node] && peers.iter().all(|peer| *peer < graphs.nodes.len());
        set.awaited = if waits { graphs.lists.number_awaited(peers.to_vec()) } else { Lists::EMPTY };
    }

    /// Opens a choice in the place of any with its key. Without options, it only closes that one.
    #[inline]
    pub(super) fn choose(&mut self, state: &mut NodeState, choice: OpenChoice) {
        // The usual case is a node's only choice, which needs no copy. A later command copies the list from the state.
        let graphs = self.graphs;
        if choice.option_count > 0 && self.choices.is_none() && state.choices == Lists::EMPTY {
            state.choices = graphs.lists.number_single(choice);
            return;
        }

        let choices = self.choices.get_or_insert_with(|| Choices::from(graphs.lists.choices(state)));
        choose(choices, choice, |key| graphs.behaviour.data().key(key));
    }

    /// Puts the lists that were copied back into the state.
    #[inline]
    pub(super) fn store(&self, state: &mut NodeState) {
        if let Some(timers) = &self.timers {
            state.timers = self.graphs.lists.number_timers(timers);
        }
        if let Some(choices) = &self.choices {
            state.choices = self.graphs.lists.number_choices(choices);
        }
    }
}
