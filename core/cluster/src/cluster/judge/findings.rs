//! What do the conditions find in a state or a step?
//!
//! A *condition* is the code of a property, of its trigger or of an assumption. A property of the protocol has the
//! index of its condition, and the built-in property, "handlers behave", has none. A result is cached by exactly what
//! the condition gets to see:
//!
//! | it reads | the key for a state | the key for a step |
//! |---|---|---|
//! | the history | its word | both words |
//! | nodes | its *readings*, a number for what it needs of each node, packed into two halves | the low halves of both, if the high ones are 0 |
//! | nodes and the history | the packed readings of both | none |
//! | the *world*, with the messages in flight | none | none |
//!
//! For example, "terms never fall" reads the term of each node. It is called once for the step from `[1, 1]` to `[2,
//! 1]`, in however many states that occurs. It is never called for a step from `[1, 1]` to `[1, 1]`, because a step
//! property ignores the steps that change nothing which it reads.
//!
//! Under symmetry, each result is also compared with those for the *images* of the state, in which the nodes have other
//! names.

use quorate_system::system::{Evidence, PropertySet, ShowsIn, Word};

use super::Judge;
use super::conditions::CachedCondition;
use super::readings::StateReadings;
use crate::behaviour::actors::ActorBehaviour;
use crate::behaviour::{MessageReading, Reads, View};
use crate::cluster::nodes::Life;

impl Judge {
    /// The properties in `open` that have a finding in `state`. For a liveness property, that is a missing goal.
    pub(crate) fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let conditions = &self.conditions;
        let readings = &StateReadings::of(state);
        let mut found = open.intersection(conditions.of_state_others).filter(|ix| self.finds(readings, ix));

        // One cell has the results of all conditions that read only the history.
        let of_history = open.intersection(conditions.of_state_history);
        if !of_history.is_empty() {
            let known = conditions.found_in_history.cell(state[self.layout().history()] as usize);
            found = found.union(known.get_or_compute(of_history, |ix| self.finds_in(state, ix)));
        }

        // This comes last, because evaluating the others may reveal a panic.
        let built_in = conditions.built_in_ix();
        if self.may_have_failure(state) && open.contains(built_in) && self.failure(state).is_some() {
            found = found.with(built_in);
        }

