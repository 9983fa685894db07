//! ZooKeeper in Python. Its sessions outlive calls, connections and the server's process, so each command names its own.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use quorate::Id;
use quorate::dynamic::Term;
use quorate::model::{CountDown, Refusal};

use super::hosted::{Caveat, Hosted, Outcome, dict, item, or_default};
use crate::deadlines::Deadlines;
use crate::plain::{Plain, tuple};
use crate::server::zookeeper::{Change, Error, Reply, Request, Stat, ZooKeeper};
use crate::server::{Effects, Expiry, Session, Store};

#[derive(Clone)]
pub(super) struct Ensemble {
    tree: ZooKeeper,
    /// The id that the client has for each session.
    ids: BTreeMap<Session, Term>,
    /// Each is the id of a session, the name of an event, and its path.
    events: Vec<Term>,
}

pub(super) struct Command {
    /// `None` for a property, a user's method, and the first contents.
    session_id: Option<Term>,
    request: Request,
}

/// A reply, with the id of the owner in its `Stat`.
pub(super) struct Answer {
    reply: Reply,
    owner_id: Option<Term>,
}

impl Display for Command {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.request.fmt(f)
    }
}

impl Display for Answer {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.reply.fmt(f)
    }
}

impl Ensemble {
    fn session(&mut self, client: Id, id: &Term) -> Session {
        let mut all = (0..=u8::MAX).map(|number| Session::new(client, number));
        let session = all.find(|session| self.ids.entry(*session).or_insert_with(|| id.clone()) == id);
        session.unwrap_or_else(|| Refusal::new("a client has had more than 256 sessions; bound its rounds").raise())
    }

    /// Keeps the events, and passes the reply to `call`.
    fn sort_out(&mut self, effects: Effects<Reply>, call: Option<Session>) -> Effects<Answer> {
        let mut replies = Vec::new();
        for (session, reply) in effects.replies {
            let (event, path) = match reply {
                Reply::Watched(path, Change::Created) => ("CREATED", Some(path)),
                Reply::Watched(path, Change::Deleted) => ("DELETED", Some(path)),
                Reply::Watched(path, Change::Data) => ("CHANGED", Some(path)),
                Reply::Watched(path, Change::Children) => ("CHILD", Some(path)),
                Reply::Expired => ("LOST", None),
                reply => {
                    let owner_id = owner(&reply).map(|owner| self.ids[&owner].clone());
                    replies.extend(call.map(|call| (call, Answer { reply, owner_id })));
                    continue;
                }
            };
            self.events.push((self.ids[&session].clone(), event, path).term());
        }
        Effects { replies, timers: effects.timers }
    }
}

fn owner(reply: &Reply) -> Option<Session> {
    match reply {
        Reply::Created(_, stat) | Reply::Stat(stat) | Reply::Data(_, stat) | Reply::Children(_, stat) => stat.owner,
        Reply::Done | Reply::Error(_) | Reply::Watched(..) | Reply::Expired => None,
    }
}

impl Store for Ensemble {
    type Request = Command;
    type Reply = Answer;

    fn serve(&mut self, call: Session, Command { session_id, request }: &Command) -> Effects<Answer> {
        let mut effects = Effects::default();
        if let Some(id) = session_id {
            let session = self.session(call.client(), id);
            effects = self.tree.serve(session, request);
        } else {
            let reply = self.tree.execute(None, request, &mut effects).unwrap_or_else(Reply::Error);
            effects.replies.push((call, reply));
        }
        self.sort_out(effects, Some(call))
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Answer> {
        let effects = self.tree.expire(expiry);
        self.sort_out(effects, None)
    }

    fn restart(&mut self) -> Effects<Answer> {
        Effects { timers: self.tree.restart().timers, ..Effects::default() }
    }

    fn changes_since(&self, before: &Self) -> String {
        self.tree.changes_since(&before.tree)
    }
}

impl CountDown for Ensemble {
    fn count_down(&mut self, ms: u32) {
        self.tree.count_down(ms);
    }
}

impl Hosted for Ensemble {
    fn load(stored: &Term, live: &Term, _: &Term) -> Option<Self> {
        let mut tree = ZooKeeper::new(or_default(item(stored, "timeout"))?);
        tree.nodes.append(&mut or_default(item(stored, "nodes"))?);
        tree.zxid = or_default(item(stored, "zxid"))?;
        tree.sessions = or_default(item(stored, "sessions"))?;
        tree.disconnected = or_default(&live[0])?;
        tree.watches = or_default(&live[1])?;
        tree.next_pings = Deadlines(Plain::read(&live[2])?);
        Some(Self { tree, ids: or_default(item(stored, "ids"))?, events: Vec::new() })
    }

    fn save(&self) -> (Term, Term) {
        let ZooKeeper { nodes, zxid, sessions, timeout_ms, disconnected, watches, next_pings } = &self.tree;
        let stored = dict([
            ("nodes", nodes.term()),
            ("zxid", zxid.term()),
            ("sessions", sessions.term()),
            ("timeout", timeout_ms.term()),
            ("ids", self.ids.term()),
        ]);
        (stored, tuple([disconnected.term(), watches.term()].into_iter().chain(next_pings.0.as_ref().map(Plain::term))))
    }

    fn request(command: &Term) -> Option<Command> {
        Plain::read(command).map(|(session_id, request)| Command { session_id, request })
    }

    fn outcome(Answer { reply, owner_id }: Answer) -> Outcome {
        let with = |value: Term, Stat { czxid, mzxid, version, cversion, child_count, .. }: Stat| {
            let numbers = [czxid, mzxid, version, cversion].map(|number| number.term());
            tuple([value, tuple(numbers.into_iter().chain([owner_id.unwrap_or(Term::Int(0)), child_count.term()]))])
        };
        Ok(match reply {
            Reply::Created(path, stat) => with(path.term(), stat),
            Reply::Stat(stat) => with(Term::Null, stat),
            Reply::Data(data, stat) => with(data.term(), stat),
            Reply::Children(names, stat) => with(Term::List(names.iter().map(Plain::term).collect()), stat),
            Reply::Done => Term::Bool(true),
            Reply::Watched(..) | Reply::Expired => unreachable!("an event answers no call"),
            Reply::Error(error) => {
                let (name, message) = match error {
                    Error::NoNode => ("NoNodeError", "the node or its parent is missing"),
                    Error::BadVersion => ("BadVersionError", "the node has another version"),
                    Error::NoChildrenForEphemerals => ("NoChildrenForEphemeralsError", "the parent is ephemeral"),
                    Error::NodeExists => ("NodeExistsError", "the node exists"),
                    Error::NotEmpty => ("NotEmptyError", "the node has children"),
                    Error::SessionExpired => ("SessionExpiredError", "the session has expired"),
                };
                return Err((name, message.to_owned()));
            }
        })
    }

    fn lose(&mut self, client: Id) -> Effects<Answer> {
        let sessions = self.ids.keys().filter(|session| session.client() == client);
        Effects {
            timers: sessions.flat_map(|session| self.tree.disconnect(*session).timers).collect(),
            ..Effects::default()
        }
    }

    fn events(&self) -> Vec<Term> {
        self.events.clone()
    }

    fn caveats(&self, command: Option<&Command>, _: &[(Session, Answer)]) -> Vec<Caveat> {
        let request = command.map(|command| &command.request);
        let is_read = matches!(request, Some(Request::Exists(..) | Request::Get(..) | Request::Children(..)));
        Caveat::those([(is_read, Caveat::NotExplored("a read from a server of ZooKeeper that lags behind"))])
    }
}
