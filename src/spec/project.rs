//! `quorate.toml`: where the specs of a project are, and how they are checked.
//!
//! ```toml
//! specs = ["specs", "services/ledger/specs"]   # folders and files, relative to this file
//!
//! [profile.default]                            # always
//! max_time = "60s"
//! deny     = ["not-tested"]
//!
//! [profile.ci]                                 # with `--profile ci` or QUORATE_PROFILE=ci
//! size        = ["small", "standard"]
//! total_time  = "20m"
//! output      = ["junit=target/quorate.xml", "sarif=target/quorate.sarif"]
//! artifacts   = "target/quorate"
//! ```
//!
//! Precedence, highest first: a command-line flag, an environment variable (such as `QUORATE_TOTAL_TIME`; lists are
//! comma-separated), the selected profile, the profile `default`.

use std::time::Duration;

use indexmap::IndexMap;

use super::manifest::UNDECIDED;
use super::reader::{Form, Node, Reader};
use super::{Mistakes, Size, Source, levels};
use crate::caveats::Levels;
use crate::stored::current_profile_key;

const PROJECT_KEYS: &[&str] = &["specs", "profile"];

/// The keys of a profile. Each is also an environment variable: `QUORATE_` and the key in upper case.
pub(crate) const PROFILE_KEYS: &[&str] = &[
    "size",
    "tag",
    "skip_tag",
    "threads",
    "max_states",
    "max_time",
    "total_time",
    "memory",
    "undecided",
    "output",
    "artifacts",
    "deny",
    "allow",
];

/// How checks are selected, run and reported. Unset keys are `None`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Profile {
    /// The sizes that are run.
    pub sizes: Option<Vec<Size>>,
    /// Runs checks that have one of these tags.
    pub tags: Option<Vec<String>>,
    /// Skips checks that have one of these tags.
    pub skip_tags: Option<Vec<String>>,
    /// Number of search threads.
    pub threads: Option<usize>,
    /// Limit on distinct states for each check.
    pub max_states: Option<u64>,
    /// Time limit for each check.
    pub time: Option<Duration>,
    /// Time limit for the whole run.
    pub time_in_all: Option<Duration>,
    /// Memory limit for each check.
    pub memory_bytes: Option<u64>,
    /// Whether a limit may leave something undecided.
    pub undecided_allowed: Option<bool>,
    /// Output formats and their destinations: `junit=report.xml`.
    pub outputs: Option<Vec<String>>,
    /// The folder for a trace and a page of each violation.
    pub artifacts: Option<String>,
}

impl Profile {
    /// Fills unset keys from `weaker`.
    #[must_use]
    pub fn or(self, weaker: &Self) -> Self {
        let weaker = weaker.clone();
        Self {
            sizes: self.sizes.or(weaker.sizes),
            tags: self.tags.or(weaker.tags),
            skip_tags: self.skip_tags.or(weaker.skip_tags),
            threads: self.threads.or(weaker.threads),
            max_states: self.max_states.or(weaker.max_states),
            time: self.time.or(weaker.time),
            time_in_all: self.time_in_all.or(weaker.time_in_all),
            memory_bytes: self.memory_bytes.or(weaker.memory_bytes),
            undecided_allowed: self.undecided_allowed.or(weaker.undecided_allowed),
            outputs: self.outputs.or(weaker.outputs),
            artifacts: self.artifacts.or(weaker.artifacts),
        }
    }
}

/// All keys of a profile.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settings {
    pub(crate) profile: Profile,
    pub(crate) levels: Levels,
}

impl Settings {
    pub(crate) fn or(self, weaker: &Self) -> Self {
        Self { profile: self.profile.or(&weaker.profile), levels: weaker.levels.clone().then(&self.levels) }
    }
}

/// A `quorate.toml`.
#[derive(Debug, Default)]
pub struct ProjectFile {
    /// Spec files and folders, relative to this file. Defaults to `specs`.
    pub(crate) specs: Option<Vec<String>>,
    pub(crate) profiles: IndexMap<String, Settings>,
}

/// Reads a `quorate.toml`.
///
/// # Errors
/// Returns all errors in the file.
pub fn parse_project(source: Source) -> Result<ProjectFile, Mistakes> {
    let (mut reader, root) = Reader::new(source)?;
    let project = project(&mut reader, &root);
    reader.finish(project)
}

/// Reads the keys of one profile, such as `max_time = "60s"`.
pub(crate) fn parse_profile(source: Source) -> Result<Settings, Mistakes> {
    let (mut reader, root) = Reader::new(source)?;
    let profile = profile(&mut reader, &root);
    reader.finish(profile)
}

fn project(reader: &mut Reader, root: &Node) -> Option<ProjectFile> {
    let section = reader.section(root, PROJECT_KEYS)?;
    let specs = section.get("specs").map(|node| texts(reader, node));
    let mut profiles = IndexMap::new();
    if let Some(section) = section.get("profile").and_then(|node| reader.open_section(node)) {
        for entry in section.entries {
            if let Some(profile) = profile(reader, &with_current_keys(&entry.node)) {
                profiles.insert(entry.key.clone(), profile);
            }
        }
    }
    Some(ProjectFile { specs, profiles })
}

