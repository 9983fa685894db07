//! A cluster as a centre and leaves, for the decoupled search.
//!
//! No rule of the cluster is written again here. A step reads and changes only the centre and the part of one leaf, and
//! what it does to another leaf depends only on that leaf's part. So the ordinary steps, applied to a state in which
//! the other leaves are blank, give the same results as in any whole state.

mod centre;
mod parts;
mod rows;

use quorate_system::system::{
    Budgets, Centre, Conflict, Dependence, Diagram, Echo, Exchange, FairInstance, FreeTimeouts, Part, Pruned, Pruning,
    StarRow, StarSystem, Word,
};

use self::parts::Parts;
use self::rows::{Rows, conflict_of};
use super::rules::message_of;
use super::steps::Steps;

/// A dynamic protocol keeps its results, and the full search needs most of them too. So little of that work is lost.
const KEPT_CALL_DIVISOR: u64 = 4;

pub(super) struct Star<'a> {
    steps: &'a Steps,
    parts: Parts<'a>,
    rows: Rows<'a>,
}

impl<'a> Star<'a> {
    /// A star without these conflicts. `None` if fewer than two leaves remain.
    pub(super) fn new(steps: &'a Steps, conflicts: &[Conflict]) -> Option<Self> {
        let roles: Vec<&str> = steps.graphs().behaviour().outline().members.iter().map(|member| member.role).collect();
        let hubs = centre::hubs(&roles, conflicts)?;

        Some(Self {
            steps,
            parts: Parts::new(steps.judge(), &hubs.nodes),
            rows: Rows::new(steps, hubs.may_await_leaves),
        })
    }

    fn reading_of_node(&self, property_ix: usize, node: usize, word: Word) -> [u32; 3] {
        let words = self.steps.words();
        let [own, trigger] = self.steps.judge().readings_of(property_ix, node, words.state_number(node, word));
        [own, trigger, words.state(node, word).has_failed().into()]
    }
}

/// The node and the place of each timer in a projection that waits for reachable nodes, with the leaf whose step it is.
fn waiting_timers(steps: &Steps, parts: &Parts<'_>, state: &[Word]) -> Vec<(usize, u32, Option<usize>)> {
    let lists = steps.graphs().lists();
    let mut timers = Vec::new();

    for node in 0..steps.rules().node_count() {
        for (place, set) in (0..).zip(lists.timers(steps.words().state(node, state[node]))) {
            if !lists.awaited(set).is_empty() && !steps.awaits_unreachable(node, place, state) {
                timers.push((node, place, parts.leaf_of(node).or(parts.first_leaf_among(lists.awaited(set)))));
            }
        }
    }
    timers
}

