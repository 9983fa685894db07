//! A lock in ZooKeeper by a queue of ephemeral nodes. Each client watches its predecessor, so that a release wakes one
//! client.
//!
//! How can a release wake one client, and not all that wait?
//!
//! A, B and C create the nodes 1, 2 and 3. A holds the lock, B watches node 1, and C watches node 2. If B's session
//! ends, C lists the nodes again, finds node 1 before its own, and watches that.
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

use quorate::model::{Assumption, Environment, Facts, Hints, Node, Property, Step};
use serde::Serialize;

use super::properties::{self, Wait, ZookeeperClients};
use super::{Fact, Fence, Ledger, Line, Outlook, Service, Storage, View, ledger, mark, numbering};
use crate::locks::defaults::is_default;
use crate::locks::properties::{
    Lock, Stance, all_done, believes, contention, deadlock_free, handover, lockout_free, mutual_exclusion, no_waiter,
    refusal,
};
use crate::stores::zookeeper::{Call, Command, FromEnsemble, NewPath, Path, Reply, Tree};

quorate::protocol! {
    /// Lock in ZooKeeper by a queue of ephemeral nodes.
    pub protocol ZookeeperQueue;
    source "Hunt, Konar, Junqueira and Reed 2010, ZooKeeper, 2.4; ZooKeeper recipes, Locks, \
            https://zookeeper.apache.org/doc/current/recipes.html; Burrows 2006, 2.4";
    modelled "Commands, replies, events, writes and acknowledgements one by one; reconnecting; crashes of clients and \
              resource; sessions that end at any moment, or in time where that is assumed; unbounded rounds; in timed \
              mode, the session timeout, pings and suspended connections";
    left_out "Read locks and revocation. The ensemble's replication, which makes its writes linearizable";

    params {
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

    /// The messages, which all locks in ZooKeeper share.
    type Msg = super::Msg;
    /// Their timers.
    type Timer = super::Timer;
    /// The nodes, sessions and watches of ZooKeeper.
    type Ensemble = Tree;
    /// The state of the resource.
    type Resource = Fence;

    let service: Service = Service::new(params.sessions_end, params.session_timeout, params.elections);

    role client: [Client; params.clients]
        from Client { phase: Phase::Idle, line: Line::new(params.resends, params.silence), node: None, looks: 0 };
    role ensemble: Ensemble from Tree::new(numbering(params.rounds, params.clients));
    role resource: Resource from Fence::default();
    storage Storage;
    tagged;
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
        /// Without resends, a client waits for each reply without limit.
        fn assumes_reliable_links(&self) -> bool {
            self.params.resends == 0
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            // Numbers that wrap around have no order.
            let counted = self.params.rounds > 0;
            let number = |state: &State| match state {
                State::Client(Client { node: Some(node), .. }) if counted => number(*node),
                _ => 0,
            };
            ledger::observe::<Self>(step, number, facts);
        }

        const GUARDS: &'static [&'static str] = &["timely-sessions", "patient-clients"];
        const RETRY_BOUND: Option<&'static str> = Some("enough-resends");

        fn assumptions() -> Vec<Assumption<Self>> {
            properties::assumptions(|lock: &Self| lock.params.resends, wait_of)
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

/// The stateright actor of each node.
pub type Member = quorate::short::Member<ZookeeperQueue>;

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
pub struct Client {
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
    #[serde(skip_serializing_if = "is_default")]
    pub looks: u8,
}

impl Role for Client {
    /// After a crash, the client's old node remains until its session expires.
    fn on_start(&mut self, cx: &mut Cx) {
        self.line.restore(cx.saved());
        self.round_over(Phase::Failed, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::FromEnsemble(message) => self.on_ensemble(message, cx),
            Msg::Written { call, accepted } => self.on_written(call, accepted, cx),
            Msg::Request(_) | Msg::Write(_) => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Start => self.acquire(cx),
            Timer::Work => self.work(cx),
            Timer::NoReply => self.ask_again(cx),
            Timer::Wake => self.leave(cx),
            Timer::Suspended => self.suspended(cx),
            Timer::Ping => {
                self.line.ping(cx.id(), cx.ensemble, cx.out());
            }
            Timer::Session(_) | Timer::Heartbeat => {}
        }
    }
}

impl Client {
    fn on_ensemble(&mut self, message: FromEnsemble, cx: &mut Cx) {
        let session = self.line.session_of(cx.id());
        match message {
            FromEnsemble::Reply { call, reply } if self.line.is_on(call, cx.id()) => {
                self.line.count_silence(cx.out());
                if call == self.line.call(cx.id()) {
                    self.on_reply(&reply, cx);
                }
            }
            FromEnsemble::Changed { session: told, path } if told == session => match self.phase {
                Phase::Asking(watched) | Phase::Watching(watched) if watched == path => {
                    self.line.end_silence(cx.out());
                    self.woken(cx);
                }
                _ => {}
            },
            FromEnsemble::Expired { session: told } if told == session && self.line.open => self.cut_off(cx),
            FromEnsemble::Reply { .. } | FromEnsemble::Changed { .. } | FromEnsemble::Expired { .. } => {}
        }
    }

    fn on_written(&mut self, call: Call, accepted: bool, cx: &mut Cx) {
        if self.phase == Phase::Writing && call == self.line.call(cx.id()) {
            self.line.heard(cx.out());
            self.release(accepted, cx);
        }
    }

    fn ask(&mut self, phase: Phase, command: Command, cx: &mut Cx) {
        let step = match phase {
            Phase::Seeking => 1,
            Phase::Leaving => 2,
            Phase::Deleting { .. } => 3,
            Phase::Listing => 4 + 2 * self.looks,
            Phase::Asking(_) => 5 + 2 * self.looks,
            _ => 0,
        };
        self.line = self.line.at(step);
        self.line.ask(cx.id(), cx.ensemble, command, cx.out());
        self.phase = phase;
    }

    /// The caller wants the lock. Recipe, step 1: `create` of an ephemeral node with a number.
    fn acquire(&mut self, cx: &mut Cx) {
        self.line = self.line.begin(cx.params.rounds, cx.out());
        self.node = None;
        self.line.count_silence(cx.out());
        self.create(cx);
    }

    fn create(&mut self, cx: &mut Cx) {
        let data = mark(cx.id(), self.line.round);
        let prefix = (!cx.has(Deviation::NoMark)).then_some(data);
        let ephemeral = !cx.has(Deviation::NotEphemeral);
        self.ask(Phase::Creating, Command::Create { path: NewPath::Queued(prefix), data, ephemeral }, cx);
    }

    /// Step 2: `getChildren`, without a watch.
    fn list(&mut self, cx: &mut Cx) {
        self.ask(Phase::Listing, Command::Children, cx);
    }

    /// It checks again which node is first.
    fn list_again(&mut self, cx: &mut Cx) {
        self.looks = if cx.params.rounds == 0 { 0 } else { self.looks + 1 };
        self.list(cx);
    }

    /// Step 3: the client whose node is first has the lock. Step 4: any other asks for a watch on the node before its
    /// own.
    fn listed(&mut self, children: &[Path], cx: &mut Cx) {
        let mine = self.node.expect("a listing client has a node");
        let before = children.iter().filter_map(|path| Some((Self::distance(*path, mine, cx)?, *path)));
        let after = children.iter().filter_map(|path| Some((Self::distance(mine, *path, cx)?, *path)));
        let Some((_, nearest)) = before.clone().min() else { return self.hold(cx) };
        let path = if cx.has(Deviation::WatchLowest) {
            before.max().map_or(nearest, |(_, lowest)| lowest)
        } else if cx.has(Deviation::WatchLast) {
            after.max().map_or(nearest, |(_, last)| last)
        } else {
            nearest
        };
        self.ask(Phase::Asking(path), Command::Exists { path, watch: true }, cx);
    }

    /// The distance between two nodes in the queue. Only their numbers count, because the prefixes are unordered.
    fn distance(before: Path, after: Path, cx: &Cx) -> Option<u32> {
        if cx.has(Deviation::SortByName) {
            return (prefix(before) > prefix(after)).then_some(1);
        }
        numbering(cx.params.rounds, cx.params.clients).distance(number(before), number(after))
    }

    /// Step 5: if the node was gone before the watch was set, nothing will wake this client: it checks again.
    fn looked(&mut self, path: Path, there: bool, cx: &mut Cx) {
        if there || cx.has(Deviation::NoRecheck) {
            self.line.listen(cx.out());
            if cx.has(Deviation::LosePatience) {
                cx.set_timer(Timer::Wake);
            }
            self.phase = Phase::Watching(path);
            return;
        }
        self.list_again(cx);
    }

    /// Gives up its place after a timeout. Only with `lose-patience`.
    fn leave(&mut self, cx: &mut Cx) {
        let path = self.node.expect("a waiting client has a node");
        self.ask(Phase::Leaving, Command::Delete { path, guard: None }, cx);
    }

    /// Step 6: the node is gone, and this client checks whether it is first: the one before may have died waiting.
    fn woken(&mut self, cx: &mut Cx) {
        self.line.heard(cx.out());
        cx.cancel_timer(Timer::Wake);
        if cx.has(Deviation::AssumeOnWatch) {
            return self.hold(cx);
        }
        self.list_again(cx);
    }

    fn hold(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Work);
        self.phase = Phase::Holding;
        self.looks = 0;
    }

    /// The caller writes, with the number of its node, and waits for the acknowledgement before it releases.
    fn work(&mut self, cx: &mut Cx) {
        let grant = number(self.node.expect("a holder has a node"));
        self.line.write(cx.id(), cx.resource, if cx.params.rounds == 0 { 0 } else { grant }, cx.out());
        self.phase = Phase::Writing;
    }

    /// The caller is done, and deletes its node. No other node ever has that name.
    fn release(&mut self, accepted: bool, cx: &mut Cx) {
        let path = self.node.expect("a releasing client has a node");
        self.ask(Phase::Deleting { accepted }, Command::Delete { path, guard: None }, cx);
    }

    /// Ends a round.
    fn round_over(&mut self, phase: Phase, cx: &mut Cx) {
        self.phase = phase;
        self.line = self.line.at(0).at_rest(cx.out());
        self.node = None;
        self.looks = 0;
        if self.line.was_last(cx.params.rounds) {
            return;
        }
        cx.set_timer(Timer::Start);
        self.phase = Phase::Idle;
    }

    /// The session has expired, so the client has lost its node and the lock.
    fn cut_off(&mut self, cx: &mut Cx) {
        self.line = self.line.closed();
        match self.phase {
            Phase::Idle | Phase::Done | Phase::Refused | Phase::Failed => {}
            Phase::Deleting { accepted } => self.released(accepted, cx),
            Phase::Creating
            | Phase::Seeking
            | Phase::Listing
            | Phase::Asking(_)
            | Phase::Watching(_)
            | Phase::Leaving
            | Phase::Holding
            | Phase::Writing => {
                cx.cancel_timer(Timer::Work);
                cx.cancel_timer(Timer::Wake);
                self.line.heard(cx.out());
                self.round_over(Phase::Failed, cx);
            }
        }
    }

    /// The connection is suspended, and the session may have expired (Curator, Tech Note 12). A holder stops until it
    /// has reconnected and checked its node. If no reconnection is left, the round ends.
    fn suspended(&mut self, cx: &mut Cx) {
        let holds = matches!(self.phase, Phase::Holding | Phase::Writing);
        if holds && cx.has(Deviation::KeepLockWhenSuspended) {
            return;
        }
        if self.line.resends_left == 0 {
            return self.cut_off(cx);
        }
        cx.cancel_timer(Timer::Work);
        self.phase = if holds { Phase::Listing } else { self.phase };
        self.ask_again(cx);
    }

    fn released(&mut self, accepted: bool, cx: &mut Cx) {
        self.round_over(if accepted { Phase::Done } else { Phase::Refused }, cx);
    }

    /// Reconnects and resends after a timeout. `create` is not resent: the mark in the node's name shows whether it was
    /// executed.
    fn ask_again(&mut self, cx: &mut Cx) {
        let keeps_session = !cx.has(Deviation::FormerSession);
        let before = self.line;
        self.line = if keeps_session { self.line.reconnected() } else { self.line.abandoned(cx.out()) };
        self.line.count_silence(cx.out());
        cx.cancel_timer(Timer::Wake);
        match self.phase {
            Phase::Creating if cx.has(Deviation::NoMark) => self.create(cx),
            Phase::Creating | Phase::Seeking => self.ask(Phase::Seeking, Command::Children, cx),
            Phase::Listing | Phase::Asking(_) | Phase::Watching(_) => self.list(cx),
            Phase::Leaving => self.leave(cx),
            Phase::Writing => self.work(cx),
            Phase::Deleting { accepted } if cx.has(Deviation::ForgetRelease) => self.released(accepted, cx),
            Phase::Deleting { accepted } => self.release(accepted, cx),
            // No request is open, so the client keeps its connection.
            Phase::Idle | Phase::Holding | Phase::Done | Phase::Refused | Phase::Failed => self.line = before,
        }
    }

    fn on_reply(&mut self, reply: &Reply, cx: &mut Cx) {
        match (self.phase, reply) {
            (_, Reply::SessionExpired) => self.cut_off(cx),
            (Phase::Creating, Reply::Created { path, .. }) => {
                self.line.heard(cx.out());
                self.node = Some(*path);
                self.list(cx);
            }
            (Phase::Seeking, Reply::Children(children)) => {
                self.line.heard(cx.out());
                match children.iter().find(|path| prefix(**path) == Some(mark(cx.id(), self.line.round))) {
                    Some(path) => {
                        self.node = Some(*path);
                        self.listed(children, cx);
                    }
                    None => self.create(cx),
                }
            }
            (Phase::Listing, Reply::Children(children)) => {
                self.line.heard(cx.out());
                self.listed(children, cx);
            }
            (Phase::Asking(asked), Reply::Exists { path, there }) if asked == *path => {
                self.line.heard(cx.out());
                self.looked(*path, *there, cx);
            }
            (Phase::Leaving, Reply::Ok | Reply::NoNode) => {
                self.line.heard(cx.out());
                self.node = None;
                self.create(cx);
            }
            (Phase::Deleting { accepted }, Reply::Ok | Reply::NoNode) => {
                self.line.heard(cx.out());
                self.released(accepted, cx);
            }
            _ => {}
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

/// What a node waits for, if it is a client.
fn wait_of(state: &State) -> Option<(Line, Wait)> {
    let State::Client(me) = state else { return None };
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

/// Whether a node is a client that waits to have the lock.
fn asks(node: &Node<'_, Member>) -> bool {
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

impl Role for Ensemble {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.service.on_start(self, cx.saved(), cx.out());
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        cx.service.on_msg(self, &msg, cx.out());
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        cx.service.on_timer(self, timer, cx.out());
    }

    fn on_tick(&mut self, lock: &ZookeeperQueue) {
        lock.service.on_tick(self);
    }
}

impl Role for Resource {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Storage::Resource(fence)) = cx.saved() {
            *self = *fence;
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Write(write) = msg {
            self.write(!cx.has(Deviation::NoFencing), cx.sender(), write, cx.out());
        }
    }
}

impl Client {
    fn outlook(&self) -> Outlook {
        let stance = match self.phase {
            Phase::Idle | Phase::Failed => Stance::Away,
            Phase::Creating | Phase::Seeking | Phase::Listing | Phase::Asking(_) | Phase::Leaving => Stance::Waits,
            Phase::Deleting { .. } => Stance::Waits,
            Phase::Watching(_) => Stance::Pauses,
            Phase::Holding | Phase::Writing => Stance::Believes,
            Phase::Done => Stance::Done,
            Phase::Refused => Stance::Refused,
        };
        Outlook { round: self.line.round, session: self.line.session, stance }
    }
}

impl Lock for ZookeeperQueue {
    fn stance(state: &State) -> Option<Stance> {
        if let State::Client(client) = state { Some(client.outlook().stance) } else { None }
    }

    fn has_released(&self, state: &State) -> bool {
        let State::Client(client) = state else { return false };
        client.phase == Phase::Done || self.params.rounds == 0 && matches!(client.phase, Phase::Deleting { .. })
    }
}

impl ZookeeperClients for ZookeeperQueue {
    fn view(state: &State) -> View<'_> {
        match state {
            State::Client(client) => View::Client(client.outlook()),
            State::Ensemble(tree) => View::Ensemble(tree),
            State::Resource(_) => View::Resource,
        }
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
