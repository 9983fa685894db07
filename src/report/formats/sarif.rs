//! SARIF 2.1.0, for code scanning: a rule for each property, a result for each failure and caveat.
//!
//! A result is located at its line in the model or else at its check, and its trace is a code flow. An expected
//! violation is no result.
//!
//! GitHub requires more than the standard: a location with columns for each result, description and help for each rule.

use std::path::Path;

use indexmap::IndexMap;
use quorate_core::exit::Exit;
use quorate_core::sort::Arrange;
use quorate_core::trace::{Trace, standstill};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::account::{
    Account, ChangeAccount, CheckAccount, Finding, OUT_OF_TIME, Overall, ReportedCaveat, failure_text, trace_of,
};
use crate::program::CodeOrigin;
use crate::report::origin;
use crate::run::{CheckConclusion, CheckOutcome, Failure};
use crate::spec::CheckRequest;
use crate::text::visible::with_visible_marks;

const SCHEMA: &str = "https://json.schemastore.org/sarif-2.1.0.json";
/// GitHub rejects a file with more results.
const RESULTS_MAX: usize = 25_000;
/// GitHub shows so many steps of a flow, and rejects a file with ten times as many.
const FLOW_MAX: usize = 1_000;
/// GitHub shows so many locations of a result, and rejects a file with ten times as many.
const LOCATIONS_MAX: usize = 100;
/// GitHub's limits for the texts of a rule.
const NAME_CHARS_MAX: usize = 255;
const DESCRIPTION_CHARS_MAX: usize = 1_024;

/// A check, and the lines that a result about it points at.
struct Site<'a> {
    check: &'a CheckRequest,
    model_file: Option<&'a str>,
    lines: Option<Json>,
}

impl<'a> Site<'a> {
    fn of(account: &'a Account<'_>, check: &'a CheckRequest) -> Self {
        let model_file = account.model_files.get(check.instance.protocol.as_str()).map(String::as_str);
        Self { check, model_file, lines: None }
    }

    /// Points at lines of a file, whose path begins in the folder of the model.
    fn in_model(&self, lines: Option<(&str, u32, u32)>) -> Self {
        let lines = self.model_file.zip(lines).map(|(model, (file, first, last))| {
            location(&Path::new(model).with_file_name(file).to_string_lossy(), first as usize, last as usize)
        });
        Self { lines, ..*self }
    }

    /// The `[[check]]` line in the spec.
    fn in_spec(&self) -> Option<Json> {
        let (file, line) = self.check.place.as_ref()?;
        Some(location(file, *line, *line))
    }

    /// A protocol in Rust has no file. Without a spec it is reported at `Cargo.toml`.
    fn location(&self) -> Json {
        let known = self.lines.clone().or_else(|| self.in_spec());
        known.unwrap_or_else(|| location(self.model_file.unwrap_or("Cargo.toml"), 1, 1))
    }
}

/// The rules by their ids, in order of first use.
#[derive(Default, Serialize, Deserialize)]
struct Rules(IndexMap<String, Json>);

impl Rules {
    /// Returns the index of a rule, and adds the rule if it is new.
    fn ix(&mut self, id: &str, about: &str) -> usize {
        if let Some(ix) = self.0.get_index_of(id) {
            return ix;
        }

        let description = description(if about.trim().is_empty() { id } else { about });
        let rule = json!({
            "id": id,
            "name": id.chars().take(NAME_CHARS_MAX).collect::<String>(),
            "shortDescription": description,
            "fullDescription": description,
            "help": message("Run `quorate check` to repeat the check, and `quorate explore` to open its trace."),
            "defaultConfiguration": { "level": "error" },
        });
        self.0.insert_full(id.to_owned(), rule).0
    }
}

#[derive(Serialize, Deserialize)]
pub(super) struct Content {
    rules: Rules,
    results: Vec<Json>,
    origins: Vec<(String, CodeOrigin)>,
}

pub(super) fn content(account: &Account<'_>) -> Content {
    let run = &account.run;
    let mut rules = Rules::default();
    for outcome in run.checks.iter().filter_map(|checked| Some((checked, checked.outcome()?))) {
        let (checked, outcome) = outcome;
        for card in &outcome.properties {
            rules.ix(&format!("{}/{}", checked.check.instance.protocol, card.name), &card.about);
        }
    }
    let (worse, milder) = account.changes_around_failures();
    let mut all: Vec<Json> = worse.iter().map(|change| of_change(account, change, &mut rules)).collect();
    for check in account.failures_first() {
        let site = Site::of(account, &check.result.check);
        if !check.is_explained && !check.repeats() {
            all.extend(results(&site, check, &mut rules));
        }
        all.extend(check.notable().map(|caveat| of_caveat(&site, caveat, &mut rules)));
    }
    all.extend(milder.iter().map(|change| of_change(account, change, &mut rules)));
    Content { rules, results: all, origins: account.owned_origins() }
}

