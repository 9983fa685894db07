//! Actors drawn at random: what a node does is read from a table of rows, one for each state and event.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use proptest::collection::vec;
use proptest::prelude::*;
use quorate_core::model::{
    Cause, Countdown, Deviations, Disk, Facts, History, NoDeviation, Node, Property, Protocol, ProtocolInfo,
    Reductions, Rename, Renaming, Roster, SaveCompletion, SaveOutcome, Step, StoragePart, Symmetry,
};
use quorate_core::system::Evidence;
use serde::Serialize;
use stateright::actor::{Actor, Envelope, Id, Out};

const STATE_COUNT: u8 = 3;
const MSG_COUNT: u8 = 2;
const TIMER_COUNT: u8 = 2;
const CHOICE_COUNT: u8 = 3;
/// The storage has two bits, and each is a part.
const STORED_COUNT: u8 = 4;
const PARTS: [&str; 2] = ["low", "high"];
const KEYS: [&str; 2] = ["k0", "k1"];
/// Ids that messages go to; there may be fewer nodes.
const ID_COUNT: u8 = 4;

/// A random protocol: one or two roles, each with its table.
#[derive(Clone, Debug)]
pub struct Drawn {
    /// By role: its table and how many members it has.
    pub roles: Vec<(Table, usize)>,
    /// The fact that the observer sees in the arrival of a message, by message.
    pub arrivals: Vec<Option<u8>>,
    /// The fact that the observer sees in a crash.
    pub crash: Option<u8>,
    /// The fact that the observer sees when an actor's state becomes its last one.
    pub last_state: Option<u8>,
    /// The corrupted variants of each message.
    pub corrupted: Vec<Vec<u8>>,
    /// What a torn save may leave.
    pub torn: Vec<u8>,
    /// The state after a clock tick, indexed by state.
    pub clock: Vec<u8>,
    /// When the states above 1, and the stored values, are counted down.
    pub countdown: Countdown,
    /// For [`Lively`](super::lively::Lively): the role of which a member should reach a state, and that state.
    pub goal: (usize, u8),
    /// The states of a sender, each with a message that it retransmits there.
    pub retransmitted: Vec<(u8, u8)>,
    /// The timer that is not fair.
    pub optional: Option<u8>,
    /// The notice of each pair of nodes with a connection, in the order 01, 02, 12, 03 and so on.
    pub notices: Vec<Option<(u8, u8)>>,
    /// Whether each pair has a pool, in the same order.
    pub pools: Vec<bool>,
}

/// What the members of a role do.
#[derive(Clone, Debug)]
pub struct Table {
    /// By what is stored: nothing, then each value.
    start: Vec<Row>,
    /// By state, then message.
    on_msg: Vec<Row>,
    /// By state, then timer.
    on_timeout: Vec<Row>,
    /// By state, then choice.
    on_choice: Vec<Row>,
}

/// What a node does on one event in one state.
#[derive(Clone, Debug)]
struct Row {
    next: Next,
    acts: Vec<Act>,
}

#[derive(Clone, Copy, Debug)]
enum Next {
    Stay,
    /// Asks for a mutable state and changes nothing.
    Touch,
    Become(u8),
}

#[derive(Clone, Debug)]
enum Act {
    Send(u8, u8),
    /// To each of these nodes, without a mark of the sender.
    Multicast(&'static [usize], u8),
    /// To the sender of the message; to oneself where there is none.
    Reply(u8),
    /// With its bounds in milliseconds.
    SetTimer(u8, u8, u8),
    CancelTimer(u8),
    Open(usize, Vec<u8>),
    Close(usize),
    Save(u8),
    TrySave(u8),
    Sync(usize),
}

/// An option of a choice, or the end of a save.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Choice {
    Option(u8),
    Saved(SaveCompletion<u8>),
}

quorate_core::rename! {
    enum Choice { Option(option), Saved(save) }
}

