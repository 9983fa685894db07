//! Matches the replies of a store with the calls that wait for them.

use std::collections::{BTreeMap, VecDeque};

use quorate::Id;
use quorate::model::Refusal;

use super::Session;
use crate::plain::plain;

/// The sessions of a store whose clients make calls. `R` is a reply, `N` a client's name for a session, and `C` a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub struct Calls<R, N, C>(BTreeMap<Session, Line<R, N, C>>);

/// Invariant: there are no calls, or no replies.
#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
struct Line<R, N, C> {
    /// `None` for a session that ends with its only call.
    name: Option<N>,
    calls: VecDeque<C>,
    /// Events that the client has not read yet.
    unread: VecDeque<R>,
    phase: Phase,
}

/// Whether the client still has the connection of a session.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) enum Phase {
    #[default]
    Open,
    /// The client has lost it, and the server does not know that yet. The number distinguishes its lost connections.
    Lingering(u8),
    /// The server will notice the loss once the waiting command of the session has ended.
    Ending,
}

impl<R, N, C> Default for Calls<R, N, C> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<R, N: PartialEq, C> Calls<R, N, C> {
    /// The open sessions of a client, each with its name.
    pub fn of(&self, client: Id) -> impl Iterator<Item = (Session, Option<&N>)> {
        self.in_phase(client, Phase::Open)
    }

    /// The sessions of a client that are in this phase, each with its name.
    pub(crate) fn in_phase(&self, client: Id, phase: Phase) -> impl Iterator<Item = (Session, Option<&N>)> {
        let lines = self.0.iter().filter(move |(session, line)| session.client() == client && line.phase == phase);
        lines.map(|(session, line)| (*session, line.name.as_ref()))
    }

    /// The session with this name, if it is open.
    pub fn find(&self, client: Id, name: &N) -> Option<Session> {
        self.of(client).find_map(|(session, other)| (other == Some(name)).then_some(session))
    }

    pub(crate) fn is_named(&self, session: Session) -> bool {
        self.0.get(&session).is_some_and(|line| line.name.is_some())
    }

    /// Takes a session from its client. Returns its calls.
    pub(crate) fn detach(&mut self, session: Session, phase: Phase) -> VecDeque<C> {
        let Some(line) = self.0.get_mut(&session) else { return VecDeque::new() };
        line.phase = phase;
        line.unread.clear();
        std::mem::take(&mut line.calls)
    }

    /// A session that is [ending](Phase::Ending), and whose command has its reply.
    pub(crate) fn next_ended(&self) -> Option<Session> {
        self.0.iter().find(|(_, line)| line.phase == Phase::Ending && !line.unread.is_empty()).map(|(it, _)| *it)
    }

    /// The session with this name, or else a new one. It has the lowest free number, so that loops end in equal states.
    pub fn open(&mut self, client: Id, name: Option<N>) -> Result<Session, Refusal> {
        self.open_like(client.into(), name)
    }

    /// Finds or [opens](Self::open) a session that has the client and the task of `first`.
    pub(crate) fn open_like(&mut self, first: Session, name: Option<N>) -> Result<Session, Refusal> {
        if let Some(session) = name.as_ref().and_then(|name| self.find(first.client(), name)) {
            return Ok(session);
        }
        let free = (0..=u8::MAX).map(|number| first.with_number(number)).find(|it| !self.0.contains_key(it));
        let session = free.ok_or_else(|| Refusal::new("a client has more than 256 open sessions; close some"))?;
        self.0.insert(session, Line { name, calls: VecDeque::new(), unread: VecDeque::new(), phase: Phase::Open });
        Ok(session)
    }

    /// Lets a call wait for the next reply to an open session.
    pub fn wait(&mut self, session: Session, call: C) {
        if let Some(line) = self.0.get_mut(&session) {
            line.calls.push_back(call);
        }
    }

    /// Forgets the first waiting call that `is_it` selects. Returns its session, and whether that has a name.
    pub fn withdraw(&mut self, is_it: impl Fn(&C) -> bool) -> Option<(Session, bool)> {
        self.0.iter_mut().find_map(|(session, line)| {
            line.calls.remove(line.calls.iter().position(&is_it)?);
            Some((*session, line.name.is_some()))
        })
    }

    /// Gives an open session another name. Returns its calls.
    pub fn rename(&mut self, session: Session, name: N) -> VecDeque<C> {
        let Some(line) = self.0.get_mut(&session) else { return VecDeque::new() };
        line.name = Some(name);
        line.unread.clear();
        std::mem::take(&mut line.calls)
    }

    /// All sessions, each with its name.
    pub fn all(&self) -> impl Iterator<Item = (Session, Option<&N>)> {
        self.0.iter().map(|(session, line)| (*session, line.name.as_ref()))
    }

    /// Forgets a session. Returns its calls.
    pub fn close(&mut self, session: Session) -> VecDeque<C> {
        self.0.remove(&session).map(|line| line.calls).unwrap_or_default()
    }

    /// Returns the calls that have a reply now, and forgets the sessions that are over.
    pub fn settle(&mut self, replies: Vec<(Session, R)>, is_open: impl Fn(Session) -> bool) -> Vec<(C, R)> {
        let mut of_tasks = Vec::new();
        for (session, reply) in replies {
            if let Some(line) = self.0.get_mut(&session) {
                line.unread.push_back(reply);
                // These keep the order of the replies, which symmetry does not change.
                if session.is_of_task() && !line.calls.is_empty() {
                    of_tasks.extend(line.calls.pop_front().zip(line.unread.pop_front()));
                }
            }
        }
        let mut answered = Vec::new();
        self.0.retain(|session, line| {
            let count = line.calls.len().min(line.unread.len());
            answered.extend(line.calls.drain(..count).zip(line.unread.drain(..count)));
            !line.calls.is_empty() || !line.unread.is_empty() || is_open(*session)
        });
        answered.extend(of_tasks);
        answered
    }
}

#[cfg(feature = "python")]
type Term = quorate::dynamic::Term;

plain! {
    struct Calls<Term, Term, Term> { 0 }
    struct Line<Term, Term, Term> { name, calls, unread; phase }
    enum Phase { Open, Lingering(number), Ending }
}
