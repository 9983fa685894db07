//! Why does a reduction not apply to a system, or give up on it?
//!
//! An [`Obstacle`] is neither a verdict nor a limit of the check: another search may still decide the properties. If
//! all nodes of a protocol send to each other, the decoupled search returns [`Obstacle::NoClients`]. The report then
//! gives the reason "it needs two clients that send each other no messages".

use quorate_system::system::{Feature, Uncovered};

/// What keeps a reduction from a verdict. In the messages, "it" is the reduction.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    /// The reduction's argument for soundness does not cover a feature of the system.
    #[error("it does not support {}", .0.words())]
    Unsupported(Feature),
    /// The nodes cannot be divided into servers and at least two clients that talk only to servers.
    #[error("it needs two clients that send each other no messages")]
    NoClients,
    /// No two nodes are interchangeable, and few calls can be pruned.
    #[error("it needs two nodes that the code and the properties treat alike, or many calls that are abandoned")]
    NoSymmetry,
    /// The rules of the cluster have discarded runs, which only the plain search can recover.
    #[error("a timeout, a bound, a tick or an ignored message needs a further search, which has no symmetry")]
    DiscardedRuns,
    /// The states that one client reaches without changing a server have passed their limit.
    #[error("one client alone has too many states, as when it resends a message forever")]
    LargeClient,
    /// Steps that only send never come to rest.
    #[error("answers cause new answers without end")]
    EndlessAnswers,
    /// A run may leave out a step forever.
    #[error("an action or a timer is not fair")]
    UnfairStep,
    /// A weakly fair run need not fire some timer.
    #[error("a timer may be set again forever")]
    RenewedTimer,
    /// The reduction can [only prove](super::Reduction::only_proves) the properties with these names, and has not.
    #[error("it has no proof of {}, and never looks for runs that get stuck, as the full search does", .0.join(", "))]
    NoProof(Vec<String>),
    /// The test after the proof for an `ActorModel` has failed.
    #[error("a condition or a recorder depends on something that the proof has left out")]
    Undeclared,
    /// A condition of an `ActorModel` has failed the test that it ignores the network.
    #[error("a condition reads the messages in flight")]
    ReadsNetwork,
    /// The reduction has met a step that its argument does not cover.
    #[error("{0}")]
    Uncovered(Uncovered),
    /// Something that a handler does, in the model's own names.
    #[error("{0}")]
    Handler(String),
    /// A panic outside a handler, with its message.
    #[error("it or the protocol panics, perhaps in a state that no run reaches: {0}")]
    Panic(String),
}
