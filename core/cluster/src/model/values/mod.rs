//! Building blocks of states and messages.

pub(super) mod gather;
pub(super) mod ids;
pub(super) mod rename;
