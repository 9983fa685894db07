//! Items that only programs of earlier releases use. Their former modules re-export them.

#![allow(deprecated)]

pub(crate) mod adversary;
pub(crate) mod claim;

use crate::foreign::StaterightModel;
use crate::model::ProtocolInfo;

/// The former name of [`ProtocolInfo`].
#[deprecated(note = "use `ProtocolInfo`")]
pub type Card = ProtocolInfo;

/// The former name of [`StaterightModel`].
#[deprecated(note = "use `StaterightModel`")]
pub type Foreign<M> = StaterightModel<M>;
