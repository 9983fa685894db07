//! Small models of everyday mistakes, each with the verdict that its author would expect.

use std::borrow::Cow;

use quorate::checker::*;
use quorate_core::foreign::Checkable;
use stateright::Expectation::{Always, Eventually, Sometimes};
use stateright::actor::{Actor, ActorModel, ActorModelState, Id, LossyNetwork, Network, Out, model_timeout};
use stateright::{Checker, HasDiscoveries, Model, Property};

use self::Event::{Chosen, Message, Restart, Start, Timer};
use self::Verdict::{Holds, Incomplete, Violated};
use super::failure;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Verdict {
    Holds,
    Violated,
    Incomplete,
}

/// What `assert_properties` makes of a check.
fn verdict<M: Checkable>(checker: QuorateChecker<M>) -> Verdict {
    let Err(panic) = std::panic::catch_unwind(std::panic::AssertUnwindSafe(move || checker.assert_properties())) else {
        return Holds;
    };
    let message = panic.downcast::<String>().unwrap();
    assert!(message.contains("Discovery for") || message.contains("the condition is"), "{message}");
    if message.contains("incomplete") { Incomplete } else { Violated }
}

/// A helper as tests have them, which hides the type of the model.
fn generic(model: impl Checkable) -> Verdict {
    verdict(model.quorate().spawn_bfs())
}

