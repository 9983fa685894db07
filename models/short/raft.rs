//! Raft: servers elect a leader, which replicates one log.
//!
//! Why it works. A server votes once in a term, and a leader needs a majority, so a term has at most one leader. A
//! follower appends entries only behind one that it shares with the leader, so logs that agree in one entry agree in
//! all before it. An entry of the leader's term is committed when a majority has it, and a server votes only for a log
//! that is as up to date as its own. The two majorities share a server, so every later leader has that entry.
//!
//! A leader begins its term with an entry, because only that commits the entries of earlier terms. It takes `requests`
//! entries at once, which nothing waits for, or else a no-op. With `clients`, calls to a counter also arrive at any
//! moment. Reads go through the log, like writes. A heartbeat is an append without entries, and gets the same answers.
//!
//! Not modelled: a timer for heartbeats (they follow each commit), answers to messages of old terms, changes of
//! membership and snapshots. The network may deliver a message any number of times, which stands for resending. But a
//! lost message is not sent again. `terms` bounds the runs. Figure 2 also resets the election timer on an append and on
//! a granted vote. That would change nothing here, because a timer may fire at any moment.
//!
//! In a run, `t2` is term 2, `3/t2` is the entry of that term at index 3, and `[t1, t2]` has the terms of two entries.
//!
//! ```text
//! quorate check raft --crashes 1
//! quorate check raft --deviation no-log-check  # violates leader-completeness
//! ```

