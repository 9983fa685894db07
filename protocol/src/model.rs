//! The API for writing a protocol.
//!
//! Start with the macro [`protocol!`](crate::protocol), which implements most of this module for you. With the macro, you
//! mainly need [`Ids`], [`History`] and [`Sequential`] from here. Without it, start at [`Protocol`].
//!
//! A [`Protocol`] has typed [`params!`](crate::params), named [`deviations!`](crate::deviations), a [`Roster`] of
//! stateright actors, an observer that records facts in a [`History`], and [`Property`]s. It describes a model, and
//! does not know how the model is explored.

pub use quorate_cluster::model::{
    Assumption, Awaited, Budget, Call, CallFact, Cause, Caution, ChoiceParam, Choosing, Clocks, Commands, Condition,
    CountDown, Countdown, Crashes, Datum, Delay, Deviation, DeviationCard, Deviations, Disk, Domain, Environment,
    Facts, Fields, Gather, Hints, History, Idealisation, Ids, InFlightAcrossSides, InFlightAtCrash, LogInvariant,
    Losses, Measure, Member, Messages, NetworkKind, NoDeviation, NoOpDelivery, Node, Observable, Operations, ParamType,
    ParamValue, Parameter, Params, Partitions, Pauses, Permute, Property, PropertyBuilder, Protocol, ProtocolActor,
    ProtocolInfo, Reductions, Refusal, Rename, Renaming, Retransmission, Roster, SaveCompletion, SaveOutcome,
    Sequential, Step, StepPropertyBuilder, StoragePart, Symmetry, Time, Timing, Topology, WithinSteps, World,
    WriteAhead, count_answers,
};
