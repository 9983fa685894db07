//! The types of the ready-made roles, with their options and first contents.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

use quorate::__private::stores::serialize_store;
use quorate::Id;
use quorate::model::{CountDown, Countdown};
use serde::{Serialize, Serializer};

use super::links::{Description, Links};
use super::server::{Input, NamedScript, Node, Output, ReadyMade, Script};
use super::wire::Command;
use crate::reports::{Snapshot, rows};
use crate::server::etcd::Operation;
use crate::server::zookeeper::{CreateMode, Request as ZooKeeperRequest, has_valid_path};
use crate::server::{self, Effects, Store, Word};
use crate::service::clients::{AWS_SDK_S3, AWS_SDK_SQS, ETCD_CLIENT, REDIS_RS, TOKIO_POSTGRES, ZOOKEEPER_CLIENT};
use crate::service::redis::Durability;
use crate::service::{bucket, etcd, queue, redis, sql, zookeeper};
use crate::sql::{Database, Row, Rules};

/// Defines the type of a role, with what all have in common.
macro_rules! roles {
    ($($(#[$about:meta])* $role:ident: $service:ty = $first:expr, $client:expr;)*) => {$(
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
        #[must_use]
        pub struct $role(Node<$service>);

        impl Default for $role {
            fn default() -> Self {
                Self(Node::new($first, $client))
            }
        }

        impl $role {
            /// How often a client repeats a call whose connection is lost, or that has timed out.
            pub fn retries(mut self, count: u8) -> Self {
                self.0.client.retries = count;
                self
            }

            /// How long a client waits for a reply. With `None` it waits until the connection is lost.
            pub fn timeout_ms(mut self, ms: impl Into<Option<u32>>) -> Self {
                self.0.client.timeout_ms = ms.into().filter(|ms| *ms > 0);
                self
            }

            /// Accepts a bound on the late requests, and on the lost connections with open sessions, of one client.
            pub fn late(mut self, count: u8) -> Self {
                self.0.late = Some(count);
                self
            }
        }

        impl ReadyMade for $role {
            fn describe(&self) -> Description {
                self.0.describe(self.omissions())
            }

            fn step(&mut self, id: Id, input: Input, links: &Links) -> Output<Self> {
                let Output { disk, effects } = self.0.step(id, input, links);
                Output { disk: disk.map(Self), effects }
            }
        }

        /// A trace has only the contents.
        impl Serialize for $role {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                let copy = || Box::new(Snapshot(self.0.service.clone(), Store::changes_since)) as _;
                serialize_store(to, &copy, |to| self.contents(to))
            }
        }
    )*};
}

roles! {
    /// A Redis server, whose clients use the crate `redis` with a multiplexed connection.
    Redis: redis::Server = redis::Server::default(), REDIS_RS;
    /// PostgreSQL, whose clients use `tokio-postgres` or `sqlx`.
    Sql: sql::Server = sql::Server { options: sql::Options { rules: Rules::IN_RUST, ..Default::default() }, ..Default::default() }, TOKIO_POSTGRES;
    /// An etcd cluster, whose clients use `etcd-client`.
    Etcd: etcd::Server = etcd::Server::default(), ETCD_CLIENT;
    /// A ZooKeeper ensemble, whose clients use `zookeeper-client`.
    ZooKeeper: zookeeper::Server = zookeeper::Server::default(), ZOOKEEPER_CLIENT;
    /// A standard queue of Amazon SQS.
    Queue: queue::Server = queue::Server::default(), AWS_SDK_SQS;
    /// A bucket of Amazon S3.
    Bucket: bucket::Server = bucket::Server::default(), AWS_SDK_S3;
}

/// Lets properties read a role as its plain store.
macro_rules! plain_stores {
    ($($role:ident.$field:ident: $store:ty,)*) => {$(
        impl Deref for $role {
            type Target = $store;

            fn deref(&self) -> &$store {
                &self.0.service.$field
            }
        }
    )*};
}

plain_stores! {
    Redis.redis: server::redis::Redis,
    Sql.database: Database,
    Etcd.etcd: server::etcd::Etcd,
    ZooKeeper.tree: server::zookeeper::ZooKeeper,
    Bucket.bucket: crate::objects::Bucket<Word>,
}

