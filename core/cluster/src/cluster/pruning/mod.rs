//! Which messages can never change a node again, and what is a state without them?
//!
//! A client asks three servers, and continues after two answers. The third call stays in the real state in many forms,
//! which multiply all that follows. *Pruning* leaves two of them:
//!
//! ```text
//! the client lists the call   in flight          pruned: the client lists nothing, and in flight is
//! yes                         the request        the request, as an orphan
//! yes                         "granted"          nothing
//! yes                         "refused"          nothing
//! yes                         nothing: a loss    nothing
//! no                          nothing            nothing
//! ```
//!
//! An *orphan* is a request under a tag that no node awaits. An abandoned [read](reads) is dropped, and so is a *dead letter*,
//! a message to a node that is down for good. A *link* has the messages between two nodes. Pruning guesses that each link
//! allows all this. If one does not, the search starts again, and the links between those two roles stay *named*.
//!
//! | search | prunes |
//! |---|---|
//! | symmetric | the [result of each step](step), in a cluster of its own |
//! | decoupled | its centres and parts |
//! | resend | with [`Calls`] alone, because it must keep the answers too |
//!
//! The plain cluster prunes nothing. It is the oracle of these searches, and their findings must replay in it.
//!
//! | file | contains |
//! |---|---|
//! | `pruner` | which links are pruned, and the states of nodes |
//! | `links` | the messages of one link |
//! | `reads`, `step` | the test of dropped reads; pruning within the steps of a cluster |
//! | `calls` | which call a message belongs to |
//!
//! # Why no run is lost
//!
//! Each real step is a step between the pruned states, up to the tags of calls, or changes no pruned state:
//!
//! 1. A dropped answer changes only the list of its receiver, by the promises of
//!    [`TaggedCalls`](crate::behaviour::TaggedCalls). A dead letter never arrives. Without them no step is disabled: they can
//!    only hold up a tick.
//! 2. Losing either frees the timers between its two nodes, and resets their connection. So the symmetric search prunes only
//!    once no loss is left that could do so. The decoupled search has a loss without a message, which frees the timers, and
//!    keeps a connection named if that can lose messages.
//! 3. The request of an abandoned call may still take effect, so it stays. Its callee treats the orphan alike. A request that
//!    waits on a connection decides about notices, so there even a read stays.
//! 4. A later call may take the tag that the list has kept in use. It cannot get the old answer: all messages with that tag
//!    are renamed or dropped together with the list. For a hub of the decoupled search, that is an echo.
//! 5. No callee has the tag in its state, because it answers in the step that takes the request. That is verified at each
//!    delivery. If it fails, or a request is beyond the bound on abandoned calls, the link needs its names.
//! 6. A call also has the count of its caller's restarts, so that an old answer is not taken for a new one. After 4 there is
//!    no old answer. So a node without a named link forgets that count, unless it names anything else by it.
//! 7. A client that retries while its server is down makes orphans without end. The decoupled search then keeps at most two
//!    equal ones, which stand for *two or more*. A step that takes one leaves one, or two or more, and its rows have both.
//!
//! A weakly fair run stays so: a message that stays in flight forever in the pruned run does so in the real one. Strong fairness
//! is not preserved, because each attempt of a real run may arrive only as an orphan. And a dropped message can be why a fair run
//! has no further tick, which `proof::stalls` examines.
//!
//! The losses of 2 and the orphans of 7 add runs, and by 4 a call may have another tag than in the real run. So a finding need
//! not replay, and the search then starts again without pruning.

mod calls;
mod links;
mod pruner;
mod reads;
mod step;

pub(crate) use self::calls::{Calls, TakenStep};
pub(crate) use self::pruner::{AbandonedIx, Inboxes, NoticedLosses, Pruner};
pub(crate) use self::step::StepPruner;
