//! A lock in ZooKeeper by a queue of ephemeral nodes. Each client watches its predecessor, so that a release wakes one
//! client.
//!
//! Source: Hunt, Konar, Junqueira and Reed, "ZooKeeper" (2010), 2.4, "Simple Locks without Herd Effect"; the recipes
//! page (the mark in the name, by which a client finds its node when the reply to `create` was lost). Fencing by the
//! number of the node: Burrows, "The Chubby lock service" (2006), 2.4. What a suspended connection is, and that a lock
//! is not to be relied on while it is: Curator's pages "Error Handling" and "Shared Lock", its Tech Notes 10 and 12;
//! ZooKeeper's client (`ClientCnxn`), which counts two thirds of the session timeout from what it last read.
//!
//! Modelled: each command, reply and event one by one; clients that crash and come back in a new session; sessions that
//! end while their client sleeps; a client library that reconnects after a timeout; a resource that checks fencing
//! tokens. In timed mode, pings, the session timeout, and a library that reports that the connection is suspended.
//!
//! Not modelled: read locks and revocation; replication (see [`zookeeper`](crate::stores::zookeeper)); clock skew (see
//! [`lease`](crate::locks::lease)); socket errors, which only suspend a connection sooner; waiting for Curator's
//! `LOST`, which equals a longer `silence`; the loss of a message on an open connection, which TCP prevents.

use quorate::model::{Assumption, Deviations, Environment, Facts, Hints, Node, Property, Step, World};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::properties::{self, Wait, ZookeeperClients};
use super::{Fact, Ledger, Line, LockClient, Member, Outlook, Saved, State, Timer, ledger, mark, numbering};
use crate::locks::properties::{
    Lock, Stance, StateOf, all_done, believes, contention, deadlock_free, handover, lockout_free, mutual_exclusion,
    no_waiter, refusal,
};
use crate::stores::zookeeper::{Call, Command, Ensemble, FromEnsemble, NewPath, Path, Reply};

