//! How much a search may leave out. Each attempt is more careful and more expensive than the one before.

#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    /// The age in lines at which a message counts as lost.
    pub(super) horizon: Option<usize>,
    /// After so many new lines, old points are forgotten.
    pub(super) period_lines: usize,
    /// The points of so many recent lines stay.
    pub(super) kept_lines: usize,
    /// Whether it first tries to expand all old points. If it can, forgetting them loses no run.
    pub(super) drains: bool,
    /// Whether it forgets points that are not expanded.
    pub(super) may_lose_points: bool,
}

/// The last one is exact.
pub(super) const ATTEMPTS: [Attempt; 3] = [
    Attempt { horizon: Some(512), period_lines: 4096, kept_lines: 512, drains: false, may_lose_points: true },
    Attempt { horizon: Some(8192), period_lines: 8192, kept_lines: 4096, drains: true, may_lose_points: true },
    Attempt { horizon: None, period_lines: 4096, kept_lines: 512, drains: true, may_lose_points: false },
];

impl Attempt {
    pub(super) fn keeping_all_points(self) -> Self {
        Self { period_lines: usize::MAX, ..self }
    }
}
