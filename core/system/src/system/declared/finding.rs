//! Where and why does a property fail?
//!
//! Suppose that `assert stock.count >= 0` fails in line 30 of `shop.py`. The grounds are that file and line, and that the
//! property has read `stock.count` with the value `-1`.

use serde::{Deserialize, Serialize};

/// The facts behind the evidence of a finding.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Grounds {
    /// The file of the assertion or the exception, from the folder of the model.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The line in `file`, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// What the property has read, as the model would write it, each with its value.
    pub read: Vec<(String, String)>,
    /// The names of the fields that the property has read.
    #[serde(skip_serializing)]
    pub fields: Vec<String>,
    /// Whether the code fails through a slip, such as an unknown name, and not through what the run has done.
    #[serde(rename = "typo", skip_serializing_if = "std::ops::Not::not")]
    pub is_typo: bool,
}

impl Grounds {
    /// The file and the line, if they are known.
    pub fn place(&self) -> Option<(&str, u32)> {
        self.file.as_deref().zip(self.line)
    }
}