/// Generates a random protocol.
pub fn drawn() -> impl Strategy<Value = Drawn> {
    let fact = || prop_oneof![2 => Just(None), 1 => (0..2_u8).prop_map(Some)];
    let corrupted = vec(vec(0..MSG_COUNT, 0..=2), usize::from(MSG_COUNT));
    let torn = vec(0..STORED_COUNT, 0..=2);
    let roles = vec((table(), 1..=2_usize), 1..=2);
    let still = (0..STATE_COUNT).collect::<Vec<u8>>();
    let clock = prop_oneof![2 => Just(still), 1 => vec(0..STATE_COUNT, usize::from(STATE_COUNT))];
    (roles, vec(fact(), usize::from(MSG_COUNT)), fact(), fact(), corrupted, torn, clock).prop_map(
        |(roles, arrivals, crash, last_state, corrupted, torn, clock)| Drawn {
            countdown: Countdown::Never,
            goal: (0, 2),
            retransmitted: Vec::new(),
            optional: None,
            notices: Vec::new(),
            pools: Vec::new(),
            roles,
            arrivals,
            crash,
            last_state,
            corrupted,
            torn,
            clock,
        },
    )
}

/// Keeps options from opening a choice, so that each one changes its node.
pub fn close_choices_for_good(drawn: &mut Drawn) {
    for row in drawn.roles.iter_mut().flat_map(|(table, _)| &mut table.on_choice) {
        row.acts.retain(|act| !matches!(act, Act::Open(..)));
    }
}

/// A random protocol in which most steps use the disk.
pub fn writing() -> impl Strategy<Value = Drawn> {
    (drawn(), vec(vec(disk_act(), 0..=2), 23)).prop_map(|(mut drawn, writes)| {
        let tables = drawn.roles.iter_mut().map(|(table, _)| table);
        let rows = tables.flat_map(|it| [&mut it.start, &mut it.on_msg, &mut it.on_timeout, &mut it.on_choice]);
        for (row, writes) in rows.flatten().zip(writes.iter().cycle()) {
            let middle = row.acts.len() / 2;
            row.acts.splice(middle..middle, writes.clone());
        }
        drawn
    })
}

/// A protocol whose two members of role `b` are interchangeable, and whose last state ignores message 0 until a crash.
/// Some get one arbitrary row afterwards, which may make either declaration wrong.
pub fn reducible() -> impl Strategy<Value = Drawn> {
    let flaw = prop::option::weighted(0.3, (0..2_usize, 0..usize::from(STATE_COUNT * MSG_COUNT), row()));
    (drawn(), table(), table(), flaw).prop_map(|(drawn, a, b, flaw)| {
        let mut roles = vec![(a.reducible(), 1), (b.reducible(), 2)];
        if let Some((role, place, row)) = flaw {
            roles[role].0.on_msg[place] = row;
        }
        Drawn { roles, ..drawn }
    })
}

/// Makes sure that a [`reducible`] protocol sends stale messages: role `a` starts in its last state, and the others repeat
/// message 0 to it on a timer.
pub fn repeat_stale_messages(drawn: &mut Drawn) {
    drawn.roles[0].0.start.iter_mut().for_each(|row| row.next = Next::Become(STATE_COUNT - 1));
    let Table { start, on_timeout, .. } = &mut drawn.roles[1].0;
    start[0].acts.push(Act::SetTimer(0, 1, 1));
    for row in on_timeout.iter_mut().step_by(TIMER_COUNT.into()) {
        row.acts = vec![Act::Multicast(&[0], 0), Act::SetTimer(0, 1, 1)];
    }
}

/// A protocol whose nodes ignore many messages, answer some without a change, and resend on a timer. It rarely sends
/// without a cause, so most have few states. Half of those with three nodes are [`reducible`].
pub fn talkative() -> impl Strategy<Value = Drawn> {
    let shape = prop::sample::select(&[(1, false), (1, false), (1, false), (2, false), (2, true)][..]);
    let retransmitted = prop_oneof![2 => Just(Vec::new()), 1 => vec((0..STATE_COUNT, 0..MSG_COUNT), 1..=5)];
    (drawn(), talkative_table(1), talkative_table(0), shape, prop::bool::weighted(0.3), retransmitted).prop_map(
        |(drawn, a, b, (count, is_reducible), is_observed, retransmitted)| {
            let [a, b] = [a, b].map(|table| if is_reducible { table.reducible() } else { table });
            let arrivals = drawn.arrivals.iter().map(|fact| fact.filter(|_| is_observed)).collect();
            Drawn { roles: vec![(a, 1), (b, count)], arrivals, retransmitted, ..drawn }
        },
    )
}

