//! The labels and notes of a run.

mod notes;
mod sessions;

use indexmap::{IndexMap, IndexSet};
use quorate_cluster::cluster::{Entry, Instance, find_entry};
use quorate_search::engine::Path;
use quorate_system::refusal::{Breakdown, Refusal};
use quorate_system::system::{
    Action, BlockedStep, Declarations, Explain, Grounds, InFlight, Labelled, Lane, Meaning, NodeSnapshot, ShownTask,
    Snapshot, StepKind, Value,
};
use rustc_hash::FxHashSet;

use super::captions::Captions;
use super::clock::Moment;
use super::effects::{Effect, Ranking, Verb};
use super::end::{End, NOTHING_IS_FORCED};
use super::joins::Join;
use super::phrase::Phrase;
use super::shown::shown_snapshot;
use super::starts::{chosen_start, interrupted_starts};
use crate::trace::analysis::contrast::{Likeness, contrast_of, follow, path_of};
use crate::trace::analysis::sequel::Sequel;
use crate::trace::labels::restarts::RestartedTimer;
use crate::trace::record::{part_changes, snapshots, step_between, steps_through};
use crate::trace::setting::setting_with_forgery;
use crate::trace::{Bounds, Change, Contrast, Ending, Part, Step, Trace, Written, contrast_within, setting};

/// Short texts for the messages, timers, choices and steps of one run: the protocol's own, or else abbreviations.
#[derive(Default)]
pub struct Labels {
    captions: Captions,
    lanes: Vec<Lane>,
    /// The model's own faults and bounds in words.
    setting: Option<String>,
    has_internals: bool,
    /// Whether the run is of a design, which has one state and its actions.
    is_without_nodes: bool,
    /// What sets its initial state apart from the others of its model, if there are any and the run was replayed.
    chosen_start: Option<String>,
    /// The first step in which a restarted client uses its session from before the crash, and that client.
    kept_session: Option<(usize, String)>,
    /// The run, with its stores as readers see them.
    start: Snapshot,
    steps: Vec<Step>,
    /// The steps from a trap to its standstill. What is kept by step or by state covers them too.
    sequel: Vec<Step>,
    /// By state, if a timed run was replayed.
    clock: Vec<Moment>,
    ranking: Ranking,
    /// By step.
    notes: Vec<Note>,
    /// By step.
    joins: Vec<Option<Join>>,
    /// By step.
    traits: Vec<StepTraits>,
    /// By step, if the run was replayed.
    kinds: Vec<StepKind>,
    /// The protocol's notes on the start, each with its nodes.
    start_notes: IndexMap<String, Vec<String>>,
    contrast: Option<Contrast>,
    /// The initial state of the correct protocol.
    correct_start: Option<Snapshot>,
    end: End,
}

/// What is said beside one step.
#[derive(Debug)]
struct Note {
    text: String,
    /// Whether it says something that the changes of the step do not: the protocol's own words, or the time left.
    is_own: bool,
    /// Whether it is about a passing state of its node, which the property is not known to read.
    is_minor: bool,
    /// The part of the text that says what the step records in the history.
    record: Option<String>,
}

/// What a picture shows of one step, beside its words.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct StepTraits {
    /// Whether it changes something that the property reads, in its node or in the history.
    pub is_read: bool,
    /// Whether its message answers a request.
    pub is_reply: bool,
    /// Whether its message arrives, and the receiver does nothing.
    pub is_ignored: bool,
    /// If it is a forged message: its senders, as far as the model names them.
    pub forgers: Option<Vec<String>>,
}

/// A run in its system.
#[derive(Clone, Copy)]
struct Replayed<'a> {
    system: &'a dyn Explain,
    path: &'a Path,
    /// In timed mode.
    tick_ms: Option<u32>,
}

/// A trace that ends in a trap, with the steps of its sequel.
fn continued(system: &dyn Explain, trace: &Trace) -> Option<Trace> {
    let trapped = (trace.ending == Some(crate::trace::Ending::Trap)).then(|| path_of(system, trace))??;
    let path = Sequel::of(system, &trapped)?.path;
    let steps = steps_through(system, &path, snapshots(system, &path), &trace.instance).collect();
    Some(Trace { steps, ..trace.clone() })
}

