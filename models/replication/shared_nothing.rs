//! Shared nothing: each shard has keys of its own, and a key moves from one shard to another while it is written.
//!
//! **Source.** Michael Stonebraker, *The Case for Shared Nothing* (Database Engineering, 1986): nodes with memory and
//! disks of their own, among which the data are divided, and which only send messages. Migration follows the common
//! design of such stores: a map with a version, routers that keep it, shards that refuse requests with an old one (the
//! shard versions of MongoDB, the `MOVED` of a Redis Cluster).
//!
//! **Modelled.** One key, which moves a number of times from shard to shard; routers, each of which has a copy of the
//! map and writes by it; a rebalancer, which has the current map. A move has three parts. The rebalancer freezes the
//! key where it is, copies what was written to the next shard, and then switches: it saves the new map, and after that
//! announces it to all. If it crashes in between, it announces the map after a restart. A shard uses the newest map
//! that it has heard of, takes writes only if it owns the key by that map, and refuses a write by an older one. A
//! router whose write is refused waits for a newer map and sends the write again.
//!
//! A shard saves a write and replies in one step, and a member saves what a message says and answers in one step. A
//! crash between the two would be the loss of that message: see below.
//!
//! **Not modelled.** Other keys, which move independently, and writes of several keys, which need atomic commit. What a
//! write does: writes are a set, as if each were idempotent and all commuted, so that neither a write that is taken
//! twice nor an old write that is taken after a newer one shows. Loss of messages: the transport sends them again. That
//! includes crashes: a message that is in flight to a node when it crashes is kept (`in_flight = "kept"`). Where it is
//! lost nothing sends it again, and `answered` is violated. Copies of a shard: see
//! [`primary_backup`](super::primary_backup).

use quorate::model::{Node, Property};
use quorate::short::Member;

quorate::protocol! {
    /// Shared nothing: moving a key between shards.
    pub protocol SharedNothing;
    source "Stonebraker, The Case for Shared Nothing (1986), https://dsf.berkeley.edu/papers/hpts85-nothing.pdf; the \
            map with a version as in MongoDB and Redis Cluster";
    modelled "one key; its move by freezing, copying, saving the new map and announcing it; routers whose maps may be \
              old; crashes of any member";
    left_out "other keys, which move independently; writes of several keys, which need atomic commit; loss of \
              messages, which the transport sends again; copies of a shard";

    /// The size of the cluster, and the bounds of the search.
    params {
        /// Number of shards. The first one owns the key at the start.
        shards = 2 in 2..=4,
        /// Number of routers.
        routers = 2 in 1..=4,
        /// How often each router writes.
        writes = 1 in 1..=3,
        /// How often the key moves.
        moves = 1 in 0..=3,
    }

    /// Mistakes of a shard, a router or the rebalancer.
    deviations {
        /// A shard keeps accepting writes after it has sent its copy, until it receives the new map.
        CopyThenSwitch breaks no_lost_write,
        /// The new map is given to all before the key is copied.
        SwitchThenCopy breaks no_lost_write,
        /// A shard accepts a write that was routed by an old map.
        StaleRouter breaks no_lost_write,
        /// A shard installs a duplicate copy.
        InstallAgain breaks no_lost_write,
        /// A router does not retry a refused write.
        NeverAgain breaks answered,
        /// A rebalancer that crashes between saving the new map and announcing it does not announce it after a restart.
        AnnounceOnce breaks answered,
    }

    /// What was written: by which router, and which of its writes.
    type Writes = BTreeSet<(Id, usize)>;
    /// A message. Versions of the map count from 1.
    enum Msg {
        /// Router to shard: write this.
        Write {
            /// The version of the router's map.
            version: usize,
            /// The number of the write.
            number: usize,
        },
        /// To the router: it is written.
        Written {
            /// The number of the write.
            number: usize,
        },
        /// To the router: the map of that write is old.
        Refused {
            /// Its version.
            version: usize,
            /// The number of the write.
            number: usize,
        },
        /// Rebalancer to shard: this map moves the key away; send its data.
        Freeze {
            /// The version of the map.
            version: usize,
        },
        /// To the rebalancer: the data.
        Copy {
            /// The version of the map by which the key moves.
            version: usize,
            /// The data of the key.
            writes: Writes,
        },
        /// Rebalancer to shard: this map assigns the key to the shard, and this is its data.
        Install {
            /// The version of the map.
            version: usize,
            /// The data of the key.
            writes: Writes,
        },
        /// To the rebalancer: the key is installed.
        Installed {
            /// The version of the map.
            version: usize,
        },
        /// Rebalancer to all: this is the map.
        Map {
            /// Its version.
            version: usize,
        },
    }
    /// The timers of the rebalancer.
    enum Timer {
        /// It begins to move the key.
        Begin,
        /// It announces the map that it has saved.
        Announce,
    }
    /// The stage of a move.
    enum Stage {
        /// No move is in progress.
        Settled,
        /// The key has moved, and the new map is saved and not announced.
        Switched,
        /// The old shard is freezing the key.
        Freezing,
        /// The new shard is installing the key.
        Installing(Writes),
    }

    /// A shard. It accepts writes while it owns the key.
    role shard: [Shard; params.shards] {
        /// The version of the newest map that it knows.
        version: usize = 1,
        /// The data of the key, as of the last time that this shard owned it.
        writes: Writes,
    }
    /// A router. It writes to the shard that its map names.
    role router: [Router; params.routers] {
        /// The version of its map.
        version: usize = 1,
        /// The number of its open write, from 1; one more than it makes when all are answered.
        open: usize = 1,
        /// Whether that was refused, and waits for a newer map.
        refused: bool,
    }
    /// The rebalancer. It moves the key.
    role rebalancer: Rebalancer {
        /// The version of the current map.
        version: usize = 1,
        /// The stage of the move.
        stage: Stage = Stage::Settled,
    }
    // Each node saves its whole state.
    storage State;
    tagged;
    asymmetric;
    properties all_properties();

    labels {
        message {
            Msg::Write { version, number } => "write {number}, by map {version}",
            Msg::Written { number } => "write {number} is done",
            Msg::Refused { number, .. } => "write {number} is refused: old map",
            Msg::Freeze { version } => "freeze the key for map {version}",
            Msg::Copy { version, writes } => ("data for map {version}: {} written", writes.len()),
            Msg::Install { version, writes } => ("install for map {version}: {} written", writes.len()),
            Msg::Installed { version } => "installed for map {version}",
            Msg::Map { version } => "map {version}",
        }
        timer {
            Timer::Begin => "starts to move the key",
            Timer::Announce => "announces its map",
        }
        action { Timer::Begin | Timer::Announce }
    }

    impl {
        /// A real router or rebalancer repeats a request until it is answered. The model leaves those copies out.
        fn assumes_reliable_links(&self) -> bool {
            true
        }
    }
}

