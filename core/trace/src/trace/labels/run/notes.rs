//! The note beside each step of a run.
//!
//! A note has up to three parts: how its message arrives, what it records in the history, and its effect on the node.
//!
//! ```text
//! late, from step 2; records Committed(1); log [] -> [1]
//! ```
//!
//! The model's own note replaces the last two. Otherwise what the property reads comes before any other effect.

use quorate_system::cancel;
use quorate_system::system::words::for_display;
use quorate_system::system::{
    Action, Difference, Labeller, Lane, Meaning, ShowsIn, Snapshot, StepKind, Successors, difference,
};
use rustc_hash::{FxHashMap, FxHashSet};

use super::sessions::kept_session;
use super::{Labels, Note, Replayed, StepTraits};
use crate::trace::labels::abbreviation::Use;
use crate::trace::labels::arrivals::arrivals;
use crate::trace::labels::clock::moments;
use crate::trace::labels::effects::{Effect, Verb, note_on_dropped_keys};
use crate::trace::labels::joins::{joins, only_sends, replies};
use crate::trace::labels::reads::Relevance;
use crate::trace::labels::records::{Record, Scope};
use crate::trace::labels::shown::shown_snapshot;
use crate::trace::record::{part_changes, snapshots};
use crate::trace::{Change, Contrast, Part, Step, Trace, causes_of};

/// The most effects in a note, unless the model names more of them as read.
const EFFECTS_MAX: usize = 3;

/// What a model says about one step.
#[derive(Default)]
struct StepFacts {
    own_note: Option<String>,
    /// Whether the step changes what the property reads of its node. `None` if that is unknown.
    is_noticed: Option<bool>,
    /// Whether the property may read what the step records. `None` without a property.
    is_record_read: Option<bool>,
    /// Whether it delivers a message that the receiver ignores.
    is_ignored: bool,
    /// The senders of its option, if that is forged.
    forgers: Vec<String>,
    /// For a timeout that comes before its answer: the code that has waited.
    abandoned: Option<String>,
}

impl StepFacts {
    /// The model's own note says more than a record, and a history that the property cannot read is noise.
    fn wants_record(&self) -> bool {
        self.own_note.as_ref().is_none_or(String::is_empty) && self.is_record_read != Some(false)
    }
}

/// What each note needs of the whole run. Searching the steps for it would be quadratic.
struct Overview<'a> {
    steps: &'a [Step],
    /// The messages that have steps of their own.
    shown: FxHashSet<Use<'a>>,
    /// By node: the index of the last step that names it.
    last_steps: FxHashMap<&'a str, usize>,
    /// How many steps change the history.
    record_count: usize,
}

impl<'a> Overview<'a> {
    fn of(steps: &'a [Step]) -> Self {
        let mut last_steps = FxHashMap::default();
        for (ix, step) in steps.iter().enumerate() {
            last_steps.extend(step.action.nodes().into_iter().map(|node| (node, ix)));
        }

        let shown = steps.iter().filter_map(|step| step.action.message()).collect();
        Self { steps, shown, last_steps, record_count: steps.iter().filter(|step| changes_history(step)).count() }
    }

    /// Whether a later step names the node of the step with this index.
    fn is_followed(&self, ix: usize) -> bool {
        self.steps[ix].action.place().and_then(|node| self.last_steps.get(node)).is_some_and(|last| *last > ix)
    }
}

fn changes_history(step: &Step) -> bool {
    step.changes.iter().any(|change| change.part == Part::History)
}

