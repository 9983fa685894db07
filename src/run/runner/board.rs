//! The progress of the checks that are running.

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use quorate_core::engine::{Activity, Frontier, Method, Phase, Progress, Stage, Statistics};
use quorate_core::running::{self, Call};
use quorate_core::sort::Arrange;

use super::claims::Claims;
use super::interrupt::Interrupt;
use super::job::Job;
use crate::run::result::CheckResult;
use crate::spec::Expected;
use crate::text::numbers::{counted, elapsed};
use crate::text::visible::visible;

/// Beyond this depth, a search updates the board only a few times a second.
const DEEP: u32 = 1_000;
const DEEP_EVERY: Duration = Duration::from_millis(300);

/// A search that has been silent for this long, while another one has reported, is waiting or has ended.
const ACTIVE_FOR: Duration = Duration::from_secs(2);

/// A handler takes microseconds. One that has not returned for this long may never do so.
const STUCK_AFTER: Duration = Duration::from_secs(4);
/// How long such a handler may delay the end of a search after its limit on time, or after a signal.
const OVERDUE_AFTER: Duration = Duration::from_millis(1_500);

/// A check that ends within this time leaves its violation to its report.
const ANNOUNCE_AFTER: Duration = Duration::from_secs(2);

/// A counterexample that has replayed waits this long for its explanation. Then it is shown without one.
const SHOW_AFTER: Duration = Duration::from_secs(1);

/// How often a paused search looks for a signal, whose handler cannot wake it.
const PAUSE_STEP: Duration = Duration::from_millis(20);

/// The status of the running searches.
pub(crate) struct Board<'s> {
    jobs: &'s [Job<'s>],
    interrupt: Interrupt<'s>,
    pub(super) ended: AtomicUsize,
    is_cancelled: AtomicBool,
    live: Mutex<Vec<Live>>,
    /// Wakes the paused searches when a pause ends.
    resumed: Condvar,
    /// Notes waiting to be printed.
    notes: Mutex<Vec<String>>,
    /// The running handlers, and when each was first seen.
    calls: Mutex<Vec<(Call, Instant)>>,
    /// Whether the note about waiting was printed.
    is_waiting: AtomicBool,
}

/// A search that runs.
pub(crate) struct Live {
    check_ix: usize,
    pub(crate) name: String,
    pub(crate) queued: u64,
    pub(crate) frontier: Frontier,
    pub(crate) phase: Phase,
    pub(crate) claims: Claims,
    /// What is known of a smaller instance.
    pub(crate) partial: Option<String>,
    /// Whether the copies of a message pile up in the full search.
    pub(crate) has_pile: bool,
    pub(crate) statistics: Statistics,
    /// The work that the reductions have spent on deadlocks and liveness, in steps of the full search.
    pub(crate) liveness_work: u64,
    /// Whether it waits for other checks.
    pub(crate) is_paused: bool,
    /// The last progress of each other search, and when it came.
    others: Vec<(Activity, Instant)>,
    /// When the full search last reported progress.
    ticked: Option<Instant>,
    /// When it last reported progress.
    heard: Instant,
    /// When its time limit expires, or when it was interrupted.
    deadline: Option<Instant>,
    is_noted: bool,
    /// The first property with an unexpected counterexample.
    violated: Option<String>,
    /// From when on that is announced. `None` once it has been.
    announce_from: Option<Instant>,
    /// Its result so far, once a violation has replayed.
    replayed: Option<CheckResult>,
    /// From when on that is shown. `None` once it has been.
    show_from: Option<Instant>,
}

impl Live {
    /// The note that a counterexample was found, if it is due. It comes once.
    fn take_announcement(&mut self, now: Instant) -> Option<String> {
        let property = self.violated.as_ref()?;
        self.announce_from.take_if(|from| *from <= now)?;
        Some(format!("{}: found a run against {}; examining it", self.name, visible(property)))
    }

    /// The result with a violation that is still being explained, if it is due. It comes once.
    fn take_violation(&mut self, now: Instant) -> Option<CheckResult> {
        self.show_from.take_if(|from| *from <= now)?;
        self.replayed.clone()
    }

    /// The search to show, unless that is the full one. Searches that run side by side take turns. Walks have no turn
    /// beside the full search, because their steps do not say how far a check is.
    pub(crate) fn activity(&self, turn: u64) -> Option<&Activity> {
        let others = self.others.iter().filter(|(other, _)| other.method != Method::Walks || self.ticked.is_none());
        let others = others.map(|(activity, heard)| (Some(activity), *heard));
        let all = self.ticked.map(|heard| (None, heard)).into_iter().chain(others);
        let active: Vec<_> = all.filter(|(_, heard)| self.heard - *heard < ACTIVE_FOR).collect();
        active[(turn as usize).checked_rem(active.len())?].0.filter(|_| self.phase != Phase::Explaining)
    }
}