impl std::fmt::Debug for Labels {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Labels").field("notes", &self.notes).finish_non_exhaustive()
    }
}

impl Labels {
    /// The labels of a trace. They are the protocol's own if the catalogue has it and the trace still replays.
    pub fn of(trace: &Trace, catalogue: &[&dyn Entry]) -> Self {
        let entry = find_entry(catalogue, &trace.instance.protocol);
        let build = |instance: &Instance| entry?.build(instance).ok();
        let mut labels = Self { contrast: trace.contrast.clone(), ..Self::default() };
        let correct = Instance { deviations: Vec::new(), ..trace.instance.clone() };
        let system = build(&trace.instance);
        if let Some(correct) = (correct != trace.instance).then(|| build(&correct)).flatten() {
            let own = contrast_within(&*correct, trace, &Bounds::NONE);
            // A run may be trapped before the deviation acts, because every continuation leads there.
            let continued =
                system.as_deref().filter(|_| own == Some(Contrast::Never)).and_then(|it| continued(it, trace));
            let mut contrast = continued.as_ref().map_or(own, |it| contrast_within(&*correct, it, &Bounds::NONE));
            let trace = continued.as_ref().unwrap_or(trace);
            if let Some(Contrast::Otherwise { step, there }) = &mut contrast
                && let Some(shown) = labels.step_in(&*correct, trace, *step)
            {
                *there = shown;
            }
            labels.contrast = contrast;
            // Among several initial states, none is the counterpart of the run's.
            if let [start] = &correct.initial()[..] {
                labels.correct_start = Some(shown_snapshot(&*correct, start).written());
            }
            labels.captions.learn(correct.report_internals().notes.labeller().as_deref());
        }
        labels.with_trace(trace, system.as_deref())
    }

    /// Like [`of`](Self::of), with the system of the trace. It should not have been searched, or this is slow.
    pub fn in_system(trace: &Trace, system: &dyn Explain) -> Self {
        Self { contrast: trace.contrast.clone(), ..Self::default() }.with_trace(trace, Some(system))
    }

    /// The labels of a path, with the contrast to the same schedule in another variant.
    pub fn compared(system: &dyn Explain, path: &Path, instance: &Instance, other: (&dyn Explain, &Path)) -> Self {
        let start = system.snapshot(&path.states[0]);
        let taken = Vec::from_iter(steps_through(system, path, snapshots(system, path), instance));
        let (other, same_steps) = other;
        let mut contrast = contrast_of(other, &start, &taken, instance.environment.keeps_delivered());
        let mut labels = Self::of_path(system, path, instance);
        if let Contrast::Otherwise { step, there } = &mut contrast
            && labels.has_internals
            && let Some(shown) = labels.record(other, same_steps, instance).1.into_iter().nth(*step - 1)
        {
            *there = shown;
        }
        labels.captions.learn(other.report_internals().notes.labeller().as_deref());
        Self { contrast: Some(contrast), ..labels }
    }

    /// The labels of any path.
    pub fn of_path(system: &dyn Explain, path: &Path, instance: &Instance) -> Self {
        Self::default().with_path(system, path, instance, None)
    }

    /// The labels of the values that a system has produced so far, without a run.
    pub fn of_values(system: &dyn Explain) -> Self {
        let has_internals = system.report_internals().declarations.is_some_and(Declarations::has_internals);
        let mut labels = Self { has_internals, ..Self::default() };
        labels.captions.learn(system.report_internals().notes.labeller().as_deref());
        labels
    }

    /// The same labels, with these words in the place of the network and the faults.
    #[must_use]
    pub fn with_setting(self, setting: String) -> Self {
        Self { setting: Some(setting), ..self }
    }

    /// The labels of any steps, without their protocol. `keeps` is whether delivered messages stay in flight.
    pub fn of_steps(start: &Snapshot, steps: &[Step], keeps: bool) -> Self {
        Self::default().with_steps(start, steps, keeps, None, None)
    }

    /// The failure of the model's code in which the run ends, if the trace was replayed.
    pub fn breakdown(&self) -> Option<&Breakdown> {
        self.end.breakdown.as_ref()
    }

    /// The limit of the tool in which the run ends, if the trace was replayed.
    pub fn refusal(&self) -> Option<&Refusal> {
        self.breakdown()?.refusal()
    }

