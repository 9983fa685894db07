//! Markdown for a comment on a pull request: verdict, cause, diagram, steps, and the command to replay them.

use quorate_core::trace::{Labels, story_labelled};

use super::ReplayedTrace;
use super::mermaid::mermaid;
use crate::account::Cause;
use crate::program;
use crate::text::markdown::{escaped, longest_run};

/// The most characters of a comment. GitHub accepts 65,536; the rest is left for the user's own text.
pub(crate) const LIMIT_CHARS: usize = 60_000;

/// The trace as a comment. If it is too long, the diagram is dropped first, then the middle of the steps.
pub(super) fn markdown(replayed: ReplayedTrace<'_>) -> String {
    let labels = replayed.labels();
    let story = story_labelled(replayed.trace, &labels);
    let diagram = mermaid(replayed.trace, &labels);
    let text = |diagram, story: &str| compose(replayed, &labels, diagram, story);
    let mut texts = [Some(diagram), None].into_iter().map(|diagram| text(diagram, &story));
    texts
        .find(|text| text.chars().count() <= LIMIT_CHARS)
        .unwrap_or_else(|| text(None, &shortened(&story, LIMIT_CHARS.saturating_sub(text(None, "").chars().count()))))
}

fn compose(replayed: ReplayedTrace<'_>, labels: &Labels, diagram: Option<String>, story: &str) -> String {
    let trace = replayed.trace;
    let steps = trace.steps.len();
    let plural = if steps == 1 { "" } else { "s" };
    let verdict = match labels.refusal() {
        Some(_) => escaped(&labels.verdict(trace).0),
        None => format!("`{}` is {}", trace.property, trace.verdict.word()),
    };
    let mut text = format!(
        "### {verdict} after {steps} step{plural}\n\n{}\n\n- **Claim:** {}\n- **Checked:** {}\n",
        escaped(labels.evidence(trace)),
        escaped(&trace.claim),
        escaped(&labels.setting(&trace.instance)),
    );
    if let Some(cause) = Cause::in_system(trace, labels, &[], replayed.system) {
        text += &format!("- **Cause:** {}\n", escaped(&cause.sentence));
    }
    if let Some(diagram) = diagram {
        text += &format!("\n```mermaid\n{diagram}```\n");
    }
    let fence = "`".repeat(longest_run(story, '`').max(2) + 1);
    text += &format!("\n<details><summary>Step by step</summary>\n\n{fence}text\n{story}{fence}\n\n</details>\n");
    text + &format!("\nAgain: `{} replay {}`\n", program::name(), replayed.code)
}

/// The first and last lines of a text, within `chars_max` characters.
fn shortened(text: &str, chars_max: usize) -> String {
    let lines: Vec<&str> = text.lines().collect();
    let half = chars_max.saturating_sub(80) / 2;
    let fitting = |lines: &mut dyn Iterator<Item = &&str>| {
        let mut chars = 0;
        lines.take_while(|line| (chars += line.chars().count() + 1, chars <= half).1).count()
    };
    let head = fitting(&mut lines.iter());
    let tail = fitting(&mut lines.iter().rev());
    let gone = lines.len().saturating_sub(head + tail);
    let note = format!("… {gone} lines are left out: the trace file has all steps …");
    let kept = lines[..head].iter().copied().chain([note.as_str()]).chain(lines[lines.len() - tail..].iter().copied());
    kept.map(|line| format!("{line}\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_text_keeps_its_two_ends() {
        let text: String = (0..10_000).map(|ix| format!("line {ix} ö\n")).collect();
        let short = shortened(&text, 2_000);
        assert!(short.chars().count() <= 2_000 && short.chars().count() > 1_800);
        assert!(short.starts_with("line 0 ö\n") && short.ends_with("line 9999 ö\n"));
        assert!(short.contains("lines are left out"));
    }
}
