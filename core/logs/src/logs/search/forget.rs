//! Forgets the points of old lines, and with them everything that the model has computed.
//!
//! No step leads to an earlier line. So once all points before a line are expanded, every run passes through a point
//! at or after that line, and the search needs only these. They move to a model with empty tables.

use std::cmp::Reverse;
use std::ops::ControlFlow::{self, Continue};

use indexmap::IndexMap;
use quorate_cluster::cluster::Import;

use super::{Current, Origin, Point, Queue, Search, Verdict};
use crate::logs::model::{Model, State};

/// The most states for each line that are visited in order to expand all old points. A log with gaps may have
/// infinitely many.
const DRAINED_STATES_MAX: usize = 32;

impl Search<'_> {
    pub(super) fn forget(&mut self) -> ControlFlow<Verdict> {
        let end = self.furthest - self.attempt.kept_lines;
        self.next_renewal = usize::MAX;
        let Some(model) = self.model.renewed().filter(|_| Import::is_possible(&self.model.cluster)) else {
            return Continue(());
        };
        if self.attempt.drains {
            self.drain(end)?;
        }
        if self.has_postponed_before(end) {
            if !self.attempt.may_lose_points {
                return Continue(());
            }
            (self.has_lost_points, self.attempt.drains) = (true, false);
        }
        self.move_to(model, end);
        self.next_renewal = self.furthest + self.attempt.period_lines;
        Continue(())
    }

    fn has_postponed_before(&self, end: usize) -> bool {
        self.postponed.range(..end).next().is_some()
    }

    /// Expands the points before the line `end`. Their number has its own limit, and does not count against the user's.
    fn drain(&mut self, end: usize) -> ControlFlow<Verdict> {
        let states = self.limits.states;
        let states_max = self.limits.states_max;
        (self.draining_before, self.limits.states_max) = (Some(end), usize::MAX);
        while self.limits.states - states < DRAINED_STATES_MAX * self.attempt.period_lines {
            let first = self.postponed.range(..end).next().map(|(line_ix, _)| *line_ix);
            let Some(point_ix) = first.and_then(|line_ix| self.pop(line_ix)) else { break };
            self.expand(point_ix)?;
        }
        self.limits.states_max = states_max.saturating_add(self.limits.states - states);
        (self.draining_before, self.states_at_progress) = (None, self.limits.states);
        Continue(())
    }

    /// Continues in `model` with the points from the line `start` on.
    fn move_to(&mut self, model: Model, start: usize) {
        let mut import = Import::new(&self.model.cluster, &model.cluster);
        let mut points = IndexMap::default();
        // Points that differed only in their history become one.
        let mut copy = |(Point { cursor, state }, origin): (&Point, &Origin)| {
            let mut unmatched: Vec<u32> = state.unmatched.iter().map(|sent| import.message(*sent)).collect();
            unmatched.sort_unstable();
            let state = State { words: import.state(&state.words), unmatched, debts: state.debts.clone() };
            let entry = points.entry(Point { cursor: cursor.clone(), state });
            let point_ix = entry.index();
            entry.or_insert(Origin { parent: None, step: None, ..*origin });
            point_ix
        };
        let copies: Vec<Option<usize>> =
            self.points.iter().map(|point| (point.0.cursor.next >= start).then(|| copy(point))).collect();
        self.sweeper.renumber(|message| import.message(message));
        self.postponed = self.postponed.split_off(&start);
        for queue in self.postponed.values_mut() {
            let copied = queue.iter().filter_map(|Reverse((detours, ix))| Some(Reverse((*detours, copies[*ix]?))));
            *queue = copied.collect::<Queue>();
        }
        self.forgotten += self.points.len() - points.len();
        self.limits.bytes = points.keys().map(|point| point.bytes(&model)).sum();
        model.failure.replace(self.model.failure.take());
        (self.guided, self.novel) = (None, None);
        (self.points, self.model) = (points, Current::Renewed(Box::new(model)));
    }
}
