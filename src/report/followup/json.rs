//! The members `against` and `counterexamples` of the JSON report. Checks are named by their index in `checks`.

use serde_json::{Value as Json, json};

use crate::account::{Account, ChangeAccount, RunResult, Topic, excuse_text};
use crate::run::against::{Change, Changed, KnownFailure, Regression, Runs, Shown, Side, Survey, Uncounted};
use crate::run::causes::Novelty;
use crate::text::document::shift_indices;

/// The paths in `against` that lead to the index of a check.
const CHECK_INDICES: [&[&str]; 6] = [
    &["changes", "checks", "check"],
    &["edits", "checks"],
    &["edits", "uncounted", "check"],
    &["edits", "regression", "check"],
    &["unchanged"],
    &["not_compared", "check"],
];

/// `None` without a base.
pub(in crate::report) fn against(account: &Account<'_>) -> Option<Json> {
    let comparison = account.run.followup.comparison.as_ref()?;
    let skipped = comparison.skipped.iter().map(|(check, reason)| json!({ "check": check, "reason": reason }));
    let mut changes = Vec::new();
    let mut edits = Vec::new();
    let mut known_failures = Vec::new();
    for message in &account.changes {
        match message.topic {
            Topic::Change(own) => changes.push(change(message, own)),
            Topic::Survey(own) => edits.push(survey(message, own)),
            Topic::KnownFailures(own) => known_failures.extend(own.instances.iter().map(known_failure)),
        }
    }
    Some(json!({
        "base": comparison.base,
        "changes": changes,
        "edits": edits,
        "known_failures": known_failures,
        "unchanged": comparison.same,
        "not_compared": skipped.collect::<Json>(),
    }))
}

/// Appends the lists of a `later` program's `against`, whose checks come after `earlier_count` others.
pub(in crate::report) fn append_against(all: &mut Option<Json>, later: Option<Json>, earlier_count: usize) {
    let Some(mut later) = later else { return };
    for path in CHECK_INDICES {
        shift_indices(&mut later, path, earlier_count);
    }

    let Some(Json::Object(members)) = all else {
        *all = Some(later);
        return;
    };
    for (name, member) in members {
        if let (Json::Array(list), Some(Json::Array(more))) = (member, later.get_mut(name)) {
            list.append(more);
        }
    }
}

fn change(message: &ChangeAccount<'_>, change: &Change) -> Json {
    let check = |Changed { check_ix, flips, counts, .. }: &Changed| {
        let counts = counts.map(|[before, after]| json!({ "before": before, "after": after }));
        json!({ "check": check_ix, "verdicts": flips, "counts": counts })
    };
    described(message, &change.checks.iter().map(check).collect::<Json>(), Some(&change.shown))
}

fn survey(message: &ChangeAccount<'_>, survey: &Survey) -> Json {
    let mut edit = described(message, &json!(survey.check_ixs), survey.regression.as_ref().map(|it| &it.shown));
    edit["noticed"] = json!(survey.is_noticed);
    edit["neighbours"] = json!({ "cleared": survey.cleared_count, "undecided": survey.open_count });
    edit["uncounted"] = survey.uncounted.iter().map(uncounted).collect();
    if !survey.losses.is_empty() {
        edit["lost"] = json!(survey.losses);
    }
    if let Some(Regression { changed, difference, baseline, spec, .. }) = &survey.regression {
        edit["regression"] = json!({
            "check": changed.check_ix,
            "difference": difference,
            "new_feature": baseline.is_new_feature(),
            "verdicts": changed.flips,
            "spec": spec,
            "trace": message.finding.as_ref().map(|finding| finding.trace),
        });
    }
    edit
}

fn uncounted(Uncounted { check_ix, difference, property, excuse }: &Uncounted) -> Json {
    json!({ "check": check_ix, "difference": difference, "property": property, "reason": excuse_text(excuse) })
}

fn known_failure(KnownFailure { name, answer, properties, error, spec, gains }: &KnownFailure) -> Json {
    json!({ "name": name, "verdict": answer, "properties": properties, "error": error, "spec": spec, "gains": gains })
}

fn described(message: &ChangeAccount<'_>, checks: &Json, shown: Option<&Shown>) -> Json {
    let mut change = json!({ "title": message.title, "sentence": message.sentence, "checks": checks });
    if let Some(place) = message.blamed() {
        // Readers of earlier reports expect `guess`.
        change["place"] = json!({ "file": place.file, "line": place.line, "guess": false });
    } else if let Some(places) = message.places {
        change["changed_places"] = json!(places.changed);
        change["property_place"] = json!(places.property);
    }
    match shown {
        Some(Shown::Violation { divergence, .. }) => {
            change["property"] = json!(message.finding.as_ref().map(|finding| &finding.trace.property));
            change["diverges"] = json!(divergence.step());
        }
        Some(Shown::Runs(Runs::Only(side, steps))) => {
            change["run"] = json!({ "only_in": if *side == Side::New { "new" } else { "base" }, "steps": steps });
        }
        Some(Shown::Runs(_)) | None => {}
    }
    change
}

/// The further counterexamples of one check.
pub(in crate::report) fn counterexamples(run: &RunResult<'_>, check_ix: usize) -> Vec<Json> {
    let novelty = |novelty: &Novelty| match novelty {
        Novelty::Evidence => json!({ "by": "evidence" }),
        Novelty::Needs(step) => json!({ "by": "needs", "step": step }),
        Novelty::Lacks(step) => json!({ "by": "lacks", "step": step }),
    };
    let others = run.followup.causes.iter().filter(|it| it.check_ix == check_ix).flat_map(|it| &it.others);
    let row = |(trace, novelties): &(quorate_core::trace::Trace, Vec<Novelty>)| json!({ "property": trace.property, "differs": novelties.iter().map(novelty).collect::<Json>(), "trace": trace });
    others.map(row).collect()
}
