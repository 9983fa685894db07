//! Which states can a system reach, and which properties have a *finding* there: a violation, or a witness?
//!
//! The search is breadth first. A *level* has the states at one distance from the start. Suppose that a counter starts
//! at 0, that a step adds 1 or 2, and that an invariant forbids 3:
//!
//! | depth | level | evaluating it finds | expanding it gives |
//! |---|---|---|---|
//! | 0 | 0 | nothing | 1, 2 |
//! | 1 | 1, 2 | nothing | 3, 4; the *visited set* already has 2 |
//! | 2 | 3, 4 | 3 violates the invariant | 5, 6, unless that finding is enough |
//!
//! A property is *open* until the first level with a finding, so its counterexample is a shortest one. It holds only if
//! the search is *complete*: a level has no new successors. A limit *cuts* the search, and enough findings *stop* it.
//!
//! A state is stored as a key, into which a *packing* puts its words. The key is *marked* if the state may have a new
//! finding. It has none if a step that changes nothing which an open property reads has led to it.
//!
//! With *workers*, several processes share the states, and this one is their *leader*.
//!
//! This file has the state of a search, and its loop over the levels.
//!
//! | file | what |
//! |---|---|
//! | `start`, `resume` | starting at the initial states, or at a checkpoint |
//! | `expansion` | computing the next level |
//! | `beside`, `others` | sharing time and memory with the other searches of a check |
//! | `early`, `looks`, `idle_limit` | deadlocks and fair runs in an unfinished search |
//! | `conclusion` | the result, and the analysis of the complete graph |
//! | `deadlocks`, `standstill` | the deadlocks that expanding a state does not reveal; which of them is reported |
//! | `missed`, `shown` | the runs in which an ignored message is gone |
//! | `paths`, `portable` | the runs that lead to findings; how a step is found again in another system |

mod beside;
mod conclusion;
mod deadlocks;
mod early;
mod error;
mod expansion;
mod idle_limit;
mod looks;
mod missed;
mod others;
mod paths;
mod portable;
mod resume;
mod shown;
pub(super) mod standstill;
mod start;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::Receiver;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use quorate_system::cancel;
use quorate_system::system::{Explain, PropertySet, ShowsIn, Word};

pub use self::error::SearchError;
use self::looks::Looks;
pub use self::others::{DecidedByOthers, OtherSearches, SearchStatus, Turn};
pub use self::portable::PortableStep;
pub use self::start::{Resources, Workers, decide, visit};
pub use self::start::{decide_beside, decide_with};
use super::block::Block;
use super::checkpoint::{Keeper, Kernel};
use super::confirm::has_outgrown;
use super::disk::ScratchFile;
use super::distributed::{Leader, LevelPlace, fetching};
use super::expand::Found;
use super::exploration::{Effort, Ended, Finding, Paths, Settings, Statistics, StopReason, StopWhen, Subtotals};
use super::halt::Halt;
use super::key::Share;
use super::level::Level;
use super::packing::{Packing, raise};
use super::progress::{Phase, Progress};
use super::retrace::Target;
use super::space::{Space, SpaceResources};

/// With this many states a search compacts its packing. Later, that would cost more than it saves.
const COMPACTED_STATES: u64 = 1 << 12;
/// A search of real nodes first compares twins with this many states, and again whenever they have doubled.
const TWINS_STATES: u64 = 1 << 8;
/// With this many states a search calls its workers.
const LARGE_STATES: u64 = 1 << 15;

/// How long each step of its conclusion may continue after the limit on time.
const OVERTIME: Duration = Duration::from_millis(500);

