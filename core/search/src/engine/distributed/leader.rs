//! The leader's end of a distributed search.

use std::sync::Arc;

use quorate_system::memory;
use quorate_system::parallel;
use quorate_system::system::{PropertySet, Word};

use super::super::block::Block;
use super::super::dictionary::UNKNOWN;
use super::super::disk::ScratchFile;
use super::super::expand::{Expander, Open, Tally};
use super::super::exploration::StopReason;
use super::super::halt::Halt;
use super::super::level::Level;
use super::super::progress::Frontier;
use super::super::space::{Space, store};
use super::member::{BATCH, Member};
use super::message::{self, Assignment, Definition, Link, Order, Reply};
use super::shelf::Shelves;

/// Where the workers' shares of the finished levels are kept.
pub(in super::super) enum LevelPlace {
    /// They stay with the workers, and are lost with them.
    Workers,
    /// The leader has them: in this file, and in memory if that cannot be written.
    Leader(Option<Arc<ScratchFile>>),
}

/// Directs the workers. Dropping it ends their search.
pub(in super::super) struct Leader<'a> {
    member: Member<'a>,
    place: LevelPlace,
    shelves: Arc<Shelves>,
    /// Whether the workers owe a reply.
    is_waiting: bool,
    /// What the workers last reported, together.
    pub(in super::super) of_workers: Frontier,
}

impl<'a> Leader<'a> {
    /// Divides the states of `space` among all processes. Workers build their system from `job` and `tables`.
    pub(in super::super) fn start(
        link: &'a Arc<dyn Link>,
        job: &str,
        tables: Vec<u32>,
        place: LevelPlace,
        space: &mut Space<'a>,
    ) -> Result<Self, Halt> {
        if link.shares_memory() {
            space.budget_bytes = memory::part_of(space.budget_bytes, link.process_count());
        }
        let assignment = Assignment {
            job: job.to_owned(),
            packing: (*space.packing).clone(),
            keeps_levels: matches!(place, LevelPlace::Workers),
            memory_bytes: link.shares_memory().then_some(space.budget_bytes),
        };
        let mut leader = Self {
            member: Member::new(&**link, space),
            place,
            shelves: Shelves::new(link),
            is_waiting: false,
            of_workers: Frontier::default(),
        };
        leader.order(&Order::Start(assignment), &message::encode_words(&tables));
        drop(tables);

        let owned = space.refill()?;
        leader.member.set_frontier(space, owned);
        leader.replies()?;

        let (last, earlier) = space.levels.split_last().expect("a search has a level");
        leader.member.define_as_is(last);
        let earlier: Vec<Block> = earlier.iter().flat_map(|level| level.blocks()).cloned().collect();
        for (blocks, is_frontier) in [(&earlier[..], false), (last.blocks(), true)] {
            for blocks in blocks.chunks(space.message_blocks()) {
                leader.order(&Order::Fill { is_frontier }, &message::encode_blocks(blocks));
                leader.replies()?;
                (space.resources.poll)()?;
            }
        }
        Ok(leader)
    }

    fn order(&mut self, order: &Order, data: &[u8]) {
        self.member.others().for_each(|worker| message::send(self.member.link, worker, order, data));
        self.is_waiting = true;
    }

    fn replies(&mut self) -> Result<Vec<(Reply, Vec<u8>)>, Halt> {
        let link = self.member.link;
        self.is_waiting = false;
        let replies: Vec<(Reply, Vec<u8>)> = self
            .member
            .others()
            .map(|worker| message::receive(link, worker, self.member.poll))
            .collect::<Result<_, _>>()?;
        self.of_workers = Frontier::default();
        for (worker, (reply, _)) in self.member.others().zip(&replies) {
            self.of_workers.add(reply.frontier);
            if reply.is_out_of_memory {
                let note = format!("{} is out of memory; it needs more --memory, or --disk", link.name(worker));
                return Err(Halt { reason: StopReason::Memory, note: Some(note) });
            }
        }
        Ok(replies)
    }

