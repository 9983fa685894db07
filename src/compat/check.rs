//! The released check. Its tags also hold its former names, its kind of search, what it knowingly does not test, and
//! the warnings and the census of its search.

use indexmap::IndexMap;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::cluster::Instance;
use crate::engine::{Limits, Method, StopWhen};
use crate::model::Reductions;
use crate::spec::{Cell, CheckRequest, Expected, Lock, Size};
use crate::system::{FairnessOverride, PropertyCard};

// The tags of a spec cannot contain a colon.
pub(super) const ALIAS: &str = "alias:";
pub(super) const SEARCH: &str = "search:";
const NOT_TESTED: &str = "not-tested:";
const SKIPPED: &str = "skipped:";
const SCENARIO: &str = "scenario:";
const LEVELS: &str = "levels:";
pub(super) const WARNING: &str = "warning:";
pub(super) const CENSUS: &str = "census:";

/// One instance of a protocol, with the expected verdicts.
#[derive(Clone, Debug, PartialEq)]
pub struct Check {
    /// The name, unique in its file. For a cell, the name of the sweep followed by the cell's label.
    pub name: String,
    /// The file and line that define it. `None` if it was built from command-line options.
    pub place: Option<(String, usize)>,
    /// Its position in a sweep, if it is a cell of one.
    pub cell: Option<Cell>,
    /// How long it may take.
    pub size: Size,
    /// Tags for selecting it, followed by `alias:NAME` for each of its [aliases](Self::aliases), and by `search:WORD` if it
    /// names a [method](Self::method). After a search,
    /// entries for its [warnings](crate::run::Checked::warnings) follow.
    pub tags: Vec<String>,
    /// The instance to search.
    pub instance: Instance,
    /// The limits of the search.
    pub limits: Limits,
    /// Overrides the fairness that the properties declare.
    pub fairness: FairnessOverride,
    /// The reductions to apply.
    pub reductions: Reductions,
    /// Whether the check passes if a limit leaves a property undecided.
    pub undecided_allowed: bool,
    /// The expected verdicts, by property name.
    pub expect: IndexMap<String, Expected>,
    /// For expected violations: the steps that the counterexample must contain, in this order. Other steps may come
    /// between them. Each is a pattern for the text of an [`Action`](crate::system::Action), such as `crash acceptor*`
    /// or `deliver *Promise*`.
    pub shapes: IndexMap<String, Vec<String>>,
    /// The counts recorded by an earlier run.
    pub lock: Option<Lock>,
    /// The source of a published count or trace length.
    pub source: Option<String>,
}

impl Check {
    /// The expected verdict of a property.
    pub fn expected(&self, property: &PropertyCard) -> Expected {
        CheckRequest::from(self).expected(property)
    }

    /// The expected verdict of a property that a reduction does not preserve. Any verdict passes unless the check names
    /// one.
    pub fn expected_of_unpreserved(&self, property: &PropertyCard) -> Expected {
        CheckRequest::from(self).expected_of_unpreserved(property)
    }

    /// When the search may stop early: once it has every expected finding, provided that one is a violation and no
    /// other expectation needs a complete search.
    pub fn stop_when(properties: &[PropertyCard], expect: &[Expected]) -> StopWhen {
        CheckRequest::stop_when(properties, expect)
    }

    /// Its former names, oldest first. They keep command lines and checkpoints working after a rename.
    pub fn aliases(&self) -> impl Iterator<Item = &str> {
        self.tags.iter().filter_map(|tag| tag.strip_prefix(ALIAS))
    }

    /// Its oldest name, which names its checkpoint folder.
    pub fn original_name(&self) -> &str {
        self.aliases().next().unwrap_or(&self.name)
    }

    /// Whether its name or an alias matches a [pattern](crate::spec::is_like).
    pub fn is_named(&self, pattern: &str) -> bool {
        CheckRequest::from(self).is_named(pattern)
    }

    /// The kind of search that it asks for, if any.
    pub fn method(&self) -> Option<Method> {
        let word = self.tags.iter().find_map(|tag| tag.strip_prefix(SEARCH))?;
        Method::KEYWORDS.iter().copied().find(|(other, _)| *other == word).map(|(_, method)| method)
    }

