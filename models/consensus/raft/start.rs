//! Initial states: an empty cluster, or a reachable state that is too deep for an exhaustive search from there.
//!
//! Messages in flight count as lost in such a state, except one that its scenario needs.

use std::collections::BTreeMap;

use quorate::Id;
use quorate::model::Gather;

use super::config::{Config, Members};
use super::ghost::Ghost;
use super::log::{Entry, Log, Term};
use super::message::Msg;
use super::state::{Durable, Server, Status};
use super::{Params, Start};

/// `count` entries of one leader in one term.
fn entries(count: usize, term: Term, leader: usize) -> impl Iterator<Item = Entry> {
    std::iter::repeat_n(Entry { term, leader: Id::from(leader), config: None }, count)
}

/// The entry by which server 0 changes to the first `members` servers in term 1.
fn change(members: usize) -> Entry {
    let config = Some(Config::Simple(Members::first(members)));
    Entry { term: 1, leader: Id::from(0), config }
}

impl Start {
    /// The parameters that it needs, if `params` differ from them.
    pub(super) fn unmet_size(self, params: &Params) -> Option<String> {
        let (servers, members) = self.required_size()?;
        let is_met = params.servers == servers && params.first() == Config::Simple(Members::first(members));
        (!is_met).then(|| format!("`servers={servers}` and `members={members}`"))
    }

    /// The numbers of servers and of initial members that it needs, if they are fixed.
    fn required_size(self) -> Option<(usize, usize)> {
        match self {
            Self::Empty | Self::Leader | Self::Committed => None,
            Self::Figure8 | Self::Overwritten | Self::Removed | Self::Deposed | Self::Diverged | Self::Contested => {
                Some((3, 3))
            }
            Self::Promoted => Some((3, 2)),
            Self::Begun => Some((4, 4)),
        }
    }

    /// Why it is reachable, for `Figure8`: 0 wins term 1 with the vote of 2 and takes entries. 1 wins term 2 with the
    /// vote of 2, whose log is as empty as its own, and takes an entry; its request for a vote also reaches 0, which
    /// adopts the term and refuses. 1 crashes and comes back.
    ///
    /// And for `Overwritten`, from there with two entries of term 1: 0 wins term 3 with the vote of 2, which appends
    /// both and answers. 1 stands for term 3 in vain and wins term 4 with the vote of 0, since its entry is of a later
    /// term; 0 replaces its own by it. 1 crashes and comes back.
    ///
    /// For `Begun`: the request of 1 reaches 0 as well, which adopts the term and refuses, since its log is longer.
    fn durable(self, server: Id, params: &Params) -> Durable {
        if !params.first().contains(server) && self != Self::Promoted {
            return Durable::default();
        }
        let zero = Some(Id::from(0));
        let one = Some(Id::from(1));
        let (term, voted_for, log) = match (self, usize::from(server)) {
            (Self::Empty, _) => return Durable::default(),
            (Self::Leader, _) | (Self::Contested, 0 | 1) => (1, zero, Log::default()),
            (Self::Contested, _) => (1, Some(server), Log::default()),
            (Self::Committed, _) => (1, zero, Log::new(entries(1, 1, 0))),
            (Self::Figure8 | Self::Deposed, 0) => (2, None, Log::new(entries(params.requests, 1, 0))),
            (Self::Figure8 | Self::Diverged, 1) => (2, one, Log::new(entries(1, 2, 1))),
            (Self::Figure8 | Self::Deposed, _) => (2, one, Log::default()),
            (Self::Diverged, 0) => (3, zero, Log::new(entries(1, 1, 0).chain(entries(1, 3, 0)))),
            (Self::Diverged, _) => (3, zero, Log::default()),
            (Self::Overwritten, 0 | 1) => (4, one, Log::new(entries(1, 2, 1))),
            (Self::Overwritten, _) => (3, zero, Log::new(entries(2, 1, 0))),
            (Self::Promoted, 0 | 1) => (1, zero, Log::new(entries(1, 1, 0).chain([change(3)]))),
            (Self::Promoted, _) => (1, None, Log::new(entries(1, 1, 0))),
            (Self::Removed, 0 | 1) => (1, zero, Log::new(entries(1, 1, 0).chain([change(2)]))),
            (Self::Removed, _) => (1, zero, Log::default()),
            (Self::Begun, 0) => (2, None, Log::new(entries(1, 1, 0).chain([change(3)]))),
            (Self::Begun, _) => (2, one, Log::new(entries(1, 1, 0))),
        };
        Durable { term, voted_for, log, ..Durable::default() }
    }

