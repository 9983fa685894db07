//! Scripted runs of Raft. Most show that a starting situation is reachable, so that a violation from it counts.

use std::borrow::Cow;

use quorate::model::{Deviations, Params as _, Protocol};
use quorate::{Actor, Id, Out};
use quorate_models::consensus::raft::{
    Deviation, Member, Members, Membership, Msg, Params, Raft, Server, Start, State, Status, Timer,
};
use stateright::actor::Command;

fn defaults() -> Params {
    let values: Vec<_> = Params::schema().iter().map(|parameter| parameter.domain.default_value()).collect();
    Params::from_values(&values)
}

/// A server with its timers and the messages that it has sent.
struct Node {
    state: Server,
    timers: Vec<Timer>,
    sent: Vec<(Id, Msg)>,
}

impl Node {
    fn apply(&mut self, State::Server(state): State, out: Out<Member>) {
        self.state = state;
        for command in out {
            match command {
                Command::Send(to, msg) => self.sent.push((to, msg)),
                Command::SetTimer(timer, _) => self.timers.push(timer),
                Command::CancelTimer(timer) => self.timers.retain(|set| *set != timer),
                _ => {}
            }
        }
    }
}

/// A cluster that takes the steps of a script.
struct Run {
    params: Params,
    raft: Raft,
    nodes: Vec<Node>,
}

impl Run {
    fn new(mut params: Params) -> Self {
        (params.terms, params.membership) = (8, Membership::Single);
        let raft = Raft::new(params.clone(), Deviations::none()).unwrap();
        let start = |id| {
            let mut node = Node { state: Server::default(), timers: Vec::new(), sent: Vec::new() };
            let mut out = Out::new();
            node.apply(Member::new(&raft).on_start(id, &None, &mut out), out);
            node
        };
        Self { nodes: (0..params.servers).map(Id::from).map(start).collect(), params, raft }
    }

    fn fire(&mut self, server: usize, timer: Timer) -> &mut Self {
        let (id, node, mut out) = (Id::from(server), &mut self.nodes[server], Out::new());
        assert!(node.timers.contains(&timer), "server {server} has not set {timer:?}");
        let mut state = Cow::Owned(State::Server(node.state.clone()));
        Member::new(&self.raft).on_timeout(id, &mut state, &timer, &mut out);
        node.apply(state.into_owned(), out);
        self
    }

    /// Delivers the latest message between two servers.
    fn deliver(&mut self, from: usize, to: usize) -> &mut Self {
        let (id, mut out) = (Id::from(to), Out::new());
        let (_, msg) = self.nodes[from].sent.iter().rfind(|(receiver, _)| *receiver == id).unwrap().clone();
        let mut state = Cow::Owned(State::Server(self.nodes[to].state.clone()));
        Member::new(&self.raft).on_msg(id, &mut state, Id::from(from), msg, &mut out);
        self.nodes[to].apply(state.into_owned(), out);
        self
    }

    /// Delivers the latest request of `server` to each of `peers`, and then their answers.
    fn exchange(&mut self, server: usize, peers: &[usize]) -> &mut Self {
        let asked = peers.iter().fold(self, |run, peer| run.deliver(server, *peer));
        peers.iter().fold(asked, |run, peer| run.deliver(*peer, server))
    }

    fn elect(&mut self, server: usize, voters: &[usize]) -> &mut Self {
        self.fire(server, Timer::Election).exchange(server, voters)
    }

    fn restart(&mut self, server: usize) -> &mut Self {
        let (id, node, mut out) = (Id::from(server), &mut self.nodes[server], Out::new());
        node.apply(Member::new(&self.raft).on_start(id, &Some(node.state.durable.clone()), &mut out), out);
        self
    }

    /// Asserts that the servers are in the states of `start`, and have sent the messages that are in flight there.
    fn assert_at(&mut self, start: Start) {
        let expected = Self::new(Params { start, ..self.params.clone() });
        for (ix, (node, expected)) in self.nodes.iter().zip(&expected.nodes).enumerate() {
            let [actual, wanted] = [node, expected].map(|node| {
                let mut state = node.state.clone();
                // A leader never reads its own next index.
                if let Status::Leader { next, .. } = &mut state.role {
                    next[ix] = 0;
                }
                state
            });
            assert_eq!(actual, wanted, "{start:?}, server {ix}");
            assert!(expected.sent.iter().all(|msg| node.sent.contains(msg)), "{start:?}: {:?}", expected.sent);
        }
    }
}

/// The run to `figure-8`, in which the first leader takes `requests` entries.
fn figure_8(requests: usize) -> Run {
    let mut run = Run::new(Params { requests, ..defaults() });
    run.fire(0, Timer::Election).deliver(0, 1).exchange(0, &[2]);
    for _ in 0..requests {
        run.fire(0, Timer::Request);
    }
    run.fire(1, Timer::Election).deliver(1, 0).exchange(1, &[2]).assert_at(Start::Deposed);
    run.fire(1, Timer::Request).restart(1).assert_at(Start::Figure8);
    run
}

