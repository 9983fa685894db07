//! Reliable broadcast among processes some of which lie: either all correct processes deliver the same value, or none
//! does.
//!
//! How can correct processes deliver the same value, if the sender may tell each a different one?
//!
//! Of four processes, the sender lies: it sends A to two, and B to the third. Each echoes what it got. Being ready
//! takes three echoes, which B can never have. A process delivers when three are ready, so two correct ones are, and
//! they make the third ready too.
//!
//! **Source.** Gabriel Bracha, [*Asynchronous Byzantine Agreement
//! Protocols*](https://doi.org/10.1016/0890-5401(87)90054-X) (Information and Computation 75, 1987), figure 1. The
//! steps are those of the figure, the lemmas those after it. The model has been compared with a transcription of the
//! figure, not with the full paper.
//!
//! **Modelled.** One broadcast by process 0, or, where the sender lies, by the last process. All four steps, with every
//! condition of each. A process counts its own messages at once. The network duplicates, so that a message stands for
//! all its repetitions; messages of correct processes arrive eventually.
//!
//! **How processes lie.** The faulty processes act together. They send each process any message, or none, and may send
//! different messages to different processes. A correct process counts the senders of a message, so a lie matters only
//! when it completes a count. The liars' votes are chosen at that moment and are not stored, since the liars can send
//! them again. This omits no run, and keeps the model small.
//!
//! **What the figure leaves open.** "(n + t) / 2 messages" means more than that many: with exactly as many, two quorums
//! need not share a correct process where n + t is even.
//!
//! # Not modelled
//!
//! - More than two values: two are enough for a disagreement.
//! - A delay of a process's messages to itself. They could only postpone its next step, and slow messages from that
//!   step look the same to the others.
//! - Crashes that lose state. The paper has no disk, and a process that forgets what it has sent counts as one that
//!   lies. Here a crashed process restarts with all that it knew.
//! - The moments between the steps that one message enables, and between the sends of one step. A message may take any
//!   time, so a later send looks like a slower message.
//! - A crash between these sends. The process does not resend after its restart, so it counts as faulty, and the liars
//!   cover that case. With `within_steps = "messages"` and a liar, there is one fault too many: `totality` fails, and
//!   `agreement` holds.
//!
//! | file | what |
//! |---|---|
//! | `process` | a correct process: its state and the four steps |
//! | `properties` | the properties |

mod process;
mod properties;

use quorate::model::{Environment, Gather, Hints};

pub use super::value::Value;

