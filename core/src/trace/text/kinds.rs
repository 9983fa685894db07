//! Which timers are printed as timeouts.
//!
//! Models use timers for all that a node does by itself, also for a user's request or a background job. `local` is true of
//! every such step. `timeout` says more, so it needs the model's own word for it.

use crate::system::Action;
use crate::trace::Labels;

/// Beginnings of words that speak of time.
const OF_TIME: [&str; 12] =
    ["time", "expir", "deadline", "due", "overdue", "late", "wake", "retr", "resend", "give", "tick", "silen"];

/// Whether this is a timer with a label of the protocol, and neither the label nor the timer's name speaks of time.
#[doc(hidden)]
pub fn is_local(action: &Action, labels: &Labels) -> bool {
    let (Action::Timeout { timer, .. }, Action::Timeout { timer: label, .. }) = (action, labels.action(action)) else {
        return false;
    };
    labels.is_own(action) && !speaks_of_time(&format!("{timer} {label}"))
}

fn speaks_of_time(text: &str) -> bool {
    let text = text.to_lowercase();
    text.split(|letter: char| !letter.is_alphabetic()).any(|word| OF_TIME.iter().any(|stem| word.starts_with(stem)))
}
