//! Crashes within a step, and crashes that lose several saves: what they find, and that reductions and checkpoints work
//! with them.

use std::borrow::Cow;
use std::collections::BTreeSet;

use quorate::{Actor, Envelope, Id, Out, rename};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Decisions, Ended, Silent};
use quorate_core::model::{
    Budget, Crashes, Environment, Losses, Node, Property, Protocol, Reductions, Roster, Symmetry, WithinSteps,
};
use quorate_core::system::{Action, Evidence, Explain, TransitionSystem};
use quorate_test_support::search::explore;
use serde::Serialize;

use super::agreement::everything;

/// Two candidates ask each voter for its vote, and each voter has one.
#[derive(Clone)]
enum Member {
    Candidate {
        voters: Vec<Id>,
    },
    /// It saves its vote before it sends it, or afterwards.
    Voter {
        saves_first: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
enum Word {
    Ask,
    Vote,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum State {
    Candidate(BTreeSet<Id>),
    Voter(Option<Id>),
}

rename! {
    no ids in Word
    enum State { Candidate(votes), Voter(vote) }
}

impl Actor for Member {
    type Msg = Word;
    type State = State;
    type Timer = ();
    type Storage = Id;
    type Random = ();

    fn on_start(&self, _: Id, vote: &Option<Id>, out: &mut Out<Self>) -> State {
        match self {
            Self::Candidate { voters } => {
                out.broadcast(voters, &Word::Ask);
                State::Candidate(BTreeSet::new())
            }
            Self::Voter { .. } => State::Voter(*vote),
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, _: Word, out: &mut Out<Self>) {
        match (self, &**state) {
            (Self::Candidate { .. }, State::Candidate(votes)) if !votes.contains(&src) => {
                let votes = votes.iter().copied().chain([src]).collect();
                *state.to_mut() = State::Candidate(votes);
            }
            (Self::Voter { saves_first }, State::Voter(None)) => {
                *state.to_mut() = State::Voter(Some(src));
                if *saves_first {
                    out.save(src);
                }
                out.send(src, Word::Vote);
                if !saves_first {
                    out.save(src);
                }
            }
            _ => {}
        }
    }
}

#[derive(Clone)]
struct Election {
    saves_first: bool,
}

impl Protocol for Election {
    crate::plain_protocol!("election");
    const REDUCTIONS: Reductions = Reductions { symmetry: true, stale_messages: true };
    type Actor = Member;
    type History = ();

    fn roster(&self) -> Roster<Member> {
        let voters = Id::vec_from(2..4);
        Roster::new()
            .role("candidate", vec![Member::Candidate { voters }; 2])
            .role("voter", vec![Member::Voter { saves_first: self.saves_first }; 2])
    }

    fn history(&self) {}

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["voter"]))
    }

    /// A voter with a vote on disk never votes again.
    fn is_stale(&self, node: &Node<'_, Member>, _: &Envelope<Word>) -> bool {
        matches!(node.state, None | Some(State::Voter(_))) && node.storage.is_some()
    }

    fn properties() -> Vec<Property<Self>> {
        let votes = |_: &Self, node: &Node<'_, Member>| match node.state {
            Some(State::Candidate(votes)) => votes.clone(),
            _ => BTreeSet::new(),
        };
        vec![Property::always("one-vote", "no voter votes for both candidates").by_nodes(votes, |_, votes| {
            (!votes[0].is_disjoint(&votes[1])).then(|| Evidence::new("it has voted twice"))
        })]
    }
}

fn environment(within_steps: WithinSteps, lost_saves: u32) -> Environment {
    let crashes =
        Crashes { total: Budget::AtMost(1), of_roles: vec!["voter".to_owned()], within_steps, ..Crashes::default() };
    let lost_saves = Losses { total: Budget::AtMost(lost_saves), of_roles: Vec::new() };
    Environment { crashes, lost_saves, ..Environment::default() }
}

fn search(saves_first: bool, environment: &Environment, reductions: Reductions) -> (AnyCluster, Decisions) {
    let cluster = AnyCluster::reduced(Election { saves_first }, environment, reductions).unwrap();
    let found = explore(&cluster, &everything(1), &Silent);
    assert_eq!((&found.first().ended, &found.first().unsound), (&Ended::Complete, &None));
    (cluster, found)
}

fn states(found: &Decisions) -> u64 {
    found.statistics().distinct
}

/// The mistake shows only if the voter crashes between the message and the save. For nodes that save first such crashes
/// are free.
#[test]
fn a_vote_that_is_sent_before_it_is_saved_is_given_twice() {
    let [never, saves, messages] = [WithinSteps::Never, WithinSteps::Saves, WithinSteps::Messages]
        .map(|within_steps| environment(within_steps, 0));
    let is_found =
        |saves_first, environment| search(saves_first, environment, Reductions::NONE).1.findings()[0].is_some();
    assert_eq!([&never, &saves, &messages].map(|environment| is_found(false, environment)), [false, true, true]);
    assert_eq!([&never, &saves, &messages].map(|environment| is_found(true, environment)), [false; 3]);
    let [without, with] = [&never, &saves].map(|environment| states(&search(true, environment, Reductions::NONE).1));
    assert_eq!(without, with);
}

#[test]
fn a_crash_within_a_step_says_how_far_the_step_had_come() {
    let (cluster, found) = search(false, &environment(WithinSteps::Saves, 0), Reductions::NONE);
    let path = found.findings()[0].as_ref().unwrap().path.as_ref().unwrap();
    let actions = path.states.iter().zip(&path.steps).map(|(state, step)| cluster.action(state, *step));
    let described: Vec<String> = actions
        .filter(|action| matches!(action, Action::CrashWithin { .. }))
        .map(|action| action.to_string())
        .collect();
    assert_eq!(described, ["crash voter0 during deliver candidate0 -> voter0: Ask (sent Vote to candidate0)"]);
}

#[test]
fn reductions_find_the_same_with_fewer_states() {
    for within_steps in [WithinSteps::Saves, WithinSteps::Messages] {
        for saves_first in [false, true] {
            let environment = environment(within_steps, 0);
            let (_, whole) = search(saves_first, &environment, Reductions::NONE);
            for reductions in [Reductions::SYMMETRY, Reductions { symmetry: true, stale_messages: true }] {
                let (_, reduced) = search(saves_first, &environment, reductions);
                let depths = [&whole, &reduced].map(|found| found.findings()[0].as_ref().map(|finding| finding.depth));
                assert_eq!(depths[0], depths[1]);
                assert!(states(&reduced) < states(&whole));
            }
        }
    }
}

#[test]
fn a_search_with_such_crashes_can_be_continued() {
    for environment in [environment(WithinSteps::Messages, 1), environment(WithinSteps::Saves, 2)] {
        let (cluster, found) = search(false, &environment, Reductions::NONE);
        let saved = cluster.internals().tables.save_tables().unwrap();
        let later = AnyCluster::of(Election { saves_first: false }, &environment).unwrap();
        later.internals().tables.restore_tables(&saved).unwrap();
        assert_eq!(explore(&later, &everything(2), &Silent).findings(), found.findings());
    }
}
