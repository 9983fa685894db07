//! What is known of the undecided properties of a check, and why has each search left them so?
//!
//! An *attempt* records what one search has done for them. If a check runs out of time, its report may say:
//!
//! ```text
//! the reduced search was not finished after 1,200 states      a detail: the user has not chosen that search
//! to continue, repeat the command with --resume kept          a remedy: the user can act on it
//! ```

use quorate_core::engine::{Attempt, Method, StopReason, Verdict};
use quorate_core::model::{Environment, NetworkKind};
use quorate_core::system::Census;
use quorate_core::system::caveats::{Caveat, Kind};

use crate::run::CheckOutcome;
use crate::run::remedy::Change;
use crate::spec::Expected;
use crate::text::numbers::{count, counted};
use crate::text::shell::shell_word;

/// More properties than this are only counted.
const NAMES_MAX: usize = 3;

/// How deep the search for an undecided property was complete, such as "; no violation in the first 12 steps". Empty if
/// that is unknown.
pub(crate) fn clear(outcome: &CheckOutcome, property_ix: usize) -> String {
    let kind = outcome.properties[property_ix].kind;
    let Some(steps) = outcome.decisions.clear_steps(property_ix, kind) else { return String::new() };

    let found = if kind.is_witness() { "not reached" } else { "no violation" };
    format!("; {found} in the first {}", counted(steps.into(), "step"))
}

/// A note for each attempt, and then the advice that follows from them. Empty if the check has every verdict that it has
/// asked for.
pub(in crate::account) fn notes(outcome: &CheckOutcome, environment: &Environment) -> Vec<Caveat> {
    if !(0..outcome.properties.len()).any(|ix| lacks_wanted_verdict(outcome, ix)) {
        return Vec::new();
    }

    let attempts = outcome.decisions.attempts();
    let first_method = outcome.decisions.first().method;
    let notes = attempts.iter().map(|attempt| Caveat::new(kind_of(attempt, first_method), sentence(attempt)));
    let advice = attempts.iter().filter_map(|attempt| advice_on_duplicates(attempt, outcome, environment.network));
    notes.chain(advice).chain(advice_on_timed_copies(outcome)).collect()
}

/// The advice to leave a duplicating network in timed mode.
fn advice_on_timed_copies(outcome: &CheckOutcome) -> Option<Caveat> {
    let setting = outcome.remedy(Change::UnorderedNetwork)?;
    let sentence = format!(
        "in timed mode the copies on a duplicating network multiply the states: use `{setting}`. That leaves out the runs \
         in which a message arrives twice"
    );
    Some(Caveat::new(Kind::Remedy, sentence))
}

/// The settings with which a short search has decided a large check, each with its reason and with the runs that it adds.
pub(crate) fn advice_on_size(outcome: &CheckOutcome, census: &Census, network: NetworkKind) -> Vec<String> {
    let of_crash =
        outcome.tried_remedy(Change::LossAtCrash).zip(census.crashed_receiver.as_ref()).map(|(setting, role)| {
            format!("`{setting}`: messages pile up while {role} is down. That adds runs in which a crash loses them")
        });
    let of_tick = outcome.tried_remedy(Change::LongerTick).map(|setting| {
        format!(
            "`{setting}`: each tick that a timer or message has left is another state. That adds runs, because times are \
             rounded to the longer tick"
        )
    });
    let of_copies = outcome
        .tried_remedy(Change::DuplicatingNetwork)
        .map(|setting| format!("`{setting}` counts equal messages once. {}", runs_added_to(network)));
    of_crash.into_iter().chain(of_tick).chain(of_copies).collect()
}

/// What a duplicating network allows beyond another one.
fn runs_added_to(network: NetworkKind) -> String {
    let how = if network == NetworkKind::Fifo { "twice or out of order" } else { "twice" };
    format!("That adds runs in which any message arrives {how}, so a violation there may be impossible on your network")
}

/// Whether the check expects something of a property that stays undecided. A search that has stopped at a finding of
/// another property has not failed to decide it.
fn lacks_wanted_verdict(outcome: &CheckOutcome, property_ix: usize) -> bool {
    outcome.expected[property_ix] != Expected::Anything
        && matches!(outcome.verdict(property_ix), Verdict::Undecided(reason) if reason != StopReason::Stopped)
}