    /// Expands one round on all processes. Also returns whether the level has another.
    pub(in super::super) fn round(&mut self, space: &mut Space<'_>, open: Open) -> Result<(Tally, bool), Halt> {
        if !self.is_waiting {
            self.order(&Order::Expand { open }, &[]);
        }
        let mut tally = self.member.expand(space, open);
        let mut notable = std::mem::take(&mut tally.notable);
        let mut has_more = self.member.has_more();
        for (reply, data) in self.replies()? {
            tally.counts.add(&reply.counts);
            has_more |= reply.has_more;
            notable.extend(message::decode_words(&data));
        }
        let definitions = self.examine(space, open, &notable, &mut tally);
        // The order goes first, so that it does not queue behind the keys.
        self.order(&Order::Define { is_last: !has_more }, &message::encode_words(&definitions));
        self.member.send_keys(space)?;
        self.member.absorb(space, usize::from(has_more))?;
        Ok((tally, has_more))
    }

    /// Expands the notable states, adds their findings to `tally`, and defines the words of their successors.
    fn examine(&mut self, space: &Space<'_>, open: Open, notable: &[Word], tally: &mut Tally) -> Vec<Word> {
        let system = space.system;
        let dictionary = &self.member.dictionary;
        let examined = parallel::map(notable.chunks(BATCH * system.word_count()), |states| {
            let mut expander = Expander::new(system, open, None);
            let mut unknown = Vec::new();
            for state in states.chunks_exact(system.word_count()) {
                expander.expand(state);
                for (edit_ix, &(position, word)) in expander.successors.edits().iter().enumerate() {
                    if dictionary.shared(position as usize, word) == UNKNOWN {
                        unknown.push(Definition { state, edit_ix, position: position as usize, word });
                    }
                }
            }
            (expander.tally, unknown)
        });
        let mut definitions = Vec::new();
        for (Tally { stuck, stepped, .. }, unknown) in examined {
            tally.add(Tally { stuck, stepped, ..Tally::default() });
            for definition @ Definition { position, word, .. } in unknown {
                if self.member.dictionary.shared(position, word) == UNKNOWN {
                    self.member.define(position, word, word);
                    definition.write(&mut definitions);
                }
            }
        }
        definitions
    }

    /// Adds the workers' shares of the new level to the leader's own `blocks`.
    pub(in super::super) fn gather(&mut self, space: &Space<'_>, blocks: &mut Vec<Block>) -> Result<(), Halt> {
        self.member.set_frontier(space, blocks.clone());
        self.store(blocks);
        loop {
            let mut has_more = false;
            for (worker, (reply, data)) in self.member.others().zip(self.replies()?) {
                has_more |= reply.has_more;
                if let Some(receipt) = reply.receipt {
                    blocks.extend(self.shelves.blocks(worker, receipt));
                } else {
                    let mut sent = message::decode_blocks(&data, space.packing.limb_count);
                    self.store(&mut sent);
                    blocks.extend(sent);
                }
            }
            if !has_more {
                return Ok(());
            }
            self.order(&Order::Fetch, &[]);
        }
    }

    /// Moves blocks to the leader's file, if it has one.
    fn store(&self, blocks: &mut [Block]) {
        if let LevelPlace::Leader(file) = &self.place {
            // The blocks stay valid in memory. The next checkpoint, or the next level on disk, reports a full disk.
            let _ = store(blocks, file.as_ref());
        }
    }

    /// Lets the workers evaluate properties on their shares of the last level, while `judge` gets the leader's. Returns
    /// its result, and the workers' notable states.
    pub(in super::super) fn judge<T>(
        &mut self,
        open: PropertySet,
        judge: impl FnOnce(&Level) -> T,
    ) -> Result<(T, Vec<Word>), Halt> {
        self.order(&Order::Judge { open }, &[]);
        let own = judge(&self.member.frontier);
        Ok((own, self.replies()?.iter().flat_map(|(_, data)| message::decode_words(data)).collect()))
    }
}

impl Drop for Leader<'_> {
    fn drop(&mut self) {
        // Leave the channels empty for the next search. If the link has failed, that search reports it.
        if self.is_waiting {
            let _ = self.replies();
        }
        self.order(&Order::End, &[]);
        let _ = self.member.discard_keys();
        // What follows the search may need the memory that the workers free before this reply.
        let _ = self.replies();
    }
}
