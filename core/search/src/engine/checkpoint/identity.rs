//! Checks that a checkpoint belongs to the same search.

use std::fs::File;
use std::sync::OnceLock;

use serde_json::{Map, Value as Json};

use super::folder::size_and_sum;

/// Stands for the checksum of an executable that cannot be read.
const UNKNOWN: &str = "unknown";

/// The checksum of this executable. Another build may behave differently.
pub fn build() -> &'static str {
    static BUILD: OnceLock<String> = OnceLock::new();
    BUILD.get_or_init(|| {
        let summed = std::env::current_exe().and_then(File::open).and_then(size_and_sum);
        summed.map_or_else(|_| UNKNOWN.to_owned(), |(_, sum)| format!("{sum:08x}"))
    })
}

/// Whether other code may have written the identity `kept`: another build of the program, or another revision of a
/// protocol that it has loaded.
pub(super) fn is_of_another_build(kept: &Json, here: &Json) -> bool {
    kept["build"] != build() || build() == UNKNOWN || kept["revision"] != here["revision"] || here["revision"] == ""
}

/// The identity of a search with that of the program. Its member `revision` belongs to the program.
pub(super) fn with_build(identity: &Json) -> Json {
    let mut all = Map::new();
    let mut identity = identity.clone();
    all.extend(identity.as_object_mut().and_then(|members| members.shift_remove_entry("revision")));
    all.insert("quorate".to_owned(), env!("CARGO_PKG_VERSION").into());
    all.insert("search".to_owned(), identity);
    all.insert("build".to_owned(), build().into());
    Json::Object(all)
}

/// Describes the first difference between a checkpoint's identity and the current one.
pub(super) fn difference(kept: &Json, here: &Json) -> Option<String> {
    at("", kept, here)
}

/// Like [`difference`], ignoring the build. Another build may have other properties, because it evaluates all of
/// them again.
pub(super) fn difference_of_searches(kept: &Json, here: &Json) -> Option<String> {
    let [kept_search, search] = [kept, here].map(|identity| {
        let mut search = identity["search"].clone();
        if let Some(members) = search.as_object_mut().filter(|_| is_of_another_build(kept, here)) {
            members.shift_remove("properties");
        }
        search
    });
    at("search", &kept_search, &search)
}

fn at(place: &str, kept: &Json, here: &Json) -> Option<String> {
    let inner = |name: &str| if place.is_empty() { name.to_owned() } else { format!("{place}.{name}") };
    match (kept, here) {
        (Json::Object(kept), Json::Object(here)) => {
            let names = kept.keys().chain(here.keys().filter(|name| !kept.contains_key(*name)));
            let value = |map: &Map<String, Json>, name: &str| map.get(name).cloned().unwrap_or_default();
            names.map(String::as_str).find_map(|name| at(&inner(name), &value(kept, name), &value(here, name)))
        }
        (kept, here) => (kept != here)
            .then(|| format!("{place} is {} in the checkpoint, but {} in this run", shown(kept), shown(here))),
    }
}

/// A member of an identity, as an error message shows it. One that is absent has been read as `null`.
fn shown(value: &Json) -> String {
    if value.is_null() { "not set".to_owned() } else { value.to_string() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_difference_is_named() {
        let kept = json!({ "protocol": "paxos", "params": { "acceptors": 3, "retries": 1 } });
        assert_eq!(difference(&kept, &kept), None);
        let reported = |here: &Json| difference(&kept, here).unwrap();
        assert_eq!(
            reported(&json!({ "protocol": "paxos", "params": { "acceptors": 5, "retries": 1 } })),
            "params.acceptors is 3 in the checkpoint, but 5 in this run"
        );
        assert_eq!(
            reported(&json!({ "protocol": "raft" })),
            r#"protocol is "paxos" in the checkpoint, but "raft" in this run"#
        );
        let more = json!({ "protocol": "paxos", "params": { "acceptors": 3, "retries": 1 }, "size": 2 });
        assert_eq!(reported(&more), "size is not set in the checkpoint, but 2 in this run");
    }
}
