//! Upgrades the files that earlier releases stored, before they are parsed.

pub(crate) mod shares;
