//! SARIF 2.1.0, for code scanning: a rule for each property, a result for each failure and warning.
//!
//! A result is located at its changed line or else at its check in the spec, and its trace is a code flow. An expected violation is no result.
//! GitHub requires more than the standard: a location with columns for each result, description and help for each rule.

use indexmap::IndexMap;
use serde_json::{Value as Json, json};

use crate::exit::Exit;
use crate::report::followup::message::{Message, messages};
use crate::report::problem::{OUT_OF_TIME, explanation, failures_first, trace_of};
use crate::report::run::RunResult;
use crate::run::against::Place;
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Failure, Warning};
use crate::spec::CheckRequest;
use crate::trace::{Labels, Trace};

const SCHEMA: &str = "https://json.schemastore.org/sarif-2.1.0.json";

/// The rules, in order of first use.
#[derive(Default)]
struct Rules {
    ids: Vec<String>,
    rules: Vec<Json>,
}

impl Rules {
    /// Returns the index of a rule, and adds the rule if it is new.
    fn ix(&mut self, id: &str, about: &str) -> usize {
        if let Some(ix) = self.ids.iter().position(|other| other == id) {
            return ix;
        }
        self.ids.push(id.to_owned());
        self.rules.push(json!({
            "id": id,
            "name": id,
            "shortDescription": message(about),
            "fullDescription": message(about),
            "help": message("Run `quorate check` to repeat the check, and `quorate explore` to open its trace."),
            "defaultConfiguration": { "level": "error" },
        }));
        self.ids.len() - 1
    }
}

pub(in crate::report) fn report(run: &RunResult<'_>) -> String {
    let mut rules = Rules::default();
    for outcome in run.checks.iter().filter_map(|checked| Some((checked, checked.outcome()?))) {
        let (checked, outcome) = outcome;
        for card in &outcome.properties {
            rules.ix(&format!("{}/{}", checked.check.instance.protocol, card.name), &card.about);
        }
    }
    let changes = messages(run);
    let mut all: Vec<Json> = changes.iter().map(|change| of_change(run, change, &mut rules)).collect();
    for checked in failures_first(run.checks) {
        match changes.iter().any(|change| change.explains(checked, run)) {
            true => all.extend(unexpected(checked).map(|warning| of_warning(&checked.check, warning, &mut rules))),
            false => all.extend(results(run, checked, &mut rules)),
        }
    }
    let document = json!({
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": {
                "name": "quorate",
                "version": env!("CARGO_PKG_VERSION"),
                "semanticVersion": env!("CARGO_PKG_VERSION"),
                "rules": rules.rules,
            } },
            "invocations": [{
                "executionSuccessful": !matches!(run.exit, Exit::Usage | Exit::Internal | Exit::Interrupted),
                "exitCode": run.exit.code(),
            }],
            "columnKind": "unicodeCodePoints",
            "results": all,
        }],
    });
    crate::text::document::text(&document)
}