    /// Whether a handler has failed in the run, if the trace was replayed.
    pub fn has_failed_node(&self) -> bool {
        self.end.has_failed_node
    }

    /// Where the property fails and what it has read, if the model declares that.
    pub fn finding(&self) -> Option<&Grounds> {
        self.end.grounds.as_ref()
    }

    /// In a run that never ends: the tasks that are stuck, each with its node.
    pub fn waits(&self) -> &[(String, ShownTask)] {
        &self.end.waits
    }

    /// In such a run: the indices of the nodes of which the violated property says that they wait.
    pub fn waiting_nodes(&self) -> &[usize] {
        &self.end.waiting
    }

    /// In such a run: the steps that assumptions block.
    pub fn blocked(&self) -> &[BlockedStep] {
        &self.end.blocked
    }

    /// In a run that stops: the steps that the model offers, and that no fairness requires.
    pub(in crate::trace) fn optional_steps(&self) -> &[Action] {
        &self.end.optional
    }

    /// In such a run: the actions that only a limit on their number prevents, each with its node.
    pub(in crate::trace) fn used_up_actions(&self) -> &[(String, String)] {
        &self.end.used_up
    }

    /// In such a run: a sentence for each timer that an event restarts forever.
    pub(in crate::trace) fn restarted_timers(&self) -> impl Iterator<Item = String> {
        self.end.restarted.iter().map(|RestartedTimer { node, timer, by }| {
            let timer = self.captions.label(Labelled::Timer, node, timer);
            let event = match by.message() {
                Some((from, to, message)) => format!("{} from {from}", self.message_to(to, message)),
                None => self.text(by),
            };
            format!("{node}: the timer {timer} never fires, because {event} restarts it again and again")
        })
    }

    /// In such a run: the messages that no step delivers, because their receivers ignore them. The newest comes first.
    pub(in crate::trace) fn ignored(&self) -> Vec<&InFlight> {
        let steps = self.steps.iter().chain(&self.sequel);
        let delivered = steps.clone().filter(|step| step.action.kind() != StepKind::Drop);
        let delivered = FxHashSet::from_iter(delivered.filter_map(|step| step.action.message()));

        let sent = self.start.network.iter().chain(steps.flat_map(|step| &step.sent));
        let at_end = FxHashSet::from_iter(&self.end.ignored);
        let ignored = sent.rev().filter(|one| at_end.contains(one));
        let ignored = ignored.filter(|one| !delivered.contains(&(&one.from, &one.to, &one.message)));
        IndexSet::<&InFlight>::from_iter(ignored).into_iter().collect()
    }

    /// The index of the first step in which a restarted client uses its session from before the crash, and that client.
    pub fn kept_session(&self) -> Option<&(usize, String)> {
        self.kept_session.as_ref()
    }

    /// Whether messages and timers belong to a library, so that readers get only their labels.
    pub fn has_internals(&self) -> bool {
        self.has_internals
    }

    /// Whether the run is of a design, which has one state and its actions.
    pub fn is_without_nodes(&self) -> bool {
        self.is_without_nodes
    }

    /// What sets the initial state of such a run apart, if its model has others too.
    pub(in crate::trace) fn chosen_start(&self) -> Option<&str> {
        self.chosen_start.as_deref()
    }

    /// Whether the model has faults and bounds of its own, in the place of those of the environment.
    pub fn has_own_faults(&self) -> bool {
        self.setting.is_some()
    }

    /// The participants, from left to right.
    pub fn lanes(&self) -> &[Lane] {
        &self.lanes
    }

    /// The start of the run, with its stores as readers see them.
    pub fn start(&self) -> &Snapshot {
        &self.start
    }

    /// The steps of the run, with its stores as readers see them.
    pub fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// After a trap: the steps to a standstill. Their indices continue those of the run.
    pub fn sequel(&self) -> &[Step] {
        &self.sequel
    }

