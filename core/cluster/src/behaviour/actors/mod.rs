//! The behaviour of an unmodified stateright `ActorModel`.
//!
//! Its conditions take a whole state, and no reduction has one. So a model has two forms. In the *real* form a condition
//! sees everything: the full search, replay and the explorer use it, and trust nothing. In the *declared* form a condition
//! sees what its author says that it reads. The reductions use that, for the conditions that pass a test before the proof,
//! and another after it. Their findings count only if they replay in the real form.
//!
//! | file | contains |
//! |---|---|
//! | `code`, `model` | the model without its types |
//! | `values` | calls of handlers, and their results |
//! | `images` | the images of values under symmetry |
//! | `scenes` | the real conditions |
//! | `readings`, `made_up` | the declared conditions, and their test |

mod code;
mod images;
mod made_up;
mod model;
mod readings;
mod scenes;
mod values;

use std::cmp::Ordering;
use std::sync::Arc;
use std::sync::atomic::{self, AtomicBool};

use quorate_system::refusal::{Breakdown, Refusal};
use quorate_system::running::{attempt, is_restart, quietly};
use quorate_system::system::{
    Caption, Caveat, Evidence, Handler, Linearization, PropertyCard, PropertyKind, PropertySet, caveats,
};
use stateright::actor::Id;

pub use self::code::{ActorCode, Link, Output, Scene, Shared, Stimulus};
use self::images::Images;
pub use self::model::{BOUNDARY, ErasedModel, Trial};
use self::readings::Readings;
use self::scenes::Scenes;
use self::values::{Items, Origin};
use super::data::Data;
use super::outline::{Declaration, Source};
use super::{
    Behaviour, Command, ConditionInfo, Diagnostics, Erased, Evaluation, FaultEffects, Handlers, Input, InputRules,
    Kind, Mark, NodeView, NumberedValues, Outline, Presentation, Reaction, Reads, Reason, Recording, StepView, View,
    WorldView,
};
use crate::model::{NetworkKind, Reductions};

pub(crate) struct ActorBehaviour {
    outline: Outline,
    network: NetworkKind,
    /// `None` in the real form.
    trial: Option<Trial>,
    /// All actors. The cluster tries to exchange neighbours with one role.
    groups: [Vec<Id>; 1],
    items: Items,
    images: Images,
    scenes: Scenes,
    readings: Readings,
    /// Whether a state outside the boundary was kept, because it violates an invariant.
    has_kept_outside: AtomicBool,
}

impl ActorBehaviour {
    pub(crate) fn erased(model: &Arc<ErasedModel>, network: NetworkKind, trial: Option<Trial>) -> Erased {
        Erased(Box::new(Self {
            outline: Outline::default(),
            network,
            trial,
            groups: [(0..model.members.len()).map(Id::from).collect()],
            items: Items::new(Arc::clone(model)),
            images: Images::default(),
            scenes: Scenes::new(network),
            readings: Readings::new(model.members.len(), network),
            has_kept_outside: AtomicBool::new(false),
        }))
    }

    pub(crate) fn model(&self) -> &Arc<ErasedModel> {
        &self.items.model
    }

    pub(crate) fn is_declared(&self) -> bool {
        self.trial.is_some()
    }

    /// The link of a message, and for any other value its actor twice.
    pub(crate) fn owner_of(&self, kind: Kind, number: u32) -> (usize, usize) {
        self.items.get(kind, number).owner.into()
    }

    pub(crate) fn is_outside(&self, world: &WorldView) -> bool {
        quietly(|| attempt(|| self.scenes.is_true(&self.items, world, self.model().boundary_ix()))) == Ok(Some(false))
    }

    /// Whether the real form has a state that [is outside](Self::is_outside) the boundary.
    pub(crate) fn has_state_outside(&self) -> bool {
        !self.is_declared() && self.has_kept_outside.load(atomic::Ordering::Relaxed)
    }

