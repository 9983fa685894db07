//! Verifies that the reductions of a search were sound.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use quorate_system::memory::Meter;
use quorate_system::parallel;
use quorate_system::system::{PropertySet, ShowsIn, TransitionSystem};

use super::exploration::{Finding, Limits, StopReason};
use super::level::Level;
use super::progress::Progress;

/// Number of polls between measurements of the tables' size.
const SUMMED_IN: usize = 1 << 6;

/// A search whose reductions or observations are not confirmed. No property holds in it.
pub(super) struct Unconfirmed {
    pub(super) doubt: Doubt,
    /// Whether its paths can still be [confirmed one by one](keep_confirmed).
    pub(super) has_sound_paths: bool,
}

/// Why a search is not confirmed.
pub(super) enum Doubt {
    /// A reduction was unsound.
    Refused(String),
    /// The verification did not finish.
    Cut(StopReason),
}

/// Evaluates the liveness conditions in every state. A system with symmetry compares the results across images, and
/// must do so before it [confirms](Confirmation::confirm) the reduction.
pub(super) fn evaluate_everywhere(
    system: &(impl TransitionSystem + ?Sized),
    levels: &[Arc<Level>],
    open: PropertySet,
    has_time: &(dyn Fn() -> bool + Sync),
) {
    if open.is_empty() {
        return;
    }
    for level in levels {
        parallel::for_each(level.chunks(), |chunk| {
            if !has_time() {
                return;
            }
            chunk.for_each(false, &mut |words| {
                system.findings(words, open);
            });
        });
    }
}

/// Whether the test of a design's symmetry has exhausted the memory. It keeps states of the model, which no table counts.
pub(super) fn has_outgrown(system: &(impl TransitionSystem + ?Sized), memory: &Meter) -> bool {
    let internals = system.internals();
    internals.expansion.is_some() && internals.merging.is_quotient() && memory.is_exhausted()
}

/// Verifies the reductions. The limit on time counts from now, and only a new interruption ends it at once.
pub(super) fn confirm(
    system: &(impl TransitionSystem + ?Sized),
    limits: &Limits,
    memory: &Meter,
    progress: &dyn Progress,
) -> Result<(), Unconfirmed> {
    let began = Instant::now();
    let was_interrupted = progress.interrupted();
    let asked = AtomicUsize::new(0);
    let cut = |is_summed: bool| {
        if !was_interrupted && progress.interrupted() {
            Some(StopReason::Interrupted)
        } else if limits.time.is_some_and(|limit| began.elapsed() > limit) {
            Some(if was_interrupted { StopReason::Interrupted } else { StopReason::Time })
        } else {
            let exceeds = |limit: u64| system.internals().usage.table_bytes() as u64 > limit;
            let is_full = is_summed && limits.memory_bytes.is_some_and(exceeds) || has_outgrown(system, memory);
            is_full.then_some(StopReason::Memory)
        }
    };
    let ended = OnceLock::new();
    let should_continue = || {
        if let Some(cut) = cut(asked.fetch_add(1, Ordering::Relaxed).is_multiple_of(SUMMED_IN)) {
            ended.get_or_init(|| cut);
        }
        ended.get().is_none()
    };
    let doubt = match system.internals().confirmation.confirm(&should_continue) {
        Ok(true) => return Ok(()),
        Ok(false) => Doubt::Cut(*ended.get().expect("nothing else says no")),
        Err(unsound) => Doubt::Refused(unsound.to_string()),
    };
    Err(Unconfirmed { doubt, has_sound_paths: system.internals().confirmation.has_sound_paths(&should_continue) })
}

/// Keeps only the findings that their own path proves. A deadlock or a loop also depends on the steps that its path
/// does not take.
pub(super) fn keep_confirmed(system: &(impl TransitionSystem + ?Sized), findings: &mut [Option<Finding>]) {
    for (finding, card) in findings.iter_mut().zip(system.properties()) {
        let is_in_path = matches!(card.kind.shows_in(), ShowsIn::State | ShowsIn::Step);
        let path = finding.as_ref().and_then(|finding| finding.path.as_ref());
        if !(is_in_path
            && path.is_some_and(|path| system.internals().paths.confirm_path(&path.states, &path.steps).is_ok()))
        {
            *finding = None;
        }
    }
}
