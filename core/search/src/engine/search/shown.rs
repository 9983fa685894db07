//! Shows a path of the [second search](Explain::second_search) in the system that traces belong to.
//!
//! That system has every step of the path. It also has steps that the searched one lacks: they send or deliver a copy
//! of a message whose arrival was not tracked, and change nothing else. Fairness requires them too, so the end of an
//! endless run gets each of them.
//!
//! For example, a client resends a request forever, and the server ignores it. The searched system keeps that request
//! in flight, so resending changes nothing, and its path *stops*. In the shown system the request arrives and is sent
//! again. These are *extra* steps, and the same run ends in a loop of them.
//!
//! The two systems number their words and steps differently, so states and steps are matched by their content.

use quorate_system::system::{
    Action, Explain, FairInstance, FairInstances, Fairness, Level, Successors, Word, fair_instances,
};

use super::super::exploration::{Ending, Path};
use super::portable::PortableStep;

/// The same run in `shown`, or `None` if `shown` lacks one of its steps.
pub(super) fn shown_path(searched: &dyn Explain, path: &Path, shown: &dyn Explain) -> Option<Path> {
    let start = shown.initial().into_iter().find(|state| is_alike((searched, &path.states[0]), (shown, state)))?;
    let run = Path { states: vec![start], steps: Vec::new(), ending: path.ending };
    let mut translation = Translation { searched, path, shown, run };

    // Fairness concerns only what repeats forever. That begins at `from`, and for a stop it is the last state alone.
    let (from, fairness) = match path.ending {
        Ending::Found | Ending::Trap => (path.steps.len(), None),
        Ending::Stop { fairness } => (path.steps.len(), Some(fairness)),
        Ending::Loop { from, fairness } => (from, Some(fairness)),
    };
    (0..from).try_for_each(|at| translation.follow(at))?;
    if let Some(fairness) = fairness {
        translation.run.ending = translation.repeat(from, fairness)?;
    }
    Some(translation.run)
}

/// A path of `searched`, and the part of it that `shown` has taken.
struct Translation<'a> {
    searched: &'a dyn Explain,
    path: &'a Path,
    shown: &'a dyn Explain,
    run: Path,
}

impl Translation<'_> {
    /// Repeats the path from the state `from` on, until a round begins as an earlier one did.
    ///
    /// One round may not close the loop, because `shown` also records which messages have arrived. A round without a
    /// step is a stop.
    fn repeat(&mut self, from: usize, fairness: Fairness) -> Option<Ending> {
        // Where in the run each round has begun.
        let mut rounds: Vec<usize> = Vec::new();
        loop {
            let now = self.run.steps.len();
            match rounds.iter().find(|at| self.run.states[**at] == self.run.states[now]) {
                Some(&at) if at == now => return Some(Ending::Stop { fairness }),
                Some(&at) => return Some(Ending::Loop { from: at, fairness }),
                None => rounds.push(now),
            }

            // Once in each round is enough for an instance to be taken infinitely often. It also makes the round end.
            let mut taken = Vec::new();
            for at in from..self.path.states.len() {
                while self.take_extra(at, fairness, &mut taken) {}
                if at < self.path.steps.len() {
                    self.follow(at)?;
                }
            }
        }
    }

    /// Takes the step that the path takes in its state `at`. Returns `None` if `shown` has no such step.
    fn follow(&mut self, at: usize) -> Option<()> {
        let wanted = PortableStep::of(self.searched, &self.path.states[at], self.path.steps[at]);
        let (here, successors) = self.here();
        let actions = self.shown.actions(&here, successors.len());
        let mirrors = |index: &usize| {
            is_same(&actions[*index], wanted.action()) && self.is_like_result(at, &after(&here, &successors, *index))
        };

        let index = match wanted.index_in(self.shown, &here, &successors).filter(mirrors) {
            Some(index) => index,
            // Where duplicates have a budget, a delivery and a duplicate both fit. The equal action comes first.
            None => (0..successors.len()).filter(mirrors).min_by_key(|index| actions[*index] != *wanted.action())?,
        };
        self.push(&here, &successors, index);
        Some(())
    }

    /// Whether a state of `shown` is like the result of the path's step `at`.
    fn is_like_result(&self, at: usize, next: &[Word]) -> bool {
        is_alike((self.searched, &self.path.states[at + 1]), (self.shown, next))
    }

    /// Takes a step that fairness requires and that the state `at` of the path lacks, unless its instance (its message,
    /// timer or choice) is among those `taken`. Returns whether there was one.
    ///
    /// The path is already fair to the steps that the searched system has.
    fn take_extra(&mut self, at: usize, fairness: Fairness, taken: &mut Vec<FairInstance>) -> bool {
        let state = &self.path.states[at];
        let known = actions(self.searched, state);
        let (here, successors) = self.here();
        let offered = self.shown.actions(&here, successors.len());
        let mut instances = FairInstances::default();
        fair_instances(self.shown, &here, &mut instances);
        let renewals = self.needed_renewals(state, &here);

        for (index, (successor, instance)) in successors.iter().zip(&instances.taken_by).enumerate() {
            let is_required = !successor.optional && fairness.of_kind(successor.kind) > Level::Nothing;
            if !(is_required || renewals.contains(&index)) || taken.contains(instance) {
                continue;
            }

            if !known.iter().any(|known| is_same(known, &offered[index])) {
                taken.push(*instance);
                self.push(&here, &successors, index);
                return true;
            }
        }
        false
    }

    /// The steps from `here` that set a timer again which is postponed only in the searched `state`.
    ///
    /// There the timer need not fire, because an event that is no step can set it again forever. In `shown` that event
    /// is a step, and the run is fair to the timer only if it takes it.
    fn needed_renewals(&self, state: &[Word], here: &[Word]) -> Vec<usize> {
        let postponed = self.searched.internals().timers.timer_claims(state).postponed;
        let claims = self.shown.internals().timers.timer_claims(here);
        let needed =
            claims.renewed.iter().filter(|(_, timer)| postponed.contains(timer) && !claims.postponed.contains(timer));
        needed.map(|(index, _)| *index).collect()
    }

    /// The last state of the run so far, and its steps.
    fn here(&self) -> (Box<[Word]>, Successors) {
        let here = self.run.states[self.run.steps.len()].clone();
        let mut successors = Successors::default();
        self.shown.successors(&here, &mut successors);
        (here, successors)
    }

    fn push(&mut self, here: &[Word], successors: &Successors, index: usize) {
        self.run.states.push(after(here, successors, index));
        self.run.steps.push(index);
    }
}

/// The action of each step from `state`.
fn actions(system: &dyn Explain, state: &[Word]) -> Vec<Action> {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    system.actions(state, successors.len())
}

/// The state that the step `index` leads to.
fn after(state: &[Word], successors: &Successors, index: usize) -> Box<[Word]> {
    successors.iter().nth(index).expect("the index is in range").after(state)
}

/// Whether states of two systems have the same nodes and history.
fn is_alike(one: (&dyn Explain, &[Word]), other: (&dyn Explain, &[Word])) -> bool {
    let [one, other] = [one, other].map(|(system, state)| system.snapshot(state));
    (one.nodes, one.history) == (other.nodes, other.history)
}

/// Whether the actions are equal, apart from whether a message arrives for the first time.
fn is_same(one: &Action, other: &Action) -> bool {
    one.first_arrival() == other.first_arrival()
}
