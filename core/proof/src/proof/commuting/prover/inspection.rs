//! What does the search find on one system, with a guard switched off or not? Only tests ask this.
//!
//! A test compares the verdicts with those of the full search. It also checks the claim on which every proof rests:
//! after a round that counts, the graph of each node has every step of every run.
//!
//! For example, the full search has a step in which a participant goes from `prepared` to `committed`. The test passes
//! the two states around it to [`inspect`]. If the search clears a property although the graph of that participant has
//! no edge from `prepared` to `committed`, the step is returned among [`Inspection::unknown_steps`].

use quorate_search::engine::{Method, Path};
use quorate_system::system::{Explain, FairnessOverride, PropertySet, Word};

use super::Prover;
use crate::proof::commuting::graphs::Graphs;
use crate::proof::commuting::guards::{Guard, Tuning};
use crate::proof::{Ledger, Reduction, WorkLimit, decidable};

/// What a search has found, for tests.
#[derive(Clone, Debug)]
pub struct Inspection {
    /// The properties that the search has tried to decide.
    pub accepted: PropertySet,
    /// The properties without a finding in any run.
    pub cleared: PropertySet,
    /// The findings, each as the index of its property and a path of the system.
    pub found: Vec<(usize, Path)>,
    /// The given steps that the graphs lacked after a round that counted. A step is listed once for each such round.
    pub unknown_steps: Vec<[Box<[Word]>; 2]>,
    /// The number of states of the last round.
    pub state_count: u64,
    /// Whether the last round that counted could exchange members.
    pub is_symmetric: bool,
}

/// Searches a system that consumes ignored messages, for the `open` properties that the search accepts. After each
/// round that counts, it looks up the `steps`, which are pairs of states of the system, in the graphs.
///
/// Returns `None` if the search does not apply, or takes more than `work_max`.
pub fn inspect(
    system: &dyn Explain,
    open: PropertySet,
    tuning: Tuning,
    steps: &[[Box<[Word]>; 2]],
    work_max: u64,
) -> Option<Inspection> {
    let reduction = <dyn Reduction>::named(Method::Commuting)?;
    let decidable = decidable(reduction, system, FairnessOverride::default()).ok()?;
    // These two guards work by declining properties, so switching one off means accepting all.
    let accepts_all = tuning.lacks(Guard::BoundedDuplicates) || tuning.lacks(Guard::EndingDelays);
    let accepted = if accepts_all { open } else { open.intersection(decidable) };

    let mut limit = WorkLimit::new(work_max);
    let mut unknown_steps = Vec::new();
    let mut is_symmetric = false;
    let proof = Ledger::new(system, accepted, FairnessOverride::default(), &mut limit).run(|ledger| {
        // The models of tests are too small to begin speculating by their size.
        let prover = Prover { speculated: PropertySet::ALL, ..Prover::new(ledger, tuning) };
        prover.prove(&mut |knowledge| {
            for step in steps {
                if !has_step(&mut knowledge.network.graphs, step) {
                    unknown_steps.push(step.clone());
                }
            }
            is_symmetric = !knowledge.images.valid().is_empty();
        })
    });
    if proof.cut.is_some() {
        return None;
    }

    Some(Inspection {
        accepted,
        cleared: proof.cleared,
        found: limit.into_found(),
        unknown_steps,
        state_count: proof.statistics.distinct,
        is_symmetric,
    })
}

/// Returns whether the graphs have a step between two states of the real system: each node either has the same state in
/// both, apart from its inbox, or has an edge from the one to the other.
fn has_step(graphs: &mut Graphs<'_>, [before, after]: &[Box<[Word]>; 2]) -> bool {
    for node in 0..graphs.node_count() {
        let from = graphs.slot_id(node, graphs.nodes().without_messages(node, before[node]));
        let to = graphs.slot_id(node, graphs.nodes().without_messages(node, after[node]));

        if from != to && graphs.slot(from).edges.iter().all(|edge| edge.to != to) {
            return false;
        }
    }
    true
}
