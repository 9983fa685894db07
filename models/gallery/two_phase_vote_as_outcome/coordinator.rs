//! `TransactionCoordinator`.

use quorate::{Id, Out};
use serde::Serialize;

use super::{Content, Found, Sizes, ZookeeperActor, ask, outcome_of, path};
use crate::commit::decision::Outcome;
use crate::stores::zookeeper::{Command, NewPath, Path, Reply};

/// `TransactionCoordinator`.
#[derive(Clone, Debug)]
pub struct Coordinator {
    pub(super) participants: Vec<Id>,
    pub(super) ensemble: Id,
    pub(super) sizes: Sizes,
}

/// The progress of `prepare`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct CoordinatorState {
    /// The outcome: whether all votes were Yes.
    pub outcome: Option<Outcome>,
    /// The line on which it waits for a reply.
    pub line: Line,
}

/// A step of `prepare`; `at` is the index of the participant whose node it concerns.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Line {
    /// R1: `zc.create` of the request.
    Requesting {
        /// The index of the participant.
        at: usize,
    },
    /// Gets the node of a participant.
    Reading {
        /// The index of the participant.
        at: usize,
        /// `prepare_responses` so far, each with the version of its node.
        responses: Vec<Option<(Content, u32)>>,
    },
    /// Creates the node of a participant, to commit.
    Committing {
        /// The index of the participant.
        at: usize,
        /// The versions of the votes, for R4.
        versions: Vec<u32>,
    },
    /// Deletes the node of a participant, to abort.
    Aborting {
        /// The index of the participant.
        at: usize,
    },
    /// `prepare` has returned.
    Returned,
    /// It has raised an exception.
    Raised(&'static str),
}

type Output = Out<ZookeeperActor>;

impl Coordinator {
    /// Its `prepare` is called.
    pub(super) fn start(&self, me: Id, out: &mut Output) -> CoordinatorState {
        let mut state = CoordinatorState { outcome: None, line: Line::Returned };
        if self.sizes.r1_request {
            self.request(me, &mut state, 0, out);
        } else {
            self.read(me, &mut state, 0, Vec::new(), out);
        }
        state
    }

    pub(super) fn on_reply(&self, me: Id, state: &mut CoordinatorState, reply: &Reply<Content>, out: &mut Output) {
        let reads = matches!(state.line, Line::Reading { .. });
        let deletes_again = self.sizes.r4_outcome && matches!(state.line, Line::Aborting { .. });
        let raises_on_nothing = if reads { self.sizes.get_raises } else { !deletes_again };
        match outcome_of(reply, raises_on_nothing) {
            Ok(found) => self.proceed(me, state, found, out),
            Err(exception) => state.line = Line::Raised(exception),
        }
    }

    fn proceed(&self, me: Id, state: &mut CoordinatorState, found: Found, out: &mut Output) {
        match state.line.clone() {
            Line::Requesting { at } => self.request(me, state, at + 1, out),
            Line::Reading { at, mut responses } => {
                responses.push(found.map(|node| (node.data, node.version)));
                self.read(me, state, at + 1, responses, out);
            }
            Line::Committing { at, versions } => self.commit(me, state, at + 1, versions, out),
            Line::Aborting { at } => self.abort(me, state, at + 1, out),
            Line::Returned | Line::Raised(_) => {}
        }
    }

    /// R1: creates the participants' nodes with the request, from `at` on.
    fn request(&self, me: Id, state: &mut CoordinatorState, at: usize, out: &mut Output) {
        let Some(participant) = self.participants.get(at) else { return self.read(me, state, 0, Vec::new(), out) };
        state.line = Line::Requesting { at };
        ask(me, self.ensemble, create(*participant, Content::Preparing), out);
    }

    /// Gets the participants' nodes, from `at` on.
    fn read(
        &self,
        me: Id,
        state: &mut CoordinatorState,
        at: usize,
        responses: Vec<Option<(Content, u32)>>,
        out: &mut Output,
    ) {
        let Some(participant) = self.participants.get(at) else { return self.judge(me, state, &responses, out) };
        state.line = Line::Reading { at, responses };
        ask(me, self.ensemble, Command::Get { path: path(*participant) }, out);
    }

    /// Checks whether all votes are Yes. Taken literally, none is: the last element that `get` returns is not a vote.
    fn judge(&self, me: Id, state: &mut CoordinatorState, responses: &[Option<(Content, u32)>], out: &mut Output) {
        let is_yes = |content: Content| self.sizes.r2_data && content == Content::Yes;
        let votes = responses.iter().map(|response| response.filter(|(content, _)| is_yes(*content)));
        match votes.map(|vote| vote.map(|(_, version)| version)).collect::<Option<Vec<u32>>>() {
            Some(versions) => {
                state.outcome = Some(Outcome::Commit);
                self.commit(me, state, 0, versions, out);
            }
            None => {
                state.outcome = Some(Outcome::Abort);
                self.abort(me, state, 0, out);
            }
        }
    }

    /// Creates the participants' nodes to commit, from `at` on; with R4 sets them.
    fn commit(&self, me: Id, state: &mut CoordinatorState, at: usize, versions: Vec<u32>, out: &mut Output) {
        let Some(participant) = self.participants.get(at) else { return state.line = Line::Returned };
        let data = Content::Empty;
        let command = if self.sizes.r4_outcome {
            Command::Set { path: path(*participant), version: versions[at], data }
        } else {
            create(*participant, data)
        };
        state.line = Line::Committing { at, versions };
        ask(me, self.ensemble, command, out);
    }

    /// Deletes the participants' nodes to abort, from `at` on.
    fn abort(&self, me: Id, state: &mut CoordinatorState, at: usize, out: &mut Output) {
        let Some(participant) = self.participants.get(at) else { return state.line = Line::Returned };
        state.line = Line::Aborting { at };
        ask(me, self.ensemble, Command::Delete { path: path(*participant), guard: None }, out);
    }
}

/// The command that creates an ephemeral node.
pub(super) fn create(participant: Id, data: Content) -> Command<Content> {
    let Path::Plain(name) = path(participant) else { unreachable!("a participant's node has a plain name") };
    Command::Create { path: NewPath::Plain(name), data, ephemeral: true }
}
