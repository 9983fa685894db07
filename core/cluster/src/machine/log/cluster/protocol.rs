//! The protocol of a cluster of members: its history and its properties.

use std::borrow::Borrow;
use std::fmt;
use std::marker::PhantomData;

use quorate_system::system::Evidence;
use serde::Serialize;
use stateright::actor::Id;

use super::super::laws::{self, Logs};
use super::super::past::{COMMITTED, LEADERS};
use super::super::{Fact, Past, ReadFact, Reads, Status};
use super::{Bounds, Driver, Feature, Member};
use crate::machine::{Observed, RealNode};
use crate::model::{
    Condition, Deviations, Facts, Fields, History, HistoryRule, NetworkKind, Node, Property, Protocol, ProtocolInfo,
    Roster, Step,
};

/// The name of that field of [`Records`].
const READS: &str = "reads";

/// A cluster of [members](Member). It has the [laws] of a replicated log, these properties, and the member's own:
///
/// | property | says |
/// |---|---|
/// | `reads-fresh` | a read shows every request that was applied before it began |
/// | `leader-elected` | while all servers are up and a term is left, some run without faults leads to a leader |
/// | `features-used` | some state shows all the reads, snapshots and changes that the parameters allow |
pub struct LogCluster<M: Member>(Driver<M>);

impl<M: Member> fmt::Debug for LogCluster<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("LogCluster").field(&self.0).finish()
    }
}

impl<M: Member> LogCluster<M> {
    /// The parameters.
    pub fn bounds(&self) -> &Bounds {
        &self.0.bounds
    }
}

/// The history of a [`LogCluster`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Records {
    past: Past,
    reads: Reads,
}

/// An event that [`Records`] records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Record {
    /// A leader or a committed entry.
    Log(Fact),
    /// A read, or a request that later reads must show.
    Read(ReadFact),
}

impl History for Records {
    type Fact = Record;

    const RULES: &'static [HistoryRule<Self>] = &[
        HistoryRule {
            writes: &[LEADERS],
            reads: &[],
            matches: |record| matches!(record, Record::Log(fact) if fact.is_leads()),
            apply: |all, record| {
                if let Record::Log(fact) = record {
                    all.past.record_leader(fact);
                }
            },
        },
        HistoryRule {
            writes: &[COMMITTED],
            reads: &[],
            matches: |record| matches!(record, Record::Log(fact) if fact.is_committed()),
            apply: |all, record| {
                if let Record::Log(fact) = record {
                    all.past.record_commit(fact);
                }
            },
        },
        HistoryRule {
            writes: &[READS],
            reads: &[],
            matches: |record| matches!(record, Record::Read(_)),
            apply: |all, record| {
                if let Record::Read(fact) = record {
                    all.reads.record(fact);
                }
            },
        },
    ];

    #[inline] // Few programs need it.
    fn record(&mut self, record: &Record) {
        match record {
            Record::Log(fact) => self.past.record(fact),
            Record::Read(fact) => self.reads.record(fact),
        }
    }
}

impl Borrow<Past> for Records {
    fn borrow(&self) -> &Past {
        &self.past
    }
}

impl<M: Member> Logs for LogCluster<M> {
    fn status(view: &Observed<Driver<M>>) -> Status {
        view.status.clone()
    }
}

impl<M: Member> Protocol for LogCluster<M> {
    const CARD: ProtocolInfo = M::CARD;
    type Params = Bounds;
    type Deviation = M::Deviation;
    type Actor = RealNode<Driver<M>>;
    type History = Records;

    fn new(bounds: Bounds, deviations: Deviations<M::Deviation>) -> Result<Self, String> {
        let needs = [
            ("heartbeats", bounds.heartbeats, Feature::Heartbeats),
            ("reads", bounds.reads, Feature::Reads),
            ("snapshots", bounds.snapshots, Feature::Snapshots),
            ("changes", bounds.changes, Feature::Changes),
            ("spares", bounds.spares, Feature::Changes),
        ];
        if let Some((name, count, feature)) = needs.iter().find(|need| need.1 > 0 && !M::FEATURES.contains(&need.2)) {
            return Err(format!("`{name}` is {count}, but `Member::FEATURES` lacks `Feature::{feature:?}`"));
        }
        if bounds.spares >= bounds.servers {
            return Err("`spares` must be less than `servers`, so that there is a voter".to_owned());
        }
        Ok(Self(Driver { bounds, deviations, of: PhantomData }))
    }

