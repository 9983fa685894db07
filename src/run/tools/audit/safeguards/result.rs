//! What the attempts of all variants add up to.
//!
//! Say that `exclusion` catches the removal of line 12, and that no verdict changes without line 30. Line 12 is then
//! [`Tested::Caught`], and line 30 is [`Tested::Untested`]. `exclusion` is [`Fallible::Broken`], so it is not vacuous.
//! A property that no variant violates is [`Fallible::Unbroken`], and fails the audit.

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::Verdict;
use quorate_core::exit::Exit;
use quorate_core::system::PropertyCard;
use serde::Serialize;

use super::searches::{Attempt, Catch};
use crate::run::result::CheckOutcome;
use crate::run::tools::audit::vacuity::{Audited, Breaks, Vacuity};
use crate::run::tools::source::Safeguard;
use crate::spec::{CheckRequest, Expected};

/// A check, and its result for the unchanged model.
pub(super) struct Setting {
    pub(super) check: CheckRequest,
    pub(super) baseline: CheckOutcome,
    /// The index of its row, which is also that of the check as it was given.
    pub(super) row_ix: usize,
    /// The work that its last search was given, and the work of all its searches.
    pub(super) work: u64,
    pub(super) spent: u64,
    /// Whether more work could decide more.
    pub(super) lacks_work: bool,
}

impl Setting {
    /// How far its search has come.
    pub(super) fn progress(&self) -> (bool, u32) {
        (self.baseline.is_decided(), self.baseline.decisions.statistics().depth)
    }

    /// The properties that the model itself violates, although the check expects them to hold.
    fn masks(&self) -> impl Iterator<Item = Mask> {
        let cards = self.baseline.properties.iter().enumerate();
        cards
            .filter(|(ix, card)| {
                self.baseline.verdict(*ix) == Verdict::Violated && self.check.expected(card) == Expected::Holds
            })
            .map(|(_, card)| Mask { property: card.name.clone(), check: self.check.name.clone() })
    }
}

/// A property that cannot notice a removal in a setting, because the model itself violates it there.
#[derive(Serialize)]
pub(crate) struct Mask {
    pub(crate) property: String,
    pub(crate) check: String,
}

/// A changed model. Its `Debug` text is a key in the ledgers of shares.
#[derive(Clone, Debug)]
pub(crate) enum Variant {
    Without(Safeguard),
    Deviation(&'static str),
}

/// The audit of one model.
pub(crate) struct Safeguards {
    pub(crate) settings: Vec<SettingRow>,
    pub(crate) safeguards: Vec<(Safeguard, Tested)>,
    pub(crate) properties: Vec<(String, Fallible)>,
    /// What the deviations alone have shown.
    pub(crate) vacuity: Vacuity,
}

#[derive(Serialize)]
pub(crate) struct SettingRow {
    pub(crate) name: String,
    /// The properties that the model itself violates there, and those that are undecided.
    pub(crate) violated: Vec<String>,
    pub(crate) undecided: Vec<String>,
    /// Why it is left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) error: Option<String>,
}

/// What the removal of a safeguard has shown.
#[derive(Serialize)]
#[serde(tag = "result", rename_all = "kebab-case")]
pub(crate) enum Tested {
    /// By each of these properties, in the first setting that shows it.
    Caught {
        by: Vec<Catch>,
    },
    /// All searches were complete, and no verdict has changed. `changes_steps` is whether any step has.
    Untested {
        changes_steps: bool,
    },
    /// A limit has ended a search in these settings, or some property is `masked`. `violates` has properties that are
    /// undecided in the model itself.
    Undecided {
        checks: Vec<String>,
        violates: Vec<Catch>,
        masked: Vec<Mask>,
    },
    CannotBeChecked {
        reason: String,
    },
}

/// Whether a property could have failed.
pub(crate) enum Fallible {
    /// By this many variants. The one with the shortest counterexample is given.
    Broken {
        count: usize,
        by: Variant,
        catch: Catch,
    },
    /// No variant breaks it where it holds, but the model itself violates it in this setting.
    Conditional(String),
    Unbroken,
    Undecided,
    /// The model violates it in every setting.
    Violated,
}

impl Fallible {
    fn exit(&self) -> Exit {
        match self {
            Self::Broken { .. } | Self::Conditional(_) | Self::Violated => Exit::Expected,
            Self::Unbroken => Exit::Differs,
            Self::Undecided => Exit::Undecided,
        }
    }
}

impl SettingRow {
    pub(super) fn of(Setting { check, baseline, .. }: &Setting) -> Self {
        Self {
            name: check.name.clone(),
            violated: properties_with(baseline, |verdict| verdict == Verdict::Violated),
            undecided: properties_with(baseline, |verdict| matches!(verdict, Verdict::Undecided(_))),
            error: None,
        }
    }
}

/// The names of the properties whose verdict is accepted.
fn properties_with(outcome: &CheckOutcome, accepts: fn(Verdict) -> bool) -> Vec<String> {
    let cards = outcome.properties.iter().enumerate();
    cards.filter(|(ix, _)| accepts(outcome.verdict(*ix))).map(|(_, card)| card.name.clone()).collect()
}

fn first_per_property<'a>(catches: impl Iterator<Item = &'a Catch>) -> Vec<Catch> {
    let mut first: Vec<Catch> = Vec::new();
    for catch in catches {
        if first.iter().all(|other| other.property != catch.property) {
            first.push(catch.clone());
        }
    }
    first
}

