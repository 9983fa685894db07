//! Descriptions of protocols.

pub mod pages;
pub mod protocols;
#[cfg(feature = "cli")]
pub(crate) mod site;
pub(super) mod starter;
