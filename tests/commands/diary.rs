//! A small protocol with a disk and calls: a client appends entries, and a server counts them and never syncs.

use std::borrow::Cow;
use std::time::Duration;

use quorate::cluster::{Entry, entry};
use quorate::model::{
    Assumption, CallFact, Cause, Condition, Deviations, Facts, History, Node, Operations, Property, Protocol,
    ProtocolInfo, Roster, Sequential, Step, StoragePart,
};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out};
use serde::Serialize;

/// The catalogue of the tests about disks and about what a check does not test.
pub(crate) const CATALOGUE: &[&dyn Entry] = &[entry::<Diary>()];

/// The name of a thread on which building the protocol panics.
pub(crate) const PANICKING_THREAD: &str = "panicking";

quorate::params! {
    /// The number of entries, and what the observer records.
    pub struct Params {
        /// How many entries the client appends.
        pub entries: usize = 1, in 0..=3;
        /// Whether the observer records calls.
        pub calls: bool = true;
        /// Nodes that only wait for a timer. Each doubles the states.
        pub bystanders: usize = 0, in 0..=14;
    }
}

quorate::deviations! {
    /// Bugs in the server.
    pub enum Deviation {
        /// The server counts the second entry twice.
        Double = "double" breaks "linearizable";
        /// The server answers the first entry twice.
        Echo = "echo" harmless;
        /// The server saves when it starts, unless there are bystanders.
        Eager = "eager" breaks "few-saves";
    }
}

/// The protocol.
pub(crate) struct Diary {
    params: Params,
    deviations: Deviations<Deviation>,
}

/// The client, whose state is the last answer, or the server, whose state is its count.
#[derive(Clone)]
pub(crate) enum Member {
    Client { entries: usize },
    Server { deviations: Deviations<Deviation>, is_alone: bool },
    Bystander,
}

impl Actor for Member {
    type Msg = usize;
    type Timer = ();
    type State = usize;
    type Storage = usize;
    type Random = ();

    fn on_start(&self, _: Id, stored: &Option<usize>, out: &mut Out<Self>) -> usize {
        match self {
            Self::Client { entries: 1.. } => out.send(1.into(), 1),
            Self::Bystander => out.set_timer((), Duration::ZERO..Duration::ZERO),
            Self::Server { deviations, is_alone: true } if deviations.has(Deviation::Eager) => out.save(0),
            Self::Client { .. } | Self::Server { .. } => {}
        }
        stored.unwrap_or_default()
    }

    fn on_msg(&self, _: Id, count: &mut Cow<'_, usize>, src: Id, number: usize, out: &mut Out<Self>) {
        match self {
            _ if number <= **count => {}
            Self::Bystander => {}
            Self::Server { deviations, .. } => {
                *count.to_mut() = number + usize::from(number == 2 && deviations.has(Deviation::Double));
                out.save(**count);
                out.send(src, **count);
                if number == 1 && deviations.has(Deviation::Echo) {
                    out.send(src, 1);
                }
            }
            Self::Client { entries } => {
                *count.to_mut() = number;
                if number < *entries {
                    out.send(src, number + 1);
                }
            }
        }
    }
}

/// The calls, and the number of saves.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Record {
    calls: Operations<(), usize>,
    saves: usize,
}

impl History for Record {
    /// `None` is a save.
    type Fact = Option<CallFact<(), usize>>;

    fn record(&mut self, fact: &Self::Fact) {
        match fact {
            Some(call) => self.calls.record(call),
            None => self.saves += 1,
        }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Count(usize);

impl Sequential for Count {
    type Operation = ();
    type Answer = usize;

    fn apply(&mut self, (): &()) -> usize {
        self.0 += 1;
        self.0
    }
}

fn count(_: &Diary, node: &Node<'_, Member>) -> usize {
    node.state.or(node.storage).copied().unwrap_or_default()
}

fn found(is_so: bool, sentence: &str) -> Option<Evidence> {
    is_so.then(|| Evidence::new(sentence))
}

impl Protocol for Diary {
    const CARD: ProtocolInfo = ProtocolInfo::new("diary", "A diary");

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = Record;

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        assert!(std::thread::current().name() != Some(PANICKING_THREAD), "this thread must not build");
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let server = Member::Server { deviations: self.deviations, is_alone: self.params.bystanders == 0 };
        let roster = Roster::new().role("client", [Member::Client { entries: self.params.entries }]);
        roster.role("server", [server]).role("bystander", vec![Member::Bystander; self.params.bystanders])
    }

    fn history(&self) -> Record {
        Record::default()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Option<CallFact<(), usize>>>) {
        if step.stored_before != step.stored_after {
            facts.push(None);
        }
        if self.params.calls && step.node == Id::from(0) {
            if let (Cause::Deliver { msg, .. }, true) = (&step.cause, step.before != step.after) {
                facts.push(Some(CallFact::Returned(step.node, **msg)));
            }
            facts.extend(step.sent.iter().map(|_| Some(CallFact::Invoked(step.node, ()))));
        }
    }

    fn storage_parts(&self) -> Vec<StoragePart<usize>> {
        vec![StoragePart::new("count", |from, to| *to = from.copied().unwrap_or_default())]
    }

    fn properties() -> Vec<Property<Self>> {
        let unanswered = |_: &Self, counts: &[usize]| found(counts[0] < counts[1], "an entry is not answered");
        let unfinished = |diary: &Self, counts: &[usize]| found(counts[0] < diary.params.entries, "entries are left");
        vec![
            Property::always("kept", "An answered entry is stored.")
                .by_nodes(count, |_, counts| found(counts[0] > counts[1], "an entry is lost")),
            Property::always("linearizable", "The answers count the entries.")
                .by_history(|_, record: &Record| found(!record.calls.is_linearizable(Count(0)), "a wrong count")),
            Property::always("few-saves", "An entry is saved once.")
                .by_history(|diary: &Self, record| found(record.saves > diary.params.entries, "too many saves")),
            Property::always_step("grows", "No count decreases.")
                .by_nodes(count, |_, before, after| found(after < before, "a count decreases")),
            Property::leads_to("answered", "Each entry is answered.").by_nodes(count, unanswered),
            Property::leads_to("second-answered", "The second entry is answered.")
                .by_nodes(count, unanswered)
                .when(Condition::by_nodes(count, |_, counts| found(counts[1] == 2, "the second entry is stored"))),
            Property::eventually("finishes", "All entries are answered.").by_nodes(count, unfinished),
            Property::no_deadlock("no-rest", "No entry is left at the end.").by_nodes(count, unfinished),
        ]
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        let reaches = |most| Condition::by_nodes(count, move |_, counts| found(counts[1] > most, "more entries"));
        vec![
            Assumption::new("one-entry", "The server stores one entry.", reaches(1)),
            Assumption::new("five-entries", "The server stores five entries.", reaches(5)),
        ]
    }
}
