//! The only code that is generic over a protocol: it runs handlers, numbers what they did, and evaluates conditions.
//!
//! All of this is compiled for each protocol. That is why it uses loops: each iterator chain would instantiate more
//! types and functions.

#![allow(clippy::manual_map, reason = "a closure is compiled for each protocol")]

use std::any::{Any, type_name};
use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::sync::atomic::{self, AtomicU64};

use parking_lot::Mutex;
use quorate_system::refusal::Breakdown;
use quorate_system::running::attempt;
use quorate_system::store::{AnyValue, cast};
use quorate_system::system::{Caption, Caveat, Compiled, Evidence, Handler, Linearization, Meaning, Value, words};
use stateright::actor::{Actor, Command as ActorCommand, Envelope, Id, Out};

use super::data::{AnyDatum, Cast, Data};
use super::dependencies::{Dependencies, HANDLERS_BEHAVE, RuleFields, Sight};
use super::outline::{Declaration, Premises, Source};
use super::{
    Behaviour, Command, ConditionInfo, Diagnostics, Draft, Drafts, Erased, Evaluation, FaultEffects, Handlers, Input,
    InputRules, Kind, Mark, MessageReading, NodeView, NumberedValues, Outline, Presentation, Reaction, Reads, Reason,
    Recording, StepView, View, WorldView,
};
use crate::model::{
    Assumption, Cause, ChoiceKey, Condition, History, Kindness, Matters, Node, Observable, Property, Protocol, Reading,
    Renaming, Roster, Step, StepCondition, StoragePart, StoreRoles, Symmetry, World,
};

type StateOf<P> = <<P as Protocol>::Actor as Actor>::State;
type StorageOf<P> = <<P as Protocol>::Actor as Actor>::Storage;
type MsgOf<P> = <<P as Protocol>::Actor as Actor>::Msg;
type TimerOf<P> = <<P as Protocol>::Actor as Actor>::Timer;
type RandomOf<P> = <<P as Protocol>::Actor as Actor>::Random;
type FactOf<P> = <<P as Protocol>::History as History>::Fact;

/// A protocol and the tables of its values.
///
/// A pair and not a struct: the compiler puts generic code into the unit of the first type that it is about. With a
/// struct the code of all protocols would be one unit, which is compiled again when any of them changes.
type Typed<P> = (P, Tables<P>);

/// A history, and the facts on which its `record` has panicked. It then stays as it was before them.
///
/// A history with rules continues after a panic. The last part has the index of each rule that has panicked, with the fact.
///
/// The message of a panic is computed again, because it could not be renamed.
type Past<P> = (<P as Protocol>::History, Option<Box<Vec<FactOf<P>>>>, Vec<(usize, FactOf<P>)>);

/// [`attempt`], compiled only once.
#[inline(never)]
fn breakdown_of(run: &mut dyn FnMut()) -> Option<Breakdown> {
    attempt(run).err()
}

struct Tables<P: Protocol> {
    untyped: Box<(Outline, Data)>,
    roster: Roster<P::Actor>,
    /// The protocol's own, and then their further subjects.
    properties: Vec<Property<P>>,
    own_property_count: usize,
    assumptions: Vec<Assumption<P>>,
    dependencies: Dependencies,
    observables: Vec<Observable<P>>,
    symmetry: Option<Symmetry<P>>,
    parts: Vec<StoragePart<StorageOf<P>>>,
    reading_messages: Readers,
    kindnesses: Kindnesses,
}

/// What the stores in each node have noted.
#[derive(Default)]
struct Kindnesses(Mutex<BTreeSet<(usize, Kindness)>>);

impl Kindnesses {
    /// Notes from before a handler are those of other code, such as a property.
    #[inline(never)]
    fn begin_handler() {
        Kindness::take_noted();
    }

    #[inline(never)]
    fn end_handler(&self, node: usize) {
        for kindness in Kindness::take_noted() {
            self.0.lock().insert((node, kindness));
        }
    }

    fn caveats(&self, outline: &Outline, is_stated: bool) -> Vec<(Matters, Caveat)> {
        let noted = self.0.lock();
        noted.iter().map(|(node, it)| (it.matters, it.caveat(outline.members[*node].role, is_stated))).collect()
    }
}

/// The conditions that have read the messages in flight, with a bit for each. Those from 63 on share the last bit.
#[derive(Default)]
struct Readers(AtomicU64);

impl Readers {
    fn bit(condition: usize) -> u64 {
        1 << condition.min(u64::BITS as usize - 1)
    }

    #[inline(never)]
    fn note(&self, condition: usize, has_read: bool) {
        if has_read && self.reading(condition) != MessageReading::Reads {
            self.0.fetch_or(Self::bit(condition), atomic::Ordering::Relaxed);
        }
    }

    fn reading(&self, condition: usize) -> MessageReading {
        let has_read = self.0.load(atomic::Ordering::Relaxed) & Self::bit(condition) != 0;
        if has_read { MessageReading::Reads } else { MessageReading::NotYet }
    }
}

#[inline(never)]
fn untyped(cast: Cast) -> Box<(Outline, Data)> {
    Box::new((Outline::default(), Data::new(cast)))
}

