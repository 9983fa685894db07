//! The behaviour of a [dynamic protocol](crate::dynamic). All its values are terms.

mod calls;
mod counters;
mod declaring;
mod failures;
mod history;
mod reader;
mod samples;
mod usage;

use std::any::Any;
use std::cmp::Ordering;
use std::sync::Arc;

use indexmap::IndexSet;
use parking_lot::Mutex;
use quorate_system::refusal::{Breakdown, Refusal};
use quorate_system::running::caught;
use quorate_system::store::Interner;
use quorate_system::store::cast;
use quorate_system::system::{Caption, Caveat, Diagram, Evidence, Handler, Linearization, Oversight, PropertyCard};
use stateright::actor::{Envelope, Id};

use self::history::{Fact, Past, or_fail};
use self::reader::Reader;
use self::usage::Usage;
use super::data::{AnyDatum, Data};
use super::outline::{Declaration, Premises, Source};
use super::{
    Behaviour, Boot, Command, Declaring, Diagnostics, Erased, Evaluation, FaultEffects, Handlers, Input, InputRules,
    Kind, LeafOptions, Mark, NodeView, NumberedValues, Outline, Presentation, Reaction, Reason, Recording, StepView,
    TaggedCalls, View, WorldView,
};
use crate::dynamic::memo::{Call, Memoised};
use crate::dynamic::{Effect, Event, Outcome, Term, name};
use crate::model::{ChoiceKey, Reductions, Rename, Renaming};

/// The field of a state in which the Python library keeps the tasks, the calls and the clock.
const TASKS: &str = "~tasks";
/// The field in which a store keeps what ends with its clients' connections: sessions, locks and waiting calls.
const LIVE: &str = "live";
/// The field with the waiting calls behind which further ones of the same loop wait.
const BEHIND: &str = "~behind";
/// A save that changes more fields can be torn in too many ways.
const TORN_FIELDS_MAX: usize = 10;

struct Dynamic {
    name: &'static str,
    code: Arc<Memoised>,
    outline: Outline,
    data: Data,
    members: Vec<(&'static str, String)>,
    groups: Vec<Vec<Id>>,
    /// Each property with its condition and its trigger: the declared ones, and then their further subjects.
    properties: Vec<(PropertyCard, Reader, Option<Reader>)>,
    assumptions: Vec<Reader>,
    /// The fields that need a sync in some role.
    buffered: Vec<&'static str>,
    usage: Usage,
    /// The key of each choice with each owner of its options.
    owners: Mutex<IndexSet<(u32, Term)>>,
    /// The values of the mark of actions.
    actions: Interner<Term>,
}

/// Erases the types of an instance.
pub(crate) fn erased(protocol: &'static str, code: Arc<Memoised>) -> Erased {
    let declared = &code.code.description().0;
    let members = declared.members();
    let groups = declared.roles.iter().filter(|role| role.symmetric && role.count() > 1);
    let ids = |role: &str| (0..members.len()).filter(|ix| members[*ix].0 == role).map(Id::from).collect();
    let further = declared.properties.iter().flat_map(|own| own.further_subjects.iter().map(move |it| (own, it)));
    let properties = declared.properties.iter().map(|it| (it, it)).chain(further);
    let reader = |condition| Reader::new(condition, &code);
    let buffered = declared.buffered.iter().chain(declared.roles.iter().flat_map(|role| &role.buffered));
    Erased(Box::new(Dynamic {
        name: protocol,
        outline: Outline::default(),
        data: Data::new(datum),
        groups: groups.map(|role| ids(&role.name)).collect(),
        properties: properties.map(|(own, it)| (own.card(), reader(it), it.when.as_deref().map(reader))).collect(),
        assumptions: declared.assumptions.iter().map(reader).collect(),
        buffered: buffered.map(|field| name(field)).collect::<IndexSet<_>>().into_iter().collect(),
        usage: Usage::default(),
        owners: Mutex::default(),
        actions: Interner::default(),
        members,
        code,
    }))
}

fn datum(kind: Kind, value: &dyn Any) -> &dyn AnyDatum {
    match kind {
        Kind::State | Kind::Storage | Kind::Timer => cast::<Term>(value),
        Kind::Message => &cast::<Envelope<Term>>(value).msg,
        Kind::Options => cast::<Vec<Term>>(value),
        Kind::Facts => cast::<Vec<Fact>>(value),
        Kind::History => cast::<Past>(value),
    }
}

/// The record `to` with a field as it is in `from`.
fn with_field(to: &Term, field: &'static str, from: Option<&Term>) -> Term {
    let others = to.fields().iter().filter(|(other, _)| *other != field).cloned();
    Term::record(others.chain(from.and_then(|from| Some((field, from.get(field)?.clone())))))
}

impl Dynamic {
    fn get<T: 'static>(&self, kind: Kind, number: u32) -> &T {
        cast(self.data.get(kind, number))
    }

