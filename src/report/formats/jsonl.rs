//! JSON lines: a line for each check as soon as it and those before it have ended, then one for the run.
//!
//! ```json
//! {"type":"check","format":"quorate-lines","version":1,"check":{ … as in the report … }}
//! {"type":"run","format":"quorate-lines","version":1,"quorate":"0.10.0","exit":{"code":0,"word":"expected"},"elapsed_us":1,"checks":1}
//! ```
//!
//! A reader that finds no line of type `run` knows that the run did not finish.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::json::{Ending, Row, row as whole};
use crate::account::{Account, Overall};
use crate::program::CodeOrigin;
use crate::report::followup::json::{against, append_against};
use crate::report::origin;
use crate::run::CheckResult;
use crate::text::document::shift_indices;

const FORMAT: &str = "quorate-lines";
const VERSION: u32 = 1;

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
enum Line<'a> {
    Check {
        format: &'static str,
        version: u32,
        check: Box<Row<'a>>,
    },
    Run {
        format: &'static str,
        version: u32,
        quorate: &'static str,
        exit: Ending,
        elapsed_us: u64,
        checks: usize,
        /// By protocol.
        #[serde(skip_serializing_if = "BTreeMap::is_empty")]
        origins: BTreeMap<&'a str, &'a CodeOrigin>,
        /// Some objections are known only after the line of their check.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        denied: Vec<Json>,
        #[serde(skip_serializing_if = "Option::is_none")]
        against: Option<Json>,
    },
}

pub(super) fn row(checked: &CheckResult) -> Json {
    json!(Line::Check { format: FORMAT, version: VERSION, check: Box::new(whole(checked)) })
}

/// What the last line says about a run.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Content {
    check_count: usize,
    origins: Vec<(String, CodeOrigin)>,
    denied: Vec<Json>,
    against: Option<Json>,
}

pub(super) fn content(account: &Account<'_>) -> Content {
    let checks = account.run.checks;
    let denied = checks.iter().enumerate().flat_map(|(ix, checked)| {
        checked
            .objections()
            .iter()
            .map(move |it| json!({ "check": ix, "word": it.kind.name(), "sentence": it.sentence }))
    });
    let origins = account.owned_origins();
    Content { check_count: checks.len(), origins, denied: denied.collect(), against: against(account) }
}

pub(super) fn render(contents: Vec<Content>, overall: Overall<'_>) -> String {
    let mut all = Content::default();
    for mut content in contents {
        content.denied.iter_mut().for_each(|denial| shift_indices(denial, &["check"], all.check_count));
        all.denied.extend(content.denied);
        append_against(&mut all.against, content.against, all.check_count);
        all.origins.extend(content.origins);
        all.check_count += content.check_count;
    }

    let line = Line::Run {
        format: FORMAT,
        version: VERSION,
        quorate: env!("CARGO_PKG_VERSION"),
        exit: Ending::of(overall.exit),
        elapsed_us: overall.elapsed_us,
        checks: all.check_count,
        origins: origin::by_protocol(&all.origins),
        denied: all.denied,
        against: all.against,
    };
    format!("{}\n", json!(line))
}
