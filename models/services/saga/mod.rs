//! A saga: a sequence of transactions, each with a compensating transaction.
//!
//! **Source.** Hector Garcia-Molina and Kenneth Salem, [*Sagas*](https://doi.org/10.1145/38713.38742) (SIGMOD 1987):
//! section 1 (T1..Tn, or T1..Tj and then Cj..C1, and other transactions see what is in between), 4 (the log of the
//! execution component, backward recovery), 5 (forward recovery). Steps at other services are called over a network, as
//! in Pat Helland, *Life beyond Distributed Transactions* (2007): a call may come late or again, so that each service
//! detects duplicate steps and compensations. A lock by which others wait for the end of a saga is a countermeasure of
//! Lars Frank and Torben Zahle, *Semantic ACID Properties in Multidatabases Using Remote Procedure Calls and Update
//! Propagations* (1998).
//!
//! **Modelled.** An orchestrator, which logs its progress before each request; a service for each step, which does it
//! or refuses; an orchestrator that gives up a step after a timeout; recovery backward or forward after a crash;
//! requests that are lost, or come late or twice; a reader at the first service.
//!
//! **No isolation.** A reader may see a step that is later compensated. `isolation` is violated, as the paper says,
//! unless `locks` makes readers wait.
//!
//! **Not modelled.** The content of a step. Failing compensations: the paper requires them to succeed eventually, and
//! here they are retried until they do. Parallel steps (section 8). Several sagas: they interact as a reader and a saga
//! do.
//!
//! | file | what |
//! |---|---|
//! | `message` | the messages |
//! | `saved` | what is on disk |
//! | `orchestrator` | the log, and what is asked for |
//! | `service` | a step and its compensation |
//! | `reader` | a reader |
//! | `member` | all as one actor |
//! | `properties` | the properties |

mod member;
mod message;
mod orchestrator;
mod properties;
mod reader;
mod saved;
mod service;

use quorate::Id;
use quorate::model::{Deviations, Property, Protocol, ProtocolInfo, Roster};

pub use member::{Member, State};
pub use message::{Answer, Msg, Timer};
pub use orchestrator::{Orchestrator, OrchestratorState};
pub use reader::Reader;
pub use saved::{Commands, Phase, Saved, ServiceState};
pub use service::Service;

quorate::choice_param! {
    /// What an orchestrator does after a restart during a saga.
    pub enum Recovery {
        /// It compensates the completed steps (section 4).
        Backward = "backward",
        /// It resumes: section 5, with a save-point before each step.
        Forward = "forward",
    }
}

quorate::params! {
    /// The length of the saga, and its recovery.
    pub struct Params {
        /// Number of steps, each at a service of its own.
        pub steps: usize = 2, in 1..=4;
        /// What an orchestrator does after a restart.
        pub recovery: Recovery = Recovery::Backward;
        /// Whether it may give up a step that is not answered.
        pub gives_up: bool = true;
        /// How often it sends the same request at most, between crashes.
        pub tries: usize = 1, in 1..=4;
        /// Number of readers at the first service.
        pub readers: usize = 0, in 0..=2;
        /// Whether readers wait until a saga has ended.
        pub locks: bool = false;
    }
}

quorate::deviations! {
    /// Mistakes of the orchestrator or a service.
    pub enum Deviation {
        /// The start of a step is logged only when the next step begins.
        LogLate = "log-late" breaks "ends-whole";
        /// Only steps that were answered are compensated.
        TrustAnswers = "trust-answers" breaks "ends-whole";
        /// The decision to compensate is not logged.
        ForgetAbort = "forget-abort" breaks "ends-whole";
        /// A service executes a step after it was asked to compensate it.
        TakeLate = "take-late" breaks "ends-whole";
        /// Steps are compensated in forward order.
        FirstFirst = "first-first" breaks "reverse-order";
        /// A service does a step each time that it is asked.
        DoAgain = "do-again" breaks "once";
        /// A service compensates a step each time that it is asked.
        UndoAgain = "undo-again" breaks "once";
        /// A service compensates a step that it has not executed.
        UndoNothing = "undo-nothing" breaks "nothing-undone-before";
        /// The lock is released when the step is answered, before the saga ends.
        ReleaseEarly = "release-early" breaks "isolation";
        /// The orchestrator never retries.
        AskOnce = "ask-once" breaks "ends";
    }
}

/// A saga with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct Saga {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Saga {
    /// The orchestrator's id.
    const ORCHESTRATOR: usize = 0;
}

impl Protocol for Saga {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "saga",
        title: "A saga and its compensations",
        source: "Garcia-Molina and Salem, Sagas (SIGMOD 1987), sections 1, 4 and 5, \
                 https://doi.org/10.1145/38713.38742; Helland, Life beyond Distributed Transactions (2007), \
                 https://www.cidrdb.org/cidr2007/papers/cidr07p15.pdf; Frank and Zahle, Semantic ACID Properties in \
                 Multidatabases (1998)",
        modelled: "steps at services of their own, refusals, compensations in reverse order, a log, backward and forward recovery, \
                   steps that are given up and come late, readers in between and a lock against them",
        left_out: "the content of steps; compensations that fail permanently; parallel steps; several sagas, which \
                   interact as a reader and a saga do",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    /// The id of the orchestrator is 0, and that of a service the number of its step.
    fn roster(&self) -> Roster<Member> {
        let (params, deviations) = (&self.params, self.deviations);
        let service = Service { locks: params.locks, deviations };
        Roster::new()
            .role("orchestrator", [Member::Orchestrator(Orchestrator { params: params.clone(), deviations })])
            .role("service", vec![Member::Service(service); params.steps])
            .role("reader", vec![Member::Reader(Reader { at: Id::from(1) }); params.readers])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Do => "execute the step",
            Msg::Undo => "compensate the step",
            Msg::Release => "the saga is done",
            Msg::Answer(Answer::Done) => "executed",
            Msg::Answer(Answer::Refused) => "refused",
            Msg::Answer(Answer::Undone) => "compensated",
            Msg::Read => "read",
            Msg::Value(true) => "the step is in effect",
            Msg::Value(false) => "the step is not in effect",
        }
        timer {
            Timer::Again => "retries",
            Timer::GiveUp => "gives the saga up",
        }
        choice {
            true => "can execute the step",
            false => "cannot execute the step",
        }
    }
}