/// What the attempts of one variant have shown. They are indexed by setting.
fn tested(settings: &[Setting], attempts: &[Attempt]) -> Tested {
    let by = first_per_property(attempts.iter().flat_map(|attempt| &attempt.catches));
    let open = settings.iter().zip(attempts).filter(|(_, attempt)| !attempt.open.is_empty());
    let checks: Vec<String> = open.map(|(setting, _)| setting.check.name.clone()).collect();
    let masked: Vec<Mask> = settings.iter().flat_map(Setting::masks).collect();

    match attempts.iter().find_map(|attempt| attempt.error.clone()) {
        _ if !by.is_empty() => Tested::Caught { by },
        Some(reason) => Tested::CannotBeChecked { reason },
        None if checks.is_empty() && masked.is_empty() => {
            Tested::Untested { changes_steps: !attempts.iter().all(|attempt| attempt.is_same) }
        }
        None => Tested::Undecided {
            checks,
            violates: first_per_property(attempts.iter().flat_map(|attempt| &attempt.doubtful)),
            masked,
        },
    }
}

/// The shortest run in which a variant violates a property without an error.
pub(super) fn shortest_violation<'t>(attempts: &'t [Attempt], property: &str) -> Option<&'t Catch> {
    let catches = attempts.iter().flat_map(|attempt| &attempt.catches);
    catches.filter(|catch| catch.property == property && !catch.is_error).min_by_key(|catch| catch.steps)
}

/// The first setting in whose baseline a property has this verdict.
fn first_setting_with(settings: &[Setting], property_ix: usize, verdict: Verdict) -> Option<&Setting> {
    settings.iter().find(|setting| setting.baseline.verdict(property_ix) == verdict)
}

/// Whether any variant or setting shows that a property can fail.
fn fallible(settings: &[Setting], variants: &[(Variant, Vec<Attempt>)], property_ix: usize) -> Fallible {
    let name = &settings[0].baseline.properties[property_ix].name;
    let holding = first_setting_with(settings, property_ix, Verdict::Holds);
    let violating = first_setting_with(settings, property_ix, Verdict::Violated);

    let violations =
        variants.iter().filter_map(|(variant, attempts)| Some((variant, shortest_violation(attempts, name)?)));
    if holding.is_some()
        && let Some((by, catch)) = violations.clone().min_by_key(|(_, catch)| catch.steps)
    {
        return Fallible::Broken { count: violations.count(), by: by.clone(), catch: catch.clone() };
    }

    let is_open = settings.iter().any(|setting| matches!(setting.baseline.verdict(property_ix), Verdict::Undecided(_)))
        || variants.iter().flat_map(|(_, attempts)| attempts).any(|attempt| attempt.open.contains(name));
    match (holding, violating) {
        (Some(_), Some(violating)) => Fallible::Conditional(violating.check.name.clone()),
        _ if is_open => Fallible::Undecided,
        (Some(_), None) => Fallible::Unbroken,
        (None, _) => Fallible::Violated,
    }
}

