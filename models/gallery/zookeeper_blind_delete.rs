//! A flawed lock in ZooKeeper by one ephemeral node: a late `delete` removes another client's lock.
//!
//! ```text
//! quorate check zookeeper-blind-delete --property no-wrong-delete -p renew=true
//! ```
//!
//! The shortest counterexample has 10 steps. The session of client0 expires, and client1 acquires the lock. client0
//! retries its `delete` in a new session and removes the node of client1.
//!
//! # What is wrong
//!
//! A common mistake: the client deletes the node by its name and does not check that it is its own.
//!
//! The lock is safe as long as every session ends in time. The holder is not informed that its session is over, and
//! the resource does not reject it. A client library that opens a new session and sends the `delete` again removes the
//! node of the client that has the lock now. In every real client a `create` that finds a node raises `NodeExistsError`
//! and does not return false: the first contention ends in an exception, and the branch that sleeps is dead
//! (`verbatim`).
//!
//! [`zookeeper-lock`](crate::locks::ZookeeperLock) repairs all of this: there the client deletes only in the session
//! that created the node, and checks whose node it is before it deletes again, and the resource checks the number of
//! the grant. ZooKeeper documents a fair lock in its [recipes](https://zookeeper.apache.org/doc/current/recipes.html):
//! [`zookeeper-queue`](crate::locks::ZookeeperQueue).
//!
//! # The flawed scheme
//!
//! ```text
//! get_lock(resource):
//!     up to 10 times, with a sleep of 0.1 s in between:
//!         if creating the ephemeral node /lock/<resource> succeeds: return True
//!     return False
//!
//! release_lock(resource):
//!     delete /lock/<resource>
//! ```
//!
//! # What is modelled, and what is left out
//!
//! Each step of a caller, each command and each reply; crashes; sessions that end while their client sleeps. What the
//! lock protects is left out: a client that believes it has the lock stands for it. `tries` is 2 by default, since two
//! tries take every branch of `get_lock`.

use quorate::model::{
    Assumption, Deviations, Environment, Facts, Hints, NoDeviation, Property, Protocol, ProtocolInfo, Roster, Step,
};
use quorate::{Id, Out, params};
use serde::Serialize;
use stateright::actor::model_timeout;

use crate::locks::properties::{Lock, Stance, StateOf, all_done, handover, mutual_exclusion};
use crate::locks::zookeeper::properties::{self, ZookeeperClients};
use crate::locks::zookeeper::{Fact, Ledger, Line, LockClient, Member, Outlook, Saved, State, Timer, ledger, mark};
use crate::stores::Numbering;
use crate::stores::zookeeper::{Call, Command, Ensemble, FromEnsemble, NewPath, Path, Reply};

/// `lock_path`, of the one resource.
const LOCK: &str = "lock";

params! {
    /// The clients of the lock, and their behaviour.
    pub struct Sizes {
        /// Number of clients.
        pub clients: usize = 2, in 1..=6;
        /// How often `get_lock` tries before it returns False; the scheme tries 10 times.
        pub tries: usize = 2, in 1..=10;
        /// Whether `create` raises when there is a node, as in every real client.
        pub verbatim: bool = false;
        /// Whether the library opens a new session for a `delete` that was refused because the old one is over.
        pub renew: bool = false;
    }
}

/// The phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// Has not requested the lock yet.
    Idle,
    /// In `get_lock`, waits for the reply to `create`.
    Creating,
    /// In `get_lock`, between two tries.
    Sleeping,
    /// Believes that it has the lock.
    Critical,
    /// In `release_lock`, waits for the reply to `delete`.
    Deleting,
    /// Has released the lock.
    Done,
    /// `get_lock` returned False.
    Skipped,
    /// Failed with an exception from the library.
    Raised,
    /// Crashed.
    Failed,
}

/// A client. All of it is volatile.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ClientState {
    /// Its phase.
    pub phase: Phase,
    /// Its session.
    pub line: Line,
    /// The current try of `get_lock`, from 1; 0 before the first and after the last.
    pub attempt: u8,
}

