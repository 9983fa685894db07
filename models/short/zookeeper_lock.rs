//! A lock in ZooKeeper: the client that creates an ephemeral node has it.
//!
//! Why it works. `create` fails if the node exists, so it succeeds for one session at a time. The others read the node
//! with a watch, and try again when it is gone. The node is ephemeral: it ends with its session, so a client that
//! crashes frees the lock. ZooKeeper refuses the requests of a session that has ended, so a former holder cannot delete
//! the node of the next. But ZooKeeper cannot tell a slow client from a dead one, and may end the session of a holder.
//! Then two clients believe that they have the lock. The resource still keeps their writes in order, by a *fencing
//! token*: the number of the transaction that created the node.
//!
//! A session outlives its connection. A client that connects again repeats its last read, which sets its watch again.
//! It cannot know whether an unanswered `create` or `delete` has happened, so it first looks for a node of its own.
//!
//! Not modelled: the replication of the ensemble (it is one node that saves every change), the length of the session
//! timeout, and the queue of sequential nodes, which makes the lock fair. The ensemble is quorate's model of ZooKeeper,
//! so a variant can also use sequential nodes, children and versions.
//!
//! ```text
//! quorate check zookeeper-lock -p sessions_end=true --assume timely-sessions --crashes 1
//! quorate check zookeeper-lock -p sessions_end=true  # violates mutual-exclusion
//! ```

use quorate::model::{Environment, Hints};
use quorate_stores::server::zookeeper::{Change, CreateMode, Error, Reply, Request, Stat, ZooKeeper};
use quorate_stores::server::{Expiry, Session, Store, Word};

/// The properties look for a client's node among all children of the root, so a variant can add a sequence number.
const PATH: &str = "/lock";
/// It has no effect here, because a session may expire at any moment.
const TIMEOUT_MS: u32 = 10_000;

quorate::protocol! {
    /// A lock by one ephemeral node of ZooKeeper.
    pub protocol ZookeeperLock;
    source "Hunt, Konar, Junqueira and Reed, ZooKeeper: Wait-free coordination for Internet-scale systems (2010), 2.4; \
            ZooKeeper Programmer's Guide, https://zookeeper.apache.org/doc/current/zookeeperProgrammers.html";

    params {
        /// The number of clients.
        clients = 2 in 1..=9,
        /// Whether a session may expire.
        sessions_end = false,
    }
    deviations {
        /// The node stays when its session ends.
        NotEphemeral breaks nodes_freed,
        /// A client waits for its watch although the node is already gone.
        MissDelete breaks all_served,
        /// A client whose session has ended deletes in a new one.
        PlainDelete breaks no_wrong_delete,
        /// A client repeats an unanswered `create`, and then waits for its own node.
        RepeatCreate breaks all_served,
        /// A client repeats an unanswered `delete`.
        RepeatDelete breaks no_wrong_delete,
        /// The resource accepts every write.
        NoFencing breaks no_stale_write,
        /// A resource that restarts forgets the last token.
        FenceNotSaved breaks no_stale_write,
    }

    type Token = u32;
    /// Each request and answer begins with the number of the client's session.
    enum Msg { Request(u8, Request), Reply(u8, Reply), Write(u8, Token), Written(u8), Closed }
    enum Timer { Store(Expiry) }
    enum Phase { Asking, Waiting, Holding, Done, Expired }

    role client: [Client; params.clients] {
        /// What a lost connection would interrupt: its last request, if that lacks its answer or sets a watch.
        pending: Option<Request>,
        /// How many requests on this connection lack their answers, which come in order.
        unanswered: u8,
        /// While it looks for its own node: the paths that remain. It is reading the last of them.
        candidates: Option<Vec<String>>,
        /// The number of its latest session. It is saved only to stand for the new id that ZooKeeper would assign.
        saved session: u8,
        phase: Phase = Phase::Asking,
        token: Token,
    }
    role ensemble: Ensemble {
        saved zookeeper: ZooKeeper = ZooKeeper::new(TIMEOUT_MS),
        /// The number of the session on each client's connection.
        connected: BTreeMap<Id, u8>,
    }
    role resource: Resource {
        /// The token of the last write.
        saved token: Token,
        /// The client of the last write. Only a property reads it.
        saved writer: Option<Id>,
    }
    connect client, ensemble => Msg::Closed;
    connect client, resource => Msg::Closed;

    /// At most one client believes that it has the lock.
    always mutual_exclusion(client) { client.iter().filter(|c| c.phase == Phase::Holding).count() <= 1 }
    /// A holder keeps its node for as long as its session lasts.
    always no_wrong_delete(client, ensemble) {
        let mut holders = client.iter().filter(|c| c.phase == Phase::Holding).map(|c| Session::new(c.id(), c.session));
        holders.all(|session| ensemble.owners().contains(&session) || ensemble.ended().contains(&session))
    }
    /// While a client that has written still has the node, its write is the last one.
    always owner_writes(client, ensemble, resource) {
        let mut replaced = client.iter().filter(|c| c.phase == Phase::Done && resource.writer != Some(c.id()));
        !replaced.any(|c| ensemble.owners().contains(&Session::new(c.id(), c.session)))
    }
    /// The resource's token never falls, even in a crash. So it accepts no write after one with a newer grant.
    always_step no_stale_write(resource) { resource.after.token >= resource.before.token }
    /// The ensemble undoes no transaction, even in a crash.
    always_step irrevocable(ensemble) { ensemble.after.last_zxid() >= ensemble.before.last_zxid() }
    /// The node can still be deleted.
    always_possible nodes_freed(ensemble) { ensemble.owners().is_empty() }
    /// In the end, every client that is up has had the lock, or has lost its session.
    no_deadlock all_served(client, ensemble) {
        let mut unserved = client.iter().filter(|c| c.is_up() && c.phase != Phase::Done);
        unserved.all(|c| ensemble.ended().contains(&Session::new(c.id(), c.session)))
    }
    /// The resource accepts the write of a second holder.
    sometimes written(resource) { resource.token >= 2 }
    /// A client finds the lock taken.
    sometimes contention(client) { client.iter().any(|c| c.phase == Phase::Waiting) }
    /// A client has the lock after another.
    sometimes handover(client) {
        client.iter().any(|c| c.phase == Phase::Done) && client.iter().any(|c| c.phase == Phase::Holding)
    }

    /// The session of a holder does not end.
    assume timely_sessions(client, ensemble) {
        let mut holders = client.iter().filter(|c| c.phase == Phase::Holding);
        holders.all(|c| !ensemble.ended().contains(&Session::new(c.id(), c.session)))
    }

    impl {
        /// The ensemble is one server, so it does not lag.
        fn assumes_kind_stores(&self) -> bool {
            true
        }

        const GUARDS: &'static [&'static str] = &["timely-sessions"];

        fn hints(params: &Params, _: &Environment) -> Hints {
            Hints::default().assumes_if(!params.sessions_end, "no holder expires", "-p sessions_end=true")
        }
    }
}

