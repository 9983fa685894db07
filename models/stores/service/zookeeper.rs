//! A ZooKeeper ensemble with servers that lag, and clients whose pings can stop.
//!
//! A session outlives calls, connections and the server's process, so each command names its own by an *id* that the
//! client has chosen. All else that the server sends is an [`Event`].
//!
//! # Missed pings
//!
//! A client that is paused for two thirds of its timeout can lose its session, although its connection is open. The detour
//! `MissPings` opens a choice of the session that expires. While that is open, the next write is the last of its session: it
//! takes effect, and its answer is lost. That removes no run, since the pings can as well be missed after the write.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use quorate::Id;
use quorate::model::{CountDown, Countdown, Ids, Refusal};

pub(crate) use super::followers::Followers;
use super::{Fate, Service, Setting};
use crate::server::zookeeper::{Error, Event, Reply, Request, ZooKeeper};
use crate::server::{Effects, Expiry, Note, Session, Store, Word};

/// The timeout of a session, unless a model states another.
pub(crate) const TIMEOUT_MS: u32 = 10_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Options {
    /// A session ends up to this long after its timeout.
    pub(crate) tick_time_ms: u32,
    /// How many sessions may expire at any moment, besides those in the pauses of the check.
    pub(crate) expiries: u32,
    /// Whether each client has a server of its own, which may lag.
    pub(crate) has_stale_reads: bool,
    /// In timed mode, how long such a server may take to apply a write. `None` for any time.
    pub(crate) longest_lag_ms: Option<u32>,
    /// Whether a list of children begins with the newest one, and not with the greatest name.
    pub(crate) lists_newest_first: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self { tick_time_ms: 2000, expiries: 0, has_stale_reads: true, longest_lag_ms: None, lists_newest_first: true }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Server {
    pub(crate) options: Options,
    pub(crate) setting: Setting,
    pub(crate) tree: ZooKeeper,
    pub(crate) followers: Followers,
    /// The id that the client has for each session.
    pub(crate) ids: BTreeMap<Session, Word>,
    /// How often pings have been missed in this run.
    pub(crate) missed_count: u32,
    /// Whether the choice of the session that expires for that is open.
    pub(crate) is_missing_pings: bool,
}

impl Default for Server {
    fn default() -> Self {
        Self {
            options: Options::default(),
            setting: Setting::default(),
            tree: ZooKeeper::new(TIMEOUT_MS),
            followers: Followers::default(),
            ids: BTreeMap::new(),
            missed_count: 0,
            is_missing_pings: false,
        }
    }
}

pub(crate) struct Command {
    /// `None` for a property, a user's method, and the first contents.
    pub(crate) session_id: Option<Word>,
    pub(crate) ask: Ask,
}

pub(crate) enum Ask {
    Tree(Request),
    /// A ping that the client sends when it has connected again. The event [`Event::Resumed`] confirms it.
    Resume,
    /// The client has restarted, and has forgotten the ids of its sessions. So it may use them again for new ones.
    Forget,
    /// The client closes its connection, and leaves the session to its timeout.
    #[cfg_attr(not(feature = "python"), expect(dead_code, reason = "only kazoo does that"))]
    Abandon,
}

/// A reply, with the id of the owner in its `Stat`.
pub(crate) struct Answer {
    pub(crate) reply: Reply,
    #[cfg_attr(not(feature = "python"), expect(dead_code, reason = "a client in Rust reads the `Stat`"))]
    pub(crate) owner_id: Option<Word>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) enum Step {
    /// The server of this client applies the next write.
    Apply(Id),
    MissPings,
    /// This session expires. All open calls of its client get `SessionExpired`.
    Expire(Session),
    /// It expires, and its client first notices only that the connection has closed.
    Disconnect(Session),
    /// There is no session that could expire.
    HearPings,
}

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Apply(client) => write!(f, "the server of {client:?} applies the next write"),
            Self::MissPings => f.write_str("misses the pings of a client"),
            Self::Expire(session) => Expiry::Session(session).fmt(f),
            Self::Disconnect(session) => write!(f, "{}, which closes its connection", Expiry::Session(session)),
            Self::HearPings => f.write_str("the pings arrive again"),
        }
    }
}

impl Display for Command {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.ask {
            Ask::Tree(request) => request.fmt(f),
            Ask::Resume => Request::Ping.fmt(f),
            Ask::Forget => f.write_str("open a new session"),
            Ask::Abandon => f.write_str("disconnect without closing the session"),
        }
    }
}

impl Display for Answer {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.reply.fmt(f)
    }
}

