//! Which properties notice when one safeguard is removed from the source of a model? This is mutation testing.
//!
//! Say that a server ignores a write with `if token < self.token: return`, and that the spec has two checks: one with a
//! crash, and one with a loss. Those are the *settings*. The audit first searches the unchanged model in each, which
//! gives the *baselines*. Then it searches the *variant* without that `if`. `no-stale-write` holds in the baseline with
//! a crash, and is violated in the variant, so that property *catches* the removal. Each deviation of the model is a
//! variant too.
//!
//! | file | contains |
//! |---|---|
//! | `searches` | one search of one variant in one setting: an *attempt* |
//! | `rounds` | which searches get the work |
//! | `sharing` | what a share keeps for the merge |
//! | `result` | what the attempts add up to |

mod result;
mod rounds;
mod searches;
mod sharing;

use std::time::Duration;

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::engine::{Method, StopWhen, Verdict};
use quorate_core::memory::Ceiling;
use quorate_core::parallel;

use self::result::Setting;
pub(crate) use self::result::{Fallible, Mask, Safeguards, SettingRow, Tested, Variant};
use self::rounds::{Round, Rounds};
use self::searches::{Attempt, Searcher, is_caught};
pub(crate) use self::searches::{Catch, STATES_DEFAULT};
use self::sharing::{keep_code, keep_errors, keep_results, kept_setting, kept_variant};
use crate::project::{Error, ModelOptions, Workspace, find};
use crate::run::result::CheckConclusion;
use crate::run::runner::Runner;
use crate::run::tools::source::{ModelSource, Safeguard};
use crate::run::trial::{Purpose, RunLimits, WORK_UNIT, WorkPool, load_work};
use crate::spec::{CheckRequest, Size};
use crate::text::visible::visible;

/// So many variants are searched side by side before the audit looks at what is left. It must not depend on the machine.
const BATCH_SIZE: usize = 16;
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
    /// For all searches together. It takes the place of their work.
    pub(crate) time: Option<Duration>,
    pub(crate) memory_bytes: Option<u64>,
}