/// A caller.
#[derive(Clone, Debug)]
pub struct Client {
    id: Id,
    ensemble: Id,
    sizes: Sizes,
}

type Output = Out<Member<Client>>;

impl Client {
    fn ask(&self, me: ClientState, phase: Phase, command: Command, out: &mut Output) -> ClientState {
        me.line.ask(self.id, self.ensemble, command, out);
        ClientState { phase, ..me }
    }

    /// Creates the ephemeral node.
    fn get_lock(&self, me: ClientState, out: &mut Output) -> ClientState {
        let attempt = me.attempt + 1;
        let me = ClientState { attempt, line: me.line.at(attempt), ..me };
        let data = mark(self.id, me.line.round);
        self.ask(me, Phase::Creating, Command::Create { path: NewPath::Plain(LOCK), data, ephemeral: true }, out)
    }

    /// Returns True if the node was created.
    fn got_lock(me: ClientState, out: &mut Output) -> ClientState {
        out.set_timer(Timer::Work, model_timeout());
        ClientState { phase: Phase::Critical, attempt: 0, ..me }
    }

    /// Sleeps before the next try, and returns False after the last one; taken literally, an exception.
    fn no_lock(&self, me: ClientState, out: &mut Output) -> ClientState {
        if self.sizes.verbatim {
            return ClientState { phase: Phase::Raised, attempt: 0, ..me };
        }
        if usize::from(me.attempt) == self.sizes.tries {
            return ClientState { phase: Phase::Skipped, attempt: 0, ..me };
        }
        out.set_timer(Timer::Wake, model_timeout());
        ClientState { phase: Phase::Sleeping, ..me }
    }

    /// Deletes the node by its name.
    fn release_lock(&self, me: ClientState, out: &mut Output) -> ClientState {
        let me = ClientState { line: me.line.at(0), ..me };
        self.ask(me, Phase::Deleting, Command::Delete { path: Path::Plain(LOCK), guard: None }, out)
    }

    /// The library says that the session is over: by an exception, unless it opens another and sends the same again.
    fn session_expired(&self, me: ClientState, out: &mut Output) -> ClientState {
        if me.phase == Phase::Deleting && self.sizes.renew {
            return self.release_lock(ClientState { line: me.line.reopen(out), ..me }, out);
        }
        ClientState { phase: Phase::Raised, attempt: 0, line: me.line.closed() }
    }
}

impl LockClient for Client {
    type State = ClientState;

    fn on_start(&self, saved: Option<Saved>, out: &mut Output) -> ClientState {
        let line = Line::new(saved.unwrap_or_default(), 0, 0);
        if saved.is_some() {
            return ClientState { phase: Phase::Failed, line, attempt: 0 };
        }
        out.set_timer(Timer::Start, model_timeout());
        ClientState { phase: Phase::Idle, line, attempt: 0 }
    }

    /// The client ignores events of the session: it learns of them by its next command.
    fn on_ensemble(&self, me: &ClientState, message: FromEnsemble, out: &mut Output) -> Option<ClientState> {
        match message {
            FromEnsemble::Reply { call, reply } if call == me.line.call(self.id) => match (me.phase, reply) {
                (Phase::Creating | Phase::Deleting, Reply::SessionExpired) => Some(self.session_expired(*me, out)),
                (Phase::Creating, Reply::Created { .. }) => Some(Self::got_lock(*me, out)),
                (Phase::Creating, Reply::NodeExists) => Some(self.no_lock(*me, out)),
                (Phase::Deleting, Reply::Ok) => Some(ClientState { phase: Phase::Done, ..*me }),
                (Phase::Deleting, Reply::NoNode) => Some(ClientState { phase: Phase::Raised, ..*me }),
                _ => None,
            },
            FromEnsemble::Reply { .. } | FromEnsemble::Changed { .. } | FromEnsemble::Expired { .. } => None,
        }
    }

    fn on_written(&self, _: &ClientState, _: Call, _: bool, _: &mut Output) -> Option<ClientState> {
        None
    }

