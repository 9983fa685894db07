//! Which candidate is searched next, and with how much work?
//!
//! Candidates wait in one queue, and the least *rank* is first. The rank is the distance from the origin, plus one for each
//! doubling of the estimated work. So a second crash of a small instance (distance 2) comes before a first one (distance 1)
//! of an instance that takes eight times as long.

use quorate_core::cluster::HANDLERS_BEHAVE;

use super::{Growth, Guide};
use crate::run::growth::candidate::Candidate;
use crate::run::growth::origin::{Start, Track};
use crate::run::growth::probe::Probe;
use crate::run::trial::WORK_UNIT;

/// More work than any search does.
const AMPLE_WORK: u64 = 1 << 56;
/// Less work than this adds nothing to a rank.
pub(super) const CHEAP_WORK: u64 = WORK_UNIT / 2;
/// The most that a fault adds to a rank because its searches have shown nothing.
const SETBACKS_MAX: i32 = 3;
/// A candidate may start beside a running one whose rank is less by this much. Otherwise it waits for the neighbours of
/// that one, which may be more urgent.
const LEAD_MAX: i32 = 1;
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
        let rank_max = running.iter().map(|ix| self.rank(*ix) + LEAD_MAX).min().unwrap_or(i32::MAX);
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
            self.inherit(ix);
            self.expand(ix, &open, guide);

            // Without the verdict of an origin nothing grows, so it may take twice as much.
            let allowance_max = allowance_max << u32::from(self.candidates[ix].changes.is_empty());
            let needed = self.insufficient_work(ix);
            self.candidates[ix].estimate = self.estimate(ix).max(needed);
            if needed >= allowance_max && !self.candidates[ix].walks_first || !self.is_worth_a_search(ix) {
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

    pub(super) fn rank(&self, ix: usize) -> i32 {
        let Candidate { distance, estimate, changes, track, walks_first, .. } = &self.candidates[ix];
        // The verdicts of an origin are worth the most. But expensive liveness must not take the work of all safety.
        if changes.is_empty() && *track != Track::Relaxed {
            return if *track == Track::Progress && *estimate > 0 { *distance } else { -1 };
        }
        if *walks_first {
            return *distance;
        }

        let setbacks = changes.iter().filter_map(|change| self.setbacks.get(change.axis())).max();
        distance + (estimate / CHEAP_WORK + 1).ilog2() as i32 + setbacks.map_or(0, |count| SETBACKS_MAX.min(*count))
    }

    /// The estimate of a candidate. It is at least the work that was too little for a smaller instance of the same origin.
    fn estimate(&self, ix: usize) -> u64 {
        let own = &self.candidates[ix];
        if own.track == Track::Relaxed && own.changes.is_empty() {
            return self.roots(own.origin_ix)[0].estimate;
        }

        let unfinished = self.frames[own.origin_ix].unfinished.iter().map(|ix| &self.candidates[*ix]);
        let smaller = unfinished.filter(|other| other.track == own.track && own.point.is_at_least(&other.point));
        smaller.map(|other| other.estimate).fold(own.estimate, u64::max)
    }

    /// Beyond a violation of all other properties, the built-in one is of no interest.
    pub(super) fn is_worth_a_search(&mut self, ix: usize) -> bool {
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
            Track::Relaxed => other.point.has_relaxed_runs_of(&own.point),
            Track::Safety | Track::Progress => other.point.has_runs_of(&own.point),
        };
        let may_be_skipped = own.origin_ix == other.origin_ix && own.point.is_at_least(&other.point);

        self.frames[own.origin_ix].family == self.frames[other.origin_ix].family
            && (own.track == Track::Progress) == (other.track == Track::Progress)
            && (may_be_proved || may_be_skipped)
    }

    fn probe(&mut self, ix: usize, allowance_max: u64) -> Probe<'a> {
        let load_work = self.load(ix);
        let candidate = &self.candidates[ix];
        let origin = &self.origins[candidate.origin_ix];

        // With a limit on states, a search needs no other.
        let wanted = if origin.check.limits.states.is_some() { AMPLE_WORK } else { candidate.allowance() };
        Probe {
            origin: origin.clone(),
            track: candidate.track,
            request: candidate.request.clone(),
            described: self.described.get(&self.kin(candidate)).cloned(),
            properties: candidate.open(),
            method: candidate.next_method().unwrap_or_default(),
            allowance: wanted.min(allowance_max),
            load_work,
        }
    }

    /// The most work that was not enough for the next search of a candidate, in an instance with no further runs.
    fn insufficient_work(&self, ix: usize) -> u64 {
        let own = &self.candidates[ix];
        let smaller = self.relatives(own).filter(|(_, other)| match other.track {
            Track::Relaxed => own.point.has_relaxed_runs_of(&other.point),
            track => track == own.track && own.point.has_runs_of(&other.point),
        });
        let unfinished = smaller.filter_map(|(_, other)| other.record.unfinished);
        unfinished.filter(|(method, _)| own.method == Some(*method)).map(|(_, work)| work).max().unwrap_or(0)
    }
}
