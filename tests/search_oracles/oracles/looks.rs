//! An unfinished search finds deadlocks at a bounded cost, even if idle steps have no end in nearly all of its states.

use std::sync::atomic::{AtomicU64, Ordering};

use quorate_core::engine::{Decisions, Limits, Settings, Silent, Verdict};
use quorate_core::system::{
    Action, Evidence, Explain, IdleSteps, PropertyCard, PropertyKind, PropertySet, ReportInternals, SearchInternals,
    SecondSearch, Snapshot, StepKind, Successors, TransitionSystem, Value, Word,
};
use quorate_test_support::effort::{case_count, first_seed};
use quorate_test_support::search::explore;

const DEPTH: u32 = 12;
const DONE: Word = 0;
const NEVER: Word = Word::MAX;

/// A state is a place in an infinite binary tree, and a pile. Faults lead down the tree. An idle step adds to the pile.
struct Piles {
    /// The only place with a deadlock: its pile wraps around, after `loop_length` steps.
    stuck: Word,
    loop_length: Word,
    /// In all other places, a pile of this height leads to `DONE`.
    enough: Word,
    expansions: AtomicU64,
    cards: [PropertyCard; 1],
}

impl Piles {
    fn new(stuck: Word, loop_length: Word) -> Self {
        let cards = [PropertyCard::new("ends", PropertyKind::NoDeadlock, "")];
        Self { stuck, loop_length, enough: NEVER, expansions: AtomicU64::new(0), cards }
    }

    fn search(&self, threads: usize) -> Decisions {
        let limits = Limits { depth: Some(DEPTH), ..Limits::default() };
        explore(self, &Settings { threads, limits, ..Settings::default() }, &Silent)
    }

    fn depth_of_deadlock(&self, threads: usize) -> Option<u32> {
        self.search(threads).findings()[0].as_ref().map(|finding| finding.depth)
    }
}

impl TransitionSystem for Piles {
    fn word_count(&self) -> usize {
        2
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        vec![[1, 0].into()]
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        self.expansions.fetch_add(1, Ordering::Relaxed);
        let (place, pile) = (state[0], state[1]);
        out.clear();

        match place {
            DONE => return,
            _ if place == self.stuck => out.edit(1, (pile + 1) % self.loop_length),
            _ if pile == self.enough => out.edit(0, DONE),
            _ => out.edit(1, pile + 1),
        }
        out.finish_if_edited(StepKind::Timeout, true);

        if pile == 0 {
            for child in [2 * place, 2 * place + 1] {
                out.edit(0, child);
                out.finish_if_edited(StepKind::Crash, true);
            }
        }
    }

    fn properties(&self) -> &[PropertyCard] {
        &self.cards
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        if state[0] == DONE { PropertySet::EMPTY } else { open }
    }

    fn step_findings(&self, _: &[Word], _: &[Word], _: PropertySet) -> PropertySet {
        PropertySet::EMPTY
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals { idling: self, ..SearchInternals::NONE }
    }
}

impl IdleSteps for Piles {
    fn is_idle(&self, before: &[Word], after: &[Word]) -> bool {
        before[0] == after[0]
    }

    fn may_idle(&self, _: &[Word]) -> bool {
        true
    }
}

impl Explain for Piles {
    fn action(&self, _: &[Word], _: usize) -> Action {
        Action::Timeout { node: "node".to_owned(), timer: Value::None }
    }

    fn snapshot(&self, _: &[Word]) -> Snapshot {
        Snapshot::default()
    }

    fn evidence(&self, _: &[Word], _: usize) -> Option<Evidence> {
        None
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals::NONE
    }
}

#[test]
fn endless_idle_steps_are_not_followed_far_from_every_state() {
    let piles = Piles::new(NEVER, 2);
    let found = piles.search(1);
    assert!(![Verdict::Holds, Verdict::Violated].contains(&found.verdict(0, PropertyKind::NoDeadlock)));

    // With a fixed limit there would be over 256.
    let per_state = piles.expansions.into_inner() / found.statistics().distinct;
    assert!(per_state < 128, "{per_state} expansions for each state");
}

#[test]
fn a_short_loop_is_found_behind_many_endless_piles() {
    assert_eq!(Piles::new(1 << DEPTH, 16).depth_of_deadlock(1), Some(DEPTH));
}

#[test]
fn a_long_loop_is_found_behind_few_endless_piles() {
    assert_eq!(Piles::new(1 << 8, 256).depth_of_deadlock(1), Some(8));
}

#[test]
fn a_long_loop_is_found_behind_many_piles_that_end() {
    assert_eq!(Piles { enough: 100, ..Piles::new(1 << DEPTH, 256) }.depth_of_deadlock(1), Some(DEPTH));
}

#[test]
fn threads_do_not_change_which_loops_are_overlooked() {
    for seed in (first_seed()..).take(case_count(8) as usize) {
        // The limit shrinks in the last levels.
        let depth = DEPTH - (seed % 4) as u32;
        let drawn = (seed as Word).wrapping_add(1).wrapping_mul(0x9E37_79B1) >> 8;
        let piles = Piles::new((1 << depth) + drawn % (1 << depth), 2 + drawn % 255);

        let alone = piles.depth_of_deadlock(1);
        assert!(alone.is_none_or(|found| found == depth), "seed {seed}");
        assert_eq!(piles.depth_of_deadlock(3), alone, "seed {seed}");
    }
}
