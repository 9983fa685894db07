//! Which steps does one client have, and how much work has the search done to find that out?
//!
//! The *star* is the system, divided into a *centre* (the servers) and *leaves* (the clients). A *part* is the state of
//! one leaf with the messages to it and from it. [`StarTables`] asks the star each of these questions once:
//!
//! ```text
//! row     (lock is free, "A asks")            ->  one move, to (lock is taken by A, "A is granted")
//! echo    ("notify B", "B waits")             ->  "B waits, and a notification is in flight"
//! image   ("A asks", exchange of A and B)     ->  "B asks"
//! ```
//!
//! A *row* has the steps of a part at a centre. An *echo* is what a step does to a leaf that has not caused it. An
//! *exchange* swaps two leaves, or two servers. The answers depend on nothing but these arguments, so they stay
//! valid for the whole round.
//!
//! Every other file reaches the ledger through these tables. They collect the work, in steps of the full search, and
//! report it in portions. A report can end the round, so each function that spends work can fail with a [`RoundStop`].

use std::sync::Arc;

use quorate_search::engine::{Path, StopReason};
use quorate_system::store::grown;
use quorate_system::system::{
    Budgets, Centre, ConditionVerifier, Conflict, Echo, Exchange, Explain, FairInstance, FairnessOverride,
    FreeTimeouts, Part, PropertySet, PruningGuess, StarMove, StarRow, StarSystem,
};
use rustc_hash::FxHashMap;

use super::guards::Guard;
use crate::proof::{Ledger, Stage};

/// The work between two reports, in steps of the full search.
const REPORT_WORK: u64 = 1 << 14;
/// The work of one move of a new row, in steps of the full search.
const MOVE_WORK: u64 = 12;
/// Copying this many messages in flight is as much work as a move.
const FLIGHTS_PER_MOVE: u32 = 32;

/// The estimated size of a row with its key, without its moves.
const ROW_BYTES: usize = 160;
const MOVE_BYTES: usize = size_of::<StarMove>();
/// The estimated size of an entry in one of the other tables.
const ENTRY_BYTES: usize = 32;

/// Why a round ends without a result.
#[derive(Clone, Copy, Debug)]
pub(super) enum RoundStop {
    /// The supervisor has ended the search.
    Limit(StopReason),
    /// A leaf sends to another one, or a node waits for a leaf.
    Conflict(Conflict),
    /// These two nodes are not interchangeable.
    Asymmetry([usize; 2]),
    /// A wait may last forever, so its timeout may be free.
    EndlessWait,
    /// These properties need a round in which leaves keep their abandoned calls. That round stops with the empty set
    /// once they are all closed, so that the next one prunes again.
    Doubt(PropertySet),
    /// The star must be [pruned](StarSystem::prune) without this guess.
    WrongPruning(PruningGuess),
    /// A call has contradicted a diagram of the property with this index.
    WrongDiagram(usize),
    /// One leaf alone has too many states.
    LargeLeaf,
    /// No property is open.
    Done,
}

/// What a row belongs to: a part at a centre, or with `None` the centre alone.
pub(super) type StarPlace = (Centre, Option<Part>);

/// The star of one round, with its cached answers and the count of work and memory.
pub(super) struct StarTables<'r, 'a> {
    ledger: &'r mut Ledger<'a>,
    star: &'r mut dyn StarSystem,
    free_timeouts: FreeTimeouts,
    /// The guard that a test has switched off.
    disabled_guard: Option<Guard>,
    /// The properties whose diagrams an earlier round has found to be wrong.
    misdrawn: PropertySet,

    /// Indexed by centre, so that the rows which a closure reads are close in memory.
    rows: Vec<FxHashMap<Option<Part>, Arc<StarRow>>>,
    /// The part after an echo, by the echo and the part before it.
    echoed: FxHashMap<(Echo, Part), Part>,
    /// The running timers that may be set again at a place.
    renewed: FxHashMap<StarPlace, Box<[FairInstance]>>,

    /// The exchanges that the round uses, and so must verify.
    exchanges: Vec<Exchange>,
    /// The image of a centre, by the centre and the exchange.
    centre_images: FxHashMap<(Centre, Exchange), Centre>,
    /// The image of a part, by the part and the exchange.
    part_images: FxHashMap<(Part, Exchange), Part>,
    /// The image of an instance, by the instance and the exchange.
    instance_images: FxHashMap<(FairInstance, Exchange), FairInstance>,
    /// Has each state and step in which a property was evaluated without a diagram. `None` without exchanges.
    verifier: Option<Box<dyn ConditionVerifier + 'a>>,
    /// The verifier has all centres below this number.
    verified_centre_count: Centre,

