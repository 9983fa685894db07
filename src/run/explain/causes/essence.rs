//! When are two steps the same, although they come from different runs or versions?

use serde::Serialize;
use serde_json::Value as Json;

/// What two runs must have in common for a part of a run to be the same. Fields with these names are left out.
///
/// So is the tag of a call in Python: it is the position of the `await`, which moves with every edit above it.
pub(in crate::run) fn essence(part: &impl Serialize, ignored: &[String]) -> String {
    fn strip(json: &mut Json, ignored: &[String]) {
        match json {
            Json::Object(members) => {
                members.retain(|name, _| name != "await" && !ignored.contains(name));
                members.sort_keys();
                members.values_mut().for_each(|member| strip(member, ignored));
            }
            Json::Array(members) => members.iter_mut().for_each(|member| strip(member, ignored)),
            _ => {}
        }
    }
    let mut json = serde_json::to_value(part).unwrap_or_default();
    strip(&mut json, ignored);
    json.to_string()
}
