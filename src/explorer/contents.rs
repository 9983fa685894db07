//! What the explorer offers.

use crate::cluster::Entry;
use crate::spec::Check;

/// The protocols and checks that the explorer offers.
#[derive(Clone)]
pub struct Contents<'c> {
    /// The protocols.
    pub catalogue: &'c [&'c dyn Entry],
    /// The checks that the home page lists.
    pub checks: Vec<Check>,
}

impl std::fmt::Debug for Contents<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Contents").field("checks", &self.checks.len()).finish_non_exhaustive()
    }
}
