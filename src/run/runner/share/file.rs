//! The member `share` of a JSON file: the results of one runner, for `quorate report merge`.
//!
//! Every share has a header, which says what code and command have written it, and a ledger of results. The file is either a
//! report, or has only the share. The member is a string with a checksum, because its layout is internal, and a damaged share
//! must not become a verdict.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use quorate_core::engine::Limits;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use sha2::{Digest, Sha256};

use super::walks::{Answer, WalkJob};
use crate::run::search::walks::ReportOptions;
use crate::run::trial::{InstanceCode, Key, LedgerEntries};
use crate::spec::{CheckRequest, GivenOptions};
use crate::stored::upgrade_share;
use crate::text::numbers::hex;

/// The version of the format of reports. A share of any release can be merged if it has this one.
const FORMAT_VERSION: u32 = 1;

/// More runners than a CI system starts for one job.
const SHARES_MAX: u16 = 1024;

/// One of the shares of a run: `2/8`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Partition {
    /// From 1 to `count`.
    pub(crate) number: u16,
    pub(crate) count: u16,
}

impl Partition {
    /// The name of its file in a folder of shares.
    pub(crate) fn file_name(self) -> String {
        format!("{}-of-{}.json", self.number, self.count)
    }
}

impl FromStr for Partition {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let Some((number, count)) = text.split_once('/') else {
            return Err("expected a share such as `2/8`; for network partitions use `--partitions`".to_owned());
        };
        match (number.trim().parse(), count.trim().parse()) {
            (Ok(number), Ok(count)) if (1..=count).contains(&number) && count <= SHARES_MAX => {
                Ok(Self { number, count })
            }
            _ => Err(format!("expected K/N, with K from 1 to N, and N at most {SHARES_MAX}")),
        }
    }
}

impl fmt::Display for Partition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.count)
    }
}

/// Identifies a share and its run.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Header {
    pub(crate) partition: Partition,
    /// The number of checks of the whole run.
    pub(crate) check_count: usize,
    /// A hash of these checks, and of the options that affect their results.
    pub(crate) digest: String,
    /// `None` in the shares of 0.8 and older.
    pub(crate) provenance: Option<Provenance>,
}

/// Which code and which command have written a share.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Provenance {
    /// The [hash](super::code_of) of the executable, of the models of the command's checks, and of the edits since its base.
    pub(crate) code: String,
    /// A hash of each spec that has some of these checks, by its path.
    #[serde(default)]
    pub(crate) specs: BTreeMap<String, String>,
    /// The code of the further instances that the share has searched.
    pub(crate) instances: Vec<InstanceCode>,
    /// The arguments, without those that name the share and its file.
    pub(crate) words: Vec<String>,
    /// Those of them that choose the searches. The merge of a folder runs them.
    pub(crate) settings: Vec<String>,
    /// The folder of its file. `None` if it is a member of a JSON report.
    pub(crate) folder: Option<PathBuf>,
}

impl Header {
    pub(crate) fn new(partition: Partition, checks: &[CheckRequest], digest: String, provenance: Provenance) -> Self {
        Self { partition, check_count: checks.len(), digest, provenance: Some(provenance) }
    }
}

/// The [digest](Header::digest) of a run with these checks and options.
pub(crate) fn digest_of_run(checks: &[CheckRequest], options: &str) -> String {
    let mut hash = Sha256::new_with_prefix(options);
    for check in checks {
        // Runners may differ in their folders, their speed and their memory.
        let limits = Limits { time: None, memory_bytes: None, ..check.limits };
        let given = GivenOptions::default();
        hash.update(format!("{:?}", CheckRequest { place: None, scenario: None, limits, given, ..check.clone() }));
        if let Some(scenario) = &check.scenario {
            hash.update(scenario.text());
        }
    }
    hex(&hash.finalize())
}

/// The results of `simulate`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Walks {
    /// In the order of the checks. An interrupted share lacks the last ones.
    pub(crate) results: Vec<(WalkJob, Answer)>,
    /// The value of `--max-steps`.
    pub(crate) steps_max: u32,
    #[serde(rename = "telling")]
    pub(crate) reporting: ReportOptions,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Share {
    pub(crate) header: Header,
    pub(crate) ledger: LedgerEntries,
    /// Whether another release has written it. Its executable is then not this one, and its code cannot be compared.
    #[serde(default, skip_serializing)]
    pub(super) is_of_other_release: bool,
}

impl Share {
    pub(crate) fn new(header: Header, ledger: LedgerEntries) -> Self {
        Self { header, ledger, is_of_other_release: false }
    }

    /// Adds a result to the ledger.
    pub(crate) fn keep(&mut self, key: &Key<'_>, result: &impl Serialize) {
        let result = serde_json::to_value(result).expect("a result is plain data");
        self.ledger.entry(key.text()).or_default().push(result);
    }

    /// The result that the ledger has for a key, if any.
    pub(super) fn kept<T: DeserializeOwned>(&self, key: &Key<'_>) -> Result<Option<T>, serde_json::Error> {
        self.ledger.get(&key.text()).and_then(|results| results.first()).map(T::deserialize).transpose()
    }

    /// A JSON report with this share as its last member.
    pub(crate) fn add_to(&self, report: &str) -> String {
        let data = serde_json::to_string(self).expect("a share is plain data");
        let checksum = crc32fast::hash(data.as_bytes());
        let member = json!({ "partition": self.header.partition.to_string(), "crc32": checksum, "data": data });
        let members = report.trim_end().strip_suffix('}').expect("a report is an object").trim_end();
        format!("{members},\n  \"share\": {member}\n}}\n")
    }

    /// A file that has only this share.
    pub(crate) fn alone(&self) -> String {
        let head =
            json!({ "format": "quorate-share", "version": FORMAT_VERSION, "quorate": env!("CARGO_PKG_VERSION") });
        self.add_to(&format!("{head:#}"))
    }

    /// The share, and the version of quorate that has written it.
    pub(super) fn parse(text: &str) -> Result<(Self, String), String> {
        #[derive(Deserialize)]
        struct Report {
            version: u32,
            quorate: String,
            share: Option<Json>,
        }
        let report: Report = serde_json::from_str(text).map_err(|error| format!("not a JSON report: {error}"))?;
        let share = report.share.ok_or("not the report of a share; write it with `--share K/N --output json=FILE`")?;
        if report.version != FORMAT_VERSION {
            return Err(format!(
                "version {} of the format of reports, but this program reads {FORMAT_VERSION}; merge it with quorate {}",
                report.version, report.quorate
            ));
        }
        let data = share["data"].as_str().filter(|data| share["crc32"] == crc32fast::hash(data.as_bytes()));
        let data = data.ok_or("the share is damaged: its checksum differs")?;
        let different = |error| format!("the share cannot be read ({error}); merge it with quorate {}", report.quorate);
        let mut data: Json = serde_json::from_str(data).map_err(different)?;
        upgrade_share(&mut data);
        let mut share: Self = serde_json::from_value(data).map_err(different)?;
        share.is_of_other_release |= report.quorate != env!("CARGO_PKG_VERSION");
        Ok((share, report.quorate))
    }
}
