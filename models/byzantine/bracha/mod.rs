//! Reliable broadcast among processes some of which lie: either all correct processes deliver the same value, or none
//! does.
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

use std::collections::BTreeSet;

use quorate::Id;
use quorate::model::{Environment, Gather, Hints};
use serde::Serialize;

pub use super::value::Value;
pub use process::{Process, ProcessState};

quorate::protocol! {
    /// Bracha's reliable broadcast.
    pub protocol Bracha;
    source "Bracha, Asynchronous Byzantine Agreement Protocols (Information and Computation 75, 1987), figure 1";
    modelled "One broadcast by a sender that may lie, with every step and condition; faulty processes that collude and \
              send each process any message, or none";
    left_out "More than two values. Lies that complete no count: no process acts on them, and they can be sent again \
              later.";

    /// The numbers of processes and liars.
    params Sizes {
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

    role process: [Member; params.processes - params.liars] = Member::Correct(Process {
        id,
        sender: if params.sender_lies { liar[liar.len() - 1] } else { process[0] },
        peers: [&peers, liar].concat(),
        lies: Value::ALL.into_iter().flat_map(|value| protocol.lies_about(value)).gather(),
        sizes: params.clone(),
        deviations,
    });
    role liar: [Member; params.liars] = Member::Liar;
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

/// The kind of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// The sender broadcasts it.
    Initial,
    /// It was broadcast, as far as a process knows.
    Echo,
    /// Enough others know it too.
    Ready,
}

/// A message: its kind and its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Msg {
    /// Initial, echo or ready.
    pub kind: Kind,
    /// The value.
    pub value: Value,
}

/// The next message from the faulty processes to a correct one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Lie {
    /// The message.
    pub said: Msg,
    /// How many of them send it.
    pub voices: usize,
}

/// The commands that a role can issue. A correct process saves its whole state: one that loses state counts as faulty.
pub type Commands = quorate::model::Commands<Msg, (), Lie, ProcessState>;

quorate::roles! {
    /// A process.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// It follows the protocol.
        Correct(Process),
        /// It lies. Its messages are modelled as random choices of their receivers.
        Liar,
    }

    /// A member's state.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    #[serde(untagged)]
    pub enum State {
        /// The state of a correct process.
        Correct(ProcessState),
        /// A liar has no state.
        Liar,
    }
}

impl State {
    /// The state of a correct process.
    pub fn correct(&self) -> Option<&ProcessState> {
        match self {
            Self::Correct(me) => Some(me),
            Self::Liar => None,
        }
    }
}

impl Bracha {
    fn lies_about(&self, value: Value) -> BTreeSet<Lie> {
        let initial = Lie { said: Msg { kind: Kind::Initial, value }, voices: 1 };
        let others = (1..=self.params.liars)
            .flat_map(|voices| [Kind::Echo, Kind::Ready].map(|kind| Lie { said: Msg { kind, value }, voices }));
        others.chain(self.params.sender_lies.then_some(initial)).gather()
    }
}
