//! Raft: servers elect a leader, which replicates one log.
//!
//! Why it works. A server votes once in a term, and a leader needs a majority, so a term has at most one leader. A
//! follower appends entries only behind one that it shares with the leader, so logs that agree in one entry agree in
//! all before it. An entry of the leader's term is committed when a majority has it, and a server votes only for a log
//! that is as up to date as its own. The two majorities share a server, so every later leader has that entry.
//!
//! Not modelled: clients and the state machine (an entry is just its term, and a new leader takes its entries at once),
//! heartbeats, answers to messages of old terms, how followers learn what is committed, changes of membership,
//! snapshots and reads. The network may deliver a message any number of times, which stands for resending. `terms`
//! bounds the runs. Figure 2 also resets the election timer on an append and on a granted vote. That would change
//! nothing here, because a timer may fire at any moment.
//!
//! ```text
//! quorate check raft --crashes 1
//! quorate check raft --deviation no-log-check  # violates leader-completeness
//! ```

use quorate::short::pairs;

quorate::protocol! {
    /// Raft, with elections and log replication.
    pub protocol Raft;
    source "Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (2014), figure 2, \
            https://raft.github.io/raft.pdf";
    network Duplicating;

    params {
        /// The number of servers.
        servers = 3 in 2..=7,
        /// How many servers, from the first on, start elections.
        candidates = 2 in 1..=7,
        /// The last term.
        terms = 2 in 1..=9,
        /// The number of entries that each leader takes.
        requests = 1 in 1..=4,
        /// The situation in which the servers begin.
        start = Start::Empty,
    }
    enum Start {
        /// Term 0, and empty logs.
        Empty,
        /// The first two servers have each led for a term, and have replicated nothing.
        Figure8 = "figure-8",
    }
    deviations {
        /// A server does not save its vote.
        VoteNotPersisted breaks election_safety,
        /// A server votes for any log.
        NoLogCheck breaks leader_completeness,
        /// A leader commits an entry of an earlier term by counting its copies.
        CommitPreviousTerm breaks leader_completeness,
    }

    type Term = usize;
    type Index = usize; // from 1, as in the paper; 0 is the place before the first entry
    type Log = Vec<Term>;

    enum Msg {
        RequestVote { term: Term, last_term: Term, last_index: Index },
        Vote { term: Term },
        AppendEntries { term: Term, prev_index: Index, prev_term: Term, entries: Log },
        Appended { term: Term, match_index: Index },
        Rejected { term: Term, prev_index: Index },
    }
    enum Timer { Election }
    enum State { Follower, Candidate, Leader }

    role server: [Server; params.servers] {
        saved term: Term = if params.start == Start::Figure8 { 2 } else { 0 },
        saved voted_for: Option<Id>,
        saved log: Log = if params.start == Start::Figure8 && index < 2 { vec![index + 1] } else { vec![] },
        state: State = State::Follower,
        /// Of a candidate: the servers that have voted for it.
        votes: Ids,
        /// Of a leader: the last entry that each follower is known to share with it.
        match_index: BTreeMap<Id, Index>,
    }

    enum Fact {
        Elected { term: Term, leader: Id, log: Log },
        /// `log` is the part of the log that is committed.
        Committed { term: Term, log: Log },
    }
    history BTreeSet<Fact>;

    // The guarantees of figure 3.

    /// No term has two leaders.
    always election_safety(history) { pairs(elections(history)).all(|((one, _), (other, _))| one != other) }
    /// Two logs that have an entry of the same index and term are the same up to that entry.
    always log_matching(server) {
        pairs(server.iter().map(|s| &s.log))
            .all(|(a, b)| a.iter().zip(b).skip_while(|(x, y)| x == y).all(|(x, y)| x != y))
    }
    /// Every later leader has in its log what was committed in a term.
    always leader_completeness(history) {
        commits(history)
            .all(|(term, entries)| elections(history).all(|(later, log)| later <= term || log.starts_with(entries)))
    }
    /// No two entries are committed at the same index.
    always state_machine_safety(history) {
        pairs(commits(history)).all(|((_, a), (_, b))| a.starts_with(b) || b.starts_with(a))
    }

    // The steps of the argument. A mistake breaks these in a shorter run, or with fewer servers.

    /// The terms in a log never decrease. Elections rely on that, because they compare only the last entries.
    always terms_ascend(server) { server.iter().all(|s| s.log.is_sorted()) }
    /// A server keeps its term and its vote in it, even across a crash.
    always_step votes_once(server) {
        server.iter().all(|s| {
            s.after.term > s.before.term
                || s.after.term == s.before.term
                    && (s.after.voted_for == s.before.voted_for || s.before.voted_for.is_none())
        })
    }
    /// A majority has voted for a leader in its term, or has left that term.
    always elected_by_majority(server) {
        server.iter().filter(|s| s.state == State::Leader).all(|leader| {
            let vote = (leader.term, Some(leader.id()));
            2 * server.iter().filter(|s| s.term > leader.term || (s.term, s.voted_for) == vote).count() > server.len()
        })
    }
    /// A follower that a leader counts for an entry has it in the leader's term, unless it has left that term.
    always match_accurate(server) {
        server.iter().filter(|s| s.state == State::Leader).all(|leader| {
            server.iter().filter(|s| s.term <= leader.term).all(|s| {
                let index = leader.match_index.get(&s.id()).copied().unwrap_or(0);
                index == 0 || s.term == leader.term && s.log.get(..index) == leader.log.get(..index)
            })
        })
    }
    /// A committed entry is on the disks of a majority.
    always committed_on_majority(server, history) {
        commits(history).all(|(_, log)| 2 * server.iter().filter(|s| s.log.starts_with(log)).count() > server.len())
    }

    /// In the end, with a quorum up, a leader has committed its log, and every server that is up has that log. There
    /// may be no leader only in the last term, or if no candidate that is up has the latest log.
    no_deadlock progress(server, history, protocol) {
        let up: Vec<_> = server.iter().filter(|s| s.is_up()).collect();
        let mut candidates = server.iter().take(protocol.params.candidates).filter(|s| s.is_up());
        let can_elect = up.iter().all(|s| s.term < protocol.params.terms)
            && candidates.any(|candidate| up.iter().all(|s| candidate.last_entry() >= s.last_entry()));
        let leaders: Vec<_> = up.iter().filter(|s| s.state == State::Leader).collect();
        !protocol.is_quorum(up.iter().map(|s| s.id()).collect())
            || !(can_elect && leaders.is_empty()) && leaders.iter().all(|leader| {
                commits(history).any(|(_, log)| *log == leader.log) && up.iter().all(|s| s.log == leader.log)
            })
    }
    /// An entry is committed.
    sometimes committed(history) { commits(history).any(|(_, log)| !log.is_empty()) }
    /// Entries are committed in two terms.
    sometimes next_leader_commits(history) { pairs(commits(history)).any(|((one, _), (other, _))| one != other) }
}

