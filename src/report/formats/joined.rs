//! One document from those that several programs have written for one command.
//!
//! Only the program that has a protocol can replay its runs, and name their steps. So each program renders its own checks,
//! and these functions join what they have rendered. The parts keep their order.

use quorate_core::exit::Exit;
use serde_json::{Value as Json, json};

use super::json::Ending;
use super::{junit, markdown};
use crate::account::Tone;
use crate::report::viewer::{PAGE_DATA_TAG, render_page};
use crate::text::document;

/// What is true of the command as a whole.
pub(crate) struct Whole<'a> {
    pub(crate) command: &'a str,
    pub(crate) exit: Exit,
    pub(crate) elapsed_us: u64,
}

/// Joins the documents of a format. `None` if there are none, or one is not as quorate writes it.
pub(crate) fn joined(format: &str, parts: &[String], whole: &Whole<'_>) -> Option<String> {
    parts.first()?;
    match format {
        "json" => of_json(parts, whole),
        "jsonl" => of_lines(parts, whole),
        "junit" => of_junit(parts, whole),
        "sarif" => of_sarif(parts, whole),
        "markdown" => of_markdown(parts, whole),
        "html" => of_pages(parts, whole),
        // Text and annotations are lines.
        _ => Some(parts.concat()),
    }
}

fn of_json(parts: &[String], whole: &Whole<'_>) -> Option<String> {
    let mut all = json!({});
    for part in parts {
        let mut part: Json = serde_json::from_str(part).ok()?;
        let earlier_count = all["checks"].as_array().map_or(0, Vec::len);
        part.get_mut("against").into_iter().for_each(|against| renumber(against, earlier_count));
        add_run(&mut all, part)?;
    }

    all["command"] = json!(whole.command);
    Some(document::text(&ended(all, whole)))
}

fn of_lines(parts: &[String], whole: &Whole<'_>) -> Option<String> {
    let mut text = String::new();
    let mut run = json!({});
    // The protocols that several programs have. No single origin is true of them.
    let mut ambiguous = Vec::new();
    for line in parts.iter().flat_map(|part| part.lines()) {
        let mut json: Json = serde_json::from_str(line).ok()?;
        if json["type"] == "run" {
            let earlier_count = run.get("checks").and_then(Json::as_u64).unwrap_or(0) as usize;
            for member in ["denied", "against"] {
                json.get_mut(member).into_iter().for_each(|value| renumber(value, earlier_count));
            }
            let origins = json["origins"].as_object().into_iter().flatten();
            let is_another = |name: &str, origin: &Json| run["origins"].get(name).is_some_and(|it| it != origin);
            ambiguous.extend(origins.filter(|(name, origin)| is_another(name, origin)).map(|(name, _)| name.clone()));
            add_run(&mut run, json)?;
        } else {
            text += &format!("{line}\n");
        }
    }

    if let Some(origins) = run.get_mut("origins").and_then(Json::as_object_mut) {
        origins.retain(|name, _| !ambiguous.contains(name));
    }
    Some(format!("{text}{}\n", ended(run, whole)))
}

/// Adds the lists and the counts of a run.
fn add_run(all: &mut Json, mut part: Json) -> Option<()> {
    // The only number that is no count.
    if all.get("version").is_some() {
        part.as_object_mut()?.shift_remove("version");
    }
    add(all, part);
    Some(())
}

fn ended(mut run: Json, whole: &Whole<'_>) -> Json {
    run["exit"] = json!(Ending::of(whole.exit));
    run["elapsed_us"] = json!(whole.elapsed_us);
    run
}

/// Appends lists, adds counts, and does so for each member of an object. Of other values the first stays.
fn add(all: &mut Json, part: Json) {
    match (all, part) {
        (Json::Object(all), Json::Object(part)) => {
            part.into_iter().for_each(|(name, value)| add(all.entry(name).or_insert(Json::Null), value));
        }
        (Json::Array(all), Json::Array(part)) => all.extend(part),
        (Json::Number(all), Json::Number(part)) => {
            *all = (all.as_u64().unwrap_or(0) + part.as_u64().unwrap_or(0)).into();
        }
        (all @ Json::Null, part) => *all = part,
        _ => {}
    }
}

/// Adds `offset` to each index of a check. Traces have the model's own fields, which may have the same names.
fn renumber(value: &mut Json, offset: usize) {
    match value {
        Json::Array(items) => items.iter_mut().for_each(|item| renumber(item, offset)),
        Json::Object(members) => {
            for (name, member) in members.iter_mut().filter(|(name, _)| *name != "trace") {
                if name == "check" || name == "checks" {
                    shift(member, offset);
                }
                renumber(member, offset);
            }
        }
        _ => {}
    }
}

