//! How reports say where the checked code comes from: `code: the crate mine in ./`.

use std::collections::BTreeMap;

use quorate_core::cluster::{Entry, find_entry};
use serde_json::Value as Json;

use super::style::{FAINT, paint};
use crate::program::{self, CodeOrigin};
use crate::text::visible::visible;

/// The origin of the protocol with this name.
pub(crate) fn of(catalogue: &[&dyn Entry], protocol: &str) -> Option<CodeOrigin> {
    program::origin(find_entry(catalogue, protocol)?)
}

/// The origin of each protocol in several programs. If two have a protocol of one name, no single origin is true of it.
pub(super) fn by_protocol(all: &[(String, CodeOrigin)]) -> BTreeMap<&str, &CodeOrigin> {
    let mut origins = BTreeMap::from_iter(all.iter().map(|(protocol, origin)| (protocol.as_str(), origin)));
    origins.retain(|protocol, origin| all.iter().all(|(name, other)| name != protocol || other == *origin));
    origins
}

/// The distinct origins in words. `None` if there are none.
pub(crate) fn sentence<'o>(origins: impl IntoIterator<Item = &'o CodeOrigin>) -> Option<String> {
    let mut distinct: Vec<String> = Vec::new();
    for text in origins.into_iter().map(ToString::to_string) {
        distinct.extend((!distinct.contains(&text)).then_some(text));
    }
    (!distinct.is_empty()).then(|| visible(&distinct.join(", ")).into_owned())
}

/// The first line of a report on a terminal.
pub(crate) fn line<'o>(origins: impl IntoIterator<Item = &'o CodeOrigin>) -> String {
    sentence(origins).map(|sentence| format!("{} {sentence}\n", paint(FAINT, "code:"))).unwrap_or_default()
}

/// The line above a heading that begins with this protocol. Empty if the name of the protocol is its path, and says it all.
pub(crate) fn line_above(catalogue: &[&dyn Entry], protocol: &str) -> String {
    line(&of(catalogue, protocol).filter(|origin| !matches!(origin, CodeOrigin::File { path } if path == protocol)))
}

/// A JSON object with the member `origin`, if that is known.
#[cfg(feature = "commands")]
pub(crate) fn added_to(mut report: Json, catalogue: &[&dyn Entry], protocol: &str) -> Json {
    add(&mut report, "origin", catalogue, protocol);
    report
}

/// Adds a member with the origin of a protocol to a JSON object, if that is known.
#[cfg_attr(not(feature = "commands"), expect(dead_code, reason = "only commands add it afterwards"))]
pub(crate) fn add(report: &mut Json, member: &str, catalogue: &[&dyn Entry], protocol: &str) {
    if let Some(origin) = of(catalogue, protocol) {
        report[member] = serde_json::json!(origin);
    }
}
