//! The interned state of one node, without its inbox.
//!
//! For example, a follower that has saved its term and has set one timer is `life: Up(7), storage: Some(2), timers: 1`,
//! with 0 for each empty list. After a crash it is `life: Down, storage: Some(2), timers: 0`.
//!
//! Timers and choices are kept sorted by content. So the order in which a handler sets them makes no other state, and
//! an index into them means the same in every run.

use std::cmp::Ordering;

use quorate_system::refusal::Breakdown;
use quorate_system::store::Interner;
use quorate_system::store::memo::PairMemo;
use quorate_system::store::table::Table;
use smallvec::SmallVec;

use crate::behaviour::{Boot, Input, NodeView};
use crate::cluster::rules::Span;

/// The state of one node: everything that its next step depends on, except the message.
///
/// Protocol values are numbers from its [`Behaviour`](crate::behaviour::Behaviour), and lists are numbers from
/// [`Lists`]. So two node states are equal exactly if their contents are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct NodeState {
    pub(crate) life: Life,
    /// Invariant: [`Pace::Going`] unless the node is up.
    pub(crate) pace: Pace,
    pub(crate) storage: Option<u32>,
    /// The saves that a crash may undo or tear.
    pub(crate) loose_saves: u32,
    /// The other storages that a power failure may leave.
    pub(crate) unsynced: u32,
    pub(crate) boot: Boot,
    /// The timers that are set.
    pub(crate) timers: u32,
    /// The choices that are open.
    pub(crate) choices: u32,
    /// Whether its first start has sent messages, and it has taken no step since. A crash may then have kept those back.
    /// It is set only in a system that has such crashes.
    pub(crate) has_only_started: bool,
}

/// Whether a node runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Life {
    /// It runs, in this state.
    Up(u32),
    /// It has crashed or has not started yet.
    Down,
    /// It has crashed, and conditions [still see](crate::behaviour::FaultEffects::seen_after_crash) this state.
    DownAfter(u32),
    /// Its handler panicked, or gave two results for one event; the text says which. It never acts again.
    Failed(u32),
}

/// Whether a node that is up takes steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Pace {
    Going,
    /// It takes no step, for at most this many ticks of true time.
    Paused {
        left: Option<u32>,
    },
    /// It has resumed and no time has passed since. It must handle overdue events before another pause.
    Resumed,
    /// Its last step has passed a bound of the model. No state of a cluster has such a node: the step is cut.
    Cut,
}

impl NodeState {
    /// A node that does not run, with what it had saved. It has no timer or choice, and nothing on its disk is at risk.
    pub(crate) fn down(storage: Option<u32>) -> Self {
        Self {
            life: Life::Down,
            pace: Pace::Going,
            storage,
            loose_saves: Lists::EMPTY,
            unsynced: Lists::EMPTY,
            boot: Boot::default(),
            timers: Lists::EMPTY,
            choices: Lists::EMPTY,
            has_only_started: false,
        }
    }

    /// The state of its actor, if the node runs.
    pub(crate) fn actor_state(&self) -> Option<u32> {
        match self.life {
            Life::Up(state) => Some(state),
            Life::Down | Life::DownAfter(_) | Life::Failed(_) => None,
        }
    }

    /// Whether the node runs.
    pub(crate) fn is_up(&self) -> bool {
        self.actor_state().is_some()
    }

    /// Whether the node takes steps.
    pub(crate) fn is_going(&self) -> bool {
        self.is_up() && !matches!(self.pace, Pace::Paused { .. } | Pace::Cut)
    }

    /// Whether the node is paused and must resume.
    pub(crate) fn has_paused_long_enough(&self) -> bool {
        self.pace == Pace::Paused { left: Some(0) }
    }

    /// Whether the node has crashed and has not come back.
    pub(crate) fn is_down(&self) -> bool {
        matches!(self.life, Life::Down | Life::DownAfter(_))
    }

    /// Whether its handler failed.
    pub(crate) fn has_failed(&self) -> bool {
        matches!(self.life, Life::Failed(_))
    }

    /// The node as properties and observers see it.
    pub(crate) fn view(&self) -> NodeView {
        let before_crash = if let Life::DownAfter(state) = self.life { Some(state) } else { None };
        NodeView { state: self.actor_state(), storage: self.storage, before_crash }
    }
}

/// The distinct states of one node.
#[derive(Debug, Default)]
pub(super) struct NodeStates {
    all: Interner<NodeState>,
    /// By actor state: the first node state with it. There is often no other, and then no hash is needed.
    firsts: Table<u32>,
}

impl NodeStates {
    pub(super) fn intern(&self, state: NodeState) -> u32 {
        self.intern_anew(state).0
    }

    /// The number of a state, and whether it is new.
    ///
    /// The first node state with an actor state is found only through `firsts`, and each other one only by its hash. So
    /// no state gets two numbers.
    pub(super) fn intern_anew(&self, state: NodeState) -> (u32, bool) {
        if let Some(actor_state) = state.actor_state() {
            let mut is_new = false;
            let first = *self.firsts.get_or_set_once(actor_state as usize, || {
                is_new = true;
                self.all.add_unindexed(state)
            });
            if *self.get(first) == state {
                return (first, is_new);
            }
        }
        self.all.intern_anew(state)
    }

