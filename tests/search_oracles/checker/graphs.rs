//! Random designs without nodes, and a plain judge of their properties.
//!
//! A state is a shared flag and a place for each member. A seed decides what the actions and the conditions are. They treat
//! all members alike, unless the design is lopsided.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use quorate::checker::{Design, Fair};
use stateright::{Model, Property};

use super::random::Dice;

pub const MEMBERS: usize = 3;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct State {
    flag: u8,
    places: Vec<u8>,
}

/// A member, and one of its two moves.
type Action = (usize, u8);

#[derive(Clone, Copy)]
pub struct Drawn {
    pub seed: u64,
    /// Whether the last member moves differently from the others.
    pub is_lopsided: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    Nothing,
    Progress,
    Weak,
    Strong,
}

impl State {
    pub fn sorted(&self) -> Self {
        let mut places = self.places.clone();
        places.sort_unstable();
        Self { flag: self.flag, places }
    }
}

impl Drawn {
    /// A condition that is false in about one of `odds` cases.
    fn mostly(&self, name: &str, input: impl std::hash::Hash, odds: u8) -> bool {
        Dice::of((self.seed, name, input)).below(odds) > 0
    }

    fn is_safe(&self, state: &State) -> bool {
        self.mostly("safe", state.sorted(), 12)
    }

    fn is_rare(&self, state: &State) -> bool {
        !self.mostly("rare", state.sorted(), 12)
    }

    fn is_done(&self, state: &State) -> bool {
        self.mostly("done", state.sorted(), 2)
    }

    fn is_smooth(&self, before: &State, after: &State) -> bool {
        self.mostly("smooth", (before.sorted(), after.sorted()), 30)
    }

    fn asks(&self, state: &State, member: usize) -> bool {
        !self.mostly("asks", state.places[member], 2)
    }

    fn has(&self, state: &State, member: usize) -> bool {
        self.mostly("has", (state.flag, state.places[member]), 3)
    }

    /// The level of an action, and its class. A class may have one action, those of one member, or one move of all.
    fn fairness(&self, (member, turn): Action) -> (Level, (Option<usize>, Option<u8>)) {
        let levels = [Level::Nothing, Level::Progress, Level::Weak, Level::Weak, Level::Strong, Level::Strong];
        let class = match self.seed % 4 {
            0 => (Some(member), None),
            1 => (None, Some(turn)),
            _ => (Some(member), Some(turn)),
        };
        (levels[usize::from(Dice::of((self.seed, "level", class.1)).below(6))], class)
    }

    pub fn design(self) -> Design<Self> {
        Design::new(self)
            .no_deadlock("done", Self::is_done)
            .always_step("smooth", Self::is_smooth)
            .for_each(0..MEMBERS, |design, member| {
                let has = move |model: &Self, state: &State| model.has(state, member);
                design
                    .eventually("gets", has)
                    .leads_to("answered", move |model, state| model.asks(state, member), has)
                    .eventually_always("keeps", has)
                    .always_possible("can get", has)
            })
            .symmetry(|_, state| state.sorted())
            .fair(move |action| match self.fairness(*action) {
                (Level::Nothing, _) => Fair::NONE,
                (Level::Progress, _) => Fair::PROGRESS,
                (Level::Weak, class) => Fair::weak(class),
                (Level::Strong, class) => Fair::strong(class),
            })
    }
}

impl Model for Drawn {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let mut dice = Dice::of((self.seed, "start"));
        let count = 1 + dice.below(3);
        (0..count).map(|_| State { flag: 0, places: (0..MEMBERS).map(|_| dice.below(2)).collect() }).collect()
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend((0..MEMBERS).flat_map(|member| [(member, 0), (member, 1)]));
    }

    fn next_state(&self, state: &State, (member, turn): Action) -> Option<State> {
        let is_odd_one = self.is_lopsided && member == MEMBERS - 1;
        let mut dice = Dice::of((self.seed, is_odd_one, state.flag, state.places[member], turn));

        let mut next = state.clone();
        next.places[member] = dice.below(3);
        if dice.below(3) == 0 {
            next.flag = dice.below(2);
        }
        (dice.below(3) > 0).then_some(next)
    }

    fn within_boundary(&self, state: &State) -> bool {
        !self.seed.is_multiple_of(5) || state.places.iter().sum::<u8>() < 5
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("safe", Self::is_safe),
            Property::sometimes("rare", Self::is_rare),
            // It keeps stateright searching after it has found the other two.
            Property::always("true", |_, _| true),
        ]
    }
}

type Class = (Level, (Option<usize>, Option<u8>));

/// All states of a design. A step without a result leaves the boundary.
pub struct Graph {
    model: Drawn,
    /// The distance of each state from the start.
    pub depths: BTreeMap<State, usize>,
    steps: BTreeMap<State, Vec<(Class, Option<State>)>>,
    /// The steps that leave the boundary.
    exits: Vec<[State; 2]>,
}

impl Graph {
    pub fn of(model: Drawn) -> Self {
        let mut graph = Self { model, depths: BTreeMap::new(), steps: BTreeMap::new(), exits: Vec::new() };
        let mut queue = VecDeque::from_iter(model.init_states().into_iter().map(|state| (state, 0)));

        while let Some((state, depth)) = queue.pop_front() {
            if graph.depths.contains_key(&state) {
                continue;
            }
            let changes = model.next_steps(&state).into_iter().filter(|(_, next)| *next != state);
            let step = |(action, next)| (model.fairness(action), Some(next).filter(|next| model.within_boundary(next)));
            let steps = Vec::from_iter(changes.map(step));

            let outside = model.next_states(&state).into_iter().filter(|next| !model.within_boundary(next));
            graph.exits.extend(outside.map(|next| [state.clone(), next]));

            queue.extend(steps.iter().filter_map(|(_, next)| Some((next.clone()?, depth + 1))));
            graph.depths.insert(state.clone(), depth);
            graph.steps.insert(state, steps);
        }
        graph
    }

