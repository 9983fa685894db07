//! The states that one process has found: the levels, the visited set, and the level under construction.
//!
//! With a disk, levels are stored there. If the set then outgrows its part of the memory, it is emptied, and from then
//! on it only removes recent duplicates. What passes it is a *candidate*, and the [`Sieve`] decides at the end of each
//! level which candidates are new.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use quorate_system::memory::Meter;
use quorate_system::parallel;
use quorate_system::system::{TransitionSystem, Word};

use super::block::{self, BLOCK_STATES, Block};
use super::dictionary::Dictionary;
use super::disk::ScratchFile;
use super::expand::{Open, Tally};
use super::exploration::{Effort, StopReason};
use super::halt::{Halt, Poll};
use super::key::Share;
use super::level::Level;
use super::packing::{Packing, raise};
use super::sieve::Sieve;
use super::visited::{Visited, Work, visited};

/// Blocks that are inserted together when the set is refilled.
const FILL_BLOCKS: usize = 32;
/// How many bytes of the memory limit allow one limb of a key in a buffer. Expanding a state yields many successors,
/// so it needs the most. Sorting and merging need a few copies of each key.
const EXPANDED_LIMB_BYTES: usize = 1_024;
const SORTED_LIMB_BYTES: usize = 128;
const MERGED_LIMB_BYTES: usize = 96;
/// With other processes, the successors of a state are also in the messages of two rounds, at both ends.
const EXCHANGED_LIMB_BYTES: usize = 8_192;
/// A message of blocks has a few copies for each process.
const SENT_LIMB_BYTES: usize = 512;
/// A sorted run may have one state for so many bytes of the visited set, which keeps it small beside the set.
const SET_BYTES_PER_RUN_STATE: usize = 192;
const RUN_BLOCKS_MIN: usize = 128;

/// Where a process keeps states, and for how long it may work.
#[derive(Clone, Copy)]
pub(super) struct SpaceResources<'a> {
    pub(super) memory: &'a Meter,
    pub(super) disk: Option<&'a Arc<ScratchFile>>,
    pub(super) poll: Poll<'a>,
}

pub(super) struct Space<'a> {
    pub(super) system: &'a dyn TransitionSystem,
    pub(super) resources: SpaceResources<'a>,
    /// The memory for the states and tables of this process: the limit, or its part of one that processes share.
    pub(super) budget_bytes: u64,
    /// The size of the [`Dictionary`] of a distributed search.
    pub(super) dictionary_bytes: usize,
    /// The states that this process inserts.
    pub(super) share: Share,
    pub(super) packing: Arc<Packing>,
    /// Indexed by depth, all of the packing's family. Levels that are no longer needed are empty.
    pub(super) levels: Vec<Arc<Level>>,
    pub(super) visited: Box<dyn Visited>,
    /// With a disk and other processes: all earlier states of this process's share.
    own: Vec<Arc<Level>>,
    /// The memory of `levels` and `own`. Adding it up in each round would be quadratic in the depth.
    level_bytes: usize,
    /// The part of the next level that has been sorted.
    next: Vec<Block>,
    /// Where candidates wait. `None` while the set has all states.
    candidates: Option<Arc<ScratchFile>>,
}

impl<'a> Space<'a> {
    pub(super) fn new(
        system: &'a dyn TransitionSystem,
        resources: SpaceResources<'a>,
        share: Share,
        packing: Arc<Packing>,
    ) -> Self {
        let visited = visited(system, &packing);
        Self {
            system,
            resources,
            budget_bytes: resources.memory.limit_bytes(),
            dictionary_bytes: 0,
            share,
            packing,
            levels: Vec::new(),
            visited,
            own: Vec::new(),
            level_bytes: 0,
            next: Vec::new(),
            candidates: None,
        }
    }

    /// Expands up to `count` blocks for each thread, and removes them from `blocks`.
    pub(super) fn expand(
        &mut self,
        blocks: &mut &[Block],
        count: usize,
        open: Open,
        dictionary: Option<&Dictionary>,
    ) -> Tally {
        let limb_bytes = if self.share == Share::ALL { EXPANDED_LIMB_BYTES } else { EXCHANGED_LIMB_BYTES };
        let count = count.min(self.blocks_within(limb_bytes)) * parallel::thread_count();
        let round = &blocks[..count.min(blocks.len())];
        let system = self.system;
        let memory = self.resources.memory;
        let work = Work { system, open, dictionary, blocks: round, next: AtomicUsize::new(0), memory };
        let mut tally = Tally::default();
        self.visited.expand(&work).into_iter().for_each(|of_thread| tally.add(of_thread));
        *blocks = &blocks[work.next.into_inner().min(round.len())..];
        tally
    }

