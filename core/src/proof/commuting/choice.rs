//! The steps by which a state is expanded.

use std::ops::Range;
use std::rc::Rc;

use smallvec::SmallVec;

use super::conditions::Conditions;
use super::diamonds::Diamonds;
use super::futures::{NOTHING, Poll, SetId};
use super::graphs::{EventId, Graphs, Step, StepId};
use super::guards::Guard;
use super::harmless::Harmless;
use super::network::{Move, Network, Row};
use crate::engine::StopReason;
use crate::proof::bits::Bits;
use crate::store::grown;
use crate::system::{Delivery, PropertySet, Word};

/// The properties of a round, by what it must keep for them.
#[derive(Clone, Copy)]
pub(super) struct Scope {
    /// The invariants and witnesses, and the liveness properties, which are violated wherever their code panics.
    pub(super) in_states: PropertySet,
    /// The properties that may be evaluated in states that no run has.
    pub(super) speculated: PropertySet,
    /// The step properties, and the liveness properties that need each change of their readings.
    pub(super) watched: PropertySet,
    /// The other properties that assume fairness.
    pub(super) goals: PropertySet,
}

/// Some moves of one node, which stand for all moves of a state.
pub(super) struct Reduced {
    pub(super) row: Rc<Row>,
    pub(super) moves: Range<usize>,
    /// How many of them the budgets allow.
    pub(super) count: usize,
}

impl Reduced {
    fn new(network: &Network<'_>, state: &[Word], row: Rc<Row>, moves: Range<usize>) -> Self {
        debug_assert!(row.moves[moves.clone()].iter().any(|step| !step.is_fault()), "the moves have a key");
        Self { count: allowed_count(network, state, &row.moves[moves.clone()]), row, moves }
    }
}

/// What a row means to the other nodes.
struct RowEffects {
    row: Rc<Row>,
    /// All that the node may send.
    sends: SetId,
    /// What it may send to each receiver while that receiver stands still.
    threats: Bits,
    /// Whether its moves may stand for all if the node is isolated. `None` until that is needed.
    may_lead: Option<bool>,
    /// Messages whose arrival is known to add a move.
    disturbing: SmallVec<[EventId; 4]>,
    /// Its part of [`Chooser::candidates`]. `None` until that is needed.
    candidates: Option<Range<usize>>,
}

/// An event of a row that may commute.
struct Candidate {
    event: EventId,
    step: StepId,
    moves: Range<u32>,
    blocked: Blocked,
}

/// When a candidate is known not to commute.
#[derive(Clone, Copy)]
enum Blocked {
    Unknown,
    Always,
    /// While some node may still send this message.
    By(EventId),
}

pub(super) struct Chooser {
    scope: Scope,
    harmless: Harmless,
    diamonds: Diamonds,
    /// By [key](Network::key): the index of its outlook.
    places: Vec<Option<u32>>,
    row_effects: Vec<RowEffects>,
    candidates: Vec<Candidate>,
}

impl Chooser {
    pub(super) fn new(scope: Scope) -> Self {
        let (harmless, diamonds) = (Harmless::new(scope.in_states, scope.speculated), Diamonds::new(scope.goals));
        Self { scope, harmless, diamonds, places: Vec::new(), row_effects: Vec::new(), candidates: Vec::new() }
    }

    /// The fewest moves that stand for all. `None` if the state must be fully expanded.
    pub(super) fn choose(
        &mut self,
        network: &mut Network<'_>,
        conditions: &mut Conditions<'_>,
        state: &[Word],
    ) -> Option<Reduced> {
        let node_count = network.graphs.node_count();
        network.graphs.add_work(node_count as u64);
        let mut places = SmallVec::<[usize; 16]>::new();
        for node in 0..node_count {
            let known = self.places.get(network.key(state, node)).copied().flatten();
            places.push(known.unwrap_or_else(|| self.new_outlook(network, state, node)) as usize);
        }
        let (mut best, mut threats, mut sends) = (None::<Reduced>, Bits::default(), Bits::default());
        places.iter().for_each(|place| threats.unite(&self.row_effects[*place].threats));
        for (node, &place) in places.iter().enumerate() {
            let RowEffects { row, may_lead, disturbing, .. } = &self.row_effects[place];
            if *may_lead == Some(false) || disturbing.iter().any(|message| threats.contains(*message)) {
                continue;
            }
            let row = Rc::clone(row);
            // The loss of a message commutes with a restart, which is the last move.
            let moves =
                if network.graphs.is_up(row.slot) { 0 } else { row.moves.len().saturating_sub(1) }..row.moves.len();
            if is_better(network, state, (&row, &moves), best.as_ref())
                && is_isolated(network, &mut self.row_effects[place], node, &threats)
                && self.may_lead(network, conditions, place)
                && leads_on(network, state, &row.moves[moves.clone()])
                && best.insert(Reduced::new(network, state, row, moves)).count == 1
            {
                return best;
            }
        }
        places.iter().for_each(|place| sends.unite(network.futures.set(self.row_effects[*place].sends)));
        for (node, &place) in places.iter().enumerate() {
            let known = self.row_effects[place].candidates.clone();
            for index in known.unwrap_or_else(|| self.new_candidates(&network.graphs, place)) {
                let moves = match &self.candidates[index] {
                    Candidate { blocked: Blocked::Always, .. } => continue,
                    Candidate { blocked: Blocked::By(message), .. } if sends.contains(*message) => continue,
                    Candidate { moves, .. } => moves.start as usize..moves.end as usize,
                };
                let row = Rc::clone(&self.row_effects[place].row);
                if is_better(network, state, (&row, &moves), best.as_ref())
                    && self.commutes(&mut network.graphs, conditions, (node, &row), index, &sends)
                    && leads_on(network, state, &row.moves[moves.clone()])
                    && best.insert(Reduced::new(network, state, row, moves)).count == 1
                {
                    return best;
                }
            }
        }
        best
    }