impl Replayed<'_> {
    /// Asks the model about the step with this index, in a run to a finding of `property`.
    fn facts(self, ix: usize, labeller: &dyn Labeller, property: Option<&str>) -> StepFacts {
        cancel::point();
        let before = &self.path.states[ix];
        let after = &self.path.states[ix + 1];
        let action = self.system.action(before, self.path.steps[ix]);

        let [old_reading, new_reading] =
            [before, after].map(|state| labeller.reading(property?, action.place()?, state));
        StepFacts {
            own_note: labeller.note(&action, before, after),
            is_noticed: old_reading.zip(new_reading).map(|(old, new)| old != new),
            is_record_read: property.and_then(|property| labeller.is_record_read(property, &action, before, after)),
            is_ignored: action.kind() == StepKind::Deliver && labeller.is_ignored(&action, before),
            forgers: labeller.forgers(&action, before),
            abandoned: self.abandoned_wait(ix, &action),
        }
    }

    /// The line at which a task has awaited an answer, if the step with this index is an early timeout of that wait.
    fn abandoned_wait(self, ix: usize, action: &Action) -> Option<String> {
        let Action::Timeout { node, .. } = action else { return None };
        let mut successors = Successors::default();
        self.system.successors(&self.path.states[ix], &mut successors);
        if successors.kind(self.path.steps[ix]) != StepKind::EarlyTimeout {
            return None;
        }

        let node_ix = self.system.snapshot(&self.path.states[ix]).nodes.iter().position(|it| it.name == *node)?;
        let mut tasks = self.system.report_internals().declarations?.node(&self.path.states[ix], node_ix)?.tasks;
        tasks.retain(|task| !task.awaits.is_empty());

        // Of several waits, nothing says which one the timer belongs to.
        let [task] = &tasks[..] else { return None };
        Some(format!("at `{}`", task.text.trim()))
    }

    /// The changes of the history in the step with this index.
    fn recorded(self, ix: usize) -> Vec<Difference> {
        cancel::point();
        let [before, after] = [ix, ix + 1].map(|at| shown_snapshot(self.system, &self.path.states[at]).history);
        difference(&before, &after)
    }

    /// The calls that begin or return in that step.
    fn calls(self, ix: usize) -> Option<Record> {
        cancel::point();
        let [before, after] =
            [ix, ix + 1].map(|at| for_display(|| self.system.snapshot(&self.path.states[at])).history);
        Record::of_calls(&before, &after)
    }
}

impl Labels {
    pub(super) fn with_steps(
        mut self,
        start: &Snapshot,
        steps: &[Step],
        keeps: bool,
        trace: Option<&Trace>,
        replayed: Option<Replayed<'_>>,
    ) -> Self {
        if let Some(Replayed { system, path, .. }) = replayed {
            let mut successors = Successors::default();
            for (state, index) in path.states.iter().zip(&path.steps) {
                system.successors(state, &mut successors);
                self.kinds.push(successors.kind(*index));
            }
        }
        let labeller = replayed.and_then(|it| it.system.report_internals().notes.labeller());
        self.captions.learn(labeller.as_deref());
        self.captions.abbreviate_for(start, steps);
        self.captions.distinguish(start, steps, self.has_internals);
        if let Some(Replayed { system, path, tick_ms: Some(tick_ms) }) = replayed {
            self.clock = moments(tick_ms, snapshots(system, path), steps, &self.captions);
        }
        if self.lanes.is_empty() {
            self.lanes = start.nodes.iter().map(|node| Lane { name: node.name.clone(), ..Lane::default() }).collect();
        }
        if let Some((Replayed { path, .. }, labeller)) = replayed.zip(labeller.as_deref()) {
            self.kept_session = kept_session(steps, path, labeller);
            for node in &start.nodes {
                if let Some(note) = labeller.start_note(&node.name, &path.states[0]).filter(|note| !note.is_empty()) {
                    self.start_notes.entry(note).or_default().push(node.name.clone());
                }
            }
        }

        let property = trace.map(|trace| trace.property.as_str());
        let facts = Vec::from_iter((0..steps.len()).map(|ix| match replayed.zip(labeller.as_deref()) {
            Some((replayed, labeller)) => replayed.facts(ix, labeller, property),
            None => StepFacts::default(),
        }));
        if let Some((labeller, property)) = labeller.as_deref().zip(property) {
            self.ranking.reads.named.extend(labeller.fields_read(property).iter().copied().map(str::to_owned));
        }
        self.rank_fields(steps, &facts, trace);

        let role = |name: &str| {
            let ix = start.nodes.iter().position(|node| node.name == name)?;
            Some(replayed?.system.report_internals().declarations?.role(ix))
        };
        let causes = causes_of(start, steps, keeps);
        let replies = replies(steps, &causes, &|one, other| role(one) == role(other));
        self.joins = joins(steps, &causes, &replies);
        self.traits = (0..steps.len()).map(|ix| self.traits_of(&steps[ix], &facts[ix], replies[ix])).collect();

        let run = Overview::of(steps);
        let recorded = Vec::from_iter(steps.iter().enumerate().map(|(ix, step)| {
            replayed.filter(|_| changes_history(step)).map(|it| it.recorded(ix)).unwrap_or_default()
        }));
        for (ix, (facts, arrival)) in facts.into_iter().zip(arrivals(start, steps, keeps)).enumerate() {
            let scope = self.scope_of_record(&run, ix, &facts, trace);
            let record = replayed
                .filter(|_| self.has_record(&steps[ix]))
                .and_then(|it| it.calls(ix).or_else(|| Record::of(&recorded, ix, scope, &self.ranking)))
                .filter(|record| record.is_decisive || facts.wants_record())
                .map(|record| record.text);
            self.notes.push(self.note_of(&run, ix, facts, arrival, record));
        }

        Self { start: start.clone(), steps: steps.to_vec(), ..self }
    }