// The properties call these methods. So they read only the results, and the searches can skip more states.
impl Ensemble {
    fn ended(&self) -> BTreeSet<Session> {
        self.zookeeper.ended_sessions().collect()
    }

    /// The sessions whose nodes still exist. The data of a node names its creator, even if it is not ephemeral.
    fn owners(&self) -> BTreeSet<Session> {
        let nodes = self.zookeeper.children("/").filter_map(|name| self.zookeeper.get(&format!("/{name}")));
        nodes.filter_map(|(data, _)| data.as_token()).map(|(client, number)| Session::new(client, number)).collect()
    }

    fn last_zxid(&self) -> u32 {
        self.zookeeper.last_zxid()
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.session += 1; // a session begins with its first request
        self.acquire(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Reply(session, reply) if session == self.session => self.receive(reply, cx),
            Msg::Closed if cx.sender() == cx.ensemble => self.reconnect(cx),
            Msg::Closed if self.phase == Phase::Holding => cx.reply(Msg::Write(self.session, self.token)),
            Msg::Written(session) if session == self.session => self.release(cx),
            _ => {} // an answer to an earlier session
        }
    }
}

impl Client {
    fn acquire(&mut self, cx: &mut Cx) {
        let mode = CreateMode::default().ephemeral(!cx.has(Deviation::NotEphemeral));
        self.send(Phase::Asking, Request::Create(PATH.into(), Word::token(cx.id(), self.session), mode), cx);
    }

    /// The recipe, from top to bottom.
    fn on_reply(&mut self, reply: Reply, cx: &mut Cx) {
        match (self.phase, reply) {
            (Phase::Asking, Reply::Created(_, stat)) => {
                self.phase = Phase::Holding;
                self.token = stat.czxid;
                cx.send(cx.resource, Msg::Write(self.session, self.token));
            }
            // Another client has the lock, so read its node with a watch.
            (Phase::Asking, Reply::Error(Error::NodeExists)) => {
                self.send(Phase::Waiting, Request::Get(PATH.into(), true), cx);
            }
            // The node has gone before the read. That sets no watch, so no event will come.
            (Phase::Waiting, Reply::Error(Error::NoNode)) if !cx.has(Deviation::MissDelete) => self.acquire(cx),
            (Phase::Waiting, Reply::Watched(_, Change::Deleted)) => self.acquire(cx),
            // The client gives up. A holder does not: its write is already on the way.
            (Phase::Asking | Phase::Waiting, Reply::Expired | Reply::Error(Error::SessionExpired)) => {
                self.phase = Phase::Expired;
            }
            (Phase::Done, Reply::Error(Error::SessionExpired)) if cx.has(Deviation::PlainDelete) => {
                self.session += 1;
                self.release(cx);
            }
            _ => {}
        }
    }