fn talkative_table(peer: u8) -> impl Strategy<Value = Table> {
    let to = prop_oneof![6 => Just(peer), 1 => 0..3_u8];
    let send = (to, 0..MSG_COUNT).prop_map(|(to, msg)| Act::Send(to, msg)).boxed();
    let timer = (0..2_u8, 0..3_u8).prop_map(|(from, to)| Act::SetTimer(0, from, to)).boxed();
    let open = Just(Act::Open(0, vec![0, 1]));
    let row = move |odds: [f64; 4]| {
        let next = prop::option::weighted(odds[0], 0..STATE_COUNT);
        let acts = (
            prop::option::weighted(odds[1], send.clone()),
            prop::option::weighted(odds[2], timer.clone()),
            prop::option::weighted(odds[3], open.clone()),
            prop::option::weighted(0.12, disk_act()),
        );
        let acts = acts.prop_map(|acts| <[_; 4]>::from(acts).into_iter().flatten().collect::<Vec<_>>()).prop_shuffle();
        (next, acts).prop_map(|(next, acts)| Row { next: next.map_or(Next::Stay, Next::Become), acts })
    };
    let rows = |event_count: u8| usize::from(STATE_COUNT * event_count);
    let ignores = Just(Row { next: Next::Stay, acts: Vec::new() });
    (
        vec(row([0.2, 0.7, 0.6, 0.2]), 1 + usize::from(STORED_COUNT)),
        vec(prop_oneof![2 => ignores, 3 => row([0.8, 0.35, 0.1, 0.05])], rows(MSG_COUNT)),
        vec(row([0.6, 0.45, 0.7, 0.05]), rows(TIMER_COUNT)),
        vec(row([0.6, 0.45, 0.1, 0.6]), rows(CHOICE_COUNT)),
    )
        .prop_map(|(start, on_msg, on_timeout, on_choice)| Table { start, on_msg, on_timeout, on_choice })
}

/// A protocol of two nodes, from their rows: `STATE EVENT > STATE ACTS`, separated by `;`.
///
/// The events are `start` (its state is 0, or what is stored plus 1), `m0`, `m1`, `c0`, `c1`, and the timers `timer` and
/// `other`. The acts are `m0` and `m1` to the other node, `own` for message 0 to itself, the timers, `cancel`,
/// `choose`, and those of the disk: `save` stores 0, `write` sets both parts, `sync` syncs one, and `try` is a save
/// that ends with `c0`, or with `c1` if it fails. Message 0 may be corrupted into message 1.
pub fn written(a: &str, b: &str) -> Drawn {
    let table = |text: &str, peer: u8| {
        let rows = |count: u8| vec![Row { next: Next::Stay, acts: Vec::new() }; usize::from(count)];
        let [on_msg, on_timeout, on_choice] = [MSG_COUNT, TIMER_COUNT, CHOICE_COUNT].map(|it| rows(STATE_COUNT * it));
        let mut table = Table { start: rows(1 + STORED_COUNT), on_msg, on_timeout, on_choice };
        for line in text.split(';') {
            let words: Vec<&str> = line.split_whitespace().collect();
            let (state, next): (u8, u8) = (words[0].parse().unwrap(), words[3].parse().unwrap());
            let number = |word: &str| word[1..].parse::<u8>().unwrap();
            let act = |word: &&str| match *word {
                "timer" => Act::SetTimer(0, 1, 1),
                "other" => Act::SetTimer(1, 1, 1),
                "cancel" => Act::CancelTimer(0),
                "choose" => Act::Open(0, vec![0, 1]),
                "save" => Act::Save(0),
                "write" => Act::Save(3),
                "sync" => Act::Sync(0),
                "try" => Act::TrySave(0),
                "own" => Act::Send(1 - peer, 0),
                message => Act::Send(peer, number(message)),
            };
            let (rows, at) = match words[1] {
                "start" => (&mut table.start, state),
                "timer" => (&mut table.on_timeout, state * TIMER_COUNT),
                "other" => (&mut table.on_timeout, state * TIMER_COUNT + 1),
                "c0" | "c1" => (&mut table.on_choice, state * CHOICE_COUNT + number(words[1])),
                message => (&mut table.on_msg, state * MSG_COUNT + number(message)),
            };
            rows[usize::from(at)] = Row { next: Next::Become(next), acts: words[4..].iter().map(act).collect() };
        }
        table
    };
    Drawn {
        roles: vec![(table(a, 1), 1), (table(b, 0), 1)],
        arrivals: vec![None; MSG_COUNT.into()],
        crash: None,
        last_state: None,
        corrupted: vec![vec![1], vec![]],
        torn: Vec::new(),
        countdown: Countdown::Never,
        clock: (0..STATE_COUNT).collect(),
        goal: (0, 2),
        retransmitted: Vec::new(),
        optional: None,
        notices: Vec::new(),
        pools: Vec::new(),
    }
}

