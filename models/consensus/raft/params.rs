//! The parameters: sizes, bounds and extensions.

use quorate::Id;

use super::config::{Config, Members};
use super::log::Term;

quorate::choice_param! {
    /// The state in which a run starts.
    pub enum Start {
        /// There was no election yet, and all logs are empty.
        Empty = "empty",
        /// Server 0 leads in term 1 with the votes of all members, and all logs are empty.
        Leader = "leader",
        /// Figure 8 (b) of the paper, for three servers: server 0 led in term 1 and took its entries, server 1 led in
        /// term 2 and took one, and neither has sent any to anyone.
        Figure8 = "figure-8",
        /// Further on: server 0 led in terms 1 and 3 and had server 2 append two entries, server 1 led in terms 2 and 4
        /// and had server 0 replace them. What server 2 then answered to server 0 is still on its way.
        Overwritten = "overwritten",
        /// Three servers: server 0 leads in term 1 and has committed an entry and then the removal of server 2, with
        /// the help of server 1, which does not know that yet. Server 2 has appended nothing.
        Removed = "removed",
        /// Four servers: server 0 led in term 1, replicated an entry, and appended the removal of server 3 only to its
        /// own log. Servers 2 and 3 have just elected server 1 in term 2.
        Begun = "begun",
        /// Server 0 leads in term 1 and has committed one entry. All members have it, and only the leader knows that
        /// it is committed.
        Committed = "committed",
        /// Three servers: server 0 led in term 1 and took its entries, which no other server has. Server 2 has just
        /// elected server 1 in term 2.
        Deposed = "deposed",
        /// After `figure-8` with one entry: server 2 elected server 0 in term 3, which took another entry and
        /// restarted. Server 1 is still in term 2.
        Diverged = "diverged",
        /// Three servers: server 1 has elected server 0 in term 1. Server 2 is a candidate in the same term, and its
        /// request to server 1 is in flight.
        Contested = "contested",
        /// Three servers, two members: server 0 led in term 1, committed an entry and then the addition of server 2,
        /// and restarted. Server 2 is a learner that has only the first entry.
        Promoted = "promoted",
    }
}

quorate::choice_param! {
    /// How the configuration changes.
    pub enum Membership {
        /// It does not.
        Fixed = "fixed",
        /// A leader adds or removes one server at a time.
        Single = "single",
        /// A leader goes to any other configuration, through a joint one.
        Joint = "joint",
    }
}

quorate::choice_param! {
    /// To which configurations leaders change.
    pub enum Direction {
        /// To any.
        Any = "any",
        /// To a subset of the members.
        Fewer = "fewer",
        /// To more servers.
        More = "more",
    }
}

quorate::params! {
    /// The size of the cluster, the options, and the bounds.
    pub struct Params {
        /// Number of servers.
        pub servers: usize = 3, in 1..=7;
        /// The last term: a server in it starts no further election.
        pub terms: usize = 2, in 1..=1_000_000_000;
        /// How many servers, from the first on, have an election timer; 0 for all. The others only vote.
        pub candidates: usize = 0, in 0..=7;
        /// Number of entries that each leader takes from clients in its term.
        pub requests: usize = 1, in 0..=1_000_000_000;
        /// Whether each leader takes one read from a client in its term.
        pub reads: bool = false;
        /// Whether each leader serves one client in its term, which waits for each answer before its next request, and
        /// the answers are recorded for `linearizable`; else requests arrive at any time.
        pub clients: bool = false;
        /// The maximum number of entries in one message.
        pub batch: usize = 1, in 1..=1_000_000_000;
        /// Whether a leader also sends a heartbeat to a follower for which it has entries.
        pub heartbeats: bool = false;
        /// Whether a server that gets no answer sends its request again. Needed where messages may get lost; without a
        /// bound where the network does not duplicate.
        pub resends: bool = false;
        /// Whether a leader sends a new entry while its own disk still writes it: the write is a step of its own. Else
        /// the leader writes and sends in one step.
        pub parallel_write: bool = false;
        /// Whether a server asks for pre-votes before it starts an election.
        pub pre_vote: bool = false;
        /// Whether servers replace committed entries by a snapshot.
        pub compaction: bool = false;
        /// The state in which a run starts.
        pub start: Start = Start::Empty;
        /// How many servers, from the first on, are in the first configuration; 0 for all.
        pub members: usize = 0, in 0..=7;
        /// How the configuration changes.
        pub membership: Membership = Membership::Fixed;
        /// Number of changes that each leader begins in its term.
        pub changes: usize = 1, in 0..=3;
        /// To which configurations leaders change.
        pub direction: Direction = Direction::Any;
        /// The last term whose leader takes entries and begins changes; 0 for no limit. Later leaders only replicate.
        pub write_terms: usize = 0, in 0..=8;
        /// The only term with reads and leases; 0 for all terms.
        pub read_term: usize = 0, in 0..=8;
        /// Whether a server answers a vote request of an old term with its own term.
        pub refusals: bool = false;
        /// Whether a refused append says where the logs may agree. Otherwise the leader goes back by one entry.
        pub hints: bool = false;
        /// Whether a leader steps down if no quorum has answered it for an election timeout.
        pub check_quorum: bool = false;
        /// Whether a server that hears a leader ignores the vote requests of all other servers.
        pub sticky: bool = false;
        /// How often each leader asks for a lease in its term. Under a lease a read needs no messages. Needs `sticky`,
        /// and is safe only in timed mode.
        pub leases: usize = 0, in 0..=3;
        /// The duration of a lease, in ticks of the leader's clock.
        pub lease_ticks: usize = 1, in 1..=8;
        /// By how many ticks the minimum election timeout exceeds a lease, to allow for imperfect clocks.
        pub lease_margin: usize = 0, in 0..=8;
        /// Whether the last server takes one read in each term in which it follows, and asks the leader for its index.
        pub follower_reads: bool = false;
        /// Whether each leader may try once to transfer its leadership to another member.
        pub transfer: bool = false;
        /// Whether the servers outside the configuration receive the log, and are added only when they have caught up.
        pub learners: bool = false;
        /// Whether a server keeps its configuration apart from the log: the latest in memory, the committed on disk.
        pub stored_config: bool = false;
        /// Whether another thread handles heartbeats, even between accepting a client's entry and appending it.
        pub fast_heartbeats: bool = false;
    }
    /// Whether `terms`, `requests` and `changes` bound the runs. Turn it off to check a log; a full search then never
    /// ends.
    flag bounded = true => Params::set_bounded;
}

impl Params {
    fn set_bounded(&mut self, is_bounded: bool) {
        if !is_bounded {
            (self.terms, self.requests, self.changes) = (usize::MAX, usize::MAX, usize::MAX);
        }
    }

    /// The initial configuration.
    pub(super) fn first(&self) -> Config {
        Config::Simple(Members::first(if self.members == 0 { self.servers } else { self.members }))
    }

    /// Whether `server` has an election timer.
    pub(super) fn campaigns(&self, server: Id) -> bool {
        self.candidates == 0 || usize::from(server) < self.candidates
    }

    /// Whether the leader of `term` takes entries and begins changes.
    pub(super) fn writes_in(&self, term: Term) -> bool {
        self.write_terms == 0 || term <= self.write_terms
    }

    /// Whether `term` may have a read and leases.
    pub(super) fn reads_in(&self, term: Term) -> bool {
        self.read_term == 0 || term == self.read_term
    }

    /// Whether `server` takes reads as a follower.
    pub(super) fn is_reader(&self, server: Id) -> bool {
        self.follower_reads && usize::from(server) + 1 == self.servers
    }
}