/// One full search of one system.
struct Search<'a> {
    system: &'a dyn Explain,
    settings: &'a Settings,
    progress: &'a dyn Progress,
    started: Instant,
    /// The limit on time for what follows the search.
    time_limit: Option<Duration>,
    /// The levels, the visited set, and the level under construction.
    space: Space<'a>,
    /// Whether the visited set must be built from the levels.
    needs_set: bool,
    /// Whether the bits of each word have been made adjacent in the keys. That changes all keys, and happens once.
    is_compacted: bool,
    /// The workers until the search is large, and then their leader.
    workers: Option<Workers<'a>>,
    leader: Option<Leader<'a>>,
    /// Where a leader stores the levels of all processes.
    level_file: Option<Arc<ScratchFile>>,
    /// Whether the caller has asked for this search, and not another search.
    is_first: bool,
    /// The properties that are searched for.
    wanted: PropertySet,
    /// The properties without a finding that are evaluated level by level. Liveness properties need the whole graph.
    open: PropertySet,
    /// For each property, the depth of its first finding and all states with a finding at that depth.
    found: Vec<Option<Target>>,
    statistics: Statistics,
    subtotals: Subtotals,
    effort: Effort,
    /// Microseconds that the search took before it was continued.
    earlier_us: u64,
    /// The states of the checkpoint that it has resumed.
    resumed_count: u64,
    /// Writes the checkpoints.
    keeper: Option<Keeper>,
    /// The statistics at the last complete level, whose widths are those of `statistics`. `None` once they are in a
    /// checkpoint.
    unsaved_counts: Option<(Statistics, Subtotals)>,
    /// Whether it computes levels that its checkpoint has. The limits on depth and states do not apply to them.
    is_replaying: bool,
    /// Why it ended during that replay, if it did.
    ended: Option<Ended>,
    /// When it looks for deadlocks and fair runs among the states that it has.
    looks: Option<Looks>,
    /// With this many states it compares twins next.
    twins_due: u64,
    /// By property: the violation that such a look has found.
    early: Vec<Option<Finding>>,
    others: Option<&'a dyn OtherSearches>,
    /// The result of their turn, while it runs on another thread.
    turn: Option<Mutex<Receiver<DecidedByOthers>>>,
    /// What the other searches have reported last.
    elsewhere: DecidedByOthers,
}

impl<'a> Search<'a> {
    /// A search without states, which must [begin](Self::begin) or [resume](Self::resume).
    fn new(
        system: &'a dyn Explain,
        settings: &'a Settings,
        progress: &'a dyn Progress,
        room: SpaceResources<'a>,
    ) -> Self {
        let cards = system.properties();

        // The packing widens as larger words occur.
        let packing = Arc::new(Packing::with_room_for(&vec![0; system.word_count()], 0));

        Self {
            system,
            settings,
            progress,
            started: Instant::now(),
            time_limit: settings.limits.time,
            space: Space::new(system, room, Share::ALL, packing),
            needs_set: false,
            is_compacted: false,
            workers: None,
            leader: None,
            level_file: None,
            is_first: true,
            wanted: settings.wanted,
            // A system that merges states gives no verdict on a property that it does not preserve.
            open: PropertySet::of(cards.len(), |ix| {
                cards[ix].kind.shows_in() != ShowsIn::Graph && system.internals().merging.preserves(ix)
            })
            .intersection(settings.wanted),
            found: vec![None; cards.len()],
            statistics: Statistics::default(),
            subtotals: Subtotals::default(),
            effort: Effort::default(),
            earlier_us: 0,
            resumed_count: 0,
            keeper: None,
            unsaved_counts: None,
            is_replaying: false,
            ended: None,
            looks: None,
            twins_due: TWINS_STATES,
            early: vec![None; cards.len()],
            others: None,
            turn: None,
            elsewhere: DecidedByOthers::default(),
        }
    }

    /// Makes level 0 of the initial states, or under symmetry of their representatives.
    fn begin(&mut self) {
        let mut initial = self.system.initial();
        let mut maxima = vec![0; self.system.word_count()];
        for state in &mut initial {
            self.system.internals().merging.represent(state);
            raise(&mut maxima, state);
        }
        self.space.widen(&maxima);

        // They pass through the visited set, which removes duplicates, and recognises them if a step leads back.
        initial.iter().for_each(|state| self.space.visited.post(state));
        self.space.visited.absorb(Share::ALL);
        let level = self.space.visited.take_fresh();
        self.add_level(level);
    }

    /// Runs `work`, unless the limit on time or a signal cancels it between two calls of the model, or it needs the
    /// levels of a lost worker.
    fn in_time<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> Result<T, StopReason> {
        let deadline = cancel::deadline(self.started, self.time_limit);
        let fetched = cancel::within(deadline, || fetching(|| work(self)))?;
        fetched.map_err(|halt| self.report(halt))
    }

    /// The duration of the search, including the runs before its checkpoint.
    fn elapsed_us(&self) -> u64 {
        self.earlier_us + self.started.elapsed().as_micros() as u64
    }