impl StarSystem for Star<'_> {
    fn leaves(&self) -> &[usize] {
        self.parts.leaves()
    }

    fn first_conflict(&self) -> Option<Conflict> {
        let words = self.steps.words();
        let outline = self.steps.graphs().behaviour().outline();
        let initial = words.initial();

        let served = outline.servers.iter().map(|&(to, from)| Conflict { from, to, dependence: Dependence::Call });
        let connected =
            outline.connections.iter().map(|&(to, from)| Conflict { from, to, dependence: Dependence::Message });
        let sent = self.leaves().iter().flat_map(|&node| {
            words.inbox(node, initial[node]).iter().map(move |it| conflict_of(self.steps, node, message_of(*it)))
        });

        let mut all = served.chain(connected).chain(sent);
        all.find(|it| it.from != it.to && [it.from, it.to].iter().all(|node| self.parts.leaf_of(*node).is_some()))
    }

    fn is_timed(&self) -> bool {
        self.steps.rules().environment().timing().is_some()
    }

    fn reads_world(&self, property_ix: usize) -> bool {
        self.steps.judge().reads_world(property_ix)
    }

    fn has_timeouts(&self) -> bool {
        self.steps.rules().has_timeouts()
    }

    fn prune(&mut self, pruning: &Pruning) {
        self.parts.prune(pruning);
    }

    fn pruned(&mut self) -> Pruned {
        let words = self.steps.words();
        self.parts.pruner().map(|pruner| pruner.outcome(words)).unwrap_or_default()
    }

    fn lanes(&self) -> &[usize] {
        self.parts.lanes()
    }

    fn divide(&mut self, state: &[Word]) -> (Centre, Vec<Part>, Budgets) {
        let parts = (0..self.leaves().len()).map(|leaf| self.parts.part_of(state, leaf)).collect();
        (self.parts.centre_of(state), parts, Budgets::of(self.lanes().iter().map(|lane| state[*lane])))
    }

    fn join(&mut self, centre: Centre, parts: &[Part], left: Budgets) -> Box<[Word]> {
        let mut state = self.parts.project(centre, parts.iter().copied());
        self.lanes().iter().zip(left.counts()).for_each(|(lane, count)| state[*lane] = count.into());
        state.into_boxed_slice()
    }

    fn row(&mut self, centre: Centre, part: Option<Part>, free: FreeTimeouts) -> StarRow {
        self.rows.row(&mut self.parts, centre, part, free)
    }

    fn echoed(&mut self, echo: Echo, part: Part) -> Part {
        self.rows.echoed(&mut self.parts, echo, part)
    }

    fn is_in_doubt(&mut self, centre: Centre, part: Option<Part>) -> bool {
        let steps = self.steps;
        let state = self.parts.project(centre, part);
        let leaf = part.map(|part| self.parts.owner(part).0);
        let mut timers = waiting_timers(steps, &self.parts, &state).into_iter();
        timers.any(|(node, place, mover)| mover == leaf && steps.may_be_unanswered(node, place, &state))
    }

    fn may_starve(&mut self, centre: Centre, part: Option<Part>) -> bool {
        let steps = self.steps;
        let state = self.parts.project(centre, part);
        let leaf = part.map(|part| self.parts.owner(part).0);
        let mut timers = waiting_timers(steps, &self.parts, &state).into_iter();
        timers
            .any(|(node, place, mover)| (mover.is_none() || mover == leaf) && steps.may_be_starved(node, place, &state))
    }

    fn has_renewals(&self) -> bool {
        (0..self.steps.rules().node_count()).any(|node| self.steps.graphs().renews_timers(node))
    }

    fn renewed(&mut self, centre: Centre, part: Option<Part>) -> Vec<FairInstance> {
        let graphs = self.steps.graphs();
        let state = self.parts.project(centre, part);
        let mut timers = Vec::new();
        let nodes = self.parts.hubs().iter().copied().chain(part.map(|part| self.parts.owner(part).1));
        for node in nodes.filter(|node| graphs.renews_timers(*node)) {
            let own = self.steps.words().state_number(node, state[node]);
            let events = self.steps.selected_moves(node, state[node], &|_, _| true).into_iter().filter_map(|it| it.1);
            let renewed = events.flat_map(|event| graphs.renewed(node, own, event));
            timers.extend(renewed.map(|set| self.steps.timer_instance(node, set.timer)));
        }

        // A timer of a hub that waits for this leaf may be set again by the message of any other.
        if let Some(leaf) = part.map(|part| self.parts.owner(part).1) {
            for &hub in self.parts.hubs().iter().filter(|hub| graphs.renews_timers(**hub)) {
                let sets = graphs.lists().timers(self.steps.words().state(hub, state[hub])).iter();
                let waiting = sets.filter(|set| graphs.lists().awaited(set).contains(&leaf));
                timers.extend(waiting.map(|set| self.steps.timer_instance(hub, set.timer)));
            }
        }

        timers.sort_unstable();
        timers.dedup();
        timers
    }

    fn reading(&self, property_ix: usize, part: Part) -> [u32; 3] {
        let (_, node, word) = self.parts.owner(part);
        self.reading_of_node(property_ix, node, word)
    }

    fn reading_of_centre(&self, property_ix: usize, centre: Centre) -> Vec<u32> {
        let stage = self.parts.stage(centre);
        let judge = self.steps.judge();
        let history = stage[self.steps.layout().history()];
        if judge.conditions().of_property(property_ix)[0].is_none() {
            // The built-in property has no condition. It sees a failure of a hub, of the history or of an assumption.
            let words = self.steps.words();
            let of_node = |node| {
                let has_failed = words.state(node, stage[node]).has_failed();
                [has_failed.into(), judge.assumed_reading(node, words.state_number(node, stage[node]))]
            };
            return (0..self.steps.rules().node_count()).flat_map(of_node).chain([history]).collect();
        }
        let of_hubs = self.parts.hubs().iter().flat_map(|hub| self.reading_of_node(property_ix, *hub, stage[*hub]));
        of_hubs.chain(judge.history_readings_of(property_ix, history)).collect()
    }

    fn has_diagrams(&self) -> bool {
        self.steps.graphs().behaviour().is_dynamic()
    }

    fn diagrams(
        &mut self,
        property_ix: usize,
        centres: [Centre; 2],
        options: &[Vec<[Part; 2]>],
    ) -> Option<Vec<Diagram>> {
        let words = self.steps.words();
        let worlds =
            [0, 1].map(|end| words.world(&self.parts.project(centres[end], options.iter().map(|it| it[0][end]))));
        let view = |part: Part| {
            let (_, node, word) = self.parts.owner(part);
            words.state(node, word).view()
        };
        let views = options.iter().map(|own| own.iter().map(|parts| parts.map(view)).collect());
        let leaves: Vec<_> = self.leaves().iter().copied().zip(views).collect();
        let [own, trigger] = self.steps.judge().conditions().of_property(property_ix);
        let diagram = |condition| self.steps.graphs().behaviour().diagram(condition, &worlds, &leaves);
        [own?].into_iter().chain(trigger).map(diagram).collect()
    }

    fn exchanges(&self) -> Vec<Exchange> {
        if self.steps.rules().node_count() > usize::from(u8::MAX) {
            return Vec::new();
        }

        let pairs = self.steps.graphs().exchanges();
        let of_leaves = (1..self.leaves().len() as u8).map(|second| Exchange::Leaves(second - 1));
        let of_hubs = (1..self.parts.hubs().len() as u8).map(|second| Exchange::Hubs(second - 1));
        of_leaves.chain(of_hubs).filter(|exchange| pairs.contains(&self.exchanged_nodes(*exchange))).collect()
    }

    fn exchanged_nodes(&self, exchange: Exchange) -> [usize; 2] {
        self.parts.exchanged_nodes(exchange)
    }

    fn exchanged_centre(&mut self, centre: Centre, exchange: Exchange) -> Centre {
        self.parts.exchanged_centre(centre, exchange)
    }

    fn exchanged_part(&mut self, part: Part, exchange: Exchange) -> Part {
        self.parts.exchanged_part(part, exchange)
    }

    fn exchanged_instance(&mut self, instance: FairInstance, exchange: Exchange) -> FairInstance {
        self.steps.instance_under(&self.parts.images(exchange), instance)
    }

    fn centre_count(&self) -> Centre {
        self.parts.centre_count()
    }

    fn ignore_assumed_readings(&mut self) {
        self.parts.ignore_assumed_readings();
    }

    fn share_all_echoes(&mut self) {
        self.rows.share_all_echoes();
    }

    fn call_work(&self) -> u64 {
        let graphs = self.steps.graphs();
        graphs.call_work() / if graphs.behaviour().is_dynamic() { KEPT_CALL_DIVISOR } else { 1 }
    }

    fn bytes(&self) -> usize {
        self.parts.bytes()
    }
}
