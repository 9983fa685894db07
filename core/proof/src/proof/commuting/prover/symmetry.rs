//! Which exchanges of members may the rounds use?
//!
//! An *exchange* swaps two neighbouring members of a role, and the *image* of a value is what the swap makes of it. The
//! search guesses that every exchange is a symmetry, and drops it at the first difference in one of two tests:
//!
//! - Each call of a handler so far must have the renamed result on the renamed input.
//! - Each property and assumption must have the same result in the images of each state in which it was evaluated.
//!
//! For example, take the servers A, B and C, and a property with the goal "A is the leader". All calls are symmetric.
//! But the goal holds in a state in which A leads, and not in its image under the exchange of A and B. So that exchange
//! is refuted, and the exchange of B and C stays.
//!
//! One difference is tolerated. To compare orders of events, the search also tries deliveries that no run has, such as
//! two values in one ballot. A handler need not be symmetric there. Such a delivery is *irregular*, and refutes its
//! exchange only if a run may have it. That is sound, because each answer is computed from the real calls for the
//! stored state, and only runs are renamed.

use quorate_search::engine::StopReason;
use quorate_system::system::{Preserved, PropertySet};

use super::{CallVerification, Prover};
use crate::proof::Stage;
use crate::proof::commuting::graphs::Graphs;
use crate::proof::commuting::guards::Guard;
use crate::proof::commuting::knowledge::Knowledge;

impl Prover<'_, '_> {
    /// Drops each exchange that a call or a condition refutes, and learns the images of the known steps under the
    /// others. Returns whether it has dropped none. Otherwise a round that is under way has used a wrong exchange.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn verify_symmetry(&mut self, knowledge: &mut Knowledge<'_>) -> Result<bool, StopReason> {
        let valid_before = knowledge.images.valid().len();

        while let Some(pair) = self.refuted_exchange(knowledge)? {
            knowledge.images.refute(pair);

            // The verifier lists an irregular delivery and its images with only one of the exchanges that they refute.
            // A new verifier lists them again, for the exchanges that remain.
            if self.calls.as_ref().is_some_and(|calls| !calls.irregular.is_empty()) {
                self.calls = None;
            }
        }

        self.ledger.enter(Stage::Learning);
        knowledge.images.learn(&mut knowledge.network.graphs, &mut |graphs| self.poll(graphs))?;
        Ok(knowledge.images.valid().len() == valid_before)
    }

    /// Returns the two nodes of one valid exchange that a call or a condition refutes. `None` if all pass both tests.
    ///
    /// The calls come first, because under an exchange that they refute, a state can have images without end.
    fn refuted_exchange(&mut self, knowledge: &mut Knowledge<'_>) -> Result<Option<[usize; 2]>, StopReason> {
        let pairs = knowledge.images.valid_pairs();
        if pairs.is_empty() {
            return Ok(None);
        }
        let Some(condition_verifier) = knowledge.conditions.verifier() else { return Ok(None) };

        if !self.tuning.lacks(Guard::SymmetricSteps)
            && let Some(pair) = self.refuted_by_call(&mut knowledge.network.graphs, &pairs)?
        {
            return Ok(Some(pair));
        }

        if self.tuning.lacks(Guard::SymmetricConditions) {
            return Ok(None);
        }
        self.ledger.exchange_seen_by_conditions(condition_verifier, PropertySet::ALL, &pairs)
    }

    /// Returns one of the `pairs` whose exchange a call of the model refutes, or `None`. In that case the graphs have
    /// been told of all irregular deliveries.
    ///
    /// Every irregular delivery is looked at each time, because one that was in no run may be in one by now.
    fn refuted_by_call(
        &mut self,
        graphs: &mut Graphs<'_>,
        pairs: &[[usize; 2]],
    ) -> Result<Option<[usize; 2]>, StopReason> {
        let CallVerification { verifier, irregular } = self.calls.get_or_insert_with(|| {
            let verifier =
                self.ledger.system().internals().verifiers.symmetry_verifier(Preserved::RegularStepsAndFairness);
            let verifier = verifier.expect("a system with exchanges has a verifier");
            CallVerification { verifier, irregular: Vec::new() }
        });

        let refuted = self.ledger.verify(&mut **verifier, pairs)?;
        irregular.extend(verifier.take_irregular());
        if refuted.is_some() || graphs.lacks(Guard::IrregularDeliveries) {
            return Ok(refuted);
        }

        for delivery in &*irregular {
            let may_be_in_run = graphs.add_irregular(delivery.receipt, delivery.word);
            if may_be_in_run {
                return Ok(Some(delivery.pair));
            }
        }
        Ok(None)
    }
}