    fn disk(&self, storage: Option<u32>) -> Option<&Term> {
        storage.map(|storage| self.get(Kind::Storage, storage))
    }

    fn message(&self, number: u32) -> &Envelope<Term> {
        self.get(Kind::Message, number)
    }

    fn number_message(&self, from: usize, to: usize, message: &Term) -> u32 {
        self.data.number(Kind::Message, &Envelope { src: from.into(), dst: to.into(), msg: message.clone() })
    }

    /// Options are sorted, so that a choice among symmetric nodes is equal to its images.
    fn number_options(&self, mut options: Vec<Term>) -> (u32, u32) {
        options.sort();
        options.dedup();
        (self.data.number(Kind::Options, &options), options.len() as u32)
    }

    fn choice(&self, key: &str, options: &[Term]) -> Command {
        let (options, option_count) = self.number_options(options.to_vec());
        let ends_save = ChoiceKey::of(key) == ChoiceKey::Save;
        Command::Choose { key: self.data.number_key(key), options, option_count, ends_save }
    }

    fn reader(&self, condition: usize) -> &Reader {
        match self.outline.sources[condition] {
            Source::Property(ix) => &self.properties[ix].1,
            Source::Trigger(ix) => self.properties[ix].2.as_ref().expect("the trigger was declared"),
            Source::Assumption(ix) => &self.assumptions[ix],
        }
    }

    fn payload(&self, input: Input) -> &Term {
        match input {
            Input::Message(message) => &self.message(message).msg,
            Input::Timer(timer) => self.get(Kind::Timer, timer),
            Input::Option { options, place } => &self.get::<Vec<Term>>(Kind::Options, options)[place as usize],
        }
    }

    /// The value of a mark: a hidden field of a variant.
    fn mark(&self, input: Input, mark: Mark) -> Option<&Term> {
        let field = match mark {
            _ if !self.outline.marks.contains(&mark) => return None,
            Mark::Optional => "~optional",
            Mark::Action => "~action",
            Mark::Urgent => "~urgent",
            Mark::Owner => "~owner",
            Mark::Excess => "~excess",
            Mark::Slot => "~slot",
            Mark::Stranded => "~stranded",
        };
        self.payload(input).fields().first()?.1.get(field)
    }

    fn started(&self, node: usize, storage: Option<u32>, Boot { restarts, ticks }: Boot) -> Arc<Outcome> {
        or_fail(self.code.step(node, Call::Start { disk: self.disk(storage).cloned(), restarts, ticks }))
    }

    fn event(&self, input: Input) -> Event {
        match (input, self.payload(input).clone()) {
            (Input::Message(number), message) => Event::Message(self.message(number).src.into(), message),
            (Input::Timer(_), timer) => Event::Timer(timer),
            (Input::Option { .. }, option) => Event::Choice(option),
        }
    }

    fn handled(&self, node: usize, state: u32, input: Option<Input>) -> Arc<Outcome> {
        let event = input.map_or(Event::Tick, |input| self.event(input));
        or_fail(self.code.step(node, Call::Handle { state: self.get::<Term>(Kind::State, state).clone(), event }))
    }