/// The kind of the note about an attempt: a remedy, which is always shown, if the user can act on it, and else a detail.
fn kind_of(attempt: &Attempt, first_method: Method) -> Kind {
    match attempt {
        Attempt::KeptOut { .. } | Attempt::Saved { .. } | Attempt::Unaccepted { .. } => Kind::Remedy,
        // The user has chosen this search, so its reason is the result.
        _ if first_method != Method::Full => Kind::Remedy,
        _ => Kind::Attempt,
    }
}

/// The advice to try a duplicating network, if the reduced search has found a run that does not replay on this one. That
/// search lets each message arrive again and in any order, so its findings are runs of a duplicating network.
fn advice_on_duplicates(attempt: &Attempt, outcome: &CheckOutcome, network: NetworkKind) -> Option<Caveat> {
    let Attempt::Unconfirmed { search: Method::Reduced, properties } = attempt else { return None };
    let setting = outcome.remedy(Change::DuplicatingNetwork)?;

    let sentence = format!(
        "the reduced search found a run for {} that does not replay; look for it with `{setting}`. {}. Handlers that \
         tolerate those runs make a proof much faster",
        named_or_counted(properties),
        runs_added_to(network)
    );
    Some(Caveat::new(Kind::Remedy, sentence))
}

/// An attempt in words.
fn sentence(attempt: &Attempt) -> String {
    match attempt {
        Attempt::Walked { walks, general_walks } => {
            let all = format!("{} found nothing for the undecided properties", counted(*walks, "random walk"));
            if walks == general_walks {
                return all;
            }
            format!("{all}; {} of them checked every kind of property", count(*general_walks))
        }
        Attempt::Unmatched { place, hint } => format!("{place}: no run was found that fits up to this line; {hint}"),
        Attempt::Unaccepted { allow, properties } => format!(
            "the proof of {} rests on a declaration that was only tested, and a search without it has not finished. To accept \
             the declaration, add `{}`, or `allow = [{}]` in a spec. To search without it for longer, use `--search full`",
            named_or_counted(properties),
            allowing(allow),
            Vec::from_iter(allow.iter().map(|kind| format!("{:?}", kind.name()))).join(", ")
        ),
        Attempt::Unsearched { reason, properties } => {
            format!("{} cannot be proved: {reason}", named_or_counted(properties))
        }
        Attempt::KeptOut { setting } => format!("only the full search ran, because of {setting}"),
        Attempt::Saved { folder } => format!("to continue, repeat the command with --resume {}", shell_word(folder)),
        Attempt::Declined { search, reason } => format!("the {} search does not apply: {reason}", search.word()),
        Attempt::GaveUp { search, reason } => format!("the {} search gives up: {reason}", search.word()),
        Attempt::OutOfScope { search, scope, properties } => {
            format!("the {} search leaves out {}: it takes only {scope}", search.word(), named_or_counted(properties))
        }
        Attempt::Unconfirmed { search, properties } => format!(
            "the {} search cannot decide {}: the runs that it found do not replay in the real system",
            search.word(),
            named_or_counted(properties)
        ),
        Attempt::Unfinished { search, states, lacks_memory } => {
            let end = if *lacks_memory { "ran out of memory" } else { "was not finished" };
            // A search has no count of states while it learns the steps of the nodes.
            let size = if *states > 1 { format!(" after {} states", count(*states)) } else { String::new() };
            format!("the {} search {end}{size}", search.word())
        }
    }
}

/// The options that allow these kinds of caveat.
pub(in crate::account) fn allowing(kinds: &[Kind]) -> String {
    Vec::from_iter(kinds.iter().map(|kind| format!("--allow {}", kind.name()))).join(" ")
}

/// The names of a few properties, or the number of many.
fn named_or_counted(properties: &[String]) -> String {
    if properties.len() <= NAMES_MAX { properties.join(", ") } else { format!("{} properties", properties.len()) }
}