fn is_lookup(ask: &Ask) -> bool {
    matches!(ask, Ask::Tree(Request::Exists(..) | Request::Get(..) | Request::Children(..)))
}

fn is_write(ask: &Ask) -> bool {
    matches!(ask, Ask::Tree(Request::Create(..) | Request::Delete(..) | Request::Set(..)))
}

impl Server {
    fn session(&mut self, client: Id, id: &Word) -> Session {
        let mut all = (0..=u8::MAX).map(|number| Session::new(client, number));
        let session = all.find(|session| self.ids.entry(*session).or_insert_with(|| id.clone()) == id);
        session.unwrap_or_else(|| Refusal::new("a client has had more than 256 sessions; bound its rounds").raise())
    }

    /// The clients whose servers may lag.
    fn lagging(&self) -> Ids {
        if self.options.has_stale_reads && self.setting.has_all_races { self.setting.clients } else { Ids::default() }
    }

    /// Executes a request of a client on its server, or on the leader.
    fn serve_session(&mut self, session: Session, ask: &Ask) -> Effects<Reply> {
        let client = session.client();
        let lagging = self.lagging();
        let Self { tree, followers, .. } = self;
        followers.stopped.remove(&client);

        let mut effects = match ask {
            Ask::Resume | Ask::Tree(Request::Ping) => {
                followers.read(client, tree, |it| it.serve(session, &Request::Ping))
            }
            Ask::Tree(request) if is_lookup(ask) => followers.read(client, tree, |it| it.serve(session, request)),
            Ask::Tree(Request::Sync) => {
                followers.catch_up(client, tree).followed_by(tree.serve(session, &Request::Sync))
            }
            Ask::Tree(request) => followers.write(Some(client), lagging, tree, |it| it.serve(session, request)),
            Ask::Forget => unreachable!("it names no session"),
            Ask::Abandon => {
                tree.sessions.entry(session).or_insert(true);
                tree.disconnect(session).followed_by(vec![(session, Reply::Done)].into())
            }
        };
        if matches!(ask, Ask::Tree(Request::Close)) && lagging.contains(client) {
            followers.stopped.insert(client);
        }
        self.sort_children(client, ask, &mut effects);
        effects
    }

    fn serve_client(&mut self, call: Session, id: &Word, ask: &Ask) -> Effects<Answer> {
        let session = self.session(call.client(), id);
        let is_alive = self.tree.sessions.get(&session) != Some(&false);
        let is_last = self.is_missing_pings && is_write(ask) && is_alive && self.may_fall_silent(call.client());

        let mut effects = if is_last { self.close_connection(session) } else { Effects::default() };
        let served = self.serve_session(session, ask);
        effects = effects.followed_by(self.sort_out(served, Some(call)));
        if is_last {
            self.is_missing_pings = false;
            effects.notes.push(Note::Remark("the session expires before the answer"));
            return effects.followed_by(self.end_session(session));
        }

        let is_rejected = effects.replies.iter().any(|(_, answer)| answer.reply == Reply::Error(Error::SessionExpired));
        if is_rejected {
            effects.notes.push(self.event(session, Event::Rejected));
        } else if matches!(ask, Ask::Resume) {
            effects.notes.push(self.event(session, Event::Resumed));
        }
        if is_lookup(ask) && self.options.has_stale_reads && !self.setting.has_all_races {
            effects.notes.push(Note::WithholdsRaces);
        }
        effects
    }

    /// Puts the newest child first. That exposes a client which does not sort, and it does not depend on the names,
    /// which symmetry may change.
    fn sort_children(&self, client: Id, ask: &Ask, effects: &mut Effects<Reply>) {
        let Ask::Tree(Request::Children(parent, _)) = ask else { return };
        let nodes = self.followers.nodes_of(client, &self.tree);
        let czxid = |name: &str| nodes.get(&format!("{}/{name}", parent.trim_end_matches('/'))).map(|it| it.1.czxid);

        if let Some((_, Reply::Children(names, _))) =
            effects.replies.last_mut().filter(|_| self.options.lists_newest_first)
        {
            names.sort_by_cached_key(|name| Reverse(czxid(name)));
        }
    }

    fn event(&self, session: Session, event: Event) -> Note {
        Note::Event { client: session.client(), session_id: Some(self.ids[&session].clone()), event }
    }

