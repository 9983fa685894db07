//! The Python library for the files of earlier releases.
//!
//! A stored run replays only under the rules with which it was found. Today's library knows only today's rules. So a model
//! in a former edition gets the library of 0.10, which also imitates those before it. That file is never edited.

use quorate_core::model::Edition;
use serde_json::{Value as Json, json};

use crate::text::numbers::hex;

/// The modules as JSON, like [`LIBRARY`](super::LIBRARY), and compressed.
const LIBRARY_0_10: &[u8] = include_bytes!("../../python/frozen/0.10.json.gz");

/// The first line for an interpreter that serves this edition. It also changes `edition` to what that library expects.
pub(super) fn library_for(edition: &mut Json) -> String {
    if *edition == json!(Edition::FormerStores) {
        *edition = Json::Null;
    }
    format!("{}\n", json!(hex(LIBRARY_0_10)))
}
