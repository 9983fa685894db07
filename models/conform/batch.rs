//! Executes a batch of runs once, on new servers.

use std::io;
use std::panic::resume_unwind;
use std::sync::Mutex;

use super::clock::Clock;
use super::store::{Replies, Store};

/// The commands of a run, in rounds: those before the first event, and those after each event.
pub(super) type Rounds<S> = Vec<Vec<<S as Store>::Command>>;

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Verdict {
    /// All replies were equal.
    Agrees { replies: usize },
    /// The replies differed at this step. Steps are commands and events, numbered from 1.
    Differs { step: usize, replies: Replies },
    /// The machine was too slow, so the run proves nothing.
    Late,
}

/// Returns the version of the server, and a verdict for each run.
pub(super) fn execute<S: Store>(
    setup: S::Setup,
    events: &[S::Event],
    scripts: &[&Rounds<S>],
    clock: &mut Clock<'_>,
) -> io::Result<(String, Vec<Verdict>)> {
    let mut store = S::start(setup, clock)?;
    let version = store.version()?;
    let runs = (0..scripts.len()).map(|index| store.open(format!("/run{index}")));
    let mut runs = runs.collect::<io::Result<Vec<_>>>()?;
    let mut verdicts = vec![Verdict::Agrees { replies: 0 }; scripts.len()];
    clock.reset();
    for round in 0..=events.len() {
        let all = scripts.iter().zip(&mut runs).zip(&mut verdicts);
        in_parallel(all, S::THREADS, |((script, run), verdict)| {
            execute_round(&store, script, round, run, verdict, clock)
        })?;
        clock.checkpoint();
        if round == 0 && clock.busiest > clock.ttl / 2 {
            // Most runs would miss a deadline. Stopping now saves the time of all events.
            verdicts.fill(Verdict::Late);
            break;
        }
        if let Some(event) = events.get(round) {
            store.apply(*event, &mut runs, clock)?;
        }
    }
    Ok((version, verdicts))
}

/// Executes one round of one run, up to its first difference.
fn execute_round<S: Store>(
    store: &S,
    script: &Rounds<S>,
    round: usize,
    run: &mut S::Run,
    verdict: &mut Verdict,
    clock: &Clock<'_>,
) -> io::Result<()> {
    clock.check_interrupt()?;
    let steps_before: usize = script[..round].iter().map(|commands| commands.len() + 1).sum();
    for (command, step) in script[round].iter().zip(steps_before + 1..) {
        let Verdict::Agrees { replies: count } = verdict else { break };
        match store.execute(run, command)? {
            None => {}
            Some(replies) if replies.model == replies.server => *count += 1,
            Some(_) if clock.is_late() => *verdict = Verdict::Late,
            Some(replies) => *verdict = Verdict::Differs { step, replies },
        }
    }
    Ok(())
}

/// Calls `work` for each item. Items start in order, so that a run has about the same place in every round.
pub(super) fn in_parallel<T>(
    items: impl ExactSizeIterator<Item = T> + Send,
    threads: usize,
    work: impl Fn(T) -> io::Result<()> + Sync,
) -> io::Result<()> {
    let threads = threads.min(items.len());
    let queue = Mutex::new(items);
    let drain = || std::iter::from_fn(|| queue.lock().ok()?.next()).try_for_each(&work);
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..threads).map(|_| scope.spawn(drain)).collect();
        threads.into_iter().try_for_each(|thread| thread.join().unwrap_or_else(|panic| resume_unwind(panic)))
    })
}
