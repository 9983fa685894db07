//! The steps of a protocol that explain a line, and those that need no line.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use quorate_cluster::behaviour::{Input, Kind};
use quorate_cluster::cluster::{AnyCluster, ClusterBuilder, Entry, Instance, Surroundings, Transition, Trigger};
use quorate_cluster::model::{Budget, Environment, LogInvariant, NetworkKind, NoOpDelivery, ParamValue, Parameter};
use quorate_search::engine::{Ending, Path};
use quorate_system::refusal::Refusal;
use quorate_system::system::{Explain, Feature, StepKind, Successors, TransitionSystem, Value, Word};
use quorate_trace::trace::Code;
use rustc_hash::FxHashMap;

use super::error::LogError;
use super::line::{Event, Line};
use super::mapping::Mapping;
use super::mapping::translate::Translator;
use super::pattern::{Distance, Extent, Names, Pattern, name_of};

/// The most values that are cached. Nearby lines mention the same states and messages, distant ones do not.
const CACHED_VALUES_MAX: usize = 2048;

/// The features with which a node can tell a fault from a delay: its timer may fire once an answer is lost, or it
/// gets the messages behind a lost one. Connections need a FIFO network here, which keeps the faults that close them.
const WATCHING: [Feature; 2] = [Feature::AwaitedTimeouts, Feature::MixedOrder];

/// An instance of a protocol, with the mapping of the logs that are checked against it.
#[derive(Debug)]
pub struct Model {
    pub(super) cluster: Arc<AnyCluster>,
    pub(super) instance: Instance,
    pub(super) names: Names,
    pub(super) mapping: Mapping,
    pub(super) invariants: &'static [LogInvariant],
    builder: Option<ClusterBuilder>,
    /// Whether it has one of the [`WATCHING`] features.
    watches_network: bool,
    values: RefCell<FxHashMap<(Kind, u32), CachedValue>>,
    rests: RefCell<FxHashMap<Surroundings, Rc<Value>>>,
    /// The first failure of a handler since the last search. The runs after that step are unknown.
    pub(super) failure: RefCell<Option<String>>,
}

#[derive(Debug)]
struct CachedValue {
    value: Rc<Value>,
    /// Whether it was read since the last eviction.
    is_used: bool,
}

/// A state of the model between two lines.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct State {
    pub(super) words: Box<[Word]>,
    /// The messages of each node's latest step that no `send` line has matched yet, ascending.
    pub(super) unmatched: Vec<u32>,
    pub(super) debts: Debts,
}

/// The faults that changed nothing, as the positions of their budgets, ascending. The cluster spends nothing on them. A
/// log shows them, so they count here.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Debts(Box<[usize]>);

impl Debts {
    /// The debts after a step; `None` if they exceed what is left of a budget.
    pub(super) fn after(&self, step: &Transition) -> Option<Self> {
        let mut debts: Box<[usize]> = self.0.iter().copied().chain(step.unpaid).collect();
        debts.sort_unstable();
        let is_covered = debts.chunk_by(usize::eq).all(|same| same.len() <= step.after[same[0]] as usize);
        is_covered.then_some(Self(debts))
    }
}

/// A state, and the step that leads to it. `send` and `state` lines take no step.
pub(super) type Successor = (Option<Trigger>, State);

impl Model {
    /// Builds the model.
    ///
    /// # Errors
    /// If the instance is invalid, has crashes within steps, or is not made of actors.
    pub fn new(entry: &dyn Entry, instance: &Instance, mapping: Mapping) -> Result<Self, LogError> {
        if instance.environment.interrupts_steps() {
            return Err(LogError::Model("crashes within steps are not supported here; remove `within_steps`".into()));
        }

        let build = |instance: &Instance| {
            let cluster = entry.build_cluster(Some(&[]), instance).and_then(AnyCluster::for_logs);
            cluster.map(Self::of_cluster).map_err(|error| LogError::Model(error.to_string()))
        };
        let environment = as_in_production(instance.environment.clone());
        let mut instance = Instance { environment: without_delays(environment.clone()), ..instance.clone() };
        let mut plain = build(&instance)?;
        // Only the cluster can say whether those faults are more than delays.
        if plain.watches_network && instance.environment != environment {
            instance.environment = environment;
            plain = build(&instance)?;
        }

        let model = Self {
            names: Names { sizes: sizes(entry, &instance), translations: mapping.names.clone(), ..plain.names },
            invariants: if keeps_promises(&instance) { entry.log_invariants() } else { &[] },
            builder: entry.internals().compiled.cluster_builder(),
            instance,
            mapping,
            ..plain
        };

        let start = model.start();
        match model.nodes(None).find_map(|node| model.failure_of(&start.words, node)) {
            Some(failure) => Err(LogError::Model(failure)),
            None => Ok(model),
        }
    }

