//! How do several machines divide the searches of one command, without talking to each other?
//!
//! Each *share* runs the whole command, skips the searches that it does not own, and keeps its results in a [`Ledger`]. The
//! merge runs the command once more, with the ledgers of all shares in the place of those searches. Say that `variants` has
//! three deviations and two shares:
//!
//! | | deviation 1 | deviation 2 | deviation 3 | ends with |
//! |---|---|---|---|---|
//! | share 1 | searches | skips | searches | a ledger |
//! | share 2 | skips | searches | skips | a ledger |
//! | the merge | reads | reads | reads | the report |
//!
//! So a merged report comes from the same code as any other. A result is kept under a key that says what was searched. It
//! can therefore answer no other question, and it counts once, however many shares have it.
//!
//! A model may import a file only for some parameters. So a share also keeps the [`InstanceCode`] of each instance that it
//! searches, and the merge refuses the share if any of them differs.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::Limits;
use quorate_core::sort::Arrange;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sha2::{Digest, Sha256};

use super::RunLimits;
use crate::caveats::{Kind, Levels};
use crate::spec::{CheckRequest, GivenOptions};
use crate::text::numbers::hex;

/// Which part of a command's searches this process does.
#[derive(Clone, Copy, Default)]
pub(crate) enum Division<'a> {
    #[default]
    Whole,
    /// `ix` is from 0.
    Share {
        ix: usize,
        count: usize,
        ledger: &'a Ledger,
    },
    Merge {
        count: usize,
        ledger: &'a Ledger,
    },
}

