//! Which classes of messages do the graphs justify, and has the last round used only those?
//!
//! A *slot* is a node's state without its inbox, and the *graph* of a node has an edge for each step between slots that
//! was taken. Messages of one sender are in one *class* at a slot if they cause the same steps there and at every later
//! slot. A *filter* maps each of them to the first of its class, or drops it if it causes no step at any of these
//! slots. The *meet* of two filters merges and drops only what both do.
//!
//! # Example
//!
//! A node has the graph `s -> t`, and gets the messages `a`, `b` and `c` from one sender.
//!
//! ```text
//! slot   steps of a, b, c    own filter               filter
//! t      x, x, none          {a, b}, c is dropped     {a, b}, c is dropped
//! s      none, none, none    all are dropped          {a, b}, c is dropped
//! ```
//!
//! A round that has replaced `b` by `a` at `s` is confirmed. A round that has dropped `a` at `s`, because it did not
//! know the edge yet, is not.
//!
//! # The steps
//!
//! 1. *Try* the messages at each slot, also where they have never arrived. That gives the slot's *own filters*. In a
//!    large graph only [some](super::trials) are tried, and each of the others is a class of its own.
//! 2. Meet the filters of each slot with those of all later slots.
//! 3. Compare the result with what the round has replaced or dropped.
//!
//! An *exchange* swaps two interchangeable nodes, and the *orbit* of a slot has all its images under exchanges.
//! Messages are tried at one slot of each orbit, and its filters are renamed for the others. That is right if the calls
//! which it saves give the renamed results. They are the images of calls that were made, so the verifier of symmetry
//! makes and compares them before any proof counts. It reports the deliveries that differ as *irregular*.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::system::Word;

use super::filters::{ClassLabel, DEAD, DEAD_LABEL, FilterId, IDENTITY};
use super::trials::Trials;
use super::{InferenceInputs, MessageClasses, SlotRecord};
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::images::Exchange;
use crate::proof::reduced::tables::{MessageId, NO_STEPS, StepTables};

/// The distance between the ranks of consecutive slots, which leaves room for slots that are found later.
const RANK_GAP: u32 = 4;

