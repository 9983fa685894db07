//! A signal during the analysis of liveness, on the protocols of the generators. The proofs that have ended stay, and are
//! right.

#![allow(clippy::disallowed_methods, reason = "these tests are about single searches")]

use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_core::engine::{Method, Path, Paths, Progress, Settings, Statistics, StopReason, Verdict, decide};
use quorate_core::proof::{Ledger, Proof, Reduction, Stage, Supervisor, WorkLimit, decidable};
use quorate_core::system::{Explain, FairnessOverride, PropertySet, ShowsIn};
use quorate_test_support::effort::floor;

use super::case::{Case, Tally};
use super::generators::Family;

const COUNT: u32 = 40;
const WORK_MAX: u64 = 20_000_000;

/// Ends a reduction at its first report about liveness.
struct SignalAtLiveness(WorkLimit);

impl Supervisor for SignalAtLiveness {
    fn report(&mut self, work: u64, proof: &Proof, queued: u64) -> Result<PropertySet, StopReason> {
        if proof.stage == Stage::Liveness { Err(StopReason::Interrupted) } else { self.0.report(work, proof, queued) }
    }

    fn found(&mut self, _: usize, _: Path) -> bool {
        true
    }

    fn cleared(&mut self, _: PropertySet, _: &Proof, _: &dyn Explain) -> Result<(), StopReason> {
        Ok(())
    }
}

fn safety_is_proved_before_liveness(method: Method, family: Family) {
    let reduction = <dyn Reduction>::named(method).unwrap();
    let mut tally = Tally::default();

    for case in Case::many(family, COUNT, Some(reduction)) {
        let fairness = FairnessOverride::default();
        let open = decidable(reduction, &*case.system, fairness).unwrap();
        let prove = |supervisor: &mut dyn Supervisor| {
            Ledger::new(&*case.system, open, fairness, supervisor).run(|ledger| reduction.prove(ledger))
        };

        let interrupted = prove(&mut SignalAtLiveness(WorkLimit::new(WORK_MAX)));
        case.judge(open, interrupted.cleared, &[], &mut tally).unwrap();

        let cards = case.system.properties();
        let safety = case.those(|ix| matches!(cards[ix].kind.shows_in(), ShowsIn::State | ShowsIn::Step));
        let proved = prove(&mut WorkLimit::new(WORK_MAX)).cleared.intersection(safety);
        if interrupted.cut == Some(StopReason::Interrupted) {
            assert_eq!(interrupted.cleared.intersection(safety), proved);
        }
        tally.add("kept", interrupted.cut == Some(StopReason::Interrupted) && !proved.is_empty());
    }
    assert!(tally.of("kept") >= floor(COUNT / 4), "{tally:?}");
}

#[test]
fn the_decoupled_search_keeps_its_proofs_of_safety() {
    safety_is_proved_before_liveness(Method::Decoupled, Family::Clients);
}

#[test]
fn the_commuting_search_keeps_its_proofs_of_safety() {
    safety_is_proved_before_liveness(Method::Commuting, Family::Peers);
}

/// Signals once the full search has begun to analyse so many liveness properties. It reports work for each.
struct SignalAtPass {
    pass_count: AtomicUsize,
    signalled_pass: usize,
}

impl Progress for SignalAtPass {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn worked(&self, _: u64) {
        self.pass_count.fetch_add(1, Ordering::Relaxed);
    }

    fn interrupted(&self) -> bool {
        self.pass_count.load(Ordering::Relaxed) >= self.signalled_pass
    }
}

#[test]
fn the_full_search_keeps_the_liveness_that_it_has_proved() {
    let mut tally = Tally::default();
    for case in Case::many(Family::Stallers, COUNT, None).filter(|case| case.graph.is_some()) {
        let cards = case.system.properties();
        let settings = Settings { threads: 1, paths: Paths::None, ..Settings::default() };

        for signalled_pass in [1, 2, 3, 5, 8] {
            let progress = SignalAtPass { pass_count: AtomicUsize::new(0), signalled_pass };
            let interrupted = decide(&*case.system, &settings, &progress);

            for (ix, card) in cards.iter().enumerate() {
                let verdict = interrupted.verdict(ix, card.kind);
                if !matches!(verdict, Verdict::Undecided(_)) {
                    assert_eq!(verdict, case.full.verdict(ix, card.kind), "{}", card.name);
                }

                let is_kept = verdict == Verdict::Holds && card.kind.shows_in() == ShowsIn::Graph;
                tally.add("kept", is_kept && interrupted.first().graph_cut.is_some());
            }
        }
    }
    assert!(tally.of("kept") >= floor(COUNT / 4), "{tally:?}");
}
