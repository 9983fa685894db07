//! When does the search switch to its methods for large systems?
//!
//! These thresholds change how much work a proof takes. Tests lower them, so that small systems take the paths of large
//! ones. For example, with `trial_work_max: 0` even a node with three states has its messages tried only at some of
//! them.
//!
//! All work is counted in steps of the full search.

use crate::proof::reduced::guards::Guard;

/// The settings of one reduced search.
#[derive(Clone, Copy)]
pub(crate) struct Tuning {
    /// The precondition of soundness that a test switches off.
    pub(crate) without: Option<Guard>,
    /// The most random walks before the first round.
    pub(crate) walks_max: u64,
    /// The most rounds that only scout the steps of the nodes.
    pub(crate) scouts_max: usize,
    /// The work that a round may always take before it is put off.
    pub(crate) round_work_min: u64,
    /// Every message is tried at every state of its receiver as long as that takes less than this work.
    pub(crate) trial_work_max: u64,
    pub(crate) pools: PoolStart,
}

impl Tuning {
    /// The settings outside of tests.
    pub(super) const STANDARD: Self = Self {
        without: None,
        walks_max: 2_000,
        scouts_max: 2,
        round_work_min: 1 << 22,
        trial_work_max: 1 << 22,
        pools: PoolStart::After(1 << 20),
    };
}

/// When the rounds with pools start, beside the plain rounds.
#[derive(Clone, Copy)]
pub(crate) enum PoolStart {
    Never,
    /// At once, with a first turn of this much work.
    First(u64),
    /// When the plain rounds have done this much work, and at least a quarter as much as the calls of the model have
    /// taken. Pools save no calls, so they cannot help where those dominate.
    After(u64),
}
