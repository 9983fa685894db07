//! Blocks that stay with the worker that found them.
//!
//! Suppose that a worker has found 100 blocks of a level. It puts them on its [`Shelf`] in *parcels* of 40, 40 and 20,
//! and sends a [`Receipt`] for each. The leader's level then has 100 blocks with only their counts and bounds. Reading one
//! fetches its parcel, so paths and the graph for liveness need not know where a block is.
//!
//! The shelf has its own thread and channel, because the leader also reads it after the search.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use quorate_system::cancel;
use serde::{Deserialize, Serialize};

use super::super::block::{self, Block, RemoteBlocks};
use super::super::disk::reading;
use super::super::exploration::StopReason;
use super::super::halt::Halt;
use super::message::{self, Channel, LEADER, Link, Receipt};

/// How many fetched parcels the leader keeps. Threads take the blocks of a level in order, so they need only the latest.
const RECENT_PARCELS: usize = 4;
/// How long the leader waits for a parcel, unless a limit or a signal ends the wait earlier.
const PATIENCE: Duration = Duration::from_secs(60);

/// From the leader to a shelf.
#[derive(Debug, Serialize, Deserialize)]
enum Request {
    Read { number: u64 },
    Free { number: u64 },
    Close,
}

/// The answer to [`Request::Read`].
#[derive(Debug, Serialize, Deserialize)]
enum Answer {
    /// The data is the blocks.
    Blocks,
    Unreadable {
        reason: String,
    },
}

/// The parcels of one worker.
#[derive(Default)]
pub(super) struct Shelf(Mutex<Contents>);

#[derive(Default)]
struct Contents {
    /// By number.
    parcels: BTreeMap<u64, Vec<Block>>,
    last_number: u64,
    memory_bytes: usize,
}

impl Shelf {
    /// Keeps blocks until the leader frees them.
    pub(super) fn put(&self, blocks: &[Block]) -> Receipt {
        let mut contents = self.0.lock();
        contents.last_number += 1;
        contents.memory_bytes += block::memory_bytes(blocks);

        let number = contents.last_number;
        contents.parcels.insert(number, blocks.to_vec());
        Receipt { number, blocks: blocks.iter().map(Block::outline).collect() }
    }

    pub(super) fn memory_bytes(&self) -> usize {
        self.0.lock().memory_bytes
    }

    /// Answers the leader's requests until it closes the shelf.
    pub(super) fn serve(&self, link: &dyn Link) -> Result<(), Halt> {
        loop {
            match message::receive_on(link, LEADER, Channel::Parcels, &|| Ok(()))?.0 {
                Request::Read { number } => self.send(link, number),
                Request::Free { number } => self.free(number),
                Request::Close => return Ok(()),
            }
        }
    }

    fn send(&self, link: &dyn Link, number: u64) {
        let blocks = self.0.lock().parcels[&number].clone();
        match reading(|| message::encode_blocks(&blocks)) {
            Ok(data) => message::send_on(link, LEADER, Channel::Parcels, &Answer::Blocks, &data),
            Err(lost) => {
                message::send_on(link, LEADER, Channel::Parcels, &Answer::Unreadable { reason: lost.to_string() }, &[]);
            }
        }
    }

    fn free(&self, number: u64) {
        let mut contents = self.0.lock();
        let blocks = contents.parcels.remove(&number).unwrap_or_default();
        contents.memory_bytes -= block::memory_bytes(&blocks);
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ParcelId {
    worker: usize,
    number: u64,
}

/// The leader's access to all shelves. Dropping it releases the workers for the next search.
pub(super) struct Shelves {
    link: Arc<dyn Link>,
    /// The latest parcel comes first. The lock is held during a fetch, so an answer belongs to the last request.
    recent: Mutex<VecDeque<(ParcelId, Vec<u8>)>>,
}

impl Shelves {
    pub(super) fn new(link: &Arc<dyn Link>) -> Arc<Self> {
        Arc::new(Self { link: Arc::clone(link), recent: Mutex::default() })
    }

    /// The blocks that stand for those of a parcel.
    pub(super) fn blocks(self: &Arc<Self>, worker: usize, receipt: Receipt) -> impl Iterator<Item = Block> {
        let parcel = Arc::new(Parcel { shelves: Arc::clone(self), id: ParcelId { worker, number: receipt.number } });
        receipt.blocks.into_iter().enumerate().map(move |(ix, outline)| Block::remote(outline, parcel.clone(), ix))
    }

    fn request(&self, worker: usize, request: &Request) {
        message::send_on(&*self.link, worker, Channel::Parcels, request, &[]);
    }

    fn fetch(&self, ParcelId { worker, number }: ParcelId) -> Result<Vec<u8>, Halt> {
        self.request(worker, &Request::Read { number });

        let since = Instant::now();
        match message::receive_on(&*self.link, worker, Channel::Parcels, &|| may_wait(since))? {
            (Answer::Blocks, data) => Ok(data),
            (Answer::Unreadable { reason }, _) => {
                Err(Halt::of_peer(format!("{} failed: {reason}", self.link.name(worker))))
            }
        }
    }
}

/// Succeeds while this thread may continue to wait for a parcel.
fn may_wait(since: Instant) -> Result<(), StopReason> {
    Ok(cancel::within(Some(since + PATIENCE), cancel::point)?)
}

impl Drop for Shelves {
    fn drop(&mut self) {
        for worker in LEADER + 1..self.link.process_count() {
            self.request(worker, &Request::Close);
        }
        self.link.release();
    }
}

/// Some blocks on a worker. Dropping it frees them there.
struct Parcel {
    shelves: Arc<Shelves>,
    id: ParcelId,
}

impl RemoteBlocks for Parcel {
    /// If the worker is lost, it unwinds to [`fetching`].
    fn read(&self, block_ix: usize) -> Vec<u8> {
        let mut recent = self.shelves.recent.lock();
        if recent.iter().all(|(id, _)| *id != self.id) {
            let data = self.shelves.fetch(self.id).unwrap_or_else(|halt| resume_unwind(Box::new(halt)));
            recent.truncate(RECENT_PARCELS - 1);
            recent.push_front((self.id, data));
        }

        let (_, data) = recent.iter().find(|(id, _)| *id == self.id).expect("the parcel has been fetched");
        message::split_blocks(data).nth(block_ix).expect("the receipt lists this block").to_vec()
    }
}

impl Drop for Parcel {
    fn drop(&mut self) {
        self.shelves.request(self.id.worker, &Request::Free { number: self.id.number });
    }
}

impl fmt::Debug for Parcel {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(out)
    }
}

/// Runs work that reads levels, of which workers may keep a part.
///
/// # Errors
/// If a worker's blocks could not be read.
pub(in super::super) fn fetching<T>(work: impl FnOnce() -> T) -> Result<T, Halt> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|payload| *payload.downcast().unwrap_or_else(|it| resume_unwind(it)))
}