use quorate::model::{Environment, Hints};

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
        /// The number of requests that each leader takes.
        requests = 1 in 0..=4,
        /// Whether a leader without requests begins its term with a no-op. Each entry multiplies the states.
        no_ops = true,
        /// The number of clients. Each makes two calls: the first client adds and reads, and the others read twice.
        clients = 0 in 0..=3,
        /// Whether a leader announces each commit. Otherwise followers learn of it with the next entry.
        heartbeats = false,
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
        /// A follower commits entries that it has not compared with the leader's.
        CommitUnmatched breaks state_machine_safety,
        /// A leader answers a read from its own state.
        LocalRead breaks linearizable,
        /// A candidate waits for its votes forever.
        CampaignOnce breaks elects,
    }

    type Term = usize;
    type Index = usize; // from 1, as in the paper; 0 is the place before the first entry

    /// The state machine. Each operation returns its new value.
    #[derive(Default)]
    struct Counter(usize);
    enum Op { Add, Read }
    #[derive(Copy)]
    struct Call { client: Id, number: usize, op: Op }
    /// A request is named after the server that took it, and its number there. So no two are equal, in any term.
    #[derive(Copy)]
    enum Command { NoOp, Request(Id, usize), Call(Call) }
    #[derive(Copy)]
    struct Entry { term: Term, command: Command }
    type Log = Vec<Entry>;

    enum Msg {
        Call(Call),
        Answer { number: usize, value: usize },
        RequestVote { term: Term, last_term: Term, last_index: Index },
        Vote { term: Term },
        AppendEntries { term: Term, prev_index: Index, prev_term: Term, entries: Log, leader_commit: Index },
        Appended { term: Term, match_index: Index },
        Rejected { term: Term, prev_index: Index },
    }
    enum Timer { Election }
    enum State { Follower, Candidate, Leader }

    role server: [Server; params.servers] {
        saved term: Term = if params.start == Start::Figure8 { 2 } else { 0 },
        saved voted_for: Option<Id>,
        /// Only `log()` reads it, and only `put` writes it.
        saved log: Log = match params.start {
            Start::Figure8 if index < 2 => vec![Entry { term: index + 1, command: Command::Request(id, 0) }],
            _ => vec![],
        },
        /// How many requests it has taken. It is saved only to tell them apart.
        saved taken: usize,
        /// The last entry that it knows to be committed. It has applied the log up to there.
        commit_index: Index,
        state: State = State::Follower,
        /// Of a candidate: the servers that have voted for it.
        votes: Ids,
        /// Of a leader: the last entry that each follower is known to share with it.
        match_index: BTreeMap<Id, Index>,
    }
    role client: [Client; params.clients] { saved answered: usize, saved open: Option<Call> }

    enum Fact {
        Elected { term: Term, leader: Id, log: Log },
        /// A server in `term` has committed this part of its log.
        Committed { term: Term, log: Log },
    }
    history BTreeSet<Fact>;
    calls Counter;

    // The guarantees of figure 3.

    /// No term has two leaders.
    always election_safety(history) -> Option<Evidence> {
        let ((term, a, _), (_, b, _)) = pairs(elections(history)).find(|(a, b)| a.0 == b.0)?;
        Some(Evidence::new(format!("{a:?} is elected in term {term}, and so is {b:?}")))
    }
    /// Two logs that have an entry of the same index and term are the same up to that entry.
    always log_matching(server) {
        pairs(server.iter().map(|s| s.log()))
            .all(|(a, b)| a.iter().zip(&b).skip_while(|(x, y)| x == y).all(|(x, y)| x.term != y.term))
    }
    /// Every later leader has in its log what was committed in a term.
    always leader_completeness(history) -> Option<Evidence> {
        commits(history).find_map(|(term, log)| {
            let (later, id, own) = elections(history).find(|(later, _, own)| *later > term && !own.starts_with(log))?;
            Some(Evidence::new(format!("term {term} commits {log:?}, and {id:?} wins term {later} with {own:?}")))
        })
    }
    /// No two entries are committed at the same index.
    always state_machine_safety(history) -> Option<Evidence> {
        let mut entries = pairs(commits(history)).flat_map(|((_, a), (_, b))| a.iter().zip(b).zip(1..));
        let ((a, b), index) = entries.find(|((a, b), _)| a != b)?;
        Some(Evidence::new(format!("{a:?} is committed at index {index}, and so is {b:?}")))
    }
    /// The clients see one counter: each call takes effect once, between its start and its answer.
    always linearizable(calls) { calls.is_linearizable(Counter::default()) }

    // The steps of the argument. A mistake breaks these in a shorter run, or with fewer servers.

    /// The terms in a log never decrease. Elections rely on that, because they compare only the last entries.
    always terms_ascend(server) { server.iter().all(|s| s.log().is_sorted_by_key(|entry| entry.term)) }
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
                index == 0 || s.term == leader.term && s.log().get(..index) == leader.log().get(..index)
            })
        })
    }
    /// A committed entry is on the disks of a majority.
    always committed_on_majority(server, history) -> Option<Evidence> {
        let (_, log) = commits(history)
            .find(|(_, log)| 2 * server.iter().filter(|s| s.log().starts_with(log)).count() <= server.len())?;
        Some(Evidence::new(format!("{log:?} is committed, and no majority has it")))
    }

    // The promises of progress. Each needs a quorum that is up.

    /// In the end there is a leader, unless the terms have run out, or no candidate that is up has the latest log.
    no_deadlock elects(server, protocol) {
        let up: Vec<_> = server.iter().filter(|s| s.is_up()).collect();
        let mut candidates = server.iter().take(protocol.params.candidates).filter(|s| s.is_up());
        !protocol.is_quorum(up.iter().map(|s| s.id()).collect())
            || up.iter().any(|s| s.state == State::Leader || s.term >= protocol.params.terms)
            || !candidates.any(|candidate| up.iter().all(|s| candidate.last_entry() >= s.last_entry()))
    }
    /// In the end, a leader with an entry of its term has committed its log, and all that are up have that log.
    no_deadlock progress(server, protocol) {
        let up: Vec<_> = server.iter().filter(|s| s.is_up()).collect();
        !protocol.is_quorum(up.iter().map(|s| s.id()).collect())
            || up.iter().filter(|s| s.state == State::Leader).all(|leader| {
                let mut informed = up.iter().filter(|s| protocol.params.heartbeats || s.id() == leader.id());
                leader.last_entry().0 < leader.term
                    || up.iter().all(|s| s.log() == leader.log()) && informed.all(|s| s.commit_index == s.log().len())
            })
    }
    /// A leader is elected.
    sometimes elected(history) { elections(history).next().is_some() }
    /// An entry is committed.
    sometimes committed(history) { commits(history).any(|(_, log)| !log.is_empty()) }
    /// The leaders of two terms commit entries of their own.
    sometimes next_leader_commits(history) {
        pairs(commits(history).filter_map(|(_, log)| log.last())).any(|(a, b)| a.term != b.term)
    }
    /// A client gets the answers to both of its calls.
    sometimes answered(client) { client.iter().any(|c| c.answered == 2) }

    // These patterns name every field, so that a run does not hide one that you add.
    labels {
        message {
            Msg::RequestVote { term, last_term, last_index } => "RequestVote t{term}, last {last_index}/t{last_term}",
            Msg::Vote { term } => "Vote t{term}",
            Msg::AppendEntries { term, prev_index, prev_term, entries, leader_commit } =>
                ("Append t{term}, {} after {prev_index}/t{prev_term}, commit {leader_commit}", terms_of(entries)),
            Msg::Appended { term, match_index } => "Appended t{term}, up to {match_index}",
            Msg::Rejected { term, prev_index } => "Rejected t{term}, after {prev_index}",
            Msg::Call(call) => "{call}",
            Msg::Answer { number, value } => "Answer {value} to call {number}",
            msg => "{msg:?}",
        }
        note {
            (NodeState::Server(before), NodeState::Server(after)) => after.note(before),
            // The step shows the call that returns.
            (NodeState::Client(before), NodeState::Client(after)) if before.open != after.open => Some(String::new()),
        }
    }
    impl {
        /// A real node repeats what a crash has lost.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn hints(params: &Params, _: &Environment) -> Hints {
            Hints::default().off_unless(params.clients > 0, &["linearizable", "answered"], "-p clients=1 -p requests=0")
        }
    }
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
        let term = match msg {
            Msg::Call(_) | Msg::Answer { .. } => self.term,
            Msg::RequestVote { term, .. }
            | Msg::Vote { term }
            | Msg::AppendEntries { term, .. }
            | Msg::Appended { term, .. }
            | Msg::Rejected { term, .. } => term,
        };
        // Section 5.1: a later term ends what the server was doing, and a message of an earlier term is stale.
        if term > self.term {
            self.become_follower(term, cx);
        } else if term < self.term {
            return;
        }

        match (self.state, msg) {
            (State::Leader, Msg::Call(call)) => self.on_call(call, cx),
            (_, Msg::RequestVote { last_term, last_index, .. }) => self.on_request_vote(last_term, last_index, cx),
            (State::Candidate, Msg::Vote { .. }) => self.on_vote(cx),
            (_, Msg::AppendEntries { prev_index, prev_term, entries, leader_commit, .. }) => {
                self.become_follower(term, cx);
                self.on_append_entries(prev_index, prev_term, &entries, leader_commit, cx);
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
        if cx.has(Deviation::CampaignOnce) {
            cx.cancel_timer(Timer::Election);
        }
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
        cx.record(Fact::Elected { term: self.term, leader: cx.id(), log: self.log() });

        let first = self.taken + 1;
        self.taken += cx.params.requests;
        let mut commands = Vec::from_iter((first..=self.taken).map(|number| Command::Request(cx.id(), number)));
        // Section 8: until an entry of its own term is committed, a leader does not know which others are.
        if commands.is_empty() && cx.params.no_ops {
            commands.push(Command::NoOp);
        }
        self.propose(commands, cx);
    }
}