    /// The result of the model's condition with this index. `None` if the view lacks an actor.
    fn is_true(&self, ix: usize, view: View<'_>) -> Option<bool> {
        let Self { items, readings, .. } = self;
        let actor_count = self.model().members.len();
        match view {
            View::World(world) => self.scenes.is_true(items, world, ix),
            View::Readings(all) => readings.is_true(items, &all[..actor_count], all.get(actor_count).copied(), ix),
            View::History(history) => readings.is_true(items, readings.at_start(items), Some(history), ix),
        }
    }

    /// Whether a state outside the boundary is kept all the same: it violates an invariant that this form can evaluate.
    fn keeps_outside(&self, view: View<'_>) -> bool {
        let is_violated = |(ix, card): (usize, &PropertyCard)| {
            card.kind == PropertyKind::Always
                && self.trial.is_none_or(|trial| trial.passed.contains(ix))
                && self.is_true(ix, view) == Some(false)
        };
        let is_kept = self.model().checks_outside && self.model().properties.iter().enumerate().any(is_violated);
        if is_kept {
            self.has_kept_outside.store(true, atomic::Ordering::Relaxed);
        }
        is_kept
    }

    /// Those of these conditions of the model that read more than is declared, in this state.
    pub(crate) fn refuted_in(&self, world: &WorldView, conditions: PropertySet) -> PropertySet {
        self.readings.refuted_in(&self.items, &self.scenes, world, conditions)
    }

    /// Those of these conditions that read more than is declared, in states that are made up of the values so far.
    pub(crate) fn refuted(&self, conditions: PropertySet) -> PropertySet {
        self.readings.refuted(&self.items, &self.scenes, conditions)
    }

    /// Whether the recorders ignore a message in the first history, and not in another one so far.
    pub(crate) fn has_missed_facts(&self) -> bool {
        self.reads_history() && self.readings.has_missed_facts(&self.items)
    }

    /// Those of these properties of the cluster whose proofs do not count, given the values that they have produced.
    pub(crate) fn unproved(&self, proved: PropertySet) -> PropertySet {
        let own = proved.filter(|ix| ix < self.outline.properties.len());
        let assumed = self.outline.properties.len()..self.outline.conditions.len();
        let refuted =
            self.refuted(own.iter().chain(assumed).fold(PropertySet::EMPTY, |all, ix| all.with(self.source(ix))));
        let is_void = refuted.contains(self.model().boundary_ix()) || !self.records_all() && self.has_missed_facts();
        if is_void { proved } else { own.filter(|ix| refuted.contains(self.source(ix))) }
    }

    /// The model's index of a condition of the cluster.
    fn source(&self, condition: usize) -> usize {
        match self.outline.sources[condition] {
            Source::Property(ix) | Source::Trigger(ix) => ix,
            Source::Assumption(_) => self.model().boundary_ix(),
        }
    }

    fn reads_history(&self) -> bool {
        self.model().reads.is_some_and(Reads::has_history)
    }

    fn records_all(&self) -> bool {
        self.trial.is_none_or(|trial| trial.needs_all_facts)
    }

    fn initial_messages(&self, node: usize) -> impl Iterator<Item = &(Link, Shared)> {
        self.model().initial_messages.iter().filter(move |([from, _], _)| *from == node)
    }

    /// Stateright keeps a message to an unknown id in flight, where a condition can see it. A cluster would discard it.
    fn checked(&self, reaction: Reaction) -> Reaction {
        for command in reaction.commands.iter().filter(|_| !self.is_declared()) {
            if let Command::Send { to, .. } = command
                && *to >= self.model().members.len()
            {
                Refusal::new(format!("it sends to the id {to}, which no actor has: add an actor with that id")).raise();
            }
        }
        reaction
    }

    /// The calls of the recorders in a step: whether a message is sent, and its number.
    fn traffic(&self, step: &StepView<'_>) -> impl Iterator<Item = (bool, u32)> {
        let is_ignored = |input| {
            self.network != NetworkKind::Fifo
                && step.before == step.after
                && step.before.state.is_some_and(|state| self.items.is_ignored(step.node, state, input))
        };
        let received = match step.reason {
            Reason::Input(input @ Input::Message(message)) if !is_ignored(input) => Some((false, message)),
            _ => None,
        };
        let given_count = if step.reason == Reason::Start { self.initial_messages(step.node).count() } else { 0 };
        received.into_iter().chain(step.sent.iter().skip(given_count).map(|message| (true, *message)))
    }

