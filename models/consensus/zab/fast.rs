//! Phase 0 in ZooKeeper: servers that look for a leader exchange votes until a quorum agrees. A logical clock counts
//! the rounds of votes (ZooKeeper, [`FastLeaderElection`]; Medeiros, 4.1, describes an older version, in which votes
//! have no epoch, and a server that claims to lead in the same round is followed at once).
//!
//! Votes may arrive in any order here, while ZooKeeper has a connection between each two servers: a server that looks
//! may see an earlier vote of another server after a later one. ZooKeeper's servers repeat their vote when they hear
//! nothing for a while; here a message on a duplicating network stands for its repetitions.
//!
//! With a quorum, ZooKeeper waits briefly for a better vote and discards all other notifications meanwhile. Here that
//! wait is the timer `Elect`, and notifications may also take effect before it fires. A server counts its own vote at
//! once, while ZooKeeper sends it to itself.
//!
//! [`FastLeaderElection`]: https://github.com/apache/zookeeper/tree/master/zookeeper-server

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::{Cx, Deviation, Election, Method, Msg, Server, Standing, Status, Vote};

impl Server {
    /// A server that looks begins the next round, and votes for itself. It sends nothing if it has no attempts left.
    pub(super) fn look(&mut self, cx: &mut Cx) {
        if cx.params.election == Method::Oracle {
            return;
        }
        let round = self.election.as_ref().map_or(0, |election| election.round) + 1;
        let vote = self.own_vote(cx);
        self.election =
            Some(Election { round, vote, received: BTreeMap::new(), settled: BTreeMap::new(), elected: None });
        if self.may_try(cx) {
            self.tell_vote(cx);
        }
    }

    fn own_vote(&self, cx: &Cx) -> Vote {
        Vote { epoch: self.durable.current, zxid: self.durable.last_zxid(), leader: cx.id() }
    }

    fn notification(&self) -> Option<Msg> {
        let election = self.election.as_ref()?;
        let standing = match &self.role {
            Status::Leading { .. } => Standing::Leading,
            Status::Looking if election.elected.is_none() => Standing::Looking,
            Status::Looking | Status::Following { .. } => Standing::Following,
        };
        Some(Msg::Notification { standing, round: election.round, vote: election.vote })
    }

    fn tell_vote(&self, cx: &mut Cx) {
        self.notification().into_iter().for_each(|msg| cx.broadcast(cx.peers(), msg));
    }

    /// Handles a vote. A server that no longer looks only answers with its own vote, and only to a server that looks.
    pub(super) fn notified(&mut self, standing: Standing, (round, vote): (usize, Vote), cx: &mut Cx) {
        match (self.looks_for(), standing) {
            (false, Standing::Looking) => self.notification().into_iter().for_each(|msg| cx.reply(msg)),
            (true, Standing::Looking) if self.may_try(cx) => self.compare(round, vote, cx),
            (true, Standing::Following | Standing::Leading) if self.may_try(cx) => {
                self.hear_of_settled(standing, (round, vote), cx);
            }
            (false | true, Standing::Looking | Standing::Following | Standing::Leading) => {}
        }
    }

    /// Handles the vote of another server that looks, too. If its round is later, this server starts over in that
    /// round. If its round is earlier, this server answers with its own vote. In the same round the better vote counts.
    fn compare(&mut self, round: usize, vote: Vote, cx: &mut Cx) {
        let own = self.own_vote(cx);
        let Some(election) = &mut self.election else { return };
        let before = (election.round, election.vote);
        let order = if cx.has(Deviation::AnyRound) { Ordering::Equal } else { round.cmp(&election.round) };
        match order {
            Ordering::Less => return self.notification().into_iter().for_each(|msg| cx.reply(msg)),
            Ordering::Equal => election.vote = Self::better(election.vote, vote, cx),
            Ordering::Greater => {
                (election.round, election.vote) = (round, Self::better(own, vote, cx));
                election.received.clear();
            }
        }
        election.received.insert(cx.sender(), vote);
        if before != (election.round, election.vote) {
            self.tell_vote(cx);
        }
    }

    fn better(one: Vote, other: Vote, cx: &Cx) -> Vote {
        match cx.has(Deviation::VoteById) {
            true if other.leader > one.leader => other,
            true => one,
            false => one.max(other),
        }
    }

    /// Handles the vote of a server that already leads or follows. This server joins when a quorum of such votes agrees
    /// and the elected server confirms that it leads.
    fn hear_of_settled(&mut self, standing: Standing, (round, vote): (usize, Vote), cx: &mut Cx) {
        let id = cx.id();
        let Some(election) = &mut self.election else { return };
        if round == election.round {
            election.received.insert(cx.sender(), vote);
        }
        election.settled.insert(cx.sender(), (standing, round, vote));
        let leads = |said: &(Standing, usize, Vote)| *said == (Standing::Leading, round, vote);
        let is_led = match vote.leader == id {
            true => round == election.round,
            false => election.settled.get(&vote.leader).is_some_and(leads) || cx.has(Deviation::NoLeaderCheck),
        };
        let alike = election.settled.values().filter(|(_, its, same)| (*its, *same) == (round, vote)).count();
        let in_round = election.received.values().filter(|same| **same == vote).count();
        let own = usize::from(election.vote == vote);
        let is_voted = cx.is_majority(alike) || round == election.round && cx.is_majority(in_round + own);
        if is_led && is_voted {
            (election.round, election.vote) = (round, vote);
            self.settle(cx);
        }
    }

    /// Whether a quorum votes as this server does.
    pub(super) fn has_voted(&self, cx: &Cx) -> bool {
        let Some(election) = self.election.as_ref().filter(|_| self.looks_for()) else { return false };
        cx.is_majority(election.received.values().filter(|vote| **vote == election.vote).count() + 1)
    }

    /// A quorum agrees, and no better vote has arrived: the server leads, or waits for a message from its leader.
    pub(super) fn settle(&mut self, cx: &mut Cx) {
        let Some(election) = &mut self.election else { return };
        let leader = election.vote.leader;
        election.received.clear();
        election.settled.clear();
        election.elected = Some(leader);
        match leader == cx.id() {
            true => self.lead(cx),
            false => self.durable.attempt += 1,
        }
    }
}
