//! The labels and notes of a run.

use indexmap::IndexMap;
use rustc_hash::{FxHashMap, FxHashSet};

use super::abbreviation::{Abbreviations, Use};
use super::arrivals::arrivals;
use super::effects::{Effect, Ranking, Verb};
use crate::cluster::{Entry, Instance, find_entry};
use crate::engine::Path;
use crate::refusal::{Breakdown, Refusal};
use crate::running::quietly;
use crate::system::{
    Action, ActionKind, Explain, InFlight, Labelled, Labeller, NodeSnapshot, Snapshot, StepKind, Successors, Value,
};
use crate::trace::analysis::contrast::path_of;
use crate::trace::endless::breakdown;
use crate::trace::record::{part_changes, step_between};
use crate::trace::{Change, Contrast, Part, Step, Trace, Written, contrast, steps};

/// Short texts for the messages, timers, choices and steps of one run: the protocol's own, or else abbreviations.
#[derive(Default)]
pub struct Labels {
    /// The protocol's labels, by written value.
    own: FxHashMap<(Labelled, Value), String>,
    /// Those that hold at one node, by its name too.
    own_by_node: FxHashMap<(Labelled, String, Value), String>,
    abbreviations: Abbreviations,
    ranking: Ranking,
    /// By step: the note, and whether it is the protocol's.
    notes: Vec<(String, bool)>,
    /// By step, if the run was replayed.
    kinds: Vec<StepKind>,
    /// The protocol's notes on the start, each with its nodes.
    start_notes: IndexMap<String, Vec<String>>,
    contrast: Option<Contrast>,
    /// The initial state of the correct protocol.
    correct_start: Option<Snapshot>,
    /// The failure of the model's code in which the run ends.
    breakdown: Option<Breakdown>,
    has_failed_node: bool,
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
        if let Some(correct) = (correct != trace.instance).then(|| build(&correct)).flatten() {
            labels.contrast = Some(contrast(&*correct, trace));
            labels.correct_start = correct.initial().first().map(|state| correct.snapshot(state).written());
            labels.learn(correct.labeller().as_deref());
        }
        labels.with_trace(trace, build(&trace.instance).as_deref())
    }

    /// Like [`of`](Self::of), with the system of the trace. It should not have been searched, or this is slow.
    pub fn in_system(trace: &Trace, system: &dyn Explain) -> Self {
        Self { contrast: trace.contrast.clone(), ..Self::default() }.with_trace(trace, Some(system))
    }

    /// The labels of any path.
    pub fn of_path(system: &dyn Explain, path: &Path, instance: &Instance) -> Self {
        let states: Vec<Snapshot> = path.states.iter().map(|state| system.snapshot(state)).collect();
        let (start, steps) = (states[0].clone().written(), steps(system, path, &states, instance));
        Self::default().with_steps(&start, &steps, instance.environment.keeps_delivered(), None, Some((system, path)))
    }

    /// The labels of any steps, without their protocol. `keeps` is whether delivered messages stay in flight.
    pub fn of_steps(start: &Snapshot, steps: &[Step], keeps: bool) -> Self {
        Self::default().with_steps(start, steps, keeps, None, None)
    }

    /// The failure of the model's code in which the run ends, if the trace was replayed.
    #[doc(hidden)]
    pub fn breakdown(&self) -> Option<&Breakdown> {
        self.breakdown.as_ref()
    }

    /// The limit of the tool in which the run ends, if the trace was replayed.
    #[doc(hidden)]
    pub fn refusal(&self) -> Option<&Refusal> {
        self.breakdown()?.refusal()
    }

    /// Whether a handler has failed in the run, if the trace was replayed.
    #[doc(hidden)]
    pub fn has_failed_node(&self) -> bool {
        self.has_failed_node
    }

    /// What a trace shows, as the start of a sentence, and its evidence.
    #[doc(hidden)]
    pub fn verdict(&self, trace: &Trace) -> (String, String) {
        match self.refusal() {
            Some(refusal) => (format!("{} cannot be checked", trace.instance.protocol), refusal.to_string()),
            None => (format!("{} is {}", trace.property, trace.verdict.word()), trace.evidence.clone()),
        }
    }

    fn with_trace(mut self, trace: &Trace, system: Option<&dyn Explain>) -> Self {
        let path = system.and_then(|system| path_of(system, trace));
        self.breakdown = system.zip(path.as_ref()).and_then(|(system, path)| {
            let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
            quietly(|| breakdown(system, path, property_ix))
        });
        self.has_failed_node = system
            .zip(path.as_ref())
            .is_some_and(|(system, path)| path.states.last().is_some_and(|state| system.has_failed_node(state)));
        let keeps = trace.instance.environment.keeps_delivered();
        self.with_steps(&trace.start, &trace.steps, keeps, Some(trace), system.zip(path.as_ref()))
    }

    fn with_steps(
        mut self,
        start: &Snapshot,
        steps: &[Step],
        keeps: bool,
        trace: Option<&Trace>,
        replayed: Option<(&dyn Explain, &Path)>,
    ) -> Self {
        if let Some((system, path)) = replayed {
            let mut successors = Successors::default();
            for (state, index) in path.states.iter().zip(&path.steps) {
                system.successors(state, &mut successors);
                self.kinds.push(successors.kind(*index));
            }
        }
        let labeller = replayed.and_then(|(system, _)| system.labeller());
        self.learn(labeller.as_deref());
        self.abbreviations = Abbreviations::of(&uses(start, steps));
        if let Some(((system, path), labeller)) = replayed.zip(labeller.as_deref()) {
            for node in system.snapshot(&path.states[0]).nodes {
                let Some(note) = labeller.start_note(&node).filter(|note| !note.is_empty()) else { continue };
                self.start_notes.entry(note).or_default().push(node.name);
            }
        }
        let asked = |ix: usize| {
            let ((system, path), labeller) = replayed.zip(labeller.as_deref())?;
            let action = system.action(&path.states[ix], path.steps[ix]);
            let node = |ix: usize| {
                system.snapshot(&path.states[ix]).nodes.into_iter().find(|node| Some(&*node.name) == action.place())
            };
            let (before, after) = node(ix).zip(node(ix + 1))?;
            let reading = |node| labeller.reading(&trace?.property, node);
            let is_read = reading(&before).zip(reading(&after)).map(|(before, after)| before != after);
            Some((labeller.note(&action, &path.states[ix], &path.states[ix + 1]), is_read))
        };
        let (own, is_read): (Vec<_>, Vec<_>) = (0..steps.len()).map(|ix| asked(ix).unwrap_or_default()).unzip();
        let is_observed = |step: &Step| step.changes.iter().any(|change| change.part == Part::History);
        let is_read: Vec<bool> = is_read.iter().zip(steps).map(|(is, step)| is.unwrap_or(is_observed(step))).collect();
        let about = trace.map(|trace| format!("{} {}", trace.property, trace.evidence));
        self.ranking = Ranking::of(steps, &is_read, &about.unwrap_or_default());
        if let Some(Contrast::Otherwise { step, there }) = &self.contrast
            && let Some(here) = step.checked_sub(1).and_then(|ix| steps.get(ix))
        {
            let differing = [self.only(here, there), self.only(there, here)].into_iter().flatten();
            self.ranking.deviating = differing.map(|effect| effect.field).filter(|field| !field.is_empty()).collect();
        }
        let shown = steps.iter().filter_map(|step| step.action.message()).collect();
        let arrivals = arrivals(start, steps, keeps);
        for (ix, (own, arrival)) in own.into_iter().zip(arrivals).enumerate() {
            let is_own = own.is_some();
            let effect = Some(own.unwrap_or_else(|| self.effect(&steps[..ix], &steps[ix], &shown)));
            let stays = (steps[ix].action.kind() == ActionKind::Duplicate).then(|| "a copy stays in flight".to_owned());
            let parts: Vec<String> =
                [arrival, effect, stays].into_iter().flatten().filter(|one| !one.is_empty()).collect();
            self.notes.push((parts.join("; "), is_own));
        }
        self
    }

    fn learn(&mut self, labeller: Option<&dyn Labeller>) {
        let labels = labeller.into_iter().flat_map(Labeller::labels);
        self.own.extend(labels.map(|(what, value, label)| ((what, value.written()), label)));
        let labels = labeller.into_iter().flat_map(Labeller::labels_by_node);
        self.own_by_node.extend(labels.map(|(what, node, value, label)| ((what, node, value.written()), label)));
    }

    /// The label of a value that `node` handles.
    fn label_at(&self, what: Labelled, node: &str, value: &Value) -> String {
        let own = self.own_by_node.get(&(what, node.to_owned(), value.clone()));
        own.cloned().unwrap_or_else(|| self.label(what, value))
    }

    fn label(&self, what: Labelled, value: &Value) -> String {
        match self.own.get(&(what, value.clone())) {
            Some(label) => label.clone(),
            None if what == Labelled::Timer && *value == Value::None => "timer".to_owned(),
            None => self.abbreviations.text(value),
        }
    }

    fn ranked(&self, step: &Step) -> Vec<Effect> {
        self.ranking.effects(step, &|what, node, value| self.label_at(what, node, value))
    }

    /// The effects of `step` that `other` does not have.
    fn only(&self, step: &Step, other: &Step) -> Vec<Effect> {
        let (mut effects, others) = (self.ranked(&refined(step, other)), self.ranked(&refined(other, step)));
        effects.retain(|effect| others.iter().all(|other| other.full != effect.full));
        effects
    }

    /// The most important effect of a step. That of a restart is what the node has forgotten. The messages in `shown`
    /// have steps of their own.
    fn effect(&self, earlier: &[Step], step: &Step, shown: &FxHashSet<Use<'_>>) -> String {
        let is_whole = |change: &&Change| change.part == Part::State && change.path.is_empty();
        let mut step = step.clone();
        if let Action::Restart { node } = &step.action {
            let changes = earlier.iter().rev().flat_map(|step| &step.changes).filter(is_whole);
            let lost = changes.filter(|change| change.node.as_ref() == Some(node)).find_map(|one| one.before.as_ref());
            let found = step.changes.iter().find(is_whole).and_then(|change| change.after.as_ref());
            step.changes = part_changes(Some(node), Part::State, lost, found);
        }
        step.changes.retain(|change| step.action.place().is_some() && (!is_whole(&change) || change.after.is_some()));
        step.sent.retain(|one| !shown.contains(&(&one.from, &one.to, &one.message)));
        let best = self
            .ranked(&step)
            .into_iter()
            .find(|one| one.verb != Verb::UpdatesState && !matches!(one.part, Some(Part::Timers | Part::Choices)));
        best.map(|best| best.note().to_owned()).unwrap_or_default()
    }

    /// The label of a message.
    pub fn message(&self, message: &Value) -> String {
        self.label(Labelled::Message, message)
    }

    /// The label of a message to this node. Two roles may give one message different labels.
    #[doc(hidden)]
    pub fn message_to(&self, to: &str, message: &Value) -> String {
        self.label_at(Labelled::Message, to, message)
    }

    /// The note on the step with this index: what it does, and whether its message is a copy or late. It may be empty.
    pub fn note(&self, step_ix: usize) -> &str {
        self.notes.get(step_ix).map_or("", |(note, _)| note)
    }

    /// The kind of the step with this index and action. Without the protocol it is [what the action shows](StepKind::of).
    #[doc(hidden)]
    pub fn kind(&self, step_ix: usize, action: &Action) -> StepKind {
        self.kinds.get(step_ix).copied().unwrap_or_else(|| StepKind::of(action))
    }

    /// The protocol's notes on the start, such as `server0, server1: leader of term 1`.
    pub fn start_notes(&self) -> Vec<String> {
        self.start_notes.iter().map(|(note, nodes)| format!("{}: {note}", nodes.join(", "))).collect()
    }

    /// The note on a step, if the protocol has written one.
    pub(in crate::trace) fn own_note(&self, step_ix: usize) -> Option<&str> {
        self.notes.get(step_ix).filter(|(note, is_own)| *is_own && !note.is_empty()).map(|(note, _)| note.as_str())
    }

    /// Whether the protocol has a label for the message, timer or choice of this action.
    pub(in crate::trace) fn is_own(&self, action: &Action) -> bool {
        subject(action).is_some_and(|(what, (.., value))| self.own.contains_key(&(what, value.clone())))
    }

    /// The action with labels in place of its values. It is for printing, and cannot be replayed.
    pub fn action(&self, action: &Action) -> Action {
        let node = subject(action).map_or("", |(_, (_, to, _))| to);
        let name = |what, value: &mut Value| *value = Value::Name(self.label_at(what, node, value));
        let mut labelled = action.clone();
        match &mut labelled {
            Action::Deliver { message, .. } | Action::Drop { message, .. } | Action::Duplicate { message, .. } => {
                name(Labelled::Message, message);
            }
            Action::Corrupt { message, arrives, .. } => {
                [message, arrives].into_iter().for_each(|message| name(Labelled::Message, message));
            }
            Action::Timeout { timer, .. } => name(Labelled::Timer, timer),
            Action::Choose { key, choice, .. } => {
                if self.is_own(action) && StepKind::of(action) != StepKind::FailSave {
                    key.clear();
                }
                name(Labelled::Choice, choice);
            }
            Action::CrashWithin { step, sent, .. } => {
                **step = self.action(step);
                sent.iter_mut().for_each(|one| one.message = Value::Name(self.message_to(&one.to, &one.message)));
            }
            _ => {}
        }
        labelled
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
        let starts = [&trace.start, self.correct_start.as_ref()?];
        let nodes = starts.iter().flat_map(|start| &start.nodes);
        nodes.map(|node| starts.map(|of| start(of, &node.name))).find(|[here, there]| here != there)
    }

    /// What the node does in a step, the most important first: `removes 2 entries from log`, `sends Vote to server2`.
    pub fn effects(&self, step: &Step) -> Vec<String> {
        self.ranked(step).into_iter().map(|effect| effect.text).collect()
    }

    /// The most important effect that only `actual` has, and the one that `correct` has in its place. One of them is
    /// absent if the other has no counterpart. Both are absent if the steps differ only in the history.
    pub fn difference(&self, actual: &Step, correct: &Step) -> [Option<String>; 2] {
        let (extra, missing) = (self.only(actual, correct), self.only(correct, actual));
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

/// The message, timer or choice of an action.
fn subject(action: &Action) -> Option<(Labelled, Use<'_>)> {
    match action {
        Action::Timeout { node, timer } => Some((Labelled::Timer, (node, node, timer))),
        Action::Choose { node, choice, .. } => Some((Labelled::Choice, (node, node, choice))),
        Action::CrashWithin { step, .. } => subject(step),
        _ => Some((Labelled::Message, action.message()?)),
    }
}

fn uses<'a>(start: &'a Snapshot, steps: &'a [Step]) -> Vec<Use<'a>> {
    let sent = start.network.iter().chain(steps.iter().flat_map(|step| &step.sent));
    let sent = sent.map(|InFlight { from, to, message }| (from.as_str(), to.as_str(), message));
    sent.chain(steps.iter().filter_map(|step| Some(subject(&step.action)?.1))).collect()
}