quorate::protocol! {
    /// Lock in ZooKeeper by a queue of ephemeral nodes.
    pub protocol ZookeeperQueue;
    source "Hunt, Konar, Junqueira and Reed 2010, ZooKeeper, 2.4; ZooKeeper recipes, Locks, \
            https://zookeeper.apache.org/doc/current/recipes.html; Burrows 2006, 2.4";
    modelled "Commands, replies, events, writes and acknowledgements one by one; reconnecting; crashes of clients and \
              resource; sessions that end at any moment, or in time where that is assumed; unbounded rounds; in timed \
              mode, the session timeout, pings and suspended connections";
    left_out "Read locks and revocation. The ensemble's replication, which makes its writes linearizable";

    params Sizes {
        /// Number of clients.
        clients = 2 in 1..=5,
        /// How often each client requests the lock; 0 means forever.
        rounds = 1 in 0..=3,
        /// How often each client reconnects after a timeout; with 0 it waits indefinitely.
        resends = 0 in 0..=2,
        /// Whether sessions can expire. If not, a crashed client blocks the lock forever.
        sessions_end = true,
        /// The session timeout in ticks, in timed mode. With 0 a session may expire at any moment.
        session_timeout = 0 in 0..=20,
        /// After how many ticks without an answer from the ensemble a client's library reports that the connection is
        /// suspended; with 0 it never does, and does not ping.
        silence = 0 in 0..=20,
        /// Whether an election renews all sessions, in timed mode. An election is a pause of the ensemble. This adds
        /// states, and has no effect without such pauses.
        elections = true,
    }

    /// Mistakes in the lock.
    deviations {
        /// A client that is not first watches the first node, not the one before its own.
        WatchLowest breaks no_herd,
        /// A client that is notified that the node before its own is gone takes the lock without checking which node is
        /// first.
        AssumeOnWatch breaks mutual_exclusion,
        /// A client that is not first watches the last node, not the one before its own.
        WatchLast breaks lockout_free,
        /// A client that times out while waiting gives up its place and queues again.
        LosePatience breaks lockout_free,
        /// Nodes are in the order of their whole names, in which the mark comes before the number.
        SortByName breaks mutual_exclusion,
        /// A client that sets a watch waits for it, even if the node was gone before.
        NoRecheck breaks no_waiter,
        /// A client that gets no reply to `create` creates another node: there is no mark in the name to find the first
        /// by.
        NoMark breaks no_waiter,
        /// A client that gets no reply to `create` opens another session, and takes the node of the former one for its
        /// own.
        FormerSession breaks mutual_exclusion,
        /// A client whose connection is reported as suspended keeps the lock until its session is reported as over.
        KeepLockWhenSuspended breaks mutual_exclusion,
        /// The node stays when its session ends.
        NotEphemeral breaks nodes_freed,
        /// The resource accepts every write.
        NoFencing breaks no_stale_write,
        /// A client forgets its node when the delete fails, and keeps its session.
        ForgetRelease breaks nodes_freed,
    }

    require params.resends == 0 || params.rounds > 0, "`resends` needs `rounds` of at least 1";
    require params.silence == 0 || params.rounds > 0,
        "`silence` needs `rounds` of at least 1, because each round opens a session";

    role client: [Member<Client>; params.clients] =
        Member::Client(Client { id, ensemble, resource, sizes: params.clone(), deviations });
    role ensemble: Member<Client> = Member::Ensemble {
        rules: Ensemble { ends_sessions: params.sessions_end, timeout: params.session_timeout as u8 },
        numbering: numbering(params.rounds, params.clients),
        has_heartbeat: protocol.notices_elections(),
    };
    role resource: Member<Client> = Member::Resource { fencing: !deviations.has(Deviation::NoFencing) };
    symmetric client;
    history Ledger;
    properties all_properties();

    labels {
        message {
            message => "{message}",
        }
        timer {
            timer => "{timer}",
        }
        action { Timer::Start | Timer::Work }
        note {
            (State::Ensemble(before), State::Ensemble(after)) => Some(after.changes_since(before)),
            (State::Client(before), State::Client(after))
                if before.phase != after.phase && after.phase == Phase::Holding =>
                Some("holds the lock".to_owned()),
            (State::Resource(_), State::Resource(fence)) => Some(format!("its last token is {}", fence.0)),
        }
    }

    impl {
        fn observe(&self, step: &Step<'_, Member<Client>>, facts: &mut Facts<Fact>) {
            // Numbers that wrap around have no order.
            let counted = self.params.rounds > 0;
            let number = |client: &ClientState| client.node.filter(|_| counted).map_or(0, number);
            ledger::observe(step, number, facts);
        }

        /// The ensemble counts ticks in which its leader does not run.
        fn tick_clock(&self, _: Id, state: &mut StateOf<Self>) {
            if let State::Ensemble(tree) = state
                && self.notices_elections()
            {
                tree.tick();
            }
        }

        const GUARDS: &'static [&'static str] = &["timely-sessions", "patient-clients"];
        const RETRY_BOUND: Option<&'static str> = Some("enough-resends");

        fn assumptions() -> Vec<Assumption<Self>> {
            let calls = |world: &World<'_, Self>| {
                world.in_flight.iter().filter_map(|envelope| properties::call_of(&envelope.msg)).collect()
            };
            let stranded = |world: &World<'_, Self>| properties::stranded(&world.nodes, &world.in_flight, wait_of);
            let enough_resends = properties::enough_resends(|lock: &Self| lock.params.resends, stranded);
            vec![properties::timely_sessions(), properties::patient_clients(calls), enough_resends]
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            // A session that can end at any moment frees every client that waits.
            let may_wait = !params.sessions_end
                || !environment.assume.is_empty()
                || environment.timing().is_some()
                || params.rounds == 0
                || environment.has_faults();
            Hints::default()
                .violated_by_default(
                    "the check is untimed, so a session can expire while its client holds the lock",
                    Some("--assume timely-sessions --property mutual-exclusion,in-order"),
                )
                .off_unless(params.clients > 2, &["no-herd"], "-p clients=3 --assume timely-sessions")
                .off_unless(may_wait, &["no-waiter", "lockout-free", "deadlock-free"], "--assume timely-sessions")
        }
    }
}

