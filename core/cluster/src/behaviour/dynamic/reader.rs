//! A condition of a dynamic protocol.
//!
//! A condition that got whole states would be called for nearly every global state, and its calls would take fifty
//! times as long as the search. So it gets only the fields that it declares, and a call is reused for all scenes that
//! agree in what it has read.

use std::cell::OnceCell;
use std::sync::Arc;

use quorate_system::refusal::Breakdown;
use quorate_system::store::memo::PairMemo;
use quorate_system::store::table::Table;
use quorate_system::store::{Interner, cast};
use quorate_system::system::{Diagram, Evidence, Grounds, PropertyKind};
use smallvec::SmallVec;
use stateright::actor::Envelope;

use super::history::{Past, or_fail};
use crate::behaviour::data::Data;
use crate::behaviour::{ConditionInfo, Kind, LeafOptions, MessageReading, NodeView, Reads, View, WorldView};
use crate::dynamic::description::Condition;
use crate::dynamic::memo::{Memo, Memoised};
use crate::dynamic::read_tree::{Part, Place, ReadTree};
use crate::dynamic::{Term, name};

/// The number of a field that a record lacks, and of the end of the messages.
const ABSENT: u32 = u32::MAX;

type Numbers = SmallVec<u32, 12>;

pub(super) struct Reader {
    pub(super) condition: Condition,
    code: Arc<Memoised>,
    fields: Vec<&'static str>,
    history_fields: Vec<&'static str>,
    tree: Arc<ReadTree>,
    /// Of a node: whether it is up, the value of each field, and then that on the disk.
    readings: Interner<Box<[u32]>>,
    /// By the state and the storage of a node, each plus 1: its reading.
    of_nodes: PairMemo,
    /// By history: the value of each field, and then the whole.
    of_histories: Table<Box<[u32]>>,
    /// By message: its value with both ends.
    of_messages: Table<u32>,
    /// By the readings of all nodes at both ends of a step. One look-up is faster than a path in the tree.
    findings: Memo<(Numbers, Numbers), Option<String>>,
}

/// What a condition can read of one state, as the numbers of its tree. Each is looked up when it is needed.
struct Scene<'a> {
    reader: &'a Reader,
    data: &'a Data,
    view: View<'a>,
    /// Ascending.
    in_flight: OnceCell<Numbers>,
}

impl Reader {
    pub(super) fn new(condition: &Condition, code: &Arc<Memoised>) -> Self {
        let history = code.code.description().0.history.iter().flat_map(Term::fields);
        let (readings, of_nodes, of_histories, of_messages, findings) = Default::default();
        Self {
            condition: condition.clone(),
            code: Arc::clone(code),
            fields: condition.reads.iter().flatten().map(|field| name(field)).collect(),
            history_fields: history.map(|(field, _)| *field).collect(),
            tree: code.read_tree(&condition.name),
            readings,
            of_nodes,
            of_histories,
            of_messages,
            findings,
        }
    }

    pub(super) fn reading_of_messages(&self) -> MessageReading {
        if self.condition.reads_in_flight { MessageReading::Reads } else { MessageReading::Never }
    }

    pub(super) fn info(&self) -> ConditionInfo {
        let it = &self.condition;
        let of_steps = it.kind == Some(PropertyKind::AlwaysStep);
        let reads = match (it.reads.is_some(), it.reads_history || it.linearizable, it.reads_in_flight) {
            (true, false, false) => Reads::Nodes,
            (true, true, false) if !of_steps => Reads::NodesAndHistory,
            (false, _, false) => Reads::History,
            _ => Reads::World,
        };
        ConditionInfo { reads, of_steps }
    }

