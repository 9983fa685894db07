//! Former names in [`foreign`](crate::foreign).

/// The former name of [`StaterightModel`](crate::foreign::StaterightModel).
#[deprecated(note = "use `StaterightModel`")]
pub type Foreign<M> = crate::foreign::StaterightModel<M>;