#[derive(Clone, Copy)]
enum Event {
    Start,
    Restart,
    Message(&'static str),
    Timer(&'static str),
    Chosen(u8),
}

/// An actor whose state is a number, and whose handlers are one function.
#[derive(Clone)]
struct Node(fn(Event, &mut u8, &mut Out<Node>));

impl Node {
    fn handle(&self, event: Event, state: &mut Cow<'_, u8>, out: &mut Out<Self>) {
        let mut next = **state;
        self.0(event, &mut next, out);
        if next != **state {
            *state.to_mut() = next;
        }
    }
}

impl Actor for Node {
    type Msg = &'static str;
    type State = u8;
    type Timer = &'static str;
    type Random = u8;
    type Storage = u8;

    fn on_start(&self, _: Id, saved: &Option<u8>, out: &mut Out<Self>) -> u8 {
        let mut state = saved.unwrap_or(0);
        self.0(if saved.is_some() { Restart } else { Start }, &mut state, out);
        state
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, u8>, _: Id, message: &'static str, out: &mut Out<Self>) {
        self.handle(Message(message), state, out);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, u8>, timer: &&'static str, out: &mut Out<Self>) {
        self.handle(Timer(timer), state, out);
    }

    fn on_random(&self, _: Id, state: &mut Cow<'_, u8>, option: &u8, out: &mut Out<Self>) {
        self.handle(Chosen(*option), state, out);
    }
}

type Nodes = ActorModel<Node>;

const DONE: u8 = 9;

fn is_done(_: &Nodes, state: &ActorModelState<Node>) -> bool {
    *state.actor_states[0] == DONE
}

/// On a network without duplicates. The first node must reach [`DONE`].
fn finishing(nodes: &[Node]) -> Nodes {
    let model = ActorModel::new((), ()).actors(nodes.to_vec());
    model.init_network(Network::new_unordered_nonduplicating([])).property(Eventually, "done", is_done)
}

fn duplicating(model: Nodes) -> Nodes {
    model.init_network(Network::new_unordered_duplicating([]))
}

fn lossy(model: Nodes) -> Nodes {
    model.lossy_network(LossyNetwork::Yes)
}

/// The verdicts for the actors, and through a generic function.
fn both(model: Nodes) -> [Verdict; 2] {
    [verdict(model.clone().quorate().spawn_bfs()), generic(model)]
}

fn strongly(model: Nodes) -> Verdict {
    verdict(model.quorate().fairness(FairnessLevel::Strong).spawn_bfs())
}

fn send(out: &mut Out<Node>, to: usize, message: &'static str) {
    out.send(to.into(), message);
}

fn set(out: &mut Out<Node>, timer: &'static str) {
    out.set_timer(timer, model_timeout());
}

/// Its lease expires unless it is renewed.
const LEASE: Node = Node(|event, state, out| match event {
    Start => set(out, "expiry"),
    Message(_) if *state != DONE => {
        set(out, "expiry");
        send(out, 1, "renewed");
    }
    Timer(_) => *state = DONE,
    _ => {}
});

/// Asks once, and is done when it has the answer.
const CLIENT: Node = Node(|event, state, out| match event {
    Start => send(out, 1, "ask"),
    Message(_) => *state = DONE,
    _ => {}
});

const ECHO: Node = Node(|event, _, out| {
    if let Message(_) = event {
        send(out, 0, "answer");
    }
});

const HEARTBEAT: Node = Node(|event, state, out| {
    *state ^= u8::from(matches!(event, Timer(_)));
    set(out, "beat");
});

#[test]
fn a_lease_that_is_renewed_forever_need_not_expire() {
    let leaked = || finishing(&[LEASE, Node(|_, _, out| send(out, 0, "renew"))]);
    assert_eq!(both(leaked()), [Violated, Incomplete]);
    assert_eq!(strongly(leaked()), Holds);
    let hidden = SpawnModel::spawn_bfs(leaked().quorate());
    assert!(failure(|| hidden.assert_properties()).contains("`ActorModel<A, C, H>`"));
}

#[test]
fn a_lease_that_is_renewed_once_expires_unless_duplicates_renew_it() {
    let once = Node(|event, _, out| {
        if let Start = event {
            send(out, 0, "renew");
        }
    });
    assert_eq!(both(finishing(&[LEASE, once.clone()])), [Holds; 2]);
    assert_eq!(both(duplicating(finishing(&[LEASE, once]))), [Violated, Incomplete]);
}

#[test]
fn a_poll_that_sets_its_deadline_again_never_gives_up() {
    let poller = Node(|event, state, out| match event {
        Timer("deadline") => *state = DONE,
        _ => ["poll", "deadline"].into_iter().for_each(|timer| set(out, timer)),
    });
    assert_eq!(both(finishing(&[poller])), [Violated, Incomplete]);
}

#[test]
fn a_deadline_fires_beside_a_heartbeat() {
    assert_eq!(both(finishing(&[LEASE, HEARTBEAT])), [Holds; 2]);
}

#[test]
fn an_answer_arrives_beside_a_heartbeat() {
    assert_eq!(both(finishing(&[CLIENT, ECHO, HEARTBEAT])), [Holds; 2]);
    assert_eq!(both(duplicating(finishing(&[CLIENT, ECHO]))), [Holds; 2]);
}

#[test]
fn a_request_without_a_retry_can_be_lost() {
    assert_eq!(both(lossy(finishing(&[CLIENT, ECHO]))), [Violated; 2]);
}

#[test]
fn a_retry_needs_a_network_that_does_not_lose_everything() {
    let retrying = Node(|event, state, out| match event {
        Message(_) => *state = DONE,
        _ => {
            send(out, 1, "ask");
            set(out, "retry");
        }
    });
    let model = || duplicating(lossy(finishing(&[retrying.clone(), ECHO])));
    assert_eq!(both(model()), [Violated; 2]);
    assert_eq!(strongly(model()), Holds);
}

#[test]
fn no_run_has_to_crash_to_make_progress() {
    let recovering = Node(|event, state, out| match event {
        Start => out.save(0),
        _ => *state = DONE,
    });
    assert_eq!(both(finishing(&[recovering]).max_crashes(1)), [Violated; 2]);
}

#[test]
fn no_run_has_to_lose_a_message_to_empty_the_network() {
    let mut model = lossy(finishing(&[CLIENT, Node(|_, _, _| {})]));
    model.properties[0].condition = |_, state| state.network.len() == 0;
    assert_eq!(both(model), [Violated; 2]);
}

#[test]
fn a_timer_that_a_restart_does_not_set_is_gone() {
    let forgetful = Node(|event, state, out| match event {
        Start => {
            out.save(0);
            set(out, "work");
        }
        Timer(_) => *state = DONE,
        _ => {}
    });
    assert_eq!(both(finishing(&[forgetful]).max_crashes(1)), [Violated; 2]);
}

#[test]
fn a_choice_can_take_the_same_option_forever() {
    let worker = Node(|event, state, out| match event {
        Chosen(1) => *state = DONE,
        _ => {
            *state ^= 1;
            out.choose_random("succeeds", vec![0, 1]);
        }
    });
    assert_eq!(both(finishing(std::slice::from_ref(&worker))), [Violated; 2]);
    assert_eq!(strongly(finishing(&[worker])), Holds);
}

#[test]
fn a_choice_that_stays_open_is_made() {
    let chooser = Node(|event, state, out| match event {
        Chosen(_) => *state = DONE,
        _ => out.choose_random("value", vec![0, 1]),
    });
    assert_eq!(both(finishing(&[chooser, HEARTBEAT])), [Holds; 2]);
}

#[test]
fn it_matters_which_actor_has_a_timer() {
    let arms = Node(|event, state, out| match event {
        Message(_) => set(out, "timer"),
        Timer(_) => *state = DONE,
        _ => {}
    });
    let sender = Node(|event, _, out| match event {
        Chosen(to) => send(out, to.into(), "arm"),
        _ => out.choose_random("to", vec![1, 0]),
    });
    let mut model = finishing(&[arms.clone(), arms, sender]);
    model.properties = vec![Property::always("never", |model, state| !is_done(model, state))];
    assert_eq!(both(model), [Violated; 2]);
}

#[test]
fn a_duplicate_is_counted_twice_and_an_order_is_kept() {
    let counter = Node(|event, state, _| match event {
        Message("add") => *state = (*state + 1).min(2),
        Message(_) if *state == 0 => *state = 2,
        _ => {}
    });
    let sender = Node(|_, _, out| ["add", "check"].into_iter().for_each(|message| send(out, 0, message)));
    let model = ActorModel::new((), ()).actors([counter, sender]);
    let model = model.property(Always, "at most one", |_, state| *state.actor_states[0] < 2);
    assert_eq!(both(model.clone()), [Violated; 2]);
    assert_eq!(both(model.init_network(Network::new_ordered([]))), [Holds; 2]);
}

#[test]
fn a_boundary_that_cuts_the_retries_proves_no_liveness() {
    let counting = Node(|event, state, out| {
        *state += u8::from(matches!(event, Timer(_)));
        set(out, "retry");
    });
    let model = finishing(&[counting]).within_boundary(|_, state| *state.actor_states[0] < 3);
    assert_eq!(both(model), [Incomplete; 2]);
}

/// A plain model, as a list of steps between numbers.
struct Steps {
    starts: &'static [u8],
    steps: &'static [(u8, &'static str, u8)],
    properties: Vec<Property<Self>>,
}