    /// How the run continues after its sequel, if it has one.
    pub fn after_sequel(&self) -> Option<&'static str> {
        let is_still = self.end.sequel.as_ref().filter(|_| !self.sequel.is_empty())?.standstill.len() == 1;
        Some(if is_still { "the run stands still" } else { "the same states repeat forever" })
    }

    /// The time in each state. Empty unless a timed run was replayed.
    pub fn clock(&self) -> &[Moment] {
        &self.clock
    }

    /// What `count` ticks do that end with the step with this index.
    pub fn ticks(&self, step_ix: usize, count: usize) -> String {
        let now = self.clock.get(step_ix + 1).map(|moment| format!(", now {}", moment.now)).unwrap_or_default();
        if count == 1 { format!("time passes{now}") } else { format!("{count} ticks pass{now}") }
    }

    /// The instance in words.
    pub fn setting(&self, instance: &Instance) -> String {
        match &self.setting {
            Some(own) => format!("{}; {own}", instance.protocol),
            None if self.traits.iter().any(|step| step.forgers.is_some()) => setting_with_forgery(instance),
            None => setting(instance),
        }
    }

    /// The faults and bounds of a model that has clients, which the name of its check does not show.
    pub(in crate::trace) fn own_setting(&self) -> Option<&str> {
        self.setting.as_deref().filter(|_| self.lanes.iter().any(|lane| lane.command.is_some()))
    }

    /// What a trace shows, as the start of a sentence, and its evidence.
    pub fn verdict(&self, trace: &Trace) -> (String, String) {
        match self.refusal() {
            Some(refusal) => (format!("{} cannot be checked", trace.instance.protocol), refusal.to_string()),
            None => (format!("{} is {}", trace.property, trace.verdict.word()), self.evidence(trace).to_owned()),
        }
    }

    /// The evidence at the end of the run as it is shown, which is after its sequel.
    pub fn evidence<'a>(&'a self, trace: &'a Trace) -> &'a str {
        self.end.evidence.as_ref().unwrap_or(&trace.evidence)
    }

    fn with_trace(mut self, trace: &Trace, system: Option<&dyn Explain>) -> Self {
        let Some((system, path)) = system.and_then(|system| Some((system, path_of(system, trace)?))) else {
            // The part of the run that still replays has produced values too.
            self.captions.learn(system.and_then(|system| system.report_internals().notes.labeller()).as_deref());
            self.is_without_nodes = !trace.instance.environment.has_nodes();
            let keeps = trace.instance.environment.keeps_delivered();
            return self.with_steps(&trace.start, &trace.steps, keeps, Some(trace), None);
        };
        self.end = End::of(trace, system, &path);
        self.ranking.reads.named = self.finding().map(|grounds| grounds.fields.clone()).unwrap_or_default();
        let path = self.end.sequel.as_ref().map_or(path, |sequel| sequel.path.clone());
        let mut labels = self.with_path(system, &path, &trace.instance, Some(trace));
        labels.sequel = labels.steps.split_off(trace.steps.len());
        labels
    }

    fn with_path(mut self, system: &dyn Explain, path: &Path, instance: &Instance, trace: Option<&Trace>) -> Self {
        let (start, mut steps) = self.record(system, path, instance);
        self.is_without_nodes = !instance.environment.has_nodes();
        if self.is_without_nodes {
            self.chosen_start = chosen_start(system, &path.states[0]);
        } else if instance.environment.interpretation.interrupted_starts != 0 {
            self.chosen_start = Some(interrupted_starts(&start));
        }
        if let Some(declarations) = system.report_internals().declarations {
            self.lanes = declarations.lanes();
            self.setting = declarations.setting();
            self.has_internals = declarations.has_internals();
            let nodes = start.nodes.iter().enumerate();
            self.ranking.order =
                nodes.map(|(ix, node)| (node.name.clone(), declarations.fields(ix).to_vec())).collect();
        }
        // A stored trace shows the effects that its steps had then, unless they are a library's.
        if let Some(trace) = trace.filter(|_| !self.has_internals) {
            steps[..trace.steps.len()].clone_from_slice(&trace.steps);
        }
        let replayed = Replayed { system, path, tick_ms: instance.environment.timing().map(|timing| timing.tick_ms) };
        self.with_steps(&start, &steps, instance.environment.keeps_delivered(), trace, Some(replayed))
    }

    /// The start and the steps of a path, as readers see them. Notes its maps and its panics.
    fn record(&mut self, system: &dyn Explain, path: &Path, instance: &Instance) -> (Snapshot, Vec<Step>) {
        let states = path.states.iter().map(|state| shown_snapshot(system, state));
        let states = states.inspect(|state| self.ranking.find_maps(state));
        let steps = steps_through(system, path, states, instance).collect();

        let last = path.steps.len();
        for (ix, node) in shown_snapshot(system, &path.states[last]).nodes.iter().enumerate() {
            let message = system.report_internals().declarations.and_then(|it| it.panic(&path.states[last], ix));
            self.ranking.panics.extend(node.state.clone().zip(message.map(str::to_owned)));
        }
        (shown_snapshot(system, &path.states[0]).written(), steps)
    }

    /// A step of the trace, from 1, with the effects that readers see in another system.
    fn step_in(&mut self, system: &dyn Explain, trace: &Trace, step: usize) -> Option<Step> {
        let first = Trace { steps: trace.steps.get(..step)?.to_vec(), ..trace.clone() };
        let path = follow(system, &first, Likeness::Untagged, &Bounds::NONE, &|_, _| true)?;
        let shown = self.record(system, &path, &trace.instance).1.pop();
        shown.filter(|_| system.report_internals().declarations.is_some_and(Declarations::has_internals))
    }

    fn ranked(&self, step: &Step, has_history: bool) -> Vec<Effect> {
        self.ranking.effects(step, has_history, &|what, node, value| self.captions.label(what, node, value))
    }

    /// For each of two steps, the effects that the other does not have. The history counts if nothing else differs.
    fn differences(&self, one: &Step, other: &Step) -> [Vec<Effect>; 2] {
        let only = |step, other, has_history| {
            let mut effects = self.ranked(&refined(step, other), has_history);
            let others = self.ranked(&refined(other, step), has_history);
            effects.retain(|effect| others.iter().all(|other| other.full != effect.full));
            effects
        };
        let both = |has_history| [only(one, other, has_history), only(other, one, has_history)];
        Some(both(false)).filter(|sides| !sides.iter().all(Vec::is_empty)).unwrap_or_else(|| both(true))
    }

    /// The label of a message.
    pub fn message(&self, message: &Value) -> String {
        self.message_to("", message)
    }

    /// The label of a message to this node. Two roles may give one message different labels.
    pub fn message_to(&self, to: &str, message: &Value) -> String {
        self.captions.label(Labelled::Message, to, message)
    }

    /// The note on the step with this index: what it does, and whether its message is a copy or late. It may be empty.
    pub fn note(&self, step_ix: usize) -> &str {
        self.notes.get(step_ix).map_or("", |note| &note.text)
    }

    /// Whether a row that lacks the room can do without that note.
    pub(in crate::trace) fn is_minor(&self, step_ix: usize) -> bool {
        self.notes.get(step_ix).is_some_and(|note| note.is_minor)
    }

    /// By step: why it can share the row of the step before it.
    pub fn joins(&self) -> &[Option<Join>] {
        &self.joins
    }

    /// By step: what a picture shows of it.
    pub fn traits(&self) -> &[StepTraits] {
        &self.traits
    }

    /// The fields that the property is known to read.
    pub fn fields_read(&self) -> &[String] {
        &self.ranking.reads.named
    }

    /// What can still happen in the deadlock at the end of the run.
    pub(in crate::trace) fn after_deadlock(&self) -> &'static str {
        self.end.after_deadlock.unwrap_or(NOTHING_IS_FORCED)
    }

    /// By step: what it records in the history, if its note says that.
    pub fn records(&self) -> impl Iterator<Item = Option<&str>> {
        self.notes.iter().map(|note| note.record.as_deref())
    }

    /// The kind of the step with this index and action. Without the protocol it is [what the action shows](Action::kind).
    pub fn kind(&self, step_ix: usize, action: &Action) -> StepKind {
        self.kinds.get(step_ix).copied().unwrap_or_else(|| action.kind())
    }

    /// What the model declares the timer or the option of this action to be.
    pub fn meaning(&self, action: &Action) -> Option<Meaning> {
        self.captions.own().meaning(action)
    }

    /// Whether the step with this index and action is a fault, of the environment or of the model.
    pub fn is_fault(&self, step_ix: usize, action: &Action) -> bool {
        self.kind(step_ix, action).is_fault() || self.meaning(action).is_some_and(Meaning::is_fault)
    }

    /// The protocol's notes on the start, such as `server0, server1: leader of term 1`.
    pub fn start_notes(&self) -> Vec<String> {
        self.start_notes.iter().map(|(note, nodes)| format!("{}: {note}", nodes.join(", "))).collect()
    }

    /// The note on a step, if it adds to the changes of the step.
    pub(in crate::trace) fn own_note(&self, step_ix: usize) -> Option<&str> {
        self.notes.get(step_ix).filter(|note| note.is_own && !note.text.is_empty()).map(|note| note.text.as_str())
    }

    /// Whether the protocol has a label for the message, timer or choice of this action.
    pub(in crate::trace) fn is_own(&self, action: &Action) -> bool {
        self.captions.of_action(action).is_some_and(|caption| caption.label.is_some())
    }

    /// The action with labels in place of its values. It is for printing, and cannot be replayed.
    ///
    /// A step that the model gives to other lanes than its node has their names.
    pub fn action(&self, action: &Action) -> Action {
        let mut labelled = self.captions.action(action);
        // The changes of the step have the contents of a store.
        if let Action::CrashWithin { node, saved: Some(disk), .. } | Action::TearSave { node, storage: disk } =
            &mut labelled
            && self.has_internals
            && self.lanes.iter().any(|lane| lane.name == *node && lane.store.is_some())
        {
            *disk = Value::Name("its contents".to_owned());
        }
        labelled
    }

    /// The text of an action, if the run is of a design. Its one node is left out.
    pub fn action_of_design(&self, action: &Action) -> Option<String> {
        let Action::Choose { choice, .. } = action else { return None };
        self.is_without_nodes.then(|| choice.to_string())
    }

    /// The action on one line, after the word for what it is.
    pub fn text(&self, action: &Action) -> String {
        if let Some(name) = self.action_of_design(action) {
            return name;
        }

        let labelled = self.action(action);
        self.meaning(action).map_or_else(|| labelled.to_string(), |it| format!("{} {}", it.word(), labelled.subject()))
    }

    /// The action with all values that a reader can use. It may be one that the model no longer has.
    pub fn in_full(&self, action: &Action) -> Action {
        let caption = self.captions.of_action(action);
        if !self.has_internals && caption.is_none_or(|caption| caption.actor.is_none()) {
            return action.clone();
        }
        let mut labelled = self.action(action);
        let text = caption.map_or(Some("as recorded".to_owned()), |caption| caption.full.clone());
        if let Some((value, text)) = labelled.value_mut().zip(text) {
            *value = Value::Name(text);
        }
        labelled
    }

    /// The trace with labels for the messages and timers that belong to a library. `None` if the model has none.
    pub(in crate::trace) fn without_internals(&self, trace: &Trace) -> Option<Trace> {
        let mut trace = self.has_internals.then(|| trace.clone())?;
        (trace.start, trace.steps) = self.run_in_full();
        trace.contrast = trace.contrast.and(self.contrast_in_full());
        if let Some(Ending::Stop { possible, .. }) = &mut trace.ending {
            possible.iter_mut().for_each(|action| *action = self.action(action));
        }
        Some(trace)
    }

    /// The start and the steps, for printing.
    pub(in crate::trace) fn run_in_full(&self) -> (Snapshot, Vec<Step>) {
        if !self.has_internals {
            return (self.start.clone(), self.steps.clone());
        }
        (self.captions.snapshot(&self.start), self.steps.iter().map(|step| self.captions.effects(step)).collect())
    }

    /// The [sequel](Self::sequel), for printing.
    pub(in crate::trace) fn sequel_in_full(&self) -> Vec<Step> {
        self.sequel
            .iter()
            .map(|step| if self.has_internals { self.captions.effects(step) } else { step.clone() })
            .collect()
    }

    /// The [contrast](Self::contrast), for printing.
    pub fn contrast_in_full(&self) -> Option<Contrast> {
        let mut contrast = self.contrast.clone()?;
        match &mut contrast {
            Contrast::Otherwise { there, .. } if self.has_internals => {
                *there = Step { action: self.in_full(&there.action), ..self.captions.effects(there) };
            }
            Contrast::NotPossible { action, nearest, .. } => {
                nearest.iter_mut().chain([action]).for_each(|action| *action = self.in_full(action));
            }
            Contrast::StillPossible { action } => *action = self.in_full(action),
            Contrast::Otherwise { .. } | Contrast::AtStart | Contrast::Never => {}
        }
        Some(contrast)
    }

    /// Where the run diverges from that of the protocol without its deviations, if that is known.
    pub fn contrast(&self) -> Option<&Contrast> {
        self.contrast.as_ref()
    }

    /// The start of the first node that starts differently in the correct protocol, as a step here and one there.
    pub fn starts(&self, trace: &Trace) -> Option<[Step; 2]> {
        let start = |of: &Snapshot, name: &String| {
            let down = NodeSnapshot { name: name.clone(), ..NodeSnapshot::default() };
            let up = of.nodes.iter().find(|node| node.name == *name).unwrap_or(&down).clone();
            let network = of.network.iter().filter(|one| one.from == *name).cloned().collect();
            let before = Snapshot { nodes: vec![down], ..Snapshot::default() };
            let after = Snapshot { nodes: vec![up], network, ..Snapshot::default() };
            step_between(Action::Restart { node: name.clone() }, &before, &after, false)
        };
        let starts = [if self.has_internals { &self.start } else { &trace.start }, self.correct_start.as_ref()?];
        let nodes = starts.iter().flat_map(|start| &start.nodes);
        nodes.map(|node| starts.map(|of| start(of, &node.name))).find(|[here, there]| here != there)
    }

    /// What the node does in a step, the most important first: `removes 2 entries from log`, `sends Vote to server2`.
    pub fn effects(&self, step: &Step) -> Vec<String> {
        self.ranked(step, self.ranking.has_history).into_iter().map(|effect| effect.text.to_string()).collect()
    }

    /// The most important effect that only `actual` has, and the one that `correct` has in its place. One of them is
    /// absent if the other has no counterpart.
    pub fn difference(&self, actual: &Step, correct: &Step) -> [Option<String>; 2] {
        self.differing_phrases(actual, correct).map(|phrase| Some(phrase?.to_string()))
    }

    /// The [difference](Self::difference) in parts.
    pub fn differing_phrases(&self, actual: &Step, correct: &Step) -> [Option<Phrase>; 2] {
        let [extra, missing] = self.differences(actual, correct);
        // A panic says most, then lost data, then added data, and then messages: other nodes act on them.
        let is_added =
            |effect: &Effect| effect.verb == Verb::Adds && missing.iter().all(|other| other.field != effect.field);
        let rank =
            |effect: &&Effect| (effect.verb != Verb::Panics, !effect.removes, !is_added(effect), effect.part.is_some());
        let best = extra.iter().chain(&missing).min_by_key(rank);
        let counterpart =
            |effect: &&Effect| best.is_some_and(|best| (best.part, &best.field) == (effect.part, &effect.field));
        match [&extra, &missing].map(|effects| effects.iter().filter(counterpart).min_by_key(rank)) {
            [Some(extra), Some(missing)] if extra.text == missing.text => {
                [Some(extra.apart_from(missing)), Some(missing.apart_from(extra))]
            }
            pair => pair.map(|effect| Some(effect?.text.clone())),
        }
    }
}

/// Where both steps put a value in one place, such as the state after a restart: only the parts that differ.
fn refined(step: &Step, other: &Step) -> Step {
    let parts = |change: &Change| {
        let is_twin =
            |twin: &&Change| (twin.part, &twin.path, &twin.before) == (change.part, &change.path, &change.before);
        let twin = other.changes.iter().find(is_twin).filter(|_| matches!(change.part, Part::State | Part::Storage));
        let parts = part_changes(None, change.part, twin.and_then(|twin| twin.after.as_ref()), change.after.as_ref());
        if parts.iter().all(|part| part.path.is_empty()) {
            return vec![change.clone()];
        }
        let parts = parts.into_iter();
        let added = parts.filter(|part| part.after.is_some()).map(|part| {
            let dot =
                if change.path.is_empty() || part.path.is_empty() || part.path.starts_with('[') { "" } else { "." };
            Change {
                path: format!("{}{dot}{}", change.path, part.path),
                before: None,
                after: part.after,
                ..change.clone()
            }
        });
        added.collect()
    };
    Step { changes: step.changes.iter().flat_map(parts).collect(), ..step.clone() }
}
