//! Former items of [`model`](crate::model).

pub use super::adversary::{Adversary, Alphabet, Knowledge, Utterance};
pub use super::claim::{Claim, StepClaim};
use crate::model::ProtocolInfo;

/// The former name of [`ProtocolInfo`].
#[deprecated(note = "use `ProtocolInfo`")]
pub type Card = ProtocolInfo;