impl Model for Steps {
    type State = u8;
    type Action = &'static str;

    fn init_states(&self) -> Vec<u8> {
        self.starts.to_vec()
    }

    fn actions(&self, state: &u8, actions: &mut Vec<&'static str>) {
        actions.extend(self.steps.iter().filter(|(from, ..)| from == state).map(|(_, action, _)| action));
    }

    fn next_state(&self, state: &u8, action: &'static str) -> Option<u8> {
        self.steps.iter().find(|(from, name, _)| from == state && *name == action).map(|(.., to)| *to)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }
}

fn reaching_done(steps: &'static [(u8, &'static str, u8)]) -> Steps {
    Steps { starts: &[0], steps, properties: vec![Property::eventually("done", |_, state| *state == DONE)] }
}

#[test]
fn a_second_path_to_the_same_end_skips_the_goal() {
    let steps = &[(0, "pay", DONE), (DONE, "ship", 2), (0, "skip", 1), (1, "wait", 3), (3, "ship", 2)];
    assert_eq!(generic(reaching_done(steps)), Violated);
}

#[test]
fn each_initial_state_must_reach_the_goal() {
    assert_eq!(generic(Steps { starts: &[DONE, 0, 1], ..reaching_done(&[(0, "go", DONE)]) }), Violated);
}

#[test]
fn a_waiter_for_a_busy_lock_needs_strong_fairness() {
    let steps = &[(0, "other locks", 1), (1, "other unlocks", 0), (0, "lock", DONE)];
    let under = |level| verdict(reaching_done(steps).quorate().fairness(level).spawn_bfs());
    assert_eq!([FairnessLevel::Weak, FairnessLevel::Strong].map(under), [Violated, Holds]);
}

#[test]
fn a_state_that_only_repeats_itself_is_stuck() {
    assert_eq!(generic(reaching_done(&[(0, "begin", 1), (1, "retry", 1), (0, "finish", DONE)])), Violated);
}

#[test]
fn a_search_that_ends_at_its_examples_proves_no_invariant() {
    let property = |expectation, name, condition| Property::<Steps> { expectation, name, condition };
    let properties = vec![property(Sometimes, "begins", |_, it| *it == 1), property(Always, "safe", |_, it| *it < 5)];
    let steps = &[(0, "a", 1), (1, "b", 2), (2, "c", 3), (3, "d", 4), (4, "e", 5)];
    let builder = || Steps { starts: &[0], steps, properties: properties.clone() }.quorate();
    assert_eq!(verdict(builder().finish_when(HasDiscoveries::Any).spawn_dfs()), Incomplete);
    assert_eq!(verdict(builder().target_max_depth(5).spawn_dfs()), Incomplete);
    assert_eq!(verdict(builder().spawn_dfs()), Violated);
}
