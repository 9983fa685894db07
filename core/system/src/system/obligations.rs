//! What does [fairness](super::Fairness) demand in one state, and which steps meet the demands?
//!
//! The search of the graph, random walks and replay all use these rules, so they agree on which runs are fair.
//!
//! An *instance* is the unit of fairness: one message, timer, choice or node that is down. An *obligation* is an
//! instance with the level weak or strong. A state *owes* the obligations that are enabled in it. A cycle is unfair if
//! none of its steps *meets* a weak obligation that all its states owe, or a strong one that some state owes.
//!
//! # Example
//!
//! Fairness is weak. A follower's election timer is set, and a heartbeat is in flight whose handler changes the
//! follower and sets that timer again.
//!
//! | transition | is owed | meets the obligation of |
//! |---|---|---|
//! | the heartbeat arrives | yes | the heartbeat, and the timer |
//! | the timer fires | yes | the timer |
//! | the heartbeat is lost | no, it is a fault | nothing |
//!
//! So a run may not stop here. But a run in which heartbeats arrive forever is fair, although the timer never fires.
//!
//! # Rules for timers
//!
//! - A timer that a step sets again is *renewed*. It starts over, so the step meets its weak obligation.
//! - A timer is *postponed* if an event can renew it without leaving the state. That event is no transition, and can
//!   repeat forever. So weak fairness does not demand that the timer fires.
//! - A *deadline* is a timer that waits for an answer. It is owed while it is set, whether it has a transition or not.
//!   It is *barred* if it cannot fire, because the budget of timeouts is spent.

use super::{
    ActionClasses, FairInstance, FairInstances, Fairness, Level, StepKind, Successors, TimerClaims, TimerFairness,
    TransitionSystem, Word, fair_instances,
};

/// An instance that a fair run must not neglect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Obligation {
    pub instance: FairInstance,
    /// Weak or strong. The lower levels demand nothing of a run that keeps making progress.
    pub level: Level,
}

/// The obligations of the state that was [loaded](Self::load) last. A reusable buffer.
#[derive(Clone, Debug, Default)]
pub struct Obligations {
    instances: FairInstances,
    timers: TimerClaims,
    /// Indexed by transition: the level of its instance.
    levels: Vec<Level>,
    /// Ascending, and distinct.
    owed: Vec<Obligation>,
}

impl Obligations {
    /// Computes the obligations of `state`, whose transitions are `successors`. `timers` belongs to `system`.
    pub fn load(
        &mut self,
        system: &dyn TransitionSystem,
        timers: &dyn TimerFairness,
        state: &[Word],
        successors: &Successors,
        fairness: Fairness,
    ) {
        fair_instances(system, state, &mut self.instances);
        self.timers = timers.timer_claims(state);

        let classes = system.internals().classes;
        self.levels.clear();
        self.levels.extend(self.instances.taken_by.iter().map(|instance| level_of(*instance, fairness, classes)));

        // A fault or an optional step does not enable its instance. A step beyond a bound of the model does, although
        // it has no transition.
        let steps = self.instances.taken_by.iter().zip(successors.iter());
        let onward = steps.filter(|(_, successor)| successor.is_onward()).map(|(instance, _)| instance);
        let enabled = onward
            .chain(&self.instances.ruled_out)
            .map(|&instance| Obligation { instance, level: level_of(instance, fairness, classes) });

        // A deadline is at most weak. Strong fairness would make one of an endless series of calls time out.
        let deadline_level = fairness.timers.min(Level::Weak);
        let deadlines = self.timers.deadlines.iter().map(|&instance| Obligation { instance, level: deadline_level });

        self.owed.clear();
        self.owed.extend(enabled.chain(deadlines).filter(|candidate| is_owed(*candidate, &self.timers)));
        self.owed.sort_unstable();
        self.owed.dedup();
    }

    /// The obligations that the state owes, ascending and distinct.
    pub fn owed(&self) -> &[Obligation] {
        &self.owed
    }

    /// The instance of each transition, indexed like the state's successors.
    pub fn taken_by(&self) -> &[FairInstance] {
        &self.instances.taken_by
    }

    /// Whether `instance` is a timer that weak fairness does not demand, because it can be set again forever.
    pub fn is_postponed(&self, instance: FairInstance) -> bool {
        self.timers.postponed.contains(&instance)
    }

    /// Whether `instance` is a deadline that fairness demands and the spent budget forbids: it has neither a transition
    /// nor a step beyond a bound.
    pub fn is_barred(&self, instance: FairInstance) -> bool {
        self.timers.deadlines.contains(&instance)
            && !self.instances.taken_by.contains(&instance)
            && !self.instances.ruled_out.contains(&instance)
    }

