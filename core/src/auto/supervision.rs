//! How does one reduction work through the properties of a check, and when must it pause or end?
//!
//! A reduction takes the properties in groups, and searches a new *subsystem* for each: a system with only these
//! properties, which has its own indices for them. It *clears* a property by proving that no run has a finding of it.
//! A property is *open* while it is wanted, and neither cleared, found nor given up.
//!
//! Beside other searches, a reduction works on credit. Say that it gets a share of 1,000 steps, and reports 600 twice.
//! Its credit is then -200, so the second report sends its [`Standing`] and blocks. A share of 150 leaves it blocked,
//! and another one lets it continue with 100. It pauses only inside a report, so its counts do not depend on timing.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender};

use quorate_cluster::cluster::PassedOrbits;
use quorate_proof::proof::{Ledger, Obstacle, Proof, Reduction, Supervisor};
use quorate_search::engine::{Activity, Method, Path, Statistics, StopReason, StopWhen};
use quorate_system::parallel;
use quorate_system::running;
use quorate_system::system::{Explain, PropertySet, built_in_ix};

use super::coverage::Coverage;
use super::subsystem::PropertySubsystem;
use super::task::{ConfirmedPaths, Task};

/// What a reduction has achieved in all of its subsystems, by the indices of the check.
#[derive(Clone, Default)]
pub(super) struct Standing {
    pub(super) proof: Proof,
    pub(super) found: ConfirmedPaths,
    /// The coverage of the proofs of `proof.cleared`.
    pub(super) coverage: Coverage,
    /// Whether one of those proofs [may lack a free timeout](quorate_search::engine::SearchRun::may_starve).
    pub(super) may_starve: bool,
    /// Why a declaration or an observation is wrong.
    pub(super) refused: Option<String>,
    /// Whether the reduction has ended, and takes no more shares.
    pub(super) is_over: bool,
}

/// More work for a reduction.
#[derive(Clone, Copy)]
pub(super) struct WorkShare {
    /// In steps of the full search.
    pub(super) work: u64,
    /// The properties that the check still needs from the reduction.
    pub(super) wanted: PropertySet,
}

/// What connects a reduction with the other searches. Each share is answered by one report.
pub(super) struct Turns {
    pub(super) reports: Sender<Standing>,
    pub(super) shares: Receiver<WorkShare>,
    /// The verified symmetry that the reductions share.
    pub(super) orbits: Option<Arc<PassedOrbits>>,
}

/// Runs a reduction from its `earlier` standing, until no property is open or something cuts it. Without `turns` it is
/// alone, and never pauses.
pub(super) fn run_reduction(
    task: &Task<'_>,
    reduction: &dyn Reduction,
    earlier: Standing,
    first_share: WorkShare,
    turns: Option<Turns>,
) -> Standing {
    let mut run = ReductionRun {
        task,
        method: reduction.card().method,
        standing: earlier,
        wanted: first_share.wanted,
        credit: first_share.work as i64,
        turns,
    };

    // This ends, because a search that is not cut closes at least one property.
    while run.standing.proof.cut.is_none() && !run.open().is_empty() {
        if task.has_found_enough(run.standing.found.properties()) {
            run.standing.proof.cut = Some(StopReason::Stopped);
        } else {
            run.prove_next_group(reduction);
        }
    }
    Standing { is_over: true, ..run.standing }
}

/// A reduction while it runs.
struct ReductionRun<'a> {
    task: &'a Task<'a>,
    method: Method,
    /// Its statistics count only the subsystems that are finished.
    standing: Standing,
    /// The wanted properties of the last share.
    wanted: PropertySet,
    /// The work that is left of its shares. It is negative while the reduction is in debt.
    credit: i64,
    /// `None` if the reduction runs alone.
    turns: Option<Turns>,
}