    fn traits_of(&self, step: &Step, facts: &StepFacts, is_reply: bool) -> StepTraits {
        let is_named = step.changes.iter().any(|change| self.ranking.reads.is_named(change));
        let is_read = if self.finding().is_some_and(|grounds| !grounds.fields.is_empty()) {
            is_named
        } else {
            facts.is_noticed.unwrap_or(is_named) || changes_history(step) && facts.is_record_read == Some(true)
        };

        StepTraits {
            is_read,
            is_reply,
            is_ignored: facts.is_ignored && !changes_history(step),
            forgers: (self.meaning(&step.action) == Some(Meaning::Forged)).then(|| facts.forgers.clone()),
        }
    }

    /// Learns which fields the property reads, which change rarely, and which a deviation changes.
    fn rank_fields(&mut self, steps: &[Step], facts: &[StepFacts], trace: Option<&Trace>) {
        let mut is_noticed = Vec::from_iter(facts.iter().map(|facts| facts.is_noticed));
        let is_read =
            is_noticed.iter().zip(steps).map(|(is_noticed, step)| is_noticed.unwrap_or(changes_history(step)));
        self.ranking.count(steps, &Vec::from_iter(is_read));

        // Whatever an invariant reads, its last step has changed that.
        if trace.is_some_and(|trace| matches!(trace.kind.shows_in(), ShowsIn::State | ShowsIn::Step))
            && steps.last().is_some_and(|step| !changes_history(step))
            && let Some(last) = is_noticed.last_mut()
        {
            last.get_or_insert(true);
        }
        self.ranking.reads.find_suspects(steps, &is_noticed);

        if let Some(Contrast::Otherwise { step, there }) = &self.contrast
            && let Some(here) = step.checked_sub(1).and_then(|ix| steps.get(ix))
        {
            let differing = Vec::from_iter(self.differences(here, there).into_iter().flatten());
            self.ranking.has_history = differing.iter().all(|effect| effect.part == Some(Part::History));
            self.ranking.deviating =
                differing.into_iter().map(|effect| effect.field).filter(|field| !field.is_empty()).collect();
        }
    }

    /// Whether a step records something beside its action. The step of a call in a recorded history is nothing else.
    fn has_record(&self, step: &Step) -> bool {
        changes_history(step) && !matches!(self.meaning(&step.action), Some(Meaning::Invoke | Meaning::Return))
    }