// Section 5.3: log replication.
impl Server {
    fn propose(&mut self, commands: Vec<Command>, cx: &mut Cx) {
        let next_index = self.log().len() + 1;
        for (index, command) in (next_index..).zip(commands) {
            self.put(index, Entry { term: self.term, command });
        }
        for follower in cx.peers() {
            self.send_append(follower, next_index, cx);
        }
    }

    /// Sends one entry at a time, so that a follower can have any part of the leader's log.
    fn send_append(&self, follower: Id, next_index: Index, cx: &mut Cx) {
        if let Some(entry) = self.entry(next_index) {
            self.send_entries(follower, next_index - 1, vec![entry], cx);
        }
    }

    fn send_heartbeat(&self, follower: Id, cx: &mut Cx) {
        self.send_entries(follower, self.matched(follower), vec![], cx);
    }

    fn send_entries(&self, follower: Id, prev_index: Index, entries: Log, cx: &mut Cx) {
        let Some(prev_term) = self.term_at(prev_index) else { return };
        let leader_commit = self.commit_index;
        cx.send(follower, Msg::AppendEntries { term: self.term, prev_index, prev_term, entries, leader_commit });
    }

    fn on_append_entries(&mut self, prev_index: Index, prev_term: Term, entries: &[Entry], commit: Index, cx: &mut Cx) {
        if self.term_at(prev_index) != Some(prev_term) {
            return cx.reply(Msg::Rejected { term: self.term, prev_index });
        }
        for (index, &entry) in (prev_index + 1..).zip(entries) {
            // Only a conflict removes entries: a late copy of a message must not shorten the log.
            if self.term_at(index) != Some(entry.term) {
                self.put(index, entry);
            }
        }

        // Behind the entries of this message, the log may still differ from the leader's.
        let match_index = prev_index + entries.len();
        let last = if cx.has(Deviation::CommitUnmatched) { self.log().len() } else { match_index };
        self.commit_to(commit.min(last), cx);
        cx.reply(Msg::Appended { term: self.term, match_index });
    }