    /// The obligations that the transition with this index meets.
    ///
    /// It meets the obligation of its own instance even if this state does not owe it: an optional step satisfies what
    /// another state of the cycle demands. It also meets the weak obligations, if owed, of the timers that it renews.
    pub fn met_by(&self, index: usize) -> impl Iterator<Item = Obligation> {
        let instance = self.instances.taken_by[index];
        let level = self.levels[index];
        let own = (level >= Level::Weak).then_some(Obligation { instance, level });

        let renewed = self.timers.renewed.iter().filter(move |(by, _)| *by == index).map(|(_, timer)| *timer);
        // A deadline is owed weakly even where timers are strongly fair, and firing it meets that obligation too.
        let own_as_deadline = (level == Level::Strong).then_some(instance);
        let weak = renewed.chain(own_as_deadline).map(|instance| Obligation { instance, level: Level::Weak });

        weak.filter(|obligation| self.owed.binary_search(obligation).is_ok()).chain(own)
    }
}

/// The level of an instance: that of its kind, unless a design gives its class less.
#[inline]
fn level_of(instance: FairInstance, fairness: Fairness, classes: Option<&dyn ActionClasses>) -> Level {
    let of_kind = fairness.of_kind(instance.kind);
    classes.map_or(of_kind, |classes| of_kind.min(classes.level_max(instance)))
}

/// Whether an enabled instance is owed at its level. Strong fairness demands even a postponed timer.
fn is_owed(Obligation { instance, level }: Obligation, timers: &TimerClaims) -> bool {
    match level {
        Level::Nothing | Level::Progress => false,
        Level::Weak => !timers.postponed.contains(&instance),
        Level::Strong => true,
    }
}

/// Whether fairness lets a run stay forever in `state`, whose transitions are `successors`.
///
/// Every level from `progress` on forbids a stop while its step is enabled. The exception is a postponed timer: the
/// event that renews it may be all that happens from now on.
pub fn may_stop(
    system: &dyn TransitionSystem,
    timers: &dyn TimerFairness,
    state: &[Word],
    successors: &Successors,
    fairness: Fairness,
) -> bool {
    if let classes @ Some(_) = system.internals().classes {
        let mut instances = FairInstances::default();
        fair_instances(system, state, &mut instances);
        let mut enabled = instances.taken_by.iter().chain(&instances.ruled_out);
        return enabled.all(|instance| level_of(*instance, fairness, classes) == Level::Nothing);
    }

    // Except for timers, the kind of a step decides. That is cheaper than computing instances.
    let mut other_kinds = StepKind::BASIC.into_iter().filter(|kind| *kind != StepKind::Timeout);
    if other_kinds.any(|kind| forbids_stop(kind, successors, fairness)) {
        return false;
    }
    if fairness.timers == Level::Nothing {
        return true;
    }

    let claims = timers.timer_claims(state);
    if claims.postponed.is_empty() {
        return claims.deadlines.is_empty() && !forbids_stop(StepKind::Timeout, successors, fairness);
    }

    // Only the instances show whether each timer that can fire is a postponed one.
    obligations_at_stop(system, timers, state, successors, fairness).owed.is_empty()
}

/// For a state in which a run [may not stop](may_stop): whether the only reason is a barred deadline.
///
/// The run can then neither stop nor do what fairness demands. The cause is the budget of timeouts, and not the
/// protocol.
pub fn is_starved(
    system: &dyn TransitionSystem,
    timers: &dyn TimerFairness,
    state: &[Word],
    successors: &Successors,
    fairness: Fairness,
) -> bool {
    let can_continue = successors.escapes()
        || successors.iter().any(|step| step.is_onward() && fairness.of_kind(step.kind) > Level::Nothing);
    if can_continue {
        return false;
    }

    let obligations = obligations_at_stop(system, timers, state, successors, fairness);
    obligations.owed.iter().all(|owed| obligations.is_barred(owed.instance))
}

/// Whether steps of this kind have any fairness, and one is enabled that is not optional. It may lead beyond a bound.
fn forbids_stop(kind: StepKind, successors: &Successors, fairness: Fairness) -> bool {
    fairness.of_kind(kind) > Level::Nothing
        && (successors.leads_beyond(kind) || successors.iter().any(|step| step.kind == kind && !step.optional))
}

/// The obligations that a run neglects if it stays in `state`. It makes no progress there, so the level `progress`
/// counts as weak.
fn obligations_at_stop(
    system: &dyn TransitionSystem,
    timers: &dyn TimerFairness,
    state: &[Word],
    successors: &Successors,
    fairness: Fairness,
) -> Obligations {
    let mut obligations = Obligations::default();
    obligations.load(system, timers, state, successors, fairness.while_idle());
    obligations
}