    /// Which changes of the history the step with this index shows.
    fn scope_of_record(&self, run: &Overview<'_>, ix: usize, facts: &StepFacts, trace: Option<&Trace>) -> Scope {
        let steps = run.steps;
        match facts.is_record_read {
            // Such a model has named the fields of the history too, so all that it reads is decisive.
            _ if self.finding().is_some_and(|grounds| !grounds.fields.is_empty()) => Scope::Nothing,
            Some(true) if self.is_own(&steps[ix].action) => {
                Scope::Brief { is_finding: ix + 1 == steps.len() && trace.is_some_and(|trace| trace.ending.is_none()) }
            }
            Some(true) => Scope::All,
            // Without a property, a record is news only if it is the run's only one.
            None if run.record_count <= 1 => Scope::All,
            Some(false) | None => Scope::Nothing,
        }
    }

    /// Joins the parts of the note on the step with this index.
    fn note_of(
        &self,
        run: &Overview<'_>,
        ix: usize,
        facts: StepFacts,
        arrival: Option<String>,
        record: Option<String>,
    ) -> Note {
        let Overview { steps, shown, .. } = run;
        let step = &steps[ix];
        let is_own = facts.own_note.as_ref().is_some_and(|own| !own.is_empty() || record.is_none())
            || step.action == Action::Tick;

        let is_read = facts.is_noticed.unwrap_or(changes_history(step));
        let matters = is_own || is_read || facts.is_ignored || record.is_some() || self.ranking.is_decisive(step);
        let is_minor = !matters && run.is_followed(ix);

        let effect = match facts.own_note.unwrap_or_else(|| self.effect(&steps[..ix], step, shown)) {
            effect if !effect.is_empty() => Some(effect),
            _ if facts.is_ignored && !changes_history(step) => Some("ignored".to_owned()),
            _ => self.time_left(&steps[..=ix]),
        };
        let stays = (step.action.kind() == StepKind::Duplicate).then(|| "a copy stays in flight".to_owned());
        let parts = [facts.abandoned, arrival, record.clone(), effect, stays]
            .into_iter()
            .flatten()
            .filter(|part| !part.is_empty());
        Note { text: Vec::from_iter(parts).join("; "), is_own, is_minor, record }
    }

    /// What the last of these steps does to the timers of a timed run.
    fn time_left(&self, steps: &[Step]) -> Option<String> {
        let moment = self.clock.get(steps.len())?;
        Some(match steps.last()?.action {
            Action::Tick => moment.after_tick(steps),
            _ => moment.set_since(&self.clock[steps.len() - 1]),
        })
    }

    /// The most important effects of a step. Those of a restart are what the node has forgotten. The messages in `shown`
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
        if only_sends(&step) {
            step.changes.clear();
        }
        step.changes.retain(|change| step.action.place().is_some() && (!is_whole(&change) || change.after.is_some()));
        step.sent.retain(|one| !shown.contains(&(&one.from, &one.to, &one.message)));

        let mut effects = self.ranked(&step, false);
        effects.retain(|one| one.verb != Verb::UpdatesState && !matches!(one.part, Some(Part::Timers | Part::Choices)));

        // Any of the keys that a restart has lost may be the one that matters.
        let lost_keys = matches!(step.action, Action::Restart { .. }).then(|| note_on_dropped_keys(&effects)).flatten();
        lost_keys.unwrap_or_else(|| Vec::from_iter(self.noteworthy(&effects).into_iter().map(Effect::note)).join(", "))
    }

    /// Chooses among ranked effects: all that the property reads, and then the best one if a deviation changes it. If the
    /// model names none of them as read, the result is the best one and the suspects.
    fn noteworthy<'e>(&self, effects: &'e [Effect]) -> Vec<&'e Effect> {
        let Some((best, others)) = effects.split_first() else { return Vec::new() };

        let mut read = Vec::from_iter(effects.iter().filter(|effect| effect.relevance == Relevance::Named));
        if read.is_empty() {
            let suspects = others.iter().filter(|effect| effect.relevance == Relevance::Suspect);
            // A node that switches a flag, such as `alive`, usually drops data because of that.
            let reason = others.iter().find(|it| best.removes && it.is_switch && it.relevance == Relevance::Unknown);
            return reason.into_iter().chain([best]).chain(suspects).take(EFFECTS_MAX).collect();
        }

        if best.relevance != Relevance::Named && self.ranking.deviating.contains(&best.field) {
            read.push(best);
        }
        read
    }
}
