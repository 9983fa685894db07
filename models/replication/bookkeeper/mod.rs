//! BookKeeper's ledger recovery: a reader closes a replicated log while its writer may still be running.
//!
//! The writer sends each entry to all bookies, and confirms it when an *ack quorum* has stored it. A reader that takes
//! over first *fences* so many bookies that the others are no ack quorum. It then reads forward from the last entry
//! that is known to be confirmed, and writes back each entry that it finds. It closes the ledger before the first
//! entry that so many bookies lack that the others are no ack quorum.
//!
//! Each of these reads must fence too. Otherwise a bookie that missed the fence can report an entry as missing and
//! then store it: `quorate check bookkeeper --deviation read-without-fence`.
//!
//! **Source.** [*The BookKeeper protocol*](https://bookkeeper.apache.org/archives/docs/r4.4.0/bookkeeperProtocol.html),
//! with the [fencing recovery reads](https://github.com/apache/bookkeeper/pull/2616) of release 4.14.
//!
//! # Not modelled
//!
//! - Striping and ensemble changes: every entry goes to the same bookies.
//! - The metadata store, competing readers, and a writer that closes its ledger. The reader's disk stands for the
//!   metadata.
//! - Error replies, retries and liveness. A rejected write gets no reply.
//! - Reading ahead. The reader waits for each write-back before its next read.
//! - Concurrency within a bookie. Checking the fence, writing and replying are one step, as under a lock on the ledger.
//!
//! | file | what |
//! |---|---|
//! | `member` | bookies, the writer and the reader |
//! | `properties` | the properties |

mod member;
mod properties;

use quorate::Envelope;
use quorate::model::Node;

pub use member::{Entry, Ledger, Recovery, Stored};

quorate::protocol! {
    /// BookKeeper's ledger recovery.
    pub protocol Bookkeeper;
    source "Apache BookKeeper, The BookKeeper protocol, with the fencing recovery reads of release 4.14";
    modelled "a writer with an ack quorum and pipelined entries; a reader that fences the bookies, reads forward, \
              writes back and closes the ledger; restarts from disk";
    left_out "striping and ensemble changes; the metadata store and competing readers; error replies, retries and \
              liveness";

    /// The size of the ensemble and of the ledger.
    #[non_exhaustive]
    params {
        /// Number of bookies: the size of the ensemble and of the write quorum.
        bookies = 3 in 1..=5,
        /// Number of bookies that must store an entry before it is confirmed.
        ack_quorum = 2 in 1..=5,
        /// Number of entries that the writer adds.
        entries = 1 in 1..=3,
        /// Number of entries that may be unconfirmed at once.
        window = 1 in 1..=3,
    }

    /// Mistakes of a bookie or the reader.
    #[non_exhaustive]
    deviations {
        /// A recovery read does not fence the bookie.
        ReadWithoutFence breaks confirmed_kept,
        /// A bookie does not save that it is fenced.
        ForgetFence breaks confirmed_kept,
        /// The reader closes the ledger as soon as one bookie lacks the next entry.
        CloseOnOneMiss breaks confirmed_kept,
        /// The reader does not write back the entries that it finds.
        NoWriteBack breaks closed_replicated,
    }

    require params.ack_quorum <= params.bookies,
        "`ack_quorum` is {}, but there are only {} bookies", params.ack_quorum, params.bookies;

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// Writer to bookie: store an entry.
        Add {
            /// The new entry.
            entry: Entry,
            /// The last entry that the writer has confirmed.
            confirmed: Entry,
        },
        /// Reader to bookie: store this entry, even if fenced.
        WriteBack(Entry),
        /// From a bookie: this entry is on disk.
        Added(Entry),
        /// Reader to bookie: reject the writer from now on.
        Fence,
        /// From a bookie: it is fenced, and knows that this entry is confirmed.
        Fenced(Entry),
        /// Reader to bookie: a recovery read.
        Read(Entry),
        /// From a bookie: it has this entry.
        Found(Entry),
        /// From a bookie: it lacks this entry.
        Missing(Entry),
    }

    /// A storage server.
    type Bookie = Ledger;
    /// The client that suspects the writer and recovers the ledger.
    type Reader = Recovery;

    role bookie: [Bookie; params.bookies] from Ledger::default();
    /// The client that created the ledger. It does not write to it again after a restart.
    role writer: Writer {
        /// The bookies that have acknowledged each entry that it has sent.
        acks: Vec<Ids>,
    }
    role reader: Reader from Recovery::Fencing(0, Ids::EMPTY);
    storage Stored;
    tagged;
    symmetric bookie;
    // A request may be lost with its connection, so a later one may arrive without it.
    network Unordered;
    properties properties::all();

    labels {
        message {
            Msg::Add { entry, confirmed } => "add entry {entry}, last confirmed {confirmed}",
            Msg::WriteBack(entry) => "recovery add of entry {entry}",
            Msg::Added(entry) => "entry {entry} is stored",
            Msg::Fence => "fence the ledger",
            Msg::Fenced(entry) => "fenced, last confirmed {entry}",
            Msg::Read(entry) => "recovery read of entry {entry}",
            Msg::Found(entry) => "has entry {entry}",
            Msg::Missing(entry) => "no such entry {entry}",
        }
        note {
            (State::Reader(_), State::Reader(Recovery::Closed(last))) =>
                Some(format!("closes the ledger at entry {last}")),
        }
    }

    impl {
        /// Fences, confirmations and the end of the ledger are permanent.
        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            match (node.storage, message.msg) {
                (Some(Stored::Bookie(ledger)), Msg::Add { .. }) => ledger.is_fenced,
                (Some(Stored::Confirmed(confirmed)), Msg::Added(entry)) => entry <= *confirmed,
                (Some(Stored::Closed(_)), _) => true,
                _ => false,
            }
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Bookkeeper>;

impl Params {
    /// The smallest number of bookies that includes a member of every ack quorum.
    fn coverage(&self) -> usize {
        self.bookies - self.ack_quorum + 1
    }
}
