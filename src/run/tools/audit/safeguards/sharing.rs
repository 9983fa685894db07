//! What does a share of an audit keep, and how does the merge read it?
//!
//! Say that a model has 2 settings and 40 variants, and that there are 4 shares. Each searches the model in both settings, and
//! then 10 of the variants. The merge takes the search of each setting that has come furthest. A variant was compared with that
//! of its own share, which can only leave it less decided.

use quorate_core::cluster::{Entry, Instance};

use super::result::{Setting, SettingRow, Variant};
use super::searches::Attempt;
use crate::run::result::record::Record;
use crate::run::result::{CheckConclusion, CheckResult};
use crate::run::trial::{CodeOf, Division, Key, digest_of};
use crate::spec::CheckRequest;

/// The search of the model in one setting, or why it has no verdicts.
type KeptSetting = Result<Record, String>;

/// Keeps why settings are left out. `rows` are those of `checks`.
pub(super) fn keep_errors(division: Division<'_>, checks: &[CheckRequest], rows: &[SettingRow]) {
    for (check, row) in checks.iter().zip(rows) {
        if let Some(error) = &row.error {
            division.keep(&Key::Setting(&digest_of(check)), || KeptSetting::Err(error.clone()));
        }
    }
}

/// Keeps the code of each setting, alone and with each deviation among the variants. The other variants are edits of that code.
pub(super) fn keep_code<'v>(
    division: Division<'_>,
    entry: &dyn Entry,
    checks: &[CheckRequest],
    variants: impl IntoIterator<Item = &'v Variant>,
) {
    for check in checks {
        division.keep_code(CodeOf::Checked, entry, &check.instance);
    }
    for variant in variants {
        let Variant::Deviation(name) = variant else { continue };
        for check in checks {
            let instance = Instance { deviations: vec![(*name).to_owned()], ..check.instance.to_instance() };
            division.keep_code(CodeOf::Checked, entry, &instance);
        }
    }
}

/// Keeps the baseline of each setting, and the attempts of the variants of this share.
pub(super) fn keep_results(
    division: Division<'_>,
    checks: &[CheckRequest],
    settings: &[Setting],
    variants: &[(Variant, Vec<Attempt>)],
) {
    for (ix, Setting { check, baseline, row_ix, .. }) in settings.iter().enumerate() {
        let digest = digest_of(&checks[*row_ix]);
        division.keep(&Key::Setting(&digest), || {
            KeptSetting::Ok(Record::of(&CheckResult::searched(check.clone(), baseline.clone())))
        });

        for (variant, attempts) in variants {
            division.keep(&Key::Variant(&digest, &format!("{variant:?}")), || &attempts[ix]);
        }
    }
}

/// The model as it is, in the check with the index `row_ix`. The error says why it has no verdicts, unless time has run out.
pub(super) fn kept_setting(
    division: Division<'_>,
    check: &CheckRequest,
    row_ix: usize,
    entry: &dyn Entry,
) -> Result<Setting, Option<String>> {
    let mut settings = Vec::new();
    for kept in division.kept::<KeptSetting>(&Key::Setting(&digest_of(check))) {
        let CheckResult { check, conclusion } =
            kept.and_then(|record| record.restore_as(check, entry)).map_err(Some)?;
        if let CheckConclusion::Searched(baseline) = conclusion {
            settings.push(Setting { check, baseline: *baseline, row_ix, work: 0, spent: 0, lacks_work: false });
        }
    }
    settings.into_iter().max_by_key(Setting::progress).ok_or(None)
}

/// A variant with its attempt in each setting. One that no share has searched is undecided.
pub(super) fn kept_variant(
    division: Division<'_>,
    variant: Variant,
    checks: &[CheckRequest],
    settings: &[Setting],
) -> (Variant, Vec<Attempt>) {
    let name = format!("{variant:?}");
    let mut attempts = Vec::new();
    for setting in settings {
        let kept = division.kept(&Key::Variant(&digest_of(&checks[setting.row_ix]), &name)).pop();
        attempts.push(kept.unwrap_or_else(|| Attempt::pending(&setting.baseline)));
    }
    (variant, attempts)
}