    pub(super) fn get(&self, number: u32) -> &NodeState {
        self.all.get(number)
    }

    /// All states by number. Do not intern through it: its index lacks the states in `firsts`.
    pub(super) fn all(&self) -> &Interner<NodeState> {
        &self.all
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    pub(super) fn bytes(&self) -> usize {
        self.all.bytes() + self.firsts.bytes()
    }
}

/// A timer that is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SetTimer {
    pub(crate) timer: u32,
    /// Its remaining time.
    pub(crate) span: Span,
    /// The nodes whose answer it waits for. The list is empty for an ordinary timer.
    pub(crate) awaited: u32,
    /// In timed mode, the session that it ends.
    pub(crate) session: Option<SessionEnd>,
}

/// What a timer knows about the session that it ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SessionEnd {
    pub(crate) client: usize,
    /// How long before the timer fires its client has noticed the silence, at least.
    pub(crate) lead_ticks: u32,
    /// How long after a request its client may still wait for the server.
    pub(crate) patience_ticks: u32,
}

/// A choice that is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct OpenChoice {
    /// The number of its key.
    pub(crate) key: u32,
    pub(crate) options: u32,
    /// Invariant: not 0 in a list of choices.
    pub(crate) option_count: u32,
    /// Whether it ends a save. All options but the first are then failures.
    pub(crate) ends_save: bool,
}

/// A mutable list of timers.
pub(super) type Timers = SmallVec<SetTimer, 8>;

/// A mutable list of choices.
pub(super) type Choices = SmallVec<OpenChoice, 4>;

/// Interned lists and strings, shared by all node states.
#[derive(Debug, Default)]
pub(crate) struct Lists {
    /// In the order of the timers.
    timers: Interner<Box<[SetTimer]>>,
    /// In the order of the keys.
    choices: Interner<Box<[OpenChoice]>>,
    /// (options, key) -> the list of only that choice.
    single_choices: PairMemo,
    /// What was stored before each save, the last save first.
    loose_saves: Interner<Box<[Option<u32>]>>,
    unsynced: Interner<Box<[u32]>>,
    /// Nodes, ascending.
    awaited: Interner<Box<[usize]>>,
    failures: Interner<HandlerFailure>,
}

/// How a handler has failed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct HandlerFailure {
    /// What follows "a handler" in a sentence.
    pub(super) how: String,
    /// `None` if it gave two results, or under symmetry.
    pub(crate) breakdown: Option<Breakdown>,
}

impl Lists {
    /// The number of the empty list.
    pub(crate) const EMPTY: u32 = 0;

    /// Interns the empty list of each kind first, so that it has the number [`EMPTY`](Self::EMPTY).
    pub(super) fn new() -> Self {
        let lists = Self::default();
        lists.timers.intern(Box::default());
        lists.choices.intern(Box::default());
        lists.loose_saves.intern(Box::default());
        lists.unsynced.intern(Box::default());
        lists.awaited.intern(Box::default());
        lists
    }

    /// The timers that are set.
    pub(crate) fn timers(&self, node: &NodeState) -> &[SetTimer] {
        self.timers.get(node.timers)
    }

    pub(super) fn list_of_timers(&self, number: u32) -> &[SetTimer] {
        self.timers.get(number)
    }

    pub(super) fn number_timers(&self, timers: &[SetTimer]) -> u32 {
        if timers.is_empty() { Self::EMPTY } else { self.timers.intern_like(timers) }
    }

    /// The choices that are open.
    pub(crate) fn choices(&self, node: &NodeState) -> &[OpenChoice] {
        self.choices.get(node.choices)
    }

    pub(super) fn number_choices(&self, choices: &[OpenChoice]) -> u32 {
        debug_assert!(choices.iter().all(|choice| choice.option_count > 0), "a choice without options is closed");
        if choices.is_empty() { Self::EMPTY } else { self.choices.intern_like(choices) }
    }

    /// The list of one choice, which is the usual case.
    pub(super) fn number_single(&self, choice: OpenChoice) -> u32 {
        self.single_choices.get_or_compute(choice.options, choice.key, || self.number_choices(&[choice]))
    }

    /// What was stored before each save that a crash may undo, the last save first.
    pub(crate) fn loose_saves(&self, node: &NodeState) -> &[Option<u32>] {
        self.loose_saves.get(node.loose_saves)
    }

    pub(super) fn number_loose_saves(&self, before: &[Option<u32>]) -> u32 {
        self.loose_saves.intern_like(before)
    }

    /// The storages that a power failure may leave, except the current one.
    pub(crate) fn unsynced(&self, node: &NodeState) -> &[u32] {
        self.unsynced.get(node.unsynced)
    }

    pub(super) fn number_unsynced(&self, storages: &[u32]) -> u32 {
        if storages.is_empty() { Self::EMPTY } else { self.unsynced.intern_like(storages) }
    }

