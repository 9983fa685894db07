//! ZooKeeper in Python.

use quorate::dynamic::Term;

use super::hosted::{Hosted, Outcome, dict, item, or_default, stated_or, unless_zero};
use crate::deadlines::Deadlines;
use crate::plain::{Plain, tagged, tuple};
use crate::server::zookeeper::{Error, Reply, Stat, ZooKeeper};
use crate::service::Setting;
use crate::service::clients::Client;
use crate::service::clients::python::KAZOO;
use crate::service::zookeeper::{Answer, Ask, Command, Followers, Options, Server, Step};

/// Stored traces have the client of `Apply` without a tag.
impl Plain for Step {
    fn term(&self) -> Term {
        match *self {
            Self::Apply(client) => client.term(),
            Self::MissPings => tuple(["MissPings".into()]),
            Self::Expire(session) => ("Expire", session).term(),
            Self::Disconnect(session) => ("Disconnect", session).term(),
            Self::HearPings => tuple(["HearPings".into()]),
        }
    }

    fn read(term: &Term) -> Option<Self> {
        match tagged(term) {
            Some(("MissPings", [])) => Some(Self::MissPings),
            Some(("Expire", [session])) => Plain::read(session).map(Self::Expire),
            Some(("Disconnect", [session])) => Plain::read(session).map(Self::Disconnect),
            Some(("HearPings", [])) => Some(Self::HearPings),
            _ => Plain::read(term).map(Self::Apply),
        }
    }
}

impl Hosted for Server {
    const CLIENT: Client = KAZOO;

    type Options = Options;

    fn options(stated: &Term) -> Option<Options> {
        let usual = Options::default();
        Some(Options {
            tick_time_ms: stated_or(&stated["tick_time_ms"], usual.tick_time_ms)?,
            expiries: stated_or(&stated["expiries"], usual.expiries)?,
            has_stale_reads: stated_or(&stated["stale_reads"], usual.has_stale_reads)?,
            longest_lag_ms: Plain::read(&stated["longest_lag_ms"])?,
            ..usual
        })
    }

    fn load(request: &Term, live: &Term, options: Options, setting: Setting) -> Option<Self> {
        let stored = &request["stored"];
        let mut tree = ZooKeeper::new(or_default(item(stored, "timeout"))?);
        tree.nodes.append(&mut or_default(item(stored, "nodes"))?);
        tree.zxid = or_default(item(stored, "zxid"))?;
        tree.sessions = or_default(item(stored, "sessions"))?;
        tree.disconnected = or_default(&live[0])?;
        tree.watches = or_default(&live[1])?;
        tree.next_pings = Deadlines(Plain::read(&live[2])?);

        Some(Self {
            options,
            setting,
            tree,
            followers: Followers { backlogs: or_default(&live[3])?, stopped: or_default(&live[4])? },
            ids: or_default(item(stored, "ids"))?,
            missed_count: or_default(item(stored, "missed"))?,
            is_missing_pings: or_default(&live[5])?,
        })
    }

    fn save(&self) -> (Term, Term) {
        let ZooKeeper { nodes, zxid, sessions, timeout_ms, disconnected, watches, next_pings } = &self.tree;
        let stored = [
            ("nodes", nodes.term()),
            ("zxid", zxid.term()),
            ("sessions", sessions.term()),
            ("timeout", timeout_ms.term()),
            ("ids", self.ids.term()),
        ];
        let stored = dict(stored.into_iter().chain(unless_zero("missed", self.missed_count)));

        // The last items are left out while they are empty.
        let Followers { backlogs, stopped } = &self.followers;
        let length = match backlogs.is_empty() && stopped.is_empty() {
            _ if self.is_missing_pings => 6,
            false => 5,
            true => 2 + usize::from(next_pings.has_clock()),
        };
        let live = [disconnected.term(), watches.term(), next_pings.0.term(), backlogs.term(), stopped.term()];
        (stored, tuple(live.into_iter().chain([Term::Bool(true)]).take(length)))
    }

    fn request(command: &Term) -> Option<Command> {
        let (session_id, request): (_, Term) = Plain::read(command)?;
        let ask = match tagged(&request)? {
            ("Resume", []) => Ask::Resume,
            ("Abandon", []) => Ask::Abandon,
            _ => Ask::Tree(Plain::read(&request)?),
        };
        Some(Command { session_id, ask })
    }

    fn outcome(Answer { reply, owner_id }: Answer) -> Outcome {
        let with = |value: Term, Stat { czxid, mzxid, version, cversion, child_count, .. }: Stat| {
            let numbers = [czxid, mzxid, version, cversion].map(|number| number.term());
            tuple([
                value,
                tuple(numbers.into_iter().chain([owner_id.map_or(Term::Int(0), |id| id.term()), child_count.term()])),
            ])
        };
        Ok(match reply {
            Reply::Created(path, stat) => with(path.term(), stat),
            Reply::Stat(stat) => with(Term::Null, stat),
            Reply::Data(data, stat) => with(data.term(), stat),
            Reply::Children(names, stat) => with(Term::List(names.iter().map(Plain::term).collect()), stat),
            Reply::Done => Term::Bool(true),
            Reply::Watched(..) | Reply::Expired | Reply::Resumed => unreachable!("an event answers no call"),
            Reply::Error(error) => {
                let (name, message) = match error {
                    Error::NoNode => ("NoNodeError", "the node or its parent is missing"),
                    Error::BadVersion => ("BadVersionError", "the node has another version"),
                    Error::NoChildrenForEphemerals => ("NoChildrenForEphemeralsError", "the parent is ephemeral"),
                    Error::NodeExists => ("NodeExistsError", "the node exists"),
                    Error::NotEmpty => ("NotEmptyError", "the node has children"),
                    Error::SessionExpired => ("SessionExpiredError", "the session has expired"),
                };
                return Err((name, message.into()));
            }
        })
    }
}