    /// How many blocks a thread may hold if each limb of a key takes that many bytes of the memory limit.
    fn blocks_within(&self, limb_bytes: usize) -> usize {
        let block_bytes = BLOCK_STATES * self.packing.limb_count * limb_bytes * parallel::thread_count();
        (self.budget_bytes / block_bytes as u64).clamp(1, 1 << 11) as usize
    }

    /// How many blocks a message to another process may have.
    pub(super) fn message_blocks(&self) -> usize {
        self.blocks_within(SENT_LIMB_BYTES * self.share.process_count)
    }

    /// Widens the packing for these states, one after the other, and posts them.
    pub(super) fn post(&mut self, states: &[Word]) {
        if !states.is_empty() {
            let mut maxima = vec![0; self.system.word_count()];
            states.chunks_exact(maxima.len()).for_each(|state| raise(&mut maxima, state));
            self.widen(&maxima);
            states.chunks_exact(maxima.len()).for_each(|state| self.visited.post(state));
        }
    }

    /// Makes room for words up to `maxima`.
    pub(super) fn widen(&mut self, maxima: &[Word]) {
        let packing = Arc::new(self.packing.widened(maxima));
        if packing == self.packing {
            return;
        }
        if packing.limb_count != self.packing.limb_count {
            self.next.extend(self.visited.take_fresh());
        }
        if let Some(wider) = self.visited.widen(&packing) {
            self.visited = wider;
        }
        self.packing = packing;
    }

    /// Inserts the posted states of this process.
    pub(super) fn absorb(&mut self) -> io::Result<()> {
        self.visited.absorb(self.share);
        // Longer runs compress better, but are not compressed while they grow.
        let run_blocks = (self.visited.bytes() / SET_BYTES_PER_RUN_STATE / BLOCK_STATES)
            .max(RUN_BLOCKS_MIN)
            .min(self.blocks_within(SORTED_LIMB_BYTES));
        let is_full = self.is_set_full();
        if is_full || self.visited.fresh_count() >= run_blocks * BLOCK_STATES {
            let mut run = self.visited.take_fresh();
            store(&mut run, self.candidates.as_ref().or(self.resources.disk))?;
            self.next.extend(run);
        }
        if is_full { self.forget_set() } else { Ok(()) }
    }

    /// Whether the disk should take over. The set may double at any time, the allocator keeps much of what the set has
    /// freed, and the system counts about half of what its tables take.
    fn is_set_full(&self) -> bool {
        let bytes = || 5 * self.visited.bytes() + self.visited.round_bytes() + 2 * self.table_bytes();
        self.resources.disk.is_some() && bytes() as u64 > self.budget_bytes
    }

    fn table_bytes(&self) -> usize {
        self.system.internals().usage.table_bytes() + self.dictionary_bytes
    }

    fn forget_set(&mut self) -> io::Result<()> {
        if let (None, Some(disk)) = (&self.candidates, self.resources.disk) {
            self.candidates = Some(disk.sibling()?);
        }
        self.visited.clear();
        Ok(())
    }

    /// Inserts the states of a finished level. Returns those of this process.
    pub(super) fn fill(&mut self, blocks: &[Block]) -> Result<Vec<Block>, Halt> {
        let mut owned = Vec::new();
        for blocks in blocks.chunks(FILL_BLOCKS) {
            blocks.iter().for_each(|block| self.visited.post_block(block, self.share));
            self.visited.absorb(self.share);
            let mut run = self.visited.take_fresh();
            if self.share != Share::ALL {
                store(&mut run, self.resources.disk)?;
                owned.extend(run);
            }
            if self.is_set_full() {
                self.forget_set()?;
            }
            (self.resources.poll)()?;
            if self.visited.bytes() as u64 > self.budget_bytes {
                return Err(StopReason::Memory.into());
            }
        }
        Ok(if self.share == Share::ALL { blocks.to_vec() } else { self.note_own(owned) })
    }

    /// Remembers states of this process for the sieve, unless the levels have only such states.
    fn note_own(&mut self, blocks: Vec<Block>) -> Vec<Block> {
        if self.share != Share::ALL && self.resources.disk.is_some() {
            self.level_bytes += block::memory_bytes(&blocks);
            self.own.push(Level::new(&self.packing, blocks.clone()));
        }
        blocks
    }