impl SharedNothing {
    /// The owner of the key in a map version. Ownership rotates.
    fn owner(&self, version: usize) -> Id {
        self.shard[(version - 1) % self.shard.len()]
    }
}

/// Ends the handler of a message.
fn save_if_changed<R: Clone + PartialEq>(before: &R, after: &R, state: fn(R) -> State, cx: &mut Cx) {
    if after != before {
        cx.save_before_sending(state(after.clone()));
    }
}

impl Role for Shard {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(State::Shard(saved)) = cx.saved() {
            self.clone_from(saved);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.clone();
        match msg {
            Msg::Write { version, number } => self.write(version, number, cx),
            Msg::Freeze { version } => self.freeze(version, cx),
            Msg::Install { version, writes } => self.install(version, writes, cx),
            Msg::Map { version } => self.version = version.max(self.version),
            _ => {}
        }
        save_if_changed(&before, self, State::Shard, cx);
    }
}

impl Shard {
    /// Accepts a write if this shard owns the key in its newest map. A write with an unknown map version waits.
    fn write(&mut self, version: usize, number: usize, cx: &mut Cx) {
        if version > self.version {
            return;
        }
        if version < self.version && !cx.has(Deviation::StaleRouter) {
            return cx.reply(Msg::Refused { version, number });
        }
        self.writes.insert((cx.sender(), number));
        cx.reply(Msg::Written { number });
    }

    /// Freezes and copies the key. The copy is complete, since the new map assigns the key to another shard.
    fn freeze(&mut self, version: usize, cx: &mut Cx) {
        if version < self.version {
            return;
        }
        if !cx.has(Deviation::CopyThenSwitch) {
            self.version = version;
        }
        cx.reply(Msg::Copy { version, writes: self.writes.clone() });
    }

    /// Installs the copy and the new map. A duplicate is ignored, since the key may have been written in the meantime.
    fn install(&mut self, version: usize, writes: Writes, cx: &mut Cx) {
        if version > self.version || version == self.version && cx.has(Deviation::InstallAgain) {
            *self = Self { version, writes };
        }
        cx.reply(Msg::Installed { version });
    }
}