impl Raft {
    fn is_quorum(&self, servers: Ids) -> bool {
        2 * servers.len() > self.params.servers
    }
}

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::VoteNotPersisted) {
            self.voted_for = None;
        }
        self.reset_election_timer(cx);
    }

    fn on_timer(&mut self, Timer::Election: Timer, cx: &mut Cx) {
        self.become_candidate(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        // Section 5.1: a later term ends what the server was doing, and a message of an earlier term is stale.
        let (Msg::RequestVote { term, .. }
        | Msg::Vote { term }
        | Msg::AppendEntries { term, .. }
        | Msg::Appended { term, .. }
        | Msg::Rejected { term, .. }) = msg;
        if term > self.term {
            self.become_follower(term, cx);
        } else if term < self.term {
            return;
        }
        match (self.state, msg) {
            (_, Msg::RequestVote { last_term, last_index, .. }) => self.on_request_vote(last_term, last_index, cx),
            (State::Candidate, Msg::Vote { .. }) => self.on_vote(cx),
            (_, Msg::AppendEntries { prev_index, prev_term, entries, .. }) => {
                self.become_follower(term, cx);
                self.on_append_entries(prev_index, prev_term, &entries, cx);
            }
            (State::Leader, Msg::Appended { match_index, .. }) => self.on_appended(match_index, cx),
            // Go back by one entry, until the logs match.
            (State::Leader, Msg::Rejected { prev_index, .. }) => self.send_append(cx.sender(), prev_index, cx),
            _ => {}
        }
    }
}

// Section 5.2: leader election.
impl Server {
    fn become_follower(&mut self, term: Term, cx: &mut Cx) {
        if term > self.term {
            self.term = term;
            self.voted_for = None;
            self.reset_election_timer(cx);
        }
        self.state = State::Follower;
        self.votes = Ids::EMPTY;
        self.match_index.clear();
    }

    fn reset_election_timer(&self, cx: &mut Cx) {
        if cx.index() < cx.params.candidates && self.term < cx.params.terms {
            cx.set_timer(Timer::Election);
        } else {
            cx.cancel_timer(Timer::Election);
        }
    }

