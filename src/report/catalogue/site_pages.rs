//! The pages that only a site has, beside those of its protocols: their overview, and their counterexamples.

use quorate_core::cluster::Entry;
use quorate_core::sort::Arrange;
use quorate_core::trace::{Labels, Trace, outline_labelled, setting};

use super::pages::{code, ends, line, push, rows_of, spec_file, violated};
use crate::report::numbers::count;
use crate::spec::CheckRequest;
use crate::text::wrap::WIDTH;

/// A protocol and its checks.
pub(crate) type ProtocolChecks<'a> = (&'a dyn Entry, Vec<CheckRequest>);

/// The shortest counterexample of each check, with the trace of the property that [`property_to_show`](super::pages::property_to_show) names.
pub(crate) fn counterexample_page(entry: &dyn Entry, found: &[(&CheckRequest, &Trace)]) -> String {
    let card = entry.card();
    let mut page = format!("# {}: counterexamples\n\n", line(card.title));
    let name = card.name;
    let spec = spec_file(name, found.first().map(|(check, _)| *check));
    push(
        &mut page,
        format_args!(
            "Each is the shortest counterexample of a check; [the page of the protocol](../protocols/{name}.md) describes the \
             properties. To write the traces of a check to files, run `quorate check {spec} --name 'CHECK' --trace-dir \
             FOLDER`. `quorate explore FILE` opens a trace in the browser, and `quorate trace show FILE` prints what each step \
             changes.\n"
        ),
    );
    for (check, trace) in found {
        let name = line(&check.name);
        let claim = line(&trace.claim);
        let evidence = line(&trace.evidence);
        push(&mut page, format_args!("\n## {name}\n\n{}.\n\n", line(&setting(&check.instance))));
        push(&mut page, format_args!("{} is violated: {claim}. {evidence}.\n\n", code(&trace.property)));
        page += &fenced(&outline_labelled(trace, &Labels::of(trace, &[entry]), WIDTH));
    }
    page
}

/// A table with a row for each protocol: how many checks hold, what is violated, how many deviations are caught.
pub(crate) fn overview_page(documented: &[ProtocolChecks<'_>]) -> String {
    let rows = documented.iter().map(|(entry, checks)| {
        let card = entry.card();
        let properties = entry.properties();
        let plain = checks.iter().filter(|check| check.instance.deviations.is_empty());
        let (broken, whole): (Vec<&CheckRequest>, Vec<&CheckRequest>) =
            plain.filter(|check| ends(check)).partition(|check| !violated(check, &properties).is_empty());
        let caught = entry.deviations().iter().filter(|card| card.breaks.is_some()).count();
        let largest = checks.iter().filter_map(|check| check.lock).map(|lock| lock.states).max().unwrap_or_default();
        let mut fallen: Vec<String> =
            broken.iter().flat_map(|check| violated(check, &properties)).map(|card| code(&card.name)).collect();
        fallen.arrange();
        fallen.dedup();
        let fallen = if fallen.is_empty() { "—".to_owned() } else { fallen.join(", ") };
        let link = format!("[{}](protocols/{}.md)", line(card.title), card.name);
        [link, count(whole.len() as u64), fallen, count(caught as u64), count(largest)]
    });
    let heads = [
        "protocol",
        "checks that hold",
        "violated without a deviation",
        "deviations caught",
        "states of the largest check",
    ];
    rows_of(heads, rows)
}

/// A text as a block of code, between fences that it does not contain.
fn fenced(text: &str) -> String {
    let longest = text.split(|letter| letter != '`').map(str::len).max().unwrap_or_default();
    let fence = "`".repeat(longest.max(2) + 1);
    format!("{fence}text\n{text}{fence}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_cannot_close_its_fence() {
        assert_eq!(fenced("```\n"), "````text\n```\n````\n");
    }
}