#[inline]
fn info<P: Protocol>(condition: &Condition<P>) -> ConditionInfo {
    let (reads, of_steps) = match condition {
        Condition::History(_) | Condition::Fields(_) => (Reads::History, false),
        Condition::Nodes(nodes) if nodes.reads_history() => (Reads::NodesAndHistory, false),
        Condition::Nodes(_) => (Reads::Nodes, false),
        Condition::World(_) => (Reads::World, false),
        Condition::Step(StepCondition::History(_)) => (Reads::History, true),
        Condition::Step(StepCondition::Nodes(_)) => (Reads::Nodes, true),
        Condition::Step(StepCondition::World(_)) => (Reads::World, true),
    };
    ConditionInfo { reads, of_steps }
}

fn sight<P: Protocol>(condition: &Condition<P>) -> Sight {
    match condition {
        Condition::Fields(fields) => Sight::Fields(fields.names),
        _ if info(condition).reads == Reads::Nodes => Sight::Nothing,
        _ => Sight::Everything,
    }
}

fn dependencies<P: Protocol>(properties: &[Property<P>], assumptions: &[Assumption<P>]) -> Dependencies {
    let mut rules = Vec::new();
    for rule in P::History::RULES {
        rules.push(RuleFields { writes: rule.writes, reads: rule.reads });
    }

    let mut conditions = Vec::new();
    for Property { card, condition, asked } in properties {
        conditions.push((card.name.as_str(), sight(condition)));
        if let Some(asked) = asked {
            conditions.push((card.name.as_str(), sight(asked)));
        }
    }
    for assumption in assumptions {
        conditions.push((assumption.name, sight(&assumption.broken)));
    }
    Dependencies::new(&rules, &conditions)
}

/// Erases the types of an instance. A trait, so that its code is compiled in the protocol's unit.
pub(crate) trait Erase: Protocol {
    #[inline(never)]
    fn erased(self) -> Erased {
        let mut properties = Self::properties();
        let own_property_count = properties.len();
        properties.append(&mut self.further_subjects());
        let assumptions = Self::assumptions();

        let tables = Tables {
            untyped: untyped(<Typed<Self>>::datum),
            kindnesses: Kindnesses::default(),
            roster: self.roster(),
            dependencies: dependencies(&properties, &assumptions),
            properties,
            own_property_count,
            assumptions,
            observables: Self::observables(),
            symmetry: if const { Self::REDUCTIONS.symmetry } {
                self.symmetry()
            } else {
                Self::GUESSED_SYMMETRY.map(|guess| guess(&self))
            },
            parts: self.storage_parts(),
            reading_messages: Readers::default(),
        };
        Erased(Box::new((self, tables)))
    }
}

impl<P: Protocol> Erase for P {}

/// Looks up values of one type. A method of that type, so that it is compiled once for all protocols that use it.
trait Stored: Sized + 'static {
    #[inline(never)]
    fn stored(data: &Data, kind: Kind, number: u32) -> &Self {
        cast(data.get(kind, number))
    }
}

impl<T: 'static> Stored for T {}

/// The command for `choose_random`, which also carries syncs and the places of facts.
fn choice(data: &Data, key: &str, options: &dyn AnyValue, option_count: usize) -> Command {
    let ends_save = match ChoiceKey::of(key) {
        ChoiceKey::Sync(part) => return Command::Sync(part.to_owned()),
        ChoiceKey::EndsSession(client) => return Command::EndsSession { client },
        ChoiceKey::Fact => return Command::Record,
        ChoiceKey::Invocation => return Command::Invoke,
        decoded => decoded == ChoiceKey::Save,
    };
    let options = data.number(Kind::Options, options);
    Command::Choose { key: data.number_key(key), options, option_count: option_count as u32, ends_save }
}

fn reaction(state: u32, count: usize, command: &dyn Fn(usize) -> Command) -> Reaction {
    Reaction { state, commands: (0..count).map(command).collect() }
}

/// Adds what each timer that a reaction sets waits for.
fn add_awaited(reaction: &mut Reaction, awaited: &dyn Fn(u32) -> Vec<Id>) {
    for ix in 0..reaction.commands.len() {
        if let Command::SetTimer { timer, .. } = reaction.commands[ix] {
            let peers = awaited(timer).into_iter().map(usize::from).collect();
            reaction.commands.push(Command::Await { timer, peers });
        }
    }
}

/// Declares what ready-made stores need. `connection` returns whether that of a server and a client is ordered, and how
/// many of its requests may be stranded.
fn declare_stores<'a>(
    node_count: usize,
    connection: &dyn Fn(usize, usize) -> Option<(bool, usize)>,
    default_late: Option<u32>,
    add: &mut dyn FnMut(Declaration<'a>),
) {
    add(Declaration::WiderStores);
    add(Declaration::DefaultLate(default_late));
    add(Declaration::Mark(Mark::Urgent));
    add(Declaration::Mark(Mark::Stranded));

    for server in 0..node_count {
        for client in 0..node_count {
            let Some((is_ordered, most)) = connection(server, client) else { continue };
            let (one, other) = (server.min(client), server.max(client));
            add(Declaration::Connection(one, other));
            add(Declaration::Server { server, client });
            add(Declaration::Strands { server, client, most });
            add(if is_ordered { Declaration::Ordered(one, other) } else { Declaration::Pool(one, other) });
        }
    }
}

