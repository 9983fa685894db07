//! When does a candidate get its instance?
//!
//! An instance with 10 parameters has 30 neighbours, and a model in a file needs a process to describe each. So a
//! candidate begins with only a request. Its probe asks the model, and the answer also serves all other candidates with the
//! same parameters. A few of those that are never searched are described at the end, so that a report can name them.

use quorate_core::model::{Budget, Environment, FAULTS, NetworkKind};

use super::{Growth, Kin};
use crate::run::growth::point::Point;
use crate::run::growth::probe::ask_model;
use crate::run::result::CheckConclusion;
use crate::run::trial::{RunLimits, WORK_UNIT, WorkPool, load_work};
use crate::spec::Resolved;

/// Describing the candidates that were not searched gets the work of the growth divided by this, and at least one unit.
const DESCRIBING_DIVISOR: u64 = 10;
/// A model stays loaded for so many settings.
const LOADED_MAX: usize = 3;

impl Growth<'_> {
    /// Gives a candidate its instance, if the model has described its parameters.
    pub(super) fn resolve(&mut self, ix: usize) {
        let candidate = &self.candidates[ix];
        if candidate.instance.is_some() {
            return;
        }
        let Some(described) = self.described.get(&self.kin(candidate)) else { return };

        let protocol = &self.origins[candidate.origin_ix].check.instance.protocol;
        let instance = Resolved::by_answer(protocol, candidate.request.clone(), described);
        self.set_instance(ix, instance);
    }

    pub(super) fn set_instance(&mut self, ix: usize, instance: Resolved) {
        if instance.refusal().is_none() {
            let rest = self.number_of_rest(without_point(&instance.environment));
            let candidate = &mut self.candidates[ix];
            candidate.point = Point::of(&instance, &self.frames[candidate.origin_ix].reference.parameters);
            candidate.rest = Some(rest);
        }
        self.candidates[ix].instance = Some(instance);
    }

    fn number_of_rest(&mut self, rest: Environment) -> usize {
        self.rests.iter().position(|known| *known == rest).unwrap_or_else(|| {
            self.rests.push(rest);
            self.rests.len() - 1
        })
    }

    /// The work of loading the model for a probe of this candidate, which is then taken to be loaded. Another network may
    /// need another process too.
    pub(super) fn load(&mut self, ix: usize) -> u64 {
        let candidate = &self.candidates[ix];
        let setting: (Kin, _) = (self.kin(candidate), candidate.request.network);
        let is_loaded = self.loaded.contains(&setting);

        self.loaded.retain(|other| *other != setting);
        self.loaded.push_front(setting);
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
            candidate.is_asked() && candidate.record.work == 0 && !candidate.open().is_empty()
        });
        unsearched.sort_by_key(|ix| self.candidates[*ix].changes.len());

        let pool = WorkPool::new(WORK_UNIT.max(work / DESCRIBING_DIVISOR));
        for ix in unsearched {
            let candidate = &self.candidates[ix];
            let origin = &self.origins[candidate.origin_ix];
            let kin = self.kin(candidate);

            if pool.left() > 0 && !self.described.contains_key(&kin) {
                pool.spend(load_work(origin.entry));
                self.described.extend(ask_model(origin, &candidate.request, run).ok().map(|answer| (kin, answer)));
            }

            self.resolve(ix);
            let candidate = &mut self.candidates[ix];
            let refusal = candidate.instance.as_ref().and_then(Resolved::refusal);
            candidate.record.obstacle = refusal.map(|reason| CheckConclusion::Rejected(reason.to_owned()));
        }
    }
}

/// An environment without all that steps can change in it.
pub(super) fn without_point(environment: &Environment) -> Environment {
    let mut rest = Environment { network: NetworkKind::default(), ..environment.clone() };
    rest.crashes.of_roles.clear();
    for fault in FAULTS {
        fault.set_total(&mut rest, Budget::NEVER);
    }
    rest
}
