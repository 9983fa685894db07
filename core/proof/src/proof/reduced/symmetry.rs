//! Which nodes may the search treat as interchangeable, and how is that verified?
//!
//! An *exchange* swaps two nodes, and the *image* of a state or a step is what the swap makes of it. A *round* of the
//! search keeps one image of each state. That is sound if its exchanges map each step to a step, and change the result
//! of no *condition*, which is a property or an assumption. Each exchange is only a guess until that is verified.
//!
//! # Example
//!
//! Three servers have the exchanges `[0, 1]` and `[1, 2]`.
//!
//! - If only server 0 may start an election, `[0, 1]` changes a step. It is dropped, and the search starts again with
//!   `[1, 2]` alone.
//! - If the servers are alike but a property says "server 0 never leads", `[0, 1]` changes only that property. The
//!   round does not count for it, and its next round leaves the exchange out. The other properties keep both exchanges.
//!
//! A delivery whose result differs from that of its images is *irregular*. Messages are also tried where they never
//! arrive, so such a delivery refutes its exchange only if a round has the message in an inbox there.

use quorate_search::engine::StopReason;
use quorate_system::system::{
    ConditionVerifier, Irregular, NodeSystem, Preserved, PropertySet, SymmetryVerifier, Word,
};

use super::guards::Guard;
use super::images::Exchange;
use super::round::RelaxedRound;
use crate::proof::Ledger;

/// Why a search with some exchanges ends early.
pub(super) enum EarlyEnd {
    /// A limit or an obstacle has ended the search for good.
    Limit(StopReason),
    /// An exchange was dropped, and the search must start again without it.
    Asymmetry,
}

impl From<StopReason> for EarlyEnd {
    fn from(reason: StopReason) -> Self {
        Self::Limit(reason)
    }
}

/// An exchange that is not known to change a step.
struct GuessedExchange {
    pair: [usize; 2],
    /// The properties whose rounds must not use the exchange, because a condition of theirs tells the two nodes apart.
    refuted_for: PropertySet,
}

/// The exchanges that the search still believes in.
pub(super) struct GuessedSymmetry<'a> {
    /// Indexed by exchange. Dropping one changes the indices, so the search then starts again with new tables.
    exchanges: Vec<GuessedExchange>,
    verifier: Box<dyn SymmetryVerifier + 'a>,
    /// All irregular deliveries that the verifier has listed. It lists each once, but the rounds with and without pools
    /// have separate classes of messages, and both need all of them.
    irregular: Vec<Irregular>,
    /// The guard that a test has switched off.
    without: Option<Guard>,
}

impl<'a> GuessedSymmetry<'a> {
    /// Guesses the exchanges of those pairs that leave the initial state as it is. A path is replayed with the names of
    /// its last state, so it must start in the same state with any names.
    pub(super) fn new(
        ledger: &Ledger<'a>,
        nodes: &dyn NodeSystem,
        mut pairs: Vec<[usize; 2]>,
        without: Option<Guard>,
    ) -> Self {
        let (start, _) = nodes.start();
        pairs.retain(|pair| is_fixed_by(nodes, &start, *pair));

        Self {
            exchanges: pairs
                .into_iter()
                .map(|pair| GuessedExchange { pair, refuted_for: PropertySet::EMPTY })
                .collect(),
            verifier: new_verifier(ledger, Preserved::NodeSteps),
            irregular: Vec::new(),
            without,
        }
    }

    /// Returns the two nodes of each exchange.
    pub(super) fn pairs(&self) -> Vec<[usize; 2]> {
        self.exchanges.iter().map(|exchange| exchange.pair).collect()
    }

    /// Returns the exchanges that a round for these properties may use: those that none of them has refuted.
    pub(super) fn exchanges_for(&self, properties: PropertySet) -> Vec<Exchange> {
        (0..)
            .zip(&self.exchanges)
            .filter(|(_, guess)| guess.refuted_for.intersection(properties).is_empty())
            .map(|(exchange, _)| exchange)
            .collect()
    }

    /// Verifies that all exchanges preserve the steps so far. Even a round that keeps every image depends on that,
    /// because its classes of messages were renamed from one slot to its images.
    ///
    /// This may find irregular deliveries, so the classes must be inferred again before the round counts. One that a
    /// round with pools has in an inbox may occur in no real run. It refutes nothing here, and the caller must look for
    /// it.
    ///
    /// # Errors
    /// At a limit, or with [`EarlyEnd::Asymmetry`] after dropping an exchange.
    pub(super) fn verify_steps(
        &mut self,
        ledger: &mut Ledger<'a>,
        round: &mut RelaxedRound<'_>,
    ) -> Result<(), EarlyEnd> {
        if self.exchanges.is_empty() || self.without == Some(Guard::SymmetricSteps) {
            return Ok(());
        }
        let pairs = self.pairs();
        let mut refuted = ledger.verify(&mut *self.verifier, &pairs)?;

        self.irregular.extend(self.verifier.take_irregular());
        let (_, classes) = round.words().tables_and_classes();
        for &irregular in &self.irregular {
            classes.add_irregular(irregular);
        }
        if refuted.is_none() && !round.words().has_pools() && self.without != Some(Guard::IrregularDeliveries) {
            refuted = round.words().irregularity();
        }
        let Some(refuted) = refuted else { return Ok(()) };

        self.exchanges.retain(|exchange| exchange.pair != refuted);
        // The next classes need the irregular deliveries under the remaining exchanges.
        self.verifier = new_verifier(ledger, Preserved::NodeSteps);
        self.irregular.clear();
        Err(EarlyEnd::Asymmetry)
    }