/// The names of a handler, from the paths of the protocol's type and of the actor's.
fn compiled(
    types: [&'static str; 2],
    role: String,
    data: &Data,
    reason: Reason,
    state: Option<u32>,
) -> Option<Handler> {
    let method = match reason {
        Reason::Start | Reason::Restart(_) => "on_start",
        Reason::Input(Input::Message(_)) => "on_msg",
        Reason::Input(Input::Timer(_)) => "on_timeout",
        Reason::Input(Input::Option { .. }) => "on_random",
        Reason::Crash => return None,
    };
    let state = match state.map(|state| data.datum(Kind::State, state).plain()) {
        Some(Value::Record { name, .. } | Value::Variant { name, .. }) => name,
        _ => String::new(),
    };
    Some(Handler::Compiled(Compiled { protocol: types[0], actor: types[1], role, state, method }))
}

/// What the methods of [`Behaviour`] have in common, in the protocol's own types.
trait Run<P: Protocol>: Behaviour {
    /// Whether the history consists of rules, as one from `history!` does.
    const HAS_RULES: bool = !P::History::RULES.is_empty();

    fn state(&self, number: u32) -> &StateOf<P> {
        Stored::stored(self.data(), Kind::State, number)
    }

    fn storage(&self, number: u32) -> &StorageOf<P> {
        Stored::stored(self.data(), Kind::Storage, number)
    }

    fn message(&self, number: u32) -> &Envelope<MsgOf<P>> {
        Stored::stored(self.data(), Kind::Message, number)
    }

    fn timer(&self, number: u32) -> &TimerOf<P> {
        Stored::stored(self.data(), Kind::Timer, number)
    }

    fn options(&self, number: u32) -> &Vec<RandomOf<P>> {
        Stored::stored(self.data(), Kind::Options, number)
    }

    fn facts(&self, number: u32) -> &Vec<FactOf<P>> {
        Stored::stored(self.data(), Kind::Facts, number)
    }

    fn past(&self, number: u32) -> &Past<P> {
        Stored::stored(self.data(), Kind::History, number)
    }

    fn history(&self, number: u32) -> &P::History {
        &self.past(number).0
    }

    #[inline(never)]
    fn recorded(history: &P::History, facts: &[FactOf<P>]) -> Result<P::History, Breakdown> {
        let mut next = history.clone();
        let breakdown = breakdown_of(&mut || {
            for fact in facts {
                next.record(fact);
            }
        });
        match breakdown {
            Some(breakdown) => Err(breakdown),
            None => Ok(next),
        }
    }

    /// Records facts rule by rule. A rule that panics changes nothing, and is never applied again.
    fn recorded_by_rules(past: &Past<P>, facts: &[FactOf<P>]) -> Past<P> {
        let (mut history, _, mut failed) = past.clone();
        for fact in facts {
            for (ix, rule) in P::History::RULES.iter().enumerate() {
                if !(rule.matches)(fact) || failed.iter().any(|(other, _)| *other == ix) {
                    continue;
                }

                let mut next = history.clone();
                match breakdown_of(&mut || (rule.apply)(&mut next, fact)) {
                    Some(_) => failed.push((ix, fact.clone())),
                    None => history = next,
                }
            }
        }
        (history, None, failed)
    }

    /// The whole state as a condition gets it. Panics as [`history_for`](Self::history_for) does.
    fn world_for(&self, condition: usize, view: &WorldView) -> World<'_, P> {
        World { history: self.history_for(condition, view.history), ..self.world(view) }
    }

    fn datum(kind: Kind, value: &dyn Any) -> &dyn AnyDatum;
    fn history_for(&self, condition: usize, history: u32) -> &P::History;
    fn repeat_panic_of_rules(&self, reader: &str, history: u32);
    fn is_read_by(&self, reader: &str, fact: &FactOf<P>) -> bool;
    fn condition(&self, ix: usize) -> &Condition<P>;
    fn reaction(&self, node: usize, state: u32, out: &Out<P::Actor>) -> Reaction;
    fn cause(&self, reason: Reason) -> Cause<'_, P::Actor>;
    fn with_step(&self, step: &StepView<'_>, run: &mut dyn FnMut(&Step<'_, P::Actor>));
    fn node(&self, node: usize, view: NodeView) -> Node<'_, P::Actor>;
    fn world(&self, view: &WorldView) -> World<'_, P>;
}

impl<P: Protocol> Run<P> for Typed<P> {
    fn datum(kind: Kind, value: &dyn Any) -> &dyn AnyDatum {
        match kind {
            Kind::State => cast::<StateOf<P>>(value),
            Kind::Storage => cast::<StorageOf<P>>(value),
            Kind::Message => &cast::<Envelope<MsgOf<P>>>(value).msg,
            Kind::Timer => cast::<TimerOf<P>>(value),
            Kind::Options => cast::<Vec<RandomOf<P>>>(value),
            Kind::Facts => cast::<Vec<FactOf<P>>>(value),
            Kind::History => &cast::<Past<P>>(value).0,
        }
    }

    /// The history as a condition gets it. Panics if a rule on which the condition depends has panicked.
    fn history_for(&self, condition: usize, history: u32) -> &P::History {
        if const { Self::HAS_RULES } {
            let reader = match self.outline().sources[condition] {
                Source::Property(ix) | Source::Trigger(ix) => self.1.properties[ix].card.name.as_str(),
                Source::Assumption(ix) => self.1.assumptions[ix].name,
            };
            self.repeat_panic_of_rules(reader, history);
        }
        self.history(history)
    }

    /// Panics if a rule on which the named property or assumption depends has panicked.
    fn repeat_panic_of_rules(&self, reader: &str, history: u32) {
        let (history, _, failed) = self.past(history);
        for (rule, fact) in failed {
            if self.1.dependencies.is_needed_by(reader, *rule) {
                (P::History::RULES[*rule].apply)(&mut history.clone(), fact);

                // Other rules have changed its fields since, so its own message is lost.
                panic!("a rule of the history has panicked on {fact:?}");
            }
        }
    }

