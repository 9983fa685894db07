//! The messages, timers and options of the ready-made stores and their clients.
//!
//! A trace has each as its label, so a stored run does not depend on these types.

use std::fmt::{self, Display, Formatter};

use quorate::__private::stores::serialize_text;
use quorate::Id;
use serde::{Serialize, Serializer};

use crate::actor::{self, Action, Leftover, Opens, Time};
use crate::objects::{self, Ask};
use crate::server::zookeeper::Event;
use crate::server::{Word, etcd, queue, redis, zookeeper};
use crate::service;
use crate::sql::{self, Advisory, Query, Statement};
use crate::text::joined;

/// Why a call has no reply. Its request may have taken effect, or may do so later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Failure {
    /// The connection is lost, and with it its session. The next call opens a new one.
    Lost,
    /// The client has stopped waiting.
    TimedOut,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Kind {
    Redis,
    Sql,
    Etcd,
    ZooKeeper,
    Queue,
    Bucket,
}

/// A request to any store. The request of each store converts to it, and so do the `words!` of a command of Redis, a query,
/// and an operation of etcd.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub struct Request(pub(super) Command);

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(super) enum Command {
    Redis(redis::Request),
    Sql(Statement),
    Etcd(etcd::Request),
    /// With the client's number for its session.
    ZooKeeper(u8, zookeeper::Request),
    /// The client has connected to ZooKeeper again.
    Resume(u8),
    /// It has restarted, and needs a new session.
    Forget,
    Queue(queue::Request),
    Bucket(Ask<Word>),
}

macro_rules! requests {
    ($($type:ty => $command:expr,)*) => {$(
        impl From<$type> for Request {
            fn from(request: $type) -> Self {
                Self($command(request))
            }
        }
    )*};
}

requests! {
    redis::Request => Command::Redis,
    Vec<Word> => |words| Command::Redis(redis::Request::Command(words)),
    Statement => Command::Sql,
    etcd::Request => Command::Etcd,
    etcd::Operation => |operation: etcd::Operation| Command::Etcd(operation.into()),
    zookeeper::Request => |request| Command::ZooKeeper(0, request),
    queue::Request => Command::Queue,
    Ask<Word> => Command::Bucket,
}

impl<V> From<Query<V>> for Request {
    fn from(query: Query<V>) -> Self {
        Statement::from(query).into()
    }
}

impl Command {
    pub(super) fn kind(&self) -> Kind {
        match self {
            Self::Redis(_) => Kind::Redis,
            Self::Sql(_) => Kind::Sql,
            Self::Etcd(_) => Kind::Etcd,
            Self::ZooKeeper(..) | Self::Resume(_) | Self::Forget => Kind::ZooKeeper,
            Self::Queue(_) => Kind::Queue,
            Self::Bucket(_) => Kind::Bucket,
        }
    }

    /// Whether events follow its reply.
    pub(super) fn is_stream(&self) -> bool {
        match self {
            Self::Redis(request) => service::redis::name_of(request).as_deref() == Some("SUBSCRIBE"),
            Self::Etcd(etcd::Request::Watch(_) | etcd::Request::WatchFrom(..) | etcd::Request::ListAndWatch(_)) => true,
            _ => false,
        }
    }

    /// The timeout of a blocking pop of Redis, in seconds.
    pub(super) fn pop_timeout(&self) -> Option<&Word> {
        let Self::Redis(request @ redis::Request::Command(words)) = self else { return None };
        let is_pop = matches!(service::redis::name_of(request)?.as_str(), "BLPOP" | "BRPOP" | "BLMOVE");
        words.last().filter(|_| is_pop)
    }

    /// How it opens a session on a connection that has none. `None` if it leaves nothing there.
    pub(super) fn opens(&self) -> Option<Opens> {
        match self {
            Self::Redis(request) if service::redis::name_of(request).as_deref() == Some("WATCH") => Some(Opens::Again),
            Self::Sql(Statement::Begin(_)) => Some(Opens::Again),
            // Unlike the others it has an effect, so it can be late.
            Self::Sql(Statement::Advisory(Advisory::Lock | Advisory::TryLock, _)) => Some(Opens::IfNeeded),
            _ => self.is_stream().then_some(Opens::Again),
        }
    }
}

impl Display for Command {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Redis(request) => request.fmt(f),
            Self::Sql(statement) => statement.fmt(f),
            Self::Etcd(request) => request.fmt(f),
            Self::ZooKeeper(_, request) => request.fmt(f),
            Self::Resume(_) => zookeeper::Request::Ping.fmt(f),
            Self::Forget => f.write_str("open a new session"),
            Self::Queue(request) => request.fmt(f),
            Self::Bucket(ask) => ask.fmt(f),
        }
    }
}

/// Defines what has one variant for each store.
macro_rules! of_each_store {
    ($($kind:ident: $reply:ty, $step:ty;)*) => {
        #[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
        pub(super) enum Reply {
            $($kind($reply),)*
        }

        /// What the handler of a client gets for a call.
        #[allow(missing_docs)]
        pub enum Outcome {
            $($kind(Result<$reply, Failure>),)*
        }

        #[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
        pub(super) enum ServerStep {
            $($kind($step),)*
        }

        impl Outcome {
            pub(super) fn of(kind: Kind, result: Result<Reply, Failure>) -> Self {
                match (kind, result) {
                    $((_, Ok(Reply::$kind(reply))) => Self::$kind(Ok(reply)),)*
                    $((Kind::$kind, Err(failure)) => Self::$kind(Err(failure)),)*
                }
            }
        }

        impl Display for Reply {
            fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$kind(reply) => reply.fmt(f),)*
                }
            }
        }

        impl Display for ServerStep {
            fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$kind(step) => step.fmt(f),)*
                }
            }
        }
    };
}