    /// Writes a checkpoint of the last complete level, unless it already has one.
    ///
    /// It saves the counts as they were when that level was added, because a resumed search expands the level again.
    /// Only time and memory are those of now.
    fn save_checkpoint(&mut self) {
        let Some(keeper) = &mut self.keeper else { return };
        let Some((mut statistics, subtotals)) = self.unsaved_counts.take() else { return };

        statistics.widths.clone_from(&self.statistics.widths);
        statistics.elapsed_us = self.statistics.elapsed_us;
        statistics.peak_bytes = self.statistics.peak_bytes;
        let kernel = Kernel {
            open: self.open,
            found: self.found.clone(),
            statistics,
            subtotals,
            levels: self.space.levels.clone(),
            packing: Arc::clone(&self.space.packing),
            is_of_another_build: false,
        };

        // After a failure the counts stay unsaved, so that the next call tries again.
        if let Err(error) = keeper.keep(&kernel, self.system) {
            self.unsaved_counts = Some((kernel.statistics, subtotals));
            self.progress.note(format!("the checkpoint could not be written ({error}); the run continues"));
        }
    }

    fn save_checkpoint_if_due(&mut self) {
        if self.keeper.as_ref().is_some_and(Keeper::is_due) {
            self.save_checkpoint();
        }
    }

    /// Adds and counts a level whose states are all known.
    fn add_level(&mut self, blocks: Vec<Block>) {
        let level = Level::new(&self.space.packing, blocks);
        let width = level.state_count() as u64;
        self.statistics.distinct += width;
        self.statistics.widths.push(width);
        self.statistics.depth = self.space.levels.len() as u32;

        self.space.push_level(level);
        if self.keeper.is_some() {
            // Copying the widths after each level would be quadratic in the depth.
            let widths = std::mem::take(&mut self.statistics.widths);
            self.unsaved_counts = Some((self.statistics.clone(), self.subtotals));
            self.statistics.widths = widths;
        }
    }

    /// Adds levels until the search ends, which it may have done while it resumed.
    fn run(&mut self) -> Ended {
        loop {
            if let Some(ended) = self.ended.or_else(|| self.advance()) {
                return ended;
            }
        }
    }

    /// Evaluates the last level and computes the next. Returns why the search ends, if it does.
    fn advance(&mut self) -> Option<Ended> {
        let depth = self.space.levels.len() - 1;
        if let Err(reason) = self.examine(depth) {
            return Some(Ended::Cut(reason));
        }
        if self.found_enough() {
            return Some(Ended::Stopped);
        }

        // If the memory is full, the other searches finish and free theirs, and the level gets one more try. A halt
        // with a note is a failure of the disk, which that would not repair. The set of visited states is rebuilt from
        // the finished levels, so the first try leaves nothing in it.
        let mut expanded = self.expand_beside(depth);
        if matches!(expanded, Err(Halt { reason: StopReason::Memory, note: None }))
            && self.can_pause()
            && self.yield_memory()
        {
            expanded = self.expand_beside(depth);
        }
        let next = match expanded {
            Ok(next) => next,
            // With enough findings, a limit takes nothing from the result.
            Err(_) if self.found_enough() => return Some(Ended::Stopped),
            Err(halt) => return Some(Ended::Cut(self.report(halt))),
        };

        if !self.needs_levels() {
            self.space.drop_level(depth);
        }
        if next.is_empty() {
            return Some(if self.found_enough() { Ended::Stopped } else { Ended::Complete });
        }
        self.add_level(next);

        // At the end of a level the system may stop caching its calls. Not so with workers: the leader must repeat
        // every call that a worker makes, so each should be made once.
        if !self.settings.remember_all && self.workers.is_none() && self.leader.is_none() {
            self.system.internals().cache.end_level(self.statistics.distinct);
        }
        self.found_enough().then_some(Ended::Stopped)
    }

    /// Looks for findings before the level at `depth` is expanded.
    fn examine(&mut self, depth: usize) -> Result<(), StopReason> {
        self.evaluate_level(depth)?;
        self.compare_twins_if_due()?;
        self.look_if_due()
    }

    /// The phase to show while levels are expanded.
    fn expanding_phase(&self) -> Phase {
        if self.is_first { Phase::Search } else { Phase::MissedMessages }
    }