    /// The model of a cluster as it is, with its properties and all its faults, for lines in quorate's own format. Of
    /// its instance, it knows only the environment.
    pub(super) fn of_cluster(cluster: AnyCluster) -> Self {
        let outline = cluster.behaviour().outline();
        let nodes = outline.members.iter().map(|member| member.name.clone()).collect();
        Self {
            instance: Instance {
                protocol: outline.protocol.to_owned(),
                params: Default::default(),
                deviations: Vec::new(),
                environment: cluster.environment().clone(),
            },
            watches_network: cluster.internals().views.features().iter().any(|feature| WATCHING.contains(feature)),
            cluster: Arc::new(cluster),
            names: Names { nodes, sizes: Vec::new(), translations: Default::default() },
            mapping: Mapping::default(),
            invariants: &[],
            builder: None,
            values: RefCell::default(),
            rests: RefCell::default(),
            failure: RefCell::default(),
        }
    }

    /// The same model with empty tables, if the protocol can be built again. It records no history, so it cannot give
    /// the code of a run.
    pub(super) fn renewed(&self) -> Option<Self> {
        Some(self.with_cluster((self.builder?)(&self.instance).ok()?, self.instance.clone()))
    }

    /// The same model in another environment, if the protocol has such an instance.
    pub(super) fn in_environment(&self, environment: &Environment) -> Option<Self> {
        let instance = Instance { environment: environment.clone(), ..self.instance.clone() };
        Some(self.with_cluster(self.cluster.in_environment(environment)?, instance))
    }

    fn with_cluster(&self, cluster: AnyCluster, instance: Instance) -> Self {
        Self {
            cluster: Arc::new(cluster),
            instance,
            names: self.names.clone(),
            mapping: self.mapping.clone(),
            invariants: self.invariants,
            builder: self.builder,
            watches_network: self.watches_network,
            values: RefCell::default(),
            rests: RefCell::default(),
            failure: RefCell::default(),
        }
    }