/// A search that waits for a handler which does not return.
pub(super) struct Stuck {
    pub(super) check_ix: usize,
    /// Its statistics so far.
    pub(super) statistics: Statistics,
    /// A message that names the handler.
    pub(super) sentence: String,
    /// Whether it should have ended by now.
    pub(super) is_over: bool,
}

impl<'s> Board<'s> {
    pub(crate) fn new(jobs: &'s [Job<'s>], interrupt: Interrupt<'s>) -> Self {
        let (live, notes, calls, ended, is_cancelled, is_waiting) = Default::default();
        Self { jobs, interrupt, ended, is_cancelled, live, resumed: Condvar::new(), notes, calls, is_waiting }
    }

    /// How many checks have ended, and how many there are.
    pub(crate) fn counts(&self) -> (usize, usize) {
        (self.ended.load(Ordering::Relaxed), self.jobs.len())
    }

    /// Interrupts this run, for example because its output is closed.
    pub(crate) fn cancel(&self) {
        self.is_cancelled.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_interrupted(&self) -> bool {
        self.interrupt.is_set() || self.is_cancelled.load(Ordering::Relaxed)
    }

    /// The searches that wait for a handler that has not returned for long. Each is noted once.
    pub(super) fn stuck(&self) -> Vec<Stuck> {
        let now = Instant::now();
        let mut calls = self.calls.lock();
        let running = running::calls();
        calls.retain(|(call, _)| running.contains(call));
        for call in running {
            if !calls.iter().any(|(known, _)| *known == call) {
                calls.push((call, now));
            }
        }
        let is_interrupted = self.is_interrupted();
        self.with_live(|live| {
            let stuck = live.iter_mut().filter(|live| !live.is_paused || is_interrupted).filter_map(|live| {
                if is_interrupted {
                    live.deadline = Some(live.deadline.map_or(now, |deadline| deadline.min(now)));
                }
                let is_over = live.deadline.is_some_and(|deadline| now - deadline >= OVERDUE_AFTER);
                let patience = if is_over { OVERDUE_AFTER } else { STUCK_AFTER };
                let job = &self.jobs[live.check_ix];
                let key = running::key(&job.check.instance.protocol);
                let is_long = |since: Instant| now - since.max(live.heard) >= patience;
                let (call, _) = calls.iter().find(|(call, since)| call.protocol == key && is_long(*since))?;
                let waited = elapsed((now - live.heard).as_micros() as u64);
                // A step of programs is slow by nature, and has limits of its own.
                let runs_programs = job.check.programs.is_some();
                let sentence = if runs_programs {
                    format!("the set-up or a step of the programs has taken {waited} so far")
                } else if matches!(call.handler, running::Handler::Condition | running::Handler::Record) {
                    let code = call.handler.word();
                    format!(
                        "{code} has not returned for {waited}: if it ends in each reachable state, use `--search full`"
                    )
                } else if !job.check.instance.environment.has_nodes() {
                    format!("{} has not returned for {waited}: it may never end", call.handler.word())
                } else {
                    let handler = call.handler.word();
                    let node = job.node_name(call.node);
                    format!("`{handler}` of {node} has not returned for {waited}: it may never end")
                };
                if !std::mem::replace(&mut live.is_noted, true) && !runs_programs {
                    self.put_note(format!("{}: {sentence}", live.name));
                }
                Some(Stuck { check_ix: live.check_ix, statistics: live.statistics.clone(), sentence, is_over })
            });
            stuck.collect()
        })
    }

    /// Makes a search wait at its next report of progress, or lets it continue. The paused ones are the last on the board.
    pub(super) fn set_paused(&self, check_ix: usize, is_paused: bool) {
        self.with_live(|all| {
            for live in all.iter_mut().filter(|live| live.check_ix == check_ix) {
                live.is_paused = is_paused;
                live.heard = Instant::now();
            }
            all.arrange_by_key(|live| live.is_paused);
        });
        self.resumed.notify_all();
    }

    /// The last progress that the search of a check reported.
    pub(super) fn last(&self, check_ix: usize) -> Option<Statistics> {
        self.with_live(|live| live.iter().find(|live| live.check_ix == check_ix).map(|live| live.statistics.clone()))
    }

    /// Notes once that the run is waiting for its searches, and how to stop it.
    pub(super) fn note_waiting(&self) {
        if !self.is_waiting.swap(true, Ordering::Relaxed) {
            let checks = counted(self.with_live(|live| live.len()) as u64, "check");
            self.put_note(format!("interrupted; waiting for {checks} to end; press Ctrl-C again to stop waiting"));
        }
    }

    fn put_note(&self, note: String) {
        self.notes.lock().push(note);
    }

    /// Puts a search with a time limit on the board; it leaves when the watcher is dropped.
    pub(crate) fn watch(&self, check_ix: usize, time: Option<Duration>) -> Watcher<'_> {
        let heard = Instant::now();
        let check = &self.jobs[check_ix].check;
        let live = Live {
            check_ix,
            name: visible(&format!("{}: {}", check.instance.protocol, check.name)).into_owned(),
            queued: 0,
            frontier: Frontier::default(),
            phase: Phase::default(),
            claims: Claims::default(),
            partial: None,
            has_pile: false,
            statistics: Statistics::default(),
            liveness_work: 0,
            is_paused: false,
            others: Vec::new(),
            ticked: None,
            heard,
            deadline: time.and_then(|time| heard.checked_add(time)),
            is_noted: false,
            violated: None,
            announce_from: Some(heard + ANNOUNCE_AFTER),
            replayed: None,
            show_from: None,
        };
        self.with_live(|all| all.insert(all.partition_point(|other| !other.is_paused), live));
        Watcher {
            board: self,
            check_ix,
            alarms: Mutex::default(),
            last_work: AtomicU64::new(0),
            paused_time: Mutex::default(),
        }
    }

    /// The notes added since the last call.
    pub(super) fn take_notes(&self) -> Vec<String> {
        self.take_notes_at(Instant::now())
    }

    fn take_notes_at(&self, now: Instant) -> Vec<String> {
        let mut notes = std::mem::take(&mut *self.notes.lock());
        self.with_live(|all| notes.extend(all.iter_mut().filter_map(|live| live.take_announcement(now))));
        notes
    }

    /// The results whose violations have waited long enough for their explanations.
    pub(super) fn take_violations(&self, now: Instant) -> Vec<CheckResult> {
        self.with_live(|all| all.iter_mut().filter_map(|live| live.take_violation(now)).collect())
    }

    /// The result that a check had when its violation replayed.
    pub(super) fn replayed(&self, check_ix: usize) -> Option<CheckResult> {
        self.with_live(|all| all.iter().find(|live| live.check_ix == check_ix)?.replayed.clone())
    }

    pub(crate) fn with_live<T>(&self, look: impl FnOnce(&mut Vec<Live>) -> T) -> T {
        look(&mut self.live.lock())
    }
}

