//! SARIF 2.1.0, for code scanning: a rule for each property, a result for each failure and caveat.
//!
//! A result is located at its changed line or else at its check in the spec, and its trace is a code flow. An expected violation is no result.
//! GitHub requires more than the standard: a location with columns for each result, description and help for each rule.

use indexmap::IndexMap;
use serde_json::{Value as Json, json};

use crate::account::{Account, Caveat, ChangeAccount, CheckAccount, Finding, OUT_OF_TIME, failure_text, trace_of};
use crate::exit::Exit;
use crate::run::against::Place;
use crate::run::{CheckConclusion, CheckOutcome, Failure};
use crate::spec::CheckRequest;
use crate::trace::standstill;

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

pub(in crate::report) fn report(account: &Account<'_>) -> String {
    let run = &account.run;
    let mut rules = Rules::default();
    for outcome in run.checks.iter().filter_map(|checked| Some((checked, checked.outcome()?))) {
        let (checked, outcome) = outcome;
        for card in &outcome.properties {
            rules.ix(&format!("{}/{}", checked.check.instance.protocol, card.name), &card.about);
        }
    }
    let mut all: Vec<Json> = account.changes.iter().map(|change| of_change(account, change, &mut rules)).collect();
    for check in account.failures_first() {
        if !check.is_explained {
            all.extend(results(check, &mut rules));
        }
        all.extend(check.notable().map(|caveat| of_caveat(&check.result.check, caveat, &mut rules)));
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

fn results(of_check: &CheckAccount<'_>, rules: &mut Rules) -> Vec<Json> {
    let checked = of_check.result;
    let check = &checked.check;
    let of_run = |rules: &mut Rules, word: &str, sentence: &str| {
        let rule = rules.ix(&format!("quorate/{word}"), "A check could not be run");
        vec![result(check, rules, rule, "error", word, sentence, None)]
    };
    match &checked.conclusion {
        CheckConclusion::Unsupported(unsupported) => {
            let (word, sentence) = checked.conclusion.error().unwrap_or_default();
            let rule = rules.ix(&format!("quorate/{word}"), "The model does only what quorate can explore");
            let mut result = result(check, rules, rule, "error", word, &sentence, of_check.findings().first());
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
            outcome.failures.iter().map(|failure| of_failure(of_check, outcome, failure, rules)).collect()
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
    let mut result = result(check, rules, rule, level, &change.word.to_lowercase(), "", change.finding.as_ref());
    result["message"] = message(&format!("{}\n{}", change.title, change.lines().join("\n")));
    if let Some(Place { file, line, .. }) = change.place {
        let region = json!({ "startLine": line, "startColumn": 1, "endLine": line + 1, "endColumn": 1 });
        result["locations"] =
            json!([{ "physicalLocation": { "artifactLocation": { "uri": uri(file) }, "region": region } }]);
        let checks = change.check_ixs.iter().map(|ix| &account.run.checks[*ix].check);
        let places: IndexMap<_, _> =
            checks.filter_map(|check| Some((check.place.as_ref()?, location(check)))).collect();
        result["relatedLocations"] = places.into_values().collect();
    }
    result
}

fn of_caveat(check: &CheckRequest, caveat: &Caveat, rules: &mut Rules) -> Json {
    let rule = rules.ix(&format!("quorate/{}", caveat.kind.name()), caveat.kind.meaning());
    // The sentence distinguishes the caveats of one check.
    let mut result = result(check, rules, rule, caveat.level.word(), &caveat.sentence, &caveat.text(), None);
    // Without a spec, the check has no place of its own.
    if let (Some(lines), None) = (&caveat.lines, &check.place) {
        let file = std::path::Path::new(&check.instance.protocol).with_file_name(&lines.file);
        result["locations"][0]["physicalLocation"] = json!({
            "artifactLocation": { "uri": uri(&file.to_string_lossy()) },
            "region": { "startLine": lines.line, "endLine": lines.last_line },
        });
    }
    result
}

fn of_failure(of_check: &CheckAccount<'_>, outcome: &CheckOutcome, failure: &Failure, rules: &mut Rules) -> Json {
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
    result(check, rules, rule, level, failure.word(), &lines.join("\n"), finding)
}

fn result(
    check: &CheckRequest,
    rules: &Rules,
    rule_ix: usize,
    level: &str,
    word: &str,
    sentence: &str,
    finding: Option<&Finding<'_>>,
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
    if let Some(finding) = finding {
        result["codeFlows"] = json!([{
            "message": message(&finding.trace.claim),
            "threadFlows": [{ "locations": flow(check, finding) }],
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
fn flow(check: &CheckRequest, finding: &Finding<'_>) -> Vec<Json> {
    let place = location(check);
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
    flow.push(at(finding.trace.evidence.clone(), last, "essential"));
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