    /// Whether a proof of the named property or assumption records a fact.
    fn is_read_by(&self, reader: &str, fact: &FactOf<P>) -> bool {
        let dependencies = &self.1.dependencies;
        if const { Self::HAS_RULES } {
            let mut rules = P::History::RULES.iter().enumerate();
            return rules.any(|(ix, rule)| dependencies.is_needed_by(reader, ix) && (rule.matches)(fact));
        }
        if reader != HANDLERS_BEHAVE {
            return P::reads_fact(reader, fact);
        }

        // Each fact can cause a panic. But the built-in property is part of every proof, so it must not undo
        // `reads_fact`. A proof that skips a fact here rests on the test of that declaration, which covers panics.
        dependencies.readers().iter().all(|other| P::reads_fact(other, fact))
    }

    #[inline(never)]
    fn condition(&self, ix: usize) -> &Condition<P> {
        match self.outline().sources[ix] {
            Source::Property(ix) => &self.1.properties[ix].condition,
            Source::Trigger(ix) => self.1.properties[ix].asked.as_ref().expect("the trigger was declared"),
            Source::Assumption(ix) => &self.1.assumptions[ix].broken,
        }
    }

    fn reaction(&self, node: usize, state: u32, out: &Out<P::Actor>) -> Reaction {
        let data = self.data();
        let mut reaction = reaction(state, out.len(), &|ix| match &out[ix] {
            ActorCommand::Send(to, msg) => {
                let envelope = Envelope { src: Id::from(node), dst: *to, msg: msg.clone() };
                Command::Send { to: usize::from(*to), message: data.number(Kind::Message, &envelope) }
            }
            ActorCommand::SetTimer(timer, range) => {
                Command::SetTimer { timer: data.number(Kind::Timer, timer), range: range.clone() }
            }
            ActorCommand::CancelTimer(timer) => Command::CancelTimer(data.number(Kind::Timer, timer)),
            ActorCommand::ChooseRandom(key, options) => choice(data, key, options, options.len()),
            ActorCommand::Save(storage) => Command::Save(data.number(Kind::Storage, storage)),
        });
        if let Some(awaited) = const { P::AWAITED } {
            add_awaited(&mut reaction, &|timer| awaited(&self.0, Id::from(node), self.timer(timer)));
        }
        reaction
    }

    #[inline(never)]
    fn cause(&self, reason: Reason) -> Cause<'_, P::Actor> {
        match reason {
            Reason::Start => Cause::Start,
            Reason::Restart(_) => Cause::Restart,
            Reason::Crash => Cause::Crash,
            Reason::Input(Input::Timer(timer)) => Cause::Timeout(self.timer(timer)),
            Reason::Input(Input::Option { options, place }) => Cause::Choose(&self.options(options)[place as usize]),
            Reason::Input(Input::Message(message)) => {
                let envelope = self.message(message);
                Cause::Deliver { src: envelope.src, msg: &envelope.msg }
            }
        }
    }

    #[inline(never)]
    fn with_step(&self, step: &StepView<'_>, run: &mut dyn FnMut(&Step<'_, P::Actor>)) {
        let mut sent = Vec::with_capacity(step.sent.len());
        for message in step.sent {
            sent.push(self.message(*message).clone());
        }
        let before = self.node(step.node, step.before);
        let after = self.node(step.node, step.after);
        run(&Step {
            node: Id::from(step.node),
            cause: self.cause(step.reason),
            before: before.state,
            after: after.state,
            stored_before: before.storage,
            stored_after: after.storage,
            sent: &sent,
        });
    }

    #[inline(never)]
    fn node(&self, node: usize, view: NodeView) -> Node<'_, P::Actor> {
        let state = match view.state {
            Some(number) => Some(self.state(number)),
            None => None,
        };
        let storage = match view.storage {
            Some(number) => Some(self.storage(number)),
            None => None,
        };
        Node { id: Id::from(node), state, storage }
    }

    #[inline(never)]
    fn world(&self, view: &WorldView) -> World<'_, P> {
        let mut nodes = Vec::with_capacity(view.nodes.len());
        for (node, of_node) in view.nodes.iter().enumerate() {
            nodes.push(self.node(node, *of_node));
        }
        let mut in_flight = Vec::with_capacity(view.in_flight.len());
        for message in &view.in_flight {
            in_flight.push(self.message(*message));
        }
        World {
            nodes,
            history: self.history(view.history),
            in_flight: in_flight.into(),
            topology: view.topology.clone(),
        }
    }
}

const OTHER_VIEW: &str = "a condition is given what it reads";

impl<P: Protocol> Drafts for Typed<P> {
    fn first(&self) -> Draft {
        Box::new(self.0.history())
    }

    fn after(&self, draft: &Draft, facts: Option<u32>) -> Option<Draft> {
        let facts = match facts {
            Some(facts) => &self.facts(facts)[..],
            None => &[],
        };
        match Self::recorded(cast(&**draft), facts) {
            Ok(next) => Some(Box::new(next)),
            Err(_) => None,
        }
    }

