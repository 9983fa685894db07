//! How is one instance of a growth searched?
//!
//! Say that the scheduler chooses "3 clients" for the property `exclusion`, with 4 units of work. The *probe* asks the model
//! for its faults and roles with 3 clients, unless those are known. Then it searches until it has a verdict, or has used the
//! 4 units, which are its *allowance*.
//!
//! A probe is a [trial](crate::run::trial), and runs on a worker thread. So a model in a file is loaded on the thread that
//! searches it, and only if it is searched.

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::{Method, Paths, StopWhen};

use super::origin::{Origin, Track};
use crate::run::explain::apply_hints;
use crate::run::explain::shortening::simplify_findings;
use crate::run::result::CheckResult;
use crate::run::result::record::Record;
use crate::run::trial::{Purpose, RunLimits, Trial, Unknown, supervised};
use crate::spec::{CheckRequest, Described, InstanceRequest, Resolved, describe};

pub(super) struct Probe<'a> {
    pub(super) origin: Origin<'a>,
    pub(super) track: Track,
    pub(super) request: InstanceRequest,
    /// What the model has said about the parameters of the request, if it was asked.
    pub(super) described: Option<Described>,
    pub(super) properties: Vec<String>,
    pub(super) method: Method,
    pub(super) allowance: u64,
    /// The work of loading the model for it, or 0 if that is still loaded.
    pub(super) load_work: u64,
}

pub(super) struct ProbeResult {
    /// `None` if the probe has ended before the model has answered.
    pub(super) described: Option<Described>,
    pub(super) checked: CheckResult,
    pub(super) work: u64,
    /// Whether it has used up its allowance.
    pub(super) lacks_work: bool,
}

impl Probe<'_> {
    /// Searches until the first violation, or the end of the allowance.
    pub(super) fn run(self, run: RunLimits<'_>) -> ProbeResult {
        let entry = self.origin.entry;
        let described = match self.described.clone().map_or_else(|| ask_model(&self.origin, &self.request, run), Ok) {
            Ok(described) => described,
            Err(unknown) => {
                let check = CheckRequest { method: Some(self.method), ..self.origin.check.clone() };
                let checked = CheckResult { check, conclusion: unknown.into() };
                return ProbeResult { described: None, checked, work: self.load_work, lacks_work: false };
            }
        };

        let check = self.check(&described);
        let claims =
            check.properties(entry).into_iter().map(|card| card.name).filter(|name| self.properties.contains(name));
        let trial = Trial::new(Purpose::Growth, &check, entry, run).about(claims).by(self.method);
        let trial = trial.stopping(StopWhen::Violated).with_paths(Paths::Violations).with_work(self.allowance);

        let mut tried = trial.decide();
        simplify_findings(&mut tried, entry, run);
        apply_hints(&mut tried.checked, entry, &[]);

        let work = tried.work + self.load_work;
        ProbeResult { described: Some(described), checked: tried.checked, work, lacks_work: tried.lacks_work }
    }

    /// The result of a share that has searched the same request, with what the model says about that. `None` if the run has
    /// ended, or the model no longer builds the instance.
    pub(super) fn restore(mut self, record: Record, run: RunLimits<'_>) -> Option<(Described, CheckResult)> {
        let described = self.described.take().or_else(|| ask_model(&self.origin, &self.request, run).ok())?;
        self.properties.clone_from(&record.check.selected);

        let checked = record.restore_as(&self.check(&described), self.origin.entry).ok()?;
        Some((described, checked))
    }

    /// Its request as a check, which accepts any verdict.
    fn check(&self, described: &Described) -> CheckRequest {
        let instance = Resolved::by_answer(&self.origin.check.instance.protocol, self.request.clone(), described);
        let mut check = self.track.check_of(&self.origin, &instance);
        check.method = Some(self.method);
        check.selected.clone_from(&self.properties);

        let names = check.properties(self.origin.entry).into_iter().map(|card| card.name);
        check.expect_anything(names.chain([HANDLERS_BEHAVE.to_owned()]));
        check
    }
}

/// Asks the model of an origin about the parameters and deviations of a request.
pub(super) fn ask_model(
    origin: &Origin<'_>,
    request: &InstanceRequest,
    run: RunLimits<'_>,
) -> Result<Described, Unknown> {
    let entry = origin.entry;
    let described = supervised(Purpose::Growth, entry, run, |_| describe(entry, &request.params, &request.deviations))?;

    // A model that is interrupted while it loads has not refused anything.
    match run.cut() {
        Some(reason) if described.is_err() => Err(Unknown::Limit(reason)),
        _ => Ok(described),
    }
}
