//! Descriptions of protocols.

#[cfg(feature = "commands")]
pub(crate) mod outline;
pub(crate) mod pages;
pub(crate) mod protocols;
#[cfg(feature = "cli")]
pub(crate) mod site;
#[cfg(feature = "cli")]
pub(crate) mod site_pages;
pub(super) mod starter;
