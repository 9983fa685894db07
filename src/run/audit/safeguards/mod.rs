//! Which properties notice when one safeguard is removed from the source of a model.
//!
//! | file | contains |
//! |---|---|
//! | `trial` | one search of one variant in one setting |
//! | `rounds` | which searches get the time |
//! | `result` | what they add up to |

mod result;
mod rounds;
mod trial;

use std::time::{Duration, Instant};

use self::result::Setting;
pub(crate) use self::result::{Fallible, Mask, Safeguards, SettingRow, Tested, Variant};
use self::rounds::{Round, Rounds, share};
pub(crate) use self::trial::{Catch, STATES_DEFAULT};
use self::trial::{Trial, is_caught, search, search_model};
use crate::cluster::{Entry, HANDLERS_BEHAVE};
use crate::engine::{Method, StopWhen, Verdict};
use crate::memory::Ceiling;
use crate::parallel;
use crate::project::{Error, ModelOptions, Workspace, find};
use crate::run::checked::CheckConclusion;
use crate::run::runner::Runner;
use crate::run::source::{ModelSource, Safeguard};
use crate::spec::{CheckRequest, Size};
use crate::text::visible::visible;

/// The time for one model, unless it is given.
const TIME: Duration = Duration::from_secs(30);
/// The faults of a model without a spec, one in each setting.
const FAULTS: [&str; 3] = ["faults.crashes", "faults.loss", "faults.duplicates"];

/// The audit of a model in a file.
pub(crate) struct SafeguardAudit<'a> {
    pub(crate) entry: &'a dyn Entry,
    pub(crate) source: &'a dyn ModelSource,
    /// The setting, if one is given.
    pub(crate) model: &'a ModelOptions,
    /// These select among the checks of specs.
    pub(crate) sizes: &'a [Size],
    pub(crate) names: &'a [String],
    /// For each search. By default only `time` limits it, or [`STATES_DEFAULT`] if that is not given either.
    pub(crate) max_states: Option<u64>,
    /// For all searches together.
    pub(crate) time: Option<Duration>,
    pub(crate) memory_bytes: Option<u64>,
}

