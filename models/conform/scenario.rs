//! Generates a batch, and repeats its runs until each has a verdict that does not depend on the load of the machine.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use super::batch::{self, Rounds, Verdict};
use super::clock::Clock;
use super::random::Random;
use super::store::{Replies, Store};
use super::trace;

/// How often a run is executed at most. Later attempts allow more time for each command.
const ATTEMPTS: u32 = 6;

/// A configuration of a store, and the events that its runs go through.
pub(super) struct Plan<S: Store> {
    pub(super) name: &'static str,
    pub(super) setup: S::Setup,
    pub(super) events: fn(&mut Random) -> Vec<S::Event>,
}

/// A [`Plan`] of any store.
pub(super) trait Scenario: Sync {
    fn name(&self) -> &'static str;

    /// Compares a batch of random runs.
    fn sample(&self, runs: usize, random: Random, interrupted: &AtomicBool) -> io::Result<Outcome>;

    /// Compares the run of a trace. An error in the trace has the kind `InvalidInput`.
    fn replay(&self, text: &str, interrupted: &AtomicBool) -> io::Result<Outcome>;
}

/// The result of one or more batches.
#[derive(Default)]
pub(super) struct Outcome {
    pub(super) version: Option<String>,
    /// The number of runs in which all replies were equal.
    pub(super) agreed: usize,
    /// The number of replies in those runs.
    pub(super) replies: usize,
    /// How many of those runs needed more than one attempt.
    pub(super) repeated: usize,
    /// Why runs were repeated, for each attempt.
    pub(super) reasons: Vec<String>,
    pub(super) difference: Option<Difference>,
}

pub(super) struct Difference {
    /// The run, up to the command whose replies differ.
    pub(super) steps: Vec<String>,
    pub(super) replies: Replies,
}

impl Outcome {
    pub(super) fn merge(&mut self, other: Self) {
        self.version = self.version.take().or(other.version);
        self.agreed += other.agreed;
        self.replies += other.replies;
        self.repeated += other.repeated;
        self.reasons.extend(other.reasons);
        self.difference = self.difference.take().or(other.difference);
    }
}

impl<S: Store> Scenario for Plan<S> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn sample(&self, runs: usize, mut random: Random, interrupted: &AtomicBool) -> io::Result<Outcome> {
        let events = (self.events)(&mut random);
        let script = |_| (0..=events.len()).map(|_| S::commands(self.setup, &mut random)).collect();
        let scripts: Vec<Rounds<S>> = (0..runs).map(script).collect();
        self.compare(&events, &scripts, interrupted)
    }

    fn replay(&self, text: &str, interrupted: &AtomicBool) -> io::Result<Outcome> {
        let (events, script) =
            trace::read::<S>(text).map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
        self.compare(&events, &[script], interrupted)
    }
}