/// Adds `offset` to an index, or to each in a list.
fn shift(value: &mut Json, offset: usize) {
    match value {
        Json::Array(items) => items.iter_mut().for_each(|item| shift(item, offset)),
        Json::Number(index) => *index = (index.as_u64().unwrap_or(0) + offset as u64).into(),
        _ => {}
    }
}

fn of_junit(parts: &[String], whole: &Whole<'_>) -> Option<String> {
    let mut counts = [0; 3];
    let mut suites = String::new();
    for part in parts {
        let (head, rest) = part.split_once("<testsuites ")?.1.split_once(">\n")?;
        for (name, count) in ["tests", "failures", "errors"].into_iter().zip(&mut counts) {
            *count += head.split_once(&format!(" {name}=\""))?.1.split('"').next()?.parse::<usize>().ok()?;
        }
        suites += rest.strip_suffix("</testsuites>\n")?;
    }
    Some(junit::document(counts, whole.elapsed_us, &suites))
}

/// It has one run, because GitHub refuses several of one tool.
fn of_sarif(parts: &[String], whole: &Whole<'_>) -> Option<String> {
    let mut parts = parts.iter().map(|part| serde_json::from_str::<Json>(part).ok());
    let mut all = parts.next()??;
    let run = all.pointer_mut("/runs/0")?;
    for part in parts {
        let mut other = part?.pointer_mut("/runs/0")?.take();
        let rules = run.pointer_mut("/tool/driver/rules")?.as_array_mut()?;
        for rule in other.pointer("/tool/driver/rules")?.as_array()? {
            rules.extend(rules.iter().all(|known| known["id"] != rule["id"]).then(|| rule.clone()));
        }
        for result in other["results"].as_array_mut()? {
            result["ruleIndex"] = json!(rules.iter().position(|rule| rule["id"] == result["ruleId"])?);
        }

        for member in ["results", "properties"] {
            other.get_mut(member).into_iter().for_each(|value| add(&mut run[member], value.take()));
        }
    }
    run["invocations"] = super::sarif::invocations(whole.exit);
    Some(document::text(&all))
}

fn of_markdown(parts: &[String], whole: &Whole<'_>) -> Option<String> {
    let bodies: Option<Vec<&str>> = parts.iter().map(|part| Some(part.split_once('\n')?.1)).collect();
    Some(format!("# quorate: {}\n{}", markdown::ending(whole.exit), bodies?.join("\n---\n")))
}

fn of_pages(parts: &[String], whole: &Whole<'_>) -> Option<String> {
    let mut all = json!({});
    let mut totals = Vec::new();
    let mut has_warnings = false;
    for part in parts {
        let mut page: Json = serde_json::from_str(part.split_once(PAGE_DATA_TAG)?.1.split_once("</script>")?.0).ok()?;
        let earlier_count = all["runs"].as_array().map_or(0, Vec::len);
        for list in ["/checks", "/summary/changes"] {
            page.pointer_mut(list)?.as_array_mut()?.iter_mut().for_each(|item| shift(&mut item["runs"], earlier_count));
        }
        totals.push(page["summary"]["totals"].as_str()?.to_owned());
        has_warnings |= page["summary"]["tone"] != json!(Tone::Good);
        add(&mut all, page);
    }

    let tone = Tone::of(whole.exit, has_warnings.into());
    all["summary"]["tone"] = json!(tone);
    all["summary"]["result"] = json!(super::html::result(whole.exit, tone));
    all["summary"]["totals"] = json!(totals.join(". "));
    Some(render_page(all["title"].as_str()?, &all.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_changes_of_a_later_part_keep_their_checks() {
        let part = json!({
            "version": 1,
            "checks": [{}, {}],
            "against": {
                "unchanged": 1,
                "changes": [{ "checks": [{ "check": 1 }] }],
                "edits": [{ "checks": [0], "regression": { "check": 0, "trace": { "check": 0 } } }],
            },
        });
        let whole = Whole { command: "", exit: Exit::Differs, elapsed_us: 0 };
        let all: Json = joined("json", &[part.to_string(), part.to_string()], &whole).unwrap().parse().unwrap();

        assert_eq!([&all["version"], &all["exit"]["code"], &all["against"]["unchanged"]], [1, 1, 2]);
        assert_eq!(all["against"]["changes"], json!([{ "checks": [{ "check": 1 }] }, { "checks": [{ "check": 3 }] }]));
        assert_eq!(
            all["against"]["edits"][1],
            json!({ "checks": [2], "regression": { "check": 2, "trace": { "check": 0 } } })
        );
    }
}