/// The phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, quorate::Rename)]
pub enum Phase {
    /// Has not requested the lock yet.
    Idle,
    /// Waits for the reply to `create`.
    Creating,
    /// Has reconnected before the reply to `create`, and checks whether its node exists.
    Seeking,
    /// Waits for the list of children.
    Listing,
    /// Has asked for a watch on this node, and waits to hear whether it exists.
    Asking(Path),
    /// Waits for this node to change.
    Watching(Path),
    /// Has given up its place, and waits for the reply. Only with `lose-patience`.
    Leaving,
    /// Believes that it has the lock.
    Holding,
    /// Believes that it has the lock, and waits for the resource to acknowledge its write.
    Writing,
    /// Waits for the reply to `delete`; the write was accepted, or refused.
    Deleting {
        /// Whether the write was accepted.
        accepted: bool,
    },
    /// Has had the lock in its last round and has released it.
    Done,
    /// Has released the lock in its last round, after its write had been refused.
    Refused,
    /// Crashed in its last round, or lost its session.
    Failed,
}

/// The state of a client. A crash loses all of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, quorate::Rename)]
pub struct ClientState {
    /// The current phase.
    pub phase: Phase,
    /// Round, session, connection.
    pub line: Line,
    /// Its node in the queue.
    ///
    /// Invariant: `Some` exactly from the reply to `create` until the round is over.
    pub node: Option<Path>,
    /// How often it has checked again in this round which node is first; not counted with unbounded rounds.
    ///
    /// Invariant: 0 unless it waits for its turn.
    #[serde(skip_serializing_if = "is_zero")]
    pub looks: u8,
}

fn is_zero(looks: &u8) -> bool {
    *looks == 0
}

/// A client.
#[derive(Clone, Debug)]
pub struct Client {
    id: Id,
    ensemble: Id,
    resource: Id,
    sizes: Sizes,
    deviations: Deviations<Deviation>,
}

type Output = Out<Member<Client>>;

impl Client {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    fn ask(&self, me: ClientState, phase: Phase, command: Command, out: &mut Output) -> ClientState {
        let step = match phase {
            Phase::Seeking => 1,
            Phase::Leaving => 2,
            Phase::Deleting { .. } => 3,
            Phase::Listing => 4 + 2 * me.looks,
            Phase::Asking(_) => 5 + 2 * me.looks,
            _ => 0,
        };
        let line = me.line.at(step);
        line.ask(self.id, self.ensemble, command, out);
        ClientState { phase, line, ..me }
    }

    /// The caller wants the lock. Recipe, step 1: `create` of an ephemeral node with a number.
    fn acquire(&self, me: ClientState, out: &mut Output) -> ClientState {
        let me = ClientState { line: me.line.begin(self.sizes.rounds, out), node: None, ..me };
        me.line.count_silence(out);
        self.create(me, out)
    }

    fn create(&self, me: ClientState, out: &mut Output) -> ClientState {
        let data = mark(self.id, me.line.round);
        let prefix = (!self.breaks(Deviation::NoMark)).then_some(data);
        let ephemeral = !self.breaks(Deviation::NotEphemeral);
        self.ask(me, Phase::Creating, Command::Create { path: NewPath::Queued(prefix), data, ephemeral }, out)
    }

    /// Step 2: `getChildren`, without a watch.
    fn list(&self, me: ClientState, out: &mut Output) -> ClientState {
        self.ask(me, Phase::Listing, Command::Children, out)
    }

    /// It checks again which node is first.
    fn list_again(&self, me: ClientState, out: &mut Output) -> ClientState {
        let looks = if self.sizes.rounds == 0 { 0 } else { me.looks + 1 };
        self.list(ClientState { looks, ..me }, out)
    }

    /// Step 3: the client whose node is first has the lock. Step 4: any other asks for a watch on the node before its
    /// own.
    fn listed(&self, me: ClientState, children: &[Path], out: &mut Output) -> ClientState {
        let mine = me.node.expect("a listing client has a node");
        let before = children.iter().filter_map(|path| Some((self.distance(*path, mine)?, *path)));
        let after = children.iter().filter_map(|path| Some((self.distance(mine, *path)?, *path)));
        let Some((_, nearest)) = before.clone().min() else { return Self::hold(me, out) };
        let path = if self.breaks(Deviation::WatchLowest) {
            before.max().map_or(nearest, |(_, lowest)| lowest)
        } else if self.breaks(Deviation::WatchLast) {
            after.max().map_or(nearest, |(_, last)| last)
        } else {
            nearest
        };
        self.ask(me, Phase::Asking(path), Command::Exists { path, watch: true }, out)
    }

