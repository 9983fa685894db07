//! Divides checks among runners. Each computes the same division from the same specs and timings.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

use super::file::{Header, Partition, Results, Searches, Share};
use super::record::Record;
use crate::project::find;
use crate::run::result::CheckResult;
use crate::sort::Arrange;
use crate::spec::{CheckRequest, Size};

/// The checks that this runner takes.
pub struct Assignment {
    header: Header,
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
pub type Timings = BTreeMap<(String, String), u64>;

/// The measured time of a check, or else a guess: a microsecond for each state.
fn cost_us(check: &CheckRequest, timings: &Timings) -> u64 {
    let key = check.place.as_ref().map(|(file, _)| (find::stem(Path::new(file)), check.name.clone()));
    let measured = key.and_then(|key| timings.get(&key).copied());
    measured.or(check.lock.map(|lock| lock.states)).unwrap_or(match check.size {
        Size::Small => 100_000,
        Size::Standard => 60_000_000,
        Size::Stress => 600_000_000,
    })
}

/// The positions in each share. The longest remaining check goes to the share with the least work.
fn divide(costs: &[u64], count: usize) -> Vec<Vec<usize>> {
    let mut order: Vec<usize> = (0..costs.len()).collect();
    order.arrange_by_key(|ix| Reverse(costs[*ix]));
    let mut shares = vec![(0_u128, Vec::new()); count];
    for ix in order {
        let (load, positions) = shares.iter_mut().min_by_key(|(load, _)| *load).expect("there is at least one share");
        *load += u128::from(costs[ix].max(1));
        positions.insert(positions.partition_point(|other| *other < ix), ix);
    }
    shares.into_iter().map(|(_, positions)| positions).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(quorate_test_support::damage::config())]

        #[test]
        fn shares_cover_each_check_once_and_are_balanced(
            costs in prop::collection::vec(1..1000_u64, 0..40),
            count in 1..10_usize,
        ) {
            let shares = divide(&costs, count);
            let mut all = shares.concat();
            all.sort_unstable();
            prop_assert_eq!(all, (0..costs.len()).collect::<Vec<_>>());
            let load = |share: &Vec<usize>| share.iter().map(|ix| costs[*ix]).sum::<u64>();
            let least = shares.iter().map(load).min().unwrap();
            // Moving a check to another share gains nothing.
            prop_assert!(shares.iter().all(|share| share.iter().all(|ix| load(share) - costs[*ix] <= least)));
        }
    }
}
