//! A ZooKeeper ensemble as its clients see it: a tree with any paths and data, sessions, and watches.
//!
//! Source: ZooKeeper's programmer's guide. `quorate conform zookeeper` compares the model with the server.
//!
//! A session begins with its first request. Its client library sends pings, so it lives as long as its connection does.
//! After [`disconnect`](Store::disconnect) or a restart it has no watches, and expires unless a request comes in time.
//! For a client that is silent although it is connected, call [`expire`](Store::expire) without a timer.
//!
//! The server counts the timeout from the last request or ping, and an idle client pings after a third of it. So a
//! session of 9 s ends 6 to 9 s after its connection, and no sooner than 9 s after its last request. The latter needs
//! a [clock](CountDown). A real server also rounds the end up to its `tickTime`, which the model does not.
//!
//! Across a partition the client gets its notice a third of the timeout before that end, unless it keeps sending.
//! In kazoo each request postpones the notice, so the sessions of a cluster do that too.
//!
//! Not modelled: reads from a server that lags behind, `multi`, access control, containers, and persistent watches.

mod wire;

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{CountDown, Countdown, Refusal};
use serde::Serialize;

pub use self::wire::{CreateMode, Error, Reply, Request, Stat};
pub use super::events::Change;
pub(crate) use super::events::Event;
use super::{Effects, Expiry, Session, Store, Word};
use crate::deadlines::Deadlines;
use crate::plain::plain;

/// The state of an ensemble.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
pub struct ZooKeeper {
    /// By path. Invariant: the root and each parent exist, and no owner has ended.
    pub(crate) nodes: BTreeMap<String, (Word, Stat)>,
    /// The number of the last transaction.
    pub(crate) zxid: u32,
    /// All sessions so far, and whether each is alive.
    pub(crate) sessions: BTreeMap<Session, bool>,
    pub(crate) timeout_ms: u32,
    /// The sessions whose timers run.
    pub(crate) disconnected: BTreeSet<Session>,
    pub(crate) watches: BTreeSet<(Session, String, Watch)>,
    /// For each connected session with a recent request: the time until its client must ping.
    #[serde(skip)]
    pub(crate) next_pings: Deadlines<Session>,
}

impl CountDown for ZooKeeper {
    const COUNTDOWN: Countdown = Countdown::ForSessions;

