//! The clusters of an `ActorModel`, in its [two forms](crate::behaviour::actors).

use std::sync::Arc;

use quorate_system::rng::WalkRng;
use quorate_system::running::quietly;
use quorate_system::store::Numbered;
use quorate_system::system::{PropertyKind, Successors, TransitionSystem, Word};

use super::any::AnyCluster;
use crate::behaviour::actors::{ActorBehaviour, BOUNDARY, ErasedModel, Trial};
use crate::error::BuildError;
use crate::model::{Environment, Reductions};

/// The size of the test before a proof: the first states in breadth, and then walks.
const TRIAL_STATES: usize = 2_000;
const TRIAL_WALKS: u64 = 100;
const WALK_STEPS: usize = 200;
/// How likely a fault is against another step. Unlimited faults would keep a walk near the start.
const FAULT_WEIGHT: f64 = 0.1;

/// The real form, with the named properties or with all.
pub fn real_form(
    model: &Arc<ErasedModel>,
    environment: &Environment,
    properties: Option<&[String]>,
    reductions: Reductions,
) -> Result<AnyCluster, BuildError> {
    let assumed = [environment.assume.clone(), vec![BOUNDARY.to_owned()]].concat();
    let behaviour = ActorBehaviour::erased(model, environment.network, None).select(&assumed, properties)?;
    let cluster = AnyCluster::new(behaviour, environment, reductions, None)?;
    let model = Arc::clone(model);
    let properties = properties.map(<[_]>::to_vec);
    let rebuild = move |other: &Environment| real_form(&model, other, properties.as_deref(), Reductions::NONE).ok();
    Ok(AnyCluster { rebuild: Some(Box::new(rebuild)), ..cluster })
}

/// What the reductions search in the place of `cluster`, if that is an `ActorModel` with a declaration.
pub(super) fn declared_form(cluster: &AnyCluster) -> Option<AnyCluster> {
    let model = cluster.actors()?.model();
    model.reads?;
    let environment = cluster.environment();
    let trial = model.trials.get_or_run(environment, |environment| quietly(|| run_trial(model, environment)));
    // Without the boundary there are only more runs, so a proof is valid, if it ends.
    let assumed = Vec::from_iter(trial.passed.contains(model.boundary_ix()).then(|| BOUNDARY.to_owned()));
    let names = Vec::from_iter(cluster.properties().iter().map(|card| card.name.clone()));
    let behaviour = ActorBehaviour::erased(model, environment.network, Some(trial)).select(&assumed, Some(&names));
    AnyCluster::new(behaviour.ok()?, environment, Reductions::NONE, None).ok()
}

/// Compares the real conditions with the declared ones.
fn run_trial(model: &Arc<ErasedModel>, environment: &Environment) -> Trial {
    let cluster = (ActorBehaviour::erased(model, environment.network, None).select(&[], Some(&[])))
        .and_then(|behaviour| AnyCluster::new(behaviour, environment, Reductions::NONE, None))
        .expect("the model was built in this environment before");
    let actors = cluster.actors().expect("it was built from actors");
    let mut passed = model.declared();
    let mut is_bounded = false;
    sample(&cluster, &mut |state| {
        let world = cluster.steps.words().world(state);
        passed = passed.without(actors.refuted_in(&world, passed));
        let is_outside = actors.is_outside(&world);
        is_bounded |= is_outside;
        !is_outside
    });
    // A boundary cuts runs, and only the full search notices whether they have reached their goal.
    let is_of_use = |ix: usize| match model.properties.get(ix) {
        Some(card) => !is_bounded || card.kind != PropertyKind::Eventually,
        None => is_bounded,
    };
    let passed = passed.filter(is_of_use);
    Trial { passed: passed.without(actors.refuted(passed)), needs_all_facts: actors.has_missed_facts() }
}

/// Visits some states. `visit` returns whether runs continue there.
fn sample(cluster: &AnyCluster, visit: &mut dyn FnMut(&[Word]) -> bool) {
    let mut successors = Successors::default();
    let mut states: Numbered<Box<[Word]>> = cluster.initial().into_iter().collect();
    for ix in 0..TRIAL_STATES {
        let Some(state) = states.get_index(ix).cloned() else { return };
        if visit(&state) {
            cluster.successors(&state, &mut successors);
            for successor in successors.iter() {
                let mut next = state.clone();
                successor.apply(&mut next);
                states.insert(next);
            }
        }
    }
    for walk in 0..TRIAL_WALKS {
        let mut rng = WalkRng::of(0, walk);
        let mut state = states[0].clone();
        for _ in 0..WALK_STEPS {
            cluster.successors(&state, &mut successors);
            let weights =
                Vec::from_iter(successors.iter().map(|it| if it.kind.is_fault() { FAULT_WEIGHT } else { 1.0 }));
            let Some(successor) = rng.weighted(&weights).and_then(|ix| successors.iter().nth(ix)) else { break };
            let mut next = state.clone();
            successor.apply(&mut next);
            if visit(&next) {
                state = next;
            }
        }
    }
}
