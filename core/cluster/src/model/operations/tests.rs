//! Compares the checker with the definition, applied to call times, and with stateright's tester.

use std::cell::Cell;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use quorate_system::system::Linearization;
use quorate_test_support::effort::{first_seed, seeded};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialSpec};

use super::*;

/// An operation on a [`Cell4`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
enum Ask {
    Read,
    Write(u8),
    /// Increments modulo 4, so it is not idempotent.
    Add,
}

/// A number from 0 to 3. It answers with what it holds after the operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Cell4(u8);

impl Sequential for Cell4 {
    type Operation = Ask;
    type Answer = u8;

    fn apply(&mut self, operation: &Ask) -> u8 {
        self.0 = match operation {
            Ask::Read => self.0,
            Ask::Write(value) => *value,
            Ask::Add => (self.0 + 1) % 4,
        };
        self.0
    }
}

impl SequentialSpec for Cell4 {
    type Op = Ask;
    type Ret = u8;

    fn invoke(&mut self, operation: &Ask) -> u8 {
        self.apply(operation)
    }
}

fn calls(facts: &[CallFact<Ask, u8>]) -> Operations<Ask, u8> {
    let mut calls = Operations::default();
    facts.iter().for_each(|fact| calls.record(fact));
    calls
}

fn clients() -> (Id, Id) {
    (Id::from(3), Id::from(5))
}

use self::CallFact::{Invoked, Returned};

#[test]
fn an_answer_without_an_open_call_is_refused() {
    let (client, _) = clients();
    let twice = calls(&[Invoked(client, Ask::Read), Returned(client, 0), Returned(client, 3)]);
    let payload = std::panic::catch_unwind(|| twice.is_linearizable(Cell4(0))).unwrap_err();
    assert!(payload.downcast_ref::<quorate_system::refusal::Refusal>().unwrap().reason().contains("no open call"));
}

#[test]
fn finds_a_complete_or_longest_partial_order() {
    let (a, b) = clients();
    let good = [Invoked(a, Ask::Add), Invoked(b, Ask::Add), Returned(b, 2), Returned(a, 1)];
    let order = Linearization { order: vec![(3, 0), (5, 0)], is_whole: true };
    assert_eq!(calls(&good).linearization(Cell4(0)), order);
    let bad = [Invoked(a, Ask::Add), Returned(a, 1), Invoked(b, Ask::Add), Returned(b, 1)];
    let found = calls(&bad).linearization(Cell4(0));
    assert_eq!((found.order, found.is_whole), (vec![(3, 0)], false));
    assert!(!calls(&bad).is_linearizable(Cell4(0)) && calls(&good).is_linearizable(Cell4(0)));
}

#[test]
fn an_answer_after_a_call_that_was_given_up_is_judged() {
    let (a, _) = clients();
    let read = |answer| calls(&[Invoked(a, Ask::Read), Invoked(a, Ask::Read), Returned(a, answer)]);
    assert!(!read(3).is_linearizable(Cell4(0)), "3 was never written");
    assert!(read(0).is_linearizable(Cell4(0)));
}

#[test]
fn a_call_that_was_given_up_takes_effect_late_or_never() {
    let (a, b) = clients();
    let write = [Invoked(a, Ask::Write(3)), Invoked(a, Ask::Read), Returned(a, 0)];
    assert!(calls(&write).is_linearizable(Cell4(0)), "the write is lost");
    let late = [&write[..], &[Invoked(b, Ask::Read), Returned(b, 3), Invoked(a, Ask::Read), Returned(a, 3)]].concat();
    assert!(calls(&late).is_linearizable(Cell4(0)), "the write arrives after the first read");
    let once =
        [&late[..], &[Invoked(b, Ask::Write(1)), Returned(b, 1), Invoked(a, Ask::Read), Returned(a, 3)]].concat();
    assert!(!calls(&once).is_linearizable(Cell4(0)), "it happens once at most");
}

/// Many retries stay cheap, because identical calls are not tried in every order.
#[test]
fn many_calls_that_were_given_up_do_not_slow_the_search_down() {
    let (a, b) = clients();
    let mut facts = Vec::new();
    for _ in 0..40 {
        facts.extend([Ask::Write(1), Ask::Read, Ask::Write(2)].map(|ask| Invoked(a, ask)));
    }
    facts.extend([Invoked(b, Ask::Read), Returned(b, 3)]);
    assert!(!calls(&facts).is_linearizable(Cell4(0)));
}

/// What one client does next, as numbers; [`facts`] gives them their meaning.
type Move = (usize, u8, u8);

/// A call with its times, as an observer with a clock sees it.
struct Timed {
    /// The client, and which of its calls it is.
    place: (usize, usize),
    operation: Ask,
    answer: Option<u8>,
    invoked: usize,
    returned: usize,
}

