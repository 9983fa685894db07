//! How much a green spec proves.
//!
//! | file | question |
//! |---|---|
//! | `vacuity` | Could each property that holds have failed? |
//! | `beyond` | Does it still hold with larger bounds and other faults? |
//! | `documented` | Does a check of the spec expect what `beyond` has found? |
//! | `safeguards/` | Does a property notice if a line of a model is removed? |
//! | `probe` | (the bounded searches and walks that answer the first two) |

pub(crate) mod beyond;
mod documented;
mod probe;
pub(crate) mod safeguards;
pub(crate) mod vacuity;

use std::io;
use std::sync::OnceLock;
use std::time::Duration;

use quorate_core::exit::Exit;
use quorate_core::memory::Ceiling;
use quorate_core::parallel;

pub(crate) use self::beyond::Beyond;
use self::probe::Probe;
pub(crate) use self::vacuity::Vacuity;
use crate::project::{Error, ModelOptions, Workspace, find};
use crate::run::runner::Runner;
use crate::run::trial::Division;
use crate::spec::{CheckRequest, Size};
use crate::text::visible::visible;

/// Which checks to audit, and how.
#[derive(Clone, Debug)]
#[must_use]
pub(crate) struct Audit {
    targets: Vec<String>,
    sizes: Vec<Size>,
    names: Vec<String>,
    max_states: u64,
    time: Option<Duration>,
    memory_bytes: Option<u64>,
    walks_beyond: Option<u64>,
    /// The instance whose neighbours are tried, in the place of a spec's.
    origin: ModelOptions,
}

/// The audit of one protocol. [`report::audit`](crate::report::audit) formats it.
#[non_exhaustive]
pub(crate) enum AuditResult {
    /// What could have broken the properties that hold.
    Vacuity(Vacuity),
    /// What happens just beyond the bounds.
    Beyond(Beyond),
}

impl AuditResult {
    /// The exit code for this protocol.
    pub(crate) fn exit(&self) -> Exit {
        match self {
            Self::Vacuity(audit) => audit.rows().values().map(vacuity::Row::exit).fold(Exit::Expected, Exit::and),
            Self::Beyond(audit) => {
                let beyond = audit.neighbours.iter().filter(|neighbour| neighbour.beyond_bounds);
                let mut violations = beyond.flat_map(|neighbour| &neighbour.violations);
                if audit.violated.is_empty() && violations.all(|violation| violation.documented_by.is_some()) {
                    Exit::Expected
                } else {
                    Exit::Differs
                }
            }
        }
    }
}

impl Audit {
    /// Audits specs, folders and protocols, or the whole project, with limits for each search.
    pub(crate) fn new(targets: Vec<String>, max_states: u64, time: Option<Duration>) -> Self {
        Self {
            targets,
            sizes: Vec::new(),
            names: Vec::new(),
            max_states,
            time,
            memory_bytes: None,
            walks_beyond: None,
            origin: ModelOptions::default(),
        }
    }

    /// Only checks of these sizes (by default the small ones), and with names that match a pattern, if there is any.
    pub(crate) fn only(self, sizes: Vec<Size>, names: Vec<String>) -> Self {
        Self { sizes, names, ..self }
    }

    /// Limits the memory of all searches together, instead of the runner's default.
    pub(crate) fn memory(self, memory_bytes: Option<u64>) -> Self {
        Self { memory_bytes, ..self }
    }

    /// Looks beyond the bounds instead, with this many walks through each larger instance that the search cannot finish.
    pub(crate) fn beyond(self, walks: Option<u64>) -> Self {
        Self { walks_beyond: walks, ..self }
    }

    /// Looks beyond this instance of each protocol that is a target.
    #[cfg(feature = "commands")]
    pub(crate) fn starting_from(self, origin: ModelOptions) -> Self {
        Self { origin, ..self }
    }

