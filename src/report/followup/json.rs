//! The members `against` and `counterexamples` of the JSON report. Checks are named by their index in `checks`.

use serde_json::{Value as Json, json};

use crate::account::RunResult;
use crate::account::{Account, ChangeAccount};
use crate::run::against::{Basis, Changed, Runs, Shown, Side};
use crate::run::causes::Novelty;

/// `None` without a base.
pub(in crate::report) fn against(account: &Account<'_>) -> Option<Json> {
    let comparison = account.run.followup.comparison.as_ref()?;
    let skipped = comparison.skipped.iter().map(|(check, reason)| json!({ "check": check, "reason": reason }));
    Some(json!({
        "base": comparison.base,
        "changes": account.changes.iter().map(change).collect::<Json>(),
        "unchanged": comparison.same,
        "not_compared": skipped.collect::<Json>(),
    }))
}

fn change(message: &ChangeAccount<'_>) -> Json {
    let check = |Changed { check_ix, flips, counts, .. }: &Changed| {
        let counts = counts.map(|[before, after]| json!({ "before": before, "after": after }));
        json!({ "check": check_ix, "verdicts": flips, "counts": counts })
    };
    let checks: Json = message.change.checks.iter().map(check).collect();
    let mut change = json!({ "title": message.title(), "sentence": message.sentence, "checks": checks });
    if let Some(place) = &message.change.place {
        let is_guess = matches!(place.basis, Basis::Guess(_));
        change["place"] = json!({ "file": place.file, "line": place.line, "guess": is_guess });
    }
    match &message.change.shown {
        Shown::Violation { divergence, .. } => {
            change["property"] = json!(message.finding.as_ref().map(|finding| &finding.trace.property));
            change["diverges"] = json!(divergence.step());
        }
        Shown::Runs(Runs::Only(side, steps)) => {
            change["run"] = json!({ "only_in": if *side == Side::New { "new" } else { "base" }, "steps": steps });
        }
        Shown::Runs(_) => {}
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
    let row = |(trace, novelties): &(crate::trace::Trace, Vec<Novelty>)| json!({ "property": trace.property, "differs": novelties.iter().map(novelty).collect::<Json>(), "trace": trace });
    others.map(row).collect()
}