macro_rules! with_clocks {
    ($($role:ident: $service:ty,)*) => {$(
        impl CountDown for $role {
            const COUNTDOWN: Countdown = <$service>::COUNTDOWN;

            fn count_down(&mut self, ms: u32) {
                self.0.service.count_down(ms);
            }
        }
    )*};
}

with_clocks! {
    Redis: redis::Server,
    ZooKeeper: zookeeper::Server,
    Queue: queue::Server,
}

impl Redis {
    /// Adds a key to the first contents.
    pub fn with(self, key: impl Into<Word>, value: impl Into<Word>) -> Self {
        self.with_command(vec!["SET".into(), key.into(), value.into()])
    }

    /// Adds to the first contents with any command, such as `words!["SET", "lock", "old", "PX", 3000]`.
    pub fn with_command(mut self, words: Vec<Word>) -> Self {
        self.0.first.push(Command::Redis(server::redis::Request::Command(words)));
        self
    }

    /// Adds a script, which runs in one step. A client calls it as `words!["FCALL", name, arguments…]`.
    pub fn script(mut self, name: &'static str, script: Script) -> Self {
        self.0.scripts.push(NamedScript(name, script));
        self
    }

    /// What the server has after a restart.
    pub fn durability(mut self, durability: Durability) -> Self {
        self.0.service.options.durability = durability;
        self
    }

    /// Without timed mode, only so many keys expire while the client that has set their time is connected. In timed mode
    /// so many expire early.
    pub fn expiries(mut self, count: u32) -> Self {
        self.0.service.options.expiries = Some(count);
        self
    }

    /// How long after its deadline the server may find an expired key, and notify the channel `__keyspace__`.
    pub fn notice_delay_ms(mut self, ms: u32) -> Self {
        self.0.service.options.notice_delay_ms = Some(ms);
        self
    }

    fn omissions(&self) -> Vec<String> {
        Vec::from_iter(
            self.0.service.options.expiries.map(|count| format!("early expiries of keys beyond `.expiries({count})`")),
        )
    }

    fn contents<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(self.keys.data.iter().map(|(key, data)| (key, data.to_string())))
    }
}

impl Sql {
    /// Adds a row to the first contents.
    pub fn with_row(mut self, table: &'static str, row: Row) -> Self {
        self.0.service.database = Arc::new(Database::clone(&self).with_row(table, row));
        self
    }

    /// The server ends the sessions of a lost connection before it serves the client again, unless a commit is on its way.
    pub fn checks_connections(mut self) -> Self {
        self.0.service.options.checks_connections = true;
        self
    }

    fn omissions(&self) -> Vec<String> {
        let phrase = "locks that outlast their connection, by `.checks_connections()`";
        Vec::from_iter(self.0.service.options.checks_connections.then(|| phrase.to_owned()))
    }

    fn contents<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        rows(self, to)
    }
}

impl Etcd {
    /// Adds a key to the first contents.
    pub fn with(mut self, key: impl Into<Word>, value: impl Into<Word>) -> Self {
        self.0.first.push(Command::Etcd(Operation::Put(key.into(), value.into(), None).into()));
        self
    }

    /// Keeps every change, so that a watch can begin at an earlier revision. That adds states.
    pub fn with_history(mut self) -> Self {
        self.0.service.etcd.history.get_or_insert_default();
        self
    }

    /// The server may drop that history at any moment, as it does with auto-compaction.
    pub fn compacts(mut self) -> Self {
        self.0.service.options.compacts = true;
        self
    }

    /// Without timed mode, only so many leases expire while their client is connected. In timed mode so many expire early.
    pub fn expiries(mut self, count: u32) -> Self {
        self.0.service.options.expiries = Some(count);
        self
    }

    /// The shortest lease that the server grants. It is 2 s by default.
    pub fn min_ttl_ms(mut self, ms: u32) -> Self {
        self.0.service.options.min_ttl_ms = ms;
        self
    }

    /// How long after its end the server may revoke a lease. It is 0.5 s by default.
    pub fn revokes_within_ms(mut self, ms: u32) -> Self {
        self.0.service.options.revokes_within_ms = ms;
        self
    }

    fn omissions(&self) -> Vec<String> {
        Vec::from_iter(
            self.0
                .service
                .options
                .expiries
                .map(|count| format!("early expiries of leases beyond `.expiries({count})`")),
        )
    }

    fn contents<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(self.keys.iter().map(|(key, found)| (key, &found.value)))
    }
}

