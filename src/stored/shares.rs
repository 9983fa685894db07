//! Where does the data of a share have parts that earlier releases wrote in another way?
//!
//! The records in a ledger stay as they are, because only the executable that wrote a ledger can merge it.

use serde_json::Value as Json;

use super::{caveats, options, tags};

/// Gives the data of a share today's layout. What fits no layout stays, and the parser then refuses it.
pub(crate) fn upgrade_share(share: &mut Json) {
    for path in ["/header/provenance/words", "/header/provenance/settings"] {
        options::upgrade_arguments(list_at(share, path));
    }

    // A pair has the position of a check, and its record.
    for record in list_at(share, "/results/Searches/records").iter_mut().filter_map(|pair| pair.get_mut(1)) {
        tags::upgrade(record);
        list_at(record, "/conclusion/Searched/warnings").iter_mut().for_each(caveats::upgrade);

        // The caveat about those deviations is stored too, and now fails the check by itself.
        if let Some(Json::Array(failures)) = record.pointer_mut("/conclusion/Searched/failures") {
            failures.retain(|failure| failure.get("NeverActed").is_none());
        }
    }

    // A pair has a job, and its answer.
    for job in list_at(share, "/results/Walks/results").iter_mut().filter_map(|pair| pair.get_mut(0)) {
        tags::upgrade(job);
    }
}

/// Empty if there is no list at `path`.
fn list_at<'j>(json: &'j mut Json, path: &str) -> &'j mut [Json] {
    json.pointer_mut(path).and_then(Json::as_array_mut).map(Vec::as_mut_slice).unwrap_or_default()
}