    /// The distance between two nodes in the queue. Only their numbers count, because the prefixes are unordered.
    fn distance(&self, before: Path, after: Path) -> Option<u32> {
        if self.breaks(Deviation::SortByName) {
            return (prefix(before) > prefix(after)).then_some(1);
        }
        numbering(self.sizes.rounds, self.sizes.clients).distance(number(before), number(after))
    }

    /// Step 5: if the node was gone before the watch was set, nothing will wake this client: it checks again.
    fn looked(&self, me: ClientState, path: Path, there: bool, out: &mut Output) -> ClientState {
        if there || self.breaks(Deviation::NoRecheck) {
            me.line.listen(out);
            if self.breaks(Deviation::LosePatience) {
                out.set_timer(Timer::Wake, model_timeout());
            }
            return ClientState { phase: Phase::Watching(path), ..me };
        }
        self.list_again(me, out)
    }

    /// Gives up its place after a timeout. Only with `lose-patience`.
    fn leave(&self, me: ClientState, out: &mut Output) -> ClientState {
        let path = me.node.expect("a waiting client has a node");
        self.ask(me, Phase::Leaving, Command::Delete { path, guard: None }, out)
    }

    /// Step 6: the node is gone, and this client checks whether it is first: the one before may have died waiting.
    fn woken(&self, me: ClientState, out: &mut Output) -> ClientState {
        me.line.heard(out);
        out.cancel_timer(Timer::Wake);
        if self.breaks(Deviation::AssumeOnWatch) {
            return Self::hold(me, out);
        }
        self.list_again(me, out)
    }

    fn hold(me: ClientState, out: &mut Output) -> ClientState {
        out.set_timer(Timer::Work, model_timeout());
        ClientState { phase: Phase::Holding, looks: 0, ..me }
    }

    /// The caller writes, with the number of its node, and waits for the acknowledgement before it releases.
    fn work(&self, me: ClientState, out: &mut Output) -> ClientState {
        let grant = number(me.node.expect("a holder has a node"));
        me.line.write(self.id, self.resource, if self.sizes.rounds == 0 { 0 } else { grant }, out);
        ClientState { phase: Phase::Writing, ..me }
    }

    /// The caller is done, and deletes its node. No other node ever has that name.
    fn release(&self, me: ClientState, accepted: bool, out: &mut Output) -> ClientState {
        let path = me.node.expect("a releasing client has a node");
        self.ask(me, Phase::Deleting { accepted }, Command::Delete { path, guard: None }, out)
    }

    /// Ends a round.
    fn round_over(&self, me: ClientState, phase: Phase, out: &mut Output) -> ClientState {
        let me = ClientState { phase, line: me.line.at(0).at_rest(out), node: None, looks: 0 };
        if me.line.was_last(self.sizes.rounds) {
            return me;
        }
        out.set_timer(Timer::Start, model_timeout());
        ClientState { phase: Phase::Idle, ..me }
    }

    /// The session has expired, so the client has lost its node and the lock.
    fn cut_off(&self, me: ClientState, out: &mut Output) -> Option<ClientState> {
        let me = ClientState { line: me.line.closed(), ..me };
        match me.phase {
            Phase::Idle | Phase::Done | Phase::Refused | Phase::Failed => Some(me),
            Phase::Deleting { accepted } => Some(self.released(me, accepted, out)),
            Phase::Creating
            | Phase::Seeking
            | Phase::Listing
            | Phase::Asking(_)
            | Phase::Watching(_)
            | Phase::Leaving
            | Phase::Holding
            | Phase::Writing => {
                out.cancel_timer(Timer::Work);
                out.cancel_timer(Timer::Wake);
                me.line.heard(out);
                Some(self.round_over(me, Phase::Failed, out))
            }
        }
    }

    /// The connection is suspended, and the session may have expired (Curator, Tech Note 12). A holder stops until it
    /// has reconnected and checked its node. If no reconnection is left, the round ends.
    fn suspended(&self, me: ClientState, out: &mut Output) -> Option<ClientState> {
        let holds = matches!(me.phase, Phase::Holding | Phase::Writing);
        if holds && self.breaks(Deviation::KeepLockWhenSuspended) {
            return None;
        }
        if me.line.resends_left == 0 {
            return self.cut_off(me, out);
        }
        out.cancel_timer(Timer::Work);
        let phase = if holds { Phase::Listing } else { me.phase };
        self.ask_again(ClientState { phase, ..me }, out)
    }