    /// What the declaration shows of a state that violates an invariant.
    fn described(&self, world: &WorldView) -> String {
        let model = self.model();
        let states = world.nodes.iter().filter_map(|node| node.last_state());
        let reading = |state| {
            let item = self.items.get(Kind::State, state);
            format!("{:?} has {:?}", Id::from(item.owner[0]), model.code.reading(&item.value))
        };
        states.map(reading).collect::<Vec<_>>().join(", ")
    }
}

impl Behaviour for ActorBehaviour {
    fn outline(&self) -> &Outline {
        &self.outline
    }

    fn outline_mut(&mut self) -> &mut Outline {
        &mut self.outline
    }

    fn declare<'a>(&'a self, add: &mut dyn FnMut(Declaration<'a>)) {
        let model = self.model();
        let info = |ix: usize| {
            let declared = model.reads.filter(|_| self.trial.is_some_and(|trial| trial.passed.contains(ix)));
            ConditionInfo { reads: declared.unwrap_or(Reads::World), of_steps: false }
        };
        add(Declaration::Protocol { name: model.name, reductions: Reductions::NONE });
        model.members.iter().for_each(|member| add(Declaration::Member { role: member.role, name: &member.name }));
        for (ix, card) in model.properties.iter().enumerate() {
            add(Declaration::Property { card, condition: info(ix), trigger: None });
        }
        add(Declaration::Assumption {
            name: BOUNDARY,
            about: "",
            condition: info(model.boundary_ix()),
            is_guard: true,
        });
        add(if self.is_declared() { Declaration::Groups(&self.groups) } else { Declaration::StaterightConditions });
        if !self.is_declared() || self.reads_history() {
            add(Declaration::FallibleHistory);
        }
    }

    fn data(&self) -> &Data {
        &self.items.data
    }

    fn as_any(&self) -> Option<&dyn std::any::Any> {
        Some(self)
    }
}

impl Handlers for ActorBehaviour {
    fn start(&self, node: usize, storage: Option<u32>) -> Reaction {
        let mut reaction = self.items.start(node, storage);
        let send = |(link, message): &(Link, Shared)| Command::Send {
            to: link[1],
            message: self.items.add(Kind::Message, *link, Arc::clone(message), Origin::Given),
        };
        reaction.commands.splice(..0, self.initial_messages(node).filter(|_| !is_restart()).map(send));
        self.checked(reaction)
    }

    fn react(&self, node: usize, state: u32, input: Input) -> Reaction {
        self.checked(self.items.react(node, state, input))
    }

    fn tick_clock(&self, _: usize, state: u32) -> u32 {
        state
    }

    fn weight(&self, _: usize, _: Reason) -> f64 {
        1.0
    }
}

impl FaultEffects for ActorBehaviour {
    fn seen_after_crash(&self, state: u32) -> Option<u32> {
        if !self.is_declared() {
            return Some(state);
        }
        self.readings.state(self.items.get(Kind::State, state).owner[0], self.readings.of(&self.items, Some(state)))
    }

    fn corrupt(&self, _: u32) -> Vec<u32> {
        Vec::new()
    }

    fn tear(&self, _: Option<u32>, _: u32) -> Vec<u32> {
        Vec::new()
    }

    fn copy_part(&self, _: usize, _: Option<u32>, to: u32) -> u32 {
        to
    }
}

impl NumberedValues for ActorBehaviour {
    fn ends(&self, message: u32) -> (usize, usize) {
        self.owner_of(Kind::Message, message)
    }

    fn compare(&self, kind: Kind, one: u32, other: u32) -> Ordering {
        let [one, other] = [one, other].map(|number| self.items.get(kind, number));
        one.owner.cmp(&other.owner).then_with(|| self.model().code.compare(kind, &one.value, &other.value))
    }

