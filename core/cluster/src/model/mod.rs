//! The API for writing a protocol.
//!
//! Start with the macro `quorate::protocol!`, which implements most of this module for you. With the macro, you mainly
//! need [`Ids`], [`History`] and [`Sequential`] from here. Without it, start at [`Protocol`].
//!
//! A [`Protocol`] has typed [`params!`](crate::params), named [`deviations!`](crate::deviations), a [`Roster`] of
//! stateright actors, an observer that records facts in a [`History`], and [`Property`]s. It describes a model, and
//! does not know how the model is explored.
//!
//! | file | contains |
//! |---|---|
//! | `protocol` | the trait that every protocol implements, and the types made of it |
//! | `actor` | trait bounds for actors and their values |
//! | `params` | parameters with bounds, defaults and documentation |
//! | `deviation` | deliberate mistakes, and sets of them |
//! | `roster` | the members, by role |
//! | `history` | what an observer records |
//! | `operations` | calls of clients, and whether they are linearizable |
//! | `property` | properties |
//! | `condition` | conditions, by what they read; assumptions |
//! | `observable` | quantities of a run, for estimates |
//! | `disk` | saves that can fail; parts of the storage that are synced separately |
//! | `countdown` | deadlines that a node reads or saves |
//! | `encoding` | how disk commands pass through stateright's `Out`, which has no place for them |
//! | `symmetry` | members that are interchangeable |
//! | `values` | for states and messages: a small set of members, and how values are renamed |
//! | `reduction` | reductions of the search |

mod actor;
mod commands;
mod condition;
pub(crate) mod countdown;
mod deviation;
mod disk;
pub(crate) mod encoding;
mod hints;
mod history;
mod log_invariant;
mod messages;
mod observable;
mod operations;
mod params;
mod property;
mod protocol;
mod reduction;
mod roster;
mod rules;
mod stores;
mod symmetry;
mod values;

pub use actor::{Datum, Node, ProtocolActor};
pub use commands::Commands;
pub use countdown::{CountDown, Countdown, FOREVER_MS, is_node_paused};
pub use deviation::{Deviation, DeviationCard, Deviations, NoDeviation};
pub use disk::{Disk, SaveCompletion, SaveOutcome, StoragePart, WriteAhead};
pub use encoding::ChoiceKey;
pub use hints::{Caution, Hints, Idealisation, ProgressPremise};
pub use history::HistoryRule;
pub use history::{Cause, Facts, History, Step};
pub use log_invariant::LogInvariant;
pub use messages::Messages;
pub use observable::Measure;
pub(crate) use operations::Survey;
pub use operations::{Call, CallFact, Operations, Sequential, count_answers};
pub use params::{ChoiceParam, Domain, ParamType, ParamValue, Parameter, Params};
pub use property::{PropertyBuilder, StepPropertyBuilder};
pub(crate) use protocol::defaults_of;
pub use protocol::{
    Assumption, Awaited, Condition, Nodes, NodesStep, Observable, Property, Protocol, ProtocolInfo, Reading,
    Retransmission, StepCondition, Symmetry, World,
};
pub use quorate_system::refusal::Refusal;
pub use quorate_system::system::environment::{
    Breadth, Budget, Choosing, Clocks, Crashes, Defaults, Delay, Edition, Environment, FAULTS, Fault, FaultSetting,
    InFlightAcrossSides, InFlightAtCrash, Interpretation, LookAhead, Losses, NetworkKind, NoOpDelivery, Partitions,
    Pauses, Time, Timing, Topology, WithinSteps,
};
pub use reduction::Reductions;
pub use roster::{Member, Roster};
pub use rules::Fields;
pub use stores::{Kindness, Matters, StoreConnection, StoreRoles};
pub use values::gather::Gather;
pub use values::ids::Ids;
pub use values::rename::{Permute, Rename, Renaming};