    pub fn reaches_boundary(&self) -> bool {
        self.steps.values().flatten().any(|(_, next)| next.is_none())
    }

    /// Whether a state just outside the boundary violates the invariant.
    pub fn is_unsafe_outside(&self) -> bool {
        self.exits.iter().any(|[_, outside]| !self.model.is_safe(outside))
    }

    /// The states just outside the boundary that violate the invariant, or that a step which is not smooth leads to.
    pub fn violating_outside(&self) -> BTreeSet<&State> {
        let violates = |[from, to]: &&[State; 2]| !self.model.is_safe(to) || !self.model.is_smooth(from, to);
        self.exits.iter().filter(violates).map(|[_, outside]| outside).collect()
    }

    fn successors(&self, state: &State) -> impl Iterator<Item = &State> {
        self.steps[state].iter().filter_map(|(_, next)| next.as_ref())
    }

    /// The length of the shortest run that shows a finding of a property of states or steps.
    pub fn shortest(&self, property: &str) -> Option<usize> {
        let model = &self.model;
        let length = |(state, depth): (&State, &usize)| match property {
            "safe" => (!model.is_safe(state)).then_some(*depth),
            "rare" => model.is_rare(state).then_some(*depth),
            "done" => (self.steps[state].is_empty() && !model.is_done(state)).then_some(*depth),
            "smooth" => self.successors(state).any(|next| !model.is_smooth(state, next)).then_some(depth + 1),
            _ => unreachable!("{property}"),
        };
        let length_of_exit = |[from, to]: &[State; 2]| match property {
            "safe" => (!model.is_safe(to)).then_some(self.depths[from] + 1),
            "smooth" => (!model.is_smooth(from, to)).then_some(self.depths[from] + 1),
            _ => None,
        };
        self.depths.iter().filter_map(length).chain(self.exits.iter().filter_map(length_of_exit)).min()
    }

    /// Whether a liveness property is violated for a member.
    pub fn violates(&self, property: &str, member: usize) -> bool {
        let all = BTreeSet::from_iter(self.depths.keys());
        let lacking = BTreeSet::from_iter(all.iter().copied().filter(|state| !self.model.has(state, member)));
        let waits_from = |is_start: &dyn Fn(&State) -> bool| {
            let waiting = self.reachable(lacking.iter().copied().filter(|state| is_start(state)), &lacking);
            self.has_fair_end(&waiting, &lacking)
        };

        match property {
            "gets" => waits_from(&|state| self.depths[state] == 0),
            "answered" => waits_from(&|state| self.model.asks(state, member)),
            "keeps" => self.has_fair_end(&all, &lacking),
            "can-get" => all.iter().any(|state| {
                let ahead = self.reachable([*state], &all);
                ahead.is_subset(&lacking)
                    && ahead.iter().all(|state| self.steps[*state].iter().all(|it| it.1.is_some()))
            }),
            _ => unreachable!("{property}"),
        }
    }

    /// The states that paths within `region` reach from `starts`.
    fn reachable<'a>(
        &'a self,
        starts: impl IntoIterator<Item = &'a State>,
        region: &BTreeSet<&State>,
    ) -> BTreeSet<&'a State> {
        let mut seen = BTreeSet::new();
        let mut stack = Vec::from_iter(starts);
        while let Some(state) = stack.pop() {
            if seen.insert(state) {
                stack.extend(self.successors(state).filter(|next| region.contains(next)));
            }
        }
        seen
    }

    /// Whether a fair run can stay in `region` forever, and be in `lacking` again and again.
    fn has_fair_end(&self, region: &BTreeSet<&State>, lacking: &BTreeSet<&State>) -> bool {
        let may_stop = |state: &&State| self.steps[*state].iter().all(|((level, _), _)| *level == Level::Nothing);
        region.intersection(lacking).any(may_stop) || self.has_fair_loop(region, lacking)
    }

    fn has_fair_loop(&self, region: &BTreeSet<&State>, lacking: &BTreeSet<&State>) -> bool {
        let ahead = BTreeMap::from_iter(region.iter().map(|state| (*state, self.reachable([*state], region))));
        let component =
            |state: &&State| BTreeSet::from_iter(ahead[state].iter().copied().filter(|it| ahead[it].contains(state)));
        let components = BTreeSet::from_iter(region.iter().map(component));

        components.iter().filter(|states| states.len() > 1 && !states.is_disjoint(lacking)).any(|states| {
            let steps = || states.iter().flat_map(|state| &self.steps[*state]);
            let is_taken = |class: &Class| {
                steps().any(|(own, next)| own == class && next.as_ref().is_some_and(|next| states.contains(next)))
            };
            let enables = |state: &State, class: &Class| self.steps[state].iter().any(|(own, _)| own == class);
            let neglected = Vec::from_iter(steps().map(|(class, _)| class).filter(|class| !is_taken(class)));

            // No smaller loop disables such a class either.
            let is_starved =
                |class: &&Class| class.0 == Level::Weak && states.iter().all(|state| enables(state, class));
            if neglected.iter().any(is_starved) {
                return false;
            }

            let owes = |state: &State| neglected.iter().any(|class| class.0 == Level::Strong && enables(state, class));
            let rest = BTreeSet::from_iter(states.iter().copied().filter(|state| !owes(state)));
            rest.len() == states.len() || self.has_fair_loop(&rest, lacking)
        })
    }
}
