//! What does the model call a node or a variant that a log names?
//!
//! Suppose that a mapping translates `1` to `server0`, and `MsgVote` to `RequestVote`. Then `1`, `1.0` and `"1"` in a log
//! all name the first node. A name without a translation stays as it is, so `"server0"` names that node too.

use std::borrow::Cow;

use quorate_system::system::Value;
use rustc_hash::FxHashMap;
use serde_json::Value as Json;

use crate::logs::text::parsed::whole;

/// How the log and the model name nodes and variants.
#[derive(Clone, Debug)]
pub(in crate::logs) struct Names {
    /// The model's names, indexed by node.
    pub(in crate::logs) nodes: Vec<String>,
    /// The parameters that add nodes. The error about an unknown node suggests them.
    pub(in crate::logs) sizes: Vec<&'static str>,
    /// From the log's names to the model's.
    pub(in crate::logs) translations: FxHashMap<String, String>,
}

impl Names {
    /// The node that the log calls `name`. Case matters only where it distinguishes two nodes.
    pub(in crate::logs) fn node(&self, name: &Json) -> Option<usize> {
        let name = self.translate(name)?;
        let exact = self.nodes.iter().position(|node| *node == name);
        exact.or_else(|| self.nodes.iter().position(|node| node.eq_ignore_ascii_case(&name)))
    }

    /// The value with names in the place of ids.
    pub(in crate::logs) fn named(&self, value: &Value) -> Value {
        value.clone().with_names(&|node| self.nodes.get(node).cloned())
    }

    /// The model's name for a name in the log.
    pub(in crate::logs) fn translated<'a>(&'a self, name: &'a str) -> &'a str {
        self.translations.get(name).map_or(name, String::as_str)
    }

    /// A name or a number in the model's spelling. A whole number stays a number, even if it has a translation.
    pub(in crate::logs) fn text(&self, json: &Json) -> Option<String> {
        match whole(json) {
            Some(number) => Some(number.to_string()),
            None => self.translate(json).map(Cow::into_owned),
        }
    }

    /// The model's name for a string or a number that is read as a name. Other JSON is no name.
    pub(super) fn translate<'a>(&'a self, json: &'a Json) -> Option<Cow<'a, str>> {
        let name = as_name(json)?;
        Some(self.translations.get(&*name).map_or(name, |translated| Cow::Borrowed(translated)))
    }
}

/// A string or a number as the text of a name. `1.0` is the name `1`.
fn as_name(json: &Json) -> Option<Cow<'_, str>> {
    match json {
        Json::String(text) => Some(Cow::Borrowed(text)),
        Json::Number(number) => Some(Cow::Owned(whole(json).map_or_else(|| number.to_string(), |it| it.to_string()))),
        _ => None,
    }
}