impl Role for Router {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(State::Router(saved)) = cx.saved() {
            self.clone_from(saved);
        }
        self.ask(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.clone();
        match msg {
            Msg::Written { number } => self.written(number, cx),
            Msg::Refused { version, number } => self.refused(version, number, cx),
            Msg::Map { version } => self.new_map(version, cx),
            _ => {}
        }
        save_if_changed(&before, self, State::Router, cx);
    }
}

impl Router {
    /// Asks the shard that has the key by the router's map.
    fn ask(&self, cx: &mut Cx) {
        let Self { version, open: number, .. } = *self;
        if number <= cx.params.writes {
            cx.send(cx.owner(version), Msg::Write { version, number });
        }
    }

    fn written(&mut self, number: usize, cx: &mut Cx) {
        if number == self.open {
            self.open += 1;
            self.refused = false;
            self.ask(cx);
        }
    }

    /// The map was old: there is a newer one, here or in flight.
    fn refused(&mut self, version: usize, number: usize, cx: &mut Cx) {
        if number != self.open {
            return;
        }
        if self.version > version && !cx.has(Deviation::NeverAgain) {
            self.ask(cx);
        } else {
            self.refused = true;
        }
    }

    fn new_map(&mut self, version: usize, cx: &mut Cx) {
        if version <= self.version {
            return;
        }
        self.version = version;
        if self.refused && !cx.has(Deviation::NeverAgain) {
            self.refused = false;
            self.ask(cx);
        }
    }
}

impl Role for Rebalancer {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(State::Rebalancer(saved)) = cx.saved() {
            self.clone_from(saved);
        }
        if self.stage == Stage::Switched && cx.has(Deviation::AnnounceOnce) {
            self.stage = Stage::Settled;
        }
        self.proceed(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.clone();
        match msg {
            Msg::Copy { version, writes } => self.copied(version, writes, cx),
            Msg::Installed { version } => self.installed(version, cx),
            _ => {}
        }
        save_if_changed(&before, self, State::Rebalancer, cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Begin => self.begin(cx),
            Timer::Announce => self.announce(cx),
        }
    }
}

impl Rebalancer {
    /// Takes the next step of the move, also after a restart.
    fn proceed(&self, cx: &mut Cx) {
        let version = self.version + 1;
        match &self.stage {
            Stage::Settled if self.version <= cx.params.moves => cx.set_timer(Timer::Begin),
            Stage::Switched => cx.set_timer(Timer::Announce),
            Stage::Settled => {}
            Stage::Freezing => cx.send(cx.owner(self.version), Msg::Freeze { version }),
            Stage::Installing(writes) => {
                cx.send(cx.owner(version), Msg::Install { version, writes: writes.clone() });
            }
        }
    }

    fn begin(&mut self, cx: &mut Cx) {
        self.stage = Stage::Freezing;
        cx.save(State::Rebalancer(self.clone()));
        if cx.has(Deviation::SwitchThenCopy) {
            cx.broadcast(cx.shard.iter().chain(cx.router), Msg::Map { version: self.version + 1 });
        }
        self.proceed(cx);
    }

    fn copied(&mut self, version: usize, writes: Writes, cx: &mut Cx) {
        if self.stage == Stage::Freezing && version == self.version + 1 {
            self.stage = Stage::Installing(writes);
            self.proceed(cx);
        }
    }

    /// The switch: the new map is saved, and is the current one from now on.
    fn installed(&mut self, version: usize, cx: &mut Cx) {
        if matches!(self.stage, Stage::Installing(_)) && version == self.version + 1 {
            *self = Self { version, stage: Stage::Switched };
            self.proceed(cx);
        }
    }

    /// All members are sent the map. That it was announced is not saved before the next move begins: a rebalancer that
    /// crashes before that announces it again, so that a crash in the middle of the announcement leaves no member out.
    fn announce(&mut self, cx: &mut Cx) {
        cx.broadcast(cx.shard.iter().chain(cx.router), Msg::Map { version: self.version });
        self.stage = Stage::Settled;
        self.proceed(cx);
    }
}