    fn numbers<'a>(&'a self, record: Option<&'a Term>, fields: &'a [&str]) -> impl Iterator<Item = u32> + 'a {
        fields.iter().map(move |field| record.and_then(|it| it.get(field)).map_or(ABSENT, |it| self.tree.number(it)))
    }

    /// The number of what it can read of a node. The fields of a node that is down are those on its disk.
    pub(super) fn read(&self, data: &Data, view: NodeView) -> u32 {
        let state = view.state.map(|state| cast::<Term>(data.get(Kind::State, state)));
        let disk = view.storage.map(|storage| cast::<Term>(data.get(Kind::Storage, storage)));
        let on_disk = self.numbers(disk, if self.condition.reads_disk { &self.fields } else { &[] });
        let up = std::iter::once(u32::from(state.is_some()));
        self.readings.intern(up.chain(self.numbers(state.or(disk), &self.fields)).chain(on_disk).collect())
    }

    pub(super) fn judge(&self, data: &Data, now: View<'_>, before: Option<View<'_>>) -> Option<Evidence> {
        let evaluate = || {
            let scene = |view| Scene { reader: self, data, view, in_flight: OnceCell::new() };
            match before.map(scene) {
                Some(before) => self.evaluate_step(&scene(now), &before),
                None => self.evaluate(&scene(now), None),
            }
        };
        let found = match (now, before) {
            (View::History(history), _) if self.condition.linearizable => {
                Ok(cast::<Past>(data.get(Kind::History, history)).unexplained(&self.code))
            }
            // Readings with a whole history hardly recur.
            _ if self.condition.reads_history => evaluate(),
            (View::Readings(now), None) => self.findings.get((now.into(), Numbers::new()), &|_| evaluate()),
            (View::Readings(now), Some(View::Readings(before))) => {
                self.findings.get((now.into(), before.into()), &|_| evaluate())
            }
            _ => evaluate(),
        };
        or_fail(found).map(Evidence::new)
    }

    pub(super) fn grounds(&self, data: &Data, now: View<'_>, before: Option<View<'_>>) -> Option<Grounds> {
        if self.condition.linearizable {
            return None;
        }
        let term = |view| Scene { reader: self, data, view, in_flight: OnceCell::new() }.term();
        let before = before.filter(|_| self.info().of_steps).map(term);
        self.code.code.grounds(&self.condition.name, &term(now), before.as_ref())
    }

    pub(super) fn diagram(&self, data: &Data, worlds: &[WorldView; 2], leaves: &[LeafOptions]) -> Option<Diagram> {
        let ends: &[(&str, usize)] =
            if self.info().of_steps { &[("before", 0), ("scene", 1)] } else { &[("scene", 1)] };
        let leaf = |(node, options): &LeafOptions| {
            let term = |view| self.node_term(self.readings.get(self.read(data, view)));
            let lists =
                ends.iter().map(|&(key, end)| (key, Term::List(options.iter().map(|it| term(it[end])).collect())));
            Term::record(lists.chain([("node", Term::Int(*node as i64))]))
        };
        let mut request = vec![
            ("condition", (&*self.condition.name).into()),
            ("leaves", Term::List(leaves.iter().map(leaf).collect())),
        ];
        for &(key, end) in ends {
            let scene = Scene { reader: self, data, view: View::World(&worlds[end]), in_flight: OnceCell::new() };
            scene.check_history().ok()?;
            request.push((key, scene.term()));
        }
        self.code.diagram(&Term::record(request))
    }

    fn node_term(&self, reading: &[u32]) -> Term {
        let record = |numbers: &[u32]| {
            let present = self.fields.iter().zip(numbers).filter(|(_, number)| **number != ABSENT);
            Term::record(present.map(|(field, number)| (*field, self.tree.value(*number).clone())))
        };
        let disk = self.condition.reads_disk.then(|| ("disk", record(&reading[1 + self.fields.len()..])));
        Term::record([("up", Term::Bool(reading[0] == 1)), ("fields", record(&reading[1..]))].into_iter().chain(disk))
    }

    fn evaluate_step(&self, now: &Scene<'_>, before: &Scene<'_>) -> Result<Option<String>, Breakdown> {
        now.check_history()?;
        if !self.code.code.description().0.reports_reads {
            let parts = now.parts();
            if parts.iter().all(|part| now.number(*part) == before.number(*part)) {
                return Ok(None);
            }
        } else if !matches!(now.view, View::World(_)) {
            // The search skips the steps that leave the declared fields alone. These calls stand for them, and fail if
            // the condition would read another field there.
            self.evaluate(before, Some(before))?;
            self.evaluate(now, Some(now))?;
        }
        self.evaluate(now, Some(before))
    }

    fn evaluate(&self, now: &Scene<'_>, before: Option<&Scene<'_>>) -> Result<Option<String>, Breakdown> {
        now.check_history()?;
        let scene = |is_before: bool| before.filter(|_| is_before).unwrap_or(now);
        let number_at = |place: Place| scene(place.is_before).number(place.part);
        if let Some(found) = self.tree.get(number_at) {
            return Ok(found);
        }
        let (found, paths) = self.code.judge(name(&self.condition.name), now.term(), before.map(Scene::term))?;
        let places = |is_before, parts: Vec<Part>| parts.into_iter().map(move |part| Place { is_before, part });
        let of_path = |path: &Term| {
            let is_before = path[0] == Term::from("before");
            Some(places(is_before, scene(is_before).parts_at(path)?))
        };
        let listed = paths.and_then(|paths| paths.iter().map(of_path).collect::<Option<Vec<_>>>());
        let all =
            || [(false, now)].into_iter().chain(before.map(|it| (true, it))).map(|(end, it)| places(end, it.parts()));
        let read = listed.unwrap_or_else(|| all().collect()).into_iter().flatten().collect();
        self.tree.insert(read, number_at, found.as_deref());
        Ok(found)
    }
}

