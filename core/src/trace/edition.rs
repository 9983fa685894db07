//! Finds the [edition](Edition) in which a stored run was written. Its file does not say.

use super::{Code, Replay, Trace, retake};
use crate::cluster::{Entry, Instance};
use crate::model::Edition;
use crate::system::Explain;

/// The instance on which a stored trace replays furthest.
pub fn instance_of_trace(trace: &Trace, entry: &dyn Entry) -> Instance {
    furthest(&trace.instance, entry, &|system| {
        let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
        match retake(system, trace, property_ix).0 {
            Replay::StartDiffers { .. } => Some(0),
            Replay::Diverged { step, .. } => Some(step),
            Replay::Confirmed { .. } | Replay::NotFound { .. } | Replay::OtherEnding { .. } => None,
        }
    })
}

/// The instance on which the steps of a code can be followed furthest.
pub fn instance_of_code(code: &Code, entry: &dyn Entry) -> Instance {
    furthest(&code.instance, entry, &|system| code.follow(system).err().map(|astray| astray.step))
}

/// `impossible` returns the first step of the run that a system cannot take.
fn furthest(stored: &Instance, entry: &dyn Entry, impossible: &dyn Fn(&dyn Explain) -> Option<usize>) -> Instance {
    let progress = |instance: &Instance| Some(impossible(&*entry.build(instance).ok()?).unwrap_or(usize::MAX));
    let mut best = stored.clone();
    for former in
        Edition::OF_RELEASES.into_iter().filter_map(|edition| entry.internals().editions.in_edition(stored, edition))
    {
        match progress(&best) {
            None | Some(usize::MAX) => break,
            steps if progress(&former) > steps => best = former,
            Some(_) => {}
        }
    }
    best
}
