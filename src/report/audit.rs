//! The results of `quorate audit`.

use std::fmt::Write as _;

use indexmap::IndexMap;
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::numbers::counted;
use super::style::{BAD, DOUBTFUL, FAINT, GOOD, NAME, paint};
use super::text::visible::visible;
use crate::exit::Exit;

/// The result of an audit of one protocol.
pub(crate) trait Audit {
    fn exit(&self) -> Exit;
    fn text(&self, protocol: &str, is_verbose: bool) -> String;
    fn json(&self, protocol: &str) -> Json;
}

/// What could have broken the properties that hold.
pub(crate) struct Vacuity {
    pub(crate) checks: Vec<Audited>,
    /// Properties that no deviation breaks, each with a check whose parameters or faults do.
    pub(crate) conditional: Vec<(String, String)>,
}

/// One instance of the correct protocol, run with each deviation.
#[derive(Default, Serialize)]
pub(crate) struct Audited {
    /// The name of its check.
    pub(crate) name: String,
    /// The properties that hold, and that a deviation breaks in the same instance.
    pub(crate) broken: Vec<Breaks>,
    /// Those that hold with every deviation, as far as it was searched.
    pub(crate) unbroken: Vec<String>,
    /// Those that are undecided even without a deviation.
    pub(crate) undecided: Vec<String>,
    /// Whether a limit stopped a search with a deviation.
    pub(crate) was_cut: bool,
}

/// A deviation that breaks a property.
#[derive(Serialize)]
pub(crate) struct Breaks {
    pub(crate) property: String,
    pub(crate) deviation: String,
    pub(crate) steps: u32,
}

/// One property in all checks.
#[derive(Default)]
struct Row<'a> {
    broken: Vec<&'a Breaks>,
    unbroken_in: Vec<&'a Audited>,
    undecided_count: usize,
    violated_in: Option<&'a str>,
}

impl Row<'_> {
    fn exit(&self) -> Exit {
        if !self.broken.is_empty() || self.violated_in.is_some() {
            Exit::Expected
        } else if self.undecided_count > 0 || self.unbroken_in.iter().any(|check| check.was_cut) {
            Exit::Undecided
        } else {
            Exit::Differs
        }
    }

    fn summary(&self) -> String {
        let checks = counted((self.broken.len() + self.unbroken_in.len()) as u64, "check");
        let summary = match (self.broken.iter().min_by_key(|breaks| breaks.steps), self.violated_in) {
            (Some(Breaks { deviation, steps, .. }), _) => {
                let style = if self.unbroken_in.is_empty() { GOOD } else { DOUBTFUL };
                let example = paint(FAINT, format!("`{deviation}` in {}", counted((*steps).into(), "step")));
                format!("{}  {example}", paint(style, format!("broken in {} of {checks}", self.broken.len())))
            }
            (None, Some(check)) => paint(DOUBTFUL, format!("broken only by the setting of `{}`", visible(check))),
            (None, None) if self.exit() == Exit::Undecided => {
                paint(DOUBTFUL, format!("nothing breaks it within the limits, in {checks}"))
            }
            (None, None) => paint(BAD, format!("nothing breaks it, in {checks}")),
        };
        match self.undecided_count {
            0 => summary,
            count => format!("{summary}; undecided in {count} more"),
        }
    }
}

impl Vacuity {
    /// The properties that no deviation breaks in any check.
    pub(crate) fn unbroken(&self) -> Vec<String> {
        self.rows().into_iter().filter(|(_, row)| row.broken.is_empty()).map(|(name, _)| name.to_owned()).collect()
    }

    fn rows(&self) -> IndexMap<&str, Row<'_>> {
        let mut rows: IndexMap<&str, Row<'_>> = IndexMap::new();
        for check in &self.checks {
            check.broken.iter().for_each(|breaks| rows.entry(&breaks.property).or_default().broken.push(breaks));
            check.unbroken.iter().for_each(|property| rows.entry(property).or_default().unbroken_in.push(check));
            check.undecided.iter().for_each(|property| rows.entry(property).or_default().undecided_count += 1);
        }
        for (property, check) in &self.conditional {
            rows.entry(property).or_default().violated_in = Some(check);
        }
        rows
    }
}

impl Audit for Vacuity {
    fn exit(&self) -> Exit {
        self.rows().values().map(Row::exit).fold(Exit::Expected, Exit::and)
    }

    fn text(&self, protocol: &str, is_verbose: bool) -> String {
        let rows = self.rows();
        let width = rows.keys().map(|name| name.len()).max().unwrap_or_default();
        let mut text = format!("{}\n", paint(NAME, protocol));
        for (property, row) in rows {
            let _ = writeln!(text, "  {property:width$}  {}", row.summary());
            for check in row.unbroken_in.iter().filter(|_| is_verbose) {
                let _ = writeln!(text, "  {:width$}    not in `{}`", "", visible(&check.name));
            }
        }
        text + "\n"
    }

    fn json(&self, protocol: &str) -> Json {
        let conditional =
            self.conditional.iter().map(|(property, check)| json!({ "property": property, "check": check }));
        json!({ "protocol": protocol, "checks": self.checks, "conditional": conditional.collect::<Json>() })
    }
}

/// What happens just beyond the bounds of some checks.
pub(crate) struct Beyond {
    pub(crate) neighbours: Vec<Neighbour>,
}

/// A check with one larger parameter or one more fault.
#[derive(Serialize)]
pub(crate) struct Neighbour {
    pub(crate) check: String,
    pub(crate) change: String,
    /// Whether the search decided every property.
    pub(crate) complete: bool,
    pub(crate) violations: Vec<Violation>,
    /// The command that checks it.
    pub(crate) command: String,
}

/// A property that a neighbour violates.
#[derive(Serialize)]
pub(crate) struct Violation {
    pub(crate) property: String,
    pub(crate) steps: u32,
    /// A check that expects such a violation.
    pub(crate) documented_by: Option<String>,
}

impl Audit for Beyond {
    fn exit(&self) -> Exit {
        let mut violations = self.neighbours.iter().flat_map(|neighbour| &neighbour.violations);
        if violations.all(|violation| violation.documented_by.is_some()) { Exit::Expected } else { Exit::Differs }
    }

    fn text(&self, protocol: &str, is_verbose: bool) -> String {
        let mut text = String::new();
        for neighbours in self.neighbours.chunk_by(|one, next| one.check == next.check) {
            let (tried, check) = (counted(neighbours.len() as u64, "neighbour"), visible(&neighbours[0].check));
            let complete = neighbours.iter().filter(|neighbour| neighbour.complete).count();
            let _ = writeln!(text, "{}  {tried} of `{check}`, {complete} searched completely", paint(NAME, protocol));
            for Neighbour { change, violations, command, .. } in neighbours {
                for Violation { property, steps, documented_by } in violations {
                    let found = format!("{change}: {property} is violated in {}", counted((*steps).into(), "step"));
                    let _ = match documented_by {
                        Some(check) if is_verbose => writeln!(text, "  {found}, as in `{}`", visible(check)),
                        Some(_) => Ok(()),
                        None => writeln!(text, "  {}\n    {command} --property {property}", paint(BAD, found)),
                    };
                }
            }
        }
        text
    }

    fn json(&self, protocol: &str) -> Json {
        json!({ "protocol": protocol, "neighbours": self.neighbours })
    }
}