    /// The initial state of `server`.
    pub(super) fn state(self, server: Id, params: &Params) -> Server {
        let (mut role, commit) = match (self, usize::from(server)) {
            (Self::Leader | Self::Contested, 0) | (Self::Deposed, 1) => (Status::elected(params.servers, 0), 0),
            (Self::Removed, 0) => (Status::leader(vec![3, 3, 1], vec![0, 2, 0]), 2),
            (Self::Begun, 0) | (Self::Promoted, 1) => (Status::Follower, 1),
            (Self::Begun, 1) => (Status::elected(params.servers, 1), 0),
            (Self::Committed, 0) => {
                let has_entry = |ix: usize| usize::from(ix > 0 && params.first().contains(Id::from(ix)));
                let matched: Vec<usize> = (0..params.servers).map(has_entry).collect();
                (Status::leader(matched.iter().map(|index| index + 1).collect(), matched), 1)
            }
            (Self::Contested, 2) => (Status::Candidate { votes: vec![server], by_transfer: false }, 0),
            _ => (Status::Follower, 0),
        };
        let is_led = matches!(self, Self::Leader | Self::Committed)
            && role == Status::Follower
            && params.first().contains(server);
        let durable = self.durable(server, params);
        if params.parallel_write {
            role.has_written(server, durable.log.len());
        }
        let mut me = Server { durable, commit, role, ..Server::default() };
        if is_led {
            me.hears_leader = params.pre_vote || params.sticky;
            me.leader = (params.sticky || params.is_reader(server)).then_some(Id::from(0));
        }
        if params.stored_config {
            me.config = me.durable.log.latest_config();
            me.durable.config = me.durable.log.config(commit);
        }
        me
    }

    /// The message of `server` that is in flight at the start, with its receiver.
    pub(super) fn in_flight(self, server: Id) -> Option<(Id, Msg)> {
        match (self, usize::from(server)) {
            (Self::Overwritten, 2) => Some((Id::from(0), Msg::Appended { term: 3, matched: 2 })),
            (Self::Contested, 2) => {
                Some((Id::from(1), Msg::RequestVote { term: 1, end: Log::default().end(), by_transfer: false }))
            }
            _ => None,
        }
    }

    /// The history before the start.
    pub(super) fn ghost(self) -> Ghost {
        let won = |wins: &[(Term, usize, Log)]| {
            wins.iter().map(|(term, leader, log)| (*term, Id::from(*leader), log.clone())).gather()
        };
        let votes = |votes: &[(Term, usize, usize)]| {
            let vote = |&(term, voter, candidate)| ((term, Id::from(voter)), Id::from(candidate));
            votes.iter().map(vote).gather::<BTreeMap<(Term, Id), Id>>()
        };
        match self {
            Self::Empty | Self::Leader | Self::Removed | Self::Committed | Self::Contested => Ghost::default(),
            Self::Diverged => Ghost {
                won: won(&[(1, 0, Log::default()), (2, 1, Log::default()), (3, 0, Log::new(entries(1, 1, 0)))]),
                votes: votes(&[(1, 0, 0), (1, 2, 0), (2, 2, 1)]),
                ..Ghost::default()
            },
            Self::Figure8 | Self::Deposed => Ghost {
                won: won(&[(1, 0, Log::default()), (2, 1, Log::default())]),
                votes: votes(&[(1, 0, 0), (1, 2, 0)]),
                ..Ghost::default()
            },
            Self::Overwritten => Ghost {
                won: won(&[
                    (1, 0, Log::default()),
                    (2, 1, Log::default()),
                    (3, 0, Log::new(entries(2, 1, 0))),
                    (4, 1, Log::new(entries(1, 2, 1))),
                ]),
                votes: votes(&[(1, 0, 0), (1, 2, 0), (2, 1, 1), (2, 2, 1), (3, 0, 0), (3, 1, 1)]),
                truncated: true,
                ..Ghost::default()
            },
            Self::Promoted => Ghost {
                won: won(&[(1, 0, Log::default())]),
                committed: (1..).zip(entries(1, 1, 0).chain([change(3)])).map(|entry| (entry, 1)).gather(),
                ..Ghost::default()
            },
            Self::Begun => Ghost {
                won: won(&[(1, 0, Log::default())]),
                votes: votes(&[(1, 0, 0), (1, 1, 0), (1, 2, 0), (1, 3, 0)]),
                committed: entries(1, 1, 0).map(|entry| ((1, entry), 1)).gather(),
                ..Ghost::default()
            },
        }
    }
}
