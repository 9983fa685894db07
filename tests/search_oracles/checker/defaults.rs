//! A check without options passes only if it has proved its properties: not on a tested declaration, a boundary that hides a
//! violation, or a lucky order of a hash map.

#![allow(clippy::disallowed_types, reason = "the order of a hash set is the subject")]

use std::borrow::Cow;
use std::collections::HashSet;

use quorate::checker::*;
use quorate_core::cluster::Entry;
use stateright::Expectation::Always;
use stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};
use stateright::{Checker, Model};

use super::declared::assert_has;

/// Runs a command on the model, and requires its exit code and a text in its output.
#[track_caller]
fn expect(entry: &dyn Entry, line: &str, code: u8, text: &str) {
    let (exit, printed) = super::designs::printed(entry, line);
    assert_eq!(exit, code, "{line}: {printed}");
    assert_has(&printed, text);
}

type Pair = [u32; 2];

/// Two counters that start at 0. `raise` gives the next value of one of them.
struct Counters {
    raise: fn(Pair, usize) -> Option<u32>,
    sum_max: u32,
}

fn counters(raise: fn(Pair, usize) -> Option<u32>) -> Design<Counters> {
    Design::new(Counters { raise, sum_max: u32::MAX })
}

impl Model for Counters {
    type State = Pair;
    type Action = usize;

    fn init_states(&self) -> Vec<Pair> {
        vec![[0, 0]]
    }

    fn actions(&self, _: &Pair, actions: &mut Vec<usize>) {
        actions.extend([0, 1]);
    }

    fn next_state(&self, pair: &Pair, ix: usize) -> Option<Pair> {
        let mut next = *pair;
        next[ix] = (self.raise)(*pair, ix)?;
        Some(next)
    }

    fn within_boundary(&self, pair: &Pair) -> bool {
        pair[0] + pair[1] <= self.sum_max
    }
}

fn sorted(_: &Counters, [one, other]: &Pair) -> Pair {
    [*one.min(other), *one.max(other)]
}

#[test]
fn a_symmetry_that_passes_its_test_does_not_hide_a_violation() {
    // Only the first counter can pass 150, and only from a state that is no representative.
    let raise = |pair: Pair, ix: usize| (pair[ix] < 150 || pair == [150, 3] && ix == 0).then_some(pair[ix] + 1);
    let entry = model_entry("model", move |()| {
        counters(raise).always("bounded", |_, pair| pair.iter().all(|count| *count <= 150)).symmetry(sorted)
    });

    expect(&entry, "check model", 1, "bounded is violated after 154 steps");
    expect(&entry, "check model --keep-going", 1, "the symmetry is wrong");
    expect(&entry, "check model --reduce symmetry", 0, "the symmetry is tested, not proved");
}

#[test]
fn a_symmetry_needs_to_be_accepted_only_if_the_plain_search_is_too_large() {
    let entry = model_entry("model", |()| {
        counters(|pair, ix| (pair[ix] < 99).then_some(pair[ix] + 1))
            .always("small", |_, it| it[0] < 100)
            .symmetry(sorted)
    });

    expect(&entry, "check model", 0, "10,000 distinct states");
    expect(&entry, "check model --max-states 6000", 3, "--max-states 6000 --allow declared-symmetry");
    expect(&entry, "check model --max-states 6000 --allow declared-symmetry", 0, "the symmetry is tested, not proved");
}

#[test]
fn invariants_and_step_properties_are_evaluated_just_outside_the_boundary() {
    let entry = model_entry("model", |()| {
        Design::new(Counters { raise: |pair, ix| Some(pair[ix] + 1), sum_max: 4 })
            .always("four", |_, pair| pair[0] + pair[1] <= 4)
            .always("five", |_, pair| pair[0] + pair[1] <= 5)
            .always_step("ends", |_, before, _| before[0] < 4)
    });

    expect(&entry, "check model --property four", 1, "four is violated after 5 steps");
    expect(&entry, "simulate model --property four", 1, "four is violated");
    expect(&entry, "check model --property ends", 1, "ends is violated after 5 steps");
    expect(&entry, "check model --property five", 0, "holds up to a bound");
}