    unreported_work: u64,
    /// How many of the system's calls of the model are already counted as work.
    counted_calls: u64,
    /// The memory of the rows, and all that was [held](Self::hold).
    held_bytes: usize,
    /// The number of states that wait for their expansion, for the next report.
    queued_count: u64,
    /// An estimate of the real states that the expanded states stand for.
    represented_count: u64,
}

impl<'r, 'a> StarTables<'r, 'a> {
    pub(super) fn new(
        ledger: &'r mut Ledger<'a>,
        star: &'r mut dyn StarSystem,
        free_timeouts: FreeTimeouts,
        disabled_guard: Option<Guard>,
        misdrawn: PropertySet,
    ) -> Self {
        let counted_calls = ledger.system().internals().usage.calls();

        Self {
            ledger,
            star,
            free_timeouts,
            disabled_guard,
            misdrawn,
            rows: Vec::new(),
            echoed: FxHashMap::default(),
            renewed: FxHashMap::default(),
            exchanges: Vec::new(),
            centre_images: FxHashMap::default(),
            part_images: FxHashMap::default(),
            instance_images: FxHashMap::default(),
            verifier: None,
            verified_centre_count: 0,
            unreported_work: 0,
            counted_calls,
            held_bytes: 0,
            queued_count: 0,
            represented_count: 0,
        }
    }

    // ---- The system and the ledger

