//! Which check does the page mean by a number?
//!
//! Suppose that a check sets `network = "unordered"`, which is also the model's default. If the user then changes that default,
//! the search must still use the unordered network. The code of a run has only the resulting instance. The check also records
//! which settings it has set itself. So the page names the check in each search, also after an edit.

use parking_lot::Mutex;
use quorate_core::cluster::{Entry, Instance};
use quorate_core::model::Environment;
use serde::Serialize;

use super::contents::Offered;
use super::runs::Run;
use crate::spec::{CheckRequest, Resolved};

/// The name of a check that is in no spec, and is not about the defaults of its protocol.
pub(super) const OF_EXPLORER: &str = "as in the explorer";

/// The checks that an address can name by number: those of the home page, and then those that results have linked to.
pub(super) struct Checks<'c> {
    pub(super) offered: &'c Offered<'c>,
    linked: Mutex<Vec<CheckRequest>>,
}

/// What the page learns about a check, for one of its runs.
#[derive(Serialize)]
pub(super) struct Origin {
    /// The name by which the page finds it again after a save. Only the checks of the home page have one.
    name: Option<String>,
    /// Its environment with the parameters and deviations of the run.
    environment: Option<Environment>,
    /// The code of the run under the fairness of the check, if that is another one, as it may be after a save.
    code: Option<String>,
    has_this_instance: bool,
}

impl<'c> Checks<'c> {
    pub(super) fn new(offered: &'c Offered<'c>) -> Self {
        Self { offered, linked: Mutex::default() }
    }

    /// The check with a number, if it is about the protocol of `instance`.
    fn numbered(&self, number: usize, instance: &Instance) -> Option<CheckRequest> {
        let linked = self.linked.lock();
        let check = self.offered.checks.iter().chain(&*linked).nth(number);
        check.filter(|check| check.instance.protocol == instance.protocol).cloned()
    }

    /// The check with a number. A number from an old address is ignored if it now belongs to another instance.
    pub(super) fn get(&self, number: usize, instance: &Instance) -> Option<CheckRequest> {
        self.numbered(number, instance).filter(|check| *check.instance == *instance)
    }

    /// What the check with a number means with the parameters and deviations of `instance`, if the model allows that.
    fn declared(&self, number: usize, entry: &dyn Entry, instance: &Instance) -> Option<Resolved> {
        let declared = self.numbered(number, instance)?.instance.edit(entry, |request| {
            request.params.clone_from(&instance.params);
            request.deviations.clone_from(&instance.deviations);
        });
        declared.refusal().is_none().then_some(declared)
    }

    pub(super) fn origin(&self, number: usize, entry: &dyn Entry, run: &Run) -> Origin {
        let instance = &run.instance;
        let fairness = self.numbered(number, instance).map(|check| check.fairness);
        let offered = self.offered.checks.get(number).filter(|check| check.instance.protocol == instance.protocol);
        Origin {
            name: offered.map(|check| check.name.clone()),
            environment: self.declared(number, entry, instance).map(|declared| declared.environment.clone()),
            code: fairness.filter(|fairness| *fairness != run.fairness).map(|fairness| run.code_under(fairness)),
            has_this_instance: self.get(number, instance).is_some(),
        }
    }

    /// The check with a number, for an instance to which the user has come from it.
    ///
    /// Its expectations, limits and reductions are for its own instance, so another one does not get them.
    pub(super) fn adapted(&self, number: usize, entry: &dyn Entry, instance: &Instance) -> Option<CheckRequest> {
        let opened = self.numbered(number, instance)?;
        if *opened.instance == *instance {
            return Some(opened);
        }

        let with_edits =
            |declared: Resolved| declared.edit_environment(entry, |it| it.clone_from(&instance.environment));
        let meant = self.declared(number, entry, instance).map(with_edits).filter(|meant| **meant == *instance);
        #[expect(clippy::disallowed_methods, reason = "the code of a run has a whole instance")]
        let meant = meant.unwrap_or_else(|| Resolved::recorded(instance.clone()));

        let CheckRequest { fairness, programs, levels, .. } = opened;
        Some(CheckRequest { fairness, programs, levels, ..CheckRequest::of_instance(OF_EXPLORER.to_owned(), meant) })
    }

    /// The address that runs a check, for all properties or `about` one.
    pub(super) fn address(&self, check: &CheckRequest, about: Option<&String>) -> String {
        let mut linked = self.linked.lock();
        let known = self.offered.checks.iter().chain(&*linked).position(|other| other == check);
        let number = known.unwrap_or(self.offered.checks.len() + linked.len());
        if known.is_none() {
            linked.push(check.clone());
        }

        let about = about.map(|name| format!(":{name}")).unwrap_or_default();
        format!("#{}@check{number}{about}", check.start_code())
    }

    /// The address that runs the check of a command line. `None` if this program cannot run it.
    pub(super) fn address_of_command(&self, command: &str) -> Option<String> {
        let check = (self.offered.read_command)(self.offered.catalogue, command)?;
        Some(self.address(&check, check.selected.first().filter(|_| check.selected.len() == 1)))
    }
}