    /// What the handler of a step did. A crash has no handler.
    fn outcome(&self, node: usize, reason: Reason, before: NodeView) -> Option<Arc<Outcome>> {
        match reason {
            Reason::Start => Some(self.started(node, before.storage, Boot::default())),
            Reason::Restart(boot) => Some(self.started(node, before.storage, boot)),
            Reason::Input(input) => Some(self.handled(node, before.state?, Some(input))),
            Reason::Crash => None,
        }
    }

    fn reaction(&self, node: usize, outcome: &Outcome) -> Reaction {
        self.usage.add(self.members[node].0, node, outcome);
        let data = &self.data;
        let command = |effect: &Effect| match effect {
            Effect::Send(to, message) => {
                Some(Command::Send { to: *to, message: self.number_message(node, *to, message) })
            }
            Effect::Save(disk) => Some(Command::Save(data.number(Kind::Storage, disk))),
            Effect::Sync(field) => Some(Command::Sync(field.clone())),
            Effect::SetTimer(timer, range) => {
                Some(Command::SetTimer { timer: data.number(Kind::Timer, timer), range: range.clone() })
            }
            Effect::CancelTimer(timer) => Some(Command::CancelTimer(data.number(Kind::Timer, timer))),
            Effect::Await(..) if !self.outline.awaits_answers => {
                Refusal::new("a timer waits for an answer; add the key `timeouts` to the description of the model")
                    .raise()
            }
            Effect::Await(timer, peers) => {
                Some(Command::Await { timer: data.number(Kind::Timer, timer), peers: peers.clone() })
            }
            Effect::EndsSession(client) => Some(Command::EndsSession { client: *client }),
            Effect::Cut => Some(Command::Cut),
            Effect::Choose(key, options) => Some(self.choice(key, options)),
            Effect::TrySave(ends) => Some(self.choice(&ChoiceKey::Save.text(), ends)),
            Effect::Record(_) | Effect::Return(_) => Some(Command::Record),
            Effect::Invoke(_) => Some(Command::Invoke),
            Effect::Caller(_) | Effect::Note(_) | Effect::Caveat(_) | Effect::WithholdsRaces => None,
        };
        let commands = outcome.effects.iter().filter_map(command).collect();
        Reaction { state: data.number(Kind::State, &outcome.state), commands }
    }

    /// The state or the storage of a node, `ms` later. Only a store keeps times.
    fn counted_down(&self, node: usize, kind: Kind, number: u32, ms: u32) -> u32 {
        let code = &self.code.code;
        let store = code.description().0.node_roles().nth(node).and_then(|role| role.store.as_deref());
        let later = store.and_then(|store| code.count_down(store, self.get(kind, number), ms));
        later.map_or(number, |later| self.data.number(kind, &later))
    }

    /// The number of a state without its tasks and its clock.
    fn without_tasks(&self, state: &Term) -> u32 {
        self.data.number(Kind::State, &with_field(state, TASKS, None))
    }

    /// The first `count` facts of a step.
    fn facts(&self, step: &StepView<'_>, count: usize) -> Option<u32> {
        let declared = &self.code.code.description().0;
        if self.outline.skips_observer || declared.history.is_none() && declared.object.is_none() {
            return None;
        }
        let mut caller = None;
        let fact = |effect: &Effect| match effect {
            Effect::Caller(next) => {
                caller = Some(next.clone());
                None
            }
            Effect::Record(fact) => Some(Fact::Own(fact.clone())),
            Effect::Invoke(operation) => Some(Fact::invoked(step.node, operation, caller.take())),
            Effect::Return(answer) => Some(Fact::returned(step.node, answer, caller.take())),
            _ => None,
        };
        let facts: Vec<Fact> =
            self.outcome(step.node, step.reason, step.before)?.effects.iter().filter_map(fact).take(count).collect();
        (!facts.is_empty()).then(|| self.data.number(Kind::Facts, &facts))
    }
}

impl Behaviour for Dynamic {
    fn outline(&self) -> &Outline {
        &self.outline
    }

    fn outline_mut(&mut self) -> &mut Outline {
        &mut self.outline
    }