/// The document has one run, because GitHub refuses several of one tool.
pub(super) fn render(contents: Vec<Content>, overall: Overall<'_>) -> String {
    let mut rules = IndexMap::new();
    let mut all = Vec::new();
    let mut origins = Vec::new();
    for content in contents {
        for (id, rule) in content.rules.0 {
            rules.entry(id).or_insert(rule);
        }
        all.extend(content.results);
        origins.extend(content.origins);
    }

    // Each program has numbered its own rules.
    for result in &mut all {
        result["ruleIndex"] = json!(result["ruleId"].as_str().and_then(|id| rules.get_index_of(id)));
    }
    if all.len() > RESULTS_MAX {
        all.arrange_by_key(|result| ["error", "warning", "note"].iter().position(|level| result["level"] == *level));
        all.truncate(RESULTS_MAX);
    }

    let is_successful = !matches!(overall.exit, Exit::Usage | Exit::Internal | Exit::Interrupted);
    let mut document = json!({
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": {
                "name": "quorate",
                "version": env!("CARGO_PKG_VERSION"),
                "semanticVersion": env!("CARGO_PKG_VERSION"),
                "rules": Vec::from_iter(rules.values()),
            } },
            "invocations": [{ "executionSuccessful": is_successful, "exitCode": overall.exit.code() }],
            "columnKind": "unicodeCodePoints",
            "results": all,
        }],
    });
    if !origins.is_empty() {
        document["runs"][0]["properties"] = json!({ "origins": origin::by_protocol(&origins) });
    }
    crate::text::document::text(&document)
}

fn results(site: &Site<'_>, of_check: &CheckAccount<'_>, rules: &mut Rules) -> Vec<Json> {
    let checked = of_check.result;
    let of_run = |rules: &mut Rules, word: &str, sentence: &str| {
        let rule = rules.ix(&format!("quorate/{word}"), "A check could not be run");
        vec![result(site, rules, rule, "error", word, sentence, None)]
    };
    match &checked.conclusion {
        CheckConclusion::Unsupported(unsupported) => {
            let (word, sentence) = checked.conclusion.error().unwrap_or_default();
            let rule = rules.ix(&format!("quorate/{word}"), "The model does only what quorate can explore");
            let place = unsupported.refusal.place();
            let site = site.in_model(place.map(|(file, line)| (file, line, line)));
            let mut result = result(&site, rules, rule, "error", word, &sentence, of_check.findings().first());
            if let (Some((file, line)), None) = (place, &site.lines) {
                result["relatedLocations"] = json!([location(file, line as usize, line as usize)]);
            }
            vec![result]
        }
        CheckConclusion::Rejected(_) | CheckConclusion::Panicked(_) => {
            let (word, sentence) = checked.conclusion.error().unwrap_or_default();
            of_run(rules, word, &sentence)
        }
        CheckConclusion::Skipped => Vec::new(),
        CheckConclusion::OutOfTime => of_run(rules, "out-of-time", OUT_OF_TIME),
        CheckConclusion::Searched(outcome) => {
            outcome.failures.iter().map(|failure| of_failure(site, of_check, outcome, failure, rules)).collect()
        }
    }
}

/// A change is located at its line, and its checks are related locations.
fn of_change(account: &Account<'_>, change: &ChangeAccount<'_>, rules: &mut Rules) -> Json {
    let check = &account.run.checks[change.check_ixs[0]].check;
    let rule = match &change.finding {
        Some(Finding { trace, .. }) => {
            rules.ix(&format!("{}/{}", check.instance.protocol, trace.property), &trace.claim)
        }
        None => rules.ix("quorate/changed", "The verdicts and counts are those of the base"),
    };
    let level = change.level.word();
    let lines = change.annotated().map(|(file, line)| location(file, line, line));
    let site = Site { lines, ..Site::of(account, check) };
    let mut result = result(&site, rules, rule, level, &change.word.to_lowercase(), "", change.finding.as_ref());
    result["message"] = message(&format!("{}\n{}", change.title, change.lines().join("\n")));
    if site.lines.is_some() {
        let checks = change.check_ixs.iter().map(|ix| &account.run.checks[*ix].check);
        let places: IndexMap<_, _> =
            checks.filter_map(|check| Some((check.place.as_ref()?, Site::of(account, check).in_spec()?))).collect();
        result["relatedLocations"] = places.into_values().take(LOCATIONS_MAX).collect();
    }
    result
}

fn of_caveat(site: &Site<'_>, caveat: &ReportedCaveat, rules: &mut Rules) -> Json {
    let rule = rules.ix(&format!("quorate/{}", caveat.kind.name()), caveat.kind.named().meaning());
    let site = site.in_model(caveat.lines.as_ref().map(|lines| (lines.file.as_str(), lines.line, lines.last_line)));
    // The sentence distinguishes the caveats of one check.
    result(&site, rules, rule, caveat.level.word(), &caveat.sentence, &caveat.text(), None)
}