/// Is called after each slot, to report the work. An error ends the inference.
type InferencePoll<'p, E> = &'p mut dyn FnMut(&StepTables<'_>, &MessageClasses) -> Result<(), E>;

impl MessageClasses {
    /// Computes the ranks of the slots, and the filters for the next round. Returns whether these filters justify each
    /// message that the current round has replaced or dropped.
    ///
    /// # Errors
    /// The first error of `poll`.
    pub(crate) fn infer<E>(&mut self, tables: &mut StepTables<'_>, poll: InferencePoll<'_, E>) -> Result<bool, E> {
        if self.inferred_from == Some(self.inputs(tables)) {
            return Ok(self.is_confirmed);
        }

        let message_count = tables.message_count();
        let orders: Vec<_> = (0..self.slots.len()).map(|node| self.post_order(node)).collect();
        self.renamed.clear();
        self.choose_trials(tables, &orders);

        let mut is_confirmed = true;
        for (node, order) in orders.iter().enumerate() {
            let mut filters = self.collect_own_filters(tables, node, order, poll)?;
            self.meet_with_later_slots(node, order, &mut filters);
            is_confirmed &= self.store_inferred(tables, node, order, &filters);
        }
        self.rank_orbits(tables, &orders);
        debug_assert_eq!(message_count, tables.message_count(), "trying a message sends nothing");

        self.inferred_from = Some(self.inputs(tables));
        self.is_confirmed = is_confirmed || tables.lacks(Guard::ExactClasses);
        Ok(self.is_confirmed)
    }

    /// Returns the sizes of what an inference would read now.
    fn inputs(&self, tables: &StepTables<'_>) -> InferenceInputs {
        InferenceInputs {
            edge_count: self.edge_count,
            message_count: tables.message_count(),
            call_count: if self.trials.is_some() { tables.call_count() } else { 0 },
        }
    }

    /// Returns the slots of a node's graph in depth-first post-order: each comes after those that follow it, as far as
    /// cycles allow.
    fn post_order(&self, node: usize) -> Vec<usize> {
        let records = &self.slots[node];
        let start = self.starts[node] as usize;
        let mut order = Vec::new();
        let mut is_seen = vec![false; records.len()];
        is_seen[start] = true;

        // Each slot on the stack has the index of its next edge.
        let mut stack = vec![(start, 0)];
        while let Some((slot, edge_ix)) = stack.pop() {
            let Some(&next) = records[slot].next.get(edge_ix) else {
                order.push(slot);
                continue;
            };
            stack.push((slot, edge_ix + 1));
            if !is_seen[next as usize] {
                is_seen[next as usize] = true;
                stack.push((next as usize, 0));
            }
        }
        order
    }

    /// Decides where messages are tried: everywhere if that is cheap enough, and otherwise where [`Trials`] chooses. A
    /// slot that may get new trials forgets its own filters. `orders` has the post-order of each node's graph.
    fn choose_trials(&mut self, tables: &mut StepTables<'_>, orders: &[Vec<usize>]) {
        let node_count = orders.len();
        let all_calls_count = (self.slot_count * tables.message_count() / node_count) as u64;
        if all_calls_count * tables.system().call_work() < self.trial_work_max {
            if self.trials.is_some() {
                self.trials = None;
                for record in self.slots.iter_mut().flatten() {
                    record.own_filters = Box::default();
                }
            }
            return;
        }

        // An arrival also counts for its images at other nodes, so all are noted before any choice.
        let trials = self.trials.get_or_insert_with(|| Trials::new(node_count));
        for (node, order) in orders.iter().enumerate() {
            add_arrivals(trials, tables, node, &self.slots[node], order);
        }

        for (node, (records, order)) in self.slots.iter_mut().zip(orders).enumerate() {
            let edges: Vec<_> =
                order.iter().flat_map(|from| records[*from].next.iter().map(|to| [*from, *to as usize])).collect();
            for slot in trials.choose(node, records.len(), &edges) {
                records[slot].own_filters = Box::default();
            }
        }
        self.work += all_calls_count / 8;
    }

    /// Returns the own filters of the slots in `order`, indexed by `slot * node_count + sender`.
    fn collect_own_filters<E>(
        &mut self,
        tables: &mut StepTables<'_>,
        node: usize,
        order: &[usize],
        poll: InferencePoll<'_, E>,
    ) -> Result<Vec<FilterId>, E> {
        let node_count = self.slots.len();
        let mut filters = vec![IDENTITY; self.slots[node].len() * node_count];
        for &slot in order {
            self.update_orbit(tables, node, slot);

            let record = &self.slots[node][slot];
            filters[slot * node_count..][..node_count].copy_from_slice(&record.own_filters);
            self.work += (node_count * (1 + record.next.len())) as u64;
            poll(tables, self)?;
        }
        Ok(filters)
    }

    /// Returns whether a slot has own filters, and they have a place for every message so far.
    fn is_up_to_date(&self, tables: &StepTables<'_>, node: usize, slot: usize) -> bool {
        let own = &self.slots[node][slot].own_filters;
        !own.is_empty()
            && (0..own.len()).all(|sender| self.filters.places(own[sender]).len() == tables.channel(sender, node).len())
    }

    /// Brings the own filters of a slot and of its images up to date. The messages are tried only at the first slot of
    /// the orbit. Each other slot is the image of an earlier one, so one pass of renaming reaches them all.
    fn update_orbit(&mut self, tables: &mut StepTables<'_>, node: usize, slot: usize) {
        if self.is_up_to_date(tables, node, slot) {
            return;
        }

        let orbit = tables.images().orbit(node, slot as Word).to_vec();
        let (first_node, first_slot) = orbit[0];
        self.try_messages(tables, first_node, first_slot as usize);

        for (node, slot) in orbit {
            for exchange in tables.images().exchanges() {
                let (image_node, image_slot) = tables.images().slot(node, slot, exchange);
                if self.is_up_to_date(tables, image_node, image_slot as usize) {
                    continue;
                }

                let own = self.slots[node][slot as usize].own_filters.clone();
                let mut renamed = Vec::with_capacity(own.len());
                for sender in 0..own.len() {
                    let filter = own[tables.images().node(sender, exchange)];
                    renamed.push(self.renamed_filter(tables, [sender, image_node], exchange, filter));
                }
                self.slots[image_node][image_slot as usize].own_filters = renamed.into();
            }
        }
    }

    /// Returns the filter of a channel, given the `filter` of the channel's image under an exchange. Two messages are
    /// in one class exactly if their images are, and a message is dropped exactly if its image is.
    fn renamed_filter(
        &mut self,
        tables: &StepTables<'_>,
        channel: [usize; 2],
        exchange: Exchange,
        filter: FilterId,
    ) -> FilterId {
        if tables.lacks(Guard::RenamedClasses) {
            return filter;
        }
        if let Some(renamed) = self.renamed.get(&(channel, exchange, filter)) {
            return *renamed;
        }

        let [sender, receiver] = channel;
        let messages = tables.channel(sender, receiver);
        let mut labels = Vec::with_capacity(messages.len());
        for &message_id in messages {
            let image_place = tables.address(tables.image_of_message(message_id, exchange)).place;
            let class = self.filters.places(filter)[image_place as usize];
            // This is `DEAD_LABEL` if the image is dropped.
            labels.push((class, class));
        }

        let renamed = self.filters.add(&labels);
        self.renamed.insert((channel, exchange, filter), renamed);
        renamed
    }

    /// Computes those own filters of a slot that lack a message, by trying the messages there.
    fn try_messages(&mut self, tables: &mut StepTables<'_>, node: usize, slot: usize) {
        let mut own = std::mem::take(&mut self.slots[node][slot].own_filters).into_vec();
        own.resize(self.slots.len(), IDENTITY);

        for (sender, filter) in own.iter_mut().enumerate() {
            let place_count = tables.channel(sender, node).len();
            if self.filters.places(*filter).len() == place_count {
                continue;
            }

            let mut labels = Vec::with_capacity(place_count);
            for place in 0..place_count {
                let message_id = tables.channel(sender, node)[place];
                labels.push(self.try_message(tables, node, slot, message_id));
            }
            *filter = self.filters.add(&labels);
        }
        self.slots[node][slot].own_filters = own.into();
    }

    /// Returns the label of a message's class by its steps at one slot, so messages with the same steps get equal
    /// labels.
    ///
    /// A message gets a label of its own if it is not to be tried here, or if its delivery is irregular. It is then
    /// neither merged nor dropped, which is always sound.
    fn try_message(&self, tables: &mut StepTables<'_>, node: usize, slot: usize, message_id: MessageId) -> ClassLabel {
        // The second number keeps the labels of single messages apart from those of lists.
        let unique_label = (message_id, 1);

        let column = tables.address(message_id).column;
        if self.trials.as_ref().is_some_and(|trials| !trials.is_chosen(node, slot, column)) {
            return if tables.lacks(Guard::UntriedMessages) { DEAD_LABEL } else { unique_label };
        }

        let is_irregular = self.irregularity(slot as Word, tables.receipt(message_id)).is_some();
        let list = tables.list(node, slot as Word, Some(message_id));
        if is_irregular && !tables.lacks(Guard::IrregularClasses) {
            unique_label
        } else if list == NO_STEPS {
            DEAD_LABEL
        } else {
            (list, 0)
        }
    }

    /// Meets the filters of each slot with those of all later slots. `filters` is indexed by
    /// `slot * node_count + sender`.
    ///
    /// Each pass meets the filters along the edges, until none changes. That ends, because a meet only splits classes.
    /// In post-order, one pass does all the work unless the graph has cycles.
    fn meet_with_later_slots(&mut self, node: usize, order: &[usize], filters: &mut [FilterId]) {
        let node_count = self.slots.len();
        let records = &self.slots[node];
        // Indexed by slot: the last pass in which its filters changed.
        let mut changed_in = vec![0_u32; records.len()];

        for pass in 1.. {
            let mut has_changed = false;
            for &slot in order {
                for next in records[slot].next.iter().map(|next| *next as usize) {
                    // The previous pass has already seen these filters of `next`.
                    if changed_in[next] + 1 < pass {
                        continue;
                    }
                    for sender in 0..node_count {
                        let filter = filters[slot * node_count + sender];
                        let met = self.filters.meet(filter, filters[next * node_count + sender]);
                        if met != filter {
                            filters[slot * node_count + sender] = met;
                            changed_in[slot] = pass;
                            has_changed = true;
                        }
                    }
                }
            }
            if !has_changed {
                return;
            }
        }
    }

    /// Stores the ranks of a node's slots, and their `filters` for the next round. Returns whether these filters
    /// justify what the current round has done at each slot.
    fn store_inferred(&mut self, tables: &StepTables<'_>, node: usize, order: &[usize], filters: &[FilterId]) -> bool {
        let node_count = self.slots.len();
        let mut is_confirmed = true;
        for (position, &slot) in (0..).zip(order.iter().rev()) {
            let inferred = &filters[slot * node_count..][..node_count];
            is_confirmed &= self.is_justified(tables, node, slot, inferred);

            let record = &mut self.slots[node][slot];
            record.rank = Some(position * RANK_GAP);
            record.inferred = Some(inferred.into());
        }
        is_confirmed
    }

    /// Returns whether the `inferred` filters of a slot, indexed by sender, justify what the round has done there.
    ///
    /// A message that the round has dropped must still be dropped, and one that it has replaced must be in the class of
    /// its stand-in. The other messages were kept or never arrived, so their guessed classes do not matter.
    fn is_justified(&self, tables: &StepTables<'_>, node: usize, slot: usize, inferred: &[FilterId]) -> bool {
        let record = &self.slots[node][slot];
        for (sender, (&used, &inferred)) in record.filters.iter().zip(inferred).enumerate() {
            if used == inferred {
                continue;
            }

            let classes = self.filters.places(inferred);
            let places = self.filters.places(used).iter().zip(classes).zip(tables.channel(sender, node));
            for ((&stand_in, &class), &message_id) in places {
                if !record.has_filtered(tables.address(message_id).column) {
                    continue;
                }
                let assumed_class = if stand_in == DEAD { DEAD } else { classes[stand_in as usize] };
                if assumed_class != class {
                    return false;
                }
            }
        }
        true
    }

    /// Gives all slots of an orbit the least of their ranks, so that a state has the same priority as its images. Most
    /// edges still follow these ranks.
    fn rank_orbits(&mut self, tables: &mut StepTables<'_>, orders: &[Vec<usize>]) {
        for (node, order) in orders.iter().enumerate() {
            for &slot in order {
                let orbit = tables.images().orbit(node, slot as Word);
                if orbit[0] != (node, slot as Word) {
                    continue;
                }

                let least = orbit.iter().map(|(node, slot)| self.rank(*node, *slot)).min();
                for &(node, slot) in orbit {
                    self.slots[node][slot as usize].rank = least;
                }
            }
        }
    }
}

/// Reports to the trials which messages have arrived at the slots in `order`: those whose delivery there was computed, and
/// those that the round has replaced or dropped there. `records` is indexed by the slots of `node`.
fn add_arrivals(
    trials: &mut Trials,
    tables: &mut StepTables<'_>,
    node: usize,
    records: &[SlotRecord],
    order: &[usize],
) {
    let messages: Vec<_> = (0..tables.node_count()).flat_map(|sender| tables.channel(sender, node)).copied().collect();
    for &slot in order {
        for &message_id in &messages {
            let column = tables.address(message_id).column;
            let is_effective = tables.is_effective(node, slot as Word, column);
            if is_effective.is_some() || records[slot].has_filtered(column) {
                trials.add_arrival(tables, slot as Word, message_id, is_effective == Some(true));
            }
        }
    }
}
