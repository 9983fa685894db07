//! A flawed two-phase commit over ZooKeeper: one node of a participant is request, vote and outcome at once.
//!
//! ```text
//! quorate check two-phase-vote-as-outcome --property commit-validity
//! ```
//!
//! The shortest counterexample has 10 steps. participant0 writes Yes to its node, finds that the node exists, and
//! commits. participant1 has not voted.
//!
//! # What is wrong
//!
//! A common mistake: request, vote and outcome share one node, so a participant takes its own Yes for the order to
//! commit.
//!
//! Taken literally, nothing can be committed. No client writes a request. A participant that finds no request deletes a
//! node that does not exist, and `delete` raises an exception. One that found a request would create a node that
//! exists, and `create` would raise one. The last element of the result of `get` is not a vote.
//!
//! With the repairs R1 to R4, requests, votes and outcomes are written, and the node still has three meanings:
//!
//! - `commit` runs as soon as the node exists, so a participant's own Yes, or the mere request, commits it, whatever
//!   the others vote. In [`two_phase`](crate::commit::two_phase) the outcome is a message of its own, sent when the
//!   coordinator has counted Yes from all (its rule `count`).
//! - `abort` runs if the node exists, too, although an abort is the deletion of the node: a participant that has voted
//!   Yes and is aborted finds nothing, and waits indefinitely.
//! - A coordinator that looks too early takes a request for a No.
//!
//! With `outcome_is_read` the two methods distinguish the outcomes, and no participant commits what another aborts,
//! until the coordinator's session ends. Its nodes, the outcome among them, disappear with the session, so a
//! participant that looks later takes a commit for an abort. An outcome has to be in a log that persists (in
//! [`two_phase`](crate::commit::two_phase), `take_up`).
//!
//! # The flawed scheme
//!
//! The node of a participant p is /transaction/p.
//!
//! ```text
//! TransactionCoordinator.prepare():
//!     get the node of every participant
//!     if the last element of every result is 'yes': create the ephemeral node of every participant, empty
//!     otherwise: delete the node of every participant
//!
//! TransactionParticipant.prepare():
//!     get its own node
//!     if it exists and the last element of the result is 'yes':
//!         do the work, and create its own node, ephemeral, with 'yes'
//!     otherwise: delete its own node
//!
//! TransactionParticipant.commit(): get its own node; if it exists, commit
//! TransactionParticipant.abort():  get its own node; if it exists, abort
//! ```
//!
//! # What is modelled, and what the scheme leaves open
//!
//! Each command and each reply, on one tree of nodes. `get` of a node that does not exist returns None, as the scheme
//! expects. With `get_raises` it raises an exception, as in every real client, and the first `get` ends the run. The
//! scheme calls only the coordinator's `prepare`. The callers of the participants' methods are open: here each
//! participant calls `prepare`, and once that has returned, `commit` and `abort`, repeatedly in any order, until one of
//! the two has done its work. Four numbered repairs only make the scheme run:
//!
//! - R1: the coordinator creates each participant's node, with the request in it, before it reads;
//! - R2: votes are compared with the content of the node;
//! - R3: a participant that finds the request votes freely, Yes by `set`, No by `delete`; one that finds none looks
//!   again;
//! - R4: the coordinator commits by `set`, and `delete` of a node that is gone raises no exception.
//!
//! | file | what |
//! |---|---|
//! | `coordinator`, `participant` | the two roles |
//! | `properties` | the properties |

mod coordinator;
mod participant;
mod properties;

use std::borrow::Cow;

pub use coordinator::{Coordinator, CoordinatorState, Line};
pub use participant::{Method, Participant, ParticipantState};
use quorate::model::{Environment, Hints};
use quorate::{Actor, Id, Out};
use serde::Serialize;

use crate::stores::zookeeper::{
    Call, Command, Ensemble, FromEnsemble, Path, Reply, Request, SessionTimeout, Tree, Wire, Znode,
};

quorate::protocol! {
    /// Flawed two-phase commit: a vote is read as the outcome.
    pub protocol TwoPhaseVoteAsOutcome;
    source "a common mistake; the correct protocol: Gray, Notes on Data Base Operating Systems (1978), \
            https://doi.org/10.1007/3-540-08755-9_9";
    modelled "Every command of both roles and every reply, exceptions, sessions that end; literal, or with R1 \
              (requests are written), R2 (votes are read), R3 (participants vote), R4 (outcomes are written).";
    left_out "Crashes and lost messages, for which there is no rule; ZooKeeper sees a crash as an expired session.";

    /// How many participants there are, which repairs are made, and what ZooKeeper does.
    params Sizes {
        /// Number of participants.
        participants = 2 in 1..=4,
        /// Repair R1: the coordinator writes the requests.
        r1_request = true,
        /// Repair R2: votes are compared with what the node holds.
        r2_data = true,
        /// Repair R3: a participant votes freely on the request.
        r3_vote = true,
        /// Repair R4: the outcome may be written over the vote, or where no node is left.
        r4_outcome = true,
        /// A fix, not only a repair: `commit` runs on the outcome only, `abort` if the node is gone.
        outcome_is_read = false,
        /// Whether `get` raises where there is no node, as in every real client.
        get_raises = false,
        /// Whether sessions may end.
        sessions_end = false,
    }

    role coordinator: ZookeeperActor = ZookeeperActor::Coordinator(Coordinator {
        participants: participant.to_vec(),
        ensemble,
        sizes: params.clone(),
    });
    role participant: [ZookeeperActor; params.participants] =
        ZookeeperActor::Participant(Participant { ensemble, sizes: params.clone() });
    role ensemble: ZookeeperActor =
        ZookeeperActor::Ensemble(Ensemble { ends_sessions: params.sessions_end, timeout: 0 });
    properties properties::properties();

    labels {
        message {
            message => "{message}",
        }
        timer {
            timeout => "{timeout}",
        }
        choice {
            Pick::Call(method) => "calls {method:?}",
            Pick::Execute(true) => "its transaction succeeds",
            Pick::Execute(false) => "its transaction fails",
        }
        note {
            (State::Ensemble(before), State::Ensemble(after)) => Some(after.changes_since(before)),
        }
    }

    impl {

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().violated_by_default("one node of a participant is request, vote and outcome at once", None)
        }
    }
}

