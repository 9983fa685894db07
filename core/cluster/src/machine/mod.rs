//! Checks production code: a node of a real crate takes the place of a model.
//!
//! Many crates for consensus and membership do no I/O. They take messages and ticks, and return what to send and save.
//! Implement [`Machine`] for such a node, and use [`RealNode`] as the actor of a [`Protocol`](crate::model::Protocol).
//! For a replicated log, [`log`] provides the protocol too. `docs/rust-code.md` builds an example step by step.
//!
//! # How it works
//!
//! A real node usually implements neither `Clone` nor `Eq`. The state of the model is therefore an *observation* of
//! the node, stored with the inputs that first led to it. A handler rebuilds the node by replaying these inputs. This
//! is cheap, because the cluster caches the result for each state and input.
//!
//! Nodes with the same observation and different inputs are *twins*. The search continues with only one of them, which
//! is correct only if twins behave the same. This is tested during and after every search: if two twins differ, no
//! property holds, and the report shows both runs. The test is not a proof: it can miss hidden state that has an effect
//! only several steps later. A [fingerprint](Machine::fingerprint) closes that gap. A counterexample of a safety
//! property does not depend on twins, because it is confirmed on nodes that run its steps.
//!
//! # The test of twins
//!
//! Live nodes run paths, on which their observations, saves and messages must match, also in their order. They run
//! every pair of a step into a state and a step out of it. The full search tries the new pairs whenever its states have
//! doubled; the reduced search and walks do so only at their end, or on a counterexample.
//!
//! After the search they run 256 random paths of up to 12 steps. To find hidden counters, they repeat each step that
//! keeps the observation, and each cycle of up to four steps, 64 times. A timer is repeated 1,024 times, or 128 times
//! if its cycle draws a number. After 64 repetitions each other step is tried, if one of the two is a timer. A node
//! that is observed by a dump runs only a sample of these paths, of about 65,000 steps.
//!
//! If twins differ, quorate looks for runs of the whole cluster with their inputs, and says so if it finds none. With a
//! fingerprint, the report also names the fields that differ.
//!
//! # Rules
//!
//! - The node must be deterministic. It must not read a clock, and must take random numbers from [`Random`].
//! - [`see`](Machine::see) must return everything that affects the node's behaviour. It should omit statistics: a
//!   counter of sent bytes makes the number of states infinite.
//! - A panic violates the property `handlers-behave`. The evidence contains its message.
//!
//! | file | contains |
//! |---|---|
//! | `log` | the protocol and the properties of a replicated log |
//! | `actor` | the actor that drives a node |
//! | `live`, `recording` | nodes that are kept between handler calls; steps that are repeated on them |
//! | `state`, `inputs`, `value` | the observation of a node; the inputs that lead to it; renaming for symmetry |
//! | `io`, `random`, `generator` | sends and saves; random numbers; the same for `rand` |
//! | `dump` | a whole node as its observation |
//! | `wrapped`, `packet` | messages and disks of foreign types; encoded messages |

mod actor;
mod dump;
mod generator;
mod inputs;
mod io;
mod live;
pub mod log;
mod packet;
mod random;
mod recording;
mod state;
mod value;
mod wrapped;

use std::collections::BTreeSet;

use stateright::actor::Id;

pub use self::actor::RealNode;
pub use self::dump::{Dump, Observe, SerdeDump};
pub use self::generator::Generator;
pub use self::io::Io;
pub(crate) use self::live::{alive, live_fingerprint, live_inputs, live_is_dumped};
pub use self::packet::Packet;
pub use self::random::Random;
pub(crate) use self::recording::{Recording, recorded};
pub use self::state::Observed;
pub use self::wrapped::Wrapped;
use crate::model::Datum;

/// The network, disk and random numbers of a machine.
pub type IoOf<M> = Io<<M as Machine>::Msg, <M as Machine>::Disk>;

/// A node of a real crate, with the loop that its user writes around it.
///
/// `self` is the configuration. All mutable state is in the node and on its disk.
pub trait Machine: Clone + Send + Sync + 'static {
    /// The node itself. It needs neither `Clone` nor `Eq`.
    type Node: 'static;
    /// A message between nodes. [`Wrapped`] takes any message that has `Debug` or `Serialize`.
    type Msg: Datum + Ord;
    /// A local event, such as a timeout or a client request.
    type Timer: Datum + Ord;
    /// What survives a crash.
    type Disk: Datum;
    /// The observation: everything that affects the node's behaviour. It can be the whole node: see [`Dump`].
    type Seen: Datum;

    /// Whether the observation contains a [`Dump`] of the node. Little can then be missing, and each step is slow, so
    /// twins are compared only on a sample of their paths.
    const IS_DUMPED: bool = false;

    /// Starts the node `me`, also after a crash: `disk` is what it saved last, if anything.
    /// [`Io::is_restart`] distinguishes the first start from a restart with an empty disk.
    fn boot(&self, me: Id, disk: Option<&Self::Disk>, io: &mut IoOf<Self>) -> Self::Node;

    /// Handles a message.
    fn receive(&self, node: &mut Self::Node, from: Id, message: &Self::Msg, io: &mut IoOf<Self>);

    /// Handles a timer.
    fn fire(&self, node: &mut Self::Node, timer: &Self::Timer, io: &mut IoOf<Self>);

    /// Observes the node.
    fn see(&self, node: &Self::Node) -> Self::Seen;

    /// The timers that may fire, each at any moment. Bound the search here: for example, no election after term 2.
    fn timers(&self, seen: &Self::Seen) -> BTreeSet<Self::Timer>;

    /// A text that differs whenever the states of two nodes differ, such as the `Debug` text. Optional.
    ///
    /// After the search, each node is explored alone: every distinct fingerprint gets all inputs that the search gave
    /// to its observation. If that ends and the fingerprint omits nothing, the observation is complete. It ends only if
    /// there are few fingerprints, so leave out counters that only grow. The report says whether it ended.
    fn fingerprint(&self, node: &Self::Node) -> Option<String> {
        let _ = node;
        None
    }
}