    fn on_appended(&mut self, index: Index, cx: &mut Cx) {
        // The answer to a heartbeat says only that the follower is still in this term. Nothing here needs to know that.
        if index <= self.matched(cx.sender()) {
            return;
        }
        self.match_index.insert(cx.sender(), index);
        if index > self.commit_index {
            self.maybe_commit(index, cx);
        } else if cx.params.heartbeats {
            self.send_heartbeat(cx.sender(), cx);
        }
        self.send_append(cx.sender(), index + 1, cx);
    }

    fn matched(&self, follower: Id) -> Index {
        self.match_index.get(&follower).copied().unwrap_or(0)
    }

    fn maybe_commit(&mut self, index: Index, cx: &mut Cx) {
        let followers: Ids = self.match_index.iter().filter(|(_, last)| **last >= index).map(|(id, _)| *id).collect();
        // Section 5.4.2, figure 8: an entry of an earlier term may still be replaced, although a majority has it.
        let is_own = self.term_at(index) == Some(self.term) || cx.has(Deviation::CommitPreviousTerm);
        if is_own && cx.is_quorum(followers.with(cx.id())) {
            self.commit_to(index, cx);
            if cx.params.heartbeats {
                cx.peers().into_iter().for_each(|follower| self.send_heartbeat(follower, cx));
            }
        }
    }

    /// Commits and applies the entries up to `index`. A leader answers the calls among them.
    fn commit_to(&mut self, index: Index, cx: &mut Cx) {
        if index > self.commit_index {
            cx.record(Fact::Committed { term: self.term, log: self.log()[..index].to_vec() });
        }
        while self.commit_index < index {
            self.commit_index += 1;
            if let (State::Leader, Command::Call(call)) = (self.state, self.log()[self.commit_index - 1].command) {
                self.answer(call, cx);
            }
        }
    }
}

// The log. To store it in another way, such as behind a snapshot, change `log` and `put`.
impl Server {
    /// All entries, from index 1 on. Handlers and properties read the log only through this method.
    fn log(&self) -> Log {
        self.log.clone()
    }

    /// Writes an entry, and removes all behind it.
    fn put(&mut self, index: Index, entry: Entry) {
        self.log.truncate(index - 1);
        self.log.push(entry);
    }

    fn entry(&self, index: Index) -> Option<Entry> {
        self.log().get(index.checked_sub(1)?).copied()
    }

