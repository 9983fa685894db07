//! Which candidate is searched next, and with how much work?
//!
//! Say that "2 crashes" is at distance 2 from the origin, and is cheap. "A crash" of another origin is at distance 1, but
//! its estimated work is eight times as large. "2 crashes" is searched first.
//!
//! Candidates wait in a priority queue, and the least *rank* is first. The rank is the distance from the origin, plus one for
//! each doubling of the estimated work, plus a penalty for a fault whose searches have been useless so far.

use quorate_core::cluster::HANDLERS_BEHAVE;

use super::{Growth, Guide};
use crate::run::growth::candidate::Candidate;
use crate::run::growth::origin::{Start, Track};
use crate::run::growth::probe::Probe;
use crate::run::trial::WORK_UNIT;

/// More work than any search does.
const UNLIMITED_WORK: u64 = 1 << 56;
/// Less work than this adds nothing to a rank.
pub(super) const CHEAP_WORK: u64 = WORK_UNIT / 2;
/// The most that a fault adds to a rank because its searches have shown nothing.
const PENALTY_MAX: i32 = 3;
/// A candidate may start beside a running one whose rank is less by this much. Otherwise it waits for the neighbours of
/// that one, which may be more urgent.
const RANK_GAP_MAX: i32 = 1;
/// If so many candidates must wait for the running ones, the rest of the queue waits too. It may have thousands.
const WAITING_MAX: usize = 64;

impl<'a> Growth<'a> {
    /// The next candidate and its probe. `None` if none is left, or if it must wait for the `running` ones.
    pub(in crate::run::growth) fn next_probe(
        &mut self,
        running: &[usize],
        allowance_max: u64,
        guide: &dyn Guide,
    ) -> Option<(usize, Probe<'a>)> {
        let rank_max = running.iter().map(|ix| self.rank(*ix) + RANK_GAP_MAX).min().unwrap_or(i32::MAX);
        let mut waiting = Vec::new();
        let mut chosen = None;

        while chosen.is_none()
            && waiting.len() < WAITING_MAX
            && let Some((rank, ix)) = self.queue.first().copied().filter(|(rank, _)| *rank <= rank_max)
        {
            self.queue.pop_first();
            if running.iter().any(|other| self.depends_on(ix, *other)) {
                waiting.push((rank, ix));
                continue;
            }

            let open = self.candidates[ix].open();
            self.infer_verdicts(ix);
            self.expand(ix, &open, guide);

            // Without the verdict of an origin nothing grows, so it may take twice as much.
            let allowance_max = allowance_max << u32::from(self.candidates[ix].changes.is_empty());
            let needed = self.insufficient_work(ix);
            self.candidates[ix].estimate = self.estimate(ix).max(needed);
            if needed >= allowance_max && !self.candidates[ix].walks_first || !self.needs_search(ix) {
                continue;
            }
            if self.rank(ix) > rank {
                self.queue.insert((self.rank(ix), ix));
            } else {
                chosen = Some((ix, self.probe(ix, allowance_max)));
            }
        }

        self.queue.extend(waiting);
        chosen
    }

    /// The priority of a candidate. The least is searched first.
    pub(super) fn rank(&self, ix: usize) -> i32 {
        let Candidate { distance, estimate, changes, track, walks_first, .. } = &self.candidates[ix];
        // The verdicts of an origin are worth the most. But expensive liveness must not take the work of all safety.
        if changes.is_empty() && *track != Track::Relaxed {
            return if *track == Track::Progress && *estimate > 0 { *distance } else { -1 };
        }
        if *walks_first {
            return *distance;
        }

        let penalty = changes.iter().filter_map(|change| self.penalties.get(change.axis())).max();
        distance + (estimate / CHEAP_WORK + 1).ilog2() as i32 + penalty.map_or(0, |count| PENALTY_MAX.min(*count))
    }

    /// The estimate of a candidate. It is at least the work that was too little for a smaller instance of the same origin.
    fn estimate(&self, ix: usize) -> u64 {
        let own = &self.candidates[ix];
        if own.track == Track::Relaxed && own.changes.is_empty() {
            return self.roots(own.origin_ix)[0].estimate;
        }

        let unfinished = self.origin_states[own.origin_ix].unfinished.iter().map(|ix| &self.candidates[*ix]);
        let smaller = unfinished.filter(|other| other.track == own.track && own.config.is_at_least(&other.config));
        smaller.map(|other| other.estimate).fold(own.estimate, u64::max)
    }

    /// Whether a search could decide more in a candidate. If only the built-in property is open, and no other property
    /// holds there, this marks the built-in one as skipped.
    pub(super) fn needs_search(&mut self, ix: usize) -> bool {
        let candidate = &mut self.candidates[ix];
        let origin = &self.origins[candidate.origin_ix];
        let has_others = origin.properties.len() > 1 && !matches!(origin.start, Start::Skip);
        if has_others
            && candidate.open() == [HANDLERS_BEHAVE]
            && !candidate.claims.keys().any(|name| candidate.holds(name))
        {
            candidate.skip_open();
        }
        candidate.method.is_some() && !candidate.open().is_empty()
    }

    /// Whether the result of the candidate `other_ix` may make a search of this one needless.
    fn depends_on(&self, ix: usize, other_ix: usize) -> bool {
        let own = &self.candidates[ix];
        let other = &self.candidates[other_ix];
        let may_be_proved = match other.track {
            Track::Relaxed => other.config.has_relaxed_runs_of(&own.config),
            Track::Safety | Track::Progress => other.config.has_runs_of(&own.config),
        };
        let may_be_skipped = own.origin_ix == other.origin_ix && own.config.is_at_least(&other.config);

        self.origin_states[own.origin_ix].group_ix == self.origin_states[other.origin_ix].group_ix
            && (own.track == Track::Progress) == (other.track == Track::Progress)
            && (may_be_proved || may_be_skipped)
    }

    /// The next search of a candidate.
    fn probe(&mut self, ix: usize, allowance_max: u64) -> Probe<'a> {
        let load_work = self.load(ix);
        let candidate = &self.candidates[ix];
        let origin = &self.origins[candidate.origin_ix];

        // With a limit on states, a search needs no other.
        let wanted = if origin.check.limits.states.is_some() { UNLIMITED_WORK } else { candidate.allowance() };
        Probe {
            origin: origin.clone(),
            track: candidate.track,
            request: candidate.request.clone(),
            described: self.described.get(&self.model_key(candidate)).cloned(),
            properties: candidate.open(),
            method: candidate.next_method().unwrap_or_default(),
            allowance: wanted.min(allowance_max),
            load_work,
        }
    }

    /// The most work that was not enough for the next search of a candidate, in an instance with a subset of its runs.
    fn insufficient_work(&self, ix: usize) -> u64 {
        let own = &self.candidates[ix];
        let smaller = self.searched_like(own).filter(|(_, other)| match other.track {
            Track::Relaxed => own.config.has_relaxed_runs_of(&other.config),
            track => track == own.track && own.config.has_runs_of(&other.config),
        });
        let unfinished = smaller.filter_map(|(_, other)| other.record.unfinished);
        unfinished.filter(|(method, _)| own.method == Some(*method)).map(|(_, work)| work).max().unwrap_or(0)
    }
}
