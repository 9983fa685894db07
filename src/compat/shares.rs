//! Released items of [`run::share`](crate::run::share), and the shares that releases wrote.

use std::path::PathBuf;

use serde_json::{Value as Json, json};

use super::check::{self, ALIAS, CENSUS, Check, SEARCH, WARNING, is_plain, requests};
use super::results::{Checked, PANIC, Simulated, clauses, released, results};
use crate::cluster::HANDLERS_BEHAVE;
use crate::engine::Method;
use crate::project::{Error, Workspace};
use crate::run::share::{Assignment, MergedShares, Partition, Timings, merge_shares};
use crate::simulate::{Settings, Strategy, WalkStrategy};
use crate::system::PropertySet;

/// The results of all shares of a run, in its order.
#[non_exhaustive]
pub enum Merged {
    /// Those of searches, and the microseconds of the slowest share.
    Searches(Vec<Checked>, u64),
    /// Those of random walks.
    #[non_exhaustive]
    Walks {
        /// The result of each check, with the settings of its walks.
        simulated: Vec<(Simulated, Settings)>,
        /// The limit on steps of the whole run.
        steps_max: u32,
        /// `false` if a share was interrupted.
        is_complete: bool,
    },
}

/// Reads the JSON reports of all shares of a run.
///
/// # Errors
/// If a share is missing, given twice, damaged, or from another run.
pub fn merge(workspace: Workspace<'_>, files: &[PathBuf]) -> Result<Merged, Error> {
    Ok(match merge_shares(workspace, files)? {
        MergedShares::Searches(checked, elapsed_us) => Merged::Searches(released(checked), elapsed_us),
        MergedShares::Walks { simulated, steps_max, is_complete } => {
            let simulated = simulated.into_iter().map(|(result, settings)| (result.into(), settings.into())).collect();
            Merged::Walks { simulated, steps_max, is_complete }
        }
    })
}

impl Assignment {
    /// Removes the checks of other runners. `options` describes all other settings that the shares must agree on.
    pub fn take(checks: &mut Vec<Check>, partition: Partition, timings: &Timings, options: &str) -> Self {
        let mut own = requests(checks);
        let assignment = Self::retain(&mut own, partition, timings, options);
        *checks = check::released(own);
        assignment
    }

    /// Adds the results of this share to its JSON report, for [`merge`].
    ///
    /// # Panics
    /// If `report` is not a JSON object.
    pub fn add_to(&self, report: &str, checked: &[Checked], elapsed_us: u64) -> String {
        self.with_results(report, &results(checked), elapsed_us)
    }
}

/// A share in today's layout. Releases wrote the released types, whose checks have no member `aliases`.
pub(crate) fn upgraded(mut share: Json) -> Json {
    for (path, index) in [("/results/Searches/records", 1), ("/results/Walks/results", 0)] {
        let pairs = share.pointer_mut(path).and_then(Json::as_array_mut).into_iter().flatten();
        let records = pairs.filter_map(|pair| pair.get_mut(index));
        records.filter(|record| record["check"].is_object() && record["check"]["aliases"].is_null()).for_each(upgrade);
    }
    share
}

fn upgrade(record: &mut Json) {
    let tags: Vec<String> = serde_json::from_value(record["check"]["tags"].take()).unwrap_or_default();
    let with = |prefix: &'static str| tags.iter().filter_map(move |tag| tag.strip_prefix(prefix));
    let decoded = |prefix| with(prefix).filter_map(|text| serde_json::from_str(text).ok()).collect::<Vec<Json>>();
    record["check"]["tags"] = tags.iter().filter(|tag| is_plain(tag)).cloned().collect();
    record["check"]["aliases"] = with(ALIAS).collect();
    record["check"]["method"] = with(SEARCH).next().into();
    if let Some(strategy) = record.pointer_mut("/settings/strategy")
        && let Ok(released) = serde_json::from_value::<Strategy>(strategy.clone())
    {
        *strategy = json!(WalkStrategy::from(&released));
    }
    if let Some(reason) = record["conclusion"]["Refused"].as_str() {
        record["conclusion"] =
            reason.strip_prefix(PANIC).map_or(json!({ "Rejected": reason }), |message| json!({ "Panicked": message }));
    }
    if let Some(outcome) = record.pointer_mut("/conclusion/Searched").filter(|outcome| outcome.is_object()) {
        (outcome["warnings"], outcome["census"]) = (decoded(WARNING).into(), decoded(CENSUS).pop().into());
        upgrade_outcome(outcome);
    }
}

fn upgrade_outcome(outcome: &mut Json) {
    let first = outcome["search"].take();
    let mut claim = String::new();
    let properties = outcome["properties"].as_array_mut().into_iter().flatten().filter(|property| property.is_object());
    for (ix, property) in properties.enumerate() {
        property["depth"] = first["depths"][ix].clone();
        if property["name"] == HANDLERS_BEHAVE {
            property["about"].as_str().unwrap_or_default().clone_into(&mut claim);
            property["about"] = clauses(&claim).0.into();
        }
    }
    let (_, not_explored, observation) = clauses(&claim);
    (outcome["not_explored"], outcome["observation"]) = (json!(not_explored), json!(observation));
    let list = std::iter::successors(Some(&first), |search| search.get("future").filter(|next| !next.is_null()));
    let mut searches: Vec<Json> = list.map(upgraded_search).collect();
    // A search other than the full one is listed twice, and only its first entry says whether it is sound.
    if searches.len() > 1 && searches[0]["method"] != json!(Method::Full) {
        searches[1]["unsound"] = searches[0]["unsound"].take();
        searches.remove(0);
    }
    outcome["searches"] = searches.into();
}

fn upgraded_search(search: &Json) -> Json {
    let statistics = &search["statistics"];
    let has_levels = statistics["depth"] != 0 || statistics["widths"] != json!([]);
    let method = match (statistics["distinct"] != 0, statistics["generated"] != 0) {
        (true, _) if !has_levels => Method::Reduced,
        (_, true) if !has_levels => Method::Walks,
        _ => Method::Full,
    };
    let unpreserved: PropertySet = serde_json::from_value(search["unpreserved"].clone()).unwrap_or_default();
    json!({
        "method": method,
        "ended": search["ended"],
        "answers": PropertySet::ALL.without(unpreserved),
        "graph_cut": search["graph_cut"],
        "unsound": search["refused"],
        "statistics": statistics,
    })
}
