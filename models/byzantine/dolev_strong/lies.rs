//! The messages that liars can send.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::model::Gather;

use super::{Chain, SENDER, Value};

/// The liars, sorted by id. They share their keys.
#[derive(Clone, Debug)]
pub struct Liars(pub Vec<Id>);

impl Liars {
    /// The possible lies in this round: nothing, or one value or both with the same signatures.
    ///
    /// One chain represents each kind, since a process treats all chains of a kind alike. A correct sender has signed
    /// no other value, and has already sent its own.
    pub(super) fn tell(&self, round: usize) -> Vec<BTreeSet<Chain>> {
        if self.0.is_empty() {
            return Vec::new();
        }
        let mut said: BTreeSet<BTreeSet<Chain>> = [BTreeSet::new()].gather();
        for signers in self.signatures(round) {
            let [a, b] = Value::ALL.map(|value| Chain { value, signers: signers.clone() });
            said.extend([[a.clone()].gather::<BTreeSet<_>>(), [b.clone()].gather(), [a, b].gather()]);
        }
        said.into_iter().collect()
    }

    /// The signature chains that liars can put on any value.
    fn signatures(&self, round: usize) -> Vec<Vec<Id>> {
        let but_sender = |signer: &Id| usize::from(*signer) != SENDER;
        let unsigned: Vec<Id> = self.0.iter().copied().filter(but_sender).take(round).collect();
        let mut all = Vec::from_iter((!unsigned.is_empty()).then_some(unsigned));
        if self.0.iter().any(|liar| !but_sender(liar)) {
            // The sender has the lowest id, so it comes first. With too few liars, this chain is too short as well.
            all.push(self.0.iter().copied().take(round).collect());
            all.push(vec![Id::from(SENDER)]);
            all.push(vec![Id::from(SENDER); round]);
        }
        all
    }
}
