//! Multi-Paxos: one instance of Paxos for each slot of a log, with a leader that runs phase 1 for all slots at once.
//!
//! Why it works. A command is *chosen* for a slot when a majority of the acceptors have voted for it in one ballot. A
//! new leader first asks a majority for their latest votes, and in each slot proposes the command of the latest one.
//! Two majorities share an acceptor, so a chosen command is among the answers. Each answer is also a promise to vote in
//! no earlier ballot, so no earlier ballot can choose a command that the leader has missed. The promise covers all
//! slots, so each further command needs only phase 2. Commands may be chosen out of order, but are executed in order.
//! A slot without a reported vote has no chosen command, so the leader may fill such a gap with a no-op.
//!
//! A server of the paper plays all roles. Here its proposer and learner are one node, the `leader`, and its acceptor is
//! another.
//!
//! A new leader takes `requests` commands at once, which nothing waits for. With `clients`, calls to a counter also
//! arrive at any moment. Reads go through the log, like writes.
//!
//! Not modelled: failure detection (a leader may begin a ballot at any moment), refusals, changes of membership and
//! snapshots. The network may deliver a message any number of times, which stands for resending. But a lost message
//! is not sent again. `ballots` and `slots` bound the runs.
//!
//! In a run, `b2` is ballot 2, and `3/b2` is the proposal of that ballot for slot 3.
//!
//! ```text
//! quorate check multi-paxos -p acceptors=5 --property agreement
//! quorate check multi-paxos --deviation ignore-reports --property agreement  # violates agreement
//! ```

use quorate::model::{Environment, Hints};

