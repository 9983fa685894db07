//! Walks in several processes, and how their results are combined.
//!
//! Each process takes a consecutive range of walks. A walk depends only on the seed and its number, so a process
//! reports a finding by that number, and the receiver repeats the walk. Ranges are added in order, up to the first that
//! stopped at a violation. That gives the findings of a single process.

use std::time::Duration;

use quorate_system::system::{Explain, StepKind};
use serde::{Deserialize, Serialize};

use super::rounds::{VIOLATIONS_MAX, WalkPlan};
use super::settings::{Covered, Freshness, Precision, Quantity, Simulation, Stopped, WalkSettings, WalkStrategy};

/// Settings without estimates, for `#[serde(with)]`.
#[derive(Serialize, Deserialize)]
#[serde(remote = "WalkSettings")]
pub struct SettingsDef {
    seed: u64,
    threads: usize,
    strategy: WalkStrategy,
    steps_max: u32,
    first_walk: u64,
    walks_max: u64,
    time_max: Option<Duration>,
    stop_at_violation: bool,
    walk_on: bool,
    #[serde(skip)]
    quantities: Vec<Quantity>,
    #[serde(skip)]
    precision: Option<Precision>,
    states_max: usize,
}

/// The settings for range `ix`, from 0, of `count` equal ranges of the walks.
pub fn range(settings: &WalkSettings, ix: u16, count: u16) -> WalkSettings {
    let start = |ix: u16| (u128::from(settings.walks_max) * u128::from(ix) / u128::from(count)) as u64;
    WalkSettings {
        first_walk: settings.first_walk + start(ix),
        walks_max: start(ix + 1) - start(ix),
        ..settings.clone()
    }
}

/// The [`Simulation`] of one range, without paths.
#[derive(Serialize, Deserialize)]
pub struct Tally {
    pub stopped: Stopped,
    walks: u64,
    walks_at_rest: u64,
    walks_cut: u64,
    /// `None` in a stored range of a release whose walks could repeat a round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    walks_repeating: Option<u64>,
    steps: u64,
    steps_max: u32,
    actions: [u64; StepKind::BASIC.len()],
    covered: Covered,
    fresh: Freshness,
    met: Vec<u64>,
    evaluated: Vec<u64>,
    /// The property and the walk of each finding.
    findings: Vec<(usize, u64)>,
}

impl Tally {
    pub fn of(simulation: &Simulation) -> Self {
        let Simulation { stopped, walks, walks_at_rest, walks_cut, steps, steps_max, actions, covered, fresh, .. } =
            *simulation;
        let met = simulation.met.clone();
        let evaluated = simulation.evaluated.clone();
        let findings = simulation.meetings.iter().map(|hit| (hit.property_ix, hit.walk)).collect();
        Self {
            stopped,
            walks,
            walks_at_rest,
            walks_cut,
            walks_repeating: Some(simulation.walks_repeating),
            steps,
            steps_max,
            actions,
            covered,
            fresh,
            met,
            evaluated,
            findings,
        }
    }
}

/// Combines the ranges of a simulation, given in order. `None` if they are not walks through `system`.
///
/// Processes do not exchange states, so the coverage is that of the range with the most states: a lower bound.
pub fn combine(system: &dyn Explain, walks: WalkPlan<'_>, tallies: &[Tally]) -> Option<Simulation> {
    let end = tallies.iter().position(|tally| tally.stopped == Stopped::Violation);
    let tallies = end.map_or(tallies, |end| &tallies[..=end]);
    let cards = system.properties();
    if tallies.iter().any(|tally| tally.met.len() != cards.len() || tally.evaluated.len() != cards.len()) {
        return None;
    }
    let mut findings: Vec<(usize, u64)> = Vec::new();
    for &(property_ix, walk) in tallies.iter().flat_map(|tally| &tally.findings) {
        let is_first = findings.iter().all(|(other, _)| *other != property_ix);
        if is_first || (!cards.get(property_ix)?.kind.is_witness() && findings.len() < VIOLATIONS_MAX) {
            findings.push((property_ix, walk));
        }
    }
    // A finding is stored as the number of its walk, so that must be taken by the same rules again.
    let has_former_walks = tallies.iter().any(|tally| tally.walks_repeating.is_none());
    let walks = if has_former_walks { walks.with_repeated_rounds() } else { walks };

    let sum = |count: &dyn Fn(&Tally) -> u64| tallies.iter().map(count).fold(0, u64::saturating_add);
    let widest = tallies.iter().max_by_key(|tally| tally.covered.states)?;
    Some(Simulation {
        stopped: tallies.iter().map(|tally| tally.stopped).max_by_key(|stopped| severity(*stopped))?,
        walks: sum(&|tally| tally.walks),
        walks_at_rest: sum(&|tally| tally.walks_at_rest),
        walks_cut: sum(&|tally| tally.walks_cut),
        walks_repeating: sum(&|tally| tally.walks_repeating.unwrap_or_default()),
        steps: sum(&|tally| tally.steps),
        steps_max: tallies.iter().map(|tally| tally.steps_max).max()?,
        actions: std::array::from_fn(|ix| sum(&|tally| tally.actions[ix])),
        covered: Covered { states_are_more: widest.covered.states_are_more || tallies.len() > 1, ..widest.covered },
        fresh: widest.fresh,
        met: (0..cards.len()).map(|ix| sum(&|tally| tally.met[ix])).collect(),
        evaluated: (0..cards.len()).map(|ix| sum(&|tally| tally.evaluated[ix])).collect(),
        meetings: walks.repeat(system, &findings)?,
        bound: None,
        estimates: Vec::new(),
        elapsed_us: 0,
    })
}

/// A range that did not finish must not be hidden by one that did.
fn severity(stopped: Stopped) -> u8 {
    match stopped {
        Stopped::Count | Stopped::Precision => 0,
        Stopped::Time => 1,
        Stopped::Violation => 2,
        Stopped::States | Stopped::Memory => 3,
        Stopped::Interrupted => 4,
    }
}
