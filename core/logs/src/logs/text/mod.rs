//! From the bytes of a log to the fields of its lines.

pub(super) mod fields;
pub(super) mod notation;
pub(super) mod parsed;
pub(super) mod records;
#[cfg(test)]
mod tests;
pub(super) mod time;
mod window;
