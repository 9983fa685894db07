//! Does a read see the latest write, if a write waits for W of N replicas, and a read for R?
//!
//! With N = 3 and R = W = 1 it need not: one replica acknowledges the write, and another answers the read. With
//! R + W > N the two quorums share a replica, so it does. That is still not linearizable. While a write is open, one read
//! can meet a replica that has it, and a later read can miss it. *Read repair* closes the gap: a read stores its value at
//! W replicas before it returns. With majorities, that is the protocol `abd`.
//!
//! **Source.** Giuseppe DeCandia and others, [*Dynamo: Amazon's Highly Available Key-value
//! Store*](https://doi.org/10.1145/1294261.1294281) (SOSP 2007).
//!
//! **Modelled.** One key, one writer and one reader. The writer writes 1, 2 and so on, so a value is its own version.
//! Each client coordinates its requests, and sends them to all replicas. After a restart it repeats its open request.
//!
//! **Not modelled.** Sloppy quorums and hinted handoff; concurrent writers and vector clocks; retransmission.

use quorate::model::{Environment, Hints, Operations};

use super::register::{Operation, Register, Value};

quorate::protocol! {
    /// A register with read and write quorums of any size, as in Dynamo.
    pub(crate) protocol TunableRegister;
    source "DeCandia and others, Dynamo: Amazon's Highly Available Key-value Store (2007), \
            https://doi.org/10.1145/1294261.1294281";
    modelled "one key at N replicas; a writer that waits for W of them, and a reader that waits for R; read repair \
              before a read returns";
    left_out "sloppy quorums and hinted handoff; concurrent writers, which `abd` has; retransmission";

    params {
        /// Number of replicas.
        n = 3 in 1..=7,
        /// The read quorum: how many replicas must answer a read.
        r = 2 in 1..=7,
        /// The write quorum: how many replicas must store a write.
        w = 2 in 1..=7,
        /// Number of writes.
        writes = 1 in 1..=3,
        /// Number of reads.
        reads = 2 in 1..=3,
        /// Whether a read stores its value at a write quorum before it returns.
        read_repair = false,
    }

    /// Mistakes of a replica or the reader.
    deviations {
        /// A read returns its last answer, and not the newest.
        LastAnswerWins breaks no_stale_read,
        /// A replica keeps its value only in memory.
        Forget breaks no_stale_read,
    }

    require params.r.max(params.w) <= params.n,
        "a quorum of {} needs more than the {} replicas: lower `r` and `w`", params.r.max(params.w), params.n;

    /// A message. `call` is the number of the client's operation, from 1.
    enum Msg {
        /// To the replicas: report your value.
        Get { call: usize },
        /// The value of a replica.
        Got { call: usize, value: usize },
        /// To the replicas: store this value, unless you have a newer one.
        Put { call: usize, value: usize },
        /// The replica has that value, or a newer one.
        Stored { call: usize },
    }

    /// The timer of a client.
    enum Timer {
        /// It begins its next operation.
        Begin,
    }

    /// What a client waits for.
    enum Phase {
        /// Nothing: no operation is open.
        Idle,
        /// The values of a read quorum.
        Reading,
        /// The acknowledgements of a write quorum.
        Storing,
    }

    /// A replica.
    role replica: [Replica; params.n] {
        /// The newest value that it has received.
        saved value: usize,
    }
    /// The first client writes, and the second reads.
    role client: [Client; 2] {
        /// The number of operations that it has begun.
        saved call: usize,
        /// The phase of the last one.
        saved phase: Phase = Phase::Idle,
        /// The value that it stores, or the newest one that its read has seen.
        saved value: usize,
        /// The replicas that have answered in this phase.
        heard: Ids,
    }
    symmetric replica;
    calls Register;

    /// A read returns the last write that was acknowledged before it began, or a newer one.
    always no_stale_read(history, protocol) -> Option<Evidence> { protocol.stale_read(history) }
    /// Reads and writes are linearizable.
    always linearizable(history) -> Option<Evidence> {
        let holds = history.is_linearizable(Register::default());
        (!holds).then(|| Evidence::new(format!("these calls are not linearizable: {history}")))
    }
    /// Every read and write is answered.
    no_deadlock answered(client) { client.iter().all(|it| it.phase == Phase::Idle) }
    /// A read returns a written value.
    sometimes write_is_read(history) {
        history.calls().any(|(_, call)| call.operation == Operation::Read && call.answer > Some(0))
    }

    labels {
        message {
            Msg::Get { call } => "get #{call}",
            Msg::Got { call, value } => "value {value} for #{call}",
            Msg::Put { call, value } => "put #{call}: value {value}",
            Msg::Stored { call } => "stored #{call}",
        }
        timer {
            Timer::Begin => "starts an operation",
        }
        action { Timer::Begin }
    }

    impl {
        /// A real coordinator fails a request that gets too few answers. The model has no such timeout.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().violated_by_default("a read does not store what it returns", Some("-p read_repair=true"))
        }
    }
}

