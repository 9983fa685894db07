//! A counterexample in about ten lines: its cause, then a line for each step, without what the steps change.

use super::lines::{Lines, WIDTH};
use super::story::{event, happening, when};
use crate::system::{Action, PropertyKind};
use crate::trace::{Contrast, Ending, Step, Trace, outcome};

/// Formats a trace in short form. [`story`](super::story) also shows every state change.
pub fn brief(trace: &Trace) -> String {
    let mut lines = Lines::default();
    let verdict = format!("{} is {} {}", trace.property, trace.verdict.word(), when(trace));
    lines.paragraph(0, "", &format!("{verdict}: {}", trace.evidence));
    if let Some(cause) = trace.contrast.as_ref().and_then(|contrast| cause(contrast, &trace.steps)) {
        lines.paragraph(0, "", &format!("Without the deviation, {cause}."));
    }
    let loop_from = match trace.ending {
        Some(Ending::Loop { from, .. }) => Some(from),
        Some(Ending::Stop { .. } | Ending::Trap) | None => None,
    };
    for row in rows(&trace.steps, loop_from) {
        lines.line(&row);
    }
    match &trace.ending {
        Some(Ending::Loop { from, .. }) => {
            lines.line(&format!("       steps {} to {} repeat forever", from + 1, trace.steps.len()));
        }
        Some(Ending::Stop { .. }) => lines.line("       no step has to happen from here"),
        Some(Ending::Trap) => lines.line("       from here the goal is unreachable without a fault"),
        None if trace.kind == PropertyKind::NoDeadlock => lines.line("       only faults are possible from here"),
        None => {}
    }
    lines.finish()
}

/// How the run differs without the deviation.
fn cause(contrast: &Contrast, steps: &[Step]) -> Option<String> {
    match contrast {
        Contrast::AtStart => Some("the run starts in another state".to_owned()),
        Contrast::Otherwise { step, there } => {
            let (here, there) = (outcome(steps.get(step.checked_sub(1)?)?), outcome(there));
            let only = |these: &[String], those: &[String]| these.iter().find(|line| !those.contains(line)).cloned();
            let added = only(&there, &here).map(|effect| format!("step {step} has another effect: {effect}"));
            added.or_else(|| Some(format!("step {step} does not have this effect: {}", only(&here, &there)?)))
        }
        Contrast::NotPossible { step, .. } => Some(format!("step {step} is not possible")),
        Contrast::StillPossible { action } => Some(format!("the run could continue: {action}")),
        Contrast::Never => None,
    }
}

/// A row for each step; steps in which one message reaches several nodes, or several nodes send the same to one, share
/// a row.
fn rows(steps: &[Step], loop_from: Option<usize>) -> Vec<String> {
    let mut rows = Vec::new();
    let mut first = 0;
    while first < steps.len() {
        let shared = |next: usize| {
            steps
                .get(next)
                .filter(|_| Some(next) != loop_from)
                .and_then(|next| shared(&steps[first].action, &next.action))
        };
        let common = shared(first + 1);
        let end = (first + 1..).find(|next| common.is_none() || shared(*next) != common).unwrap_or(steps.len());
        let number = if end - first == 1 { format!("{end}") } else { format!("{}-{end}", first + 1) };
        let subject = match (common, &steps[first].action) {
            (Some(Shared::Sender), Action::Deliver { from, message, .. }) => {
                format!("{from} -> {}: {message}", names(&steps[first..end], Action::place))
            }
            (Some(Shared::Receiver), Action::Deliver { to, message, .. }) => {
                let senders = names(&steps[first..end], |action| action.message().map(|(from, _, _)| from));
                format!("{senders} -> {to}: {message}")
            }
            (_, action) => happening(action),
        };
        rows.push(cut(&format!("{number:>5}  {:9} {subject}", event(&steps[first].action))));
        first = end;
    }
    rows
}

/// What two deliveries of the same content have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shared {
    Sender,
    Receiver,
}

fn shared(one: &Action, other: &Action) -> Option<Shared> {
    match (one, other) {
        (Action::Deliver { from, to, message }, Action::Deliver { from: sender, to: receiver, message: content })
            if message == content =>
        {
            match (from == sender, to == receiver) {
                (true, false) => Some(Shared::Sender),
                (false, true) => Some(Shared::Receiver),
                (true, true) | (false, false) => None,
            }
        }
        _ => None,
    }
}

fn names(steps: &[Step], name: impl Fn(&Action) -> Option<&str>) -> String {
    steps.iter().filter_map(|step| name(&step.action)).collect::<Vec<_>>().join(", ")
}

/// Truncates a row to one line. The full story has the rest.
fn cut(row: &str) -> String {
    match row.char_indices().nth(WIDTH) {
        None => row.to_owned(),
        Some(_) => row.chars().take(WIDTH - 1).chain(['…']).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace::script::{acquire, deliver, instance, lease};

    #[test]
    fn a_counterexample_has_a_line_for_each_step() {
        let system = lease();
        let trace = Trace::of(&system, &system.path(), &instance(), 0);
        insta::assert_snapshot!(brief(&trace), @r"
        one-holder is violated after 7 steps: client0 and client1 hold the lease, both with token 1
            1  deliver   client0 -> server: Acquire { ttl_ms: 500 }
            2  LOST      server -> client1: Granted { token: 1, to: client0 }
            3  deliver   server -> client0: Granted { token: 1, to: client0 }
            4  CRASH     server
            5  restart   server
            6  deliver   client1 -> server: Acquire { ttl_ms: 500 }
            7  deliver   server -> client1: Granted { token: 1, to: client1 }
        ");
    }

    #[test]
    fn deliveries_of_the_same_content_share_a_line() {
        let step = |from: &str, to: &str| Step {
            action: deliver(from, to, &acquire()),
            changes: Vec::new(),
            sent: Vec::new(),
            lost: Vec::new(),
        };
        let steps = [step("a", "b"), step("a", "c"), step("d", "c"), step("e", "c"), step("e", "c")];
        let ends = |rows: Vec<String>| -> Vec<String> {
            rows.iter().map(|row| row.split(": ").next().unwrap_or_default().trim().to_owned()).collect()
        };
        assert_eq!(ends(rows(&steps, None)), ["1-2  deliver   a -> b, c", "3-5  deliver   d, e, e -> c"]);
        assert_eq!(ends(rows(&steps[..2], Some(1))), ["1  deliver   a -> b", "2  deliver   a -> c"]);
    }
}
