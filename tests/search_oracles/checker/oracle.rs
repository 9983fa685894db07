//! Both searches against a plain one, which calls the model's own `next_state` and compares by `==`.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;
use quorate::checker::*;
use quorate_test_support::effort::{first_seed, multiple};
use stateright::actor::ActorModelAction::{Crash, Drop, SelectRandom, Timeout};
use stateright::{Checker, Expectation, Model, StateRecorder};

use super::failure;
use super::random::{self, Dice, RandomAction as Action, RandomModel, RandomState};

/// A larger model is compared up to the depth at which it has this many states.
const STATES_MAX: usize = 120;

type Set = BTreeSet<usize>;

struct Graph {
    /// Each with its first shortest path.
    states: IndexMap<RandomState, Vec<Action>>,
    /// By expanded state: the actions that change it, and where they lead if that is within the boundary.
    steps: Vec<Vec<(Action, Option<usize>)>>,
    /// By expanded state: each action that sets a running timer again, and the timeout of that timer.
    renewals: Vec<Vec<(Action, Action)>>,
    state_count: usize,
    max_depth: usize,
}

impl Graph {
    fn of(model: &RandomModel) -> Self {
        let states = model.init_states().into_iter().map(|state| (state, Vec::new())).collect();
        let mut graph = Self { states, steps: Vec::new(), renewals: Vec::new(), state_count: 1, max_depth: 1 };
        while !graph.is_complete() && graph.states.len() < STATES_MAX && graph.max_depth < 30 {
            (graph.steps.len()..graph.states.len()).for_each(|from| graph.expand(model, from));
            graph.max_depth += usize::from(!graph.is_complete());
        }
        graph
    }

    fn is_complete(&self) -> bool {
        self.steps.len() == self.states.len()
    }

    fn expand(&mut self, model: &RandomModel, from: usize) {
        let mut steps = Vec::new();
        let mut renewals = Vec::new();
        for (action, next) in model.next_steps(&self.states.keys()[from]) {
            let set = random::timers_set_by(model, &self.states.keys()[from], &action).into_iter();
            renewals.extend(set.filter(|timeout| *timeout != action).map(|timeout| (action.clone(), timeout)));
            let to = Model::within_boundary(model, &next).then(|| {
                self.state_count += 1;
                self.states.get_index_of(&next).unwrap_or_else(|| {
                    let path = self.states[from].iter().chain([&action]).cloned().collect();
                    self.states.insert_full(next, path).0
                })
            });
            steps.extend((to != Some(from)).then_some((action, to)));
        }
        self.steps.push(steps);
        self.renewals.push(renewals);
    }

    /// Whether a timer starts over in a step within `members`, or in one that changes nothing.
    fn is_renewed(&self, timeout: &Action, members: &Set) -> bool {
        let leaves = |state: usize, action| {
            self.steps[state].iter().any(|(other, to)| other == action && !to.is_some_and(|to| members.contains(&to)))
        };
        let renews = |&state: &usize| self.renewals[state].iter().any(|(by, it)| it == timeout && !leaves(state, by));
        matches!(timeout, Timeout(..)) && members.iter().any(renews)
    }

    fn may_stop(&self, state: usize, level: FairnessLevel) -> bool {
        self.owed(state).all(|action| level != FairnessLevel::Strong && self.is_renewed(action, &[state].into()))
    }

    /// The actions that fairness can require in a state.
    fn owed(&self, state: usize) -> impl Iterator<Item = &Action> {
        self.steps[state].iter().map(|(action, _)| action).filter(|action| !matches!(action, Crash(_) | Drop(_)))
    }

    /// The number of steps to each state that can be reached without leaving `inside`.
    fn distances(&self, start: usize, inside: &Set) -> IndexMap<usize, usize> {
        let mut distances: IndexMap<_, _> = inside.get(&start).map(|_| (start, 0)).into_iter().collect();
        for ix in 0.. {
            let Some((&from, &distance)) = distances.get_index(ix) else { break };
            for to in self.steps[from].iter().filter_map(|(_, to)| *to).filter(|to| inside.contains(to)) {
                distances.entry(to).or_insert(distance + 1);
            }
        }
        distances
    }

    fn has_fair_loop(&self, inside: &Set, level: FairnessLevel) -> bool {
        let reach: BTreeMap<_, _> = inside.iter().map(|state| (*state, self.distances(*state, inside))).collect();
        let component = |state| reach[state].keys().copied().filter(|to| reach[to].contains_key(state)).collect();
        let components: BTreeSet<Set> = inside.iter().map(component).collect();
        components.iter().filter(|members| members.len() > 1).any(|members| {
            let steps = members.iter().flat_map(|state| &self.steps[*state]);
            let inner = steps.filter(|(_, to)| to.is_some_and(|to| members.contains(&to)));
            let taken: BTreeSet<_> = inner.map(|(action, _)| action).collect();
            let starved = |state: &usize| self.owed(*state).filter(|action| !taken.contains(action));
            let stays =
                |action| members.iter().all(|state| self.owed(*state).any(|other| is_same_claim(other, action)));
            match level {
                FairnessLevel::Nothing | FairnessLevel::Progress => true,
                FairnessLevel::Weak => {
                    let is_met = |it: &Action| taken.iter().any(|other| is_same_claim(it, other));
                    let mut owed = self.owed(*members.first().unwrap());
                    !owed.any(|it| !is_met(it) && stays(it) && !self.is_renewed(it, members))
                }
                FairnessLevel::Strong => {
                    let rest: Set = members.iter().copied().filter(|state| starved(state).next().is_none()).collect();
                    rest == *members || self.has_fair_loop(&rest, level)
                }
            }
        })
    }
}

