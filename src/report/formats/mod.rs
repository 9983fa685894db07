//! The report formats and their registry.

pub(super) mod format;
pub(super) mod github;
pub(super) mod html;
pub(crate) mod json;
pub(super) mod jsonl;
pub(super) mod junit;
pub(super) mod markdown;
pub(super) mod sarif;