    fn rename(&self, kind: Kind, number: u32, images: &[u8]) -> u32 {
        self.images.of(&self.items, kind, number, images)
    }

    fn single_option(&self, options: u32, place: u32) -> u32 {
        self.items.option(options, place).expect("the place is that of an option")
    }
}

impl InputRules for ActorBehaviour {
    fn has_mark(&self, _: Input, _: Mark) -> bool {
        false
    }

    fn retransmits(&self, _: u32, _: u32) -> bool {
        false
    }

    fn is_stale(&self, _: usize, _: NodeView, _: u32) -> bool {
        false
    }
}

impl Recording for ActorBehaviour {
    fn first_history(&self) -> u32 {
        self.items.first_history()
    }

    fn observe(&self, steps: &[StepView<'_>]) -> Option<u32> {
        if self.is_declared() && !self.reads_history() {
            return None;
        }
        let is_fact = |it: &(bool, u32)| self.records_all() || self.readings.is_fact(&self.items, it.0, it.1);
        self.items.add_facts(steps.iter().flat_map(|step| self.traffic(step)).filter(is_fact))
    }

    fn select_facts(&self, facts: u32, _: &[&str]) -> Option<u32> {
        Some(facts)
    }

    fn record(&self, history: u32, facts: u32) -> u32 {
        self.items.record(history, facts).pop().unwrap_or(history)
    }

    fn history_failure(&self, history: u32) -> Option<Breakdown> {
        self.items.failure(history).cloned()
    }

    fn linearization(&self, _: u32) -> Option<Linearization> {
        None
    }
}

impl Evaluation for ActorBehaviour {
    /// In stateright an ignored message stays in flight, and a model for it means that.
    fn reading_of_messages(&self, _: usize) -> super::MessageReading {
        super::MessageReading::Never
    }

    fn read(&self, _: usize, _: usize, view: NodeView) -> u32 {
        self.readings.of(&self.items, view.last_state())
    }

    fn read_history(&self, _: usize, history: u32) -> u32 {
        history
    }

    fn judge(&self, condition: usize, view: View<'_>) -> Option<Evidence> {
        let ix = self.source(condition);
        let is_true = self.is_true(ix, view)? || ix == self.model().boundary_ix() && self.keeps_outside(view);
        let kind = self.model().properties.get(ix).map(|card| card.kind);
        (is_true == (kind == Some(PropertyKind::Sometimes))).then(|| match view {
            View::World(world) if kind == Some(PropertyKind::Always) && self.model().reads == Some(Reads::Nodes) => {
                Evidence::new(format!("its condition is false; {}", self.described(world)))
            }
            _ => Evidence::new(if is_true { "its condition is true" } else { "its condition is false" }),
        })
    }

    fn judge_step(&self, _: usize, _: View<'_>, _: View<'_>) -> Option<Evidence> {
        None
    }

    fn measure_step(&self, _: usize, _: &StepView<'_>) -> f64 {
        0.0
    }

    fn measure_end(&self, _: usize, _: &WorldView) -> f64 {
        0.0
    }
}

impl Presentation for ActorBehaviour {
    fn caption(&self, _: Input) -> Caption {
        Caption::default()
    }

    fn note(&self, _: &StepView<'_>) -> Option<String> {
        None
    }

    fn handler(&self, _: usize, _: Reason, _: NodeView, _: Option<u32>) -> Option<Handler> {
        None
    }
}

impl Diagnostics for ActorBehaviour {
    fn omissions(&self, is_complete: bool) -> Vec<Caveat> {
        let model = self.model();
        let mut notes = if is_complete && !self.is_declared() { Vec::new() } else { model.refutations() };
        if model.reads.is_none() && !is_complete {
            notes.push("the reductions need `reads_actors` or `reads_history`".to_owned());
        }

        let notes = notes.into_iter().map(|note| Caveat::new(caveats::Kind::Code, note));
        let premise = self.is_declared().then(|| Caveat::new(caveats::Kind::DeclaredReads, model.premise()));
        notes.chain(premise).collect()
    }
}
