//! What the processes of a search say to each other: a line of JSON, followed by bulk data.
//!
//! Peers are authenticated and run the same executable, so the format has no version and bulk data is not validated.

use quorate_system::system::{PropertySet, Word};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::super::block::{Block, Outline};
use super::super::expand::{Counts, Open};
use super::super::exploration::StopReason;
use super::super::halt::{Halt, Poll};
use super::super::key::SHARD_COUNT;
use super::super::packing::Packing;
use super::super::progress::Frontier;

/// Each process owns at least one shard.
pub const PROCESSES_MAX: usize = SHARD_COUNT;
/// The index of the process that starts searches.
pub(super) const LEADER: usize = 0;

/// Messages between two processes keep their order within a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Channel {
    Control,
    Keys,
    Parcels,
}

impl Channel {
    pub const COUNT: usize = 3;
}

/// The end of the connections between all processes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LinkEnd {
    pub cause: LinkEndCause,
    /// What has happened, for the user.
    pub sentence: String,
}

/// Why the connections have ended. That decides the exit code of each process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkEndCause {
    /// The leader has no further search.
    Over,
    /// A process was stopped, or cannot be reached.
    Lost,
    /// A process has no room for its states.
    Full,
    /// A process cannot take part in the search.
    Failed,
    Panicked,
}

impl From<LinkEnd> for Halt {
    fn from(end: LinkEnd) -> Self {
        let reason = if end.cause == LinkEndCause::Full { StopReason::Memory } else { StopReason::Interrupted };
        Self { reason, note: Some(end.sentence) }
    }
}

impl From<Halt> for LinkEnd {
    fn from(halt: Halt) -> Self {
        let cause = if halt.reason == StopReason::Memory { LinkEndCause::Full } else { LinkEndCause::Failed };
        Self { cause, sentence: halt.note.unwrap_or_else(|| halt.reason.to_string()) }
    }
}

/// The connections of one process to all others.
pub trait Link: Send + Sync {
    fn process_ix(&self) -> usize;

    fn process_count(&self) -> usize;

    /// Whether the leader's limit on memory is for all processes together.
    fn shares_memory(&self) -> bool;

    /// How messages for the user call a process.
    fn name(&self, process_ix: usize) -> String;

    /// Reserves the workers for a search. `false` if they have failed, or an abandoned search still has them.
    fn claim(&self) -> bool;

    fn release(&self);

    /// Queues a message. A failure shows in [`receive`](Self::receive).
    fn send(&self, to: usize, channel: Channel, message: Vec<u8>);

    /// Waits for the next message of a process.
    ///
    /// # Errors
    /// If any process has failed, or if this one stays silent for long although the search `is_over`.
    fn receive(&self, from: usize, channel: Channel, is_over: &dyn Fn() -> bool) -> Result<Vec<u8>, LinkEnd>;
}

/// What a worker needs to know of a search.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Assignment {
    /// Describes the system.
    pub(super) job: String,
    pub(super) packing: Packing,
    /// Whether it keeps its blocks, and sends only receipts.
    pub(super) keeps_levels: bool,
    /// Its part of a limit that all processes share.
    pub(super) memory_bytes: Option<u64>,
}

/// From the leader to all workers.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Order {
    /// Begin a search. The data is the tables of the system.
    Start(Assignment),
    /// Insert your share of these blocks.
    Fill { is_frontier: bool },
    /// Expand the first round of a level, and reply with the notable states.
    Expand { open: Open },
    /// Learn these words and send your keys. Then expand another round, or finish the level.
    Define { is_last: bool },
    /// Reply with further blocks of the new level.
    Fetch,
    /// Reply with the states of the new level that are notable to these properties.
    Judge { open: PropertySet },
    /// The search is over. Free all but the shelf, and reply.
    End,
}

/// From a worker to the leader.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Reply {
    pub(super) counts: Counts,
    pub(super) frontier: Frontier,
    /// Whether blocks are left to expand or to fetch.
    pub(super) has_more: bool,
    pub(super) is_out_of_memory: bool,
    /// Stands for blocks that the worker keeps.
    pub(super) receipt: Option<Receipt>,
}

/// What the leader knows of a parcel: some blocks on the shelf of a worker.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Receipt {
    pub(super) number: u64,
    pub(super) blocks: Vec<Outline>,
}

/// Sends an order or a reply.
pub(super) fn send(link: &dyn Link, to: usize, head: &impl Serialize, data: &[u8]) {
    send_on(link, to, Channel::Control, head, data);
}

pub(super) fn send_on(link: &dyn Link, to: usize, channel: Channel, head: &impl Serialize, data: &[u8]) {
    let head = serde_json::to_string(head).expect("messages are plain data");
    link.send(to, channel, [head.as_bytes(), b"\n", data].concat());
}

/// Waits for an order or a reply.
pub(super) fn receive<T: DeserializeOwned>(link: &dyn Link, from: usize, poll: Poll<'_>) -> Result<(T, Vec<u8>), Halt> {
    receive_on(link, from, Channel::Control, poll)
}

pub(super) fn receive_on<T: DeserializeOwned>(
    link: &dyn Link,
    from: usize,
    channel: Channel,
    poll: Poll<'_>,
) -> Result<(T, Vec<u8>), Halt> {
    let mut message = link.receive(from, channel, &|| poll().is_err())?;
    let data = message.split_off(message.iter().position(|byte| *byte == b'\n').map_or(0, |at| at + 1));
    let head = serde_json::from_str(&String::from_utf8_lossy(&message)).and_then(serde_json::from_value);
    Ok((head.map_err(|error| Halt::of_peer(format!("{} sent a bad message: {error}", link.name(from))))?, data))
}

pub(super) fn encode_words(words: &[Word]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

pub(super) fn decode_words(data: &[u8]) -> Vec<Word> {
    data.as_chunks().0.iter().map(|word| Word::from_le_bytes(*word)).collect()
}

pub(super) fn encode_blocks(blocks: &[Block]) -> Vec<u8> {
    let mut data = Vec::new();
    for encoded in blocks.iter().map(Block::encoded) {
        data.extend((encoded.len() as u32).to_le_bytes());
        data.extend_from_slice(&encoded);
    }
    data
}

/// The encoded keys of each block in the result of [`encode_blocks`].
pub(super) fn split_blocks(mut data: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let (length, rest) = data.split_first_chunk()?;
        let (encoded, rest) = rest.split_at(u32::from_le_bytes(*length) as usize);
        data = rest;
        Some(encoded)
    })
}

pub(super) fn decode_blocks(data: &[u8], limb_count: usize) -> Vec<Block> {
    split_blocks(data).map(|encoded| Block::from_encoded(encoded, limb_count)).collect()
}

/// The shared number of a word: the one that an edit of a state's successors writes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Definition<'a> {
    pub(super) state: &'a [Word],
    pub(super) edit_ix: usize,
    pub(super) position: usize,
    pub(super) word: Word,
}

impl<'a> Definition<'a> {
    pub(super) fn write(&self, out: &mut Vec<Word>) {
        out.extend([self.edit_ix as Word, self.position as Word, self.word]);
        out.extend(self.state);
    }

    pub(super) fn read_all(words: &'a [Word], word_count: usize) -> Vec<Self> {
        let read = |row: &'a [Word]| Self {
            edit_ix: row[0] as usize,
            position: row[1] as usize,
            word: row[2],
            state: &row[3..],
        };
        words.chunks_exact(3 + word_count).map(read).collect()
    }
}