of_each_store! {
    Redis: redis::Reply, service::redis::ExpireEarly;
    Sql: sql::Reply, service::sql::Step;
    Etcd: etcd::Reply, service::etcd::Step;
    ZooKeeper: zookeeper::Reply, service::zookeeper::Step;
    Queue: queue::Reply, service::queue::Step;
    Bucket: objects::Reply<Word>, service::bucket::End;
}

/// A session has the name of its *line*: the client's number for one connection of its pool.
pub(super) type Call = actor::Call<Command, u8>;

/// A message between a store and the client library of a node. No handler gets one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub struct Packet(pub(super) Content);

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(super) enum Content {
    /// A call on this line.
    Call(u8, Call),
    /// The client closes this line.
    End(u8),
    /// `reply` is `None` if the session has ended. `is_open` says whether the line has a session now.
    Answer {
        line: u8,
        reply: Option<Reply>,
        is_open: bool,
    },
    Ended(u8),
    /// With the client's number for the session that it concerns.
    Event(Option<Word>, Event),
    /// The notice that the connection has closed.
    Closed,
    /// A call whose connection has closed.
    Stranded(Stranded, Call),
    /// Stands for the stranded calls beyond the bound.
    PassesLate,
    /// What a handler asks of its library about a connection. It is never sent.
    Intent(u8, Intent),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(super) enum Stranded {
    /// It is lost, unless the notice overtakes it.
    Dropped,
    /// The notice has overtaken it.
    Late,
    /// The store keeps it with its session.
    Kept,
    /// It takes effect, unless the notice overtakes it.
    Last,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(super) enum Intent {
    Call(Command),
    Abandon,
    Close,
}

impl Display for Call {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.command {
            Some(command) => command.fmt(f),
            None => f.write_str("next event"),
        }
    }
}

impl Display for Packet {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Content::Call(_, call) | Content::Stranded(Stranded::Last, call) => call.fmt(f),
            Content::End(_) => f.write_str("closes its connection"),
            Content::Answer { reply: Some(reply), .. } => reply.fmt(f),
            Content::Answer { reply: None, .. } => f.write_str("the session is closed"),
            Content::Ended(_) => f.write_str("done"),
            Content::Event(_, Event::Watched(path, change)) => zookeeper::Reply::Watched(path.clone(), *change).fmt(f),
            Content::Event(_, Event::Expired | Event::Rejected) => zookeeper::Reply::Expired.fmt(f),
            Content::Event(_, Event::Resumed) => zookeeper::Reply::Resumed.fmt(f),
            Content::Event(_, Event::Closed) => f.write_str("closes the connection"),
            Content::Event(_, Event::Reachable) => f.write_str("is reachable again"),
            Content::Closed => f.write_str("connection closed"),
            Content::Stranded(Stranded::Dropped, call) => write!(f, "{call} on the closed connection"),
            Content::Stranded(Stranded::Late, call) => write!(f, "late {call}"),
            Content::Stranded(Stranded::Kept, call) => write!(f, "{call} is delayed"),
            Content::PassesLate => f.write_str("further late requests"),
            Content::Intent(connection, intent) => write!(f, "{intent:?} on connection {connection}"),
        }
    }
}

/// A timer or an option of a store, or of the client library of a node. No handler gets one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub struct Step(pub(super) Own);

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(super) enum Own {
    Server(Action<ServerStep, Command, u8>),
    Detour(ServerStep),
    Fsync,
    /// A timer for the call on this line to this store.
    Client(Id, u8, Alarm),
    /// ZooKeeper has listed children in this order.
    Order(Vec<String>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(super) enum Alarm {
    /// The pause before a repeat is over.
    Repeat,
    /// A partition has outlasted all repeats.
    GiveUp,
    TimeOut,
    /// The same without a clock, where it never has to happen.
    TimeOutEarly,
}

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Own::Server(Action::Expire(expiry)) => expiry.fmt(f),
            Own::Server(Action::Take(step)) | Own::Detour(step) => step.fmt(f),
            Own::Server(Action::MakeDue(_)) => f.write_str("a lost connection is about to end"),
            Own::Server(Action::End(Leftover { client, call: Some(call), .. })) => {
                write!(f, "late {call} of {client:?} arrives")
            }
            Own::Server(Action::End(Leftover { client, .. })) => write!(f, "the lost connection of {client:?} closes"),
            Own::Fsync => f.write_str("fsync"),
            Own::Client(store, _, Alarm::Repeat) => write!(f, "repeats its call to {store:?}"),
            Own::Client(store, _, Alarm::GiveUp) => write!(f, "gives up its call to {store:?}"),
            Own::Client(store, _, Alarm::TimeOut | Alarm::TimeOutEarly) => write!(f, "its call to {store:?} times out"),
            Own::Order(names) => write!(f, "gets the children as [{}]", joined(names, ", ")),
        }
    }
}

macro_rules! as_labels {
    ($($type:ty),*) => {$(
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                serialize_text(to, &|| self.to_string(), |to| to.collect_str(self))
            }
        }
    )*};
}

as_labels!(Packet, Step);

/// What a store or a client library asks of its node.
pub(super) enum Effect {
    Send(Id, Content),
    Timer(Own, Time),
    /// A timer that ends a session of this client.
    SessionTimer(Own, Time, Id),
    /// Replaces the options of the choice with this key.
    Choose(String, Vec<Own>),
}