    fn become_candidate(&mut self, cx: &mut Cx) {
        self.become_follower(self.term + 1, cx);
        self.state = State::Candidate;
        self.voted_for = Some(cx.id());
        self.votes.insert(cx.id());
        let (last_term, last_index) = self.last_entry();
        cx.broadcast(cx.peers(), Msg::RequestVote { term: self.term, last_term, last_index });
    }

    fn on_request_vote(&mut self, last_term: Term, last_index: Index, cx: &mut Cx) {
        // Section 5.4.1: the later last term wins, and then the longer log.
        let is_up_to_date = (last_term, last_index) >= self.last_entry() || cx.has(Deviation::NoLogCheck);
        if is_up_to_date && self.voted_for.is_none_or(|candidate| candidate == cx.sender()) {
            self.voted_for = Some(cx.sender());
            cx.reply(Msg::Vote { term: self.term });
        }
    }

    fn on_vote(&mut self, cx: &mut Cx) {
        self.votes.insert(cx.sender());
        if cx.is_quorum(self.votes) {
            self.become_leader(cx);
        }
    }

    fn become_leader(&mut self, cx: &mut Cx) {
        self.state = State::Leader;
        self.votes = Ids::EMPTY;
        cx.cancel_timer(Timer::Election);
        cx.record(Fact::Elected { term: self.term, leader: cx.id(), log: self.log.clone() });
        let next_index = self.log.len() + 1;
        self.log.extend(vec![self.term; cx.params.requests]);
        for follower in cx.peers() {
            self.send_append(follower, next_index, cx);
        }
    }
}

// Section 5.3: log replication.
impl Server {
    /// Sends one entry at a time, so that a follower can have any part of the leader's log.
    fn send_append(&self, follower: Id, next_index: Index, cx: &mut Cx) {
        let prev_index = next_index - 1;
        if let (Some(prev_term), Some(entry)) = (self.term_at(prev_index), self.term_at(next_index)) {
            cx.send(follower, Msg::AppendEntries { term: self.term, prev_index, prev_term, entries: vec![entry] });
        }
    }

    fn on_append_entries(&mut self, prev_index: Index, prev_term: Term, entries: &[Term], cx: &mut Cx) {
        if self.term_at(prev_index) != Some(prev_term) {
            return cx.reply(Msg::Rejected { term: self.term, prev_index });
        }
        for (index, &entry) in (prev_index + 1..).zip(entries) {
            // Only a conflict removes entries: a late copy of a message must not shorten the log.
            if self.term_at(index) != Some(entry) {
                self.log.truncate(index - 1);
                self.log.push(entry);
            }
        }
        cx.reply(Msg::Appended { term: self.term, match_index: prev_index + entries.len() });
    }

    fn on_appended(&mut self, index: Index, cx: &mut Cx) {
        if self.match_index.get(&cx.sender()).is_none_or(|known| index > *known) {
            self.match_index.insert(cx.sender(), index);
            self.send_append(cx.sender(), index + 1, cx);
            self.maybe_commit(index, cx);
        }
    }

    fn maybe_commit(&self, index: Index, cx: &mut Cx) {
        let followers: Ids = self.match_index.iter().filter(|(_, last)| **last >= index).map(|(id, _)| *id).collect();
        // Section 5.4.2, figure 8: an entry of an earlier term may still be replaced, although a majority has it.
        let is_own = self.term_at(index) == Some(self.term) || cx.has(Deviation::CommitPreviousTerm);
        if is_own && cx.is_quorum(followers.with(cx.id())) {
            cx.record(Fact::Committed { term: self.term, log: self.log[..index].to_vec() });
        }
    }

    fn term_at(&self, index: Index) -> Option<Term> {
        if index == 0 { Some(0) } else { self.log.get(index - 1).copied() }
    }

    fn last_entry(&self) -> (Term, Index) {
        (self.log.last().copied().unwrap_or(0), self.log.len())
    }
}

fn elections(history: &BTreeSet<Fact>) -> impl Iterator<Item = (Term, &Log)> {
    history.iter().filter_map(|fact| if let Fact::Elected { term, log, .. } = fact { Some((*term, log)) } else { None })
}

fn commits(history: &BTreeSet<Fact>) -> impl Iterator<Item = (Term, &Log)> {
    history.iter().filter_map(|fact| if let Fact::Committed { term, log } = fact { Some((*term, log)) } else { None })
}
