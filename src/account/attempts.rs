//! What is known of undecided properties, and why each search has left them so.

use super::caveat::Caveat;
use crate::caveats::Kind;
use crate::engine::{Attempt, Method, StopReason, Verdict};
use crate::model::NetworkKind;
use crate::run::CheckOutcome;
use crate::spec::Expected;
use crate::text::numbers::{count, counted};
use crate::text::shell::shell_word;

/// More properties than this are only counted.
const NAMES_MAX: usize = 3;

/// How deep the search for an undecided property was complete. The text starts with a semicolon.
pub(crate) fn clear(outcome: &CheckOutcome, property_ix: usize) -> String {
    let kind = outcome.properties[property_ix].kind;
    let found = if kind.is_witness() { "not reached" } else { "no violation" };
    let steps = outcome.decisions.clear_steps(property_ix, kind);
    steps.map(|steps| format!("; {found} in the first {}", counted(steps.into(), "step"))).unwrap_or_default()
}

/// A note for each search, if the check lacks a verdict that it has asked for.
pub(super) fn notes(outcome: &CheckOutcome, network: NetworkKind) -> Vec<Caveat> {
    let is_missing = |ix: usize| {
        outcome.expected[ix] != Expected::Anything
            && matches!(outcome.verdict(ix), Verdict::Undecided(reason) if reason != StopReason::Stopped)
    };
    if !(0..outcome.properties.len()).any(is_missing) {
        return Vec::new();
    }
    let kind = |attempt: &Attempt| match attempt {
        Attempt::KeptOut { .. } | Attempt::Saved { .. } => Kind::Remedy,
        // The user has chosen this search, so its reason is the result.
        _ if outcome.decisions.first().method != Method::Full => Kind::Remedy,
        _ => Kind::Attempt,
    };
    let attempts = outcome.decisions.attempts().iter();
    let notes = attempts.clone().map(|attempt| Caveat::new(kind(attempt), sentence(attempt)));
    notes.chain(attempts.filter_map(|attempt| on_duplicates(attempt, network))).collect()
}

/// The reduced search lets each message arrive again and in any order, so its findings are runs of that network.
fn on_duplicates(attempt: &Attempt, network: NetworkKind) -> Option<Caveat> {
    let Attempt::Unconfirmed { search: Method::Reduced, properties } = attempt else { return None };
    let how = match network {
        NetworkKind::Unordered => "twice",
        NetworkKind::Fifo => "twice or out of order",
        NetworkKind::Duplicating => return None,
    };
    let sentence = format!(
        "the reduced search found a run for {} that may need a message to arrive {how}; look for it with --network \
         duplicating. Handlers that tolerate it make a proof much faster",
        named(properties)
    );
    Some(Caveat::new(Kind::Remedy, sentence))
}

fn sentence(attempt: &Attempt) -> String {
    let (search, what) = match attempt {
        Attempt::Walked { walks, general_walks } => {
            let all = format!("{} found nothing for the undecided properties", counted(*walks, "random walk"));
            if walks == general_walks {
                return all;
            }
            return format!("{all}; {} of them checked every kind of property", count(*general_walks));
        }
        Attempt::KeptOut { setting } => return format!("only the full search ran, because of {setting}"),
        Attempt::Saved { folder } => {
            return format!("to continue, repeat the command with --resume {}", shell_word(folder));
        }
        Attempt::Declined { search, reason } => (search, format!("does not apply: {reason}")),
        Attempt::GaveUp { search, reason } => (search, format!("gives up: {reason}")),
        Attempt::OutOfScope { search, scope, properties } => {
            (search, format!("leaves out {}: it takes only {scope}", named(properties)))
        }
        Attempt::Unconfirmed { search, properties } => (
            search,
            format!("cannot decide {}: the runs that it found do not replay in the real system", named(properties)),
        ),
        Attempt::Unfinished { search, states, lacks_memory } => {
            let end = if *lacks_memory { "ran out of memory" } else { "was not finished" };
            // It has no count of states while it learns the steps of the nodes.
            (search, if *states > 1 { format!("{end} after {} states", count(*states)) } else { end.to_owned() })
        }
    };
    format!("the {} search {what}", search.word())
}

fn named(properties: &[String]) -> String {
    if properties.len() <= NAMES_MAX { properties.join(", ") } else { format!("{} properties", properties.len()) }
}