fn all_properties() -> Vec<Property<SharedNothing>> {
    vec![
        Property::always("no-double-owner", "No two shards accept writes to the key").by_nodes(owned, two_owners),
        Property::always("no-lost-write", "The shard that owns the key has every acknowledged write")
            .by_nodes(account, lost_write),
        Property::eventually_always("answered", "All writes are answered").by_nodes(open_write, |_, open| {
            let (router, number) = first(open)?;
            Some(Evidence::new(format!("write {number} of {router:?} is open")))
        }),
        Property::sometimes("refused", "A router is refused, since its map is old").by_nodes(
            |_, node| matches!(node.state, Some(State::Router(me)) if me.refused),
            |_, refused: &[bool]| {
                let router = refused.iter().position(|refused| *refused)?;
                Some(Evidence::new(format!("{:?} is refused", Id::from(router))))
            },
        ),
        Property::sometimes("stale", "The key has moved, and a router writes by an older map").by_nodes(map, stale),
        Property::sometimes("done", "All moves are complete, and all writes are answered").by_nodes(
            |it: &SharedNothing, node| match node.state {
                Some(State::Rebalancer(me)) => me.version <= it.params.moves,
                Some(State::Router(_)) => open_write(it, node).is_some(),
                Some(State::Shard(_)) => false,
                None => true,
            },
            |_, undone| (!undone.contains(&true)).then(|| Evidence::new("all moves and writes are complete")),
        ),
    ]
}

/// The first node with a reading, and that reading.
fn first<T>(of: &[Option<T>]) -> Option<(Id, &T)> {
    (0..).map(Id::from).zip(of).find_map(|(id, it)| Some((id, it.as_ref()?)))
}

/// The data of the key at a live shard that accepts writes to it.
fn owned(it: &SharedNothing, node: &Node<'_, Member<SharedNothing>>) -> Option<Writes> {
    match node.state? {
        State::Shard(me) => (it.owner(me.version) == node.id).then(|| me.writes.clone()),
        State::Router(_) | State::Rebalancer(_) => None,
    }
}

fn two_owners(_: &SharedNothing, owned: &[Option<Writes>]) -> Option<Evidence> {
    let mut owners = (0..).map(Id::from).zip(owned).filter(|(_, writes)| writes.is_some());
    let (one, _) = owners.next()?;
    let (other, _) = owners.next()?;
    Some(Evidence::new(format!("{one:?} and {other:?} both accept writes to the key")))
}

/// For a live shard, the data of the key. For a router, up or down, the number of acknowledged writes on its disk.
fn account(it: &SharedNothing, node: &Node<'_, Member<SharedNothing>>) -> (Option<Writes>, usize) {
    match node.storage {
        Some(State::Router(me)) => (None, me.open - 1),
        Some(State::Shard(_) | State::Rebalancer(_)) | None => (owned(it, node), 0),
    }
}

fn lost_write(_: &SharedNothing, accounts: &[(Option<Writes>, usize)]) -> Option<Evidence> {
    let nodes = || (0..).map(Id::from).zip(accounts);
    let mut answered = nodes().flat_map(|(router, (_, count))| (1..=*count).map(move |number| (router, number)));
    answered.find_map(|(router, number)| {
        let lacks = |writes: &Option<Writes>| writes.as_ref().is_some_and(|writes| !writes.contains(&(router, number)));
        let (owner, _) = nodes().find(|(_, (writes, _))| lacks(writes))?;
        Some(Evidence::new(format!("write {number} of {router:?} was answered, and {owner:?} does not have it")))
    })
}

/// The number of a router's open write.
fn open_write(it: &SharedNothing, node: &Node<'_, Member<SharedNothing>>) -> Option<usize> {
    match node.state? {
        State::Router(me) => Some(me.open).filter(|open| *open <= it.params.writes),
        State::Shard(_) | State::Rebalancer(_) => None,
    }
}

/// The version of the current map, or of the map of a router with a write in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Map {
    Counts(usize),
    Used(usize),
    None,
}

fn map(it: &SharedNothing, node: &Node<'_, Member<SharedNothing>>) -> Map {
    match node.state {
        Some(State::Rebalancer(me)) => Map::Counts(me.version),
        Some(State::Router(me)) if open_write(it, node).is_some() && !me.refused => Map::Used(me.version),
        Some(State::Router(_) | State::Shard(_)) | None => Map::None,
    }
}

fn stale(_: &SharedNothing, maps: &[Map]) -> Option<Evidence> {
    let newest = maps.iter().find_map(|map| if let Map::Counts(version) = map { Some(*version) } else { None })?;
    let router = maps.iter().position(|map| matches!(map, Map::Used(version) if *version < newest))?;
    Some(Evidence::new(format!("{:?} writes by an older map than {newest}", Id::from(router))))
}