/// Generates a plausible history. Answers come from a real object, with an occasional invented one. Abandoned calls
/// take effect at once or never.
fn facts(moves: &[Move]) -> Vec<CallFact<Ask, u8>> {
    let mut object = Cell4::default();
    let mut open = [None; 3];
    let mut facts = Vec::new();
    for &(client, choice, value) in moves {
        let ask = match choice % 4 {
            0 | 1 => Ask::Read,
            2 => Ask::Write(value),
            _ => Ask::Add,
        };
        match open[client] {
            // Half of the moves of a client with an open call are its answer.
            Some(asked) if choice < 8 => {
                let answer = object.apply(&asked);
                let is_made_up = choice == 0;
                facts.push(Returned(Id::from(client), if is_made_up { value } else { answer }));
                open[client] = None;
            }
            before => {
                if let Some(given_up) = before.filter(|_| choice >= 12) {
                    object.apply(&given_up);
                }
                facts.push(Invoked(Id::from(client), ask));
                open[client] = Some(ask);
            }
        }
    }
    facts
}

fn timed(facts: &[CallFact<Ask, u8>]) -> Vec<Timed> {
    let mut calls: Vec<Timed> = Vec::new();
    let mut last = [None; 3];
    let mut counts = [0; 3];
    for (time, fact) in facts.iter().enumerate() {
        match fact {
            Invoked(client, operation) => {
                let client = usize::from(*client);
                let place = (client, counts[client]);
                (last[client], counts[client]) = (Some(calls.len()), counts[client] + 1);
                calls.push(Timed { place, operation: *operation, answer: None, invoked: time, returned: usize::MAX });
            }
            Returned(client, answer) => {
                let call = &mut calls[last[usize::from(*client)].unwrap()];
                (call.answer, call.returned) = (Some(*answer), time);
            }
        }
    }
    calls
}

/// The definition: some order of all answered calls and any of the others explains the answers, and has no call before
/// one that returned before it was invoked.
fn has_an_order(left: &mut Vec<Timed>, object: Cell4) -> bool {
    if left.iter().all(|call| call.answer.is_none()) {
        return true;
    }
    (0..left.len()).any(|ix| {
        let call = left.swap_remove(ix);
        let is_next = left.iter().all(|other| other.returned >= call.invoked);
        let mut object = object;
        let answer = object.apply(&call.operation);
        let found = is_next && call.answer.is_none_or(|given| given == answer) && has_an_order(left, object);
        left.push(call);
        let last = left.len() - 1;
        left.swap(ix, last);
        found
    })
}

/// Whether the order keeps to the times of its calls and explains their answers.
fn is_an_order(order: &[(usize, usize)], calls: &[Timed]) -> bool {
    let order: Vec<&Timed> =
        order.iter().map(|place| calls.iter().find(|call| call.place == *place).unwrap()).collect();
    let mut object = Cell4::default();
    order.iter().enumerate().all(|(ix, call)| {
        let answer = object.apply(&call.operation);
        call.answer.is_none_or(|given| given == answer)
            && order[ix + 1..].iter().all(|later| later.returned >= call.invoked && later.place != call.place)
    })
}

/// stateright's tester has no abandoned calls, so the client continues under a new name.
fn stateright_finds_an_order(facts: &[CallFact<Ask, u8>]) -> bool {
    let mut tester = LinearizabilityTester::new(Cell4::default());
    let mut names = [0, 1, 2];
    let mut is_open = [false; 3];
    for fact in facts {
        match fact {
            Invoked(client, operation) => {
                let client = usize::from(*client);
                names[client] += if is_open[client] { 3 } else { 0 };
                is_open[client] = true;
                tester.on_invoke(names[client], *operation).unwrap();
            }
            Returned(client, answer) => {
                is_open[usize::from(*client)] = false;
                tester.on_return(names[usize::from(*client)], *answer).unwrap();
            }
        }
    }
    tester.is_consistent()
}

#[test]
fn verdicts_match_the_definition_and_stateright() {
    let config = Config { rng_seed: RngSeed::Fixed(first_seed() + 17), ..seeded(6_000) };
    let moves = prop::collection::vec((0_usize..3, 0_u8..16, 0_u8..4), 1..13);
    let good = Cell::new(0);
    let bad = Cell::new(0);
    let outcome = TestRunner::new(config).run(&moves, |moves| {
        let facts = facts(&moves);
        let judged = calls(&facts).linearization(Cell4::default());
        let expected = has_an_order(&mut timed(&facts), Cell4::default());
        prop_assert_eq!(judged.is_whole, expected, "{:?}", &facts);
        prop_assert!(is_an_order(&judged.order, &timed(&facts)), "{:?}: {:?}", &facts, judged.order);
        prop_assert_eq!(judged.is_whole, stateright_finds_an_order(&facts), "{:?}", &facts);
        let count = if expected { &good } else { &bad };
        count.set(count.get() + 1);
        Ok(())
    });
    outcome.unwrap();
    assert!(good.get() > 500 && bad.get() > 500, "both must be common: {good:?} {bad:?}");
}