    fn on_timeout(&self, me: &ClientState, timer: Timer, out: &mut Output) -> Option<ClientState> {
        match timer {
            Timer::Start => Some(self.get_lock(ClientState { line: me.line.begin(1, out), ..*me }, out)),
            Timer::Wake => Some(self.get_lock(*me, out)),
            Timer::Work => Some(self.release_lock(*me, out)),
            Timer::NoReply | Timer::Session(_) | Timer::Ping | Timer::Suspended | Timer::Heartbeat => None,
        }
    }

    fn outlook(state: &ClientState) -> Outlook {
        let stance = match state.phase {
            Phase::Idle | Phase::Failed => Stance::Away,
            Phase::Creating | Phase::Deleting => Stance::Waits,
            Phase::Sleeping => Stance::Pauses,
            Phase::Critical => Stance::Believes,
            Phase::Done => Stance::Done,
            Phase::Skipped => Stance::GaveUp,
            Phase::Raised => Stance::Raised,
        };
        Outlook { round: state.line.round, session: state.line.session, stance }
    }
}

/// The lock by one ephemeral node, which any client may delete.
#[derive(Debug)]
pub struct ZookeeperBlindDelete {
    sizes: Sizes,
}

impl Lock for ZookeeperBlindDelete {
    fn stance(state: &StateOf<Self>) -> Option<Stance> {
        properties::stance::<Client>(state)
    }
}

impl ZookeeperClients for ZookeeperBlindDelete {
    type Client = Client;
}

impl Protocol for ZookeeperBlindDelete {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "zookeeper-blind-delete",
        title: "Flawed ZooKeeper lock: delete does not check the owner",
        source: "a common mistake; the correct lock: documentation of ZooKeeper, ZooKeeper Recipes and Solutions, \
                 https://zookeeper.apache.org/doc/current/recipes.html",
        modelled: "Each step of `get_lock` and `release_lock`, each command and reply; crashes; sessions that end in time \
                   or at any moment; each client wants the lock once",
        left_out: "What is done under the lock. The length of sleeps: timers fire at any moment",
    };

    type Params = Sizes;
    type Deviation = NoDeviation;
    type Actor = Member<Client>;
    type History = Ledger;

    fn new(sizes: Sizes, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self { sizes })
    }

    fn roster(&self) -> Roster<Member<Client>> {
        let ensemble = Id::from(self.sizes.clients);
        let rules = Ensemble { ends_sessions: true, timeout: 0 };
        let client = |ix: usize| Member::Client(Client { id: Id::from(ix), ensemble, sizes: self.sizes.clone() });
        Roster::new()
            .role("client", (0..self.sizes.clients).map(client))
            .role("ensemble", [Member::Ensemble { rules, numbering: Numbering::default(), has_heartbeat: false }])
    }

    fn history(&self) -> Ledger {
        Ledger::default()
    }

    fn observe(&self, step: &Step<'_, Member<Client>>, facts: &mut Facts<Fact>) {
        ledger::observe(step, |_: &ClientState| 0, facts);
    }

    fn properties() -> Vec<Property<Self>> {
        let mut properties =
            vec![properties::no_raise(), mutual_exclusion(), properties::no_wrong_delete(), properties::retry()];
        properties.extend([handover(), all_done(), properties::expiry(), properties::retries_end()]);
        properties
    }

    fn hints(_: &Self::Params, _: &Environment) -> Hints {
        Hints::default()
            .violated_by_default("a late `delete` removes another client's lock", Some("--assume timely-sessions"))
    }

    const GUARDS: &'static [&'static str] = &["timely-sessions"];

    fn assumptions() -> Vec<Assumption<Self>> {
        vec![properties::timely_sessions()]
    }

    quorate::labels! {
        message {
            message => "{message}",
        }
        timer {
            timer => "{timer}",
        }
        action { Timer::Start | Timer::Work }
        note {
            (State::Ensemble(before), State::Ensemble(after)) => Some(after.changes_since(before)),
        }
    }
}
