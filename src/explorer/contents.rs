//! What the explorer offers.

use crate::cluster::Entry;
use crate::spec::CheckRequest;

/// The protocols and checks that the explorer offers.
#[derive(Clone)]
pub(crate) struct Offered<'c> {
    /// The protocols.
    pub(crate) catalogue: &'c [&'c dyn Entry],
    /// The checks that the home page lists.
    pub(crate) checks: Vec<CheckRequest>,
}

impl std::fmt::Debug for Offered<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Contents").field("checks", &self.checks.len()).finish_non_exhaustive()
    }
}