impl SafeguardAudit<'_> {
    /// `None` if the run is interrupted.
    ///
    /// # Errors
    /// If a spec or an option is invalid, or the model cannot be checked in any setting.
    pub(crate) fn run(&self, workspace: Workspace<'_>, runner: Runner<'_>) -> Result<Option<Safeguards>, Error> {
        let started = Instant::now();
        let time = self.time.unwrap_or(TIME);
        let name = self.entry.card().name;
        let invalid = |reason: &str| Error::Usage(format!("{name} cannot be audited: {}", visible(reason)));
        let checks = self.checks(workspace)?;
        let _ceiling = Ceiling::new(self.memory_bytes);
        let runner = runner.memory(self.memory_bytes).total_time(Some(time)).divided(parallel::thread_count());
        let (mut rows, mut settings) = self.settings(&checks, time / 3, runner);
        if runner.interrupt().is_set() {
            return Ok(None);
        }
        if settings.is_empty() {
            return match rows.iter().find_map(|row| row.error.as_deref()) {
                Some(reason) => Err(invalid(reason)),
                None => Ok(Some(Safeguards::without_verdicts(rows, &self.entry.properties()))),
            };
        }
        let safeguards = self.safeguards(&settings).map_err(|reason| invalid(&reason))?;
        let deviations = self.entry.deviations().iter().map(|card| Variant::Deviation(card.name));
        let pending: Vec<Trial> = settings.iter().map(|setting| Trial::pending(&setting.plain)).collect();
        let variants = deviations.chain(safeguards.into_iter().map(Variant::Without));
        let mut variants: Vec<(Variant, Vec<Trial>)> = variants.map(|variant| (variant, pending.clone())).collect();
        let left = || time.saturating_sub(started.elapsed());
        let has_time = || !left().is_zero() && !runner.interrupt().is_set();
        let mut rounds = Rounds::new(settings.len());
        while let Some(round) = has_time().then(|| rounds.next(&settings, &variants, left())).flatten() {
            match round {
                Round::Model(ix, slice) => {
                    let row_ix = settings[ix].row_ix;
                    if self.try_again(&mut settings[ix], &checks[row_ix], slice, runner) {
                        rows[row_ix] = SettingRow::of(&settings[ix]);
                        // These were compared with the earlier result.
                        for (_, trials) in variants.iter_mut().filter(|(_, trials)| trials[ix].catches.is_empty()) {
                            trials[ix] = Trial::pending(&settings[ix].plain);
                        }
                        rounds.restart(ix);
                    }
                }
                Round::Variants(due, slice) => {
                    let mut work: Vec<_> = variants.iter_mut().zip(due).filter(|(_, due)| !due.is_empty()).collect();
                    // The time may end within the round, so what has a result already comes last.
                    work.sort_by_key(|((_, trials), _)| is_caught(trials));
                    parallel::map(work.into_iter(), |((variant, trials), due)| {
                        if has_time() {
                            self.try_variant(variant, &settings, (trials, &due), slice, runner);
                        }
                    });
                }
            }
        }
        Ok((!runner.interrupt().is_set()).then(|| Safeguards::of(rows, &settings, &variants)))
    }

    /// The given setting, or the instances in the project's specs without their deviations, or else the usual faults.
    fn checks(&self, workspace: Workspace<'_>) -> Result<Vec<CheckRequest>, Error> {
        let name = self.entry.card().name;
        if !self.model.deviations().is_empty() {
            return Err(Error::Usage("`audit` runs each deviation in turn; remove --deviation".to_owned()));
        }
        let mut checks =
            if self.model.is_any_given() { Vec::new() } else { find::checks(workspace.around_model(self.entry))? };
        checks.retain(|check| check.instance.protocol == name);
        if checks.is_empty() {
            let with = |fault| self.model.clone().set(fault, Some("1".to_owned())).check(workspace, name).ok();
            checks.push(self.model.check(workspace, name)?);
            checks.extend(FAULTS.into_iter().filter(|_| !self.model.is_any_given()).filter_map(with));
        }
        let sizes = if self.sizes.is_empty() { &[Size::Small] } else { self.sizes };
        let is_named = |check: &CheckRequest| self.names.is_empty() || self.names.iter().any(|it| check.is_named(it));
        checks.retain(|check| sizes.contains(&check.size) && is_named(check));
        checks.sort_by_key(|check| !check.instance.deviations.is_empty());
        let mut distinct: Vec<CheckRequest> = Vec::new();
        for mut check in checks {
            check.instance.deviations.clear();
            check.limits.states = self.max_states.or(self.time.is_none().then_some(STATES_DEFAULT));
            if distinct.iter().all(|other| (&other.instance, other.fairness) != (&check.instance, check.fairness)) {
                distinct.push(check);
            }
        }
        if distinct.is_empty() {
            return Err(Error::NothingSelected(format!("no check of {name} is selected")));
        }
        Ok(distinct)
    }

    /// Searches the model as it is. Returns a row for each check, and those in which it has verdicts.
    fn settings(&self, checks: &[CheckRequest], time: Duration, runner: Runner<'_>) -> (Vec<SettingRow>, Vec<Setting>) {
        let slice = share(time, checks.len(), checks.len());
        let mut rows = Vec::new();
        let mut settings = Vec::new();
        let searched = parallel::map(checks.iter().enumerate(), |(ix, check)| self.setting(check, ix, slice, runner));
        for (check, setting) in checks.iter().zip(searched) {
            match setting {
                Ok(setting) => {
                    rows.push(SettingRow::of(&setting));
                    settings.push(setting);
                }
                Err(error) => {
                    rows.push(SettingRow {
                        name: check.name.clone(),
                        violated: Vec::new(),
                        undecided: Vec::new(),
                        error,
                    });
                }
            }
        }
        (rows, settings)
    }

    /// Searches the model as it is. The error says why it has no verdicts, unless the time has run out.
    fn setting(
        &self,
        check: &CheckRequest,
        row_ix: usize,
        time: Duration,
        runner: Runner<'_>,
    ) -> Result<Setting, Option<String>> {
        let started = Instant::now();
        let (checked, lacks_time) = search_model(check, self.entry, time, runner);
        let CheckConclusion::Searched(plain) = checked.conclusion else {
            return Err(checked.conclusion.error().map(|(_, sentence)| sentence));
        };
        let fails =
            |ix: &usize| plain.properties[*ix].name == HANDLERS_BEHAVE && plain.verdict(*ix) == Verdict::Violated;
        let failure = (0..plain.properties.len()).find(fails).and_then(|ix| plain.traces[ix].as_ref());
        if let Some(error) = failure.map(|trace| trace.evidence.clone()).or(plain.decisions.first().unsound.clone()) {
            return Err(Some(error));
        }
        let check = CheckRequest { method: Some(plain.decisions.first().method), ..check.clone() };
        Ok(Setting { check, plain: *plain, row_ix, time, spent: started.elapsed(), lacks_time })
    }

    /// Searches the model again with more time. Returns whether that has shown more.
    fn try_again(&self, setting: &mut Setting, given: &CheckRequest, time: Duration, runner: Runner<'_>) -> bool {
        let progress = |it: &Setting| (it.plain.is_decided(), it.plain.decisions.statistics().depth);
        let Ok(mut again) = self.setting(given, setting.row_ix, time, runner) else {
            setting.lacks_time = false;
            return false;
        };
        again.spent += setting.spent;
        let shows_more = progress(&again) > progress(setting);
        if shows_more {
            *setting = again;
        } else {
            (setting.time, setting.spent, setting.lacks_time) = (time, again.spent, again.lacks_time);
        }
        shows_more
    }

    /// Parameters may decide which roles a model has.
    fn safeguards(&self, settings: &[Setting]) -> Result<Vec<Safeguard>, String> {
        let mut all: Vec<Safeguard> = Vec::new();
        for (ix, Setting { check, .. }) in settings.iter().enumerate() {
            if settings[..ix].iter().all(|earlier| earlier.check.instance.params != check.instance.params) {
                let mut found = self.source.safeguards(&check.instance)?;
                found.retain(|safeguard| !all.contains(safeguard));
                all.extend(found);
            }
        }
        all.sort_by(|one, other| (&one.file, one.line).cmp(&(&other.file, other.line)));
        Ok(all)
    }

    /// Repeats the trials with the indices in `due`.
    fn try_variant(
        &self,
        variant: &Variant,
        settings: &[Setting],
        (trials, due): (&mut [Trial], &[usize]),
        slice: Duration,
        runner: Runner<'_>,
    ) {
        let edited = match variant {
            Variant::Deviation(_) => Ok(None),
            Variant::Without(safeguard) => safeguard
                .removed_from(&self.source.texts())
                .ok_or_else(|| "its file has changed".to_owned())
                .and_then(|texts| self.source.entry_with(&texts).map(Some)),
        };
        for &ix in due {
            let Setting { check, plain, .. } = &settings[ix];
            // In a large setting, the first violation costs much less than the verdicts of all properties.
            let is_large = check.method != Some(Method::Full) || !plain.is_decided();
            let is_clean = (0..plain.properties.len()).all(|ix| plain.verdict(ix) != Verdict::Violated);
            let is_first = trials[ix].catches.is_empty() && trials[ix].doubtful.is_empty();
            let stop_when = if is_large && is_clean && is_first { StopWhen::Violated } else { StopWhen::Never };
            let mut check = check.clone();
            if let Variant::Deviation(name) = variant {
                check.instance.deviations = vec![(*name).to_owned()];
            }
            let trial = match &edited {
                Ok(edited) => {
                    let entry = edited.as_deref().unwrap_or(self.entry);
                    Trial::of(plain, &search(&check, entry, slice, stop_when, runner), entry)
                }
                Err(error) => Trial::failed(plain, error.clone()),
            };
            // The end of all time may cut a repetition shorter than the search before it.
            if trial.covers(&trials[ix]) {
                trials[ix] = trial;
            } else {
                trials[ix].lacks_time = trial.lacks_time;
            }
            trials[ix].time = slice;
        }
    }
}
