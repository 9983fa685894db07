//! What the explorer offers.

use quorate_core::cluster::Entry;

use crate::account::Cause;
use crate::spec::{CheckRequest, Incident};

/// The protocols and checks that the explorer offers.
pub struct Offered<'c> {
    /// The protocols.
    pub(crate) catalogue: &'c [&'c dyn Entry],
    /// The checks that the home page lists.
    pub checks: Vec<CheckRequest>,
    /// The bug reports that some of the checks reproduce, each with the name of its spec.
    pub(crate) incidents: Vec<(String, Incident)>,
    /// The code of a run that was compared with a base, and its cause.
    pub(crate) change: Option<(String, Cause)>,
    /// Reads a `check` command that a model has written into a hint. Only the command line knows its options.
    pub(crate) read_command: fn(&[&dyn Entry], &str) -> Option<CheckRequest>,
}

impl<'c> Offered<'c> {
    /// These protocols, without checks.
    pub fn of(catalogue: &'c [&'c dyn Entry]) -> Self {
        Self { catalogue, checks: Vec::new(), incidents: Vec::new(), change: None, read_command: |_, _| None }
    }
}

impl std::fmt::Debug for Offered<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Offered").field("checks", &self.checks.len()).finish_non_exhaustive()
    }
}