/// What the deviations alone have shown in the setting with the index `ix`.
fn audited(ix: usize, Setting { check, baseline, .. }: &Setting, variants: &[(Variant, Vec<Attempt>)]) -> Audited {
    let deviations = variants.iter().filter_map(|(variant, attempts)| match variant {
        Variant::Deviation(name) => Some((*name, &attempts[ix])),
        Variant::Without(_) => None,
    });
    let was_cut = deviations.clone().any(|(_, attempt)| !attempt.open.is_empty());
    let mut audited = Audited { name: check.name.clone(), was_cut, ..Audited::default() };

    for (property_ix, property) in claimed_properties(baseline) {
        let breaks = deviations.clone().find_map(|(deviation, attempt)| {
            let steps = shortest_violation(std::slice::from_ref(attempt), &property)?.steps?;
            Some(Breaks { property: property.clone(), deviation: deviation.to_owned(), steps })
        });
        match (baseline.verdict(property_ix), breaks) {
            (_, Some(breaks)) => audited.broken.push(breaks),
            (Verdict::Holds, None) => audited.unbroken.push(property),
            (Verdict::Undecided(_), None) => audited.undecided.push(property),
            _ => {}
        }
    }
    audited
}

/// The model's own properties that can hold, with their indices.
pub(super) fn claimed_properties(baseline: &CheckOutcome) -> impl Iterator<Item = (usize, String)> {
    let cards = baseline.properties.iter().enumerate();
    cards
        .filter(|(_, card)| !card.kind.is_witness() && card.name != HANDLERS_BEHAVE)
        .map(|(ix, card)| (ix, card.name.clone()))
}

impl Safeguards {
    /// There is at least one setting.
    pub(super) fn of(rows: Vec<SettingRow>, settings: &[Setting], variants: &[(Variant, Vec<Attempt>)]) -> Self {
        let safeguards = variants.iter().filter_map(|(variant, attempts)| match variant {
            Variant::Without(safeguard) => Some((safeguard.clone(), tested(settings, attempts))),
            Variant::Deviation(_) => None,
        });
        let properties: Vec<_> = claimed_properties(&settings[0].baseline)
            .map(|(ix, name)| (name, fallible(settings, variants, ix)))
            .collect();
        let conditional = properties.iter().filter_map(|(property, fallible)| match fallible {
            Fallible::Conditional(check) => Some((property.clone(), check.clone())),
            _ => None,
        });
        let checks = settings.iter().enumerate().map(|(ix, setting)| audited(ix, setting, variants)).collect();
        let vacuity = Vacuity { checks, conditional: conditional.collect() };
        Self { settings: rows, safeguards: safeguards.collect(), properties, vacuity }
    }

    /// The result of an audit whose time has ended before the model itself was searched.
    pub(super) fn without_verdicts(rows: Vec<SettingRow>, cards: &[PropertyCard]) -> Self {
        let claimed = cards.iter().filter(|card| !card.kind.is_witness());
        let properties = claimed.map(|card| (card.name.clone(), Fallible::Undecided)).collect();
        let vacuity = Vacuity { checks: Vec::new(), conditional: Default::default() };
        Self { settings: rows, safeguards: Vec::new(), properties, vacuity }
    }

    pub(crate) fn has_verdicts(&self) -> bool {
        !self.vacuity.checks.is_empty()
    }

    pub(crate) fn undecided_count(&self) -> usize {
        self.safeguards.iter().filter(|(_, tested)| matches!(tested, Tested::Undecided { .. })).count()
    }

    /// Whether a removal or a property is undecided.
    pub(crate) fn is_partly_undecided(&self) -> bool {
        self.undecided_count() > 0 || self.properties.iter().any(|(_, it)| matches!(it, Fallible::Undecided))
    }

    /// As in the audit by deviations, only the properties count: a model may have more safeguards than it claims.
    pub(crate) fn exit(&self) -> Exit {
        let holds_nothing = self.properties.iter().all(|(_, fallible)| matches!(fallible, Fallible::Violated));
        self.properties
            .iter()
            .map(|(_, fallible)| fallible.exit())
            .fold(if holds_nothing { Exit::Differs } else { Exit::Expected }, Exit::and)
    }
}