    /// Turns what is no reply into events, and passes the reply to `call`.
    fn sort_out(&self, effects: Effects<Reply>, call: Option<Session>) -> Effects<Answer> {
        let mut sorted = Effects::default();
        for (session, reply) in effects.replies {
            match reply {
                Reply::Watched(path, change) => sorted.notes.push(self.event(session, Event::Watched(path, change))),
                Reply::Expired => sorted.notes.push(self.event(session, Event::Expired)),
                reply => {
                    let owner_id = owner(&reply).map(|owner| self.ids[&owner].clone());
                    sorted.replies.extend(call.map(|call| (call, Answer { reply, owner_id })));
                }
            }
        }

        // The timeout starts a second timer, which ends the session.
        for (expiry, time) in effects.timers {
            if let (&Expiry::Session(session), true) = (&expiry, self.rounds_up()) {
                sorted.timers.push((Expiry::Timeout(session), time.clone()));
                sorted.timers.extend(time.is_none().then_some((expiry, None)));
            } else {
                sorted.timers.push((expiry, time));
            }
        }
        sorted
    }

    /// Whether a session outlasts its timeout until the next tick of the server.
    fn rounds_up(&self) -> bool {
        self.setting.is_timed && self.options.tick_time_ms > 0
    }

    fn close_connection(&self, session: Session) -> Effects<Answer> {
        Effects { notes: vec![self.event(session, Event::Closed)], ..Effects::default() }
    }

    fn end_session(&mut self, session: Session) -> Effects<Answer> {
        // The owner learns of the expiry from its server, so that has applied it. An earlier session concerns no client.
        let is_current = self.ids.keys().rfind(|other| other.client() == session.client()) == Some(&session);
        let owner = (is_current && self.tree.is_alive(session)).then_some(session.client());

        let lagging = self.lagging();
        let effects =
            self.followers.write(owner, lagging, &mut self.tree, |tree| tree.expire(&Expiry::Session(session)));
        self.sort_out(effects, None)
    }

    fn may_fall_silent(&self, client: Id) -> bool {
        self.options.expiries > 0 || self.setting.pauses.nodes.contains(client)
    }

    /// How many pauses of clients can outlast a session. Its last ping may be a third of the timeout old.
    fn long_pause_count(&self) -> u32 {
        let Setting { pauses, clients, delay_ms, .. } = self.setting;
        let silence_ms = pauses.longest_ms.map(|ms| u64::from(ms) + u64::from(delay_ms.unwrap_or(0)));
        let is_long = silence_ms.is_none_or(|ms| 3 * ms >= 2 * u64::from(self.tree.timeout_ms));
        if is_long && clients.iter().any(|client| pauses.nodes.contains(client)) { pauses.count.into() } else { 0 }
    }

    fn ways_to_expire(&self) -> Vec<Step> {
        let alive = self.tree.sessions.iter().filter(|(it, is_alive)| **is_alive && self.may_fall_silent(it.client()));
        let ways = Vec::from_iter(alive.flat_map(|(session, _)| [Step::Expire(*session), Step::Disconnect(*session)]));

        // The server learns of a session by its first request, and that may be the write whose answer is lost.
        if ways.is_empty() { vec![Step::HearPings] } else { ways }
    }

    fn applications(&self) -> impl Iterator<Item = Step> {
        self.followers.backlogs.keys().copied().map(Step::Apply)
    }

    /// Whether a server may still lag after time has passed.
    fn has_lasting_lag(&self) -> bool {
        self.setting.is_timed && self.options.longest_lag_ms != Some(0)
    }
}

fn owner(reply: &Reply) -> Option<Session> {
    match reply {
        Reply::Created(_, stat) | Reply::Stat(stat) | Reply::Data(_, stat) | Reply::Children(_, stat) => stat.owner,
        Reply::Done | Reply::Error(_) | Reply::Watched(..) | Reply::Expired | Reply::Resumed => None,
    }
}

fn invitation(client: Id) -> Note {
    Note::Event { client, session_id: None, event: Event::Reachable }
}

impl Store for Server {
    type Request = Command;
    type Reply = Answer;

