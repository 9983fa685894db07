//! Divides checks among runners. Each computes the same division from the same specs and timings.

use std::collections::BTreeMap;
use std::path::Path;

use super::file::{Header, Partition, Results, Searches, Share};
use crate::project::find;
use crate::run::result::CheckResult;
use crate::run::result::record::Record;
use crate::run::trial::divide;
use crate::spec::{CheckRequest, Size};

/// The checks that this runner takes.
pub(crate) struct Assignment {
    pub(crate) header: Header,
    /// Their positions in the whole run, ascending.
    positions: Vec<usize>,
}

impl Assignment {
    /// Removes the checks of other runners. `options` describes all other settings that the shares must agree on.
    pub(crate) fn retain(
        checks: &mut Vec<CheckRequest>,
        partition: Partition,
        timings: &Timings,
        options: &str,
    ) -> Self {
        let costs: Vec<u64> = checks.iter().map(|check| cost_us(check, timings)).collect();
        let positions = divide(&costs, partition.count.into()).swap_remove(usize::from(partition.number) - 1);
        let header = Header::new(partition, checks, options);
        *checks = positions.iter().map(|ix| checks[*ix].clone()).collect();
        Self { header, positions }
    }

    /// Adds the results of this share to its JSON report, for [`merge`](super::merge).
    ///
    /// # Panics
    /// If `report` is not a JSON object.
    pub(crate) fn with_results(&self, report: &str, checked: &[CheckResult], elapsed_us: u64) -> String {
        let records = self.positions.iter().copied().zip(checked.iter().map(Record::of)).collect();
        Share { header: self.header.clone(), results: Results::Searches(Searches { records, elapsed_us }) }
            .add_to(report)
    }
}

/// Microseconds by the names of spec and check. Folders are ignored, because they differ between machines.
pub(crate) type Timings = BTreeMap<(String, String), u64>;

/// The measured time of a check, or else a guess: a microsecond for each state.
pub(crate) fn cost_us(check: &CheckRequest, timings: &Timings) -> u64 {
    let key = check.place.as_ref().map(|(file, _)| (find::stem(Path::new(file)), check.name.clone()));
    let measured = key.and_then(|key| timings.get(&key).copied());
    measured.or(check.lock.map(|lock| lock.states)).unwrap_or(match check.size {
        Size::Small => 100_000,
        Size::Standard => 60_000_000,
        Size::Stress => 600_000_000,
    })
}