impl SafeguardAudit<'_> {
    /// `None` if the run is interrupted.
    ///
    /// # Errors
    /// If a spec or an option is invalid, or the model cannot be checked in any setting.
    pub(crate) fn run(&self, workspace: Workspace<'_>, runner: Runner<'_>) -> Result<Option<Safeguards>, Error> {
        let checks = self.checks(workspace)?;

        let _ceiling = Ceiling::new(self.memory_bytes);
        let runner = runner.memory(self.memory_bytes).total_time(self.time).divided(parallel::thread_count());
        let work = if self.time.is_some() { u64::MAX } else { Purpose::Safeguards.work(self.entry) };
        let searcher = Searcher { entry: self.entry, run: runner.for_trials(), pool: &WorkPool::new(work) };

        let division = runner.division();
        let is_merge = division.merged_count().is_some();
        let searched = if is_merge {
            checks.iter().enumerate().map(|(ix, check)| kept_setting(division, check, ix, self.entry)).collect()
        } else {
            let allowance = work_left(searcher) / 3 / checks.len() as u64;
            parallel::map(checks.iter().enumerate(), |(ix, check)| search_baseline(check, ix, allowance, searcher))
        };
        let (mut rows, mut settings) = rows_and_settings(&checks, searched);
        keep_errors(division, &checks, &rows);
        keep_code(division, self.entry, &checks, []);
        if runner.interrupt().is_set() {
            return Ok(None);
        }
        if settings.is_empty() {
            return match rows.iter().find_map(|row| row.error.as_deref()) {
                Some(reason) => Err(self.cannot_be_audited(reason)),
                None => Ok(Some(Safeguards::without_verdicts(rows, &self.entry.properties()))),
            };
        }

        let safeguards = self.safeguards(&settings).map_err(|reason| self.cannot_be_audited(&reason))?;
        let deviations = self.entry.deviations().iter().map(|card| Variant::Deviation(card.name));
        let pending: Vec<Attempt> = settings.iter().map(|setting| Attempt::pending(&setting.baseline)).collect();
        let variants = deviations.chain(safeguards.into_iter().map(Variant::Without));
        if is_merge {
            let variants = variants.map(|variant| kept_variant(division, variant, &checks, &settings));
            return Ok(Some(Safeguards::of(rows, &settings, &Vec::from_iter(variants))));
        }

        // Every share has searched the model itself. They divide the variants, and the work that is left.
        let own = variants.enumerate().filter(|(position, _)| division.owns(*position));
        let mut variants = Vec::from_iter(own.map(|(_, variant)| (variant, pending.clone())));
        keep_code(division, self.entry, &checks, variants.iter().map(|(variant, _)| variant));
        searcher.pool.spend(searcher.pool.left() - searcher.pool.left() / division.divisor());

        let mut rounds = Rounds::new(settings.len());
        while let left @ 1.. = work_left(searcher)
            && let Some(round) = rounds.next(&settings, &variants, left)
        {
            match round {
                Round::Baseline { setting_ix: ix, allowance } => {
                    let row_ix = settings[ix].row_ix;
                    if extend_baseline(&mut settings[ix], &checks[row_ix], allowance, searcher) {
                        rows[row_ix] = SettingRow::of(&settings[ix]);
                        // These were compared with the earlier result.
                        for (_, attempts) in variants.iter_mut().filter(|(_, attempts)| attempts[ix].catches.is_empty())
                        {
                            attempts[ix] = Attempt::pending(&settings[ix].baseline);
                        }
                        rounds.restart(ix);
                    }
                }
                Round::Variants { due, allowance } => {
                    self.try_variants(&mut variants, &due, &settings, allowance, searcher);
                }
            }
        }
        keep_results(division, &checks, &settings, &variants);
        Ok((!runner.interrupt().is_set()).then(|| Safeguards::of(rows, &settings, &variants)))
    }

    fn cannot_be_audited(&self, reason: &str) -> Error {
        Error::Usage(format!("{} cannot be audited: {}", self.entry.card().name, visible(reason)))
    }

    /// Searches each variant in the settings that are `due` for it, as long as work is left.
    fn try_variants(
        &self,
        variants: &mut [(Variant, Vec<Attempt>)],
        due: &[Vec<usize>],
        settings: &[Setting],
        allowance: u64,
        searcher: Searcher<'_>,
    ) {
        let mut waiting = Vec::from_iter(variants.iter_mut().zip(due).filter(|(_, due)| !due.is_empty()));
        // The work may end within the round, so what has a result already comes last.
        waiting.sort_by_key(|((_, attempts), _)| is_caught(attempts));

        while !waiting.is_empty() && work_left(searcher) > 0 {
            // A batch takes about what is left, even if each of its variants needs its whole allowance.
            let affordable = (work_left(searcher) / allowance).clamp(1, BATCH_SIZE as u64) as usize;
            let batch = Vec::from_iter(waiting.drain(..affordable.min(waiting.len())));

            parallel::map(batch.into_iter(), |((variant, attempts), due)| {
                if !searcher.run.is_cut() {
                    self.try_variant(variant, settings, (attempts, due), allowance, searcher);
                }
            });
        }
    }

    /// The given setting, or the instances in the project's specs without their deviations, or else the usual faults.
    fn checks(&self, workspace: Workspace<'_>) -> Result<Vec<CheckRequest>, Error> {
        let name = self.entry.card().name;
        if !self.model.deviations().is_empty() {
            return Err(Error::Usage("`audit` runs each deviation in turn; remove --deviation".to_owned()));
        }

        let mut checks = if self.model.is_any_given() { Vec::new() } else { find::checks_of(workspace, self.entry)? };
        if checks.is_empty() {
            checks = self.checks_without_spec(workspace)?;
        }
        checks.retain(|check| self.is_selected(check));

        // Of two checks that differ only in their deviations, the one without any gives the setting its name.
        checks.sort_by_key(|check| !check.instance.deviations.is_empty());
        let mut distinct: Vec<CheckRequest> = Vec::new();
        for mut check in checks {
            check.instance = check.instance.edit(self.entry, |request| request.deviations.clear());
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

    /// The given setting. If none is given: the model's defaults, and those with each of the usual faults.
    fn checks_without_spec(&self, workspace: Workspace<'_>) -> Result<Vec<CheckRequest>, Error> {
        let name = self.entry.card().name;
        let mut checks = vec![self.model.check(workspace, name)?];

        if !self.model.is_any_given() {
            for fault in FAULTS {
                checks.extend(self.model.clone().set(fault, Some("1".to_owned())).check(workspace, name).ok());
            }
        }
        Ok(checks)
    }

    /// Whether a check has one of the selected sizes and names.
    fn is_selected(&self, check: &CheckRequest) -> bool {
        let sizes = if self.sizes.is_empty() { &[Size::Small] } else { self.sizes };
        sizes.contains(&check.size) && (self.names.is_empty() || self.names.iter().any(|name| check.is_named(name)))
    }

    /// The safeguards of all settings. They can differ, because parameters may decide which roles a model has.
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

    /// Repeats the attempts with the indices in `due`.
    fn try_variant(
        &self,
        variant: &Variant,
        settings: &[Setting],
        (attempts, due): (&mut [Attempt], &[usize]),
        allowance: u64,
        searcher: Searcher<'_>,
    ) {
        searcher.pool.spend(load_work(self.entry));
        let edited = match variant {
            Variant::Deviation(_) => Ok(None),
            Variant::Without(safeguard) => safeguard
                .removed_from(&self.source.texts())
                .ok_or_else(|| "its file has changed".to_owned())
                .and_then(|texts| self.source.entry_with(&texts).map(Some)),
        };

        for &ix in due {
            let Setting { check, baseline, .. } = &settings[ix];
            // In a large setting, the first violation costs much less than the verdicts of all properties.
            let is_large = check.method != Some(Method::Full) || !baseline.is_decided();
            let is_clean = (0..baseline.properties.len()).all(|ix| baseline.verdict(ix) != Verdict::Violated);
            let is_first = attempts[ix].catches.is_empty() && attempts[ix].doubtful.is_empty();
            let stop_when = if is_large && is_clean && is_first { StopWhen::Violated } else { StopWhen::Never };

            let mut check = check.clone();
            if let Variant::Deviation(name) = variant {
                let deviations = vec![(*name).to_owned()];
                check.instance = check.instance.edit(self.entry, |request| request.deviations = deviations);
            }
            let attempt = match &edited {
                Ok(edited) => {
                    let entry = edited.as_deref().unwrap_or(self.entry);
                    Attempt::of(baseline, &Searcher { entry, ..searcher }.variant(&check, allowance, stop_when), entry)
                }
                Err(error) => Attempt::failed(baseline, error.clone()),
            };

            // The end of the time may cut a repetition shorter than the search before it.
            if attempt.covers(&attempts[ix]) {
                attempts[ix] = attempt;
            } else {
                attempts[ix].lacks_work = attempt.lacks_work;
            }
            attempts[ix].work = allowance;
        }
    }
}

/// A row for each check, and the settings in which the model as it is has verdicts.
fn rows_and_settings(
    checks: &[CheckRequest],
    searched: Vec<Result<Setting, Option<String>>>,
) -> (Vec<SettingRow>, Vec<Setting>) {
    let mut rows = Vec::new();
    let mut settings = Vec::new();
    for (check, setting) in checks.iter().zip(searched) {
        match setting {
            Ok(setting) => {
                rows.push(SettingRow::of(&setting));
                settings.push(setting);
            }
            Err(error) => {
                rows.push(SettingRow { name: check.name.clone(), violated: Vec::new(), undecided: Vec::new(), error });
            }
        }
    }
    (rows, settings)
}

/// The work that the audit can still do. If the user has set a time, that is what all threads would do in the rest of it.
fn work_left(searcher: Searcher<'_>) -> u64 {
    let run: RunLimits<'_> = searcher.run;
    match run.time_left() {
        _ if run.is_cut() => 0,
        Some(time) => (time.as_secs_f64() * (WORK_UNIT * parallel::thread_count() as u64) as f64) as u64,
        None => searcher.pool.left(),
    }
}

/// Searches the model as it is. The error says why it has no verdicts, unless the time has run out.
fn search_baseline(
    check: &CheckRequest,
    row_ix: usize,
    work: u64,
    searcher: Searcher<'_>,
) -> Result<Setting, Option<String>> {
    let tried = searcher.model(check, work);
    let CheckConclusion::Searched(baseline) = tried.checked.conclusion else {
        return Err(tried.checked.conclusion.error().map(|(_, sentence)| sentence));
    };

    let failure = baseline.violated().find(|ix| baseline.properties[*ix].name == HANDLERS_BEHAVE);
    let evidence = failure.and_then(|ix| baseline.traces[ix].as_ref()).map(|trace| trace.evidence.clone());
    if let Some(error) = evidence.or(baseline.decisions.first().unsound.clone()) {
        return Err(Some(error));
    }

    let check = CheckRequest { method: Some(baseline.decisions.first().method), ..check.clone() };
    Ok(Setting { check, baseline: *baseline, row_ix, work, spent: tried.work, lacks_work: tried.lacks_work })
}

/// Searches the model again with more work. Returns whether that has shown more.
fn extend_baseline(known: &mut Setting, given: &CheckRequest, work: u64, searcher: Searcher<'_>) -> bool {
    let Ok(mut again) = search_baseline(given, known.row_ix, work, searcher) else {
        known.lacks_work = false;
        return false;
    };
    again.spent += known.spent;

    let shows_more = again.progress() > known.progress();
    if shows_more {
        *known = again;
    } else {
        known.work = work;
        known.spent = again.spent;
        known.lacks_work = again.lacks_work;
    }
    shows_more
}