    /// Adds the outlook of a node, and returns its index.
    fn new_outlook(&mut self, network: &mut Network<'_>, state: &[Word], node: usize) -> u32 {
        let (key, place) =
            (network.key(state, node), u32::try_from(self.row_effects.len()).expect("fewer than 2^32 rows"));
        let (row, mut threats) = (network.row(state, node), Bits::default());
        let Network { graphs, futures, .. } = network;
        let sends = futures.sends(graphs, row.slot, row.may_crash);
        for peer in (0..graphs.node_count()).filter(|peer| *peer != node) {
            if futures.set(sends).intersects(graphs.messages_to(peer)) {
                let inbox = row.inbox.intersection(graphs.messages_from(peer));
                threats.unite(futures.sends_to(graphs, (row.slot, row.may_crash), peer, inbox));
            }
        }
        let may_lead = row.moves.iter().all(Move::is_fault).then_some(false);
        self.row_effects.push(RowEffects {
            row,
            sends,
            threats,
            may_lead,
            disturbing: SmallVec::new(),
            candidates: None,
        });
        *grown(&mut self.places, key, || None).insert(place)
    }

    /// Whether no property sees the order of the moves of a row, and one of them is a key.
    fn may_lead(&mut self, network: &mut Network<'_>, conditions: &mut Conditions<'_>, place: usize) -> bool {
        let effects = &mut self.row_effects[place];
        let (graphs, moves) = (&mut network.graphs, &effects.row.moves);
        let may_lead = effects.may_lead.unwrap_or_else(|| {
            let mut keys = moves.iter().filter(|key| !key.is_fault()).filter_map(|key| key.step);
            moves.iter().filter_map(|step| step.step).all(|step| is_unseen(graphs, self.scope, step))
                && keys.any(|step| self.harmless.is_harmless(graphs, conditions, step))
        });
        *effects.may_lead.insert(may_lead)
    }

    /// Adds the candidates of an outlook, and returns their indices.
    fn new_candidates(&mut self, graphs: &Graphs<'_>, place: usize) -> Range<usize> {
        let (row, start) = (&self.row_effects[place].row, self.candidates.len());
        let may_commute = graphs.is_up(row.slot) && (!row.may_crash || graphs.lacks(Guard::Crashes));
        let keys = row.moves.iter().enumerate().filter(|(_, key)| may_commute && !key.is_fault());
        let candidates = keys.filter_map(|(first, &Move { event, step, .. })| {
            let step = step.filter(|step| !self.diamonds.is_hopeless(*step) && is_unseen(graphs, self.scope, *step))?;
            let end = first + row.moves[first..].iter().take_while(|other| other.event == event).count();
            Some(Candidate { event, step, moves: first as u32..end as u32, blocked: Blocked::Unknown })
        });
        self.candidates.extend(candidates);
        self.row_effects[place].candidates.insert(start..self.candidates.len()).clone()
    }