impl ReductionRun<'_> {
    /// The properties that are wanted, and that the reduction has neither decided nor given up.
    fn open(&self) -> PropertySet {
        let Standing { proof, found, .. } = &self.standing;
        self.wanted.without(proof.cleared).without(proof.unreal).without(found.properties())
    }

    /// Searches a new subsystem with the next group of open properties, and adds the outcome to the standing.
    fn prove_next_group(&mut self, reduction: &dyn Reduction) {
        // Fewer properties make a smaller system, and a violation may make the others needless.
        let suspected = self.open().intersection(self.task.suspected());
        let may_suffice = !suspected.is_empty() && self.task.settings().stop_when != StopWhen::Never;
        let group = reduction.next_group(self.task.reducible(), if may_suffice { suspected } else { self.open() });
        let subsystem = match &self.turns {
            Some(Turns { orbits: Some(orbits), .. }) => self.task.subsystem_sharing(group, self.method, orbits),
            _ => self.task.subsystem(group, self.method),
        };

        // Protocol code also runs on states that no real run has, so a panic is an obstacle and not a violation.
        // Handlers catch their own panics.
        let outcome = running::quietly(|| running::caught(|| self.search(reduction, &subsystem, group)));
        let proof = outcome.unwrap_or_else(|panic| Proof {
            cut: Some(StopReason::Refused),
            obstacle: Some(Obstacle::Panic(panic.to_string())),
            ..Proof::default()
        });

        // `proof.cleared` is ignored: only what the supervisor has accepted counts, and the standing has that already.
        self.standing.proof = Proof {
            cleared: self.standing.proof.cleared,
            unreal: self.standing.proof.unreal.union(subsystem.in_check(proof.unreal)),
            statistics: self.total_statistics(&proof.statistics),
            obstacle: proof.obstacle.or(self.standing.proof.obstacle.take()),
            ..proof
        };
    }

    /// Runs the reduction on a subsystem for a group of properties. The proof has the indices of the subsystem.
    fn search(&mut self, reduction: &dyn Reduction, subsystem: &PropertySubsystem, group: PropertySet) -> Proof {
        let task = self.task;
        let open = subsystem.own(group);
        let mut supervisor = SubsystemSupervisor { run: self, subsystem };

        let outcome = task.in_time(|| {
            let ledger = Ledger::new(subsystem.system(), open, task.settings().fairness, &mut supervisor);
            parallel::with_spare_threads(task.settings().threads, || ledger.run(|ledger| reduction.prove(ledger)))
        });
        outcome.unwrap_or_else(|reason| Proof { cut: Some(reason), ..Proof::default() })
    }

    /// Adds the counts of the current subsystem to the counts of the finished ones. Only one subsystem exists at a time,
    /// so the peak of memory is the largest one.
    fn total_statistics(&self, current: &Statistics) -> Statistics {
        let earlier = &self.standing.proof.statistics;
        Statistics {
            distinct: earlier.distinct + current.distinct,
            generated: earlier.generated + current.generated,
            peak_bytes: earlier.peak_bytes.max(current.peak_bytes),
            ..Statistics::default()
        }
    }

    /// Returns an error if the reduction must end, given the counts of its current subsystem.
    fn check_limits(&self, statistics: &Statistics) -> Result<(), StopReason> {
        let limits = self.task.settings().limits;

        self.task.check_time()?;
        if self.task.has_found_enough(self.standing.found.properties()) {
            return Err(StopReason::Stopped);
        }
        if limits.states.is_some_and(|limit| statistics.distinct > limit) {
            return Err(StopReason::States);
        }
        if limits.memory_bytes.is_some_and(|limit| statistics.peak_bytes > limit) {
            return Err(StopReason::Memory);
        }

        // Beside other searches it pauses instead, because one of them may hold the memory.
        if self.turns.is_none() && self.task.memory().is_exhausted() {
            return Err(StopReason::Memory);
        }
        Ok(())
    }
}

/// Supervises a reduction in one subsystem. The ledger uses the indices of the subsystem, and the standing the indices
/// of the check.
struct SubsystemSupervisor<'s, 'a> {
    run: &'s mut ReductionRun<'a>,
    subsystem: &'s PropertySubsystem,
}

impl SubsystemSupervisor<'_, '_> {
    /// Blocks while the reduction is in debt. It also blocks while memory is short, so that a search can be evicted.
    /// A closed channel means that the check no longer wants the reduction, and is an error.
    fn wait_for_credit(&mut self, proof: &Proof) -> Result<(), StopReason> {
        while let Some(turns) = &self.run.turns
            && (self.run.credit < 0 || self.run.task.memory().is_exhausted())
        {
            turns.reports.send(self.interim_standing(proof)).map_err(|_| StopReason::Stopped)?;
            let share =
                turns.shares.recv().map_err(|_| self.run.task.check_time().err().unwrap_or(StopReason::Stopped))?;

            self.run.credit += share.work as i64;
            self.run.wanted = share.wanted;
        }
        Ok(())
    }