impl Table {
    fn reducible(mut self) -> Self {
        let rows = [&mut self.start, &mut self.on_msg, &mut self.on_timeout, &mut self.on_choice];
        for act in rows.into_iter().flatten().flat_map(|row| &mut row.acts) {
            if let Act::Send(to, msg) = *act {
                *act = Act::Multicast(if to % 2 == 0 { &[0] } else { &[1, 2] }, msg);
            }
        }
        for rows in [&mut self.on_msg, &mut self.on_timeout, &mut self.on_choice] {
            let per_state = rows.len() / usize::from(STATE_COUNT);
            rows.iter_mut().rev().take(per_state).for_each(|row| row.next = Next::Stay);
        }
        self.on_msg[usize::from((STATE_COUNT - 1) * MSG_COUNT)].acts.clear();
        self
    }
}

fn table() -> impl Strategy<Value = Table> {
    let rows = |event_count: u8| vec(row(), usize::from(STATE_COUNT * event_count));
    (vec(row(), 1 + usize::from(STORED_COUNT)), rows(MSG_COUNT), rows(TIMER_COUNT), rows(CHOICE_COUNT))
        .prop_map(|(start, on_msg, on_timeout, on_choice)| Table { start, on_msg, on_timeout, on_choice })
}

fn row() -> impl Strategy<Value = Row> {
    let next = prop_oneof![
        4 => Just(Next::Stay),
        1 => Just(Next::Touch),
        4 => (0..STATE_COUNT).prop_map(Next::Become),
    ];
    (next, vec(act(), 0..=2)).prop_map(|(next, acts)| Row { next, acts })
}

fn act() -> impl Strategy<Value = Act> {
    prop_oneof![
        4 => (0..ID_COUNT, 0..MSG_COUNT).prop_map(|(to, msg)| Act::Send(to, msg)),
        2 => (0..MSG_COUNT).prop_map(Act::Reply),
        3 => (0..TIMER_COUNT, 0..3_u8, 0..3_u8).prop_map(|(timer, from, to)| Act::SetTimer(timer, from, to)),
        1 => (0..TIMER_COUNT).prop_map(Act::CancelTimer),
        2 => (0..KEYS.len(), vec(0..CHOICE_COUNT, 1..=2)).prop_map(|(key, choices)| Act::Open(key, choices)),
        1 => (0..KEYS.len()).prop_map(Act::Close),
        3 => disk_act(),
    ]
}

fn disk_act() -> impl Strategy<Value = Act> {
    prop_oneof![
        2 => (0..STORED_COUNT).prop_map(Act::Save),
        1 => (0..STORED_COUNT).prop_map(Act::TrySave),
        1 => (0..PARTS.len()).prop_map(Act::Sync),
    ]
}

/// A member with its role's table.
#[derive(Clone)]
pub struct Member {
    table: Arc<Table>,
}