fn results(run: &RunResult<'_>, checked: &CheckResult, rules: &mut Rules) -> Vec<Json> {
    let check = &checked.check;
    let of_run = |rules: &mut Rules, word: &str, sentence: &str| {
        let rule = rules.ix(&format!("quorate/{word}"), "A check could not be run");
        vec![result(check, rules, rule, "error", word, sentence, None)]
    };
    match &checked.conclusion {
        CheckConclusion::Unsupported(unsupported) => {
            let (word, sentence) = checked.conclusion.error().unwrap_or_default();
            let rule = rules.ix(&format!("quorate/{word}"), "The model does only what quorate can explore");
            let mut result = result(check, rules, rule, "error", word, &sentence, unsupported.trace.as_ref());
            if let Some((file, line)) = unsupported.refusal.place() {
                let place = json!({ "artifactLocation": { "uri": uri(file) }, "region": { "startLine": line } });
                result["relatedLocations"] = json!([{ "physicalLocation": place }]);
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
            let failures = outcome.failures.iter().map(|failure| of_failure(run, check, outcome, failure, rules));
            let mut results: Vec<Json> = failures.collect();
            results.extend(unexpected(checked).map(|warning| of_warning(check, warning, rules)));
            results
        }
    }
}

/// A change is located at its line, and its checks are related locations.
fn of_change(run: &RunResult<'_>, change: &Message<'_>, rules: &mut Rules) -> Json {
    let (check, trace) = (&change.checked.check, change.trace.as_ref().map(|(trace, _)| *trace));
    let rule = match trace {
        Some(trace) => rules.ix(&format!("{}/{}", check.instance.protocol, trace.property), &trace.claim),
        None => rules.ix("quorate/changed", "The verdicts and counts are those of the base"),
    };
    let level = match change.exit {
        Exit::Expected => "note",
        Exit::Undecided | Exit::Interrupted => "warning",
        _ => "error",
    };
    let mut result = result(check, rules, rule, level, "changed", "", trace);
    result["message"] = message(&format!("{}\n{}", change.title(), change.lines(run).join("\n")));
    if let Some(Place { file, line, .. }) = &change.change.place {
        let region = json!({ "startLine": line, "startColumn": 1, "endLine": line + 1, "endColumn": 1 });
        result["locations"] =
            json!([{ "physicalLocation": { "artifactLocation": { "uri": uri(file) }, "region": region } }]);
        let checks = change.change.checks.iter().map(|changed| &run.checks[changed.check_ix].check);
        let places: IndexMap<_, _> =
            checks.filter_map(|check| Some((check.place.as_ref()?, location(check)))).collect();
        result["relatedLocations"] = places.into_values().collect();
    }
    result
}

/// The warnings that the spec does not expect.
fn unexpected(checked: &CheckResult) -> impl Iterator<Item = &Warning> {
    checked.warnings().iter().filter(|warning| !warning.is_known())
}

fn of_warning(check: &CheckRequest, warning: &Warning, rules: &mut Rules) -> Json {
    let rule = rules.ix(&format!("quorate/{}", warning.word()), "A check tests everything that it names");
    // The sentence distinguishes the warnings of one check.
    let sentence = warning.to_string();
    result(check, rules, rule, warning.level(), &sentence, &sentence, None)
}

fn of_failure(
    run: &RunResult<'_>,
    check: &CheckRequest,
    outcome: &CheckOutcome,
    failure: &Failure,
    rules: &mut Rules,
) -> Json {
    let card = failure.property_ix().map(|ix| &outcome.properties[ix]);
    let rule = match card {
        Some(card) => rules.ix(&format!("{}/{}", check.instance.protocol, card.name), &card.about),
        None if failure.word() == "no-return" => rules.ix("quorate/no-return", "Every handler returns"),
        None => rules.ix("quorate/count-moved", "The state count and depth match the lock"),
    };
    let level = if failure.exit() == Exit::Differs { "error" } else { "warning" };
    let name = card.map(|card| format!("{}: ", card.name)).unwrap_or_default();
    let trace = trace_of(outcome, failure);
    let mut lines = vec![format!("{name}{failure}")];
    lines.extend(
        trace.into_iter().flat_map(|trace| explanation(trace, &Labels::of(trace, run.catalogue), run.catalogue)),
    );
    result(check, rules, rule, level, failure.word(), &lines.join("\n"), trace)
}

fn result(
    check: &CheckRequest,
    rules: &Rules,
    rule_ix: usize,
    level: &str,
    word: &str,
    sentence: &str,
    trace: Option<&Trace>,
) -> Json {
    let text = format!("{}: {}: {sentence}", check.instance.protocol, check.name);
    let id = &rules.ids[rule_ix];
    let mut result = json!({
        "ruleId": id,
        "ruleIndex": rule_ix,
        "level": level,
        "kind": "fail",
        "message": message(&text),
        "locations": [location(check)],
        // Identifies the failure even after its line has moved.
        "partialFingerprints": { "quorateCheck/v1": format!("{id}|{}|{word}", check.name) },
    });
    if let Some(trace) = trace {
        result["codeFlows"] = json!([{
            "message": message(&trace.claim),
            "threadFlows": [{ "locations": flow(check, trace) }],
        }]);
    }
    result
}

/// A message. Single braces would be placeholders (SARIF 2.1.0, section 3.11.5).
fn message(text: &str) -> Json {
    json!({ "text": text.replace('{', "{{").replace('}', "}}") })
}

/// The `[[check]]` line in the spec. A check from the command line has none, and is reported at `Cargo.toml`.
fn location(check: &CheckRequest) -> Json {
    let (file, line) = check.place.as_ref().map_or(("Cargo.toml", 1), |(file, line)| (file.as_str(), *line));
    json!({ "physicalLocation": {
        "artifactLocation": { "uri": uri(file) },
        "region": { "startLine": line, "startColumn": 1, "endLine": line, "endColumn": "[[check]]".len() + 1 },
    } })
}

/// A location for each step. All of them point to the check, because steps have no source position.
fn flow(check: &CheckRequest, trace: &Trace) -> Vec<Json> {
    let place = location(check);
    let at = |text: String, order: usize, importance: &str| {
        let mut location = place.clone();
        location["message"] = message(&text);
        json!({ "location": location, "executionOrder": order, "importance": importance })
    };
    let mut flow = vec![at("start".to_owned(), 1, "unimportant")];
    for (ix, step) in trace.steps.iter().enumerate() {
        let importance = if step.action.kind().is_fault() { "essential" } else { "important" };
        flow.push(at(format!("{}. {}", ix + 1, step.action), ix + 2, importance));
    }
    let last = flow.len() + 1;
    flow.push(at(trace.evidence.clone(), last, "essential"));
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