fn of_failure(
    site: &Site<'_>,
    of_check: &CheckAccount<'_>,
    outcome: &CheckOutcome,
    failure: &Failure,
    rules: &mut Rules,
) -> Json {
    let check = &of_check.result.check;
    let card = failure.property_ix().map(|ix| &outcome.properties[ix]);
    let rule = match card {
        Some(card) => rules.ix(&format!("{}/{}", check.instance.protocol, card.name), &card.about),
        None if failure.word() == "no-return" => rules.ix("quorate/no-return", "Every handler returns"),
        None => rules.ix("quorate/count-moved", "The state count and depth match the lock"),
    };
    let level = if failure.exit() == Exit::Differs { "error" } else { "warning" };
    let finding = trace_of(outcome, failure).and_then(|trace| of_check.finding(trace));
    let mut lines = vec![failure_text(of_check.result, outcome, failure)];
    lines.extend(finding.into_iter().flat_map(Finding::explanation));
    let place = finding.and_then(|finding| finding.labels.finding()?.place());
    let site = site.in_model(place.map(|(file, line)| (file, line, line)));
    result(&site, rules, rule, level, failure.word(), &lines.join("\n"), finding)
}

fn result(
    site: &Site<'_>,
    rules: &Rules,
    rule_ix: usize,
    level: &str,
    word: &str,
    sentence: &str,
    finding: Option<&Finding<'_>>,
) -> Json {
    let check = site.check;
    let text = format!("{}: {}: {sentence}", check.instance.protocol, check.name);
    let id = &rules.0.keys()[rule_ix];
    let mut result = json!({
        "ruleId": id,
        "ruleIndex": rule_ix,
        "level": level,
        "kind": "fail",
        "message": message(&text),
        "locations": [site.location()],
        // Identifies the failure even after its line has moved.
        "partialFingerprints": { "quorateCheck/v1": format!("{id}|{}|{word}", check.name) },
    });
    if let (Some(_), Some(in_spec)) = (&site.lines, site.in_spec()) {
        result["relatedLocations"] = json!([in_spec]);
    }
    if let Some(finding) = finding {
        let Trace { claim, property, .. } = finding.trace;
        result["codeFlows"] = json!([{
            "message": message(if claim.is_empty() { property } else { claim }),
            "threadFlows": [{ "locations": flow(&site.location(), finding) }],
        }]);
    }
    result
}

/// A message. Single braces would be placeholders (SARIF 2.1.0, section 3.11.5).
fn message(text: &str) -> Json {
    json!({ "text": with_visible_marks(text).replace('{', "{{").replace('}', "}}") })
}

/// The start of a text that fits into the description of a rule, where each brace counts twice.
fn description(text: &str) -> Json {
    let mut count = 0;
    let fits = |character: &char| {
        count += 1 + usize::from(matches!(character, '{' | '}'));
        count <= DESCRIPTION_CHARS_MAX
    };
    message(&with_visible_marks(text).chars().take_while(fits).collect::<String>())
}

/// Whole lines, from 1.
fn location(file: &str, first: usize, last: usize) -> Json {
    json!({ "physicalLocation": {
        "artifactLocation": { "uri": uri(file) },
        "region": { "startLine": first, "startColumn": 1, "endLine": last + 1, "endColumn": 1 },
    } })
}

/// A location for each step, but for the middle of a long run. All are at `place`: steps have no source position.
fn flow(place: &Json, finding: &Finding<'_>) -> Vec<Json> {
    let at = |text: String, order: usize, importance: &str| {
        let mut location = place.clone();
        location["message"] = message(&text);
        json!({ "location": location, "executionOrder": order, "importance": importance })
    };
    let mut flow = vec![at("start".to_owned(), 1, "unimportant")];
    for (ix, step) in finding.steps().iter().enumerate() {
        let importance = if step.is_fault { "essential" } else { "important" };
        flow.push(at(format!("{}. {} {}", ix + 1, step.kind, step.text), ix + 2, importance));
    }
    for (word, text) in standstill(finding.trace, &finding.labels) {
        flow.push(at(format!("{word}: {text}"), flow.len() + 1, "essential"));
    }
    let last = flow.len() + 1;
    flow.push(at(finding.labels.evidence(finding.trace).to_owned(), last, "essential"));
    if flow.len() > FLOW_MAX {
        let middle = FLOW_MAX / 2 - 1..flow.len() - FLOW_MAX / 2;
        let gap = at(format!("{} steps are left out", middle.len()), middle.start + 1, "essential");
        flow.splice(middle, [gap]);
    }
    flow
}

/// Percent-encodes a path.
fn uri(file: &str) -> String {
    let mut uri = String::new();
    for byte in file.replace('\\', "/").bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~/".contains(&byte) {
            uri.push(char::from(byte));
        } else {
            uri += &format!("%{byte:02X}");
        }
    }
    uri
}
