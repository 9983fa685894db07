//! What is known while a long check is undecided?
//!
//! Say that three clients with a crash and a loss take very long. After some work, a growth beside that check finds that
//! `all-finish` holds with two clients and a crash. Small instances can mislead, so it then switches on each deviation that
//! should break the property. The progress line and the report say:
//!
//! ```text
//! partial result: all-finish holds with clients = 2 and no lost message; the deviation new-node is not caught there
//! ```
//!
//! The verdicts stay those of the check.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;

use super::candidate::{Candidate, Origin, Start};
use super::chart::{Growth, Guide, Step};
use super::extent::is_tested;
use super::lanes::grow;
use super::outward::grow_up_to;
use super::point::Point;
use super::probe::{Means, WORK_UNIT};
use crate::cluster::{Entry, HANDLERS_BEHAVE};
use crate::engine::{Progress, Statistics, StopReason, Verdict};
use crate::program;
use crate::project::ModelOptions;
use crate::run::board::{Job, Watcher};
use crate::run::checked::{CheckConclusion, CheckOutcome, CheckResult};
use crate::spec::{CheckRequest, Size};
use crate::system::caveats::{Caveat, Kind};
use crate::text::numbers::listed;

/// After this much work a check is long.
const LONG_WORK: u64 = 16 * WORK_UNIT;
/// So is one with slow handlers, after this time. It decides only when the partial results come.
const LONG_TIME: Duration = Duration::from_secs(20);
/// The work for smaller instances. Their deviations get a third as much again.
const SMALLER_WORK: u64 = 5 * WORK_UNIT / 2;
/// With less memory, the smaller instances could cost a check its verdict.
const MEMORY_BYTES_MIN: u64 = 256 << 20;
/// More properties than this are only counted.
const NAMES_MAX: usize = 3;

/// Runs `check`, which reports to `watcher`. If it grows long and ends at a limit, it gets the partial results as notes.
pub(in crate::run) fn with_partial_results(
    job: &Job<'_>,
    watcher: &Watcher<'_>,
    check: impl FnOnce() -> CheckResult,
) -> CheckResult {
    if !may_be_too_large(&job.check) {
        return check();
    }
    let alarm = watcher.alarm_after(LONG_WORK);
    let ended = &Ended::default();

    std::thread::scope(|scope| {
        // It has a thread of its own, so that it takes no time from the limit of the check.
        let beside = scope.spawn(move || {
            if alarm.recv_timeout(LONG_TIME) == Err(RecvTimeoutError::Disconnected) {
                return None;
            }
            let means = Means { work: SMALLER_WORK, threads: 1, memory_bytes: None, deadline: None, interrupt: ended };
            let sentences = partial_results(&job.check, job.entry, &means);
            watcher.show_partial(&sentences);
            Some(sentences)
        });

        let mut checked = check();
        ended.0.store(true, Ordering::Relaxed);
        watcher.cancel_alarm();

        if let Ok(Some(sentences)) = beside.join()
            && let CheckConclusion::Searched(outcome) = &mut checked.conclusion
            && has_ended_at_limit(outcome)
        {
            outcome.caveats.extend(sentences.into_iter().map(|sentence| Caveat::new(Kind::Partial, sentence)));
        }
        checked
    })
}

/// A check with a lock has ended before, and one of a larger size is meant to be long. Programs and scenarios have no
/// smaller instances.
fn may_be_too_large(check: &CheckRequest) -> bool {
    let has_room = check.limits.memory_bytes.is_none_or(|bytes| bytes >= MEMORY_BYTES_MIN);
    has_room
        && check.lock.is_none()
        && check.size == Size::Small
        && check.programs.is_none()
        && check.scenario.is_none()
}

fn has_ended_at_limit(outcome: &CheckOutcome) -> bool {
    (0..outcome.properties.len())
        .any(|ix| matches!(outcome.verdict(ix), Verdict::Undecided(why) if why != StopReason::Stopped))
}

