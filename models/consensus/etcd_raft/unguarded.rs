//! The protocol without `pre_vote` and `check_quorum`.
//!
//! Programs construct [`Params`] and match on the enums here, so these cannot grow. The rules are those of
//! [`GuardedEtcdRaft`] with both guards off.

use std::borrow::Cow;

use quorate::model::{
    Deviation as _, Deviations, Facts, Ids, LogInvariant, Property, Protocol, ProtocolInfo, Roster, Step,
};
use quorate::{Actor, Id, Out};
use serde::Serialize;
use stateright::actor::Command;

use super::guarded::GuardedEtcdRaft;
use super::log::Entry;
use super::progress::Progress;
use super::properties::{self, Etcd, History};
use super::state::{self, Durable, ServerState};
use super::{Deviation, Guards, Params};

/// etcd's Raft with these parameters and deviations, without pre-votes and check-quorum.
#[derive(Clone, Debug)]
pub struct EtcdRaft(GuardedEtcdRaft);

impl Etcd for EtcdRaft {
    fn members(&self) -> usize {
        self.0.members()
    }

    fn elections(history: &History) -> &History {
        history
    }
}

impl Protocol for EtcdRaft {
    const CARD: ProtocolInfo = ProtocolInfo {
        modelled: "bootstrap, elections, probing and pipelined replication, heartbeats, adding and removing one voter \
                   at a time, restarts",
        ..GuardedEtcdRaft::CARD
    };
    const LOG_INVARIANTS: &'static [LogInvariant] = GuardedEtcdRaft::LOG_INVARIANTS;

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Server;
    type History = History;

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        let guards = Guards { pre_vote: false, pre_votes: 0, check_quorum: false };
        let both = Deviation::ALL.iter().zip(super::guarded::Deviation::ALL);
        let deviations =
            both.filter(|(own, _)| deviations.has(**own)).fold(Deviations::none(), |set, (_, same)| set.with(*same));
        GuardedEtcdRaft::with_guards(params, &guards, deviations).map(Self)
    }

    fn roster(&self) -> Roster<Server> {
        Roster::new().role("server", self.0.servers.iter().cloned().map(Server))
    }

    fn history(&self) -> History {
        History::default()
    }

    fn observe(&self, step: &Step<'_, Server>, facts: &mut Facts<(usize, Id)>) {
        facts.extend(properties::election(step));
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn message_label(&self, message: &Msg) -> Option<String> {
        self.0.message_label(&message.clone().widen())
    }

    fn is_action(&self, timer: &Timer) -> bool {
        self.0.is_action(&timer.widen())
    }

    fn timer_label(&self, timer: &Timer) -> Option<String> {
        self.0.timer_label(&timer.widen())
    }
}

/// A server.
#[derive(Clone, Debug)]
pub struct Server(state::Server);

impl Actor for Server {
    type Msg = Msg;
    type Timer = Timer;
    type State = ServerState;
    type Storage = Durable;
    type Random = ();

    fn on_start(&self, id: Id, storage: &Option<Durable>, out: &mut Out<Self>) -> ServerState {
        narrowed(out, |out| self.0.on_start(id, storage, out))
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, ServerState>, src: Id, msg: Msg, out: &mut Out<Self>) {
        narrowed(out, |out| self.0.on_msg(id, state, src, msg.widen(), out));
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, ServerState>, timer: &Timer, out: &mut Out<Self>) {
        narrowed(out, |out| self.0.on_timeout(id, state, &timer.widen(), out));
    }
}

/// Runs a handler, and translates its commands.
fn narrowed<T>(out: &mut Out<Server>, handler: impl FnOnce(&mut Out<state::Server>) -> T) -> T {
    let mut commands = Out::new();
    let result = handler(&mut commands);
    for command in commands {
        match command {
            Command::Send(to, msg) => out.send(to, Msg::narrow(msg)),
            Command::SetTimer(timer, range) => out.set_timer(Timer::narrow(timer), range),
            Command::CancelTimer(timer) => out.cancel_timer(Timer::narrow(timer)),
            Command::ChooseRandom(key, options) => out.choose_random(key, options),
            Command::Save(durable) => out.save(durable),
        }
    }
    result
}

/// What a server is in its term.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Role {
    /// It answers requests.
    Follower {
        /// Whether it has heard from the leader of its term. It then gives no new vote.
        has_leader: bool,
    },
    /// It asks for votes.
    Candidate {
        /// The servers that voted for it.
        granted: Ids,
        /// The servers that refused.
        rejected: Ids,
    },
    /// It replicates its log.
    Leader {
        /// One for each voter, ordered by id.
        progress: Vec<Progress>,
        /// How often it has sent heartbeats.
        heartbeats: usize,
    },
}

/// A message. The names are etcd's, without the prefix `Msg`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[expect(missing_docs, reason = "the variants describe their fields")]
pub enum Msg {
    /// A request for a vote. The candidate's last entry has `index` and `log_term`.
    Vote { term: usize, index: usize, log_term: usize },
    /// A vote, or its refusal.
    VoteResp { term: usize, reject: bool },
    /// The entries after the one with `index` and `log_term`, and the leader's commit index.
    App { term: usize, index: usize, log_term: usize, entries: Vec<Entry>, commit: usize },
    /// The sender has the log up to `index`. With `reject` it lacks that entry, and the last one that may match is at
    /// `hint` and has `log_term`.
    AppResp { term: usize, index: usize, reject: bool, hint: usize, log_term: usize },
    /// The leader is alive, and the receiver may commit up to `commit`.
    Heartbeat { term: usize, commit: usize },
    /// The follower is alive.
    HeartbeatResp { term: usize },
}

/// What may happen to a server at any moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// The election timeout expires.
    Election,
    /// The leader sends heartbeats.
    Beat,
    /// A client proposes an entry.
    Propose,
    /// An administrator adds a server.
    Add(Id),
    /// An administrator removes a server.
    Remove(Id),
    /// The application applies the next committed change of membership.
    Apply,
}

/// Converts between an enum here and the one in `state`, which has more variants.
macro_rules! convert {
    ($name:ident: $($variant:ident $({ $($field:ident),+ })? $(($value:ident))?),+) => {
        impl $name {
            fn widen(self) -> state::$name {
                match self {
                    $(Self::$variant $({ $($field),+ })? $(($value))? => state::$name::$variant $({ $($field),+ })? $(($value))?),+
                }
            }

            fn narrow(wide: state::$name) -> Self {
                match wide {
                    $(state::$name::$variant $({ $($field),+ })? $(($value))? => Self::$variant $({ $($field),+ })? $(($value))?,)+
                    other => unreachable!("{other:?} needs a guard"),
                }
            }
        }
    };
}

convert! {
    Msg: Vote { term, index, log_term }, VoteResp { term, reject }, App { term, index, log_term, entries, commit },
    AppResp { term, index, reject, hint, log_term }, Heartbeat { term, commit }, HeartbeatResp { term }
}
convert!(Timer: Election, Beat, Propose, Add(server), Remove(server), Apply);