    fn declare<'a>(&'a self, add: &mut dyn FnMut(Declaration<'a>)) {
        let is_symmetric = self.code.code.description().0.roles.iter().any(|role| role.symmetric);
        let reductions = if is_symmetric { Reductions::SYMMETRY } else { Reductions::NONE };
        add(Declaration::Protocol { name: self.name, reductions });
        self.members.iter().for_each(|(role, name)| add(Declaration::Member { role, name }));
        let own_properties = &self.code.code.description().0.properties;
        for property in own_properties.iter().filter(|it| it.lacks_subjects) {
            add(Declaration::Inapplicable(&property.name));
        }
        for (ix, (card, condition, trigger)) in self.properties.iter().enumerate() {
            if ix == own_properties.len() {
                add(Declaration::FurtherSubjects);
            }
            add(Declaration::Property {
                card,
                condition: condition.info(),
                trigger: trigger.as_ref().map(Reader::info),
            });
        }
        for assumption in &self.assumptions {
            add(Declaration::Assumption {
                name: name(&assumption.condition.name),
                about: &assumption.condition.about,
                condition: assumption.info(),
                is_guard: assumption.condition.guard,
            });
        }
        self.buffered.iter().for_each(|field| add(Declaration::StoragePart(field)));
        if self.code.code.description().0.history.is_some() {
            add(Declaration::FallibleHistory);
        }
        if is_symmetric {
            add(Declaration::Groups(&self.groups));
        }
        let declared = &self.code.code.description().0;
        declared.marks.iter().for_each(|mark| add(Declaration::Mark(*mark)));
        add(Declaration::Premises(Premises { has_reliable_links: declared.reliable_links, has_retransmission: false }));
        add(Declaration::Tasks);
        if declared.timeouts.is_some() {
            add(Declaration::AwaitsAnswers);
        }
        if declared.wider_stores {
            add(Declaration::WiderStores);
        }
        if declared.counts_all_restarts {
            add(Declaration::CountsAllRestarts);
        }
        if let Some((tick_ms, last_tick)) = declared.clock() {
            add(Declaration::Clock { tick_ms, last_tick });
        }
        add(Declaration::ExactTick(declared.exact_tick_ms()));
        add(Declaration::FinerTicks(declared.finer_ticks_ms()));
        add(Declaration::InferredTick(declared.is_tick_inferred()));
        add(Declaration::DefaultLate(declared.default_late));
        for (node, role) in declared.node_roles().enumerate() {
            add(Declaration::Countdown(node, role.countdown));
            if role.expires_on_access {
                add(Declaration::ExpiresOnAccess(node));
            }
        }
        for (other, (role, _)) in self.members.iter().enumerate() {
            if declared.counts_restarts.iter().any(|counting| counting == role) {
                add(Declaration::CountsRestarts(other));
            }
            for (one, (peer_role, _)) in self.members[..other].iter().enumerate() {
                if declared.notice(role, peer_role).is_some() {
                    add(Declaration::Connection(one, other));
                }
                for (server, client) in [(one, other), (other, one)] {
                    if declared.answers(self.members[server].0, self.members[client].0) {
                        add(Declaration::Answers { server, client });
                    }
                    if declared.serves(self.members[server].0, self.members[client].0) {
                        add(Declaration::Server { server, client });
                        add(Declaration::Strands { server, client, most: declared.stranded_max(role, peer_role) });
                    }
                }
                if declared.keeps_order(role, peer_role) {
                    add(Declaration::Ordered(one, other));
                }
                if declared.may_duplicate(role, peer_role) {
                    add(Declaration::Duplicating(one, other));
                }
                if declared.has_pool(role, peer_role) {
                    add(Declaration::Pool(one, other));
                }
            }
        }
    }

    fn data(&self) -> &Data {
        &self.data
    }

    fn is_dynamic(&self) -> bool {
        true
    }

    fn has_batches(&self) -> bool {
        self.code.code.batches().is_some()
    }
}

impl Handlers for Dynamic {
    fn start(&self, node: usize, storage: Option<u32>) -> Reaction {
        self.restart(node, storage, Boot::default())
    }

