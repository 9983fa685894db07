//! What the full search and the searches beside it know of each other.

use super::super::exploration::Statistics;
use crate::system::{Explain, PropertySet};

/// The properties that other searches have decided.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Elsewhere {
    pub(crate) found: PropertySet,
    /// Those without a finding in any run.
    pub(crate) cleared: PropertySet,
    /// Whether the check may stop with their findings.
    pub(crate) is_enough: bool,
}

/// Where a full search stands before a level. A second search begins again at depth 0.
#[derive(Clone, Copy)]
pub(crate) struct Outlook<'a> {
    pub(crate) system: &'a dyn Explain,
    pub(crate) statistics: &'a Statistics,
    /// The properties that it searches for, and that have no finding.
    pub(crate) open: PropertySet,
}

/// What the other searches do beside one level.
pub(crate) enum Turn<'a> {
    Idle(Elsewhere),
    /// Work that reads nothing of the full search.
    Busy(Box<dyn FnOnce() -> Elsewhere + Send + 'a>),
}

/// The other searches.
pub(crate) trait Beside: Sync {
    fn turn(&self, outlook: Outlook<'_>) -> Turn<'_>;
}

impl<F: Fn(&Statistics, PropertySet) -> Elsewhere + Sync> Beside for F {
    fn turn(&self, outlook: Outlook<'_>) -> Turn<'_> {
        Turn::Idle(self(outlook.statistics, outlook.open))
    }
}
