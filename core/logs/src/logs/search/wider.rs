//! Is a log rejected only because the rules of a search have discarded its run?
//!
//! Suppose that a client logs a timeout, that the budget of timeouts is 0, and that its server never answers. That timeout is
//! free, but the quick rule may not see it. Or suppose that a node logs the time 1.5 s, and that a tick lasts a second.
//! Before such a log is rejected, it is checked again in a *wider* environment, which has these runs.

use quorate_cluster::model::{Environment, LookAhead};
use quorate_system::system::{Feature, TransitionSystem};

use crate::logs::model::Model;

/// What follows a search that has tried every run of a model in vain.
pub(super) enum Wider {
    /// Nothing: the model discards no run.
    None,
    /// A search in this environment.
    Environment(Box<Environment>),
    /// No search has the discarded runs. The sentence names them.
    Unsearchable(String),
}

impl Wider {
    pub(super) fn than(model: &Model) -> Self {
        let environment = model.cluster.environment();
        let shortcuts = model.cluster.internals().log.shortcuts();

        // A log has unlimited timeouts, unless the check allows none.
        let may_time_out = environment.timeouts.total.allows_any();
        let has_timeouts = model.cluster.internals().views.features().contains(&Feature::AwaitedTimeouts);
        if has_timeouts && !may_time_out && environment.interpretation.look_ahead != LookAhead::Loops {
            let mut wider = environment.clone();
            wider.interpretation.look_ahead = LookAhead::Loops;
            return Self::Environment(Box::new(wider));
        }
        if shortcuts.has_presumed_answer && !may_time_out {
            return Self::Unsearchable("too many states follow a call to tell whether its answer can come".to_owned());
        }

        let Some(&tick_ms) = shortcuts.finer_ticks_ms.first() else { return Self::None };
        match environment.with_tick(tick_ms) {
            Some(wider) => Self::Environment(Box::new(wider)),
            None => Self::Unsearchable(format!("the log may need ticks of {tick_ms} ms, which cannot be searched")),
        }
    }
}
