//! A condition of a dynamic protocol.
//!
//! A condition that got whole states would be called for nearly every global state, and its calls would take fifty
//! times as long as the search. So it gets only the fields that it declares, and each distinct scene once.

use smallvec::SmallVec;
use stateright::actor::Envelope;

use super::history::{Past, or_fail};
use crate::behaviour::data::Data;
use crate::behaviour::{ConditionInfo, Kind, NodeView, Reads, View};
use crate::dynamic::description::Condition;
use crate::dynamic::memo::{Failure, Memo, Memoised};
use crate::dynamic::{Term, name};
use crate::store::{Interner, cast};
use crate::system::{Evidence, PropertyKind};

/// A scene in numbers: a reading for each node, the history, and the messages in flight, as far as they are read.
type Scene = SmallVec<[u32; 12]>;

pub(super) struct Reader {
    pub(super) condition: Condition,
    readings: Interner<Term>,
    of_nodes: Memo<NodeView, u32>,
    findings: Memo<(Scene, Option<Scene>), Option<String>>,
}

impl Reader {
    pub(super) fn new(condition: &Condition) -> Self {
        let (readings, of_nodes, findings) = Default::default();
        Self { condition: condition.clone(), readings, of_nodes, findings }
    }

    pub(super) fn info(&self) -> ConditionInfo {
        let it = &self.condition;
        let reads = match (it.reads.is_some(), it.reads_history || it.linearizable, it.reads_in_flight) {
            (true, false, false) => Reads::Nodes,
            (false, _, false) => Reads::History,
            _ => Reads::World,
        };
        ConditionInfo { reads, of_steps: it.kind == Some(PropertyKind::AlwaysStep) }
    }

    /// The number of what it reads of a node. The fields of a node that is down are those on its disk.
    pub(super) fn read(&self, data: &Data, view: NodeView) -> u32 {
        let state = view.state.map(|state| cast::<Term>(data.get(Kind::State, state)));
        let disk = view.storage.map(|storage| cast::<Term>(data.get(Kind::Storage, storage)));
        let cut = |record: Option<&Term>| {
            let is_read = |(field, _): &&(&str, Term)| self.condition.reads.iter().flatten().any(|read| read == field);
            Term::record(record.map_or(&[][..], Term::fields).iter().filter(is_read).cloned())
        };
        let reading = [("up", Term::Bool(state.is_some())), ("fields", cut(state.or(disk)))].into_iter();
        self.readings.intern(Term::record(reading.chain(self.condition.reads_disk.then(|| ("disk", cut(disk))))))
    }

    pub(super) fn judge(
        &self,
        code: &Memoised,
        data: &Data,
        now: View<'_>,
        before: Option<View<'_>>,
    ) -> Option<Evidence> {
        if let (View::History(history), true) = (now, self.condition.linearizable) {
            return cast::<Past>(data.get(Kind::History, history)).unexplained(code).map(Evidence::new);
        }
        let scenes = (self.scene(data, now), before.map(|before| self.scene(data, before)));
        // As for other conditions on steps, a step that changes nothing that it reads is not evaluated.
        if Some(&scenes.0) == scenes.1.as_ref() {
            return None;
        }
        let found = self.findings.get(scenes, &|(now, before)| {
            let term = |scene| self.term(data, code.code.description().node_count(), scene);
            code.judge(name(&self.condition.name), term(now)?, before.as_ref().map(term).transpose()?)
        });
        or_fail(found).map(Evidence::new)
    }

    fn scene(&self, data: &Data, view: View<'_>) -> Scene {
        let it = &self.condition;
        match view {
            View::History(history) => it.reads_history.then_some(history).into_iter().collect(),
            View::Readings(readings) => readings.into(),
            View::World(world) => {
                let read = |node: &NodeView| or_fail(self.of_nodes.get(*node, &|node| Ok(self.read(data, *node))));
                let mut scene: Scene = world.nodes.iter().filter(|_| it.reads.is_some()).map(read).collect();
                scene.extend(it.reads_history.then_some(world.history));
                scene.extend(world.in_flight.iter().copied().filter(|_| it.reads_in_flight));
                scene
            }
        }
    }

    fn term(&self, data: &Data, node_count: usize, scene: &Scene) -> Result<Term, Failure> {
        let (it, mut numbers, mut parts) = (&self.condition, scene.iter().copied(), Vec::new());
        if it.reads.is_some() {
            let nodes = numbers.by_ref().take(node_count).map(|reading| self.readings.get(reading).clone());
            parts.push(("nodes", Term::List(nodes.collect())));
        }
        if let Some(history) = it.reads_history.then(|| numbers.next()).flatten() {
            parts.push(("history", cast::<Past>(data.get(Kind::History, history)).own.clone()?));
        }
        if it.reads_in_flight {
            let message = |message| {
                let Envelope { src, dst, msg } = cast::<Envelope<Term>>(data.get(Kind::Message, message));
                let [from, to] = [src, dst].map(|id| Term::Int(usize::from(*id) as i64));
                Term::record([("from", from), ("to", to), ("message", msg.clone())])
            };
            // The numbers of messages depend on threads.
            let mut messages: Vec<Term> = numbers.map(message).collect();
            messages.sort();
            parts.push(("in_flight", Term::List(messages.into())));
        }
        Ok(Term::record(parts))
    }
}