    /// Audits protocol by protocol, and passes each name and result to `each`.
    ///
    /// # Errors
    /// If a spec is invalid, no check is selected, or `each` fails.
    pub(crate) fn run(
        &self,
        workspace: Workspace<'_>,
        runner: Runner<'_>,
        each: &mut dyn FnMut(&str, &AuditResult) -> io::Result<()>,
    ) -> Result<Exit, Error> {
        let checks = checks(workspace, &self.targets, self.walks_beyond.map(|_| &self.origin))?;
        if !checks.iter().any(|check| self.is_selected(check)) {
            return Err(Error::NothingSelected("no check of a protocol without deviations is selected\n  name a spec or a model in Python; with --beyond, any protocol will do".to_owned()));
        }
        let division = runner.division();
        let own = self.own_checks(checks.iter().filter(|check| self.is_selected(check)).collect(), division);

        let _ceiling = Ceiling::new(self.memory_bytes);
        // Each thread of the pool runs a search.
        let runner = runner.memory(self.memory_bytes).divided(parallel::thread_count());
        let mut exit = Exit::Expected;
        for &entry in workspace.catalogue {
            let name = entry.card().name;
            let spec: Vec<&CheckRequest> = checks.iter().filter(|check| check.instance.protocol == name).collect();
            let selected = Vec::from_iter(own.iter().copied().filter(|check| check.instance.protocol == name));
            let refusal = &OnceLock::new();
            let probe = Probe {
                run: runner.for_trials(),
                division,
                entry,
                max_states: self.max_states,
                time: self.time,
                refusal,
            };
            let result = match self.walks_beyond {
                _ if selected.is_empty() => continue,
                None => AuditResult::Vacuity(vacuity::audit(probe, &selected, &spec)),
                Some(walks) => {
                    let origins = if self.names.is_empty() { &selected[..1] } else { &selected };
                    AuditResult::Beyond(beyond::audit(probe, origins, &spec, walks))
                }
            };
            if runner.interrupt().is_set() {
                return Ok(Exit::Interrupted);
            }
            if let Some(refusal) = refusal.get() {
                let refusal = visible(&refusal.to_string()).into_owned();
                return Err(Error::Usage(format!("{name} cannot be checked: {refusal}")));
            }
            exit = exit.and(result.exit());
            each(name, &result)?;
        }
        Ok(exit)
    }

    /// Whether a check has a selected size and name, and searches all runs of a protocol without deviations.
    fn is_selected(&self, check: &CheckRequest) -> bool {
        let sizes = if self.sizes.is_empty() { &[Size::Small][..] } else { &self.sizes };
        let is_named = self.names.is_empty() || self.names.iter().any(|pattern| check.is_named(pattern));

        check.instance.deviations.is_empty()
            && check.programs.is_none()
            && check.scenario.is_none()
            && sizes.contains(&check.size)
            && is_named
    }

    /// The number of states that a search of a check probably visits.
    fn cost(&self, check: &CheckRequest) -> u64 {
        check.lock.map_or(self.max_states, |lock| lock.states.min(self.max_states))
    }

    /// The selected checks that this process audits. Beyond the bounds, shares have all checks and divide the neighbours.
    fn own_checks<'c>(&self, selected: Vec<&'c CheckRequest>, division: Division<'_>) -> Vec<&'c CheckRequest> {
        if self.walks_beyond.is_some() {
            return selected;
        }
        let costs = Vec::from_iter(selected.iter().map(|check| self.cost(check)));
        division.own_by_cost(&costs).into_iter().map(|position| selected[position]).collect()
    }
}

/// The checks of the targets: specs, folders and protocols; all of the project if none is named. A protocol gets the
/// check of `origin` if that has options, or if the protocol has no spec.
pub(crate) fn checks(
    workspace: Workspace<'_>,
    targets: &[String],
    origin: Option<&ModelOptions>,
) -> Result<Vec<CheckRequest>, Error> {
    if targets.is_empty() {
        return find::checks(workspace);
    }
    let mut checks = Vec::new();
    for target in targets {
        match workspace.entry(target) {
            Some(entry) => {
                let of_specs = find::checks_of(workspace, entry)?;
                if let Some(origin) = origin.filter(|origin| origin.is_any_given() || of_specs.is_empty()) {
                    checks.push(origin.check(workspace, entry.card().name)?);
                }
                checks.extend(of_specs);
            }
            None => checks.extend(find::read_all(workspace, &find::target(workspace, target)?)?),
        }
    }
    Ok(checks)
}