    fn serve(&mut self, call: Session, Command { session_id, ask }: &Command) -> Effects<Answer> {
        let lagging = self.lagging();
        let effects = match (session_id, ask) {
            (Some(id), _) => return self.serve_client(call, id, ask),
            (None, Ask::Forget) => {
                let of_client = self.ids.iter_mut().filter(|(session, _)| session.client() == call.client());
                of_client.for_each(|(_, id)| *id = "forgotten".into());
                vec![(call, Reply::Done)].into()
            }
            // The client is about to open a session.
            (None, Ask::Tree(Request::Ping)) => {
                self.followers.stopped.remove(&call.client());
                vec![(call, Reply::Done)].into()
            }
            // A method that a client has called counts as its write.
            (None, Ask::Tree(request)) => self.followers.write(Some(call.client()), lagging, &mut self.tree, |tree| {
                let mut effects = Effects::default();
                let reply = tree.execute(None, request, &mut effects).unwrap_or_else(Reply::Error);
                effects.replies.push((call, reply));
                effects
            }),
            (None, Ask::Resume | Ask::Abandon) => Refusal::new("only a client of ZooKeeper has a session").raise(),
        };
        self.sort_out(effects, Some(call))
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Answer> {
        match *expiry {
            Expiry::Session(session) => self.end_session(session),
            Expiry::Timeout(session) => {
                let timer = (Expiry::Session(session), Some(0..=self.options.tick_time_ms.into()));
                Effects { timers: vec![timer], ..Effects::default() }
            }
            _ => Effects::default(),
        }
    }

    fn restart(&mut self) -> Effects<Answer> {
        (self.followers, self.is_missing_pings) = Default::default();
        let timers = self.tree.restart().timers;
        self.sort_out(Effects { timers, ..Effects::default() }, None)
    }

    fn changes_since(&self, before: &Self) -> String {
        self.tree.changes_since(&before.tree)
    }
}

impl CountDown for Server {
    const COUNTDOWN: Countdown = ZooKeeper::COUNTDOWN;

    fn count_down(&mut self, ms: u32) {
        self.tree.count_down(ms);
    }
}

impl Service for Server {
    type Step = Step;

    fn setting(&self) -> &Setting {
        &self.setting
    }

    fn is_read(&self, command: &Command) -> bool {
        matches!(
            command.ask,
            Ask::Tree(Request::Exists(_, false) | Request::Get(_, false) | Request::Children(_, false))
        )
    }

    /// A write can still arrive after its error, but not after the client has connected again.
    fn fate(&self, Command { ask, .. }: &Command, _: bool) -> Fate {
        if is_write(ask) || matches!(ask, Ask::Tree(Request::Close)) { Fate::Last } else { Fate::Lost }
    }

    fn may_linger(&self) -> bool {
        false
    }

    /// The server prompts the client to reconnect, so that the client needs no timer for that.
    fn lose(&mut self, client: Id) -> Effects<Answer> {
        // It may have crashed, and starts again then.
        self.followers.stopped.remove(&client);

        let sessions = self.ids.keys().filter(|session| session.client() == client);
        let timers = sessions.flat_map(|session| self.tree.disconnect(*session).timers).collect();
        Effects { notes: vec![invitation(client)], ..self.sort_out(Effects { timers, ..Effects::default() }, None) }
    }

    fn recover(&mut self) -> Effects<Answer> {
        Effects { notes: self.setting.clients.iter().map(invitation).collect(), ..Effects::default() }
    }

    fn client_of_session_timer(&self, expiry: &Expiry) -> Option<Id> {
        match *expiry {
            Expiry::Timeout(session) => Some(session.client()),
            Expiry::Session(session) if !self.rounds_up() => Some(session.client()),
            _ => None,
        }
    }

    /// All servers share one choice, so that symmetry can rename their clients.
    fn choices(&self) -> Vec<Vec<Step>> {
        let mut choices = vec![self.applications().filter(|_| !self.has_lasting_lag()).collect()];
        choices.extend(self.is_missing_pings.then(|| self.ways_to_expire()));
        choices
    }

    fn timed_steps(&self) -> Vec<(Step, u32)> {
        let longest_ms = self.options.longest_lag_ms.unwrap_or(0);
        self.applications().filter(|_| self.has_lasting_lag()).map(|step| (step, longest_ms)).collect()
    }

    fn detours(&self) -> Vec<Step> {
        let has_budget = self.missed_count < self.options.expiries.saturating_add(self.long_pause_count());
        Vec::from_iter((has_budget && !self.is_missing_pings).then_some(Step::MissPings))
    }

    fn take(&mut self, step: &Step) -> Option<Effects<Answer>> {
        if !matches!(step, Step::Apply(_)) {
            self.is_missing_pings = *step == Step::MissPings;
        }
        Some(match *step {
            Step::Apply(client) => {
                let effects = self.followers.apply_next(client, &mut self.tree)?;
                self.sort_out(effects, None)
            }
            Step::MissPings => {
                self.missed_count += 1;
                Effects::default()
            }
            Step::Expire(session) => self.end_session(session),
            Step::Disconnect(session) => self.close_connection(session).followed_by(self.end_session(session)),
            Step::HearPings => Effects::default(),
        })
    }
}
