//! A check that has hit a limit of the tool.

use std::fmt;

use quorate_core::cluster::Instance;
use quorate_core::engine::Path;
use quorate_core::model::Refusal;
use quorate_core::system::{Breakdown, Explain};
use quorate_core::trace::{Trace, breakdown};
use serde::{Deserialize, Serialize};

/// The model does something that cannot be explored. A search stops the node there, so none of its verdicts counts.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Unsupported {
    pub(crate) refusal: Refusal,
    /// The run that leads there, if one was recorded.
    pub(crate) trace: Option<Trace>,
}

impl Unsupported {
    /// `None` unless the finding at the end of `path` is a refusal.
    pub(in crate::run) fn at_end(
        system: &dyn Explain,
        path: &Path,
        instance: &Instance,
        property_ix: usize,
    ) -> Option<Self> {
        let Breakdown::Refusal(refusal) = breakdown(system, path, property_ix)? else { return None };
        Some(Self { refusal, trace: Some(Trace::of(system, path, instance, property_ix)) })
    }
}

impl fmt::Display for Unsupported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot be checked: {}", self.refusal)
    }
}