    fn finds(&self, condition: usize, readings: &[u32], before: &Draft, after: &Draft) -> bool {
        let before = cast::<P::History>(&**before);
        let after = cast::<P::History>(&**after);
        match self.condition(condition) {
            Condition::History(find) => find(&self.0, after).is_some(),
            Condition::Fields(fields) => fields.find(&self.0, after).is_some(),
            Condition::Step(StepCondition::History(find)) => before != after && find(&self.0, before, after).is_some(),
            Condition::Nodes(nodes) => {
                nodes.judge(&self.0, &[readings, &[nodes.history_reading(&self.0, after)]].concat()).is_some()
            }
            Condition::World(_) | Condition::Step(_) => unreachable!("{OTHER_VIEW}"),
        }
    }
}

impl<P: Protocol> Behaviour for Typed<P> {
    fn outline(&self) -> &Outline {
        &self.1.untyped.0
    }

    fn outline_mut(&mut self) -> &mut Outline {
        &mut self.1.untyped.0
    }

    fn declare<'a>(&'a self, add: &mut dyn FnMut(Declaration<'a>)) {
        add(Declaration::Protocol { name: P::CARD.name, reductions: P::REDUCTIONS });
        for member in self.1.roster.members() {
            add(Declaration::Member { role: member.role, name: &member.name });
        }
        for (ix, Property { card, condition, asked }) in self.1.properties.iter().enumerate() {
            if ix == self.1.own_property_count {
                add(Declaration::FurtherSubjects);
            }
            add(Declaration::Property { card, condition: info(condition), trigger: asked.as_ref().map(info) });
            if ix < self.1.own_property_count && (!self.0.applies(&card.name) || self.0.lacks_subjects(&card.name)) {
                add(Declaration::Inapplicable(&card.name));
            }
        }
        for assumption in &self.1.assumptions {
            add(Declaration::Assumption {
                name: assumption.name,
                condition: info(&assumption.broken),
                about: assumption.about,
                is_guard: P::GUARDS.contains(&assumption.name) || P::GIVEN.contains(&assumption.name),
            });
        }
        add(Declaration::RetryBound(P::RETRY_BOUND));
        for Observable { card, reading } in &self.1.observables {
            add(Declaration::Observable { card, counts_steps: matches!(reading, Reading::PerStep(_)) });
        }
        for part in &self.1.parts {
            add(Declaration::StoragePart(part.name));
        }
        for node in 0..self.1.roster.len() {
            add(Declaration::Countdown(node, self.0.countdown(Id::from(node))));
            if self.0.expires_on_access(Id::from(node)) {
                add(Declaration::ExpiresOnAccess(node));
            }
        }
        for other in 0..self.1.roster.len() {
            for one in 0..other {
                if self.0.closed(Id::from(one), Id::from(other)).is_some() {
                    add(Declaration::Connection(one, other));
                    for (server, client) in [(one, other), (other, one)] {
                        if self.0.serves(Id::from(server), Id::from(client)) {
                            add(Declaration::Answers { server, client });
                        }
                    }
                }
                if self.0.has_pool(Id::from(one), Id::from(other)) {
                    add(Declaration::Pool(one, other));
                }
            }
        }
        if let Some(stores) = self.0.store_roles() {
            let connection = |server: usize, client: usize| {
                let found = stores.connection(Id::from(server), Id::from(client))?;
                Some((found.is_ordered, found.stranded_max))
            };
            declare_stores(self.1.roster.len(), &connection, stores.default_late(), add);
        }
        if self.0.crash_notice().is_some() {
            add(Declaration::CrashNotices);
        }
        let can_fail = if Self::HAS_RULES { self.1.dependencies.has_unread_rule() } else { P::History::CAN_PANIC };
        if can_fail {
            add(Declaration::FallibleHistory);
        }
        add(Declaration::Premises(Premises {
            has_reliable_links: self.0.assumes_reliable_links(),
            has_retransmission: P::RETRANSMISSION.is_some(),
        }));
        if P::HAS_TASKS {
            add(Declaration::Tasks);
        }
        if const { P::AWAITED.is_some() } {
            add(Declaration::AwaitsAnswers);
        }
        if let Some(symmetry) = &self.1.symmetry {
            add(Declaration::Groups(&symmetry.groups));
        }
    }

    fn data(&self) -> &Data {
        &self.1.untyped.1
    }
}

impl<P: Protocol> Handlers for Typed<P> {
    fn start(&self, node: usize, storage: Option<u32>) -> Reaction {
        let mut out = Out::new();
        let storage = match storage {
            Some(storage) => Some(self.storage(storage).clone()),
            None => None,
        };
        let state = self.1.roster.members()[node].actor.on_start(Id::from(node), &storage, &mut out);
        self.reaction(node, self.data().number(Kind::State, &state), &out)
    }

    fn react(&self, node: usize, before: u32, input: Input) -> Reaction {
        let actor = &self.1.roster.members()[node].actor;
        let id = Id::from(node);
        let mut out = Out::new();
        let mut state = Cow::Borrowed(self.state(before));
        Kindnesses::begin_handler();
        match input {
            Input::Message(message) => {
                let envelope = self.message(message);
                actor.on_msg(id, &mut state, envelope.src, envelope.msg.clone(), &mut out);
            }
            Input::Timer(timer) => actor.on_timeout(id, &mut state, self.timer(timer), &mut out),
            Input::Option { options, place } => {
                actor.on_random(id, &mut state, &self.options(options)[place as usize], &mut out);
            }
        }
        self.1.kindnesses.end_handler(node);
        let after = match &state {
            Cow::Borrowed(_) => before,
            Cow::Owned(state) => self.data().number(Kind::State, state),
        };
        self.reaction(node, after, &out)
    }

