//! Serde's [remote definitions](https://serde.rs/remote-derive.html) for the engine's types in a failure.

use quorate_core::engine::{StopReason, Verdict};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
#[serde(remote = "StopReason")]
pub(in crate::run) enum StopReasonDef {
    States,
    Depth,
    Time,
    Memory,
    Interrupted,
    Stopped,
    Reduced,
    Refused,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Verdict")]
pub(in crate::run) enum VerdictDef {
    Holds,
    Violated,
    Reachable,
    Unreachable,
    Undecided(#[serde(with = "StopReasonDef")] StopReason),
}
