//! Former names. The modules that had them export them.

use super::check::Check;
use super::results::Checked;
use crate::cluster::Entry;
use crate::engine::{Checkpoints, Progress};
use crate::run::{ReportOptions, RunOptions, Search, WalkFinding};

pub(crate) mod root {
    /// The former name of [`simulate`](mod@crate::simulate).
    #[deprecated(note = "use `simulate`")]
    pub mod walk {
        pub use crate::simulate::*;
    }
}

/// The former name of [`RunOptions`].
#[deprecated(note = "use `RunOptions`")]
pub type Manner = RunOptions;

/// The former name of [`ReportOptions`].
#[deprecated(note = "use `ReportOptions`")]
pub type Telling = ReportOptions;

/// The former name of [`WalkFinding`].
#[deprecated(note = "use `WalkFinding`")]
pub type Told = WalkFinding;

/// Like [`search`](crate::run::search), but writes or resumes `checkpoints`.
#[deprecated(note = "use `Runner::run_one` with `Job::checkpoints`")]
#[allow(clippy::needless_pass_by_value, reason = "it is released")]
pub fn run_keeping(
    check: Check,
    entry: &dyn Entry,
    options: RunOptions,
    checkpoints: Option<Checkpoints>,
    progress: &dyn Progress,
) -> Checked {
    let check = (&check).into();
    crate::run::Check::plain(Search { checkpoints, ..Search::new(&check, entry, options, progress) }).run().into()
}

pub(crate) mod viewer {
    use crate::report::viewer::{ChangeView, ContrastView, RunView, StateView, StepView};

    /// The former name of [`RunView`].
    #[deprecated(note = "use `RunView`")]
    pub type Telling = RunView;

    /// The former name of [`ChangeView`].
    #[deprecated(note = "use `ChangeView`")]
    pub type ChangeTold = ChangeView;

    /// The former name of [`ContrastView`].
    #[deprecated(note = "use `ContrastView`")]
    pub type ContrastTold = ContrastView;

    /// The former name of [`StateView`].
    #[deprecated(note = "use `StateView`")]
    pub type StateTold = StateView;

    /// The former name of [`StepView`].
    #[deprecated(note = "use `StepView`")]
    pub type StepTold = StepView;
}