    fn tick_clock(&self, node: usize, state: u32) -> u32 {
        let mut next = self.state(state).clone();
        self.0.tick_clock(Id::from(node), &mut next);
        self.data().number(Kind::State, &next)
    }

    fn are_equal_apart_from_tasks(&self, _: usize, one: u32, other: u32) -> bool {
        one == other || P::HAS_TASKS && self.0.are_equal_apart_from_tasks(self.state(one), self.state(other))
    }

    fn are_storages_equal_apart_from_tasks(&self, node: usize, one: Option<u32>, other: Option<u32>) -> bool {
        let saved = |storage: Option<u32>| storage.map(|storage| self.storage(storage));
        one == other
            || P::HAS_TASKS && self.0.are_storages_equal_apart_from_tasks(node.into(), saved(one), saved(other))
    }

    fn count_down_state(&self, _: usize, state: u32, ms: u32) -> u32 {
        let mut next = self.state(state).clone();
        self.0.count_down_state(&mut next, ms);
        self.data().number(Kind::State, &next)
    }

    fn count_down_storage(&self, _: usize, storage: u32, ms: u32) -> u32 {
        let mut next = self.storage(storage).clone();
        self.0.count_down_storage(&mut next, ms);
        self.data().number(Kind::Storage, &next)
    }

    fn weight(&self, node: usize, reason: Reason) -> f64 {
        self.0.weight(Id::from(node), &self.cause(reason))
    }
}

impl<P: Protocol> FaultEffects for Typed<P> {
    fn corrupt(&self, message: u32) -> Vec<u32> {
        let envelope @ Envelope { src, dst, msg: sent } = self.message(message);

        // A connection corrupts nothing. There the question is what remains of a request when it closes.
        let stranded = match self.0.store_roles() {
            Some(stores) => stores.stranded(envelope),
            None => None,
        };
        let mut payloads = Vec::new();
        for msg in &stranded.unwrap_or_else(|| self.0.corrupt(sent)) {
            if msg != sent {
                payloads.push(self.data().number(Kind::Message, &Envelope { src: *src, dst: *dst, msg: msg.clone() }));
            }
        }
        payloads
    }

    fn closed(&self, node: usize, peer: usize) -> Option<u32> {
        let (one, other) = (Id::from(node.min(peer)), Id::from(node.max(peer)));
        let of_store = match self.0.store_roles() {
            Some(stores) => stores.connection(one, other).or(stores.connection(other, one)),
            None => None,
        };
        let msg = match of_store {
            Some(connection) => connection.notice,
            None => self.0.closed(one, other)?,
        };
        Some(self.data().number(Kind::Message, &Envelope { src: Id::from(peer), dst: Id::from(node), msg }))
    }

    fn crash_notice(&self, node: usize, peer: usize) -> Option<u32> {
        let msg = self.0.crash_notice()?;
        Some(self.data().number(Kind::Message, &Envelope { src: Id::from(node), dst: Id::from(peer), msg }))
    }

    fn tear(&self, before: Option<u32>, saved: u32) -> Vec<u32> {
        let before = match before {
            Some(before) => Some(self.storage(before)),
            None => None,
        };
        let mut torn = Vec::new();
        for rest in &self.0.tear(before, self.storage(saved)) {
            torn.push(self.data().number(Kind::Storage, rest));
        }
        torn
    }

    fn copy_part(&self, part: usize, from: Option<u32>, to: u32) -> u32 {
        let from = match from {
            Some(from) => Some(self.storage(from)),
            None => None,
        };
        let mut storage = self.storage(to).clone();
        (self.1.parts[part].copy)(from, &mut storage);
        self.data().number(Kind::Storage, &storage)
    }
}

impl<P: Protocol> NumberedValues for Typed<P> {
    fn ends(&self, message: u32) -> (usize, usize) {
        let Envelope { src, dst, .. } = self.message(message);
        (usize::from(*src), usize::from(*dst))
    }

    fn compare(&self, kind: Kind, one: u32, other: u32) -> Ordering {
        match kind {
            Kind::Message => self.message(one).cmp(self.message(other)),
            Kind::Timer => self.timer(one).cmp(self.timer(other)),
            Kind::State | Kind::Storage | Kind::Options | Kind::Facts | Kind::History => {
                unreachable!("only messages and timers have an order")
            }
        }
    }

    fn rename(&self, kind: Kind, number: u32, images: &[u8]) -> u32 {
        if const { !P::REDUCTIONS.symmetry && P::GUESSED_SYMMETRY.is_none() } {
            return number;
        }
        let (Some(symmetry), names) = (&self.1.symmetry, Renaming::new(images)) else { return number };
        let renamed_facts = |facts: &[FactOf<P>]| {
            let mut renamed = Vec::new();
            for fact in facts {
                renamed.push((symmetry.fact)(fact, &names));
            }
            renamed
        };
        match kind {
            Kind::State => self.data().number(Kind::State, &(symmetry.state)(self.state(number), &names)),
            Kind::Storage => self.data().number(Kind::Storage, &(symmetry.storage)(self.storage(number), &names)),
            Kind::Message => {
                let Envelope { src, dst, msg } = self.message(number);
                let msg = (symmetry.message)(msg, &names);
                self.data().number(Kind::Message, &Envelope { src: names.id(*src), dst: names.id(*dst), msg })
            }
            Kind::Timer => self.data().number(Kind::Timer, &(symmetry.timer)(self.timer(number), &names)),
            Kind::Options => self.data().number(Kind::Options, &(symmetry.options)(self.options(number), &names)),
            Kind::Facts => self.data().number(Kind::Facts, &renamed_facts(self.facts(number))),
            Kind::History => {
                let (history, failed, failed_rules) = self.past(number);
                let failed = match failed {
                    Some(facts) => Some(Box::new(renamed_facts(facts))),
                    None => None,
                };
                let mut renamed: Past<P> = ((symmetry.history)(history, &names), failed, Vec::new());
                for (rule, fact) in failed_rules {
                    renamed.2.push((*rule, (symmetry.fact)(fact, &names)));
                }
                self.data().number(Kind::History, &renamed)
            }
        }
    }