    /// Whether a candidate commutes with all that can come before it. The nodes may still send `sends`.
    fn commutes(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        (node, row): (usize, &Row),
        index: usize,
        sends: &Bits,
    ) -> bool {
        let key = &mut self.candidates[index];
        graphs.add_work(1);
        let mut messages = sends.intersection(graphs.messages_to(node));
        // The message would be owed again if the delivery came first.
        if graphs.delivery() == Delivery::Repeated && messages.contains(key.event) && !graphs.lacks(Guard::Resends) {
            return false;
        }
        messages.unite(&row.inbox);
        match graphs.event(key.event).sender.filter(|_| graphs.delivery() == Delivery::InOrder) {
            Some(sender) => messages = messages.without(graphs.messages_from(sender)),
            None => messages.remove(key.event),
        }
        let Self { scope, harmless, diamonds, .. } = self;
        let mut is_key = |graphs: &mut Graphs<'_>, step| {
            is_unseen(graphs, *scope, step) && harmless.is_harmless(graphs, conditions, step)
        };
        let Err(reason) = diamonds.commutes(graphs, &mut is_key, key.step, &messages) else { return true };
        let awaited = reason.without(&row.inbox);
        let mut awaited = awaited.iter();
        match (awaited.next(), awaited.next()) {
            (None, _) => key.blocked = Blocked::Always,
            (Some(message), None) => key.blocked = Blocked::By(message),
            (Some(_), Some(_)) => {}
        }
        false
    }

    /// Whether the graphs still give each answer about diamonds and harmless steps.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        poll: Poll<'_>,
    ) -> Result<bool, StopReason> {
        let Self { scope, harmless, diamonds, .. } = self;
        let mut is_key = |graphs: &mut Graphs<'_>, step| {
            is_unseen(graphs, *scope, step) && harmless.is_harmless(graphs, conditions, step)
        };
        Ok(diamonds.confirm(graphs, &mut is_key, poll)? && harmless.confirm(graphs, conditions, poll)?)
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let lists =
            size_of_val(&self.places[..]) + size_of_val(&self.row_effects[..]) + size_of_val(&self.candidates[..]);
        lists + self.diamonds.bytes()
    }
}

#[inline]
fn allowed_count(network: &Network<'_>, state: &[Word], moves: &[Move]) -> usize {
    moves.iter().filter(|step| network.affords(state, step)).count()
}

/// Whether these moves are fewer than the best so far.
#[inline]
fn is_better(
    network: &Network<'_>,
    state: &[Word],
    (row, moves): (&Row, &Range<usize>),
    best: Option<&Reduced>,
) -> bool {
    best.is_none_or(|best| allowed_count(network, state, &row.moves[moves.clone()]) < best.count)
}

/// Whether the moves lead to another state. A timer that only repeats what is in flight would hide better moves.
fn leads_on(network: &mut Network<'_>, state: &[Word], moves: &[Move]) -> bool {
    let may_loop = |step: &Move, graphs: &Graphs<'_>| {
        graphs.event(step.event).sender.is_none() && step.step.is_some_and(|step| graphs.step(step).is_answer())
    };
    let mut keys = moves.iter().filter(|step| !step.is_fault());
    keys.any(|key| !may_loop(key, &network.graphs) || network.apply(state, key)[..] != *state)
}

/// Whether no assumption, and no property that needs the order of steps, can see this one.
fn is_unseen(graphs: &Graphs<'_>, scope: Scope, step: StepId) -> bool {
    let Step { facts, changes, is_blockable, .. } = graphs.step(step);
    (facts.is_none() || graphs.lacks(Guard::Facts))
        && (!is_blockable || graphs.lacks(Guard::AssumedReadings))
        && (changes.intersection(scope.watched).is_empty() || graphs.lacks(Guard::Watched))
}

/// Whether none of the `threats` would add a move to a node.
fn is_isolated(network: &mut Network<'_>, effects: &mut RowEffects, node: usize, threats: &Bits) -> bool {
    let row = &*effects.row;
    if !network.graphs.is_up(row.slot) {
        return true;
    }
    let dropped = network.futures.dropped(&network.graphs, (row.slot, row.may_crash));
    let threats = threats.intersection(network.graphs.messages_to(node)).without(dropped);
    let disturbing = threats.iter().find(|it| !waits(&network.graphs, row, *it) && !is_dropped(network, row, *it));
    effects.disturbing.extend(disturbing);
    disturbing.is_none()
}

/// Whether a message would wait behind another one.
fn waits(graphs: &Graphs<'_>, row: &Row, message: EventId) -> bool {
    match graphs.delivery() {
        Delivery::Once => row.inbox.contains(message),
        Delivery::InOrder => {
            graphs.event(message).sender.is_some_and(|it| row.inbox.intersects(graphs.messages_from(it)))
        }
        Delivery::Repeated => false,
    }
}

/// Whether a message would be dropped at once.
fn is_dropped(Network { graphs, futures, .. }: &mut Network<'_>, row: &Row, message: EventId) -> bool {
    futures.answers(graphs, (row.slot, row.may_crash), message) == Some(NOTHING)
        || graphs.lacks(Guard::IgnoredThreats)
            && graphs.compute(row.slot, message).is_some_and(|it| graphs.step(it).is_ignored())
}