/// 1 or 2, by the order of a new set.
fn any_of_two() -> u32 {
    HashSet::from([1, 2]).into_iter().next().unwrap()
}

#[test]
fn a_design_that_depends_on_the_order_of_a_hash_set_is_refused() {
    let in_step = model_entry("model", |()| {
        let raise =
            |pair: Pair, ix: usize| (pair[ix] < 20).then(|| pair[ix] + if pair == [19, 20] { any_of_two() } else { 1 });
        counters(raise).always("small", |_, pair| pair[0] <= 20)
    });
    let in_condition = model_entry("model", |()| {
        counters(|pair, ix| (pair[ix] < 20).then_some(pair[ix] + 1))
            .always("one", |_, it| *it != [20, 20] || any_of_two() == 1)
    });
    let in_model = model_entry("model", |()| {
        let set = HashSet::from([1, 2]);
        counters(|_, _| Some(1)).always("one", move |_, _| set.iter().next() == Some(&1))
    });
    let harmless = model_entry("model", |()| {
        counters(|pair, ix| (pair[ix] < 5).then(|| pair[ix] + any_of_two().min(1)))
            .always("small", |_, pair| pair[0] <= 5)
    });

    for threads in [1, 2, 1, 2] {
        let line = format!("check model --threads {threads}");
        expect(&in_step, &line, 2, "gives two results for one state");
        expect(&in_condition, &line, 2, "gives two results for one state");
        expect(&in_model, &line, 2, "two searches of the model give two results");
        expect(&harmless, &line, 0, "holds");
    }
}

/// Counts with a timer. The function gives its next count.
struct Ticker(fn(u32) -> u32);

impl Actor for Ticker {
    type Msg = ();
    type State = u32;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u32 {
        out.set_timer((), model_timeout());
        0
    }

    fn on_timeout(&self, _: Id, count: &mut Cow<'_, u32>, (): &(), out: &mut Out<Self>) {
        *count = Cow::Owned(self.0(**count));
        out.set_timer((), model_timeout());
    }
}

#[test]
fn a_handler_that_depends_on_the_order_of_a_hash_set_always_fails() {
    let entry = |next: fn(u32) -> u32| {
        actor_entry("model", move |()| {
            ActorModel::new((), ())
                .actor(Ticker(next))
                .property(Always, "small", |_, it| *it.actor_states[0] < 9)
                .quorate()
        })
    };

    for _ in 0..8 {
        expect(&entry(|_| any_of_two()), "check model", 1, "gave two results for one event: 1 and 2");
    }
    expect(&entry(|_| any_of_two().min(1)), "check model", 0, "holds");
}

#[test]
fn only_the_checker_of_stateright_drops_a_state_outside_the_boundary_unseen() {
    let model = || {
        (ActorModel::new((), ()).actor(Ticker(|count| count + 1)).within_boundary(|(), it| *it.actor_states[0] <= 3))
            .property(Always, "three", |_, it| *it.actor_states[0] <= 3)
            .property(Always, "four", |_, it| *it.actor_states[0] <= 4)
    };
    model().quorate().spawn_bfs().join().assert_properties();

    let entry = actor_entry("model", move |()| model().quorate().reads_actors(|count| *count));
    expect(&entry, "check model --keep-going", 1, "three is violated after 4 steps");
    expect(&entry, "check model --property four", 0, "holds up to a bound");
}

#[test]
fn a_stale_declaration_of_reads_does_not_end_the_full_search() {
    let entry = actor_entry("model", |()| {
        (ActorModel::new((), ()).actors((0..5).map(|_| Ticker(|count| (count + 1) % 11))))
            .property(Always, "apart", |_, it| it.actor_states.iter().map(|count| **count).ne([10, 9, 10, 8, 10]))
            .quorate()
            .reads_actors(|_| ())
    });

    expect(&entry, "check model", 1, "apart is violated");
    expect(&entry, "check model --search reduced", 0, "tested, not proved");
}
