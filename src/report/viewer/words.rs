//! Descriptions of steps.

use quorate_core::system::{Action, Meaning};
use quorate_core::trace::{Labels, Step};

/// Truncates a text to one line of `chars_max` characters.
pub(super) fn cut(text: &str, chars_max: usize) -> String {
    let flat = text.replace(char::is_control, " ");
    if flat.chars().count() <= chars_max {
        return flat;
    }
    flat.chars().take(chars_max - 1).chain(['…']).collect()
}

/// What a step is: what the model declares, or else the kind of its action.
pub(super) fn kind(action: &Action, labels: &Labels) -> &'static str {
    match labels.meaning(action) {
        _ if labels.is_without_nodes() => "action",
        Some(meaning) if meaning.is_fault() => "fault",
        Some(meaning) => meaning.word(),
        None => action.kind().basic().word(),
    }
}

/// The nodes and values of an action.
pub(super) fn subject(action: &Action, labels: &Labels) -> String {
    labels.action_of_design(action).unwrap_or_else(|| labels.action(action).subject())
}

/// The step in one sentence.
pub(super) fn sentence(step: &Step, labels: &Labels) -> String {
    if let Some(action) = labels.action_of_design(&step.action) {
        return action;
    }

    let action = labels.action(&step.action);
    let is_declared = labels.meaning(&step.action).is_some_and(|meaning| meaning != Meaning::Timeout);
    let what = match &action {
        Action::Deliver { from, to, message } if is_declared => format!("{from} to {to}: {message}"),
        Action::Deliver { from, to, message } => format!("{to} receives {message} from {from}"),
        Action::Duplicate { from, to, message } => {
            format!("{to} receives {message} from {from}, and a copy stays in flight")
        }
        Action::Drop { from, to, message } => format!("{message} from {from} to {to} is lost"),
        Action::Corrupt { from, to, message, arrives } => {
            format!("{message} from {from} reaches {to} as {arrives}")
        }
        Action::Timeout { node, timer: label }
        | Action::Choose { node, choice: label, .. }
        | Action::FailSave { node, choice: label }
            if is_declared =>
        {
            format!("{node}: {label}")
        }
        Action::Timeout { node, timer } => format!("a timer of {node} fires: {timer}"),
        Action::FailSave { node, choice } => {
            format!("a save of {node} returns an error: {choice}")
        }
        Action::Choose { node, key, choice } if key.is_empty() => format!("{node} chooses: {choice}"),
        Action::Choose { node, key, choice } => format!("{node} chooses {key} = {choice}"),
        Action::Restart { node } => format!("{node} restarts from its storage"),
        Action::Resume { node } => format!("{node} resumes"),
        Action::Heal => "the partition heals".to_owned(),
        Action::Tick => "time passes".to_owned(),
        Action::Crash { node } => format!("{node} crashes"),
        Action::LoseSave { node } => format!("{node} crashes, and its last save is lost"),
        Action::LoseSaves { node, saves } => format!("{node} crashes, and its last {saves} saves are lost"),
        Action::CrashWithin { node, step: begun, .. } => {
            format!("{node} crashes before the end of the step {begun} {}", action.progress())
        }
        Action::TearSave { node, storage } => format!("{node} crashes, and its storage is left as {storage}"),
        Action::Pause { node } => format!("{node} pauses"),
        Action::Partition { .. } => format!("the network is partitioned: {}", step.action.subject()),
        Action::Drift { node, ticks } => format!("the clock of {node} drifts by {ticks:+}"),
    };
    match step.sent.len() {
        0 => what,
        1 => format!(
            "{what}; it sends {} to {}",
            labels.message_to(&step.sent[0].to, &step.sent[0].message),
            step.sent[0].to
        ),
        sent => format!("{what}; {sent} messages are sent"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_cut_by_characters() {
        assert_eq!(cut("żółw\nidzie", 6), "żółw …");
        assert_eq!(cut("żółw", 4), "żółw");
    }
}