/// What a result in a ledger is about. A variant names a check by its [`digest_of`], unless it says otherwise.
#[derive(Debug, Serialize)]
pub(crate) enum Key<'a> {
    /// The check at this position of the command, from 0.
    Check(usize),
    /// The microseconds that the checks of a share have taken together.
    Elapsed,
    /// The walks of all checks of the command.
    Walks,
    /// A check in the base.
    Base(&'a str),
    /// The searches of one candidate around that check, and whether a share has gone on to its neighbours.
    Probe(&'a str, &'a str),
    Expanded(&'a str, &'a str),
    /// The smaller instances from which a growth of that check has started again.
    Smaller(&'a str),
    /// That a limit on time has ended the growth around that check.
    Cut(&'a str),
    /// A search of an audit, or its walks, for these properties.
    AuditSearch(&'a str, &'a [String]),
    AuditWalks(&'a str, &'a [String]),
    /// The model as it is in a setting of an audit, and one of its variants there.
    Setting(&'a str),
    Variant(&'a str, &'a str),
    /// The runs without and with this deviation. Its check follows from the command.
    Deviation(&'a str),
}

impl Key<'_> {
    pub(crate) fn text(&self) -> String {
        serde_json::to_string(self).expect("a key is plain data")
    }
}

/// Which version of a model has run an instance.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum CodeOf {
    Checked,
    Base,
}

/// The code that an instance had in a share.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct InstanceCode {
    pub(crate) of: CodeOf,
    pub(crate) instance: Instance,
    /// `None` if the model has refused the instance, or is compiled into the executable.
    pub(crate) revision: Option<String>,
}

/// A text that is the same for two instances if a model loads the same code for them.
pub(crate) fn load_key(of: CodeOf, instance: &Instance) -> String {
    format!("{of:?} {:?} {:?} {:?}", instance.protocol, instance.params, instance.deviations)
}

/// The results of a share, or of all shares, in the order in which they were kept.
#[derive(Default)]
pub(crate) struct Ledger {
    entries: Mutex<LedgerEntries>,
    /// By [`load_key`].
    code: Mutex<BTreeMap<String, InstanceCode>>,
}

/// By the text of a [`Key`].
pub(crate) type LedgerEntries = BTreeMap<String, Vec<Json>>;

impl Ledger {
    /// Adds the entries of one more share.
    pub(crate) fn extend(&self, entries: LedgerEntries) {
        let mut all = self.entries.lock();
        for (key, results) in entries {
            all.entry(key).or_default().extend(results);
        }
    }

    /// Removes all entries, and returns them.
    pub(crate) fn take(&self) -> LedgerEntries {
        std::mem::take(&mut self.entries.lock())
    }

    /// The code of each instance that the share has searched.
    pub(crate) fn code(&self) -> Vec<InstanceCode> {
        self.code.lock().values().cloned().collect()
    }
}

impl Division<'_> {
    pub(crate) fn is_share(self) -> bool {
        matches!(self, Self::Share { .. })
    }

    /// The number of shares, if this is their merge.
    pub(crate) fn merged_count(self) -> Option<usize> {
        if let Self::Merge { count, .. } = self { Some(count) } else { None }
    }

    /// The number of shares, if this is one of them, and otherwise 1. A process gets the work of its command divided by this.
    pub(crate) fn divisor(self) -> u64 {
        if let Self::Share { count, .. } = self { count as u64 } else { 1 }
    }

    /// Whether this process needs the item at a position of a list. The shares take turns.
    pub(crate) fn owns(self, position: usize) -> bool {
        if let Self::Share { ix, count, .. } = self { position % count == ix } else { true }
    }

    /// The positions that this process needs of a list whose items have these costs, ascending.
    pub(crate) fn own_by_cost(self, costs: &[u64]) -> Vec<usize> {
        match self {
            Self::Share { ix, count, .. } => divide(costs, count).swap_remove(ix),
            Self::Whole | Self::Merge { .. } => (0..costs.len()).collect(),
        }
    }

    /// Keeps a result, if this is a share.
    pub(crate) fn keep<T: Serialize>(self, key: &Key<'_>, result: impl FnOnce() -> T) {
        if let Self::Share { ledger, .. } = self {
            let result = serde_json::to_value(result()).expect("a result is plain data");
            ledger.entries.lock().entry(key.text()).or_default().push(result);
        }
    }

    /// Keeps the code of an instance, if this is a share.
    pub(crate) fn keep_code(self, of: CodeOf, entry: &dyn Entry, instance: &Instance) {
        let Self::Share { ledger, .. } = self else { return };
        let key = load_key(of, instance);
        if ledger.code.lock().contains_key(&key) {
            return;
        }

        // This may load the model, so it must not hold the lock.
        let code = InstanceCode { of, instance: instance.clone(), revision: entry.revision(instance) };
        ledger.code.lock().entry(key).or_insert(code);
    }

    /// Whether the user or the clock has ended the growth around a check: here, or in any share of a merge.
    pub(crate) fn is_cut(self, check: &CheckRequest, run: RunLimits<'_>) -> bool {
        let digest = digest_of(check);
        let key = Key::Cut(&digest);
        if run.is_cut() {
            self.keep(&key, || true);
            return true;
        }
        self.kept::<bool>(&key).contains(&true)
    }

    /// The time that this process has, of what the user has set. That was for the searches of the shares, and must not cost
    /// the merge a violation that one of them has found.
    pub(crate) fn time(self, given: Option<Duration>) -> Option<Duration> {
        given.filter(|_| self.merged_count().is_none())
    }

    /// The results that the shares have kept, if this is their merge.
    pub(crate) fn kept<T: DeserializeOwned>(self, key: &Key<'_>) -> Vec<T> {
        let Self::Merge { ledger, .. } = self else { return Vec::new() };
        let entries = ledger.entries.lock();
        let results = entries.get(&key.text()).into_iter().flatten();
        results.filter_map(|result| Deserialize::deserialize(result).ok()).collect()
    }

    /// The result of a search, which a share keeps. The merge repeats the search only if no share has done it.
    pub(crate) fn remembered<T: Serialize + DeserializeOwned>(self, key: &Key<'_>, search: impl FnOnce() -> T) -> T {
        let result = self.kept(key).into_iter().next().unwrap_or_else(search);
        self.keep(key, || &result);
        result
    }
}

/// A hash of all that a check asks. Shares may differ in their folders, their speed and their memory, and a merge may deny
/// other warnings.
pub(crate) fn digest_of(check: &CheckRequest) -> String {
    let limits = Limits { time: None, memory_bytes: None, ..check.limits };
    let plain = CheckRequest {
        place: None,
        scenario: None,
        limits,
        levels: Levels::default(),
        given: GivenOptions::default(),
        ..check.clone()
    };

    let mut hash = Sha256::new_with_prefix(format!("{plain:?}"));
    // Only the levels of these warnings change a verdict.
    hash.update([u8::from(check.levels.accepts(Kind::BoundReached))]);
    for kind in check.accepted().kinds() {
        hash.update(kind.name());
    }
    if let Some(scenario) = &check.scenario {
        hash.update(scenario.text());
    }
    hex(&hash.finalize())
}

/// The positions in each share. The longest remaining item goes to the share with the least work.
pub(crate) fn divide(costs: &[u64], count: usize) -> Vec<Vec<usize>> {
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