    /// The nodes whose answer a timer waits for.
    pub(crate) fn awaited(&self, set: &SetTimer) -> &[usize] {
        self.awaited.get(set.awaited)
    }

    /// The number of a set of nodes, whatever their order.
    pub(super) fn number_awaited(&self, mut peers: Vec<usize>) -> u32 {
        peers.sort_unstable();
        peers.dedup();
        if peers.is_empty() { Self::EMPTY } else { self.awaited.intern(peers.into()) }
    }

    /// Maps an index over all options of a node to its choice and the index within that choice.
    ///
    /// With choices of 2 and 3 options, index 3 is option 1 of the second. Index 5 gives `None`.
    pub(crate) fn option(&self, node: &NodeState, mut place: u32) -> Option<(OpenChoice, u32)> {
        for choice in self.choices(node) {
            if place < choice.option_count {
                return Some((*choice, place));
            }
            place -= choice.option_count;
        }
        None
    }

    /// The options of all open choices.
    pub(crate) fn options(&self, node: &NodeState) -> impl Iterator<Item = Input> {
        self.choices(node).iter().flat_map(|&OpenChoice { options, option_count, .. }| {
            (0..option_count).map(move |place| Input::Option { options, place })
        })
    }

    /// Number of options of all open choices.
    pub(crate) fn option_count(&self, node: &NodeState) -> u32 {
        self.choices(node).iter().map(|choice| choice.option_count).sum()
    }

    pub(super) fn number_failure(&self, failure: HandlerFailure) -> u32 {
        self.failures.intern(failure)
    }

    /// The failure message of a handler.
    pub(crate) fn failure(&self, number: u32) -> &str {
        &self.failures.get(number).how
    }

    pub(crate) fn whole_failure(&self, number: u32) -> &HandlerFailure {
        self.failures.get(number)
    }

    pub(super) fn bytes(&self) -> usize {
        self.timers.bytes()
            + self.choices.bytes()
            + self.single_choices.bytes()
            + self.loose_saves.bytes()
            + self.unsynced.bytes()
            + self.awaited.bytes()
            + self.failures.bytes()
    }
}

/// Opens a choice, replacing any with the same key. Without options it only closes the old one. `text` looks up a key.
pub(super) fn choose<'a>(choices: &mut Choices, choice: OpenChoice, text: impl Fn(u32) -> &'a str) {
    match choices.binary_search_by(|open| text(open.key).cmp(text(choice.key))) {
        Ok(at) if choice.option_count == 0 => drop(choices.remove(at)),
        Ok(at) => choices[at] = choice,
        Err(_) if choice.option_count == 0 => {}
        Err(at) => choices.insert(at, choice),
    }
}

/// Sets a timer, or sets it again. `compare` is the order of timers in their own type.
pub(super) fn set_timer(timers: &mut Timers, set: SetTimer, compare: impl Fn(u32, u32) -> Ordering) {
    match timers.binary_search_by(|other| compare(other.timer, set.timer)) {
        Ok(at) => timers[at] = set,
        Err(at) => timers.insert(at, set),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn node(lists: &Lists, choices: &Choices) -> NodeState {
        NodeState { choices: lists.number_choices(choices), ..NodeState::down(None) }
    }

    #[test]
    fn an_option_is_found_by_its_place_among_all() {
        let lists = Lists::new();
        let mut choices = Choices::new();
        let text = |key: u32| ["b", "a", "c"][key as usize];
        choose(&mut choices, OpenChoice { key: 0, options: 7, option_count: 1, ends_save: false }, text);
        choose(&mut choices, OpenChoice { key: 1, options: 8, option_count: 2, ends_save: false }, text);
        let open = node(&lists, &choices);
        let found = |place| lists.option(&open, place).map(|(choice, at)| (text(choice.key), choice.options, at));
        assert_eq!([0, 1, 2, 3].map(found), [Some(("a", 8, 0)), Some(("a", 8, 1)), Some(("b", 7, 0)), None]);
        assert_eq!(lists.option_count(&open), 3);
        choose(&mut choices, OpenChoice { key: 1, options: 9, option_count: 0, ends_save: false }, text);
        choose(&mut choices, OpenChoice { key: 0, options: 9, option_count: 0, ends_save: false }, text);
        choose(&mut choices, OpenChoice { key: 2, options: 9, option_count: 0, ends_save: false }, text);
        assert_eq!(node(&lists, &choices), NodeState::down(None));
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        /// Timers are a map in the order of the timers, whatever their numbers.
        #[test]
        fn timers_are_a_map(steps in prop::collection::vec((0_u32..6, any::<u8>()), 0..20)) {
            let mut timers = Timers::new();
            let mut map = BTreeMap::new();
            for (timer, left) in steps {
                let span = Span { earliest: left.into(), latest: None };
                let set = SetTimer { timer, span, awaited: Lists::EMPTY, session: None };
                // The order is the reverse of that of the numbers.
                set_timer(&mut timers, set, |one, other| other.cmp(&one));
                map.insert(timer, span);
            }
            prop_assert!(timers.iter().map(|set| (set.timer, set.span)).eq(map.into_iter().rev()));
        }
    }
}
