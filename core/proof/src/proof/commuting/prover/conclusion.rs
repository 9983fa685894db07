//! Which verdicts follow from a finished round?
//!
//! A *round* is one pass of the search. It *counts* if all answers that it has used are those of the final graphs of
//! the nodes. Each open property then gets one of four fates:
//!
//! | fate | when |
//! |---|---|
//! | found | a path of the round, replayed in the real system, violates it |
//! | *watched* in another round | it is about liveness, and needs every change of what it reads, in its order |
//! | given up | the round has a finding that did not replay, or a timer need not fire |
//! | cleared | otherwise: no run has a finding |
//!
//! For example, a round finishes with an invariant and a `leads-to` property open. It has seen no violation of the
//! invariant, so that is cleared. The goal of the other property comes and goes within a fair cycle. Another order of
//! the steps might miss it, so the next round watches that property. If that round has no violating run, it is cleared
//! too. A property is watched at most once, so the rounds that count come to an end.

use quorate_search::endless::settled;
use quorate_search::engine::StopReason;
use quorate_system::system::{Level, PropertyKind, PropertySet, ShowsIn, Vacuity};

use super::Prover;
use crate::proof::commuting::ends::{Conclusion, Ends};
use crate::proof::commuting::graphs::Graphs;
use crate::proof::commuting::replay::replay_edges;
use crate::proof::commuting::round::Round;
use crate::proof::commuting::stored::EdgeIx;
use crate::proof::commuting::timers;
use crate::proof::{Obstacle, Stage};

/// What becomes of a deadlock or liveness property after a round, unless a replay has already closed it as found.
enum Fate {
    Cleared,
    Watched,
    GivenUp,
}

impl Prover<'_, '_> {
    /// Records the verdicts of a finished round in the ledger, if the round counts. Returns whether it does.
    ///
    /// `sighted` are the safety properties with a finding in the round. One that is still open had no finding that
    /// replayed, so the round proves nothing about it.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn conclude(&mut self, round: &mut Round<'_, '_>, sighted: PropertySet) -> Result<bool, StopReason> {
        if !self.confirm(round)? {
            return Ok(false);
        }

        // The analysis can take long, and a limit in it must not cost the proofs of safety.
        let about_ends = self.open_showing_in(ShowsIn::Deadlock).union(self.open_showing_in(ShowsIn::Graph));
        if !about_ends.is_empty() {
            self.report(round.graphs(), 0)?;
            self.clear_all_but(round, about_ends.union(sighted))?;
        }

        self.ledger.enter(Stage::Liveness);
        let conclusions = self.decide_ends(round, about_ends)?;

        // That has evaluated further conditions, and the exchanges of members must preserve their results too.
        if !self.confirm(round)? {
            return Ok(false);
        }
        // A report fails if the graphs have met a step that they cannot represent. So one must come before any verdict.
        self.ledger.enter(Stage::Liveness);
        self.report(round.graphs(), 0)?;

        let declined = self.decline_for_timers(round, about_ends)?;
        let mut given_up = sighted;
        let mut newly_watched = PropertySet::EMPTY;
        for (property_ix, conclusion) in conclusions {
            match self.act_on(round, property_ix, conclusion, declined) {
                Fate::Cleared => {}
                Fate::Watched => newly_watched = newly_watched.with(property_ix),
                Fate::GivenUp => given_up = given_up.with(property_ix),
            }
        }