        self.compare_with_images(state, found, open);
        found
    }

    /// A quick test: `false` only if no code has failed in `state`. In most searches it reads only flags.
    #[inline(always)]
    fn may_have_failure(&self, state: &[Word]) -> bool {
        self.some_failed() || (self.graphs().has_failed_history() && self.breakdown_of_history(state).is_some())
    }

    /// The properties in `open` whose trigger holds in `state`. One without a trigger asks wherever its goal is
    /// missing.
    pub(crate) fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet {
        open.filter(|ix| self.conditions.is_of_protocol(ix) && self.finds_in(state, self.conditions.trigger(ix)))
    }

    /// Whether the goal of an `always_possible` property need not be reachable from `state`: it has a trigger, which
    /// does not hold there.
    pub(crate) fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool {
        let [_, trigger] = self.conditions.of_property(property_ix);
        trigger.is_some_and(|trigger| !self.finds_in(state, trigger))
    }

    /// Whether a condition finds something in a state.
    #[inline(never)]
    pub(super) fn finds_in(&self, state: &[Word], condition_ix: usize) -> bool {
        self.finds(&StateReadings::of(state), condition_ix)
    }

    /// Whether a condition finds something in the state of `readings`, from its cache if possible. A step condition
    /// finds nothing in a state.
    #[inline(always)]
    pub(super) fn finds<'a>(&'a self, readings: &StateReadings<'a>, condition_ix: usize) -> bool {
        let condition = &self.conditions.cached[condition_ix];
        if condition.info.of_steps {
            return false;
        }

        let state = readings.state;
        let key = match condition.info.reads {
            Reads::History => {
                let history = state[self.layout().history()] as usize;
                return *condition.found_in_history.get_or_set(history, || self.finds_uncached(state, condition_ix));
            }
            // Readings that are too large for a key have none.
            Reads::Nodes => self.packed_readings(condition, readings),
            Reads::NodesAndHistory => self.packed_with_history(condition, readings),
            Reads::World => None,
        };
        match key {
            Some(key) => condition.finds_in_readings(key, || self.finds_uncached(state, condition_ix)),
            None => self.finds_uncached(state, condition_ix),
        }
    }

    /// Calls a condition, and spares it the text of its evidence.
    #[inline]
    fn finds_uncached(&self, state: &[Word], condition_ix: usize) -> bool {
        Evidence::unread(|| self.evidence_in(state, condition_ix)).is_some()
    }

    /// The step properties in `open` that the step from `before` to `after` violates.
    pub(crate) fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        let found = self.findings_of_one_step(before, after, open);
        self.compare_with_images_of_step([before, after], found, open);
        found
    }

    /// The step properties in `open` that a step violates, without a comparison with its images.
    pub(super) fn findings_of_one_step(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        let ends = [before, after].map(StateReadings::of);
        open.filter(|ix| {
            self.conditions.of_step_property(ix).is_some_and(|condition| self.finds_in_step(condition, &ends))
        })
    }

    /// Whether a step condition finds something between two states, from its cache if possible.
    #[inline]
    fn finds_in_step(&self, condition: &CachedCondition, ends: &[StateReadings<'_>; 2]) -> bool {
        match condition.info.reads {
            Reads::History => {
                let [from, to] = ends.each_ref().map(|end| end.state[self.layout().history()]);
                let cache = &condition.found_in_histories;
                from != to
                    && cache.get_or_compute(from, to, || self.finds_in_step_uncached(condition, ends).into()) != 0
            }
            Reads::Nodes => match ends.each_ref().map(|end| self.packed_readings(condition, end)) {
                [Some(from), Some(to)] if from == to => false,
                // A key has two halves, so each end must fit into one.
                [Some((0, from)), Some((0, to))] => {
                    condition.finds_in_readings((from, to), || self.finds_in_step_uncached(condition, ends))
                }
                _ => self.finds_in_step_uncached(condition, ends),
            },
            Reads::NodesAndHistory | Reads::World => self.finds_in_step_uncached(condition, ends),
        }
    }

    fn finds_in_step_uncached(&self, condition: &CachedCondition, [before, after]: &[StateReadings<'_>; 2]) -> bool {
        self.evidence_of_step(before.state, after.state, condition.ix).is_some()
    }

    /// A property's evidence in a state, before ids are replaced by names.
    pub(crate) fn evidence(&self, state: &[Word], property_ix: usize) -> Option<Evidence> {
        if !self.conditions.is_of_protocol(property_ix) {
            return self.failure(state);
        }
        if self.conditions.cached[property_ix].info.of_steps {
            return self.evidence_of_start(property_ix).filter(|_| *state == *self.words.initial());
        }

        // A panic comes first, because it may be one of the trigger, which the property's own condition does not show.
        self.panic_of_property(state, property_ix).or_else(|| self.evidence_in(state, property_ix))
    }

    /// A step property's evidence, before ids are replaced by names.
    pub(crate) fn evidence_of_step(&self, before: &[Word], after: &[Word], property_ix: usize) -> Option<Evidence> {
        self.with_step_views(before, after, property_ix, |from, to| {
            self.evidence_of_start(property_ix).or_else(|| self.evaluate_step(property_ix, from, to))
        })
    }

    /// The trigger of a step property is a claim about the initial state. If it is false, every run is a counterexample.
    /// So that state and every step that the property sees have this evidence.
    fn evidence_of_start(&self, property_ix: usize) -> Option<Evidence> {
        let condition_ix = self.conditions.triggers[property_ix]?;
        let found = &self.conditions.cached[condition_ix].found_at_start;
        found.get_or_init(|| self.evidence_in(&self.words.initial(), condition_ix)).clone()
    }

    /// Calls `judge` with what a step property reads before and after a step. Returns `None` if the step does not
    /// change that, or the property is of another kind.
    pub(super) fn with_step_views<T>(
        &self,
        before: &[Word],
        after: &[Word],
        property_ix: usize,
        judge: impl FnOnce(View<'_>, View<'_>) -> Option<T>,
    ) -> Option<T> {
        let condition = self.conditions.of_step_property(property_ix)?;
        match condition.info.reads {
            Reads::History => {
                let [before, after] = [before, after].map(|state| self.words.history_of(state));
                if before == after { None } else { judge(View::History(before), View::History(after)) }
            }
            Reads::Nodes | Reads::NodesAndHistory => {
                let [before, after] = [before, after].map(|state| self.readings(condition, state));
                if before == after { None } else { judge(View::Readings(&before), View::Readings(&after)) }
            }
            // Every step counts as a change of the world.
            Reads::World => {
                let [before, after] = [before, after].map(|state| self.words.world(state));
                judge(View::World(&before), View::World(&after))
            }
        }
    }

    /// The evidence of the built-in property: a handler that has failed, or else a panic of code that has no verdict of
    /// its own to violate.
    fn failure(&self, state: &[Word]) -> Option<Evidence> {
        let Some((node, how)) = self.failed_node(state) else { return self.panic_elsewhere(state) };
        let how = self.graphs().lists().failure(how);
        Some(Evidence::new(format!("a handler of {:?} {how}", stateright::actor::Id::from(node))))
    }

    /// The first node whose handler has failed, and the number of that failure.
    pub(super) fn failed_node(&self, state: &[Word]) -> Option<(usize, u32)> {
        (0..self.nodes.len()).find_map(|node| match self.words.state(node, state[node]).life {
            Life::Failed(how) => Some((node, how)),
            Life::Up(_) | Life::Down | Life::DownAfter(_) => None,
        })
    }

    /// Whether the active reductions preserve the verdict of a property. They preserve state, step and
    /// `always_possible` properties. They do not preserve those that need fairness, which applies to each message and
    /// node by name. A property that reads the whole state may read stale messages.
    pub(crate) fn preserves(&self, property_ix: usize) -> bool {
        let is_reduced = self.rules().group().is_some() || self.rules().drops_stale();
        let loses_fairness = is_reduced && self.conditions.cards[property_ix].kind.assumes_fairness();
        let loses_messages = self.rules().drops_stale() && self.reads_world(property_ix);
        !loses_fairness && !loses_messages
    }

    /// Whether a condition of the property, or its trigger, reads the whole state, messages in flight included.
    pub(crate) fn reads_world(&self, property_ix: usize) -> bool {
        self.conditions.property_reads(property_ix, |reads| reads == Reads::World)
    }

    /// The properties whose verdicts can depend on whether an ignored message is still in flight, if a condition counts
    /// as reading the messages from `least` on.
    ///
    /// An assumption affects all. The [second search](crate::cluster::missed) covers the conditions of deadlocks and liveness.
    pub(crate) fn seeing_ignored_messages(&self, least: MessageReading) -> PropertySet {
        let environment = self.rules().environment();
        if environment.consumes_no_ops() || environment.keeps_delivered() || !self.graphs().has_ignored_message() {
            return PropertySet::EMPTY;
        }

        let cards = self.conditions.cards();
        let is_assumed = self.conditions.assumed_of_states().any(|ix| self.reads_messages(ix, least));
        let is_of_runs = |ix: usize| matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph);
        self.reading_messages(least).filter(|ix| is_assumed || !is_of_runs(ix))
    }

    /// The properties that read the messages in flight, from `least` on. If an assumption does, those are all.
    pub(crate) fn reading_messages(&self, least: MessageReading) -> PropertySet {
        let reads = |condition_ix| self.reads_messages(condition_ix, least);
        let is_assumed = self.conditions.assumed_of_states().any(reads);
        PropertySet::of(self.conditions.cards().len(), |ix| {
            is_assumed || self.conditions.of_property(ix).into_iter().flatten().any(reads)
        })
    }

    fn reads_messages(&self, condition_ix: usize, least: MessageReading) -> bool {
        let condition = &self.conditions.cached[condition_ix];
        condition.info.reads == Reads::World && self.graphs().behaviour().reading_of_messages(condition.ix) >= least
    }

    /// The name of an assumption that is broken in `state`, if one is.
    pub(crate) fn broken_assumption(&self, state: &[Word]) -> Option<&'static str> {
        let readings = StateReadings::of(state);
        let broken = self.conditions.assumed_of_states().find(|condition_ix| self.finds(&readings, *condition_ix));

        // The assumptions after the broken one have no result to compare.
        let evaluated = self.conditions.assumed_of_states().filter(|ix| broken.is_none_or(|broken| *ix <= broken));
        self.compare_assumptions_with_images(state, evaluated, broken);
        broken.map(|condition_ix| self.conditions.assumption_name(condition_ix))
    }

    /// Whether the [assumption about resends](crate::model::Protocol::RETRY_BOUND) is made, and broken in `state`.
    pub(crate) fn lacks_resend(&self, state: &[Word]) -> bool {
        let Some(condition_ix) = self.conditions.resends_ix else { return false };

        // Where a message in flight does not count as a resend, the condition sees empty inboxes.
        let mut state = state.to_vec();
        if self.rules().ignores_pending_resends() {
            for (node, word) in state[..self.nodes.len()].iter_mut().enumerate() {
                *word = self.words.intern(node, self.words.state_number(node, *word), Box::default());
            }
        }

        let is_broken = self.finds_in(&state, condition_ix);
        self.compare_assumptions_with_images(&state, [condition_ix].into_iter(), is_broken.then_some(condition_ix));
        is_broken
    }

    /// Whether these edits lead to a state that violates an assumption. `visible` is whether they change a node's
    /// readings.
    ///
    /// `state` satisfies the assumptions, so a step that changes nothing which they read needs no evaluation.
    #[cold]
    pub(crate) fn is_ruled_out(&self, state: &[Word], edits: &[(u32, Word)], visible: bool) -> bool {
        let history = self.layout().history() as u32;
        let records = edits.iter().any(|(position, _)| *position == history);
        let mut all_reads = self.conditions.assumed_of_states().map(|ix| self.conditions.reads(ix));
        if !all_reads
            .any(|reads| reads == Reads::World || (visible && reads.has_nodes()) || (records && reads.has_history()))
        {
            return false;
        }

        let mut after = state.to_vec();
        edits.iter().for_each(|(position, word)| after[*position as usize] = *word);
        self.broken_assumption(&after).is_some() || self.is_outside_boundary(state)
    }

    /// Whether this is a state of an `ActorModel` that was kept only for its violation. No step leads on from it.
    fn is_outside_boundary(&self, state: &[Word]) -> bool {
        let behaviour = self.graphs().behaviour();
        if !behaviour.outline().has_stateright_conditions {
            return false;
        }
        let actors = behaviour.as_any().and_then(|any| any.downcast_ref::<ActorBehaviour>());
        actors.is_some_and(|actors| actors.has_state_outside() && actors.is_outside(&self.words.world(state)))
    }
}