    fn single_option(&self, options: u32, place: u32) -> u32 {
        let option = self.options(options)[place as usize].clone();
        self.data().number(Kind::Options, &vec![option])
    }
}

impl<P: Protocol> InputRules for Typed<P> {
    fn has_mark(&self, input: Input, mark: Mark) -> bool {
        if let Some(stores) = self.0.store_roles()
            && stores.has_mark(&self.cause(Reason::Input(input)), mark)
        {
            return true;
        }
        matches!((input, mark), (Input::Timer(timer), Mark::Optional) if !self.0.is_fair(self.timer(timer)))
    }

    fn retransmits(&self, sender: u32, message: u32) -> bool {
        match const { P::RETRANSMISSION } {
            Some(declared) => (declared.applies)(&self.0, self.state(sender), self.message(message)),
            None => false,
        }
    }

    fn is_stale(&self, node: usize, view: NodeView, message: u32) -> bool {
        if const { !P::REDUCTIONS.stale_messages } {
            return false;
        }
        self.0.is_stale(&self.node(node, view), self.message(message))
    }
}

impl<P: Protocol> Recording for Typed<P> {
    fn first_history(&self) -> u32 {
        let first: Past<P> = (self.0.history(), None, Vec::new());
        self.data().number(Kind::History, &first)
    }