/// What a node of the tree holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Content {
    /// `{'participant': ..., 'status': 'preparing'}`: written by R1 only.
    Preparing,
    /// `b'yes'`, by the participant.
    Yes,
    /// `b''`, by the coordinator that commits.
    Empty,
}

/// A message.
pub type Msg = Wire<Content>;

/// The result of a command: what `get` found, or `None` for any other command that succeeded.
type Found = Option<Znode<Content>>;

/// `'/transaction/%s' % participant`; the coordinator is node 0.
fn path(participant: Id) -> Path {
    const PATHS: [&str; 4] = ["/transaction/0", "/transaction/1", "/transaction/2", "/transaction/3"];
    Path::Plain(PATHS[usize::from(participant) - 1])
}

/// Sends a command.
fn ask(me: Id, ensemble: Id, command: Command<Content>, out: &mut Out<ZookeeperActor>) {
    out.send(ensemble, Msg::Request(Request { call: Call::plain(me), command }));
}

/// The result of a reply in Python: a value, or an exception.
fn outcome_of(reply: &Reply<Content>, get_raises: bool) -> Result<Found, &'static str> {
    match reply {
        Reply::Data(node) => Ok(Some(*node)),
        Reply::NoNode if !get_raises => Ok(None),
        Reply::NoNode => Err("NoNodeError"),
        Reply::NodeExists => Err("NodeExistsError"),
        Reply::BadVersion => Err("BadVersionError"),
        Reply::SessionExpired => Err("SessionExpiredError"),
        Reply::Created { .. } | Reply::Ok | Reply::Exists { .. } | Reply::Children(_) | Reply::Pong => Ok(None),
    }
}

/// A non-deterministic choice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Pick {
    /// Which method of a participant is called next.
    Call(Method),
    /// The result of its local transaction (R3).
    Execute(bool),
}

/// A member of the cluster.
#[derive(Clone, Debug)]
pub enum ZookeeperActor {
    /// `TransactionCoordinator`, whose `prepare` is called.
    Coordinator(Coordinator),
    /// `TransactionParticipant`.
    Participant(Participant),
    /// ZooKeeper.
    Ensemble(Ensemble),
}

/// The state of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub enum State {
    /// The state of the coordinator.
    Coordinator(CoordinatorState),
    /// The state of a participant.
    Participant(ParticipantState),
    /// Of ZooKeeper.
    Ensemble(Tree<Content>),
}

impl Actor for ZookeeperActor {
    type Msg = Msg;
    type Timer = SessionTimeout;
    type State = State;
    type Storage = ();
    type Random = Pick;

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        match self {
            Self::Coordinator(me) => State::Coordinator(me.start(id, out)),
            Self::Participant(_) => State::Participant(ParticipantState::start(out)),
            Self::Ensemble(_) => State::Ensemble(Tree::default()),
        }
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, State>, _: Id, msg: Msg, out: &mut Out<Self>) {
        match (self, msg) {
            (Self::Ensemble(ensemble), Msg::Request(request)) => {
                if let State::Ensemble(tree) = state.to_mut() {
                    *tree = ensemble.on_request(tree, request, out);
                }
            }
            (_, Msg::FromEnsemble(FromEnsemble::Reply { reply, .. })) => match (self, state.to_mut()) {
                (Self::Coordinator(me), State::Coordinator(state)) => me.on_reply(id, state, &reply, out),
                (Self::Participant(me), State::Participant(state)) => me.on_reply(id, state, &reply, out),
                _ => {}
            },
            // A client learns of an expired session at its next command.
            (_, Msg::FromEnsemble(_) | Msg::Request(_)) => {}
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, State>, timeout: &SessionTimeout, out: &mut Out<Self>) {
        if let (Self::Ensemble(ensemble), State::Ensemble(tree)) = (self, state.to_mut()) {
            *tree = ensemble.on_session_timeout(tree, *timeout, out);
        }
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, State>, pick: &Pick, out: &mut Out<Self>) {
        if let (Self::Participant(me), State::Participant(state)) = (self, state.to_mut()) {
            match pick {
                Pick::Call(method) => me.call(id, state, *method, out),
                Pick::Execute(well) => me.execute(id, state, *well, out),
            }
        }
    }
}
