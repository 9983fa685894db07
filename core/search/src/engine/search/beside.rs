//! Other searches that work beside the full one, level by level.
//!
//! They get a turn before each level. With several threads the level is expanded during that turn, and is discarded if
//! the turn ends the check. So the verdicts and the counts are those of one thread.
//!
//! When the memory is short, the full search frees its set, and the others finish. It then builds the set again from its
//! levels, and continues alone.
//!
//! For example, a reduction proves the last open property in its turn before level 9. One thread never starts that
//! level. Four threads may have expanded half of it, and get [`StopReason::Stopped`] when they next ask for the turn's
//! result. Both report the counts up to level 8.
//!
//! `Search::turn` is `Some` while a turn runs on another thread, and `Search::elsewhere` has the result of the last one
//! that has ended.

use std::sync::OnceLock;
use std::sync::mpsc::{Receiver, channel};

use parking_lot::Mutex;
use quorate_system::running::unless_refused;

use super::super::block::Block;
use super::super::exploration::StopReason;
use super::super::halt::Halt;
use super::super::progress::Phase;
use super::Search;
use super::others::{DecidedByOthers, SearchStatus, Turn};

impl Search<'_> {
    /// Gives the others their turn, and computes the next level unless enough is decided.
    pub(super) fn expand_beside(&mut self, depth: usize) -> Result<Vec<Block>, Halt> {
        let turn = self.others.map(|others| others.turn(self.status()));
        let is_busy = matches!(turn, Some(Turn::Busy(_)));
        // A scope would replace the payload of a panic, and so turn a refusal into a panic of the tool.
        let refusal = OnceLock::new();
        let next = std::thread::scope(|scope| {
            match turn {
                None => {}
                Some(Turn::Idle(elsewhere)) => self.elsewhere = elsewhere,
                Some(Turn::Busy(work)) if self.settings.threads == 1 => self.elsewhere = work(),
                Some(Turn::Busy(work)) => {
                    let (sender, receiver) = channel();
                    let refusal = &refusal;
                    scope.spawn(move || {
                        // The search stops at once, as if enough was decided.
                        let elsewhere = unless_refused(work).unwrap_or_else(|raised| {
                            refusal.get_or_init(|| raised);
                            DecidedByOthers { is_enough: true, ..DecidedByOthers::default() }
                        });
                        sender.send(elsewhere)
                    });
                    self.turn = Some(Mutex::new(receiver));
                }
            }

            // A turn that still runs is dealt with between two rounds of the level, by `check_memory`.
            if self.elsewhere.lacks_memory && self.turn.is_none() && !self.found_enough() {
                self.yield_memory();
            }
            if self.found_enough() {
                return Err(StopReason::Stopped.into());
            }

            // The others show phases of their own.
            if is_busy {
                self.progress.phase(self.expanding_phase());
            }
            self.save_checkpoint_if_due();
            let next = self.prepare().and_then(|()| self.expand(depth));

            // A limit may have ended the level before it has waited for them.
            self.await_turn()?;
            next
        });
        refusal.into_inner().map_or(next, |refusal| refusal.raise())
    }

    /// What the others need to choose their properties, and their share of the work.
    fn status(&self) -> SearchStatus<'_> {
        SearchStatus {
            system: self.system,
            statistics: &self.statistics,
            open: self.without_finding().intersection(self.wanted),
            resumed_count: self.resumed_count,
            bytes: self.effort.bytes(),
            can_offload: self.space.resources.disk.is_some() || self.leader.is_some(),
        }
    }

    /// Whether this search can discard its visited set and the unfinished level. It builds both again from the levels,
    /// so it must have all of those.
    pub(super) fn can_pause(&self) -> bool {
        self.leader.is_none() && self.needs_levels()
    }

    /// Lets the others finish with the memory that this search can spare. Returns `false` if they have nothing to do.
    pub(super) fn yield_memory(&mut self) -> bool {
        let Some(others) = self.others.filter(|others| others.can_finish(self.status())) else { return false };

        if self.can_pause() {
            self.space.drop_set();
            self.needs_set = true;
        }

        // They may take long, and the process may be ended meanwhile.
        self.save_checkpoint();
        self.elsewhere = others.finish(self.status().open, self.can_pause());
        self.progress.phase(Phase::Search);
        true
    }

    /// Checks the limit on memory between two rounds of a level. `bytes` is what this search itself takes.
    ///
    /// After [`StopReason::Memory`], a search that can pause yields its memory to the others, and repeats the level.
    pub(super) fn check_memory(&mut self, bytes: u64) -> Result<(), StopReason> {
        let memory = self.space.resources.memory;

        // This search alone is too large, whatever the others free.
        if bytes > self.space.budget_bytes {
            return Err(StopReason::Memory);
        }
        if !memory.is_exhausted() && !self.elsewhere.lacks_memory {
            return Ok(());
        }

        // The memory is short for all together. The others cannot finish while their turn runs.
        self.await_turn()?;

        // A level that cannot be repeated stays in memory while they finish, and then continues.
        if self.can_pause() || !self.yield_memory() {
            return Err(StopReason::Memory);
        }
        if self.found_enough() { Err(StopReason::Stopped) } else { Ok(()) }
    }

    /// Ends the level if the turn is over, and has decided enough.
    pub(super) fn poll_turn(&mut self) -> Result<(), StopReason> {
        self.end_turn(|receiver| receiver.try_recv().ok())
    }

    /// Waits for the turn, and ends the level if it has decided enough. If it has panicked, its scope will too.
    pub(super) fn await_turn(&mut self) -> Result<(), StopReason> {
        self.end_turn(|receiver| receiver.recv().ok())
    }

    /// Takes the result of the running turn, if there is one and `receive` gets it.
    ///
    /// # Errors
    /// [`StopReason::Stopped`] if the check needs no further level with that result.
    fn end_turn(
        &mut self,
        receive: fn(&Receiver<DecidedByOthers>) -> Option<DecidedByOthers>,
    ) -> Result<(), StopReason> {
        let Some(receiver) = &mut self.turn else { return Ok(()) };
        let Some(elsewhere) = receive(receiver.get_mut()) else {
            return Ok(());
        };

        self.turn = None;
        self.elsewhere = elsewhere;
        if self.found_enough() { Err(StopReason::Stopped) } else { Ok(()) }
    }
}
