//! Which instances of a growth does a share search, and how does the merge use their results?
//!
//! A growth chooses each instance by the results before it, so its instances cannot be assigned in advance. Instead each
//! share owns some *axes*, such as `clients` or crashes, and grows along those. If an instance differs in several axes, one
//! of them is its *owning axis*, and decides the share:
//!
//! | instance | owning axis | share |
//! |---|---|---|
//! | the origin | none | all |
//! | 3 clients; 4 clients | `clients` | 1 |
//! | a crash | crashes | 2 |
//! | 3 clients and a crash | `clients` | 1, which gets there from 3 clients |
//!
//! The merge is a growth that searches nothing. Each candidate takes what any share has found for its request, and stays
//! undecided without that. Proofs and violations pass between instances by the usual rules.

use quorate_core::engine::{Method, Verdict};
use quorate_core::model::{FAULTS, Fault, Parameter};
use quorate_core::system::StepKind;
use serde::{Deserialize, Serialize};

use super::Growth;
use crate::run::growth::candidate::Candidate;
use crate::run::growth::configuration::RequestKey;
use crate::run::growth::neighbours::{Change, is_of_delivery};
use crate::run::growth::origin::Track;
use crate::run::growth::probe::{Probe, ProbeResult};
use crate::run::result::CheckResult;
use crate::run::result::record::Record;
use crate::run::trial::{CodeOf, Division, Key, RunLimits};

/// What the shares of a growth divide.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Split {
    /// All have the same origins, and each takes its own steps.
    #[default]
    Steps,
    /// Each has its own origins, and takes all steps from them.
    Origins,
}

/// A [`ProbeResult`] in a ledger.
#[derive(Serialize, Deserialize)]
struct KeptProbe {
    /// The properties that have a verdict, and whether one of them is violated.
    decided: Vec<String>,
    has_violation: bool,
    record: Record,
    work: u64,
    lacks_work: bool,
}

/// What a step changes, as far as that decides its share.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Axis {
    /// Axes are assigned to the shares round-robin, in this order. The axes that most growths use come first, so that
    /// each share gets some.
    position: usize,
    is_of_delivery: bool,
}

impl Axis {
    fn of(change: &Change, parameters: &[Parameter]) -> Self {
        let of_crashes = parameters.len();
        let of_network = of_crashes + 1 + delivery_faults().count();

        let position = match change {
            Change::Parameter { parameter, .. } => parameters.iter().take_while(|it| it.name != parameter.name).count(),
            Change::AnyCrash(_) => of_crashes,
            // The faults of disks are steps only after a crash.
            Change::Fault { fault, .. } if fault.step == Some(StepKind::Crash) || fault.needs_crash() => of_crashes,
            Change::Fault { fault, .. } if is_of_delivery(fault) => {
                of_crashes + 1 + delivery_faults().take_while(|it| it.key != fault.key).count()
            }
            Change::Network(_) => of_network,
            Change::Fault { fault, .. } => of_network + 1 + FAULTS.iter().take_while(|it| it.key != fault.key).count(),
        };
        Self { position, is_of_delivery: change.is_of_delivery() }
    }
}

/// The faults that only decide which messages arrive, and when.
fn delivery_faults() -> impl Iterator<Item = Fault> {
    FAULTS.into_iter().filter(is_of_delivery)
}

/// The owning axis of the instance that steps along these axes lead to, in any order.
///
/// It is the owning axis of one of the instance's parents, so its share can reach the instance. Which parent that is varies
/// with the axes, so that no axis owns most combinations. With `delivery_never_owns`, a fault of delivery does not own a
/// combination with another kind of step.
fn owning_axis(mut axes: Vec<Axis>, delivery_never_owns: bool) -> Axis {
    axes.sort_unstable();
    while axes.len() > 1 {
        let varied = axes.iter().map(|axis| axis.position).sum::<usize>() % axes.len();
        let of_delivery = axes.iter().position(|axis| axis.is_of_delivery).filter(|_| delivery_never_owns);
        axes.remove(of_delivery.unwrap_or(varied));
    }
    axes[0]
}

impl<'a> Growth<'a> {
    /// A growth without origins, of which this process does its part.
    pub(crate) fn divided(division: Division<'a>, split: Split) -> Self {
        Self { division, split, ..Self::default() }
    }

    /// How many times the work of a candidate counts. While one share searches its own, each other one does as much. So the
    /// work of a share ends when all together have done that of the growth.
    pub(in crate::run::growth) fn work_multiplier(&self, ix: usize) -> u64 {
        let is_common = self.split == Split::Steps && self.candidates[ix].changes.is_empty();
        if is_common { 1 } else { self.division.divisor() }
    }