    fn restart(&self, node: usize, storage: Option<u32>, boot: Boot) -> Reaction {
        self.reaction(node, &self.started(node, storage, boot))
    }

    fn react(&self, node: usize, state: u32, input: Input) -> Reaction {
        self.reaction(node, &self.handled(node, state, Some(input)))
    }

    fn tick_clock(&self, node: usize, state: u32) -> u32 {
        let outcome = self.handled(node, state, None);
        self.usage.add(self.members[node].0, node, &outcome);
        if !outcome.effects.is_empty() {
            Refusal::new("a tick of the clock may change only the state; use a timer for other effects").raise();
        }
        self.data.number(Kind::State, &outcome.state)
    }

    /// A task that sleeps or awaits an answer stands for a timer or a message, so the tasks are left out.
    fn wait_one_tick(&self, node: usize, state: u32) -> u32 {
        let fields = self.without_tasks(self.get(Kind::State, state));
        if self.code.code.description().0.node_roles().nth(node).is_some_and(|role| role.ignores_ticks) {
            return fields;
        }
        self.without_tasks(&self.handled(node, fields, None).state)
    }

    fn are_equal_apart_from_tasks(&self, node: usize, one: u32, other: u32) -> bool {
        let is_store = self.code.code.description().0.node_roles().nth(node).is_some_and(|role| role.store.is_some());
        let of_tasks: &[&str] = if is_store { &[TASKS, BEHIND, LIVE] } else { &[TASKS, BEHIND] };

        let [one, other] = [one, other]
            .map(|state| self.get::<Term>(Kind::State, state).fields().iter().filter(|it| !of_tasks.contains(&it.0)));
        one.eq(other)
    }

    fn count_down_state(&self, node: usize, state: u32, ms: u32) -> u32 {
        self.counted_down(node, Kind::State, state, ms)
    }

    fn count_down_storage(&self, node: usize, storage: u32, ms: u32) -> u32 {
        self.counted_down(node, Kind::Storage, storage, ms)
    }

    fn weight(&self, _: usize, _: Reason) -> f64 {
        1.0
    }
}

impl FaultEffects for Dynamic {
    fn corrupt(&self, message: u32) -> Vec<u32> {
        let (from, to) = self.ends(message);
        let sent = &self.message(message).msg;
        let payloads = or_fail(self.code.corrupt(to, sent));
        payloads
            .iter()
            .filter(|payload| *payload != sent)
            .map(|payload| self.number_message(from, to, payload))
            .collect()
    }

    fn closed(&self, node: usize, peer: usize) -> Option<u32> {
        let notice = self.code.code.description().0.notice(self.members[node].0, self.members[peer].0)?;
        Some(self.number_message(peer, node, notice))
    }

    /// Each field is written atomically, so a torn save has some of the changed fields.
    fn tear(&self, before: Option<u32>, saved: u32) -> Vec<u32> {
        let before = self.disk(before);
        let saved = self.get::<Term>(Kind::Storage, saved);
        let is_changed = |(field, value): &&(&str, Term)| before.and_then(|before| before.get(field)) != Some(value);
        let changed: Vec<_> = saved.fields().iter().filter(is_changed).map(|(field, _)| *field).collect();
        if changed.len() > TORN_FIELDS_MAX {
            Refusal::new(format!("torn saves support at most {TORN_FIELDS_MAX} changed fields; save fewer at once"))
                .raise();
        }
        let torn = |lost: usize| {
            let lost = changed.iter().enumerate().filter(|(ix, _)| lost >> ix & 1 == 1);
            self.data
                .number(Kind::Storage, &lost.fold(saved.clone(), |rest, (_, field)| with_field(&rest, field, before)))
        };
        (1..(1 << changed.len()) - 1).map(torn).collect()
    }

    fn copy_part(&self, part: usize, from: Option<u32>, to: u32) -> u32 {
        self.data.number(Kind::Storage, &with_field(self.get(Kind::Storage, to), self.buffered[part], self.disk(from)))
    }

