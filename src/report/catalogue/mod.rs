//! Descriptions of protocols.

pub(super) mod families;
#[cfg(feature = "commands")]
pub(crate) mod outline;
pub mod pages;
pub mod protocols;
#[cfg(feature = "cli")]
pub(crate) mod site;
pub(super) mod starter;