impl<S: Store> Plan<S> {
    /// A difference counts only if two attempts show it, because the clock cannot see a delay inside a server.
    fn compare(&self, events: &[S::Event], scripts: &[Rounds<S>], interrupted: &AtomicBool) -> io::Result<Outcome> {
        let mut outcome = Outcome::default();
        // The runs that have not agreed yet, each with its last verdict.
        let mut open: Vec<_> = scripts.iter().map(|script| (script, Verdict::Late)).collect();
        let mut busiest = Duration::ZERO;
        for attempt in 1..=ATTEMPTS {
            let scripts: Vec<_> = open.iter().map(|(script, _)| *script).collect();
            // A key must outlive two rounds and the sleep between them, which needs three times the length of a round.
            let needed = Duration::from_secs((busiest * 3).as_secs());
            let mut clock = Clock::new(needed.max(S::ttl(scripts.len() as u32) * attempt), interrupted);
            let (version, verdicts) = match batch::execute::<S>(self.setup, events, &scripts, &mut clock) {
                Ok(executed) => executed,
                Err(_) if interrupted.load(Ordering::Relaxed) => break,
                Err(error) if error.kind() == io::ErrorKind::Unsupported => return Err(error),
                Err(error) => {
                    outcome.reasons.push(error.to_string());
                    continue;
                }
            };
            outcome.version = Some(version);
            let mut confirmed = Vec::new();
            for ((script, before), verdict) in std::mem::take(&mut open).into_iter().zip(verdicts) {
                match verdict {
                    Verdict::Agrees { replies } => {
                        outcome.agreed += 1;
                        outcome.replies += replies;
                        outcome.repeated += usize::from(attempt > 1);
                    }
                    Verdict::Differs { step, replies } if verdict == before => confirmed.push((step, script, replies)),
                    Verdict::Differs { .. } | Verdict::Late => open.push((script, verdict)),
                }
            }
            if let Some((step, script, replies)) = confirmed.into_iter().min_by_key(|(step, ..)| *step) {
                let mut steps = trace::steps::<S>(events, script)?;
                steps.truncate(step);
                outcome.difference = Some(Difference { steps, replies });
                break;
            }
            if open.is_empty() {
                break;
            }
            busiest = clock.busiest * open.len() as u32 / scripts.len() as u32;
            let unconfirmed = open.iter().find_map(|(_, verdict)| match verdict {
                Verdict::Differs { replies: Replies { model, server }, .. } => {
                    Some(format!("a difference needs confirmation: model {model}, server {server}"))
                }
                Verdict::Agrees { .. } | Verdict::Late => None,
            });
            outcome.reasons.push(unconfirmed.unwrap_or_else(|| "the machine was too slow for a deadline".to_owned()));
        }
        Ok(outcome)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TTL: Duration = Duration::from_secs(1000);

    /// How the fake server treats the command 7. It echoes all others, as its model does.
    #[derive(Clone, Copy, PartialEq)]
    enum Fault {
        Wrong,
        WrongOnce,
        WrongAndLate,
        DisconnectsOnce,
    }

    struct Fake(Option<Fault>);

    impl Store for Fake {
        type Setup = Fault;
        type Event = ();
        type Command = u8;
        type Run = ();

        fn commands(_: Self::Setup, random: &mut Random) -> Vec<u8> {
            vec![random.below(30), random.below(30)]
        }

        fn ttl(_: u32) -> Duration {
            TTL
        }

        fn start(fault: Fault, clock: &Clock<'_>) -> io::Result<Self> {
            let is_over = clock.ttl > TTL && matches!(fault, Fault::WrongOnce | Fault::DisconnectsOnce);
            Ok(Self((!is_over).then_some(fault)))
        }

        fn version(&mut self) -> io::Result<String> {
            Ok(String::new())
        }

        fn open(&mut self, _: String) -> io::Result<()> {
            Ok(())
        }

        fn apply(&mut self, (): (), _: &mut [()], clock: &mut Clock<'_>) -> io::Result<()> {
            if self.0 == Some(Fault::WrongAndLate) {
                clock.ttl = Duration::ZERO;
                clock.tick(|| Ok(true))?;
                clock.ttl = TTL;
            }
            Ok(())
        }

        fn execute(&self, (): &mut (), command: &u8) -> io::Result<Option<Replies>> {
            match self.0.filter(|_| *command == 7) {
                None => Ok(Some(Replies::new(command, Ok(*command)))),
                Some(Fault::DisconnectsOnce) => Err(io::ErrorKind::ConnectionReset.into()),
                Some(_) => Ok(Some(Replies::new(command, Ok(0)))),
            }
        }
    }

    fn plan(setup: Fault) -> Plan<Fake> {
        Plan { name: "fake", setup, events: |_| vec![(); 20] }
    }

    fn compare(fault: Fault) -> Outcome {
        let scripts = [vec![vec![1], vec![2]], vec![vec![1], vec![7, 3]]];
        plan(fault).compare(&[()], &scripts, &AtomicBool::new(false)).unwrap()
    }

    #[test]
    fn trace_ends_at_the_difference() {
        let steps = compare(Fault::Wrong).difference.unwrap().steps;
        assert_eq!(steps, [r#"{"command":1}"#, r#"{"event":null}"#, r#"{"command":7}"#]);
    }

    #[test]
    fn difference_after_a_missed_deadline_is_inconclusive() {
        let outcome = compare(Fault::WrongAndLate);
        assert!(outcome.difference.is_none());
        assert_eq!((outcome.agreed, outcome.reasons.len()), (1, ATTEMPTS as usize));
    }

    #[test]
    fn transient_faults_are_repeated() {
        for (fault, repeated) in [(Fault::WrongOnce, 1), (Fault::DisconnectsOnce, 2)] {
            let outcome = compare(fault);
            assert!(outcome.difference.is_none());
            assert_eq!((outcome.agreed, outcome.replies, outcome.repeated), (2, 5, repeated));
        }
    }

    #[test]
    fn traces_replay_and_truncated_traces_are_rejected() {
        let plan = plan(Fault::Wrong);
        let interrupted = AtomicBool::new(false);
        for seed in 0..20 {
            let found = plan.sample(6, Random::new(seed, 0), &interrupted).unwrap().difference.unwrap();
            let text = trace::write("store", "fake", &found.steps);
            assert_eq!(trace::scenario(&text, "store").unwrap(), "fake");
            assert_eq!(plan.replay(&text, &interrupted).unwrap().difference.unwrap().steps, found.steps);
            assert!((0..text.trim_end().len()).all(|end| plan.replay(&text[..end], &interrupted).is_err()));
        }
    }
}
