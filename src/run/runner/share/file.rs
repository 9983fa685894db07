//! The member `share` of a JSON report: the results of one runner, for `quorate report merge`.
//!
//! It is a string with a checksum, because its layout is internal, and a damaged share must not become a verdict.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use sha2::{Digest, Sha256};

use super::record::Record;
use super::walks::{Answer, WalkJob};
use crate::engine::Limits;
use crate::project::{Error, Workspace};
use crate::run::search::walks::ReportOptions;
use crate::spec::CheckRequest;
use crate::text::visible::visible;

/// The version of the format of reports. A share of any release can be merged if it has this one.
const FORMAT_VERSION: u32 = 1;

/// More runners than a CI system starts for one job.
const SHARES_MAX: u16 = 1024;

/// One of the shares of a run: `2/8`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Partition {
    /// From 1 to `count`.
    pub(crate) number: u16,
    pub(crate) count: u16,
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
    digest: String,
}

impl Header {
    pub(crate) fn new(partition: Partition, checks: &[CheckRequest], options: &str) -> Self {
        let mut hash = Sha256::new_with_prefix(options);
        for check in checks {
            // Runners may differ in their folders, their speed and their memory.
            let limits = Limits { time: None, memory_bytes: None, ..check.limits };
            hash.update(format!("{:?}", CheckRequest { place: None, scenario: None, limits, ..check.clone() }));
            if let Some(scenario) = &check.scenario {
                hash.update(scenario.text());
            }
        }
        Self { partition, check_count: checks.len(), digest: format!("{:x}", hash.finalize()) }
    }
}

/// The results of `check`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Searches {
    /// Each with its position in the whole run.
    pub(crate) records: Vec<(usize, Record)>,
    pub(crate) elapsed_us: u64,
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
pub(crate) enum Results {
    Searches(Searches),
    Walks(Walks),
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Share {
    pub(crate) header: Header,
    pub(crate) results: Results,
}

impl Share {
    /// A JSON report with this share as its last member.
    pub(crate) fn add_to(&self, report: &str) -> String {
        let data = serde_json::to_string(self).expect("a share is plain data");
        let checksum = crc32fast::hash(data.as_bytes());
        let member = json!({ "partition": self.header.partition.to_string(), "crc32": checksum, "data": data });
        let members = report.trim_end().strip_suffix('}').expect("a report is an object").trim_end();
        format!("{members},\n  \"share\": {member}\n}}\n")
    }

    /// The share, and the version of quorate that has written it.
    fn parse(text: &str) -> Result<(Self, String), String> {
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
        let data: Json = serde_json::from_str(data).map_err(different)?;
        let data = crate::compat::shares::upgraded(data);
        let share: Self = serde_json::from_value(data).map_err(different)?;
        Ok((share, report.quorate))
    }
}

/// Reads the shares of one run, and returns them in order.
///
/// # Errors
/// Unless the files have each share exactly once.
pub(super) fn read_all(workspace: Workspace<'_>, files: &[PathBuf]) -> Result<Vec<Share>, Error> {
    let mut shares: BTreeMap<u16, (&Path, Share)> = BTreeMap::new();
    let mut first_version = None;
    for file in files {
        let invalid = |problem: String| Error::Usage(visible(&format!("{}: {problem}", file.display())).into_owned());
        let (share, version) = Share::parse(&workspace.read(file)?.text).map_err(invalid)?;
        let (other, expected) = first_version.get_or_insert_with(|| (file.display(), version.clone()));
        if version != *expected {
            return Err(invalid(format!("written by quorate {version}, but {other} by {expected}; use one version")));
        }
        let partition = share.header.partition;
        if let Some((other, Share { header, .. })) = shares.values().next() {
            let other = other.display();
            if header.partition.count != partition.count {
                return Err(invalid(format!("this is share {partition}, but {other} is share {}", header.partition)));
            }
            if header.digest != share.header.digest {
                return Err(invalid(format!(
                    "its specs or options differ from those of {other}; run all shares alike"
                )));
            }
        }
        if let Some((other, _)) = shares.insert(partition.number, (file, share)) {
            return Err(invalid(format!("share {partition} is given twice; it is also in {}", other.display())));
        }
    }
    let count = shares.values().next().map_or(1, |(_, share)| share.header.partition.count);
    let missing = (1..=count).filter(|number| !shares.contains_key(number));
    let missing: Vec<String> = missing.map(|number| Partition { number, count }.to_string()).collect();
    if !missing.is_empty() {
        return Err(Error::Usage(format!("missing shares: {}; name the report of every share", missing.join(", "))));
    }
    Ok(shares.into_values().map(|(_, share)| share).collect())
}