/// A profile of a stored file, with today's keys. A former key beside today's stays, and is then refused as unknown.
fn with_current_keys(profile: &Node) -> Node {
    let mut upgraded = profile.clone();
    if let Form::Section(entries) = &mut upgraded.form {
        for entry in entries {
            if let Some(key) = current_profile_key(&entry.key).filter(|key| profile.entry(key).is_none()) {
                key.clone_into(&mut entry.key);
            }
        }
    }
    upgraded
}

fn profile(reader: &mut Reader, node: &Node) -> Option<Settings> {
    let section = reader.section(node, PROFILE_KEYS)?;
    let profile = Profile {
        sizes: section.get("size").map(|node| sizes(reader, node)),
        tags: section.get("tag").map(|node| texts(reader, node)),
        skip_tags: section.get("skip_tag").map(|node| texts(reader, node)),
        threads: section.get("threads").and_then(|node| threads(reader, node)),
        max_states: section.get("max_states").and_then(|node| reader.count(node, i64::MAX as u64)),
        time: section.get("max_time").and_then(|node| reader.duration(node)),
        time_in_all: section.get("total_time").and_then(|node| reader.duration(node)),
        memory_bytes: section.get("memory").and_then(|node| reader.size(node)),
        undecided_allowed: section
            .get("undecided")
            .and_then(|node| reader.word(node, "value of `undecided`:", UNDECIDED)),
        outputs: section.get("output").map(|node| texts(reader, node)),
        artifacts: section.get("artifacts").and_then(|node| reader.text(node)).map(str::to_owned),
    };
    Some(Settings { profile, levels: levels::of_profile(reader, &section) })
}

/// Reads a string or a list of strings.
fn texts(reader: &mut Reader, node: &Node) -> Vec<String> {
    one_or_more(reader, node).iter().filter_map(|node| reader.text(node)).map(str::to_owned).collect()
}

fn sizes(reader: &mut Reader, node: &Node) -> Vec<Size> {
    let all = Size::WORDS.map(|(_, size)| size);
    let words: Vec<_> = all.chunks(1).map(|one| (one[0].word(), one)).chain([("all", &all[..])]).collect();
    one_or_more(reader, node).iter().filter_map(|node| reader.word(node, "size", &words)).flatten().copied().collect()
}

fn threads(reader: &mut Reader, node: &Node) -> Option<usize> {
    let count = reader.count(node, u64::from(u16::MAX))?;
    if count == 0 {
        reader.wrong(&node.span, "the number of threads is 0", "at least 1");
        return None;
    }
    usize::try_from(count).ok()
}

fn one_or_more<'n>(reader: &mut Reader, node: &'n Node) -> &'n [Node] {
    match &node.form {
        Form::Text(_) => std::slice::from_ref(node),
        Form::Whole(_) | Form::Flag(_) | Form::List(_) | Form::Section(_) | Form::Other(_) => reader.list(node),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_project_has_specs_and_profiles() {
        let text =
            "specs = \"checks\"\n[profile.ci]\nsize = [\"small\", \"stress\"]\ntotal_time = \"5m\"\nthreads = 2\n";
        let project = parse_project(Source::file("quorate.toml", text)).unwrap();
        assert_eq!(project.specs, Some(vec!["checks".to_owned()]));
        let ci = &project.profiles["ci"].profile;
        assert_eq!(ci.sizes, Some(vec![Size::Small, Size::Stress]));
        assert_eq!((ci.threads, ci.time_in_all), (Some(2), Some(Duration::from_secs(300))));
    }

    #[test]
    fn all_errors_are_reported() {
        let text = "spec = \"checks\"\n[profile.ci]\nsize = \"smal\"\ntotal_tim = \"5m\"\nthreads = 0\nmemory = 3\n";
        let mistakes = parse_project(Source::file("quorate.toml", text)).unwrap_err();
        assert_eq!(mistakes.mistakes.len(), 5, "{mistakes}");
        assert!(mistakes.to_string().contains("did you mean `total_time`?"));
    }

    #[test]
    fn former_keys_mean_the_same_and_exclude_the_new_ones() {
        let former = profile_of("time = '1s'\ntime_in_all = '2s'").unwrap();
        assert_eq!(former, profile_of("max_time = '1s'\ntotal_time = '2s'").unwrap());
        assert_eq!(former.time, Some(Duration::from_secs(1)));

        let twice = profile_of("time = '1s'\nmax_time = '2s'").unwrap_err();
        assert!(twice.to_string().contains("unknown key `time`"), "{twice}");
    }

    fn profile_of(keys: &str) -> Result<Profile, Mistakes> {
        let project = parse_project(Source::file("quorate.toml", format!("[profile.ci]\n{keys}")))?;
        Ok(project.profiles["ci"].profile.clone())
    }
}