    fn term_at(&self, index: Index) -> Option<Term> {
        if index == 0 { Some(0) } else { self.entry(index).map(|entry| entry.term) }
    }

    fn last_entry(&self) -> (Term, Index) {
        let log = self.log();
        (log.last().map_or(0, |entry| entry.term), log.len())
    }
}

// Section 8: clients.
impl Server {
    /// A call that arrives again must not get a second entry.
    fn on_call(&mut self, call: Call, cx: &mut Cx) {
        if call.op == Op::Read && cx.has(Deviation::LocalRead) {
            self.answer(call, cx);
        } else if self.log().iter().all(|entry| entry.command != Command::Call(call)) {
            self.propose(vec![Command::Call(call)], cx);
        }
    }

    /// Sends the counter's value after the entries that it has applied.
    fn answer(&self, call: Call, cx: &mut Cx) {
        let applied = self.log().into_iter().take(self.commit_index);
        let value = applied.filter(|entry| matches!(entry.command, Command::Call(Call { op: Op::Add, .. }))).count();
        cx.send(call.client, Msg::Answer { number: call.number, value });
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.open.is_none() && self.answered < 2 {
            let op = if cx.index() == 0 && self.answered == 0 { Op::Add } else { Op::Read };
            let call = Call { client: cx.id(), number: self.answered + 1, op };
            self.open = Some(call);
            cx.invoke(op);
            cx.broadcast(cx.server, Msg::Call(call));
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Answer { number, value } = msg else { return };
        if self.open.take_if(|call| call.number == number).is_some() {
            self.answered += 1;
            cx.complete(value);
            self.on_start(cx);
        }
    }
}

impl Sequential for Counter {
    type Operation = Op;
    type Answer = usize;

    fn apply(&mut self, op: &Op) -> usize {
        self.0 += usize::from(*op == Op::Add);
        self.0
    }
}

fn elections(history: &BTreeSet<Fact>) -> impl Iterator<Item = (Term, Id, &Log)> {
    history.iter().filter_map(|fact| {
        let Fact::Elected { term, leader, log } = fact else { return None };
        Some((*term, *leader, log))
    })
}

fn commits(history: &BTreeSet<Fact>) -> impl Iterator<Item = (Term, &Log)> {
    history.iter().filter_map(|fact| if let Fact::Committed { term, log } = fact { Some((*term, log)) } else { None })
}

// The words of a run.
impl Server {
    /// What a step has changed. A command is shown once, when a leader appends it. With `None`, quorate picks a field.
    fn note(&self, before: &Self) -> Option<String> {
        let log = self.log();
        let mut parts = Vec::new();
        if self.state != before.state && (self.state != State::Follower || log == before.log()) {
            parts.push(format!("{:?} in t{}", self.state, self.term));
        }
        if self.state == State::Follower && self.voted_for.is_some() && self.vote() != before.vote() {
            parts.push("votes".to_owned());
        }

        if self.state == State::Leader && log.len() > before.log().len() {
            let new = log.iter().zip(1..).skip(before.log().len());
            parts.extend(new.map(|(entry, index)| format!("{index}/t{} = {}", entry.term, entry.command)));
        } else if log != before.log() {
            parts.push(format!("log {}", terms_of(&log)));
        }
        if self.commit_index > before.commit_index {
            parts.push(format!("commits {}", self.commit_index));
        }
        (!parts.is_empty()).then(|| parts.join(", "))
    }

    fn vote(&self) -> (Term, Option<Id>) {
        (self.term, self.voted_for)
    }
}

fn terms_of(entries: &[Entry]) -> String {
    format!("[{}]", Vec::from_iter(entries.iter().map(|entry| format!("t{}", entry.term))).join(", "))
}

impl std::fmt::Display for Command {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if let Self::Call(call) = self { write!(f, "{call}") } else { write!(f, "{self:?}") }
    }
}

impl std::fmt::Display for Call {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { client, number, op } = self;
        write!(f, "{op:?}({client:?}, {number})")
    }
}