    fn roster(&self) -> Roster<Self::Actor> {
        Roster::new().role("server", vec![RealNode(self.0.clone()); self.bounds().servers])
    }

    /// Members usually communicate over TCP.
    fn network(&self) -> NetworkKind {
        NetworkKind::Fifo
    }

    fn history(&self) -> Records {
        Records::default()
    }

    fn observe(&self, step: &Step<'_, Self::Actor>, facts: &mut Facts<Record>) {
        facts.extend(laws::facts::<Self>(step).into_iter().map(Record::Log));
        let Some(after) = step.after.filter(|_| self.bounds().reads > 0) else { return };
        let begun = step.before.and_then(|before| before.left.reads.get(after.left.reads.len()));
        let is_new =
            |(read, count): &(&u64, &usize)| step.before.and_then(|view| view.status.answers.get(read)) != Some(count);
        let answers = after.status.answers.iter().filter(is_new).map(|(read, count)| ReadFact::Answered(*read, *count));
        let applied = after.status.applied.len();
        let has_applied = applied > step.before.map_or(0, |before| before.status.applied.len());
        let reads = begun.map(|read| ReadFact::Began(*read)).into_iter().chain(answers);
        facts.extend(reads.chain(has_applied.then_some(ReadFact::Applied(applied))).map(Record::Read));
    }

    fn properties() -> Vec<Property<Self>> {
        let has = |feature| M::FEATURES.contains(&feature);
        let mut properties = laws::properties();
        if has(Feature::Reads) {
            let about = "A read shows every request that was applied before it began";
            let stale = Fields::new(&[READS], |_, all: &Records| all.reads.stale());
            properties.push(Property::always("reads-fresh", about).by_fields(stale));
        }
        properties.push(leader_elected());
        if has(Feature::Reads) || has(Feature::Snapshots) || has(Feature::Changes) {
            properties.push(features_used());
        }
        properties.extend(M::properties());
        properties
    }
}

type NodeOf<'a, M> = Node<'a, RealNode<Driver<M>>>;

/// Elections can split the votes of every term, so no fair run has to elect a leader. With a term left, however, the
/// server with the best log can stand alone.
fn leader_elected<M: Member>() -> Property<LogCluster<M>> {
    let leads = |_: &LogCluster<M>, node: &NodeOf<'_, M>| node.state.is_some_and(|view| view.status.leads);
    // The term on the disk of a server that is down is unknown.
    let has_term_left = |cluster: &LogCluster<M>, node: &NodeOf<'_, M>| {
        node.state.is_some_and(|view| view.status.term < cluster.bounds().terms as u64)
    };
    Property::always_possible("leader-elected", "While all servers are up and a term is left, a leader can be elected")
        .by_nodes(leads, |_, leads| (!leads.contains(&true)).then(|| Evidence::new("no server leads")))
        .when(Condition::by_nodes(has_term_left, |_, all| {
            (!all.contains(&false)).then(|| Evidence::new("a term is left"))
        }))
}

/// One witness for all features, because one for each would be unreachable in every check that does not use it.
fn features_used<M: Member>() -> Property<LogCluster<M>> {
    let shown = |cluster: &LogCluster<M>, node: &NodeOf<'_, M>| {
        let first_voters = (0..cluster.bounds().servers - cluster.bounds().spares).map(Id::from);
        node.state.map_or([false; 3], |view| {
            let Status { answers, compacted, voters, .. } = &view.status;
            [!answers.is_empty(), *compacted > 0, !voters.is_empty() && !voters.iter().copied().eq(first_voters)]
        })
    };
    let about = "A read is answered, a snapshot is taken and the voters change, as far as the parameters allow them";
    Property::sometimes("features-used", about).by_nodes(shown, |cluster, nodes| {
        let Bounds { reads, snapshots, changes, .. } = *cluster.bounds();
        let features =
            [(reads, "a read is answered"), (snapshots, "a snapshot is taken"), (changes, "the voters change")];
        let allowed = features.iter().enumerate().filter(|(_, (count, _))| *count > 0);
        let used = allowed.map(|(ix, (_, words))| nodes.iter().any(|shown| shown[ix]).then_some(*words));
        let used: Vec<&str> = used.collect::<Option<_>>()?;
        Some(Evidence::new(if used.is_empty() { "the parameters allow none".to_owned() } else { used.join(", and ") }))
    })
}