    /// Deletes the node. If the session has ended, the node may be another client's, and ZooKeeper refuses.
    fn release(&mut self, cx: &mut Cx) {
        self.send(Phase::Done, Request::Delete(PATH.into(), None), cx);
    }

    fn send(&mut self, next: Phase, request: Request, cx: &mut Cx) {
        self.phase = next;
        self.pending = Some(request.clone());
        self.candidates = None;
        self.transmit(request, cx);
    }
}

// Lost connections. The recipe above sees none of this, and its node may have any name.
impl Client {
    fn reconnect(&mut self, cx: &mut Cx) {
        self.unanswered = 0;
        let is_in_doubt = match self.pending {
            Some(Request::Create(..)) => !cx.has(Deviation::RepeatCreate),
            Some(Request::Delete(..)) => !cx.has(Deviation::RepeatDelete),
            _ => false,
        };
        if is_in_doubt {
            self.candidates = Some(Vec::new());
            self.transmit(Request::Children("/".into(), false), cx);
        } else if let Some(request) = self.pending.clone() {
            self.transmit(request, cx);
        }
    }

    fn receive(&mut self, reply: Reply, cx: &mut Cx) {
        if !matches!(reply, Reply::Watched(..) | Reply::Expired) {
            self.unanswered -= 1;
        }

        let Some(mut paths) = self.candidates.take() else { return self.deliver(reply, cx) };
        match (paths.pop(), reply) {
            (_, Reply::Children(names, _)) => paths = names.iter().map(|name| format!("/{name}")).collect(),
            (Some(path), Reply::Data(data, stat)) if data == Word::token(cx.id(), self.session) => {
                return self.resume(Some((path, stat)), cx);
            }
            (_, Reply::Data(..) | Reply::Error(Error::NoNode)) => {}
            (_, expired) => return self.deliver(expired, cx),
        }

        let Some(next) = paths.last() else { return self.resume(None, cx) };
        self.transmit(Request::Get(next.clone(), false), cx);
        self.candidates = Some(paths);
    }

    /// Gives the recipe the lost answer if the change has happened, and otherwise repeats the request.
    fn resume(&mut self, own_node: Option<(String, Stat)>, cx: &mut Cx) {
        match (self.pending.clone(), own_node) {
            (Some(Request::Create(..)), Some((path, stat))) => self.deliver(Reply::Created(path, stat), cx),
            (Some(Request::Delete(..)), None) => self.deliver(Reply::Done, cx),
            (Some(request), _) => self.transmit(request, cx),
            (None, _) => {}
        }
    }

    fn deliver(&mut self, reply: Reply, cx: &mut Cx) {
        use Request::{Children, Exists, Get};
        if self.unanswered == 0 {
            self.pending.take_if(|last| !matches!(last, Get(_, true) | Exists(_, true) | Children(_, true)));
        }
        self.on_reply(reply, cx);
    }

    fn transmit(&mut self, request: Request, cx: &mut Cx) {
        self.unanswered += 1;
        cx.send(cx.ensemble, Msg::Request(self.session, request));
    }
}

impl Role for Ensemble {
    // A restart keeps the nodes and the sessions, but no watch.
    fn on_start(&mut self, cx: &mut Cx) {
        for (expiry, _) in self.zookeeper.restart().timers {
            allow_expiry(expiry, cx);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Request(number, request) = msg else {
            // The session loses its watches. Only `allow_expiry` ends it, so the store's timer is not set.
            if let Some(number) = self.connected.remove(&cx.sender()) {
                send_replies(self.zookeeper.disconnect(Session::new(cx.sender(), number)).replies, cx);
            }
            return;
        };

        self.connected.insert(cx.sender(), number);
        let session = Session::new(cx.sender(), number);
        if !self.zookeeper.has_session(session) {
            allow_expiry(Expiry::Session(session), cx);
        }
        send_replies(self.zookeeper.serve(session, &request).replies, cx);
    }

    fn on_timer(&mut self, Timer::Store(expiry): Timer, cx: &mut Cx) {
        send_replies(self.zookeeper.expire(&expiry).replies, cx);
    }
}

/// Lets a session expire at any moment from now on, whether its client is dead or only slow.
fn allow_expiry(expiry: Expiry, cx: &mut Cx) {
    if cx.params.sessions_end {
        cx.set_timer(Timer::Store(expiry));
    }
}

fn send_replies(replies: Vec<(Session, Reply)>, cx: &mut Cx) {
    for (session, reply) in replies {
        cx.send(session.client(), Msg::Reply(session.number(), reply));
    }
}

impl Role for Resource {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::FenceNotSaved) {
            self.token = 0;
        }
    }

    // The test and the write are one step.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Write(session, token) = msg else { return };
        if token >= self.token || cx.has(Deviation::NoFencing) {
            self.token = token;
            self.writer = Some(cx.sender());
        }
        cx.reply(Msg::Written(session));
    }
}
