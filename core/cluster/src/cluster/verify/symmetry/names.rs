//! The images of values, and the check that renaming is a group action.
//!
//! A `Rename` that resets or sorts a field breaks this, possibly without affecting any handler, and its images may have no
//! end. It is enough that the exchanges satisfy the relations of the symmetric group, on each value and all its images.

use std::ops::Range;

use quorate_system::parallel;
use quorate_system::store::Numbered;
use quorate_system::system::{Unverified, VerifierPoll, Word};

use crate::behaviour::Kind;
use crate::cluster::nodes::NodeGraphs;

/// The work of renaming one value, in steps of the full search.
const RENAME_WORK: u64 = 20;
/// The values that each thread renames between two polls.
const POLL_VALUES: usize = 256;
/// Fewer calls of the model take less time than waking another thread.
const PARALLEL_CALLS_MIN: usize = 256;

/// Something that can be renamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Named {
    /// A node, and one of its states.
    State(u8, u32),
    /// A node, and a message to it.
    Message(u8, u32),
    History(Word),
    /// By their number in the behaviour.
    Facts(u32),
}

/// The index of a value in [`Names`].
pub(super) type Name = u32;

/// The permutation that swaps two nodes.
pub(super) struct Exchange {
    pair: [usize; 2],
    images: Box<[u8]>,
    /// Its place in a row of images.
    column: usize,
    /// Its number in the group, if the cluster has one.
    permutation: Option<usize>,
}

impl Exchange {
    pub(super) fn pair(&self) -> [usize; 2] {
        self.pair
    }

    /// The new id of each node.
    pub(super) fn images(&self) -> &[u8] {
        &self.images
    }

    pub(super) fn refuted(&self, sentence: String) -> Unverified {
        Unverified::Refuted { pair: self.pair, sentence }
    }

    /// How often this exchange and the other must alternate to change nothing.
    fn order_with(&self, other: &Self) -> usize {
        match self.pair.iter().filter(|node| other.pair.contains(node)).count() {
            0 => 2,
            1 => 3,
            _ => 1,
        }
    }
}

pub(super) struct Names<'a> {
    graphs: &'a NodeGraphs,
    exchanges: Vec<Exchange>,
    values: Numbered<Named>,
    /// A row for each of the first values.
    images: Vec<Name>,
    row_len: usize,
    /// The number of values that satisfy the relations.
    lawful_count: usize,
    /// How much of the tables was added: the states and the messages of each node, and the histories.
    added_counts: Vec<[u32; 2]>,
    added_history_count: u32,
}

impl<'a> Names<'a> {
    pub(super) fn new(graphs: &'a NodeGraphs, pairs: &[[usize; 2]]) -> Self {
        let exchange = |(column, pair): (usize, &[usize; 2])| {
            let images = graphs.exchanged_ids(*pair);
            let group = graphs.rules().group();
            let permutation = group.and_then(|it| it.exchanges().iter().copied().find(|ix| *it.images(*ix) == *images));
            Exchange { pair: *pair, images, column, permutation }
        };
        Self {
            graphs,
            exchanges: pairs.iter().enumerate().map(exchange).collect(),
            values: Numbered::default(),
            images: Vec::new(),
            row_len: pairs.len(),
            lawful_count: 0,
            added_counts: vec![[0; 2]; graphs.rules().node_count()],
            added_history_count: 0,
        }
    }