    pub(super) fn translator(&self, extent: Extent) -> Translator<'_> {
        Translator::new(&self.mapping, &self.names, extent)
    }

    pub(super) fn start(&self) -> State {
        let words = self.cluster.initial().swap_remove(0);
        let mut unmatched: Vec<u32> =
            self.nodes(None).flat_map(|node| self.cluster.stepper().sent_at_start(node)).collect();
        unmatched.sort_unstable();
        State { words, unmatched, debts: Debts::default() }
    }

    /// One node, or all.
    pub(super) fn nodes(&self, node: Option<usize>) -> Range<usize> {
        node.map_or(0..self.names.nodes.len(), |node| node..node + 1)
    }

    /// Every way to explain `line` in `state`.
    pub(super) fn explain(&self, state: &State, line: &Line) -> Vec<Successor> {
        let mut found = Vec::new();
        for node in self.nodes(line.node) {
            let is_current = || line.before.is_empty() && self.has_result(&state.words, node, line);
            if line.event == Event::State && is_current() {
                return vec![(None, state.clone())];
            }
            if line.event.covers(Event::Send) && is_current() {
                for (place, message) in state.unmatched.iter().enumerate() {
                    if self.ends(*message).0 == node && self.has_input(line, Some(Input::Message(*message))) {
                        let mut after = state.clone();
                        after.unmatched.remove(place);
                        found.push((None, after));
                    }
                }
            }
            if !matches!(line.event, Event::State | Event::Send) && self.has_state(&state.words, node, &line.before) {
                let wanted = |trigger: Trigger| {
                    Event::of(trigger.kind).is_some_and(|event| line.event.covers(event))
                        && self.has_input(line, trigger.input)
                };
                let steps = self.cluster.stepper().node_steps(&state.words, node, &wanted).into_iter();
                let taken = steps.filter_map(|step| self.take(state, step));
                found.extend(taken.filter(|(_, after)| self.has_result(&after.words, node, line)));
            }
        }
        found
    }

    /// The steps that may happen without a line: those of one node or of all, and those of the world.
    pub(super) fn unlogged_steps(&self, state: &State, node: Option<usize>) -> Vec<Successor> {
        let wanted =
            |trigger: Trigger| !Event::of(trigger.kind).is_some_and(|event| self.needs_line(event, trigger.input));
        self.steps(&state.words, node, &wanted).into_iter().filter_map(|step| self.take(state, step)).collect()
    }

    /// Whether a message that stays in flight has no effect. Otherwise it blocks other messages, a timeout or the
    /// clock, or an assumption may read it.
    pub(super) fn messages_may_stay(&self) -> bool {
        let environment = &self.instance.environment;
        environment.network != NetworkKind::Fifo
            && !self.watches_network
            && environment.timing().is_none()
            && environment.assume.is_empty()
    }

    /// Whether an unlogged step only removes a message that its receiver ignores. Every run after it is also possible
    /// without it.
    pub(super) fn is_useless(&self, before: &State, (step, after): &Successor) -> bool {
        let Some(Trigger { kind: StepKind::Deliver, node: Some(node), .. }) = *step else { return false };
        self.cluster.stepper().are_equal_but_inboxes(&before.words, &after.words)
            && after.unmatched.iter().all(|message| self.ends(*message).0 != node)
            && self.messages_may_stay()
    }

    /// What a node may do before its log begins: any step, and any send of its latest step.
    pub(super) fn steps_before_log(&self, state: &State, node: usize) -> Vec<Successor> {
        let is_own = |message: &u32| self.ends(*message).0 == node;
        let mut sent = state.clone();
        sent.unmatched.retain(|message| !is_own(message));
        let steps = self.cluster.stepper().node_steps(&state.words, node, &|_| true);
        let mut successors: Vec<_> = steps.into_iter().filter_map(|step| self.take(&sent, step)).collect();
        for place in (0..state.unmatched.len()).filter(|place| is_own(&state.unmatched[*place])) {
            let mut after = state.clone();
            after.unmatched.remove(place);
            successors.push((None, after));
        }
        successors
    }

    /// The selected steps of one node or of all, and the steps of the world.
    pub(super) fn steps(
        &self,
        words: &[Word],
        node: Option<usize>,
        wanted: &dyn Fn(Trigger) -> bool,
    ) -> Vec<Transition> {
        let of_nodes = self.nodes(node).flat_map(|node| self.cluster.stepper().node_steps(words, node, wanted));
        of_nodes.chain(self.cluster.stepper().world_steps(words)).collect()
    }

    /// A message of the node's latest step that must have a line and has none yet.
    pub(super) fn overdue_send(&self, state: &State, node: usize) -> Option<u32> {
        let mut own = state.unmatched.iter().copied().filter(|message| self.ends(*message).0 == node);
        own.find(|message| self.needs_line(Event::Send, Some(Input::Message(*message))))
    }

    fn take(&self, state: &State, step: Transition) -> Option<Successor> {
        let debts = state.debts.after(&step)?;
        let mut unmatched = state.unmatched.clone();
        if let (Some(node), Some(event)) = (step.trigger.node, Event::of(step.trigger.kind)) {
            // A node may crash before it has logged all of a step.
            if event != Event::Crash && self.overdue_send(state, node).is_some() {
                return None;
            }
            if let Some(failure) = self.failure_of(&step.after, node) {
                self.failure.borrow_mut().get_or_insert(failure);
                return None;
            }
            unmatched.retain(|message| self.ends(*message).0 != node);
            unmatched.extend(step.sent);
            unmatched.sort_unstable();
        }
        Some((Some(step.trigger), State { words: step.after, unmatched, debts }))
    }

    /// A limit of the tool that a handler has hit so far.
    pub fn refusal(&self) -> Option<Refusal> {
        self.cluster.report_internals().failures.refusal()
    }

    pub(super) fn failure_of(&self, words: &[Word], node: usize) -> Option<String> {
        let how = self.cluster.stepper().handler_failure(words, node)?;
        Some(format!("a handler of {} in {} {how}", self.names.nodes[node], self.instance.protocol))
    }

    fn needs_line(&self, event: Event, input: Option<Input>) -> bool {
        let is_exempt = |name: &String| input.is_some_and(|input| name_of(&self.input(input)) == Some(name));
        self.mapping.complete.contains(&event) && !self.mapping.unlogged.iter().any(is_exempt)
    }

    /// Whether the node is as the line describes it after its step.
    pub(super) fn has_result(&self, words: &[Word], node: usize, line: &Line) -> bool {
        self.has_state(words, node, &line.state)
            && (line.rest.is_empty() || line.rest.matches(&self.rest(words, node), &self.names))
    }

    pub(super) fn has_state(&self, words: &[Word], node: usize, pattern: &Pattern) -> bool {
        pattern.is_empty() || self.node_state(words, node).is_some_and(|state| pattern.matches(&state, &self.names))
    }

    pub(super) fn has_input(&self, line: &Line, input: Option<Input>) -> bool {
        let has_ends = match input {
            Some(Input::Message(message)) => {
                let (from, to) = self.ends(message);
                line.from.is_none_or(|node| node == from) && line.to.is_none_or(|node| node == to)
            }
            _ => line.from.is_none() && line.to.is_none(),
        };
        let matches = |input| line.input.matches(&self.input(input), &self.names);
        has_ends && (line.input.is_empty() || input.is_some_and(matches))
    }

    /// How far a node is from the state in a line. Other nodes than the line's own count too, because a node often gets its
    /// numbers from them.
    ///
    /// Unless the line `is_next`, only numbers count. The lines before it may change a role, but a number only a little.
    pub(super) fn distance(&self, words: &[Word], node: usize, line: &Line, is_next: bool) -> u32 {
        let Some(state) = self.node_state(words, node) else { return 2 };
        let pattern = if line.before.is_empty() { &line.state } else { &line.before };

        let Distance { numbers, others } = pattern.distance(&state, &self.names);
        let others = if is_next { others } else { 0 };
        if line.node.is_none_or(|own| own == node) { 2 * (numbers + others) } else { numbers }
    }

    /// The sender and the receiver of a message.
    pub(super) fn ends(&self, message: u32) -> (usize, usize) {
        self.cluster.behaviour().ends(message)
    }

    /// `None` while the node is down.
    pub(super) fn node_state(&self, words: &[Word], node: usize) -> Option<Rc<Value>> {
        self.cluster.stepper().state_of_actor(words, node).map(|state| self.value(Kind::State, state))
    }

    /// What a node has besides its state, under the keys of a line.
    pub(super) fn rest(&self, words: &[Word], node: usize) -> Rc<Value> {
        let surroundings = self.cluster.stepper().surroundings(words, node);
        let mut rests = self.rests.borrow_mut();
        if rests.len() >= CACHED_VALUES_MAX {
            rests.clear();
        }
        let new = |Surroundings { storage, timers, choices }: &Surroundings| {
            let list =
                |inputs: &[Input]| Value::Seq(inputs.iter().map(|one| Value::clone(&self.input(*one))).collect());
            let saved = storage.map_or(Value::None, |storage| self.cluster.behaviour().value(Kind::Storage, storage));
            let fields = [("saved", saved), ("timers", list(timers)), ("choices", list(choices))];
            Rc::new(Value::Record {
                name: String::new(),
                fields: fields.map(|(key, part)| (key.to_owned(), part)).into(),
            })
        };
        Rc::clone(rests.entry(surroundings).or_insert_with_key(new))
    }

    pub(super) fn input(&self, input: Input) -> Rc<Value> {
        match input {
            Input::Message(message) => self.value(Kind::Message, message),
            Input::Timer(timer) => self.value(Kind::Timer, timer),
            Input::Option { options, place } => match &*self.value(Kind::Options, options) {
                Value::Seq(options) => Rc::new(options[place as usize].clone()),
                other => Rc::new(other.clone()),
            },
        }
    }

    /// Removes the cached values that were not read since the last call.
    pub(super) fn evict_values(&self) {
        self.values.borrow_mut().retain(|_, cached| std::mem::take(&mut cached.is_used));
    }

    fn value(&self, kind: Kind, number: u32) -> Rc<Value> {
        let mut values = self.values.borrow_mut();
        if values.len() >= CACHED_VALUES_MAX {
            values.clear();
        }
        let new = || CachedValue { value: Rc::new(self.cluster.behaviour().value(kind, number)), is_used: true };
        Rc::clone(&values.entry((kind, number)).and_modify(|cached| cached.is_used = true).or_insert_with(new).value)
    }

    /// A step in one line: `deliver server0 -> server1: Vote { term: 1 }`.
    pub(super) fn describe(&self, trigger: Trigger) -> String {
        let word = trigger.kind.word();
        match (trigger.node.map(|node| &self.names.nodes[node]), trigger.input) {
            (_, Some(Input::Message(message))) => format!("{word} {}", self.describe_message(message)),
            (Some(node), Some(input)) => format!("{word} {node}: {}", self.names.named(&self.input(input))),
            (Some(node), None) => format!("{word} {node}"),
            (None, _) => word.to_owned(),
        }
    }

    pub(super) fn describe_message(&self, message: u32) -> String {
        let (from, to) = self.ends(message);
        let nodes = &self.names.nodes;
        format!("{} -> {}: {}", nodes[from], nodes[to], self.names.named(&self.input(Input::Message(message))))
    }

    /// The code of the run through these states, of which adjacent ones differ.
    pub(super) fn code(&self, states: &[Box<[Word]>], should_continue: &dyn Fn() -> bool) -> Option<String> {
        let mut successors = Successors::default();
        let step = |pair: &[Box<[Word]>]| {
            self.cluster.successors(&pair[0], &mut successors);
            let place = successors.iter().position(|successor| {
                let mut after = pair[0].clone();
                successor.apply(&mut after);
                after == pair[1]
            });
            should_continue()
                .then(|| place.expect("a selected step that changes the state is one of the cluster's steps"))
        };
        let steps = states.windows(2).map(step).collect::<Option<_>>()?;
        let path = Path { steps, states: states.to_vec(), ending: Ending::Found };
        Some(Code::of(&*self.cluster, &path, &self.instance, "").text())
    }
}