    fn has_part(&self, node: usize, part: usize) -> bool {
        let declared = &self.code.code.description().0;
        let own = declared.node_roles().nth(node).into_iter().flat_map(|role| &role.buffered);
        own.chain(&declared.buffered).any(|field| field == self.buffered[part])
    }
}

impl NumberedValues for Dynamic {
    fn ends(&self, message: u32) -> (usize, usize) {
        let Envelope { src, dst, .. } = self.message(message);
        (usize::from(*src), usize::from(*dst))
    }

    fn compare(&self, kind: Kind, one: u32, other: u32) -> Ordering {
        match kind {
            Kind::Message => self.message(one).cmp(self.message(other)),
            _ => self.get::<Term>(kind, one).cmp(self.get(kind, other)),
        }
    }

    fn rename(&self, kind: Kind, number: u32, images: &[u8]) -> u32 {
        let data = &self.data;
        let names = &Renaming::new(images);
        match kind {
            Kind::State | Kind::Storage | Kind::Timer => {
                data.number(kind, &self.get::<Term>(kind, number).rename(names))
            }
            Kind::Message => data.number(kind, &self.message(number).rename(names)),
            Kind::Options => self.number_options(self.get::<Vec<Term>>(kind, number).rename(names)).0,
            Kind::Facts => data.number(kind, &self.get::<Vec<Fact>>(kind, number).rename(names)),
            Kind::History => data.number(kind, &self.get::<Past>(kind, number).rename(names)),
        }
    }

    fn single_option(&self, options: u32, place: u32) -> u32 {
        self.number_options(vec![self.payload(Input::Option { options, place }).clone()]).0
    }
}

impl InputRules for Dynamic {
    fn has_mark(&self, input: Input, mark: Mark) -> bool {
        !matches!(self.mark(input, mark), None | Some(Term::Null | Term::Bool(false)))
    }

    fn owner(&self, key: u32, option: Input) -> Option<u32> {
        let owner = self.mark(option, Mark::Owner)?.clone();
        Some(self.owners.lock().insert_full((key, owner)).0 as u32)
    }

    fn action(&self, timer: u32) -> Option<u32> {
        let action = self.mark(Input::Timer(timer), Mark::Action)?;
        Some(self.actions.intern(action.clone()))
    }

    fn owner_under(&self, images: &[u8], owner: u32) -> u32 {
        let mut owners = self.owners.lock();
        let (key, value) = &owners[owner as usize];
        let image = (*key, value.rename(&Renaming::new(images)));
        owners.insert_full(image).0 as u32
    }

    fn action_under(&self, images: &[u8], action: u32) -> u32 {
        self.actions.intern(self.actions.get(action).rename(&Renaming::new(images)))
    }

    fn have_same_slot(&self, messages: [u32; 2]) -> bool {
        let [first, second] = messages.map(|message| self.mark(Input::Message(message), Mark::Slot));
        first == second
    }

    fn tagged_calls(&self) -> Option<&dyn TaggedCalls> {
        self.code.code.has_tagged_calls().then_some(self)
    }

    fn retransmits(&self, _: u32, _: u32) -> bool {
        false
    }

    fn is_stale(&self, _: usize, _: NodeView, _: u32) -> bool {
        false
    }
}

impl Recording for Dynamic {
    fn first_history(&self) -> u32 {
        self.data.number(Kind::History, &Past::new(self.code.code.description().0.history.clone()))
    }

