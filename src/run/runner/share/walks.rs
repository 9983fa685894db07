//! The walks of a check as data, so that other processes can take some of them.

use quorate_core::cluster::Entry;
use quorate_core::engine::Limits;
use quorate_core::simulate::WalkSettings;
use quorate_core::simulate::tally::{self, SettingsDef, Tally};
use serde::{Deserialize, Serialize};

use crate::run::result::record::CheckDef;
use crate::run::runner::Runner;
use crate::run::search::walks::{
    NOT_REPEATED, NotWalked, ReportOptions, WalkResult, conclude_walks, system_of_walks, walks_of,
};
use crate::spec::CheckRequest;

/// Some walks of a check.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct WalkJob {
    #[serde(with = "CheckDef")]
    pub(crate) check: CheckRequest,
    #[serde(with = "SettingsDef")]
    pub(crate) settings: WalkSettings,
}

/// The result of a job, or the reason why its instance is refused.
pub(crate) type Answer = Result<Tally, NotWalked>;

impl WalkJob {
    /// The limits of the check and of the run bound the walks.
    pub(crate) fn new(mut check: CheckRequest, settings: &WalkSettings, runner: Runner<'_>) -> Self {
        let Limits { depth, time: time_max, memory_bytes, .. } = runner.limits(check.limits);
        check.limits.memory_bytes = memory_bytes;
        let steps_max = depth.map_or(settings.steps_max, |depth| depth.min(settings.steps_max)).max(1);
        Self { check, settings: WalkSettings { steps_max, time_max, ..settings.clone() } }
    }

    /// Combines the answers for consecutive ranges of walks.
    pub(crate) fn conclude(&self, entry: &dyn Entry, answers: Vec<Answer>, reporting: ReportOptions) -> WalkResult {
        let conclude = |tallies: Vec<Tally>| {
            let system = system_of_walks(&self.check, entry)?;
            let simulation =
                tally::combine(&*system, walks_of(&self.check, &self.settings), &tallies).ok_or(NOT_REPEATED)?;
            Ok(conclude_walks(self.check.clone(), entry, &*system, simulation, &[], reporting))
        };
        let tallies = answers.into_iter().collect::<Result<_, _>>();
        let simulated = tallies.and_then(|tallies| conclude(tallies).map_err(NotWalked::Rejected));
        simulated.unwrap_or_else(|reason| WalkResult::failed(self.check.clone(), reason))
    }

    /// The part of worker `ix`, from 0.
    pub(crate) fn part(&self, ix: u16, count: u16) -> Self {
        let mut part = Self { check: self.check.clone(), settings: tally::range(&self.settings, ix, count) };
        part.settings.threads = self.settings.threads.div_ceil(count.into());
        part.check.limits.memory_bytes = self.check.limits.memory_bytes.map(|all| all / u64::from(count));
        part
    }
}