/// A sentence for each smaller instance that is the first to violate some properties, or the largest in which they hold.
fn partial_results(check: &CheckRequest, entry: &dyn Entry, means: &Means<'_>) -> Vec<String> {
    let mut target = Origin::of(check, entry);
    target.check.method = None;
    target.check.limits.states = None;
    let mut growth = Growth::default();
    grow_up_to(&mut growth, &target, means, &mut |_, _| {});

    let mut sentences = Vec::new();
    let mut left = target.properties.clone();
    while let Some(first) =
        growth.candidates.iter().find(|it| it.is_asked() && left.iter().any(|name| it.violates(name)))
    {
        let names = Vec::from_iter(left.extract_if(.., |name| first.violates(name)));
        let command =
            ModelOptions::of(&target.check_of(&first.instance), entry).command(program::target(entry), &names);
        sentences.push(format!(
            "{} violated with {}: `{command}`",
            subject(&names, ["is", "are"]),
            difference(first, &target)
        ));
    }

    left.retain(|name| name != HANDLERS_BEHAVE);
    let mut work = means.work / 3;
    while let Some(largest) = left.iter().find_map(|name| largest_holding(&growth, name)) {
        let names = Vec::from_iter(left.extract_if(.., |name| is_tested(&growth, largest, name)));
        let is_bounded = largest.record.caveats.iter().any(|caveat| caveat.kind == Kind::BoundReached);
        let scope = if is_bounded { " up to a bound" } else { "" };
        let deviants = with_deviations(&target, largest, &names, &Means { work, ..*means });
        work = work.saturating_sub(deviants.work);

        let subject = subject(&names, ["holds", "hold"]);
        sentences.push(format!("{subject}{scope} with {}{}", difference(largest, &target), doubts(&deviants)));
    }
    sentences
}

/// The instance with the most steps in which a property holds. Of several, it is the one that has taken the most work.
fn largest_holding<'g>(growth: &'g Growth<'_>, property: &str) -> Option<&'g Candidate> {
    let holding = growth.candidates.iter().filter(|it| it.is_asked() && is_tested(growth, it, property));
    let all = Vec::from_iter(holding);
    let largest =
        all.iter().filter(|it| all.iter().all(|other| other.point == it.point || !other.point.is_at_least(&it.point)));
    largest.max_by_key(|it| (it.changes.len(), it.record.work)).copied()
}

fn difference(candidate: &Candidate, target: &Origin<'_>) -> String {
    let parameters = target.entry.parameters();
    listed(&candidate.point.differences(&Point::of(&target.check.instance, &parameters), &parameters))
}

/// Some properties with their verb.
fn subject(names: &[String], [singular, plural]: [&str; 2]) -> String {
    match names.len() {
        1 => format!("{} {singular}", names[0]),
        ..=NAMES_MAX => format!("{} {plural}", listed(names)),
        count => format!("{} and {} more {plural}", names[0], count - 1),
    }
}

/// Searches a candidate with each deviation that should break one of these properties. Each is an origin with its name.
fn with_deviations<'a>(
    target: &Origin<'a>,
    candidate: &Candidate,
    properties: &[String],
    means: &Means<'_>,
) -> Growth<'a> {
    let mut growth = Growth::default();
    for card in target.entry.deviations() {
        let Some(property) = properties.iter().find(|name| Some(name.as_str()) == card.breaks) else { continue };
        let mut check = CheckRequest { name: card.name.to_owned(), ..target.check_of(&candidate.instance) };
        if !check.instance.deviations.contains(&check.name) {
            check.instance.deviations.push(check.name.clone());
        }
        growth.add(
            Origin { check, entry: target.entry, properties: vec![property.clone()], start: Start::Search },
            &Stay,
        );
    }
    grow(&mut growth, means, &mut Stay);
    growth
}

/// The clauses about the deviations that were not caught. Empty if all were.
fn doubts(deviants: &Growth<'_>) -> String {
    let mut missed = Vec::new();
    let mut open = Vec::new();
    for candidate in deviants.candidates.iter().filter(|candidate| candidate.is_asked()) {
        let Origin { check, properties, .. } = &deviants.origins[candidate.origin_ix];
        if candidate.holds(&properties[0]) {
            missed.push(check.name.clone());
        } else if !candidate.violates(&properties[0]) {
            open.push(check.name.clone());
        }
    }

    let mut clauses = String::new();
    for (names, state) in [(missed, "not caught"), (open, "undecided")] {
        if !names.is_empty() {
            let noun = if names.len() == 1 { "deviation" } else { "deviations" };
            clauses += &format!("; the {noun} {} {state} there", subject(&names, ["is", "are"]));
        }
    }
    clauses
}

/// Takes no step.
struct Stay;

impl Guide for Stay {
    fn distance(&self, _: &Step<'_>) -> Option<i32> {
        None
    }
}

/// Interrupts the growth when its check has ended.
#[derive(Default)]
struct Ended(AtomicBool);

impl Progress for Ended {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn interrupted(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