/// Under weak fairness, any option makes its choice.
fn is_same_claim(one: &Action, other: &Action) -> bool {
    match (one, other) {
        (SelectRandom { actor, key, .. }, SelectRandom { actor: its_actor, key: its_key, .. }) => {
            (actor, key) == (its_actor, its_key)
        }
        _ => one == other,
    }
}

/// Returns the kind of the verdict.
fn compare_eventually(graph: &Graph, checker: &QuorateChecker<RandomModel>, level: FairnessLevel) -> &'static str {
    let misses = |state: &RandomState| *state.actor_states[0] == 0;
    let missing = (0..graph.steps.len()).filter(|ix| misses(&graph.states.keys()[*ix])).collect();
    let distances = graph.distances(0, &missing);
    let stop = distances.iter().find(|(state, _)| graph.may_stop(**state, level)).map(|(_, steps)| *steps);
    let loops = graph.has_fair_loop(&distances.keys().copied().collect(), level);
    let path = checker.discovery("moves");
    assert_eq!(path.is_some(), loops || stop.is_some());
    let Some(mut states) = path.map(stateright::Path::into_states) else {
        if graph.is_complete() && distances.keys().flat_map(|state| &graph.steps[*state]).all(|(_, to)| to.is_some()) {
            checker.assert_no_discovery("moves");
        } else {
            assert!(failure(|| checker.assert_no_discovery("moves")).contains("incomplete"));
        }
        return "holds";
    };
    assert!(states.iter().all(misses));
    let last = states.pop().unwrap();
    assert!(stop == Some(states.len()) || states.contains(&last) && stop.is_none_or(|stop| states.len() < stop));
    // Printing replays the run, and tests its fairness with the model's own steps.
    let message = failure(|| checker.assert_no_discovery("moves"));
    assert!(message.contains("the condition is false") && message.contains("note: stateright"), "{message}");
    if stop.is_some() { "stops" } else { "loops" }
}

fn compare_safety(graph: &Graph, checker: &QuorateChecker<RandomModel>) {
    assert_eq!(
        [checker.unique_state_count(), checker.state_count(), checker.max_depth()],
        [graph.states.len(), graph.state_count, graph.max_depth]
    );
    for property in &checker.model().properties[..3] {
        let wanted = property.expectation == Expectation::Sometimes;
        let first = graph.states.iter().find(|(state, _)| (property.condition)(checker.model(), state) == wanted);
        let found = checker.discovery(property.name).map(stateright::Path::into_actions);
        assert_eq!(found.as_ref(), first.map(|(_, path)| path), "{}", property.name);
    }
}

fn compare(model_count: usize) {
    let mut kinds = BTreeMap::<_, usize>::new();
    let models =
        (first_seed()..).map(random::model).filter(|model| Model::within_boundary(model, &model.init_states()[0]));
    for model in models.take(model_count) {
        println!("seed {}", model.cfg);
        let graph = Graph::of(&model);
        let mut dice = Dice::of(!model.cfg);
        let level = [FairnessLevel::Progress, FairnessLevel::Weak, FairnessLevel::Strong][usize::from(dice.below(3))];
        let threads = if dice.below(8) == 0 { 3 } else { 1 };
        let depth = if graph.is_complete() { 0 } else { graph.max_depth };
        let builder = || model.clone().quorate().fairness(level).threads(threads).target_max_depth(depth);

        let actors = builder().spawn_bfs().join();
        compare_safety(&graph, &actors);
        *kinds.entry(compare_eventually(&graph, &actors, level)).or_default() += 1;
        *kinds.entry(if graph.is_complete() { "complete" } else { "cut" }).or_default() += 1;

        let plain = SpawnModel::spawn_bfs(builder()).join();
        compare_safety(&graph, &plain);
        // Generic code hides the renewals of timers, so it may find a longer run, or leave the verdict open.
        if graph.steps.iter().flatten().any(|(action, _)| matches!(action, Timeout(..))) {
            let is_violated = actors.discovery("moves").is_some();
            assert!(is_violated || plain.discovery("moves").is_none());
            if is_violated {
                failure(|| plain.assert_no_discovery("moves"));
            }
        } else {
            compare_eventually(&graph, &plain, level);
        }
        if dice.below(16) == 0 {
            let (recorder, visited) = StateRecorder::new_with_accessor();
            builder().visitor(recorder).spawn_bfs().join();
            assert!(visited().iter().eq(graph.states.keys().take(graph.steps.len())));
        }
    }
    assert!(kinds.len() == 5 && kinds.values().all(|count| *count > model_count / 25), "{kinds:?}");
}

#[test]
fn random_actor_models_equal_a_plain_search() {
    compare(200 * multiple() as usize);
}
