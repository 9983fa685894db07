//! Searches around a trace: for a shorter run, a canonical order, and the cause of the violation.

pub(super) mod analyse;
pub(super) mod bounds;
pub(super) mod cache;
pub(super) mod contrast;
pub(super) mod follower;
pub(super) mod injection;
pub(super) mod needs;
pub(super) mod no_return;
pub(super) mod order;
pub(super) mod passes;
pub(super) mod sequel;
pub(super) mod shrink;
pub(super) mod stuck;