impl Member {
    fn apply_commands(row: &Row, id: Id, src: Id, state: &mut Cow<'_, u8>, out: &mut Out<Self>) {
        match row.next {
            Next::Stay => {}
            Next::Touch => {
                let unchanged = **state;
                *state.to_mut() = unchanged;
            }
            Next::Become(next) => *state.to_mut() = next,
        }
        for act in &row.acts {
            match act {
                Act::Send(to, msg) => out.send(usize::from(*to).into(), (*msg, usize::from(id) as u8 % 2)),
                Act::Multicast(all, msg) => all.iter().for_each(|to| out.send((*to).into(), (*msg, 0))),
                Act::Reply(msg) => out.send(src, (*msg, 0)),
                Act::SetTimer(timer, from, to) => {
                    out.set_timer(*timer, Duration::from_millis((*from).into())..Duration::from_millis((*to).into()));
                }
                Act::CancelTimer(timer) => out.cancel_timer(*timer),
                Act::Open(key, choices) => {
                    out.choose_random(KEYS[*key], choices.iter().copied().map(Choice::Option).collect());
                }
                Act::Close(key) => out.remove_random(KEYS[*key]),
                Act::Save(value) => out.save(*value),
                Act::TrySave(value) => out.try_save(*value, Choice::Saved),
                Act::Sync(part) => out.sync(PARTS[*part]),
            }
        }
    }
}

fn at(rows: &[Row], state: u8, event: u8, event_count: u8) -> &Row {
    &rows[usize::from(state * event_count + event)]
}

impl Actor for Member {
    /// The payload and a tag of the sender.
    type Msg = (u8, u8);
    type State = u8;
    type Timer = u8;
    type Random = Choice;
    type Storage = u8;

    fn on_start(&self, id: Id, storage: &Option<u8>, out: &mut Out<Self>) -> u8 {
        let mut state = Cow::Owned(0);
        let row = storage.map_or(0, |stored| 1 + usize::from(stored));
        Self::apply_commands(&self.table.start[row], id, id, &mut state, out);
        state.into_owned()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, u8>, src: Id, (msg, _): (u8, u8), out: &mut Out<Self>) {
        Self::apply_commands(at(&self.table.on_msg, **state, msg, MSG_COUNT), id, src, state, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, u8>, timer: &u8, out: &mut Out<Self>) {
        Self::apply_commands(at(&self.table.on_timeout, **state, *timer, TIMER_COUNT), id, id, state, out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, u8>, choice: &Choice, out: &mut Out<Self>) {
        let choice = match choice {
            Choice::Option(option) => *option,
            Choice::Saved(save) => match save.finish(out) {
                SaveOutcome::Done => 0,
                SaveOutcome::Failed => 1,
                SaveOutcome::InDoubt => 2,
            },
        };
        Self::apply_commands(at(&self.table.on_choice, **state, choice, CHOICE_COUNT), id, id, state, out);
    }
}

/// How often each fact was seen, up to two.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Tally([u8; 2]);

impl Tally {
    /// Whether the first fact was seen twice.
    pub fn has_seen_twice(&self) -> bool {
        self.0[0] == 2
    }
}

impl Rename for Tally {
    fn rename(&self, _: &Renaming<'_>) -> Self {
        self.clone()
    }
}

impl History for Tally {
    type Fact = u8;

    fn record(&mut self, fact: &u8) {
        let count = &mut self.0[usize::from(*fact)];
        *count = 2.min(*count + 1);
    }
}

const ROLES: [&str; 2] = ["a", "b"];

quorate_core::params! {
    /// Nothing to set.
    pub struct NoParams {}
}

impl Protocol for Drawn {
    const CARD: ProtocolInfo = ProtocolInfo::new("drawn", "drawn");
    type Params = NoParams;
    type Deviation = NoDeviation;
    type Actor = Member;
    type History = Tally;
    const REDUCTIONS: Reductions = Reductions { symmetry: true, stale_messages: true };

    fn new(_: NoParams, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Err("a strategy draws this protocol".to_owned())
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["b"]))
    }

    fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<(u8, u8)>) -> bool {
        node.state == Some(&(STATE_COUNT - 1)) && message.msg.0 == 0
    }

    fn roster(&self) -> Roster<Member> {
        self.roles.iter().zip(ROLES).fold(Roster::new(), |roster, ((table, count), role)| {
            let member = Member { table: Arc::new(table.clone()) };
            roster.role(role, vec![member; *count])
        })
    }

    fn history(&self) -> Tally {
        Tally::default()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<u8>) {
        match step.cause {
            Cause::Deliver { msg: (msg, _), .. } => facts.extend(self.arrivals[usize::from(*msg)]),
            Cause::Crash => facts.extend(self.crash),
            Cause::Start | Cause::Timeout(_) | Cause::Choose(_) | Cause::Restart => {}
        }
        let last = Some(&(STATE_COUNT - 1));
        if step.before != last && step.after == last {
            facts.extend(self.last_state);
        }
    }

    fn closed(&self, one: Id, other: Id) -> Option<(u8, u8)> {
        let (one, other) = (usize::from(one), usize::from(other));
        *self.notices.get(other * (other - 1) / 2 + one)?
    }

    fn has_pool(&self, one: Id, other: Id) -> bool {
        let (one, other) = (usize::from(one), usize::from(other));
        self.pools.get(other * (other - 1) / 2 + one) == Some(&true)
    }

    fn tick_clock(&self, _: Id, state: &mut u8) {
        *state = self.clock[usize::from(*state)];
    }

    fn countdown(&self, _: Id) -> Countdown {
        self.countdown
    }

    fn count_down_state(&self, state: &mut u8, ms: u32) {
        if ms > 0 && *state > 1 {
            *state = 1;
        }
    }

    /// Only the second part of the storage has a time.
    fn count_down_storage(&self, storage: &mut u8, ms: u32) {
        if ms > 0 {
            *storage &= 1;
        }
    }

    fn corrupt(&self, (said, mark): &(u8, u8)) -> Vec<(u8, u8)> {
        self.corrupted[usize::from(*said)].iter().map(|other| (*other, *mark)).collect()
    }

    fn tear(&self, before: Option<&u8>, saved: &u8) -> Vec<u8> {
        // What is left depends on both.
        let left = |rest: &u8| if before == Some(rest) { saved ^ 1 } else { *rest };
        self.torn.iter().map(left).collect()
    }

    fn storage_parts(&self) -> Vec<StoragePart<u8>> {
        vec![
            StoragePart::new(PARTS[0], |from, to| *to = (*to & 2) | from.map_or(0, |from| from & 1)),
            StoragePart::new(PARTS[1], |from, to| *to = (*to & 1) | from.map_or(0, |from| from & 2)),
        ]
    }

    fn properties() -> Vec<Property<Self>> {
        vec![
            Property::sometimes("first-last", "the first node is in the last state").by_nodes(
                |_: &Self, node| node.state.copied(),
                |_, read| (read[0] == Some(2)).then(|| Evidence::new("Id(0) is in 2")),
            ),
            Property::always("never-both", "no two nodes are in the last state").by_nodes(
                |_: &Self, node| node.state == Some(&2),
                |_, read| (read.iter().filter(|last| **last).count() > 1).then(|| Evidence::new("both")),
            ),
            Property::always("stored-one", "no node that is down has stored 1").by_nodes(
                |_: &Self, node| node.state.is_none() && node.storage == Some(&1),
                |_, read| read.contains(&true).then(|| Evidence::new("down with 1")),
            ),
            Property::sometimes("tallied", "both facts are seen, one of them twice").by_history(
                |_: &Self, tally: &Tally| (tally.0[0] > 0 && tally.0[1] > 1).then(|| Evidence::new("tallied")),
            ),
            Property::sometimes("crowded", "three messages are in flight while a node is in the last state").by_world(
                |_: &Self, world| {
                    let last = world.nodes.iter().any(|node| node.state == Some(&2));
                    (last && world.in_flight.len() >= 3).then(|| Evidence::new("crowded"))
                },
            ),
            Property::no_deadlock("ends-last", "it ends with the first node in the last state").by_nodes(
                |_: &Self, node| node.state.copied(),
                |_, read| (read[0] != Some(2)).then(|| Evidence::new("ended early")),
            ),
            Property::no_deadlock("ends-empty", "it ends with nothing in flight").by_world(|_: &Self, world| {
                (!world.in_flight.is_empty()).then(|| Evidence::new("ended with messages"))
            }),
        ]
    }
}