    pub(super) fn graphs(&self) -> &'a NodeGraphs {
        self.graphs
    }

    pub(super) fn exchanges(&self) -> &[Exchange] {
        &self.exchanges
    }

    /// Keeps only the exchanges of these pairs. Returns whether it has them all.
    pub(super) fn narrow(&mut self, pairs: &[[usize; 2]]) -> bool {
        self.exchanges.retain(|exchange| pairs.contains(&exchange.pair));
        self.exchanges.len() == pairs.len()
    }

    pub(super) fn compare_channels(&self) -> Result<(), Unverified> {
        let differs = |it: &&Exchange| !self.graphs.channels().are_kept_by(&**self.graphs.behaviour(), &it.images);
        let refuted = |it: &Exchange| Err(it.refuted("interchangeable nodes have different connections".to_owned()));
        self.exchanges.iter().find(differs).map_or(Ok(()), refuted)
    }

    /// Adds a value. It has images after the next [`close`](Self::close).
    pub(super) fn name(&mut self, value: Named) -> Name {
        self.values.insert_full(value).0 as Name
    }

    pub(super) fn value(&self, name: Name) -> Named {
        self.values[name as usize]
    }

    /// A hash that is the same in each cluster of the instance.
    pub(super) fn hash(&self, name: Name) -> u32 {
        let graphs = self.graphs;
        match self.value(name) {
            Named::State(node, state) => graphs.sum_of_state(graphs.state(node.into(), state)) ^ u32::from(node),
            Named::Message(node, sent) => graphs.sum_of_value(Kind::Message, graphs.message(node.into(), sent).message),
            Named::History(history) => graphs.sum_of_value(Kind::History, graphs.history(history)),
            Named::Facts(facts) => graphs.sum_of_value(Kind::Facts, facts),
        }
    }

    #[inline]
    pub(super) fn image(&self, name: Name, exchange: &Exchange) -> Name {
        self.images[name as usize * self.row_len + exchange.column]
    }

    /// The image under an exchange of the cluster's group.
    pub(super) fn image_in_group(&self, name: Name, permutation: usize) -> Name {
        let exchange = self.exchanges.iter().find(|it| it.permutation == Some(permutation));
        self.image(name, exchange.expect("all exchanges of the group are verified"))
    }

    /// Adds all states and messages of the graphs.
    pub(super) fn add_tables(&mut self, with_histories: bool) {
        for (node, added) in self.added_counts.iter_mut().enumerate() {
            let counts = [self.graphs.state_count(node) as u32, self.graphs.message_count(node) as u32];
            self.values.extend((added[0]..counts[0]).map(|state| Named::State(node as u8, state)));
            self.values.extend((added[1]..counts[1]).map(|message| Named::Message(node as u8, message)));
            *added = counts;
        }
        if with_histories {
            let count = self.graphs.history_count() as u32;
            self.values.extend((self.added_history_count..count).map(Named::History));
            self.added_history_count = count;
        }
    }

    /// Runs loops that make so many calls of the model, and enter nothing into the tables of the cluster. In a reduction
    /// they get its spare threads, unless each thread would need an interpreter of its own.
    pub(super) fn in_parallel<T: Send>(&self, call_count: usize, loops: impl FnOnce() -> T + Send) -> T {
        let is_worth_threads = call_count >= PARALLEL_CALLS_MIN && !self.graphs.behaviour().is_dynamic();
        if is_worth_threads { parallel::on_spare_threads(loops) } else { loops() }
    }

    /// Lets the model rename the histories among these values, which is most of the work on their images. The results
    /// are remembered, so [`close`](Self::close) then only numbers them.
    fn rename_histories(&self, range: Range<usize>) {
        let mut histories = Vec::new();
        for value in &self.values[range] {
            if let Named::History(history) = value {
                histories.push(self.graphs.history(*history));
            }
        }

        self.in_parallel(histories.len() * self.exchanges.len(), || {
            parallel::for_each_index(histories.len(), &|ix| {
                for exchange in &self.exchanges {
                    self.graphs.rename(Kind::History, histories[ix], exchange.images());
                }
            });
        });
    }

    /// Adds all images of the values, and checks the relations on them.
    pub(super) fn close(&mut self, poll: VerifierPoll<'_>) -> Result<(), Unverified> {
        while self.lawful_count < self.values.len() {
            let start = self.images.len() / self.row_len;
            let end = self.values.len().min(start + POLL_VALUES * parallel::thread_count());
            debug_assert!(start < end, "a relation waits only for a value without images");
            self.rename_histories(start..end);
            let row = |ix| self.exchanges.iter().map(|it| self.renamed(self.values[ix], it)).collect::<Vec<_>>();
            let rows = parallel::map(start..end, row);
            self.images.resize(end * self.row_len, Name::MAX);
            for (ix, row) in (start..).zip(rows) {
                for (exchange, image) in self.exchanges.iter().zip(row) {
                    self.images[ix * self.row_len + exchange.column] = self.values.insert_full(image).0 as Name;
                }
            }
            while self.is_lawful(self.lawful_count as Name)? {
                self.lawful_count += 1;
            }
            let work = ((end - start) * self.exchanges.len()) as u64 * RENAME_WORK;
            poll(work, self.bytes()).ok_or(Unverified::Stopped)?;
        }
        Ok(())
    }

    fn renamed(&self, value: Named, exchange: &Exchange) -> Named {
        let graphs = self.graphs;
        let images = exchange.images();
        // A cluster with a group may write a checkpoint, which needs the origin of each value in the journal.
        match (value, graphs.rules().group().zip(exchange.permutation)) {
            (Named::State(node, state), Some((group, ix))) => {
                Named::State(images[usize::from(node)], graphs.image_of_state(group, node.into(), state, ix))
            }
            (Named::State(node, state), None) => {
                Named::State(images[usize::from(node)], graphs.state_under(images, node.into(), state))
            }
            (Named::Message(node, message), Some((group, ix))) => {
                Named::Message(images[usize::from(node)], graphs.image_of_message(group, node.into(), message, ix))
            }
            (Named::Message(node, message), None) => {
                Named::Message(images[usize::from(node)], graphs.message_under(images, node.into(), message))
            }
            (Named::History(history), Some((group, ix))) => Named::History(graphs.image_of_history(group, history, ix)),
            (Named::History(history), None) => Named::History(graphs.history_under(images, history)),
            (Named::Facts(facts), _) => Named::Facts(graphs.rename(Kind::Facts, facts, images)),
        }
    }

    /// Whether a value satisfies the relations. `false` if they lead to one that has no images yet.
    fn is_lawful(&self, name: Name) -> Result<bool, Unverified> {
        let image = |name: Name, it: &Exchange| self.images.get(name as usize * self.row_len + it.column).copied();
        for (ix, one) in self.exchanges.iter().enumerate() {
            for other in self.exchanges[..=ix].iter().rev() {
                match (0..one.order_with(other)).try_fold(name, |name, _| image(image(name, one)?, other)) {
                    None => return Ok(false),
                    Some(end) if end == name => {}
                    Some(_) => return Err(one.refuted(self.mistake(name))),
                }
            }
        }
        Ok(true)
    }

    pub(super) fn text(&self, name: Name) -> String {
        let graphs = self.graphs;
        let text = |kind, number| graphs.behaviour().text(kind, number);
        match self.value(name) {
            Named::State(node, state) => graphs.described(graphs.state(node.into(), state)),
            Named::Message(node, message) => text(Kind::Message, graphs.message(node.into(), message).message),
            Named::History(history) => text(Kind::History, graphs.history(history)),
            Named::Facts(facts) => text(Kind::Facts, facts),
        }
    }

    pub(super) fn mistake(&self, name: Name) -> String {
        format!(
            "renaming {} by two permutations in turn differs from renaming it by their composition",
            self.text(name)
        )
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.values.capacity() * 32 + self.images.capacity() * size_of::<Name>()
    }
}

impl Named {
    /// The number in its table.
    pub(super) fn number(self) -> u32 {
        let (Self::State(_, number) | Self::Message(_, number) | Self::History(number) | Self::Facts(number)) = self;
        number
    }

    /// The node and the number of a state or a message.
    pub(super) fn at_node(self) -> (usize, u32) {
        match self {
            Self::State(node, number) | Self::Message(node, number) => (node.into(), number),
            Self::History(_) | Self::Facts(_) => unreachable!("the history belongs to no node"),
        }
    }
}