    fn released(&self, me: ClientState, accepted: bool, out: &mut Output) -> ClientState {
        self.round_over(me, if accepted { Phase::Done } else { Phase::Refused }, out)
    }

    /// Reconnects and resends after a timeout. `create` is not resent: the mark in the node's name shows whether it was
    /// executed.
    fn ask_again(&self, me: ClientState, out: &mut Output) -> Option<ClientState> {
        let keeps_session = !self.breaks(Deviation::FormerSession);
        let line = if keeps_session { me.line.reconnected() } else { me.line.abandoned(out) };
        let me = ClientState { line, ..me };
        line.count_silence(out);
        out.cancel_timer(Timer::Wake);
        match me.phase {
            Phase::Creating if self.breaks(Deviation::NoMark) => Some(self.create(me, out)),
            Phase::Creating | Phase::Seeking => Some(self.ask(me, Phase::Seeking, Command::Children, out)),
            Phase::Listing | Phase::Asking(_) | Phase::Watching(_) => Some(self.list(me, out)),
            Phase::Leaving => Some(self.leave(me, out)),
            Phase::Writing => Some(self.work(me, out)),
            Phase::Deleting { accepted } if self.breaks(Deviation::ForgetRelease) => {
                Some(self.released(me, accepted, out))
            }
            Phase::Deleting { accepted } => Some(self.release(me, accepted, out)),
            Phase::Idle | Phase::Holding | Phase::Done | Phase::Refused | Phase::Failed => None,
        }
    }

    fn on_reply(&self, me: ClientState, reply: &Reply, out: &mut Output) -> Option<ClientState> {
        match (me.phase, reply) {
            (_, Reply::SessionExpired) => self.cut_off(me, out),
            (Phase::Creating, Reply::Created { path, .. }) => {
                me.line.heard(out);
                Some(self.list(ClientState { node: Some(*path), ..me }, out))
            }
            (Phase::Seeking, Reply::Children(children)) => {
                me.line.heard(out);
                match children.iter().find(|path| prefix(**path) == Some(mark(self.id, me.line.round))) {
                    Some(path) => Some(self.listed(ClientState { node: Some(*path), ..me }, children, out)),
                    None => Some(self.create(me, out)),
                }
            }
            (Phase::Listing, Reply::Children(children)) => {
                me.line.heard(out);
                Some(self.listed(me, children, out))
            }
            (Phase::Asking(asked), Reply::Exists { path, there }) if asked == *path => {
                me.line.heard(out);
                Some(self.looked(me, *path, *there, out))
            }
            (Phase::Leaving, Reply::Ok | Reply::NoNode) => {
                me.line.heard(out);
                Some(self.create(ClientState { node: None, ..me }, out))
            }
            (Phase::Deleting { accepted }, Reply::Ok | Reply::NoNode) => {
                me.line.heard(out);
                Some(self.released(me, accepted, out))
            }
            _ => None,
        }
    }
}

/// A node's number.
fn number(path: Path) -> u32 {
    match path {
        Path::Queued { number, .. } => number,
        Path::Plain(_) => 0,
    }
}

fn prefix(path: Path) -> Option<crate::stores::zookeeper::Mark> {
    match path {
        Path::Queued { prefix, .. } => prefix,
        Path::Plain(_) => None,
    }
}

fn wait_of(me: &ClientState) -> Option<(Line, Wait)> {
    match me.phase {
        Phase::Watching(path) => Some((me.line, Wait::Event(path))),
        Phase::Creating
        | Phase::Seeking
        | Phase::Listing
        | Phase::Asking(_)
        | Phase::Leaving
        | Phase::Writing
        | Phase::Deleting { .. } => Some((me.line, Wait::Reply)),
        _ => None,
    }
}

impl LockClient for Client {
    type State = ClientState;

    /// After a crash, the client's old node remains until its session expires.
    fn on_start(&self, saved: Option<Saved>, out: &mut Output) -> ClientState {
        let line = Line::new(saved.unwrap_or_default(), self.sizes.resends, self.sizes.silence);
        self.round_over(ClientState { phase: Phase::Failed, line, node: None, looks: 0 }, Phase::Failed, out)
    }