impl TunableRegister {
    fn writer(&self) -> Id {
        self.client[0]
    }

    /// A read that returns less than the number of writes which had returned when it began.
    fn stale_read(&self, calls: &Operations<Operation, Value>) -> Option<Evidence> {
        calls.calls().find_map(|(reader, call)| {
            let acknowledged = *call.after.get(&self.writer())?;
            let value = call.answer.filter(|value| *value < acknowledged)?;
            Some(Evidence::new(format!("{reader:?} reads {value} after the write of {acknowledged} was acknowledged")))
        })
    }
}

impl Role for Replica {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::Forget) {
            self.value = 0;
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Get { call } => cx.reply(Msg::Got { call, value: self.value }),
            Msg::Put { call, value } => {
                self.value = self.value.max(value);
                cx.reply(Msg::Stored { call });
            }
            Msg::Got { .. } | Msg::Stored { .. } => {}
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.enter(self.phase, cx);
    }

    fn on_timer(&mut self, Timer::Begin: Timer, cx: &mut Cx) {
        self.call += 1;
        if cx.id() == cx.writer() {
            self.value = self.call;
            cx.invoke(Operation::Write(self.value));
            self.enter(Phase::Storing, cx);
        } else {
            cx.invoke(Operation::Read);
            self.enter(Phase::Reading, cx);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match (self.phase, msg) {
            (Phase::Reading, Msg::Got { call, value }) if call == self.call => {
                self.heard.insert(cx.sender());
                if value > self.value || cx.has(Deviation::LastAnswerWins) {
                    self.value = value;
                }
                if self.heard.len() >= cx.params.r {
                    if cx.params.read_repair { self.enter(Phase::Storing, cx) } else { self.finish(cx) }
                }
            }
            (Phase::Storing, Msg::Stored { call }) if call == self.call => {
                self.heard.insert(cx.sender());
                if self.heard.len() >= cx.params.w {
                    self.finish(cx);
                }
            }
            _ => {}
        }
    }
}

impl Client {
    /// Begins a phase, and sends its requests.
    fn enter(&mut self, phase: Phase, cx: &mut Cx) {
        self.phase = phase;
        self.heard = Ids::EMPTY;

        let call_count = if cx.id() == cx.writer() { cx.params.writes } else { cx.params.reads };
        match phase {
            Phase::Reading => cx.broadcast(cx.replica, Msg::Get { call: self.call }),
            Phase::Storing => cx.broadcast(cx.replica, Msg::Put { call: self.call, value: self.value }),
            Phase::Idle if self.call < call_count => cx.set_timer(Timer::Begin),
            Phase::Idle => {}
        }
    }

    /// Returns the value and forgets it, since the next read may come from another user.
    fn finish(&mut self, cx: &mut Cx) {
        cx.complete(std::mem::take(&mut self.value));
        self.enter(Phase::Idle, cx);
    }
}