/// Receives the progress of one search.
pub(crate) struct Watcher<'b> {
    board: &'b Board<'b>,
    check_ix: usize,
    /// For each: the work that is left until a message is sent.
    alarms: Mutex<Vec<(u64, Sender<()>)>>,
    /// The work that was reported last. A reduction reports it just before its activity.
    last_work: AtomicU64,
    paused_time: Mutex<Duration>,
}

impl Watcher<'_> {
    /// How long the check has waited for others.
    pub(super) fn paused_time(&self) -> Duration {
        *self.paused_time.lock()
    }

    /// Returns once the check is not paused, or is interrupted.
    fn wait_out_pause(&self) {
        let is_paused = || self.with_live(|live| live.is_paused) == Some(true) && !self.board.is_interrupted();
        if !is_paused() {
            return;
        }

        // The other threads of the check wait for this lock, so the time counts once.
        let mut paused_time = self.paused_time.lock();
        let started = Instant::now();
        while is_paused() {
            self.board.resumed.wait_for(&mut self.board.live.lock(), PAUSE_STEP);
        }
        *paused_time += started.elapsed();
    }

    /// The result gets a message once the check has done this much work, unless the alarm is cancelled.
    pub(super) fn alarm_after(&self, work: u64) -> Receiver<()> {
        let (sender, receiver) = channel();
        self.alarms.lock().push((work, sender));
        receiver
    }

    pub(super) fn cancel_alarms(&self) {
        self.alarms.lock().clear();
    }

    /// Keeps the result so far of a check whose violation has replayed.
    pub(super) fn keep_violation(&self, checked: CheckResult) {
        self.with_live(|live| {
            live.replayed = Some(checked);
            live.show_from = Some(Instant::now() + SHOW_AFTER);
        });
    }

    /// The properties that the check has not proved so far.
    pub(super) fn open_claims(&self) -> Vec<String> {
        self.with_live(|live| live.claims.open().to_vec()).unwrap_or_default()
    }

    /// Puts the first partial result into the progress line.
    pub(super) fn show_partial(&self, sentence: Option<String>) {
        self.with_live(|live| live.partial = sentence);
    }

    fn with_live<T>(&self, change: impl FnOnce(&mut Live) -> T) -> Option<T> {
        self.board.with_live(|all| all.iter_mut().find(|live| live.check_ix == self.check_ix).map(change))
    }
}