    fn on_ensemble(&self, me: &ClientState, message: FromEnsemble, out: &mut Output) -> Option<ClientState> {
        let session = me.line.session_of(self.id);
        match message {
            FromEnsemble::Reply { call, reply } if me.line.is_on(call, self.id) => {
                me.line.count_silence(out);
                if call == me.line.call(self.id) { self.on_reply(*me, &reply, out) } else { None }
            }
            FromEnsemble::Changed { session: told, path } if told == session => match me.phase {
                Phase::Asking(watched) | Phase::Watching(watched) if watched == path => {
                    me.line.end_silence(out);
                    Some(self.woken(*me, out))
                }
                _ => None,
            },
            FromEnsemble::Expired { session: told } if told == session && me.line.open => self.cut_off(*me, out),
            FromEnsemble::Reply { .. } | FromEnsemble::Changed { .. } | FromEnsemble::Expired { .. } => None,
        }
    }

    fn on_written(&self, me: &ClientState, call: Call, accepted: bool, out: &mut Output) -> Option<ClientState> {
        let mine = me.phase == Phase::Writing && call == me.line.call(self.id);
        mine.then(|| {
            me.line.heard(out);
            self.release(*me, accepted, out)
        })
    }

    fn on_timeout(&self, me: &ClientState, timer: Timer, out: &mut Output) -> Option<ClientState> {
        match timer {
            Timer::Start => Some(self.acquire(*me, out)),
            Timer::Work => Some(self.work(*me, out)),
            Timer::NoReply => self.ask_again(*me, out),
            Timer::Wake => Some(self.leave(*me, out)),
            Timer::Suspended => self.suspended(*me, out),
            Timer::Ping => {
                me.line.ping(self.id, self.ensemble, out);
                None
            }
            Timer::Session(_) | Timer::Heartbeat => None,
        }
    }

    fn outlook(state: &ClientState) -> Outlook {
        let stance = match state.phase {
            Phase::Idle | Phase::Failed => Stance::Away,
            Phase::Creating | Phase::Seeking | Phase::Listing | Phase::Asking(_) | Phase::Leaving => Stance::Waits,
            Phase::Deleting { .. } => Stance::Waits,
            Phase::Watching(_) => Stance::Pauses,
            Phase::Holding | Phase::Writing => Stance::Believes,
            Phase::Done => Stance::Done,
            Phase::Refused => Stance::Refused,
        };
        Outlook { round: state.line.round, session: state.line.session, stance }
    }
}

/// Whether a node is a client that waits to have the lock.
fn asks(node: &Node<'_, Member<Client>>) -> bool {
    match node.state {
        Some(State::Client(client)) => match client.phase {
            Phase::Creating
            | Phase::Seeking
            | Phase::Listing
            | Phase::Asking(_)
            | Phase::Watching(_)
            | Phase::Leaving => true,
            Phase::Idle
            | Phase::Holding
            | Phase::Writing
            | Phase::Deleting { .. }
            | Phase::Done
            | Phase::Refused
            | Phase::Failed => false,
        },
        Some(State::Ensemble(_) | State::Resource(_)) | None => false,
    }
}

impl Lock for ZookeeperQueue {
    fn stance(state: &StateOf<Self>) -> Option<Stance> {
        properties::stance::<Client>(state)
    }

    fn has_released(&self, state: &StateOf<Self>) -> bool {
        let State::Client(client) = state else { return false };
        client.phase == Phase::Done || self.params.rounds == 0 && matches!(client.phase, Phase::Deleting { .. })
    }
}

impl ZookeeperClients for ZookeeperQueue {
    type Client = Client;
}

impl ZookeeperQueue {
    /// Whether sessions end by the clock, and an election gives them their whole timeout again.
    fn notices_elections(&self) -> bool {
        self.params.elections && self.params.sessions_end && self.params.session_timeout > 0
    }
}

fn all_properties() -> Vec<Property<ZookeeperQueue>> {
    let mut properties = vec![
        mutual_exclusion(),
        properties::in_order(),
        properties::no_herd(),
        properties::no_stale_write(),
        properties::nodes_freed(),
        no_waiter(),
        lockout_free(asks),
        deadlock_free(asks, believes::<ZookeeperQueue>),
        contention(),
        refusal(),
    ];
    properties.extend([handover(), all_done(), properties::expiry()]);
    properties
}
