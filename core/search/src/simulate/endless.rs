//! Deadlocks and liveness on one walk.
//!
//! A walk violates a liveness property if it misses the goal and either reaches a state in which fairness lets a run
//! stop, or returns to an earlier state by a fair loop.

use hashbrown::HashMap;
use quorate_system::system::{
    Explain, Fairness, FairnessOverride, IDLE_STATES_MAX, Level, Obligation, Obligations, PropertyKind, PropertySet,
    ShowsIn, Successors, TimerFairness, Word, deadlocked, may_stop,
};
use rustc_hash::FxBuildHasher;

use crate::engine::Ending;

/// For each step of a walk, the tests of loops may read this many steps.
const LOOP_STEPS_PER_STEP: usize = 16;

/// The states of a walk, and since when it misses each goal.
pub struct Endless<'a> {
    system: &'a dyn Explain,
    /// The timers of `system`, so that no state needs a call of its accessor.
    timers: &'a dyn TimerFairness,
    fairness: FairnessOverride,
    states: Vec<Box<[Word]>>,
    /// The indices at which each state was visited.
    visits: HashMap<Box<[Word]>, Vec<usize>, FxBuildHasher>,
    /// By property: the first state since which a request waits. For `eventually-always`, the last that misses the goal.
    missed_at: Vec<Option<usize>>,
    /// By the index of a state and a fairness, once a loop has needed them.
    obligations: HashMap<(usize, Fairness), Obligations, FxBuildHasher>,
    steps_read: usize,
}

impl<'a> Endless<'a> {
    pub fn new(system: &'a dyn Explain, fairness: FairnessOverride) -> Self {
        let missed_at = vec![None; system.properties().len()];
        Self {
            system,
            timers: system.internals().timers,
            fairness,
            states: Vec::new(),
            visits: HashMap::default(),
            missed_at,
            obligations: HashMap::default(),
            steps_read: 0,
        }
    }

    /// Adds the state after `steps`, which has these successors. Returns the `open` properties that it could evaluate,
    /// and the violations.
    pub fn visit(
        &mut self,
        state: &[Word],
        successors: &Successors,
        steps: &[u32],
        open: PropertySet,
    ) -> (PropertySet, Vec<(usize, Ending)>) {
        let system = self.system;
        let cards = self.system.properties();
        let at = self.states.len();
        self.states.push(state.into());
        let visits = self.visits.entry(state.into()).or_default();
        let earlier = visits.clone();
        visits.push(at);
        let live = open.filter(|ix| cards[ix].kind.shows_in() == ShowsIn::Graph);
        let missing = system.findings(state, live);
        let mut found = Vec::new();
        for ix in live.iter() {
            self.follow(ix, missing.contains(ix));
            let fairness = self.fairness.over(cards[ix].fairness);
            let ending = match cards[ix].kind {
                _ if missing.contains(ix) && system.internals().conditions.panics(state, ix) => Some(Ending::Found),
                PropertyKind::AlwaysPossible => {
                    let is_stuck = successors.ways_on().next().is_none() && !successors.may_escape();
                    (missing.contains(ix) && is_stuck && !system.internals().conditions.is_exempt(state, ix))
                        .then_some(Ending::Trap)
                }
                _ if self.missed_at[ix].is_none() => None,
                _ if missing.contains(ix) && may_stop(system, self.timers, state, successors, fairness) => {
                    Some(Ending::Stop { fairness })
                }
                _ => self.fair_loop(ix, &earlier, steps, fairness).map(|from| Ending::Loop { from, fairness }),
            };
            found.extend(ending.map(|ending| (ix, ending)));
        }
        if earlier.len() == 1 && system.internals().idling.may_idle(state) {
            let idle = deadlocked(system, state, open.without(live), IDLE_STATES_MAX, &mut Successors::default());
            found.extend(idle.iter().map(|ix| (ix, Ending::Found)));
        }
        let violated = PropertySet::of(cards.len(), |ix| found.iter().any(|(other, _)| *other == ix));
        (if earlier.is_empty() && successors.goes_on() { violated } else { live.union(violated) }, found)
    }

    /// Updates [`missed_at`](Self::missed_at) for the last state.
    fn follow(&mut self, property_ix: usize, is_missing: bool) {
        let at = self.states.len() - 1;
        let before = self.missed_at[property_ix];
        let is_asked = || {
            !self.system.internals().conditions.asks(&self.states[at], PropertySet::EMPTY.with(property_ix)).is_empty()
        };
        self.missed_at[property_ix] = match self.system.properties()[property_ix].kind {
            PropertyKind::EventuallyAlways => is_missing.then_some(at).or(before),
            _ if !is_missing => None,
            PropertyKind::LeadsTo => before.or_else(|| is_asked().then_some(at)),
            _ => before.or((at == 0).then_some(0)),
        };
    }

    /// The start of a fair loop that misses the goal and ends in the last state, whose `earlier` visits are given. It
    /// tries the shortest loop, and the longest, which has taken the most steps.
    fn fair_loop(&mut self, property_ix: usize, earlier: &[usize], steps: &[u32], fairness: Fairness) -> Option<usize> {
        let missed_at = self.missed_at[property_ix]?;
        let starts = match self.system.properties()[property_ix].kind {
            PropertyKind::EventuallyAlways => &earlier[..earlier.partition_point(|from| *from <= missed_at)],
            _ => &earlier[earlier.partition_point(|from| *from < missed_at)..],
        };
        let longest = starts.first().filter(|_| starts.len() > 1);
        starts.last().into_iter().chain(longest).copied().find(|from| {
            let is_affordable = self.steps_read + steps.len() - from <= LOOP_STEPS_PER_STEP * steps.len();
            is_affordable && self.is_fair(*from, steps, fairness)
        })
    }

    fn is_fair(&mut self, from: usize, steps: &[u32], fairness: Fairness) -> bool {
        let system = self.system;
        let states = &self.states[from..steps.len()];
        self.steps_read += states.len();
        // Time may stand still on such a loop, which only a complete search can decide.
        if system.internals().urgency.can_stall()
            && states.iter().all(|state| system.internals().urgency.is_urgent(state))
        {
            return false;
        }
        let is_idle = states.iter().all(|state| system.internals().idling.is_idle(&states[0], state));
        let fairness = if is_idle { fairness.while_idle() } else { fairness };
        let mut counts = HashMap::<Obligation, (usize, bool), FxBuildHasher>::default();
        for (at, step) in steps.iter().enumerate().skip(from) {
            let obligations = self.obligations.entry((at, fairness)).or_insert_with(|| {
                let mut successors = Successors::default();
                system.successors(&self.states[at], &mut successors);
                let mut obligations = Obligations::default();
                obligations.load(system, self.timers, &self.states[at], &successors, fairness);
                obligations
            });
            obligations.owed().iter().for_each(|owed| counts.entry(*owed).or_default().0 += 1);
            obligations.met_by(*step as usize).for_each(|met| counts.entry(met).or_default().1 = true);
        }
        counts.iter().all(|(obligation, (enabled_count, is_taken))| match obligation.level {
            Level::Nothing | Level::Progress => true,
            Level::Weak => *is_taken || *enabled_count < states.len(),
            Level::Strong => *is_taken,
        })
    }
}