impl Scene<'_> {
    fn node_count(&self) -> usize {
        self.reader.condition.reads.as_ref().map_or(0, |_| self.reader.code.code.description().node_count())
    }

    fn node(&self, node: usize) -> &[u32] {
        let reading = match self.view {
            View::Readings(readings) => readings[node],
            View::World(world) => {
                let view = world.nodes[node];
                let [state, storage] = [view.state, view.storage].map(|number| number.map_or(0, |number| number + 1));
                self.reader.of_nodes.get_or_compute(state, storage, || self.reader.read(self.data, view))
            }
            View::History(_) => unreachable!("a condition that reads nodes gets them"),
        };
        self.reader.readings.get(reading)
    }

    fn past(&self) -> Option<(u32, &Past)> {
        let history = match self.view {
            View::History(history) => history,
            View::World(world) => world.history,
            View::Readings(readings) => *readings.get(self.node_count())?,
        };
        self.reader.condition.reads_history.then(|| (history, cast(self.data.get(Kind::History, history))))
    }

    /// A history whose code has failed cannot be read.
    fn check_history(&self) -> Result<(), Breakdown> {
        self.past().and_then(|(_, past)| past.failure(&self.reader.code)).map_or(Ok(()), Err)
    }

    fn history(&self) -> &[u32] {
        let (reader, Some((history, past))) = (self.reader, self.past()) else { return &[] };
        reader.of_histories.get_or_set(history as usize, || {
            let whole = past.own().map_or(ABSENT, |own| reader.tree.number(own));
            reader.numbers(past.own(), &reader.history_fields).chain([whole]).collect()
        })
    }

    fn in_flight(&self) -> &[u32] {
        let number = |message: &u32| {
            *self.reader.of_messages.get_or_set(*message as usize, || {
                let Envelope { src, dst, msg } = cast::<Envelope<Term>>(self.data.get(Kind::Message, *message));
                let [from, to] = [src, dst].map(|id| Term::Int(usize::from(*id) as i64));
                self.reader.tree.number(&Term::record([("from", from), ("to", to), ("message", msg.clone())]))
            })
        };
        let View::World(world) = self.view else { return &[] };
        self.in_flight.get_or_init(|| {
            let mut numbers: Numbers = world.in_flight.iter().map(number).collect();
            numbers.sort_unstable();
            numbers
        })
    }

    fn number(&self, part: Part) -> u32 {
        match part {
            Part::Node { node, ix } => self.node(node.into())[ix as usize],
            Part::History(ix) => self.history()[ix as usize],
            Part::InFlight(ix) => self.in_flight().get(ix as usize).copied().unwrap_or(ABSENT),
        }
    }

    fn parts_in_flight(&self) -> impl Iterator<Item = Part> {
        let count = if self.reader.condition.reads_in_flight { self.in_flight().len() as u32 + 1 } else { 0 };
        (0..count).map(Part::InFlight)
    }

    /// Parts that decide the whole scene.
    fn parts(&self) -> Vec<Part> {
        let of_node = |node| (0..self.node(node).len() as u32).map(move |ix| Part::Node { node: node as u8, ix });
        let history = (self.history().len() as u32).checked_sub(1).map(Part::History);
        (0..self.node_count()).flat_map(of_node).chain(history).chain(self.parts_in_flight()).collect()
    }

    /// The parts at a path into the request. `None` for a path that names none.
    fn parts_at(&self, path: &Term) -> Option<Vec<Part>> {
        let text = |ix: usize| if let Term::Text(text) = &path[ix] { &**text } else { "" };
        let Reader { fields, history_fields, condition, .. } = self.reader;
        let ix = |fields: &[&str], at: usize| fields.iter().position(|field| *field == text(at));
        let part = match (text(1), &path[2]) {
            ("in_flight", Term::Null) => return Some(self.parts_in_flight().collect()),
            ("history", _) if condition.reads_history => Part::History(ix(history_fields, 2)? as u32),
            ("nodes", Term::Int(node)) if (0..self.node_count() as i64).contains(node) => {
                let ix = match text(3) {
                    "up" => 0,
                    "fields" => 1 + ix(fields, 4)?,
                    "disk" if condition.reads_disk => 1 + fields.len() + ix(fields, 4)?,
                    _ => return None,
                };
                Part::Node { node: *node as u8, ix: ix as u32 }
            }
            _ => return None,
        };
        Some(vec![part])
    }

    fn term(&self) -> Term {
        let Reader { condition, tree, .. } = self.reader;
        let node = |node: usize| self.reader.node_term(self.node(node));
        let in_flight = || {
            // The numbers of messages depend on threads.
            let mut messages: Vec<Term> = self.in_flight().iter().map(|number| tree.value(*number).clone()).collect();
            messages.sort();
            ("in_flight", Term::List(messages.into()))
        };
        let nodes = condition.reads.as_ref().map(|_| ("nodes", Term::List((0..self.node_count()).map(node).collect())));
        let history = self.past().and_then(|(_, past)| Some(("history", past.own()?.clone())));
        Term::record(nodes.into_iter().chain(history).chain(condition.reads_in_flight.then(in_flight)))
    }
}
