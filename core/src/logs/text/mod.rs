//! From the bytes of a log to the fields of its lines.

pub(super) mod fields;
pub(super) mod parsed;
pub(super) mod records;
pub(super) mod time;
