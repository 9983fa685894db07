//! The servers of ZooKeeper that lag behind its leader.
//!
//! One client sets `/config`, and notifies another, which reads it. The server of the reader has not applied that write yet,
//! so the read returns the old data.
//!
//! Each client has a server of its own here, which applies the writes of the others one by one. It answers reads from
//! what it has applied, and fires a watch when it applies the change. A write, `sync` and the end of a session go
//! through the leader, so the server has applied all earlier writes when it answers those. A client never moves to a
//! server that is behind what it has seen.
//!
//! Source: "Consistency Guarantees" and "ZooKeeper Watches" in the programmer's guide.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::swap;

use quorate::Id;
use quorate::model::Ids;

use crate::server::zookeeper::{Change, Reply, Stat, Watch, ZooKeeper};
use crate::server::{Effects, Word};

type Nodes = BTreeMap<String, (Word, Stat)>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Followers {
    /// For each server that lags, by its client: the nodes before each write that it has yet to apply, oldest first.
    pub(crate) backlogs: BTreeMap<Id, VecDeque<Nodes>>,
    /// The clients that have closed their session. The next one begins with a transaction, so it sees all writes so far.
    pub(crate) stopped: BTreeSet<Id>,
}

impl Followers {
    /// The nodes on the server of a client.
    pub(super) fn nodes_of<'a>(&'a self, client: Id, tree: &'a ZooKeeper) -> &'a Nodes {
        self.backlogs.get(&client).and_then(VecDeque::front).unwrap_or(&tree.nodes)
    }

    /// Runs a request on the server of a client. It must change no node.
    pub(super) fn read(
        &mut self,
        client: Id,
        tree: &mut ZooKeeper,
        request: impl FnOnce(&mut ZooKeeper) -> Effects<Reply>,
    ) -> Effects<Reply> {
        let Some(applied) = self.backlogs.get_mut(&client).and_then(VecDeque::front_mut) else { return request(tree) };

        swap(applied, &mut tree.nodes);
        let effects = request(tree);
        swap(applied, &mut tree.nodes);
        effects
    }

    /// Runs a transaction on the leader. Only the server of the `writer` applies it at once, and those that are not `lagging`.
    pub(super) fn write(
        &mut self,
        writer: Option<Id>,
        lagging: Ids,
        tree: &mut ZooKeeper,
        transaction: impl FnOnce(&mut ZooKeeper) -> Effects<Reply>,
    ) -> Effects<Reply> {
        let earlier = writer.map(|writer| self.catch_up(writer, tree)).unwrap_or_default();
        let others: Vec<Id> =
            lagging.iter().filter(|client| !self.stopped.contains(client) && Some(*client) != writer).collect();
        if others.is_empty() {
            return earlier.followed_by(transaction(tree));
        }

        // The watches of the others must not fire yet. They still end with their sessions.
        let before = tree.nodes.clone();
        let mut held = tree.watches.clone();
        held.retain(|(session, ..)| others.contains(&session.client()));
        tree.watches.retain(|watch| !held.contains(watch));
        let effects = transaction(tree);
        held.retain(|(session, ..)| tree.is_alive(*session));
        tree.watches.append(&mut held);

        if tree.nodes != before {
            for client in others {
                self.backlogs.entry(client).or_default().push_back(before.clone());
            }
        }
        earlier.followed_by(effects)
    }

    /// Lets the server of a client apply all writes.
    pub(super) fn catch_up(&mut self, client: Id, tree: &mut ZooKeeper) -> Effects<Reply> {
        let mut effects = Effects::default();
        while let Some(events) = self.apply_next(client, tree) {
            effects = effects.followed_by(events);
        }
        effects
    }

    /// Lets the server of a client apply one write. `None` if it has applied all.
    pub(super) fn apply_next(&mut self, client: Id, tree: &mut ZooKeeper) -> Option<Effects<Reply>> {
        let mut backlog = self.backlogs.remove(&client)?;
        let before = backlog.pop_front()?;
        let after = backlog.front().unwrap_or(&tree.nodes);

        // In this order a node comes before its parent. A session with both watches on a deleted node gets one event.
        let mut events = BTreeSet::new();
        tree.watches.retain(|(session, path, watch)| {
            let change = change_of(*watch, path, &before, after).filter(|_| session.client() == client);
            events.extend(change.map(|change| (change, path.clone(), *session)));
            change.is_none()
        });

        if !backlog.is_empty() {
            self.backlogs.insert(client, backlog);
        }
        let events = events.into_iter().map(|(change, path, session)| (session, Reply::Watched(path, change)));
        Some(Vec::from_iter(events).into())
    }
}

/// What a watch reports about one write.
fn change_of(watch: Watch, path: &str, before: &Nodes, after: &Nodes) -> Option<Change> {
    match (watch, before.get(path), after.get(path)) {
        (_, Some(_), None) => Some(Change::Deleted),
        (Watch::Node, None, Some(_)) => Some(Change::Created),
        (Watch::Node, Some((_, old)), Some((_, new))) if old.mzxid != new.mzxid => Some(Change::Data),
        (Watch::Children, Some((_, old)), Some((_, new))) if old.cversion != new.cversion => Some(Change::Children),
        _ => None,
    }
}