    /// Asks for a kind of search.
    pub fn set_method(&mut self, method: Method) {
        self.tags.retain(|tag| !tag.starts_with(SEARCH));
        self.tags.push(SEARCH.to_owned() + method.word());
    }

    /// The values in the tags with this prefix.
    pub(super) fn decoded<T: DeserializeOwned>(&self, prefix: &str) -> Vec<T> {
        self.tags.iter().filter_map(|tag| serde_json::from_str(tag.strip_prefix(prefix)?).ok()).collect()
    }

    pub(super) fn encode(&mut self, prefix: &str, value: &impl Serialize) {
        self.tags.push(prefix.to_owned() + &serde_json::to_string(value).expect("it is plain data"));
    }
}

pub(super) fn is_plain(tag: &str) -> bool {
    ![ALIAS, SEARCH, NOT_TESTED, SKIPPED, SCENARIO, LEVELS, WARNING, CENSUS]
        .iter()
        .any(|prefix| tag.starts_with(prefix))
}

pub(super) fn requests(checks: &[Check]) -> Vec<CheckRequest> {
    checks.iter().map(CheckRequest::from).collect()
}

pub(super) fn released(requests: Vec<CheckRequest>) -> Vec<Check> {
    requests.into_iter().map(Check::from).collect()
}

impl From<&Check> for CheckRequest {
    fn from(check: &Check) -> Self {
        let aliases = check.aliases().map(str::to_owned).collect();
        let method = check.method();
        let not_tested = check.decoded::<(String, String)>(NOT_TESTED).into_iter().collect();
        let levels = check.decoded(LEVELS).pop().unwrap_or_default();
        let Check {
            name,
            place,
            cell,
            size,
            instance,
            limits,
            fairness,
            reductions,
            undecided_allowed,
            expect,
            shapes,
            lock,
            source,
            mut tags,
        } = check.clone();
        tags.retain(|tag| is_plain(tag));
        #[expect(clippy::disallowed_methods, reason = "a released check has a whole instance")]
        let instance = crate::spec::Resolved::recorded(instance);
        Self {
            name,
            place,
            cell,
            size,
            instance,
            limits,
            fairness,
            reductions,
            undecided_allowed,
            expect,
            shapes,
            lock,
            source,
            tags,
            aliases,
            method,
            not_tested,
            levels,
            scenario: check.decoded(SCENARIO).pop(),
            skipped: check.decoded(SKIPPED),
            selected: Vec::new(),
            has_borrowed_instance: false,
            named_in_expect: Vec::new(),
            inherited: Default::default(),
            programs: None,
        }
    }
}

impl From<CheckRequest> for Check {
    fn from(request: CheckRequest) -> Self {
        let CheckRequest {
            name,
            place,
            cell,
            size,
            instance,
            limits,
            fairness,
            reductions,
            undecided_allowed,
            expect,
            shapes,
            lock,
            source,
            mut tags,
            aliases,
            method,
            not_tested,
            levels,
            skipped,
            scenario,
            selected: _,
            has_borrowed_instance: _,
            named_in_expect: _,
            inherited: _,
            programs: _,
        } = request;
        let instance = instance.to_instance();
        tags.extend(method.map(|method| SEARCH.to_owned() + method.word()));
        tags.extend(aliases.iter().map(|alias| ALIAS.to_owned() + alias));
        tags.extend((!levels.is_empty()).then(|| format!("{LEVELS}{}", serde_json::json!(levels))));
        tags.extend(scenario.map(|scenario| format!("{SCENARIO}{}", serde_json::json!(scenario))));
        tags.extend(skipped.iter().map(|name| format!("{SKIPPED}{}", serde_json::json!(name))));
        tags.extend(not_tested.iter().map(|pair| format!("{NOT_TESTED}{}", serde_json::json!(pair))));
        Self {
            name,
            place,
            cell,
            size,
            instance,
            limits,
            fairness,
            reductions,
            undecided_allowed,
            expect,
            shapes,
            lock,
            source,
            tags,
        }
    }
}