    fn observe(&self, steps: &[StepView<'_>]) -> Option<u32> {
        if self.outline().skips_observer {
            return None;
        }
        let mut facts = Vec::new();
        for step in steps {
            self.with_step(step, &mut |step| self.0.observe(step, &mut facts));
        }
        if facts.is_empty() { None } else { Some(self.data().number(Kind::Facts, &facts)) }
    }

    fn observe_interrupted(&self, steps: &[StepView<'_>], recorded: usize) -> Option<u32> {
        let all = self.observe(steps)?;
        if const { !P::MARKS_FACTS } {
            return Some(all);
        }
        let facts: Vec<_> = self.facts(all).iter().take(recorded).cloned().collect();
        if facts.is_empty() { None } else { Some(self.data().number(Kind::Facts, &facts)) }
    }

    fn select_facts(&self, facts: u32, readers: &[&str]) -> Option<u32> {
        let mut selected = Vec::new();
        for fact in self.facts(facts) {
            for reader in readers {
                if self.is_read_by(reader, fact) {
                    selected.push(fact.clone());
                    break;
                }
            }
        }
        if selected.is_empty() { None } else { Some(self.data().number(Kind::Facts, &selected)) }
    }

    fn record(&self, history: u32, facts: u32) -> u32 {
        let past @ (before, None, failed_rules) = self.past(history) else { return history };
        let facts = self.facts(facts);

        let next: Past<P> = match Self::recorded(before, facts) {
            Ok(next) if failed_rules.is_empty() => (next, None, Vec::new()),
            _ if const { Self::HAS_RULES } => Self::recorded_by_rules(past, facts),
            _ => (before.clone(), Some(Box::new(facts.clone())), Vec::new()),
        };
        self.data().number(Kind::History, &next)
    }

    fn history_failure(&self, history: u32) -> Option<Breakdown> {
        if const { Self::HAS_RULES } {
            return breakdown_of(&mut || self.repeat_panic_of_rules(HANDLERS_BEHAVE, history));
        }
        let (before, Some(facts), _) = self.past(history) else { return None };
        Self::recorded(before, facts).err()
    }

    fn drafts(&self) -> Option<&dyn Drafts> {
        if const { Self::HAS_RULES } { None } else { Some(self) }
    }

    fn linearization(&self, history: u32) -> Option<Linearization> {
        P::linearization(self.history(history))
    }
}

impl<P: Protocol> Evaluation for Typed<P> {
    fn read(&self, condition: usize, node: usize, view: NodeView) -> u32 {
        let node = self.node(node, view);
        match self.condition(condition) {
            Condition::Nodes(nodes) => nodes.reading(&self.0, &node),
            Condition::Step(StepCondition::Nodes(nodes)) => nodes.reading(&self.0, &node),
            Condition::History(_) | Condition::Fields(_) | Condition::World(_) | Condition::Step(_) => {
                unreachable!("{OTHER_VIEW}")
            }
        }
    }

    fn read_history(&self, condition: usize, history: u32) -> u32 {
        let Condition::Nodes(nodes) = self.condition(condition) else { unreachable!("{OTHER_VIEW}") };
        nodes.history_reading(&self.0, self.history_for(condition, history))
    }

    fn judge(&self, condition: usize, view: View<'_>) -> Option<Evidence> {
        match (self.condition(condition), view) {
            (Condition::History(find), View::History(history)) => find(&self.0, self.history_for(condition, history)),
            (Condition::Fields(fields), View::History(history)) => {
                fields.find(&self.0, self.history_for(condition, history))
            }
            (Condition::Nodes(nodes), View::Readings(readings)) => nodes.judge(&self.0, readings),
            (Condition::World(find), View::World(world)) => {
                let world = self.world_for(condition, world);
                let found = find(&self.0, &world);
                self.1.reading_messages.note(condition, world.in_flight.was_read());
                found
            }
            _ => unreachable!("{OTHER_VIEW}"),
        }
    }

    fn reading_of_messages(&self, condition: usize) -> MessageReading {
        self.1.reading_messages.reading(condition)
    }

    fn judge_step(&self, condition: usize, before: View<'_>, after: View<'_>) -> Option<Evidence> {
        let Condition::Step(of_steps) = self.condition(condition) else { unreachable!("{OTHER_VIEW}") };
        match (of_steps, before, after) {
            (StepCondition::History(find), View::History(before), View::History(after)) => {
                find(&self.0, self.history(before), self.history_for(condition, after))
            }
            (StepCondition::Nodes(nodes), View::Readings(before), View::Readings(after)) => {
                nodes.judge(&self.0, before, after)
            }
            (StepCondition::World(find), View::World(before), View::World(after)) => {
                let before = self.world(before);
                let after = self.world_for(condition, after);
                let found = find(&self.0, &before, &after);
                self.1.reading_messages.note(condition, before.in_flight.was_read() || after.in_flight.was_read());
                found
            }
            _ => unreachable!("{OTHER_VIEW}"),
        }
    }

    fn is_tested_by(&self, property: &str, node: usize) -> bool {
        self.0.is_tested_by(property, Id::from(node))
    }

    fn measure_step(&self, observable: usize, step: &StepView<'_>) -> f64 {
        match &self.1.observables[observable].reading {
            Reading::AtEnd(_) => 0.0,
            Reading::PerStep(read) => {
                let mut measured = 0.0;
                self.with_step(step, &mut |step| measured = read(&self.0, step));
                measured
            }
        }
    }

    fn measure_end(&self, observable: usize, world: &WorldView) -> f64 {
        match &self.1.observables[observable].reading {
            Reading::AtEnd(read) => read(&self.0, &self.world(world)),
            Reading::PerStep(_) => 0.0,
        }
    }
}

impl<P: Protocol> Presentation for Typed<P> {
    fn caption(&self, input: Input) -> Caption {
        let meaning = match input {
            Input::Message(_) => None,
            Input::Timer(timer) => {
                let cause = Cause::Timeout(self.timer(timer));
                let is_of_store = self.0.store_roles().is_some_and(|stores| stores.has_mark(&cause, Mark::Action));
                if is_of_store { Some(Meaning::Action) } else { self.0.timer_meaning(self.timer(timer)) }
            }
            Input::Option { options, place } => {
                self.0.is_forged(&self.options(options)[place as usize]).then_some(Meaning::Forged)
            }
        };
        let label = match input {
            Input::Message(message) => {
                let message = &self.message(message).msg;
                self.0.message_label(message).or_else(|| words::label(message))
            }
            Input::Timer(timer) => self.0.timer_label(self.timer(timer)).or_else(|| words::label(self.timer(timer))),
            Input::Option { options, place } => {
                let choice = &self.options(options)[place as usize];
                self.0.choice_label(choice).or_else(|| words::label(choice))
            }
        };
        let full = match input {
            Input::Message(message) => words::in_words(&self.message(message).msg).map(|value| value.to_string()),
            Input::Timer(_) | Input::Option { .. } => None,
        };
        Caption { meaning, full, ..label.into() }
    }

    fn note(&self, step: &StepView<'_>) -> Option<String> {
        let mut note = None;
        self.with_step(step, &mut |step| {
            note = self.0.step_note(step).or_else(|| words::note(step.before?, step.after?));
        });
        note
    }

    fn has_only_default_session(&self, state: u32, client: usize) -> bool {
        words::has_only_default_session(self.state(state), client)
    }

    fn fields_read(&self, property: &str) -> &'static [&'static str] {
        P::fields_read(property)
    }

    fn forgers(&self, node: usize, state: u32, input: Input) -> Vec<usize> {
        let Input::Option { options, place } = input else { return Vec::new() };
        let ids = self.0.forgers(node.into(), self.state(state), &self.options(options)[place as usize]);
        ids.into_iter().map(usize::from).collect()
    }

    fn lane_label(&self, _: usize, state: u32) -> Option<String> {
        self.0.lane_label(self.state(state))
    }

    fn handler(&self, node: usize, reason: Reason, _: NodeView, state: Option<u32>) -> Option<Handler> {
        let role = self.1.roster.members()[node].actor.name();
        compiled([type_name::<P>(), type_name::<P::Actor>()], role, self.data(), reason, state)
    }
}

impl<P: Protocol> Diagnostics for Typed<P> {
    fn omissions(&self, is_complete: bool) -> Vec<Caveat> {
        let mut omissions = self.0.omissions(is_complete);
        if let Some(stores) = self.0.store_roles() {
            omissions.append(&mut stores.caveats());
        }
        omissions
    }

    fn kindnesses(&self) -> Vec<(Matters, Caveat)> {
        self.1.kindnesses.caveats(self.outline(), self.0.assumes_kind_stores())
    }

    fn withholds_races(&self) -> bool {
        self.0.store_roles().is_some_and(StoreRoles::withholds_races)
    }
}
