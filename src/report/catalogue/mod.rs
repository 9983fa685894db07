//! Descriptions of protocols.

#[cfg(feature = "commands")]
pub(crate) mod outline;
pub mod pages;
pub mod protocols;
#[cfg(feature = "cli")]
pub(crate) mod site;
pub(super) mod starter;