    fn count_down(&mut self, ms: u32) {
        self.next_pings.count_down(ms);
        self.next_pings.remove_ended();
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(crate) enum Watch {
    Node,
    Children,
}

plain! {
    enum Watch { Node, Children }
}

/// The path of the parent, and the name.
fn split(path: &str) -> (&str, &str) {
    let (parent, name) = path.rsplit_once('/').unwrap_or_default();
    (if parent.is_empty() { "/" } else { parent }, name)
}

pub(crate) fn has_valid_path(request: &Request) -> bool {
    let Some(path) = request.path() else { return true };
    let is_sequential = matches!(request, Request::Create(.., mode) if mode.is_sequential);
    let whole = format!("{path}{}", if is_sequential { "0" } else { "" });
    match whole.strip_prefix('/') {
        Some("") => !matches!(request, Request::Delete(..)),
        Some(names) => names.split('/').all(|name| !["", ".", ".."].contains(&name)),
        None => false,
    }
}

fn check_path(request: &Request) {
    if let Some(path) = request.path().filter(|_| !has_valid_path(request)) {
        Refusal::new(format!("ZooKeeper rejects the path {path:?} here; expected one like \"/locks/a\"")).raise();
    }
}

impl ZooKeeper {
    /// An ensemble with only the root, and with this timeout for all sessions.
    pub fn new(timeout_ms: u32) -> Self {
        Self {
            nodes: [("/".to_owned(), ("".into(), Stat::default()))].into(),
            zxid: 0,
            sessions: BTreeMap::new(),
            timeout_ms,
            disconnected: BTreeSet::new(),
            watches: BTreeSet::new(),
            next_pings: Deadlines::default(),
        }
    }

    /// The data and the metadata of a node.
    pub fn get(&self, path: &str) -> Option<(&Word, Stat)> {
        self.nodes.get(path).map(|(data, stat)| (data, *stat))
    }

    /// The names of a node's children, in ascending order.
    pub fn children(&self, path: &str) -> impl DoubleEndedIterator<Item = &str> {
        let all = self.nodes.keys().map(|other| split(other));
        all.filter(move |(parent, name)| *parent == path && !name.is_empty()).map(|(_, name)| name)
    }

    /// The sessions that have expired or were closed.
    pub fn ended_sessions(&self) -> impl Iterator<Item = Session> {
        self.sessions.iter().filter(|(_, is_alive)| !**is_alive).map(|(session, _)| *session)
    }

    /// The number of the last transaction that has created or set a node, or 0.
    pub fn last_zxid(&self) -> u32 {
        self.zxid
    }

    /// Executes a request. Without a session it sets no watch, and creates no ephemeral node.
    pub(crate) fn execute(
        &mut self,
        session: Option<Session>,
        request: &Request,
        effects: &mut Effects<Reply>,
    ) -> Result<Reply, Error> {
        check_path(request);
        let watch = |path: &String, is_wanted: bool, kind| Some((session.filter(|_| is_wanted)?, path.clone(), kind));
        Ok(match request {
            Request::Create(path, data, mode) => self.create(session, path, data, *mode, effects)?,
            Request::Delete(path, version) => {
                if self.stat(path, *version)?.child_count > 0 {
                    return Err(Error::NotEmpty);
                }
                self.delete(path, effects);
                Reply::Done
            }
            Request::Set(path, data, version) => {
                let old = self.stat(path, *version)?;
                self.zxid += 1;
                let stat = Stat { mzxid: self.zxid, version: old.version + 1, ..old };
                self.nodes.insert(path.clone(), (data.clone(), stat));
                self.fire(path, Change::Data, effects);
                Reply::Stat(stat)
            }
            Request::Exists(path, is_watched) => {
                self.watches.extend(watch(path, *is_watched, Watch::Node));
                Reply::Stat(self.stat(path, None)?)
            }
            Request::Get(path, is_watched) => {
                let (data, stat) = self.nodes.get(path).cloned().ok_or(Error::NoNode)?;
                self.watches.extend(watch(path, *is_watched, Watch::Node));
                Reply::Data(data, stat)
            }
            Request::Children(path, is_watched) => {
                let stat = self.stat(path, None)?;
                self.watches.extend(watch(path, *is_watched, Watch::Children));
                Reply::Children(self.children(path).rev().map(str::to_owned).collect(), stat)
            }
            Request::Ping | Request::Sync => Reply::Done,
            Request::Close => {
                session.into_iter().for_each(|session| self.end(session, effects));
                Reply::Done
            }
        })
    }

    fn stat(&self, path: &str, version: Option<u32>) -> Result<Stat, Error> {
        let (_, stat) = self.get(path).ok_or(Error::NoNode)?;
        if version.is_none_or(|version| version == stat.version) { Ok(stat) } else { Err(Error::BadVersion) }
    }

    fn create(
        &mut self,
        session: Option<Session>,
        path: &str,
        data: &Word,
        mode: CreateMode,
        effects: &mut Effects<Reply>,
    ) -> Result<Reply, Error> {
        let parent = self.stat(split(path).0, None)?;
        // `cversion` is the creations plus the deletions, and the number of children is their difference.
        let creations = parent.cversion.midpoint(parent.child_count);
        let path = if mode.is_sequential { format!("{path}{creations:010}") } else { path.to_owned() };
        if self.nodes.contains_key(&path) {
            return Err(Error::NodeExists);
        }
        if parent.owner.is_some() {
            return Err(Error::NoChildrenForEphemerals);
        }
        self.zxid += 1;
        let owner = session.filter(|_| mode.is_ephemeral);
        let stat = Stat { czxid: self.zxid, mzxid: self.zxid, owner, ..Stat::default() };
        self.nodes.insert(path.clone(), (data.clone(), stat));
        self.fire(&path, Change::Created, effects);
        self.update_parent(&path, 1, effects);
        Ok(Reply::Created(path, stat))
    }

    fn delete(&mut self, path: &str, effects: &mut Effects<Reply>) {
        self.nodes.remove(path);
        self.fire(path, Change::Deleted, effects);
        self.update_parent(path, -1, effects);
    }

    fn update_parent(&mut self, path: &str, added_children: i32, effects: &mut Effects<Reply>) {
        let (parent, _) = split(path);
        let (_, stat) = self.nodes.get_mut(parent).expect("each parent exists");
        stat.cversion += 1;
        stat.child_count = stat.child_count.saturating_add_signed(added_children);
        self.fire(parent, Change::Children, effects);
    }

    /// A session with both watches on a deleted node gets one event.
    fn fire(&mut self, path: &str, change: Change, effects: &mut Effects<Reply>) {
        let kind = if change == Change::Children { Watch::Children } else { Watch::Node };
        let fires =
            |watch: &(Session, String, Watch)| watch.1 == path && (watch.2 == kind || change == Change::Deleted);
        let sessions: BTreeSet<Session> =
            self.watches.iter().filter(|watch| fires(watch)).map(|watch| watch.0).collect();
        self.watches.retain(|watch| !fires(watch));
        effects.replies.extend(sessions.into_iter().map(|session| (session, Reply::Watched(path.to_owned(), change))));
    }

    pub(crate) fn is_alive(&self, session: Session) -> bool {
        self.sessions.get(&session) == Some(&true)
    }

    /// How long an idle client waits between two pings.
    fn ping_interval_ms(&self) -> u32 {
        self.timeout_ms / 3
    }

    /// Starts the timer of a session that has lost its connection. The server has heard nothing of it for at most
    /// `silence_ms`.
    fn start_timer(&mut self, session: Session, silence_ms: u64, effects: &mut Effects<Reply>) {
        self.watches.retain(|(other, ..)| *other != session);
        self.next_pings.set(&session, None);

        if self.is_alive(session) && self.disconnected.insert(session) {
            let timeout_ms = u64::from(self.timeout_ms);
            effects.timers.push((Expiry::Session(session), Some(timeout_ms - silence_ms..=timeout_ms)));
        }
    }

    fn stop_timer(&mut self, session: Session, effects: &mut Effects<Reply>) {
        if self.disconnected.remove(&session) {
            effects.cancel_timer(Expiry::Session(session));
        }
    }

    fn end(&mut self, session: Session, effects: &mut Effects<Reply>) {
        self.sessions.insert(session, false);
        self.next_pings.set(&session, None);
        self.stop_timer(session, effects);
        self.watches.retain(|(other, ..)| *other != session);
        let owned = self.nodes.iter().filter(|(_, (_, stat))| stat.owner == Some(session));
        for path in owned.map(|(path, _)| path.clone()).collect::<Vec<_>>() {
            self.delete(&path, effects);
        }
    }
}

impl Store for ZooKeeper {
    type Request = Request;
    type Reply = Reply;

    fn serve(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let is_read = matches!(request, Request::Exists(..) | Request::Get(..) | Request::Children(..));
        if is_read && self.sessions.keys().any(|other| *other != session) {
            crate::kindness::FRESH_READS.note();
        }

        let mut effects = Effects::default();
        self.stop_timer(session, &mut effects);
        let reply = match *self.sessions.entry(session).or_insert(true) {
            true => self.execute(Some(session), request, &mut effects),
            false => Err(Error::SessionExpired),
        };
        self.next_pings.set(&session, self.is_alive(session).then_some(self.ping_interval_ms().into()));
        effects.replies.push((session, reply.unwrap_or_else(Reply::Error)));
        effects
    }

    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        let mut effects = Effects::default();
        let until_ping_ms = self.next_pings.left_ms(&session).unwrap_or(0).unsigned_abs();
        self.start_timer(session, u64::from(self.ping_interval_ms()) - until_ping_ms, &mut effects);
        effects
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Reply> {
        let mut effects = Effects::default();
        if let Expiry::Session(session) = *expiry
            && self.is_alive(session)
        {
            self.end(session, &mut effects);
            effects.replies.push((session, Reply::Expired));
        }
        effects
    }

    /// Each session has its whole timeout again.
    fn restart(&mut self) -> Effects<Reply> {
        self.disconnected.clear();

        let mut effects = Effects::default();
        for session in self.sessions.clone().into_keys() {
            self.start_timer(session, 0, &mut effects);
        }
        effects
    }

    fn has_session(&self, session: Session) -> bool {
        self.sessions.contains_key(&session)
    }

    fn changes_since(&self, before: &Self) -> String {
        crate::text::changes(&before.nodes, &self.nodes, |(data, _)| data.to_string())
    }
}
