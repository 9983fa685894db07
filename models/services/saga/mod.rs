//! A saga: a sequence of transactions, each with a compensating transaction.
//!
//! How can a transaction over several services have all its effects or none, without holding locks throughout?
//!
//! An orchestrator books a flight at one service, and then a hotel at another. The hotel refuses, so the orchestrator
//! cancels the flight. It logs each step before it asks for it, so after a crash it knows what may need compensation.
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
//! | `saved` | what is on disk |
//! | `orchestrator` | the log, and what is asked for |
//! | `service` | a step and its compensation |
//! | `reader` | a reader |
//! | `properties` | the properties |

mod orchestrator;
mod properties;
mod reader;
mod saved;
mod service;

use quorate::model::{Environment, Hints};

pub use saved::{Phase, Saved, Service};

quorate::choice_param! {
    /// What an orchestrator does after a restart during a saga.
    pub enum Recovery {
        /// It compensates the completed steps (section 4).
        Backward = "backward",
        /// It resumes: section 5, with a save-point before each step.
        Forward = "forward",
    }
}

quorate::protocol! {
    /// A saga and its compensations.
    pub protocol Saga;
    source "Garcia-Molina and Salem, Sagas (SIGMOD 1987), sections 1, 4 and 5, https://doi.org/10.1145/38713.38742; \
            Helland, Life beyond Distributed Transactions (2007), \
            https://www.cidrdb.org/cidr2007/papers/cidr07p15.pdf; Frank and Zahle, Semantic ACID Properties in \
            Multidatabases (1998)";
    modelled "steps at services of their own, refusals, compensations in reverse order, a log, backward and forward \
              recovery, steps that are given up and come late, readers in between and a lock against them";
    left_out "the content of steps; compensations that fail permanently; parallel steps; several sagas, which interact \
              as a reader and a saga do";

    /// The length of the saga, and its recovery.
    params {
        /// Number of steps, each at a service of its own.
        steps = 2 in 1..=4,
        /// What an orchestrator does after a restart.
        recovery = Recovery::Backward,
        /// Whether it may give up a step that is not answered.
        gives_up = true,
        /// How often it sends the same request at most, between crashes.
        tries = 1 in 1..=4,
        /// Number of readers at the first service.
        readers = 0 in 0..=2,
        /// Whether readers wait until a saga has ended.
        locks = false,
        /// Whether a request is repeated when its service has crashed. Otherwise no crash may lose a message.
        reconnects = false,
    }

    /// Mistakes of the orchestrator or a service.
    deviations {
        /// The start of a step is logged only when the next step begins.
        LogLate breaks ends_whole,
        /// Only steps that were answered are compensated.
        TrustAnswers breaks ends_whole,
        /// The decision to compensate is not logged.
        ForgetAbort breaks ends_whole,
        /// A service executes a step after it was asked to compensate it.
        TakeLate breaks ends_whole,
        /// Steps are compensated in forward order.
        FirstFirst breaks reverse_order,
        /// A service does a step each time that it is asked.
        DoAgain breaks once,
        /// A service compensates a step each time that it is asked.
        UndoAgain breaks once,
        /// A service compensates a step that it has not executed.
        UndoNothing breaks nothing_undone_before,
        /// The lock is released when the step is answered, before the saga ends.
        ReleaseEarly breaks isolation,
        /// The orchestrator never retries.
        AskOnce breaks ends,
    }

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// To a service: execute the step.
        Do,
        /// To a service: compensate the step.
        Undo,
        /// To a service: the saga is done.
        Release,
        /// From a service to the orchestrator.
        Answer(Answer),
        /// From a reader to a service.
        Read,
        /// To a reader: whether the step is in effect.
        Value(bool),
        /// From a service: it has crashed, so a request or its answer may be lost. A real caller learns that from its connection.
        Restarted,
    }

    /// What a service answers.
    enum Answer {
        /// The step is done.
        Done,
        /// The step is not done, and will not be.
        Refused,
        /// The step is compensated, and will not be done.
        Undone,
    }

    /// The timers of the orchestrator.
    enum Timer {
        /// No answer has arrived, and it asks again.
        Again,
        /// No answer has arrived, and it gives the saga up.
        GiveUp,
    }

    /// Whether a service is able to do its step.
    type Choice = bool;

    /// The orchestrator, which runs the saga. Its id is 0.
    role orchestrator: Orchestrator {
        /// Its progress.
        phase: Phase = Phase::Forward(1),
        /// How often it has sent the current request.
        asked: usize,
    }
    // The id of a service is the number of its step.
    role service: [Service; params.steps] from Service::default();
    /// A reader at the first service.
    #[serde(transparent)]
    role reader: [Reader; params.readers] {
        /// Whether the step was in effect, once it has an answer.
        read: Option<bool>,
    }
    storage Saved;
    tagged;
    asymmetric;
    properties properties::all();

    labels {
        message {
            Msg::Do => "execute the step",
            Msg::Undo => "compensate the step",
            Msg::Release => "the saga is done",
            Msg::Answer(Answer::Done) => "executed",
            Msg::Answer(Answer::Refused) => "refused",
            Msg::Answer(Answer::Undone) => "compensated",
            Msg::Read => "read",
            Msg::Restarted => "is back",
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

    impl {
        fn assumes_reliable_links(&self) -> bool {
            !self.params.reconnects
        }

        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            Hints::default().off_unless(params.readers > 0, &["isolation"], "-p readers=1")
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Saga>;