quorate::protocol! {
    /// Bracha's reliable broadcast.
    pub protocol Bracha;
    source "Bracha, Asynchronous Byzantine Agreement Protocols (Information and Computation 75, 1987), figure 1";
    modelled "One broadcast by a sender that may lie, with every step and condition; faulty processes that collude and \
              send each process any message, or none";
    left_out "More than two values. Lies that complete no count: no process acts on them, and they can be sent again \
              later.";

    /// The numbers of processes and liars.
    params {
        /// Number of processes, n.
        processes = 4 in 2..=10,
        /// Number of liars that the thresholds tolerate: t.
        tolerated = 1 in 0..=3,
        /// Number of processes that lie: the last ones.
        liars = 1 in 0..=3,
        /// Whether the sender is one of them.
        sender_lies = true,
    }

    /// Mistakes of a correct process.
    deviations {
        /// Half of all processes are enough to be ready, instead of more than (n + t) / 2.
        EchoSmall breaks one_ready,
        /// One process that is ready makes others ready, instead of t + 1.
        AmplifyAtOne breaks validity,
        /// A process does not become ready when t + 1 others are.
        NoAmplify breaks totality,
        /// A process delivers when t + 1 are ready, instead of 2t + 1.
        DeliverEarly breaks totality,
        /// A process delivers when all processes are ready.
        WaitForAll breaks termination,
        /// A process echoes each value that it receives, not only the first one.
        EchoTwice breaks one_ready,
        /// A process may be ready for both values.
        ReadyTwice harmless,
        /// A process echoes only the sender's initial message, not values that others echo or are ready for.
        EchoInitialOnly harmless,
    }

    require params.liars < params.processes,
        "{} liars leave no correct process among {}", params.liars, params.processes;
    require params.liars > 0 || !params.sender_lies, "`sender_lies` needs `liars` to be at least 1";

    /// The kind of a message.
    #[serde(rename_all = "kebab-case")]
    enum Kind {
        /// The sender broadcasts it.
        Initial,
        /// It was broadcast, as far as a process knows.
        Echo,
        /// Enough others know it too.
        Ready,
    }

    /// A message: its kind and its value.
    #[derive(Copy)]
    struct Msg {
        /// Initial, echo or ready.
        kind: Kind,
        /// The value.
        value: Value,
    }

    /// The next message from the faulty processes to a correct one.
    #[derive(Copy)]
    struct Lie {
        /// The message.
        said: Msg,
        /// How many of them send it.
        voices: usize,
    }

    /// A lie is a choice of its receiver.
    type Choice = Lie;
    /// A liar has no state, and takes no steps.
    type Liar = ();

    /// A correct process.
    role process: [Process; params.processes - params.liars] {
        /// What it has echoed.
        ///
        /// Invariant: at most one value.
        echoed: BTreeSet<Value>,
        /// What it is ready for.
        ///
        /// Invariant: at most one value.
        ready: BTreeSet<Value>,
        /// What it has delivered.
        ///
        /// Invariant: once set, it stays.
        delivered: Option<Value>,
        /// The echoes received, including its own, while they are needed.
        echoes: BTreeSet<(Value, Id)>,
        /// The ready messages received, including its own, while they are needed.
        readies: BTreeSet<(Value, Id)>,
    }
    role liar: [Liar; params.liars] from ();
    /// The sender of the broadcast.
    let source: Id = if params.sender_lies { liar[liar.len() - 1] } else { process[0] };
    /// The messages that liars may send to a correct process.
    let lies: BTreeSet<Lie> = Value::ALL.into_iter().flat_map(|value| params.lies_about(value)).gather();
    // A correct process saves its whole state: one that loses state counts as faulty.
    storage Process;
    asymmetric;
    // A message may arrive late or more than once.
    network Duplicating;
    properties properties::all();

    labels {
        message {
            Msg { kind, value } => "{kind:?} {value}",
        }
        forged { _ }
        choice {
            Lie { said: Msg { kind, value }, voices } => "{kind:?} {value} from {voices} faulty",
        }
    }

    impl {
        /// The paper assumes that each message of a correct process arrives in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        /// The last liar is the sender, if that lies.
        fn forgers(&self, _: Id, _: &State, lie: &Lie) -> Vec<Id> {
            self.liar.iter().copied().skip(self.params.liars.saturating_sub(lie.voices)).collect()
        }

        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            Hints::default().off_unless(
                !params.sender_lies || params.liars == 0,
                &["validity", "termination"],
                "-p sender_lies=false",
            )
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Bracha>;

impl State {
    /// The state of a correct process.
    pub fn correct(&self) -> Option<&Process> {
        match self {
            Self::Process(me) => Some(me),
            Self::Liar(()) => None,
        }
    }
}

impl Role for Liar {}

impl Bracha {
    /// All processes but this one, including the liars.
    fn others(&self, process: Id) -> Vec<Id> {
        self.process.iter().chain(self.liar).copied().filter(|other| *other != process).collect()
    }
}

impl Params {
    /// What the liars can say about a value.
    fn lies_about(&self, value: Value) -> BTreeSet<Lie> {
        let initial = Lie { said: Msg { kind: Kind::Initial, value }, voices: 1 };
        let others = (1..=self.liars)
            .flat_map(|voices| [Kind::Echo, Kind::Ready].map(|kind| Lie { said: Msg { kind, value }, voices }));
        others.chain(self.sender_lies.then_some(initial)).gather()
    }
}
