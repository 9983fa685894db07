//! What has a finished check not tested?
//!
//! `check lock --deviation no-fencing` ends with "holds", and has tested nothing if the deviation never acted. The user has
//! asked about the deviation, so the account calls that check undecided. A spec can say that it knows, with the key `not_tested`.

use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::{Method, Verdict};
use quorate_core::system::caveats::{Caveat, Kind, Subject};

use crate::project::Workspace;
use crate::project::recipes::Recipes;
use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult, is_proved};
use crate::spec::CheckRequest;

/// Warns if a model passes that has no property, unless the user has `named` the built-in one.
pub(in crate::run) fn warn_without_property(checked: &mut CheckResult, entry: &dyn Entry, named: &[String]) {
    let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };

    let is_named = !named.is_empty() || !check.named_in_expect.is_empty();
    if !is_named && check.properties(entry).is_empty() && is_proved(&outcome.properties, &outcome.decisions) {
        outcome.caveats.push(Caveat::about(Kind::NoProperty, Subject::Check));
    }
}

/// Warns of each deviation whose declared property holds, unless something else is violated. The same mistake in the
/// protocol itself would pass in this instance.
pub(in crate::run) fn warn_of_unbroken(checked: &mut CheckResult, entry: &dyn Entry) {
    let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };
    if !is_proved(&outcome.properties, &outcome.decisions) {
        return;
    }

    for card in entry.deviations().iter().filter(|card| check.instance.deviations.iter().any(|it| it == card.name)) {
        let declared = outcome.properties.iter().position(|it| Some(it.name.as_str()) == card.breaks);
        if let Some(ix) = declared.filter(|ix| outcome.verdict(*ix) == Verdict::Holds) {
            let property = outcome.properties[ix].name.clone();
            let subject = Subject::Unbroken { deviation: card.name.to_owned(), property };
            outcome.caveats.push(Caveat::about(Kind::NotBroken, subject));
        }
    }
}

/// Gives each of those warnings the command that reveals its deviation, if a spec has another instance for it.
pub(crate) fn name_revealing_instances(checked: &mut CheckResult, workspace: Workspace<'_>) {
    let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };
    let Some(entry) = workspace.entry(&check.instance.protocol) else { return };

    for caveat in &mut outcome.caveats {
        if let Subject::Unbroken { deviation, .. } = &caveat.subject
            && let Some(card) = entry.deviations().iter().find(|card| card.name == deviation)
        {
            let recipes = Recipes::as_far_as_readable(workspace, entry);
            // A variant may have made the deviation harmless in the instance of the original.
            let is_refuted = recipes.checks(card).iter().any(|known| known.instance == check.instance);
            caveat.support.command = recipes.command(card).filter(|_| !is_refuted);
        }
    }
}

/// Warns that deviations which break nothing may not have acted, because there was no time to find out.
pub(super) fn doubt_deviations(check: &CheckRequest, outcome: &mut CheckOutcome) {
    let deviations = check.instance.deviations.clone();
    let is_said = outcome.caveats.iter().any(|caveat| keys_to_excuse(caveat) == deviations);

    if !deviations.is_empty() && !is_said && is_proved(&outcome.properties, &outcome.decisions) {
        outcome.caveats.push(Caveat::about(Kind::MayNotAct, Subject::Deviations(deviations)));
    }
}

/// Compares the warnings with `not_tested` of the check, in both directions. `has_repeated` is whether deviations and
/// assumptions without effect were sought.
pub(in crate::run) fn compare_with_not_tested(checked: &mut CheckResult, has_repeated: bool) {
    let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };

    let mut tested = Vec::from_iter(check.not_tested.keys().cloned());
    tested.retain(|name| {
        would_have_warning(&check.instance, outcome, name, has_repeated)
            && outcome.caveats.iter().all(|caveat| !keys_to_excuse(caveat).contains(name))
    });

    for caveat in &mut outcome.caveats {
        let reasons: Option<Vec<&str>> =
            keys_to_excuse(caveat).iter().map(|name| check.not_tested.get(name).map(String::as_str)).collect();
        if let Some(reasons) = reasons.filter(|reasons| !reasons.is_empty()) {
            caveat.excuse = Some(reasons.join("; "));
        }
    }
    outcome.caveats.extend(tested.into_iter().map(|name| Caveat::about(Kind::Tested, Subject::NotTestedKey(name))));
}

/// Whether the check would have noticed it if the property, deviation or assumption with this name were not tested.
fn would_have_warning(instance: &Instance, outcome: &CheckOutcome, name: &String, has_repeated: bool) -> bool {
    let Some(ix) = outcome.properties.iter().position(|card| card.name == *name) else {
        let is_of_instance = instance.deviations.contains(name) || instance.environment.assume.contains(name);
        return is_of_instance && has_repeated && outcome.decisions.has_seen_all();
    };

    match outcome.verdict(ix) {
        // The other searches do not notice every property that has nothing to judge.
        Verdict::Holds => outcome.decisions.deciding(ix).method == Method::Full,
        verdict => verdict == Verdict::Violated,
    }
}

/// The keys that `not_tested` needs to excuse a caveat. Empty if it cannot, or if it has done so already.
fn keys_to_excuse(caveat: &Caveat) -> &[String] {
    caveat.unexcused_subject().map_or(&[], Subject::not_tested_keys)
}
