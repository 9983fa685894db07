//! JSON lines: a line for each check as soon as it and those before it have ended, then one for the run.
//!
//! ```json
//! {"type":"check","format":"quorate-lines","version":1,"check":{ … as in the report … }}
//! {"type":"run","format":"quorate-lines","version":1,"quorate":"0.9.0","exit":{"code":0,"word":"expected"},"elapsed_us":1,"checks":1}
//! ```
//!
//! A reader that finds no line of type `run` knows that the run did not finish.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::json;

use super::json::{Ending, Row, row as whole};
use crate::account::Account;
use crate::program::CodeOrigin;
use crate::report::followup::json::against;
use crate::run::CheckResult;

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
        origins: &'a BTreeMap<&'a str, CodeOrigin>,
        /// Some denials are known only after the line of their check.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        denied: Vec<serde_json::Value>,
        #[serde(skip_serializing_if = "Option::is_none")]
        against: Option<serde_json::Value>,
    },
}

pub(in crate::report) fn row(checked: &CheckResult) -> String {
    text(&Line::Check { format: FORMAT, version: VERSION, check: Box::new(whole(checked)) })
}

pub(in crate::report) fn end(account: &Account<'_>) -> String {
    let run = &account.run;
    let denied = run.checks.iter().enumerate().flat_map(|(ix, checked)| {
        checked.denials().iter().map(move |it| json!({ "check": ix, "word": it.kind, "sentence": it.sentence }))
    });
    text(&Line::Run {
        format: FORMAT,
        version: VERSION,
        quorate: env!("CARGO_PKG_VERSION"),
        exit: Ending::of(run.exit),
        elapsed_us: run.elapsed_us,
        checks: run.checks.len(),
        origins: &account.origins,
        denied: denied.collect(),
        against: against(account),
    })
}

fn text(line: &Line<'_>) -> String {
    let mut text = serde_json::to_string(line).expect("lines are made of words, numbers and lists");
    text.push('\n');
    text
}