impl Progress for Watcher<'_> {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        self.wait_out_pause();
        self.with_live(|live| {
            // Copying the widths at every level would be quadratic in the depth.
            if statistics.depth <= DEEP || live.heard.elapsed() >= DEEP_EVERY {
                (live.queued, live.heard) = (queued, Instant::now());
                live.ticked = Some(live.heard);
                live.statistics.clone_from(statistics);
            }
        });
    }

    fn activity(&self, activity: Activity) {
        self.wait_out_pause();
        self.with_live(|live| {
            if activity.stage == Stage::Liveness {
                live.liveness_work += self.last_work.swap(0, Ordering::Relaxed);
            }
            live.heard = Instant::now();
            if live.ticked.is_none() {
                live.statistics.clone_from(&activity.statistics);
            }
            match live.others.iter_mut().find(|(other, _)| other.method == activity.method) {
                Some(other) => *other = (activity, live.heard),
                None => live.others.push((activity, live.heard)),
            }
        });
    }

    fn worked(&self, work: u64) {
        self.last_work.store(work, Ordering::Relaxed);
        let mut alarms = self.alarms.lock();
        for (left, _) in alarms.iter_mut() {
            *left = left.saturating_sub(work);
        }
        for (_, sender) in alarms.extract_if(.., |(left, _)| *left == 0) {
            let _ = sender.send(());
        }
    }

    fn claims(&self, names: Vec<String>) {
        self.with_live(|live| live.claims = Claims::new(names));
    }

    fn proved(&self, names: &[String]) {
        self.with_live(|live| live.claims.prove(names));
    }

    fn found_pile(&self) {
        self.with_live(|live| live.has_pile = true);
    }

    fn frontier(&self, frontier: Frontier) {
        self.with_live(|live| live.frontier = frontier);
    }

    fn phase(&self, phase: Phase) {
        self.with_live(|live| {
            live.phase = phase;
            // From now on it counts the states of a pass over the graph.
            if phase == Phase::Liveness {
                live.frontier.expanded = 0;
            }
        });
    }

    fn note(&self, sentence: String) {
        self.board.put_note(self.with_live(|live| format!("{}: ", live.name)).unwrap_or_default() + &sentence);
    }

    fn found_violation(&self, name: &str) {
        let expected = self.board.jobs[self.check_ix].check.expect.get(name);
        if matches!(expected, None | Some(Expected::Holds | Expected::NotSeen)) {
            self.with_live(|live| _ = live.violated.get_or_insert_with(|| name.to_owned()));
        }
    }

    fn interrupted(&self) -> bool {
        self.board.is_interrupted()
    }
}

impl Drop for Watcher<'_> {
    fn drop(&mut self) {
        self.board.with_live(|all| all.retain(|live| live.check_ix != self.check_ix));
    }
}

#[cfg(test)]
#[cfg(feature = "commands")]
mod tests {
    use super::*;
    use crate::cli::CATALOGUE_OF_TESTS;
    use crate::spec::{Source, parse};

    #[test]
    fn a_long_check_announces_its_first_violation_once() {
        let spec = Source::file("a.toml", "protocol = 'counters'\n[[check]]\nname = 'a'\n");
        let jobs = [Job::of(parse(spec, CATALOGUE_OF_TESTS).unwrap().checks.remove(0), CATALOGUE_OF_TESTS[0])];
        let board = Board::new(&jobs, Interrupt::default());
        let early = Instant::now();
        let check = board.watch(0, None);
        let late = Instant::now() + ANNOUNCE_AFTER;

        assert!(board.take_notes_at(late).is_empty());
        check.found_violation("first");
        check.found_violation("second");

        assert!(board.take_notes_at(early).is_empty());
        assert_eq!(board.take_notes_at(late), ["counters: a: found a run against first; examining it"]);
        assert!(board.take_notes_at(late).is_empty());
    }

    #[test]
    fn a_violation_is_shown_once_if_its_explanation_takes_long() {
        let spec = Source::file("a.toml", "protocol = 'counters'\n[[check]]\nname = 'a'\n");
        let check = parse(spec, CATALOGUE_OF_TESTS).unwrap().checks.remove(0);
        let jobs = [Job::of(check.clone(), CATALOGUE_OF_TESTS[0])];
        let board = Board::new(&jobs, Interrupt::default());
        let watcher = board.watch(0, None);

        let early = Instant::now();
        watcher.keep_violation(CheckResult { check, conclusion: crate::run::CheckConclusion::Skipped });
        let late = Instant::now() + SHOW_AFTER;

        assert!(board.take_violations(early).is_empty());
        assert_eq!(board.take_violations(late).len(), 1);
        assert!(board.take_violations(late).is_empty());
        assert!(board.replayed(0).is_some(), "a check that is abandoned still reports it");
    }
}