    fn observe(&self, steps: &[StepView<'_>]) -> Option<u32> {
        self.facts(steps.first()?, usize::MAX)
    }

    fn observe_interrupted(&self, steps: &[StepView<'_>], recorded: usize) -> Option<u32> {
        self.facts(steps.first()?, recorded)
    }

    fn select_facts(&self, facts: u32, readers: &[&str]) -> Option<u32> {
        let all = self.properties.iter().map(|(_, reader, _)| reader).chain(&self.assumptions).map(|it| &it.condition);
        let named = all.filter(|it| readers.contains(&&*it.name));
        // The code of the history may fail on any of its facts, so they are always needed.
        let is_read = |fact: &&Fact| matches!(fact, Fact::Own(_)) || named.clone().any(|it| it.linearizable);
        let selected: Vec<Fact> = self.get::<Vec<Fact>>(Kind::Facts, facts).iter().filter(is_read).cloned().collect();
        (!selected.is_empty()).then(|| self.data.number(Kind::Facts, &selected))
    }

    fn record(&self, history: u32, facts: u32) -> u32 {
        let mut next = self.get::<Past>(Kind::History, history).clone();
        for fact in self.get::<Vec<Fact>>(Kind::Facts, facts) {
            next.record(fact, &self.code);
        }
        self.data.number(Kind::History, &next)
    }

    fn history_failure(&self, history: u32) -> Option<Breakdown> {
        self.get::<Past>(Kind::History, history).failure(&self.code)
    }

    fn linearization(&self, history: u32) -> Option<Linearization> {
        caught(|| self.get::<Past>(Kind::History, history).linearization(&self.code)).ok()?
    }
}

impl Evaluation for Dynamic {
    fn reading_of_messages(&self, condition: usize) -> super::MessageReading {
        self.reader(condition).reading_of_messages()
    }

    fn read(&self, condition: usize, _: usize, view: NodeView) -> u32 {
        self.reader(condition).read(&self.data, view)
    }

    fn read_history(&self, _: usize, history: u32) -> u32 {
        history
    }

    fn judge(&self, condition: usize, view: View<'_>) -> Option<Evidence> {
        self.reader(condition).judge(&self.data, view, None)
    }

    fn judge_step(&self, condition: usize, before: View<'_>, after: View<'_>) -> Option<Evidence> {
        self.reader(condition).judge(&self.data, after, Some(before))
    }

    fn diagram(&self, condition: usize, worlds: &[WorldView; 2], leaves: &[LeafOptions]) -> Option<Diagram> {
        self.reader(condition).diagram(&self.data, worlds, leaves)
    }

    fn measure_step(&self, _: usize, _: &StepView<'_>) -> f64 {
        0.0
    }

    fn measure_end(&self, _: usize, _: &WorldView) -> f64 {
        0.0
    }
}

impl Presentation for Dynamic {
    fn caption(&self, input: Input) -> Caption {
        self.captions(input).into_iter().next().map(|(_, caption)| caption).unwrap_or_default()
    }

    fn note(&self, step: &StepView<'_>) -> Option<String> {
        let outcome = self.outcome(step.node, step.reason, step.before)?;
        let notes =
            outcome.effects.iter().filter_map(|it| if let Effect::Note(note) = it { Some(&**note) } else { None });
        let notes = Vec::from_iter(notes.collect::<IndexSet<&str>>());
        (!notes.is_empty()).then(|| notes.join("; "))
    }

    fn handler(&self, node: usize, reason: Reason, before: NodeView, _: Option<u32>) -> Option<Handler> {
        let code = &self.code.code;
        let excerpts = match reason {
            Reason::Start => code.source_of_start(node, None, 0),
            Reason::Restart(Boot { restarts, ticks: 0 }) => {
                code.source_of_start(node, self.disk(before.storage), restarts)
            }
            // Without the time, the start could take other lines.
            Reason::Restart(_) => None,
            Reason::Input(input) => {
                code.source_of_event(node, self.get(Kind::State, before.state?), &self.event(input))
            }
            Reason::Crash => None,
        };
        excerpts.map(Handler::Traced)
    }

    fn declaring(&self) -> Option<&dyn Declaring> {
        Some(self)
    }
}

impl Diagnostics for Dynamic {
    fn asymmetries(&self) -> &[String] {
        &self.code.code.description().0.asymmetries
    }

    fn omissions(&self, _: bool) -> Vec<Caveat> {
        self.usage.caveats()
    }

    fn withholds_races(&self) -> bool {
        self.usage.withholds_races()
    }

    fn unused(&self, is_timed: bool) -> Vec<Oversight> {
        self.usage.unused(&self.code, is_timed)
    }
}
