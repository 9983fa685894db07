//! The numbers here of what other graphs of the same instance have.

use super::NodeGraphs;
use super::graph::Sent;
use crate::behaviour::Kind;
use crate::system::Word;

impl NodeGraphs {
    pub(crate) fn import_value(&self, from: &Self, kind: Kind, number: u32) -> u32 {
        self.behaviour.data().import(from.behaviour.data(), kind, number)
    }

    pub(crate) fn import_state(&self, from: &Self, node: usize, state: u32) -> u32 {
        let import = |kind, number| self.import_value(from, kind, number);
        self.nodes[node].states.intern(self.translated_state(from, from.state(node, state), &import))
    }

    pub(crate) fn import_message(&self, from: &Self, node: usize, message: u32) -> u32 {
        let sent = *from.message(node, message);
        self.nodes[node].messages.intern(Sent { message: self.import_value(from, Kind::Message, sent.message), ..sent })
    }

    /// The first history if these graphs record none.
    pub(crate) fn import_history(&self, from: &Self, history: Word) -> Word {
        match self.behaviour.outline().skips_observer {
            true => self.first_history(),
            false => self.histories.intern(self.import_value(from, Kind::History, from.history(history))),
        }
    }
}