    /// Ends the search if an observation is incomplete or the symmetry of a design is wrong, because it could then prove
    /// nothing.
    ///
    /// Nodes of production code are merged if an *observation* of them is equal. Such nodes are *twins*, and must
    /// behave alike. The conclusion compares them in any case, so this only saves a long search in vain.
    fn compare_twins_if_due(&mut self) -> Result<(), StopReason> {
        if self.statistics.distinct < self.twins_due || self.found_enough() {
            return Ok(());
        }
        let internals = self.system.internals();
        let phase = match internals.confirmation.observation() {
            Some(_) => Phase::Twins,
            None if internals.expansion.is_some() && internals.merging.is_quotient() => Phase::Confirming,
            None => return Ok(()),
        };
        self.twins_due = self.statistics.distinct.saturating_mul(2);

        let system = self.system;
        let SpaceResources { poll, memory, .. } = self.space.resources;
        let is_full = AtomicBool::new(false);
        let should_continue = || {
            is_full.fetch_or(has_outgrown(system, memory), Ordering::Relaxed);
            !is_full.load(Ordering::Relaxed) && poll().is_ok()
        };

        self.progress.phase(phase);
        let agree = system.internals().confirmation.confirm_so_far(&should_continue);
        self.progress.phase(Phase::Search);
        match (agree, is_full.into_inner()) {
            (false, _) => Err(StopReason::Refused),
            (true, true) => Err(StopReason::Memory),
            (true, false) => Ok(()),
        }
    }

    /// Prints the failure behind a halt, if there is one. Returns why the search stops.
    fn report(&self, Halt { reason, note }: Halt) -> StopReason {
        let Some(failure) = note else { return reason };
        let advice = match self.keeper {
            Some(_) => "--resume continues from the last checkpoint",
            None => "with --checkpoint, a search can be resumed",
        };
        self.progress.note(format!("{failure}; {advice}"));
        reason
    }

    /// Where the levels of workers go. A checkpoint is written after a worker is lost, so it needs them on the leader.
    fn level_place(&self) -> LevelPlace {
        if self.level_file.is_some() || self.keeper.is_some() {
            LevelPlace::Leader(self.level_file.clone())
        } else {
            LevelPlace::Workers
        }
    }

    /// Makes the visited set ready for the next level.
    fn prepare(&mut self) -> Result<(), Halt> {
        // Compacting changes all keys, so the set would no longer recognise its states.
        if !self.is_compacted && self.statistics.distinct >= COMPACTED_STATES {
            self.space.compact();
            self.is_compacted = true;
            self.needs_set = true;
        }

        if let Some(workers) = self.workers.take_if(|_| self.statistics.distinct >= LARGE_STATES) {
            self.call_workers(workers)?;
        }

        // A leader has filled the set with its own share of the states when it started.
        let needs_set = std::mem::take(&mut self.needs_set);
        if needs_set && self.leader.is_none() {
            self.space.refill()?;
        }
        Ok(())
    }

    /// Becomes the leader of the workers, or says why the search continues alone.
    ///
    /// All processes must give a state the same key. So they need this one's tables, and must choose the same
    /// representative under symmetry.
    fn call_workers(&mut self, Workers { link, job }: Workers<'a>) -> Result<(), Halt> {
        let Some(tables) = self
            .system
            .internals()
            .tables
            .save_tables()
            .filter(|_| self.system.internals().merging.represents_by_content())
        else {
            self.progress.note("this search cannot be divided, and continues without workers".to_owned());
            return Ok(());
        };
        if !link.claim() {
            self.progress.note("the search continues without workers, which an earlier one has lost".to_owned());
            return Ok(());
        }

        self.leader = Some(Leader::start(link, job, tables, self.level_place(), &mut self.space)?);
        Ok(())
    }

    /// Whether levels are read again after they are expanded. If not, each is freed then.
    fn needs_levels(&self) -> bool {
        // The set is built again from the levels: after compaction, by workers that join, and from disk.
        let for_set = !self.is_compacted || self.workers.is_some() || self.space.resources.disk.is_some();
        // A finding among observed nodes may have to be confirmed by its path, even if none is shown.
        let for_paths =
            self.settings.paths != Paths::None || self.system.internals().confirmation.observation().is_some();
        // Liveness, deadlocks, and whether time can stand still, are decided on all states after the search.
        let analysed = self.that_show_in(ShowsIn::Graph).union(self.that_show_in(ShowsIn::Deadlock));
        let for_analysis = !analysed.is_empty() || self.system.internals().urgency.can_stall();

        for_set || for_paths || for_analysis || self.keeper.is_some()
    }

    /// The properties for which this search has no finding.
    fn without_finding(&self) -> PropertySet {
        PropertySet::of(self.found.len(), |ix| self.found[ix].is_none() && self.early[ix].is_none())
    }