impl ZooKeeper {
    /// Adds a node to the first contents, and those of its parents that are missing.
    pub fn with(mut self, path: &str, data: impl Into<Word>) -> Self {
        let create = |path: &str| ZooKeeperRequest::Create(path.to_owned(), Word::from(""), CreateMode::default());
        if !has_valid_path(&create(path)) {
            // Only a step can refuse a model, so the store's start does.
            self.0.first.push(Command::ZooKeeper(0, create(path)));
            return self;
        }

        let tree = &mut self.0.service.tree;
        for end in path.match_indices('/').skip(1).map(|(end, _)| end).chain([path.len()]) {
            // The node may exist already.
            _ = tree.execute(None, &create(&path[..end]), &mut Effects::default());
        }
        tree.nodes.entry(path.to_owned()).and_modify(|node| node.0 = data.into());
        self
    }

    /// The timeout of each session. It is 10 s by default.
    pub fn session_timeout_ms(mut self, ms: u32) -> Self {
        self.0.service.tree.timeout_ms = ms;
        self
    }

    /// How long after its timeout a session may end. It is 2 s by default.
    pub fn tick_time_ms(mut self, ms: u32) -> Self {
        self.0.service.options.tick_time_ms = ms;
        self
    }

    /// So many sessions may expire at any moment, besides one for each pause of a client.
    pub fn expiries(mut self, count: u32) -> Self {
        self.0.service.options.expiries = count;
        self
    }

    /// A single server, on which no read is stale.
    pub fn without_stale_reads(mut self) -> Self {
        self.0.service.options.has_stale_reads = false;
        self
    }

    /// In timed mode, how long the server of a client may take to apply a write. By default that has no bound.
    pub fn longest_lag_ms(mut self, ms: u32) -> Self {
        self.0.service.options.longest_lag_ms = Some(ms);
        self
    }

    fn omissions(&self) -> Vec<String> {
        let phrase = "stale reads of ZooKeeper, by `.without_stale_reads()`";
        Vec::from_iter((!self.0.service.options.has_stale_reads).then(|| phrase.to_owned()))
    }

    fn contents<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(self.nodes.iter().filter(|(path, _)| *path != "/").map(|(path, (data, _))| (path, data)))
    }
}

impl Queue {
    /// Adds a message to the first contents.
    pub fn with(mut self, body: impl Into<Word>) -> Self {
        self.0.first.push(Command::Queue(server::queue::Request::Put(body.into())));
        self
    }

    /// A FIFO queue with one group of messages. It has no duplicates.
    pub fn fifo(mut self) -> Self {
        self.0.service.options.order = queue::Order::Fifo;
        self
    }

    /// How often in a run a hidden or acknowledged message comes again. By default that has no bound.
    pub fn duplicates(mut self, count: u32) -> Self {
        self.0.service.options.duplicates = Some(count);
        self
    }

    /// The messages that are not acknowledged, by their numbers.
    pub fn messages(&self) -> BTreeMap<u32, &Word> {
        self.0.service.queue.messages().filter(|(number, _)| !self.0.service.returned.contains(number)).collect()
    }

    fn omissions(&self) -> Vec<String> {
        Vec::from_iter(
            self.0
                .service
                .options
                .duplicates
                .map(|count| format!("duplicates of messages beyond `.duplicates({count})`")),
        )
    }

    fn contents<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.messages().serialize(to)
    }
}

impl Bucket {
    /// Adds an object to the first contents.
    pub fn with(mut self, key: &str, content: impl Into<Word>) -> Self {
        self.0.service.bucket = self.0.service.bucket.with(key, content.into());
        self
    }

    /// A server that never answers 409.
    pub fn without_conflicts(mut self) -> Self {
        self.0.service.options.has_conflicts = false;
        self
    }

    /// A server whose lists show a single moment.
    pub fn without_pages(mut self) -> Self {
        self.0.service.options.has_pages = false;
        self
    }

    fn omissions(&self) -> Vec<String> {
        let bucket::Options { has_conflicts, has_pages } = self.0.service.options;
        let phrases =
            [(has_conflicts, "the status 409, by `.without_conflicts()`"), (has_pages, "pages, by `.without_pages()`")];
        phrases.into_iter().filter(|(is_explored, _)| !is_explored).map(|(_, phrase)| phrase.to_owned()).collect()
    }

    fn contents<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(self.under(""))
    }
}