    /// The real system, on which properties are evaluated and findings are replayed.
    pub(super) fn system(&self) -> &'a dyn Explain {
        self.ledger.system()
    }

    /// The star itself, for the questions that these tables do not cache.
    pub(super) fn star(&mut self) -> &mut dyn StarSystem {
        self.star
    }

    /// Whether the model may give decision diagrams of a property, and none of them has been wrong so far.
    pub(super) fn has_diagrams(&self, property_ix: usize) -> bool {
        self.star.has_diagrams() && !self.misdrawn.contains(property_ix)
    }

    /// Whether a test has switched this guard off. It is always `false` in a real search.
    pub(super) fn lacks(&self, guard: Guard) -> bool {
        self.disabled_guard == Some(guard)
    }

    /// The properties that are undecided and still wanted. Each report can remove some.
    pub(super) fn open(&self) -> PropertySet {
        self.ledger.open()
    }

    /// Closes a property if the supervisor accepts the path to its finding.
    pub(super) fn offer(&mut self, property_ix: usize, path: Path) {
        self.ledger.offer(property_ix, Some(path));
    }

    /// Closes these properties as proved.
    pub(super) fn clear(&mut self, properties: PropertySet) -> Result<(), RoundStop> {
        self.ledger.clear(properties).map_err(RoundStop::Limit)
    }

    /// Sets the stage that the next reports show.
    pub(super) fn enter(&mut self, stage: Stage) {
        self.ledger.enter(stage);
    }

    /// Records that the round has expanded all its states.
    pub(super) fn note_whole_graph(&mut self) {
        self.ledger.note_whole_graph(true);
    }

    /// Records whether a timer that needs the budget may stay set on a fair loop.
    pub(super) fn note_starvation(&mut self, may_starve: bool) {
        self.ledger.note_starvation(may_starve);
    }

    // ---- Steps

    /// The steps of a part at a centre. For `None`, the steps of the centre that take no message of a leaf.
    ///
    /// # Errors
    /// If the row shows that the system is no star with these leaves, or must not be pruned. All steps of the search
    /// come from here, so no such step goes unnoticed.
    pub(super) fn row(&mut self, centre: Centre, part: Option<Part>) -> Result<Arc<StarRow>, RoundStop> {
        self.unreported_work += 1;
        if let Some(row) = grown(&mut self.rows, centre as usize, FxHashMap::default).get(&part) {
            return Ok(Arc::clone(row));
        }

        let row = Arc::new(self.star.row(centre, part, self.free_timeouts));
        if let Some(conflict) = row.conflict
            && !self.lacks(Guard::Conflicts)
        {
            return Err(RoundStop::Conflict(conflict));
        }
        self.verify_pruning()?;
        debug_assert!(row.moves.iter().all(|step| step.part.is_some() == part.is_some()));

        self.rows[centre as usize].insert(part, Arc::clone(&row));
        self.pay_for_row(&row)?;
        Ok(row)
    }

    /// How the check changes the fairness that each property declares.
    pub(super) fn fairness(&self) -> FairnessOverride {
        self.ledger.fairness()
    }

    /// Verifies the guesses of a pruned star, for all that it has computed.
    pub(super) fn verify_pruning(&mut self) -> Result<(), RoundStop> {
        self.star.pruned().refuted.map_or(Ok(()), |guess| Err(RoundStop::WrongPruning(guess)))
    }

    /// Counts the memory and the work of a new row, with all calls of the model that are not yet counted.
    fn pay_for_row(&mut self, row: &StarRow) -> Result<(), RoundStop> {
        self.held_bytes += ROW_BYTES + MOVE_BYTES * row.moves.len();

        let calls = self.system().internals().usage.calls();
        let new_calls = calls - self.counted_calls;
        self.counted_calls = calls;

        let move_work = MOVE_WORK * u64::from(1 + row.flight_count / FLIGHTS_PER_MOVE);
        self.spend(move_work * (1 + row.moves.len() as u64) + new_calls * self.star.call_work())
    }

    /// Whether a move in a row of this centre is *local*: it leaves the centre as it is and reaches no other leaf. No
    /// other leaf can then notice whether it has happened.
    pub(super) fn is_local(&self, centre: Centre, step: &StarMove) -> bool {
        step.centre == centre && (step.echoes.is_empty() || self.lacks(Guard::Echoes))
    }

    /// The part that an echo makes of a part of its leaf.
    pub(super) fn echoed(&mut self, echo: Echo, part: Part) -> Part {
        self.unreported_work += 1;

        *self.echoed.entry((echo, part)).or_insert_with(|| {
            self.unreported_work += 4 * MOVE_WORK;
            self.star.echoed(echo, part)
        })
    }

    /// The running timers that an event at this place may set again, even an event that changes no state.
    pub(super) fn renewed(&mut self, (centre, part): StarPlace) -> &[FairInstance] {
        self.unreported_work += 1;

        self.renewed.entry((centre, part)).or_insert_with(|| {
            self.unreported_work += MOVE_WORK;
            self.star.renewed(centre, part).into()
        })
    }

    // ---- Symmetry

    /// The two nodes that an exchange swaps.
    pub(super) fn exchanged_nodes(&self, exchange: Exchange) -> [usize; 2] {
        self.star.exchanged_nodes(exchange)
    }

    /// Declares the exchanges that the round uses. Call it before a property is evaluated, so that the verifier gets
    /// every evaluation.
    pub(super) fn use_symmetry(&mut self, exchanges: &[Exchange]) {
        self.exchanges = exchanges.to_vec();
        self.verifier = self.system().internals().verifiers.condition_verifier();
    }

    /// The exchanges that the round uses.
    pub(super) fn exchanges(&self) -> &[Exchange] {
        &self.exchanges
    }

    /// The verifier that must get each state and step in which a property is evaluated. `None` without exchanges.
    pub(super) fn verifier(&mut self) -> Option<&mut (dyn ConditionVerifier + 'a)> {
        self.verifier.as_deref_mut()
    }

    /// Compares all that the round has used since the last call with its images: the calls of the model, and the
    /// results of assumptions and properties. If all agree, the image of a run is a run with the same findings.
    ///
    /// # Errors
    /// [`RoundStop::Asymmetry`] with two nodes whose exchange changes a result.
    pub(super) fn verify_symmetry(&mut self) -> Result<(), RoundStop> {
        let verified =
            self.exchanges.iter().filter(|it| it.first_leaf().is_some() || !self.lacks(Guard::SymmetricHubs));
        let pairs: Vec<_> = verified.map(|exchange| self.exchanged_nodes(*exchange)).collect();
        let verifies_steps = !self.lacks(Guard::SymmetricSteps);
        let verifies_assumptions = !self.lacks(Guard::SymmetricAssumptions);
        let verifies_conditions = !self.lacks(Guard::SymmetricConditions);
        let Some(verifier) = self.verifier.as_deref_mut() else { return Ok(()) };

        // The calls come first: under a wrong renaming, the states of the conditions can have images without end.
        if verifies_steps {
            if let Some(pair) = self.ledger.refuted_exchange(&pairs).map_err(RoundStop::Limit)? {
                return Err(RoundStop::Asymmetry(pair));
            }
            // The ledger has reported the calls of this verification.
            self.counted_calls = self.ledger.system().internals().usage.calls();
        }

        // A centre has all that the assumptions read, so a state without parts is enough to evaluate them.
        while self.verified_centre_count < self.star.centre_count() && verifies_assumptions {
            verifier.add_assumed(&self.star.join(self.verified_centre_count, &[], Budgets::ZERO));
            self.verified_centre_count += 1;
        }

        if verifies_conditions {
            let refuted = self.ledger.exchange_seen_by_conditions(verifier, PropertySet::ALL, &pairs);
            if let Some(pair) = refuted.map_err(RoundStop::Limit)? {
                return Err(RoundStop::Asymmetry(pair));
            }
        }

        Ok(())
    }

    /// The image of a centre under an exchange.
    pub(super) fn exchanged_centre(&mut self, centre: Centre, exchange: Exchange) -> Centre {
        *self.centre_images.entry((centre, exchange)).or_insert_with(|| {
            self.unreported_work += 3 * MOVE_WORK;
            self.star.exchanged_centre(centre, exchange)
        })
    }

    /// The image of a part under an exchange.
    pub(super) fn exchanged_part(&mut self, part: Part, exchange: Exchange) -> Part {
        self.unreported_work += 1;

        *self.part_images.entry((part, exchange)).or_insert_with(|| {
            self.unreported_work += 3 * MOVE_WORK;
            self.star.exchanged_part(part, exchange)
        })
    }

    /// The image of a part under these exchanges, one after the other.
    pub(super) fn part_after_exchanges(&mut self, part: Part, exchanges: &[Exchange]) -> Part {
        exchanges.iter().fold(part, |part, exchange| self.exchanged_part(part, *exchange))
    }

    /// The same for a unit of fairness.
    pub(super) fn instance_after_exchanges(&mut self, instance: FairInstance, exchanges: &[Exchange]) -> FairInstance {
        exchanges.iter().fold(instance, |instance, &exchange| {
            let image = self.instance_images.entry((instance, exchange));
            *image.or_insert_with(|| self.star.exchanged_instance(instance, exchange))
        })
    }

    // ---- Work and memory

    /// Counts memory that stays until the round ends.
    pub(super) fn hold(&mut self, bytes: usize) {
        self.held_bytes += bytes;
    }

    /// Updates the statistics after the expansion of a state that has `edge_count` successors.
    pub(super) fn count_expansion(&mut self, expanded_count: usize, edge_count: usize, queued_count: usize) {
        self.ledger.statistics().distinct = expanded_count as u64;
        self.ledger.statistics().generated += edge_count as u64;
        self.queued_count = queued_count as u64;
    }

    /// Counts the real states that one more expanded state stands for.
    pub(super) fn count_represented(&mut self, count: u64) {
        self.represented_count = self.represented_count.saturating_add(count);
        self.ledger.note_represented(self.represented_count);
    }

    /// Counts work in a place that cannot stop the round. A later call of [`spend`](Self::spend) reports it.
    pub(super) fn add_work(&mut self, work: u64) {
        self.unreported_work += work;
    }

    /// Counts work, and [reports](Self::report) once [`REPORT_WORK`] has come together.
    #[inline]
    pub(super) fn spend(&mut self, work: u64) -> Result<(), RoundStop> {
        self.unreported_work += work;

        if self.unreported_work < REPORT_WORK { Ok(()) } else { self.report() }
    }

    /// Freeing millions of rows takes seconds, and a check whose time is over must not wait for that.
    fn free_rows_in_background(&mut self) {
        let rows = std::mem::take(&mut self.rows);

        // If no thread can start, they are freed here.
        let _ = std::thread::Builder::new().spawn(move || drop(rows));
    }

    /// Reports the work since the last report, and the memory in use. This may wait for the next share of work.
    ///
    /// # Errors
    /// At a limit, and if no property is wanted any more.
    pub(super) fn report(&mut self) -> Result<(), RoundStop> {
        let entry_count = self.echoed.len() + self.renewed.len() + self.centre_images.len() + self.part_images.len();
        let verifier_bytes = self.verifier.as_ref().map_or(0, |verifier| verifier.bytes());
        self.ledger.note_bytes(self.held_bytes + verifier_bytes + entry_count * ENTRY_BYTES + self.star.bytes());

        let work = std::mem::take(&mut self.unreported_work);
        let reported = self.ledger.report(work, self.queued_count);
        if matches!(reported, Err(StopReason::Time | StopReason::Interrupted)) {
            self.free_rows_in_background();
        }
        reported.map_err(RoundStop::Limit)?;

        if self.open().is_empty() { Err(RoundStop::Done) } else { Ok(()) }
    }
}