quorate::protocol! {
    /// Multi-Paxos, with a log of commands.
    pub protocol MultiPaxos;
    source "Lamport, Paxos Made Simple (2001), sections 2 and 3, \
            https://lamport.azurewebsites.net/pubs/paxos-simple.pdf";
    network Duplicating;

    params {
        /// The number of servers that propose and learn.
        leaders = 2 in 1..=5,
        /// The number of acceptors.
        acceptors = 3 in 1..=9,
        /// The number of ballots, which the leaders own in turn.
        ballots = 2 in 1..=9,
        /// The number of new requests that a leader takes in each ballot.
        requests = 1 in 0..=4,
        /// The last slot of the log.
        slots = 2 in 1..=5,
        /// The number of clients. Each makes two calls: the first client adds and reads, and the others read twice.
        clients = 0 in 0..=3,
    }
    deviations {
        /// Quorums are one acceptor too small.
        Minority breaks agreement,
        /// A leader does not save its ballot, and uses it again.
        ForgetBallot breaks agreement,
        /// The owner of the first ballot skips phase 1 for it, even after a restart.
        ReuseFirstBallot breaks agreement,
        /// A leader counts the promises for its earlier ballots.
        CountOldPromises breaks agreement,
        /// A leader ignores the votes that acceptors report.
        IgnoreReports breaks agreement,
        /// A leader takes the first vote that is reported for a slot, and not the latest.
        FirstReport breaks agreement,
        /// A leader waits for the promises of all acceptors.
        AwaitAllPromises breaks leads,
        /// A leader does not fill gaps with no-ops.
        LeaveHoles breaks progress,
        /// A leader counts the votes in its earlier ballots.
        CountOldVotes breaks agreement,
        /// A leader does not inform the other learners.
        LearnAlone breaks all_learn,
        /// A leader executes a command as soon as it is chosen.
        ExecuteOutOfOrder breaks same_order,
        /// An acceptor votes in spite of its promise.
        AcceptNoCheck breaks agreement,
        /// An acceptor that votes in a later ballot keeps its earlier promise.
        VoteWithoutPromise breaks agreement,
        /// An acceptor does not save its promise.
        ForgetPromise breaks agreement,
        /// An acceptor does not save its votes.
        ForgetVotes breaks agreement,
        /// A leader answers a read from its own state.
        LocalRead breaks linearizable,
    }

    type Ballot = usize; // from 1
    type Slot = usize; // from 1; the paper calls it an instance

    /// The state machine. Each operation returns its new value.
    #[derive(Default)]
    struct Counter(usize);
    enum Op { Add, Read }
    #[derive(Copy)]
    struct Call { client: Id, number: usize, op: Op }
    /// A request is named after the leader that took it, and its number there. So no two are equal, in any ballot.
    #[derive(Copy)]
    enum Command { NoOp, Request(Id, usize), Call(Call) }
    #[derive(Copy)]
    struct Proposal { ballot: Ballot, command: Command }
    /// The latest vote in each slot.
    type Votes = BTreeMap<Slot, Proposal>;

    enum Msg {
        Call(Call),
        Answer { number: usize, value: usize },
        /// For all slots from `first` on.
        Prepare { ballot: Ballot, first: Slot },
        Promise { ballot: Ballot, votes: Votes },
        Accept { slot: Slot, proposal: Proposal },
        Accepted { slot: Slot, ballot: Ballot },
        Chosen { slot: Slot, command: Command },
    }
    enum Timer { NextBallot }
    enum Phase {
        Idle,
        /// The acceptors that have promised, and the latest of their votes.
        Preparing { first: Slot, promised: Ids, reported: Votes },
        /// For each slot that still lacks a quorum: the proposed command, and the acceptors that have voted for it.
        Leading { open: BTreeMap<Slot, (Command, Ids)> },
    }

    role leader: [Leader; params.leaders] {
        /// The last that it has used. A ballot must never have two commands for a slot, even across a crash.
        saved ballot: Ballot,
        /// How many requests it has taken. It is saved only to tell them apart.
        saved taken: usize,
        /// The commands that it knows to be chosen.
        saved log: BTreeMap<Slot, Command>,
        /// The commands that its state machine has executed, in order.
        saved executed: Vec<Command>,
        phase: Phase = Phase::Idle,
    }
    role acceptor: [Acceptor; params.acceptors] { saved promised: Ballot, saved votes: Votes }
    role client: [Client; params.clients] { saved answered: usize, saved open: Option<Call> }

    /// Each proposal for which a leader has counted a quorum of votes, with its slot.
    history BTreeSet<(Slot, Proposal)>;
    calls Counter;

    /// No two different commands are learned as chosen for a slot.
    always agreement(history) -> Option<Evidence> {
        let ((slot, a), (_, b)) = pairs(history).find(|((one, a), (other, b))| one == other && a.command != b.command)?;
        let [a, b] = [a, b].map(|it| format!("{:?} in ballot {}", it.command, it.ballot));
        Some(Evidence::new(format!("{a} is chosen for slot {slot}, and so is {b}")))
    }
    /// The clients see one counter: each call takes effect once, between its start and its answer.
    always linearizable(calls) { calls.is_linearizable(Counter::default()) }
    /// All state machines execute the same sequence of commands.
    always same_order(leader) {
        pairs(leader.iter().map(|l| &l.executed)).all(|(a, b)| a.starts_with(b) || b.starts_with(a))
    }
    /// A chosen command stays on the disks of a quorum. A mistake breaks this in a shorter run than `agreement`.
    always chosen_on_quorum(acceptor, history, protocol) -> Option<Evidence> {
        history.iter().find_map(|(slot, Proposal { command, .. })| {
            let votes = acceptor.iter().filter_map(|a| Some((a.id(), a.votes.get(slot)?.command)));
            let holders: Ids = votes.filter(|(_, vote)| vote == command).map(|(id, _)| id).collect();
            (!protocol.is_quorum(holders))
                .then(|| Evidence::new(format!("{command:?} is chosen for slot {slot}, and only {holders:?} have it")))
        })
    }

    // The promises of progress. They are about the leader of the last ballot, unless that has crashed.

    /// In the end, that leader has its promises, if a quorum is up.
    no_deadlock leads(leader, acceptor, protocol) {
        !protocol.is_quorum(acceptor.iter().filter(|a| a.is_up()).map(|a| a.id()).collect())
            || leader.iter().max_by_key(|l| l.ballot).is_none_or(|last| !last.is_preparing())
    }
    /// In the end, if it leads and a quorum is up, it has executed its last request or a full log, and has no gap.
    no_deadlock progress(leader, acceptor, protocol) {
        !protocol.is_quorum(acceptor.iter().filter(|a| a.is_up()).map(|a| a.id()).collect())
            || leader.iter().max_by_key(|l| l.ballot).filter(|l| l.is_leading()).is_none_or(|l| {
                let request = Command::Request(l.id(), l.taken);
                let has_last = protocol.params.requests == 0 || l.executed.contains(&request);
                l.executed.len() == protocol.params.slots || l.executed.len() == l.log.len() && has_last
            })
    }
    /// In the end, every leader that is up has executed as much as that leader.
    no_deadlock all_learn(leader) {
        let last = leader.iter().max_by_key(|l| l.ballot).filter(|l| l.is_leading());
        last.is_none_or(|last| leader.iter().all(|l| l.executed.len() >= last.executed.len() || !l.is_up()))
    }
    /// Every leader executes a command.
    sometimes learned(leader) { leader.iter().all(|l| !l.executed.is_empty()) }
    /// A leader executes a request in each slot.
    sometimes executed(leader, params) {
        leader.iter().any(|l| l.executed.len() == params.slots && !l.executed.contains(&Command::NoOp))
    }
    /// The request of one leader is chosen in the ballot of another.
    sometimes carried_over(history, protocol) {
        history.iter().any(|(_, it)| {
            matches!(it.command, Command::Request(taker, _) if taker != protocol.leader[protocol.owner(it.ballot)])
        })
    }
    /// A client gets the answers to both of its calls.
    sometimes answered(client) { client.iter().any(|c| c.answered == 2) }

    // These patterns name every field, so that a run does not hide one that you add.
    labels {
        message {
            Msg::Prepare { ballot, first } => "Prepare b{ballot}, from slot {first}",
            Msg::Promise { ballot, votes } =>
                ("Promise b{ballot}, [{}]", Vec::from_iter(votes.iter().map(in_slot)).join(", ")),
            Msg::Accept { slot, proposal } => ("Accept {}", in_slot((slot, proposal))),
            Msg::Accepted { slot, ballot } => "Accepted {slot}/b{ballot}",
            Msg::Chosen { slot, command } => "Chosen {slot} = {command}",
            Msg::Call(call) => ("{}", Command::Call(*call)),
            Msg::Answer { number, value } => "Answer {value} to call {number}",
            msg => "{msg:?}",
        }
        note {
            (State::Leader(before), State::Leader(after)) => after.note(before),
            (State::Acceptor(before), State::Acceptor(after)) if before.votes != after.votes => Some("votes".into()),
            // The step shows the call that returns.
            (State::Client(before), State::Client(after)) if before.open != after.open => Some(String::new()),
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

impl MultiPaxos {
    fn is_quorum(&self, acceptors: Ids) -> bool {
        2 * (acceptors.len() + usize::from(self.has(Deviation::Minority))) > self.params.acceptors
    }

    /// The index of the only leader that may use a ballot.
    fn owner(&self, ballot: Ballot) -> usize {
        (ballot - 1) % self.params.leaders
    }
}

impl Role for Leader {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::ReuseFirstBallot) && cx.index() == 0 && self.ballot <= 1 {
            self.ballot = 1;
            self.lead(self.executed.len() + 1, &Votes::new(), cx);
        }
        if cx.has(Deviation::ForgetBallot) {
            self.ballot = 0;
        }
        self.set_ballot_timer(cx);
    }

    fn on_timer(&mut self, Timer::NextBallot: Timer, cx: &mut Cx) {
        self.prepare(cx);
        self.set_ballot_timer(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Promise { ballot, votes } if ballot == self.ballot || cx.has(Deviation::CountOldPromises) => {
                self.on_promise(votes, cx);
            }
            Msg::Accepted { slot, ballot } if ballot == self.ballot || cx.has(Deviation::CountOldVotes) => {
                self.on_accepted(slot, cx);
            }
            Msg::Call(call) => self.on_call(call, cx),
            Msg::Chosen { slot, command } => self.learn(slot, command, cx),
            _ => {}
        }
    }
}

// Sections 2.2 and 3: the proposer.
impl Leader {
    fn is_preparing(&self) -> bool {
        matches!(self.phase, Phase::Preparing { .. })
    }

    fn is_leading(&self) -> bool {
        matches!(self.phase, Phase::Leading { .. })
    }

    fn next_ballot(&self, cx: &Cx) -> Option<Ballot> {
        (self.ballot + 1..=cx.params.ballots).find(|ballot| cx.owner(*ballot) == cx.index())
    }

    fn set_ballot_timer(&self, cx: &mut Cx) {
        if self.next_ballot(cx).is_some() {
            cx.set_timer(Timer::NextBallot);
        }
    }

    /// Phase 1a: takes a new ballot, and asks for promises. One message covers all slots that it has not executed.
    fn prepare(&mut self, cx: &mut Cx) {
        let Some(ballot) = self.next_ballot(cx) else { return };
        let first = self.executed.len() + 1;
        self.ballot = ballot;
        self.phase = Phase::Preparing { first, promised: Ids::EMPTY, reported: Votes::new() };
        cx.broadcast(cx.acceptor, Msg::Prepare { ballot, first });
    }

    /// Keeps the latest reported vote in each slot, until a quorum has promised.
    fn on_promise(&mut self, votes: Votes, cx: &mut Cx) {
        let Phase::Preparing { first, promised, reported } = &mut self.phase else { return };
        for (slot, vote) in votes {
            let latest = reported.entry(slot).or_insert(vote);
            if vote.ballot > latest.ballot && !cx.has(Deviation::FirstReport) {
                *latest = vote;
            }
        }

        promised.insert(cx.sender());
        let awaits_more = cx.has(Deviation::AwaitAllPromises) && promised.len() < cx.params.acceptors;
        if cx.is_quorum(*promised) && !awaits_more {
            let first = *first;
            let reported = if cx.has(Deviation::IgnoreReports) { Votes::new() } else { reported.clone() };
            self.lead(first, &reported, cx);
        }
    }

    /// Proposes the reported commands again, no-ops in the gaps between them, and new requests behind them.
    fn lead(&mut self, first: Slot, reported: &Votes, cx: &mut Cx) {
        self.phase = Phase::Leading { open: BTreeMap::new() };
        let last_reported = reported.keys().last().copied().unwrap_or(first - 1);
        for slot in first..=cx.params.slots.min(last_reported + cx.params.requests) {
            match reported.get(&slot) {
                Some(vote) => self.propose(slot, vote.command, cx),
                None if slot > last_reported => {
                    self.taken += 1;
                    self.propose(slot, Command::Request(cx.id(), self.taken), cx);
                }
                None if cx.has(Deviation::LeaveHoles) => {}
                None => self.propose(slot, Command::NoOp, cx),
            }
        }
    }

    /// Proposes a client's call in the next free slot, unless it has one already.
    fn on_call(&mut self, call: Call, cx: &mut Cx) {
        let Phase::Leading { open } = &self.phase else { return };
        if call.op == Op::Read && cx.has(Deviation::LocalRead) {
            return self.answer(call, cx);
        }

        let mut used = self.log.clone();
        used.extend(open.iter().map(|(slot, (command, _))| (*slot, *command)));
        let free = (1..=cx.params.slots).find(|slot| !used.contains_key(slot));
        if let Some(slot) = free.filter(|_| !used.values().any(|command| *command == Command::Call(call))) {
            self.propose(slot, Command::Call(call), cx);
        }
    }

    /// Phase 2a: asks for votes in one slot, without waiting for the slots before it.
    fn propose(&mut self, slot: Slot, command: Command, cx: &mut Cx) {
        let Phase::Leading { open } = &mut self.phase else { return };
        open.insert(slot, (command, Ids::EMPTY));
        cx.broadcast(cx.acceptor, Msg::Accept { slot, proposal: Proposal { ballot: self.ballot, command } });
    }
}

// Sections 2.3 and 3: the learner.
impl Leader {
    /// With the votes of a quorum the command is chosen, and the leader informs the other learners.
    fn on_accepted(&mut self, slot: Slot, cx: &mut Cx) {
        let Phase::Leading { open } = &mut self.phase else { return };
        let Some((command, voters)) = open.get_mut(&slot) else { return };
        voters.insert(cx.sender());
        if cx.is_quorum(*voters) {
            let command = *command;
            open.remove(&slot);
            cx.record((slot, Proposal { ballot: self.ballot, command }));
            if !cx.has(Deviation::LearnAlone) {
                cx.broadcast(cx.peers(), Msg::Chosen { slot, command });
            }
            self.learn(slot, command, cx);
        }
    }

    /// Adds a chosen command to the log, and executes the log up to its first gap.
    fn learn(&mut self, slot: Slot, command: Command, cx: &mut Cx) {
        let is_new = self.log.insert(slot, command).is_none();
        if is_new && cx.has(Deviation::ExecuteOutOfOrder) {
            return self.executed.push(command);
        }
        while let Some(&next) = self.log.get(&(self.executed.len() + 1)) {
            self.executed.push(next);
            if let Command::Call(call) = next {
                self.answer(call, cx);
            }
        }
    }

    /// Sends the counter's value. Two leaders may give one call two slots, and only the first of them counts.
    fn answer(&self, call: Call, cx: &mut Cx) {
        let earlier = self.executed.iter().take_while(|command| **command != Command::Call(call));
        let adds: BTreeSet<_> = earlier.filter(|it| matches!(it, Command::Call(Call { op: Op::Add, .. }))).collect();
        cx.send(call.client, Msg::Answer { number: call.number, value: Counter(adds.len()).apply(&call.op) });
    }
}

// Section 2.2: the acceptor.
impl Role for Acceptor {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::ForgetPromise) {
            self.promised = self.votes.values().map(|vote| vote.ballot).max().unwrap_or(0);
        }
        if cx.has(Deviation::ForgetVotes) {
            self.votes.clear();
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            // Phase 1b: promise to vote in no earlier ballot, in any slot.
            Msg::Prepare { ballot, first } if ballot > self.promised => {
                self.promised = ballot;
                let votes = self.votes.range(first..).map(|(slot, vote)| (*slot, *vote)).collect();
                cx.reply(Msg::Promise { ballot, votes });
            }
            // Phase 2b: vote, unless that breaks a promise.
            Msg::Accept { slot, proposal } if proposal.ballot >= self.promised || cx.has(Deviation::AcceptNoCheck) => {
                // A vote is a promise too. Otherwise a late proposal of an earlier ballot could replace it.
                if !cx.has(Deviation::VoteWithoutPromise) {
                    self.promised = self.promised.max(proposal.ballot);
                }
                self.votes.insert(slot, proposal);
                cx.reply(Msg::Accepted { slot, ballot: proposal.ballot });
            }
            _ => {}
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.open.is_none() && self.answered < 2 {
            let op = if cx.index() == 0 && self.answered == 0 { Op::Add } else { Op::Read };
            let call = Call { client: cx.id(), number: self.answered + 1, op };
            self.open = Some(call);
            cx.invoke(op);
            cx.broadcast(cx.leader, Msg::Call(call));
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

// The words of a run.
impl Leader {
    /// What a step has changed. With `None`, quorate picks a field.
    fn note(&self, before: &Self) -> Option<String> {
        if let Some((slot, command)) = self.log.iter().find(|(slot, it)| before.log.get(slot) != Some(it)) {
            return Some(format!("learns {slot} = {command}"));
        }
        match &self.phase {
            Phase::Preparing { .. } if self.ballot != before.ballot => Some(format!("prepares b{}", self.ballot)),
            Phase::Preparing { .. } if self.phase != before.phase => Some("counts it".to_owned()),
            Phase::Leading { .. } if !before.is_leading() => Some(format!("leads b{}", self.ballot)),
            _ => None,
        }
    }
}

fn in_slot((slot, Proposal { ballot, command }): (&Slot, &Proposal)) -> String {
    format!("{slot}/b{ballot} = {command}")
}

impl std::fmt::Display for Command {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self::Call(Call { client, number, op }) = self else { return write!(f, "{self:?}") };
        write!(f, "{op:?}({client:?}, {number})")
    }
}
