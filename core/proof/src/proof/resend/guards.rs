//! Which preconditions does the argument of the resend search have?
//!
//! A test switches one off, and expects a wrong proof. Without [`Guard::FurtherCopies`], for example, a message that
//! was sent twice arrives once, and a server that counts its requests looks correct.

/// A precondition of the [resend search](super).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Guard {
    /// No property reads the messages in flight.
    UnreadNetwork,
    /// After one of "one or more" copies, others may be left.
    FurtherCopies,
    /// It may also have been the last.
    LastCopy,
    /// Between the first and the last copy of a message, others may be anywhere in the queue.
    HiddenCopies,
    /// A vertex offers the loose messages of all paths to it.
    AllPaths,
    /// A loose message is certain only if it is on all paths to a vertex.
    CommonCopies,
    /// It is no longer certain once a copy has arrived or is lost.
    TakenCopies,
    /// On FIFO, what may be behind that copy stays possible.
    FollowingCopies,
    /// A crash or a partition may lose all copies.
    WipedCopies,
    /// A message need not arrive while its receiver is down, paused or cut off, or an assumption forbids it.
    BlockedLanes,
    /// Under weak fairness, a loop may lose each copy that it sends.
    LostCopies,
    /// A loop may take a message forever if it also sends it.
    ResentCopies,
    /// A duplicate uses up no copy.
    FreeDuplicates,
    /// Weak fairness demands only the steps that stay enabled.
    AlwaysEnabled,
    /// A class of steps with less than weak fairness may be neglected.
    FairClasses,
    /// A timer that a loop sets again need not fire.
    RenewedTimers,
    /// An event that is no step can set it again too.
    PostponedTimers,
    /// Some timers never have to fire.
    OptionalTimers,
    /// A fault is no way out of a deadlock or a trap.
    NeedlessFaults,
    /// A goal that panics violates its property.
    GoalPanics,
    /// The messages of an abandoned call stay in flight.
    Orphans,
    /// No callee keeps the tag of a request.
    PromptAnswers,
    /// A timeout may be free, unless the held messages can end its wait.
    FreeTimeouts,
    /// No run relies on a timeout that may be early.
    WaitingTimers,
    /// A held message may arrive as an orphan, so its delivery is only weakly fair.
    RenamedCalls,
}