/// The parameters that add nodes.
fn sizes(entry: &dyn Entry, instance: &Instance) -> Vec<&'static str> {
    let count =
        |instance: &Instance| entry.shape(instance).map_or(0, |(_, roles)| roles.iter().map(|(_, count)| count).sum());
    let adds = |parameter: &&Parameter| {
        let value = instance.params.get(parameter.name).cloned().unwrap_or_else(|| parameter.domain.default_value());
        let (ParamValue::Count(value), mut larger) = (value, instance.clone()) else { return false };
        larger.params.insert(parameter.name.to_owned(), ParamValue::Count(value + 1));
        count(&larger) > count(instance)
    };
    entry.parameters().iter().filter(adds).map(|parameter| parameter.name).collect()
}

/// Whether the protocol is correct, and no fault changes its messages or saves.
fn keeps_promises(Instance { deviations, environment, .. }: &Instance) -> bool {
    let budgets = [
        environment.corruptions.total,
        environment.lost_saves.total,
        environment.torn_saves.total,
        environment.failed_saves.total,
        environment.power_failures.total,
    ];
    deviations.is_empty() && !budgets.iter().any(|budget| budget.allows_any())
}

/// The environment without the shortcuts of a search, which a running system does not take.
fn as_in_production(mut environment: Environment) -> Environment {
    // A message that was logged as received is gone, even if its receiver ignored it.
    environment.no_op = if environment.keeps_delivered() { NoOpDelivery::Wait } else { NoOpDelivery::Consume };
    // Nothing bounds the timeouts of a running system.
    if environment.timeouts.total.allows_any() {
        environment.timeouts.total = Budget::Unlimited;
    }
    environment
}

/// The environment without the faults that no node can tell from a delay, unless it is [`WATCHING`]. They would only
/// multiply states.
fn without_delays(mut environment: Environment) -> Environment {
    if environment.timing().is_none() && environment.assume.is_empty() {
        let none = Environment::default();
        environment.pauses = none.pauses;
        if environment.network != NetworkKind::Fifo {
            (environment.loss, environment.partitions) = (none.loss, none.partitions);
        }
    }
    environment
}