    /// Whether the search may stop, given its own findings and the results of the other searches.
    fn found_enough(&self) -> bool {
        // `auto` sets `is_enough` by the rule for stopping the whole check, of which this search is one part.
        if self.elsewhere.is_enough || self.have_others_decided_the_rest() {
            return true;
        }

        let found_nowhere = self.without_finding().without(self.elsewhere.found);
        match self.settings.stop_when {
            StopWhen::Never => false,
            StopWhen::Violated => self.has_violation(found_nowhere),
            StopWhen::AllFound(properties) => properties.intersection(found_nowhere).is_empty(),
        }
    }

    /// Whether the other searches have decided something, and have left nothing that this one could decide.
    fn have_others_decided_the_rest(&self) -> bool {
        let decided = self.elsewhere.found.union(self.elsewhere.cleared);
        let rest = self.without_finding().intersection(self.wanted).without(decided);
        !decided.is_empty() && !rest.iter().any(|ix| self.system.internals().merging.preserves(ix))
    }

    /// Whether a property is violated, if all but those in `unfound` have a finding.
    fn has_violation(&self, unfound: PropertySet) -> bool {
        let mut cards = self.system.properties().iter().enumerate();
        cards.any(|(ix, card)| !card.kind.is_witness() && !unfound.contains(ix))
    }

    /// Evaluates the open properties on the marked states of a level.
    fn evaluate_level(&mut self, depth: usize) -> Result<(), StopReason> {
        let evaluated = self.in_time(|search| search.evaluate_states(depth, true));
        if evaluated.is_err() && depth > 0 {
            // The counts claim that their levels were evaluated, so this one is taken out of them. The checkpoint is
            // written first and keeps it, because a resumed search evaluates its last level.
            self.save_checkpoint();
            self.unsaved_counts = None;
            self.statistics.distinct -= self.statistics.widths.pop().unwrap_or_default();
            self.statistics.depth -= 1;
        }
        evaluated
    }

    /// Records the findings of the open invariants and witnesses in the level at `depth`.
    fn evaluate_states(&mut self, depth: usize, only_marked: bool) {
        let open = self.open.intersection(self.that_show_in(ShowsIn::State));
        if open.is_empty() {
            return;
        }

        let system = self.system;
        let divided = self
            .leader
            .as_mut()
            .map(|leader| leader.judge(open, |share| findings_in_level(system, share, open, only_marked)));
        let found = match divided {
            // The leader has evaluated its own share. Of theirs, the workers send the notable states, which include all
            // with a finding.
            Some(Ok((mut found, notable))) => {
                let states = notable.chunks_exact(system.word_count());
                found.extend(states.filter_map(|state| findings_in_state(system, state, open)));
                found
            }
            // A level that is counted must be evaluated, even if a worker fails. The next round reports the failure.
            Some(Err(_)) | None => findings_in_level(system, &self.space.levels[depth], open, only_marked),
        };
        self.record_findings(depth, found);
    }

    /// The wanted properties whose findings are of this kind.
    fn that_show_in(&self, what: ShowsIn) -> PropertySet {
        let cards = self.system.properties();
        PropertySet::of(cards.len(), |ix| self.wanted.contains(ix) && cards[ix].kind.shows_in() == what)
    }

    /// Records the findings of one level, and closes their properties, so that no deeper finding joins them.
    ///
    /// All states with a finding are kept. Their order depends on the threads, and the smallest path to any of them
    /// does not.
    fn record_findings(&mut self, depth: usize, found: Vec<Found>) {
        let mut closed = PropertySet::EMPTY;
        for (properties, state) in found {
            for property_ix in properties.iter() {
                closed = closed.with(property_ix);
                let target = self.found[property_ix].get_or_insert_with(|| Target { depth, states: Vec::new() });
                target.states.push(state.clone());
            }
        }
        self.open = self.open.without(closed);
    }
}

/// The states of a level in which an `open` property has a finding.
fn findings_in_level(system: &dyn Explain, level: &Level, open: PropertySet, only_marked: bool) -> Vec<Found> {
    level.filter_map(only_marked, |state| findings_in_state(system, state, open))
}

/// The `open` properties with a finding in `state`, and a copy of it. `None` if there is no finding.
#[inline]
fn findings_in_state(system: &dyn Explain, state: &[Word], open: PropertySet) -> Option<Found> {
    let properties = system.findings(state, open);
    (!properties.is_empty()).then(|| (properties, state.into()))
}
