//! Finds the [edition](Edition) in which a stored run was written. Its file does not say.

use quorate_cluster::cluster::{Entry, Instance};
use quorate_cluster::model::Edition;
use quorate_system::system::Explain;

use super::{Code, Replay, Trace, retake, settled_under};

/// The instance on which a stored trace replays furthest.
pub fn instance_of_trace(trace: &Trace, entry: &dyn Entry) -> Instance {
    let replay = |system: &dyn Explain| {
        let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
        Some(retake(system, trace, property_ix).0)
    };

    let instance = furthest(&trace.instance, entry, &|system| match replay(system)? {
        Replay::StartDiffers { .. } => Some(0),
        Replay::Diverged { step, .. } => Some(step),
        Replay::Confirmed { .. } | Replay::NotFound { .. } | Replay::OtherEnding { .. } => None,
    });
    with_result(instance, entry, &|system| matches!(replay(system), Some(Replay::Confirmed { .. })))
}

/// The instance on which the steps of a code can be followed furthest.
pub fn instance_of_code(code: &Code, entry: &dyn Entry) -> Instance {
    furthest(&code.instance, entry, &|system| code.follow(system).err().map(|astray| astray.step))
}

/// The same for the code of a whole counterexample or witness, which should also have its result.
pub fn instance_of_finding(code: &Code, entry: &dyn Entry) -> Instance {
    with_result(instance_of_code(code, entry), entry, &|system| {
        let property_ix = system.properties().iter().position(|card| card.name == code.property);
        let found = code.follow(system).ok().zip(property_ix);
        found.is_some_and(|(path, property_ix)| settled_under(system, &path, property_ix, code.fairness).is_some())
    })
}

/// A run of version 0.9 may have all its steps and lack its result. For example, its last step has read the answers of a
/// quorum, whose order is now chosen in a further step.
fn with_result(instance: Instance, entry: &dyn Entry, has_result: &dyn Fn(&dyn Explain) -> bool) -> Instance {
    let is_current = instance.environment.interpretation.edition == Edition::Current;
    let confirms = |instance: &Instance| entry.build(instance).is_ok_and(|system| has_result(&*system));

    let editions = [Edition::FormerStores, Edition::FormerOrders].into_iter().filter(|_| is_current);
    let formers = Vec::from_iter(editions.filter_map(|it| entry.internals().editions.in_edition(&instance, it)));
    if formers.is_empty() || confirms(&instance) {
        return instance;
    }
    formers.into_iter().find(confirms).unwrap_or(instance)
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