    /// Whether this process takes a step from a candidate.
    pub(super) fn owns_step(&self, parent: &Candidate, change: &Change) -> bool {
        if !self.division.is_share() || self.split == Split::Origins {
            return true;
        }
        let parameters = &self.origin_states[parent.origin_ix].reference.parameters;
        let mut axes = Vec::from_iter(parent.changes.iter().chain([change]).map(|it| Axis::of(it, parameters)));

        // Guides take any other step only as the first, so no other share can reach what follows it.
        if !parent.changes.first().unwrap_or(change).is_growth() {
            axes.truncate(1);
        }
        let delivery_never_owns = parent.track == Track::Safety && self.has_relaxed_root(parent.origin_ix);
        self.division.owns(parent.origin_ix + owning_axis(axes, delivery_never_owns).position)
    }

    /// Whether one proof covers all faults of delivery in an origin. Its neighbours then get such proofs too, and nothing
    /// grows from those faults.
    fn has_relaxed_root(&self, origin_ix: usize) -> bool {
        let mut roots = self.candidates.iter().filter(|it| it.origin_ix == origin_ix && it.changes.is_empty());
        roots.any(|root| root.claims.keys().any(|name| root.has_relaxed_proof(name)))
    }

    /// The origin of a candidate, and its request, as all shares write them in their ledgers.
    fn ledger_names(&self, ix: usize) -> (&str, String) {
        let Candidate { origin_ix, track, request, config, .. } = &self.candidates[ix];
        (&self.origin_states[*origin_ix].digest, format!("{track:?} {:?}", RequestKey::of(request, config)))
    }

    /// Keeps the result of a probe, if this is a share.
    pub(super) fn keep_result(&self, ix: usize, result: &ProbeResult) {
        if !self.division.is_share() {
            return;
        }
        let ProbeResult { described, checked, work, lacks_work } = result;
        if described.is_some() {
            let entry = self.origins[self.candidates[ix].origin_ix].entry;
            self.division.keep_code(CodeOf::Checked, entry, &checked.check.instance);
        }

        let kept = KeptProbe {
            decided: decided_properties(checked),
            has_violation: checked.outcome().is_some_and(|outcome| outcome.violated().next().is_some()),
            record: Record::of(checked),
            work: *work,
            lacks_work: *lacks_work,
        };
        let (origin, request) = self.ledger_names(ix);
        self.division.keep(&Key::Probe(origin, &request), || kept);
    }

    /// Records that this share has expanded a candidate for these properties.
    pub(super) fn keep_expansion(&self, ix: usize, properties: &[String]) {
        if self.division.is_share() {
            let (origin, request) = self.ledger_names(ix);
            self.division.keep(&Key::Expanded(origin, &request), || properties);
        }
    }

    /// The properties for which any share has expanded a candidate. The merge knows more proofs than a share, and might
    /// expand other candidates. It must expand these too, or it would miss the violations that the share has found.
    pub(super) fn kept_expansions(&self, ix: usize) -> Vec<String> {
        if self.division.merged_count().is_none() {
            return Vec::new();
        }
        let (origin, request) = self.ledger_names(ix);
        self.division.kept::<Vec<String>>(&Key::Expanded(origin, &request)).concat()
    }

    /// A result of the shares in the place of a probe: one that decides some of its properties, or else a new one that says
    /// why they are undecided.
    pub(in crate::run::growth) fn kept_result(
        &mut self,
        ix: usize,
        probe: Probe<'a>,
        run: RunLimits<'_>,
    ) -> Option<ProbeResult> {
        let (origin, request) = self.ledger_names(ix);
        let mut all: Vec<KeptProbe> = self.division.kept(&Key::Probe(origin, &request));

        let deciding = all.iter().position(|kept| kept.decided.iter().any(|name| probe.properties.contains(name)));
        let position = deciding.or_else(|| self.first_unused_result(ix, &all))?;
        self.used_results.insert((ix, position));

        let KeptProbe { record, work, lacks_work, .. } = all.swap_remove(position);
        let may_choose = probe.origin.fixed_method().is_none();
        self.candidates[ix].walks_first = may_choose && record.check.method == Some(Method::Walks);

        let (described, checked) = probe.restore(record, run)?;
        Some(ProbeResult { described: Some(described), checked, work, lacks_work })
    }

    /// The position of the first result for a candidate that has no violation, and that the merge has not used yet.
    fn first_unused_result(&self, ix: usize, all: &[KeptProbe]) -> Option<usize> {
        (0..all.len()).find(|position| !all[*position].has_violation && !self.used_results.contains(&(ix, *position)))
    }

    /// Queues a candidate again, because later results may imply its verdicts.
    pub(in crate::run::growth) fn queue_again(&mut self, ix: usize) {
        self.queue.insert((self.rank(ix), ix));
    }
}

/// The properties that a search has proved or found violated.
fn decided_properties(checked: &CheckResult) -> Vec<String> {
    let names = checked.outcome().into_iter().flat_map(|outcome| &outcome.properties).map(|card| &card.name);
    names.filter(|name| matches!(checked.verdict_of(name), Some(Verdict::Holds | Verdict::Violated))).cloned().collect()
}