        // The ledger ignores properties that are closed. So after giving up, all that is open and not watched is
        // proved.
        self.ledger.give_up(given_up);
        self.clear_all_but(round, newly_watched)?;
        self.watched = self.watched.union(newly_watched);
        Ok(true)
    }

    /// Clears the open properties other than the `unproved` ones, after a round that counts and a report.
    fn clear_all_but(&mut self, round: &Round<'_, '_>, unproved: PropertySet) -> Result<(), StopReason> {
        self.ledger.note_skipped_facts(round.graphs().nodes().has_skipped_facts());
        self.ledger.clear(self.ledger.open().without(unproved))
    }

    /// Returns what the graph of a round says about each of these deadlock and liveness properties, with its index.
    fn decide_ends(
        &mut self,
        round: &mut Round<'_, '_>,
        properties: PropertySet,
    ) -> Result<Vec<(usize, Conclusion)>, StopReason> {
        let watched = self.watched;
        let mut poll = |graphs: &Graphs<'_>| self.poll(graphs);
        let mut ends = Ends::new(round, &mut poll);

        let mut conclusions = Vec::new();
        for property_ix in properties.iter() {
            conclusions.push((property_ix, ends.decide(property_ix, watched.contains(property_ix))?));
        }
        Ok(conclusions)
    }

    /// Replays the path of a conclusion, if it has one, and offers it to the ledger. Returns the fate of the property
    /// in case it is still open after that.
    ///
    /// The `declined` properties cannot be proved, but a violation of them that replays is real all the same.
    fn act_on(
        &mut self,
        round: &mut Round<'_, '_>,
        property_ix: usize,
        conclusion: Conclusion,
        declined: PropertySet,
    ) -> Fate {
        let kind = self.ledger.system().properties()[property_ix].kind;
        let may_watch = kind != PropertyKind::NoDeadlock && !self.watched.contains(property_ix);

        match conclusion {
            Conclusion::Holds | Conclusion::NeedsWatching if declined.contains(property_ix) => Fate::GivenUp,
            Conclusion::Holds if may_watch && self.seems_vacuous(property_ix) => Fate::Watched,
            Conclusion::Holds => Fate::Cleared,
            Conclusion::NeedsWatching => Fate::Watched,
            Conclusion::Panics { stem } => {
                let run = replay_edges(self.ledger.system(), round, &stem, &[]);
                self.ledger.offer(property_ix, run.and_then(|run| run.until_panic(property_ix)));
                Fate::GivenUp
            }
            Conclusion::Suspect { stem, cycle } => {
                self.offer_suspect(round, property_ix, &stem, &cycle);
                // If the replay has failed, the goal may have held between two moves of an edge. A round that watches
                // the property has no such edge.
                if may_watch && kind.assumes_fairness() { Fate::Watched } else { Fate::GivenUp }
            }
        }
    }

    /// Returns whether a property has had nothing to wait for in any state in which it was evaluated.
    ///
    /// The report would call it vacuous. But a state that the round has skipped may have something, so the claim needs
    /// a round that watches the property.
    fn seems_vacuous(&self, property_ix: usize) -> bool {
        matches!(
            self.ledger.system().internals().conditions.vacuity(property_ix),
            Some(Vacuity::NothingPending | Vacuity::NeverTriggered)
        )
    }

    /// Replays a suspect path and its cycle in the real system, and offers the run to the ledger if it violates the
    /// property there.
    ///
    /// The real run is judged by the fairness that the property declares. If the check overrides that fairness, such a
    /// judgement proves nothing, and no run is offered.
    fn offer_suspect(&mut self, round: &mut Round<'_, '_>, property_ix: usize, stem: &[EdgeIx], cycle: &[EdgeIx]) {
        let system = self.ledger.system();
        let Some(run) = replay_edges(system, round, stem, cycle) else { return };

        let card = &system.properties()[property_ix];
        let is_overridden = card.kind.assumes_fairness() && self.ledger.fairness().over(card.fairness) != card.fairness;
        if !is_overridden {
            self.ledger.offer(property_ix, settled(system, &run.into_path(), property_ix));
        }
    }

    /// Returns the deadlock and liveness properties, among the given ones, that cannot be proved because some timer
    /// need not fire. If there are any, it records the reason in the ledger.
    ///
    /// A timer that is not fair rules out all of them. A timer that may be set again forever rules out only those that
    /// assume less than strong fairness for timers, because strong fairness makes it fire all the same.
    fn decline_for_timers(
        &mut self,
        round: &mut Round<'_, '_>,
        properties: PropertySet,
    ) -> Result<PropertySet, StopReason> {
        let graphs = &mut round.knowledge.network.graphs;
        if !properties.is_empty() && timers::has_unfair_timer(graphs) {
            self.ledger.obstruct(Obstacle::UnfairStep);
            return Ok(properties);
        }

        let cards = self.ledger.system().properties();
        let with_weak_timers = properties.filter(|ix| {
            cards[ix].kind.assumes_fairness() && self.ledger.fairness().over(cards[ix].fairness).timers < Level::Strong
        });
        if !with_weak_timers.is_empty() && timers::may_starve(graphs, &round.stored, &mut |graphs| self.poll(graphs))? {
            self.ledger.obstruct(Obstacle::RenewedTimer);
            return Ok(with_weak_timers);
        }

        Ok(PropertySet::EMPTY)
    }
}
