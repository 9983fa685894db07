//! The checks in shares of 0.1 and 0.2, which have no member `aliases`.
//!
//! Those releases kept further facts of a check in its tags, each behind a prefix, and what was not explored in the
//! description of `handlers-behave`.

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::Method;
use quorate_core::simulate::WalkStrategy;
use quorate_core::system::{Observation, PropertySet};
use serde_json::{Value as Json, json};

const ALIAS: &str = "alias:";
const SEARCH: &str = "search:";
const WARNING: &str = "warning:";
const CENSUS: &str = "census:";
/// The prefixes of all tags that the user has not written.
const PREFIXES: [&str; 8] = [ALIAS, SEARCH, WARNING, CENSUS, "not-tested:", "skipped:", "scenario:", "levels:"];
/// Starts the reason of a refusal that is a panic.
const PANIC: &str = "the check ended with a panic: ";
/// Starts a clause of the description of `handlers-behave`.
const NOT_EXPLORED: &str = "not explored: ";
/// The depths of PCT that stand for the strategies without a name of their own.
const STRATEGIES: [(u32, WalkStrategy); 2] = [(u32::MAX, WalkStrategy::Bursts), (u32::MAX - 1, WalkStrategy::Mixed)];

/// Gives the record of a search, or a job of walks, the layout of 0.3, unless it has that or a later one.
pub(super) fn upgrade(record: &mut Json) {
    if !record["check"].is_object() || !record["check"]["aliases"].is_null() {
        return;
    }

    let tags: Vec<String> = serde_json::from_value(record["check"]["tags"].take()).unwrap_or_default();
    record["check"]["tags"] =
        tags.iter().filter(|tag| !PREFIXES.iter().any(|prefix| tag.starts_with(prefix))).cloned().collect();
    record["check"]["aliases"] = behind(ALIAS, &tags).collect();
    record["check"]["method"] = behind(SEARCH, &tags).next().into();

    if let Some(strategy) = record.pointer_mut("/settings/strategy")
        && let Some((_, named)) = STRATEGIES.iter().find(|(depth, _)| strategy["Pct"]["depth"] == *depth)
    {
        *strategy = json!(named);
    }

    if let Some(reason) = record["conclusion"]["Refused"].as_str() {
        record["conclusion"] =
            reason.strip_prefix(PANIC).map_or(json!({ "Rejected": reason }), |message| json!({ "Panicked": message }));
    }

    if let Some(outcome) = record.pointer_mut("/conclusion/Searched").filter(|outcome| outcome.is_object()) {
        outcome["warnings"] = json_behind(WARNING, &tags).into();
        outcome["census"] = json_behind(CENSUS, &tags).pop().into();
        upgrade_outcome(outcome);
    }
}

/// The rest of each tag that begins with `prefix`.
fn behind<'t>(prefix: &'static str, tags: &'t [String]) -> impl Iterator<Item = &'t str> {
    tags.iter().filter_map(move |tag| tag.strip_prefix(prefix))
}

fn json_behind(prefix: &'static str, tags: &[String]) -> Vec<Json> {
    behind(prefix, tags).filter_map(|text| serde_json::from_str(text).ok()).collect()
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

/// Divides a description of `handlers-behave` into the property itself, what was not explored, and the observation.
fn clauses(claim: &str) -> (&str, Vec<&str>, Option<Observation>) {
    let observation = Observation::ALL.iter().copied().find(|observation| claim.ends_with(observation.clause()));
    let not_explored = claim.split("; ").filter_map(|clause| clause.strip_prefix(NOT_EXPLORED)).collect();
    (claim.split("; ").next().unwrap_or_default(), not_explored, observation)
}
