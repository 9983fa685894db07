//! When does a candidate get its instance?
//!
//! Say that a model allows `clients - 1` lost messages. The faults of the candidate "3 clients" are then unknown until the
//! model has described itself with 3 clients. The first probe of that candidate asks the model, and the answer is cached. So
//! "3 clients and a crash" gets its instance without another question.
//!
//! The scheduler asks so late because it is expensive: an instance with 10 parameters has 30 neighbours, and a model in a
//! file needs a process to describe each. A few candidates that were never searched are described at the end, so that a
//! report can name them.

use quorate_core::model::{Budget, Environment, FAULTS, NetworkKind};

use super::Growth;
use crate::run::growth::configuration::Configuration;
use crate::run::growth::probe::ask_model;
use crate::run::result::CheckConclusion;
use crate::run::trial::{RunLimits, WORK_UNIT, WorkPool, load_work};
use crate::spec::Resolved;

/// Describing the candidates that were not searched gets the work of the growth divided by this, and at least one unit.
const DESCRIBING_DIVISOR: u64 = 10;
/// So many combinations of parameters and network stay loaded.
const LOADED_MAX: usize = 3;

impl Growth<'_> {
    /// Gives a candidate its instance, if the model has described its parameters.
    pub(super) fn resolve(&mut self, ix: usize) {
        let candidate = &self.candidates[ix];
        if candidate.instance.is_some() {
            return;
        }
        let Some(described) = self.described.get(&self.model_key(candidate)) else { return };

        let protocol = &self.origins[candidate.origin_ix].check.instance.protocol;
        let instance = Resolved::by_answer(protocol, candidate.request.clone(), described);
        self.set_instance(ix, instance);
    }

    /// Replaces the guessed configuration of a candidate by that of its instance, unless the protocol refuses the instance.
    fn set_instance(&mut self, ix: usize, instance: Resolved) {
        if instance.refusal().is_none() {
            let fixed_part_ix = self.intern_fixed_part(fixed_part(&instance.environment));
            let candidate = &mut self.candidates[ix];
            candidate.config =
                Configuration::of(&instance, &self.origin_states[candidate.origin_ix].reference.parameters);
            candidate.fixed_part_ix = Some(fixed_part_ix);
        }
        self.candidates[ix].instance = Some(instance);
    }

    /// The index of a fixed part in `fixed_parts`, to which it is added if it is new.
    fn intern_fixed_part(&mut self, part: Environment) -> usize {
        if let Some(ix) = self.fixed_parts.iter().position(|known| *known == part) {
            return ix;
        }
        self.fixed_parts.push(part);
        self.fixed_parts.len() - 1
    }

    /// Marks the model of a candidate as loaded, and returns the work of loading it, or 0 if it was still loaded. The
    /// network is part of the key, because another network may need another process.
    pub(super) fn load(&mut self, ix: usize) -> u64 {
        let candidate = &self.candidates[ix];
        let key = (self.model_key(candidate), candidate.request.network);
        let is_loaded = self.loaded.contains(&key);

        self.loaded.retain(|other| *other != key);
        self.loaded.push_front(key);
        self.loaded.truncate(LOADED_MAX);
        if is_loaded { 0 } else { load_work(self.origins[candidate.origin_ix].entry) }
    }

    /// Describes the nearest undecided candidates that were never searched, after a growth with this much work. It marks
    /// those that the protocol refuses, so that no report counts them. A share leaves that to the merge.
    pub(crate) fn describe_unsearched(&mut self, work: u64, run: RunLimits<'_>) {
        if self.division.is_share() {
            return;
        }

        let mut unsearched = Vec::from_iter(0..self.candidates.len());
        unsearched.retain(|ix| {
            let candidate = &self.candidates[*ix];
            candidate.is_requested() && candidate.record.work == 0 && !candidate.open().is_empty()
        });
        unsearched.sort_by_key(|ix| self.candidates[*ix].changes.len());

        let pool = WorkPool::new(WORK_UNIT.max(work / DESCRIBING_DIVISOR));
        for ix in unsearched {
            let candidate = &self.candidates[ix];
            let origin = &self.origins[candidate.origin_ix];
            let model_key = self.model_key(candidate);

            if pool.left() > 0 && !self.described.contains_key(&model_key) {
                pool.spend(load_work(origin.entry));
                if let Ok(answer) = ask_model(origin, &candidate.request, run) {
                    self.described.insert(model_key, answer);
                }
            }

            self.resolve(ix);
            let candidate = &mut self.candidates[ix];
            let refusal = candidate.instance.as_ref().and_then(Resolved::refusal);
            candidate.record.obstacle = refusal.map(|reason| CheckConclusion::Rejected(reason.to_owned()));
        }
    }
}

/// The part of an environment that no step changes: everything but the network, the fault budgets and the crashing roles.
pub(super) fn fixed_part(environment: &Environment) -> Environment {
    let mut part = Environment { network: NetworkKind::default(), ..environment.clone() };
    part.crashes.of_roles.clear();
    for fault in FAULTS {
        fault.set_total(&mut part, Budget::NEVER);
    }
    part
}