    /// Verifies all that a round's exchanges must preserve: the steps of the nodes, the steps of the history, and the
    /// conditions. Returns those of the round's properties `judged` for which it does not count.
    ///
    /// # Errors
    /// As [`verify_steps`](Self::verify_steps).
    pub(super) fn verify_round(
        &mut self,
        ledger: &mut Ledger<'a>,
        round: &mut RelaxedRound<'_>,
        judged: PropertySet,
    ) -> Result<PropertySet, EarlyEnd> {
        let has_exchanges = round.premises().conditions.is_some();
        if has_exchanges && self.without != Some(Guard::SymmetricRecords) {
            // Sorting makes the verification independent of the order of the hash table.
            let mut records: Vec<_> = round.premises().records.keys().copied().collect();
            records.sort_unstable();
            for (history, facts) in records {
                self.verifier.add_record(history, facts);
            }
        }

        // The steps come before the conditions, because a wrong renaming can have images without end.
        self.verify_steps(ledger, round)?;
        Ok(self.verify_evaluations(ledger, round, judged)?)
    }

    /// Verifies the conditions in all states in which a round has evaluated them so far. Its steps must be verified.
    /// Returns those of the properties `judged` for which the round does not count.
    ///
    /// # Errors
    /// At a limit.
    pub(super) fn verify_evaluations(
        &mut self,
        ledger: &mut Ledger<'a>,
        round: &mut RelaxedRound<'_>,
        judged: PropertySet,
    ) -> Result<PropertySet, StopReason> {
        let used: Vec<_> = round.exchanges().iter().map(|used| self.exchanges[usize::from(*used)].pair).collect();
        match &mut round.premises().conditions {
            Some(conditions) if self.without != Some(Guard::SymmetricConditions) => {
                self.verify_conditions(ledger, &mut **conditions, judged, &used)
            }
            Some(_) | None => Ok(PropertySet::EMPTY),
        }
    }

    /// Returns the open properties among `judged` that tell the nodes of a `used` pair apart, and notes each such pair
    /// for their later rounds. An assumption that tells two nodes apart counts for every property.
    fn verify_conditions(
        &mut self,
        ledger: &mut Ledger<'a>,
        conditions: &mut dyn ConditionVerifier,
        judged: PropertySet,
        used: &[[usize; 2]],
    ) -> Result<PropertySet, StopReason> {
        // Most rounds pass, and one verification of all properties shows that.
        if ledger.exchange_seen_by_conditions(conditions, judged, used)?.is_none() {
            return Ok(PropertySet::EMPTY);
        }

        let mut asymmetric = PropertySet::EMPTY;
        for property_ix in judged.intersection(ledger.open()).iter() {
            let property = PropertySet::EMPTY.with(property_ix);
            let mut pairs = used.to_vec();
            while let Some(refuted) = ledger.exchange_seen_by_conditions(conditions, property, &pairs)? {
                pairs.retain(|pair| *pair != refuted);
                let guess = self.exchanges.iter_mut().find(|guess| guess.pair == refuted).expect("it was used");
                guess.refuted_for = guess.refuted_for.union(property);
                asymmetric = asymmetric.union(property);
            }
        }
        Ok(asymmetric)
    }
}

/// Returns the pairs of nodes whose exchange preserves the calls of the model so far. Most wrong guesses show in the
/// first few calls, and dropping them now saves starting the search again.
pub(super) fn likely_pairs(ledger: &mut Ledger<'_>, nodes: &dyn NodeSystem) -> Result<Vec<[usize; 2]>, StopReason> {
    let mut pairs = nodes.exchanges();
    while let Some(refuted) = ledger.verify(&mut *new_verifier(ledger, Preserved::Steps), &pairs)? {
        pairs.retain(|pair| *pair != refuted);
    }
    Ok(pairs)
}

/// Returns whether exchanging a pair of nodes leaves the nodes and the history of a state as they are.
fn is_fixed_by(nodes: &dyn NodeSystem, state: &[Word], pair: [usize; 2]) -> bool {
    let slots = &state[..nodes.node_count()];
    let history = state[nodes.node_count()];

    let mut image: Vec<_> =
        slots.iter().enumerate().map(|(node, slot)| nodes.exchanged_word(node, *slot, pair)).collect();
    image.swap(pair[0], pair[1]);
    image == slots && nodes.exchanged_history(history, pair) == history
}

fn new_verifier<'a>(ledger: &Ledger<'a>, preserved: Preserved) -> Box<dyn SymmetryVerifier + 'a> {
    ledger.system().internals().verifiers.symmetry_verifier(preserved).expect("the system has nodes")
}