    /// Builds the set again from the levels. Returns the states of the last level that this process owns.
    pub(super) fn refill(&mut self) -> Result<Vec<Block>, Halt> {
        self.drop_set();
        let levels = self.levels.clone();
        self.level_bytes = levels.iter().map(|level| level.bytes()).sum();
        let Some((last, earlier)) = levels.split_last() else { return Ok(Vec::new()) };
        for level in earlier {
            // The sieve reads the levels themselves.
            if self.candidates.is_none() || self.share != Share::ALL {
                self.fill(level.blocks())?;
            }
        }
        self.fill(last.blocks())
    }

    pub(super) fn push_level(&mut self, level: Arc<Level>) {
        self.level_bytes += level.bytes();
        self.levels.push(level);
    }

    pub(super) fn drop_level(&mut self, depth: usize) {
        self.level_bytes -= self.levels[depth].bytes();
        self.levels[depth] = Level::new(&self.packing, Vec::new());
    }

    /// Frees the set and the unfinished level.
    pub(super) fn drop_set(&mut self) {
        (self.visited, self.next) = (visited(self.system, &self.packing), Vec::new());
    }

    /// Makes the bits of each word adjacent, so that sorted keys share whole words. The set must be refilled.
    pub(super) fn compact(&mut self) {
        self.packing = Arc::new(self.packing.compacted());
        self.levels = parallel::map(self.levels.iter(), |level| level.repacked(&self.packing));
    }

    /// The states that are certainly in the next level.
    pub(super) fn next_count(&self) -> u64 {
        match self.candidates {
            Some(_) => 0,
            None => (self.visited.fresh_count() + block::state_count(&self.next)) as u64,
        }
    }

    /// Takes the new states.
    pub(super) fn take_next(&mut self) -> Result<Vec<Block>, Halt> {
        let mut next = std::mem::take(&mut self.next);
        next.extend(self.visited.take_fresh());
        let Some(candidates) = &mut self.candidates else {
            store(&mut next, self.resources.disk)?;
            return Ok(self.note_own(next));
        };
        // The old file is freed with its blocks.
        *candidates = candidates.sibling()?;
        self.visited.clear();
        let range_blocks =
            self.blocks_within(MERGED_LIMB_BYTES).min(next.len().div_ceil(4 * parallel::thread_count())).max(1);
        let known = if self.share == Share::ALL { &self.levels } else { &self.own };
        let sieve = Sieve { candidates: &next, known, limb_count: self.packing.limb_count, range_blocks };
        let mut new = Vec::new();
        sieve.run(&mut |mut blocks| {
            store(&mut blocks, self.resources.disk)?;
            new.extend(blocks);
            Ok((self.resources.poll)()?)
        })?;
        Ok(self.note_own(new))
    }

    /// Whether the last level has the same states as `other`, whose packing is of the same family.
    pub(super) fn last_level_equals(&self, other: &Level) -> bool {
        let known = &self.levels[self.levels.len() - 1..];
        let limb_count = self.packing.limb_count;
        let range_blocks = self.blocks_within(MERGED_LIMB_BYTES);
        let sieve = Sieve { candidates: other.blocks(), known, limb_count, range_blocks };
        let mut is_equal = known[0].state_count() == other.state_count();
        let compared = sieve.run(&mut |missing| {
            is_equal &= missing.is_empty();
            Ok(())
        });
        compared.is_ok() && is_equal
    }

    /// The memory in use now.
    pub(super) fn effort(&self) -> Effort {
        Effort {
            set_bytes: self.visited.bytes() as u64,
            level_bytes: (self.level_bytes + block::memory_bytes(&self.next)) as u64,
            round_bytes: self.visited.round_bytes() as u64,
            table_bytes: self.table_bytes() as u64,
            calls: 0,
        }
    }

    pub(super) fn disk_bytes(&self) -> u64 {
        self.resources.disk.into_iter().chain(&self.candidates).map(|file| file.bytes()).sum()
    }
}

/// Moves blocks to the disk, if there is one.
pub(super) fn store(blocks: &mut [Block], disk: Option<&Arc<ScratchFile>>) -> io::Result<()> {
    disk.map_or(Ok(()), |file| blocks.iter_mut().try_for_each(|block| block.store(file)))
}