#[test]
fn leader_and_committed_are_reachable() {
    let mut run = Run::new(defaults());
    run.elect(0, &[1, 2]).assert_at(Start::Leader);
    run.fire(0, Timer::Request).exchange(0, &[1, 2]).assert_at(Start::Committed);
}

#[test]
fn diverged_is_reachable() {
    figure_8(1).elect(0, &[2]).fire(0, Timer::Request).restart(0).assert_at(Start::Diverged);
}

#[test]
fn contested_is_reachable() {
    Run::new(defaults()).fire(2, Timer::Election).elect(0, &[1]).assert_at(Start::Contested);
}

#[test]
fn removed_is_reachable() {
    let mut run = Run::new(defaults());
    run.elect(0, &[1, 2]).fire(0, Timer::Request).exchange(0, &[1]);
    run.fire(0, Timer::Change(Members::first(2))).exchange(0, &[1]).restart(1).assert_at(Start::Removed);
}

#[test]
fn begun_is_reachable() {
    let mut run = Run::new(Params { servers: 4, ..defaults() });
    run.elect(0, &[1, 2, 3]).fire(0, Timer::Request).exchange(0, &[1, 2, 3]).fire(0, Timer::Change(Members::first(3)));
    run.fire(1, Timer::Election).deliver(1, 0).exchange(1, &[2, 3]).assert_at(Start::Begun);
}

#[test]
fn promoted_is_reachable() {
    let mut run = Run::new(Params { members: 2, learners: true, ..defaults() });
    run.elect(0, &[1]).fire(0, Timer::Request).exchange(0, &[1, 2]);
    run.fire(0, Timer::Change(Members::first(3))).exchange(0, &[1]).restart(0).assert_at(Start::Promoted);
}

#[test]
fn a_learner_is_added_only_after_it_has_caught_up() {
    let mut run = Run::new(Params { members: 2, learners: true, start: Start::Committed, ..defaults() });
    let may_add = |run: &Run| run.nodes[0].timers.contains(&Timer::Change(Members::first(3)));
    assert!(!may_add(&run));
    assert!(may_add(run.exchange(0, &[2])));
}

#[test]
fn a_leader_takes_no_entry_during_a_transfer() {
    let mut run = Run::new(Params { transfer: true, start: Start::Leader, ..defaults() });
    let takes_entry = |run: &Run| run.nodes[0].timers.contains(&Timer::Request);
    assert!(!takes_entry(run.fire(0, Timer::Transfer(Id::from(1)))));
    assert!(takes_entry(run.fire(0, Timer::AbortTransfer)));
}

#[test]
fn a_single_server_commits_under_the_minority_deviation() {
    let mut run = Run::new(Params { servers: 1, ..defaults() });
    run.raft = Raft::new(run.params.clone(), Deviations::none().with(Deviation::Minority)).unwrap();
    assert_eq!(run.elect(0, &[]).fire(0, Timer::Request).nodes[0].state.commit, 1);
}

#[test]
fn contradictory_parameters_are_refused() {
    let error = |params| Raft::new(params, Deviations::none()).unwrap_err();
    assert!(error(Params { leases: 1, ..defaults() }).contains("`sticky=true`"));
    assert!(error(Params { start: Start::Promoted, ..defaults() }).contains("`members=2`"));
    assert!(error(Params { clients: true, fast_heartbeats: true, ..defaults() }).contains("`fast_heartbeats`"));
}

/// The step also changes the term, the role and the vote.
#[test]
fn the_erased_entries_are_the_effect_and_the_cause_of_a_rollback() {
    let command = "check raft --deviation leader-rollback -p start=removed -p terms=3 -p requests=0 --output json";
    let folder = crate::binary::Empty::new("rollback");
    let (_, report, text) = folder.run(&command.split(' ').collect::<Vec<_>>());
    assert!(text.contains("erases entries 1-2") && text.contains("server1 removes `2 entries from log`"), "{text}");
    let (_, trace) = quorate::__private::testing::traces_in(&report).unwrap().unwrap().remove(0);
    let trace = quorate_core::trace::Trace::parse(&trace, "report").unwrap();
    assert_eq!(quorate_core::trace::Labels::of(&trace, &[]).note(5), "removes 2 entries from log");
}

#[test]
fn undisturbed_is_tested_only_with_pre_votes_and_a_leader_at_the_start() {
    let verdict = |params: &[&str]| {
        let mut args = vec!["check", "raft", "--property", "undisturbed", "-p", "candidates=2", "-p", "requests=0"];
        args.extend(params.iter().flat_map(|param| ["-p", param]));
        let (code, out, _) = crate::binary::Empty::new("undisturbed").run(&args);
        (code, out.contains("undisturbed needs -p"))
    };
    assert_eq!(verdict(&["pre_vote=true", "start=leader"]), (Some(0), false));
    assert_eq!(verdict(&["pre_vote=true", "terms=1"]), (Some(3), true));
    assert_eq!(verdict(&["start=leader"]), (Some(3), true));
}