    /// The standing of the reduction, including the unfinished `proof` in this subsystem.
    fn interim_standing(&self, proof: &Proof) -> Standing {
        let standing = &self.run.standing;
        let proof = Proof {
            statistics: self.run.total_statistics(&proof.statistics),
            unreal: standing.proof.unreal.union(self.subsystem.in_check(proof.unreal)),
            stage: proof.stage,
            is_promising: proof.is_promising,
            has_whole_graph: proof.has_whole_graph,
            represented_count: proof.represented_count,
            ..standing.proof.clone()
        };
        Standing { proof, ..standing.clone() }
    }

    /// Verifies the declarations and observations that a proof in the subsystem rests on. Returns an error if one is
    /// wrong, or if a limit has ended the verification: the proof then does not count.
    fn verify_subsystem(&mut self) -> Result<(), StopReason> {
        let task = self.run.task;

        match self.subsystem.system().internals().confirmation.confirm(&|| task.has_time_and_memory()) {
            Ok(true) => Ok(()),
            Ok(false) => {
                task.check_time()?;
                Err(StopReason::Memory)
            }
            Err(reason) => {
                self.run.standing.refused = Some(reason.to_string());
                Err(StopReason::Refused)
            }
        }
    }

    /// Gives up each `proved` property of an `ActorModel` whose proof rests on a wrong declaration of what a condition
    /// reads. Returns the other properties.
    fn give_up_undeclared(&mut self, proved: PropertySet) -> PropertySet {
        let protocol = self.subsystem.system().instantiated();
        let unproved = protocol.map(|it| it.wrongly_declared(proved)).unwrap_or_default();

        if !unproved.is_empty() {
            let proof = &mut self.run.standing.proof;
            proof.unreal = proof.unreal.union(self.subsystem.in_check(unproved));
            proof.obstacle = Some(Obstacle::Undeclared);
        }
        proved.without(unproved)
    }

    /// Removes the built-in property, which is the last one, from `proved`, unless this subsystem has all open
    /// properties. It also covers panics in the witnesses of other subsystems, which are not yet searched.
    fn without_premature_built_in(&self, proved: PropertySet) -> PropertySet {
        let open = self.run.open();
        let has_all_open = self.subsystem.in_check(self.subsystem.own(open)) == open;
        proved.filter(|ix| has_all_open || ix < built_in_ix(self.subsystem.system().properties()))
    }
}

impl Supervisor for SubsystemSupervisor<'_, '_> {
    fn report(&mut self, work: u64, proof: &Proof, queued: u64) -> Result<PropertySet, StopReason> {
        self.run.task.progress().worked(work);
        self.run.check_limits(&proof.statistics)?;

        let statistics = proof.statistics.clone();
        self.run.task.show_activity(Activity { method: self.run.method, stage: proof.stage, statistics, queued });

        self.run.credit -= work as i64;
        self.wait_for_credit(proof)?;
        Ok(self.subsystem.own(self.run.wanted))
    }

    fn found(&mut self, property_ix: usize, path: Path) -> bool {
        self.run.task.confirm(self.subsystem, property_ix, &path, &mut self.run.standing.found)
    }

    fn cleared(&mut self, properties: PropertySet, proof: &Proof, searched: &dyn Explain) -> Result<(), StopReason> {
        self.verify_subsystem()?;
        let proved = self.give_up_undeclared(properties);
        let proved = self.without_premature_built_in(proved);

        let standing = &mut self.run.standing;
        standing.coverage.add(self.run.task.coverage_of(searched, proved, proof));
        standing.may_starve |= proof.may_starve;
        standing.proof.cleared = standing.proof.cleared.union(self.subsystem.in_check(proved));
        self.run.task.show_proved(standing.proof.cleared);
        Ok(())
    }

    fn accepts_named_facts(&self) -> bool {
        self.run.task.accepts_named_facts()
    }

    /// The properties count as cleared until the searches have ended, so that none continues for them.
    fn left_unproved(&mut self, properties: PropertySet) {
        let properties = self.subsystem.in_check(properties);

        let standing = &mut self.run.standing;
        standing.coverage.unproved.extend(self.run.task.names(properties));
        standing.proof.cleared = standing.proof.cleared.union(properties);
    }

    fn time_check(&self) -> Box<dyn Fn() -> bool + Sync + '_> {
        let task = self.run.task;
        Box::new(|| task.check_time().is_ok())
    }
}
