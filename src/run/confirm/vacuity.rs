//! Did a property that holds have anything to judge?
//!
//! A search reports a property as *vacuous* if what it reads never varies. "Calls are linearizable" is vacuous if no call
//! returns, and the report says that it is not tested.
//!
//! Sometimes that is the very claim. A history that records only double payments never changes in a correct protocol. So
//! such a property is searched again with each *deviation*, a deliberate bug, that is declared to break it. If one does
//! break it, this instance tests the property.

use crate::auto::Searches;
use crate::cluster::Entry;
use crate::engine::{Decisions, Limits, Method, Paths, Progress, Settings, StopWhen, Verdict};
use crate::settle::answer;
use crate::spec::CheckRequest;
use crate::system::caveats::{Caveat, Kind, Subject};
use crate::system::{Explain, PropertyCard, PropertyKind, PropertySet, ShowsIn, Vacuity};

/// If the search with a deviation needs more states than this, the property counts as tested.
const DEVIANT_STATES_MAX: u64 = 1 << 20;

/// At most one caveat for each property that holds: that it is not tested, or else that it assumes retransmission.
///
/// `system` is the system of the full search. `vacuous_in_proofs` are the caveats of the reductions about the properties
/// that they have proved in systems of their own.
pub(in crate::run) fn of_holding_properties(
    check: &CheckRequest,
    entry: &dyn Entry,
    system: &dyn Explain,
    decisions: &Decisions,
    vacuous_in_proofs: &[Caveat],
    progress: &dyn Progress,
) -> Vec<Caveat> {
    caveats_of(check, entry, system, decisions, vacuous_in_proofs, &|property| {
        no_deviation_breaks(check, property, entry, DEVIANT_STATES_MAX, progress)
    })
}

/// Like [`of_holding_properties`], without searching. A property counts as tested if its vacuity may be its claim.
pub(in crate::run) fn without_searches(
    check: &CheckRequest,
    entry: &dyn Entry,
    system: &dyn Explain,
    decisions: &Decisions,
    vacuous_in_proofs: &[Caveat],
) -> Vec<Caveat> {
    caveats_of(check, entry, system, decisions, vacuous_in_proofs, &|_| false)
}

fn caveats_of(
    check: &CheckRequest,
    entry: &dyn Entry,
    system: &dyn Explain,
    decisions: &Decisions,
    vacuous_in_proofs: &[Caveat],
    is_unbreakable: &dyn Fn(&str) -> bool,
) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for (ix, card) in system.properties().iter().enumerate() {
        if decisions.verdict(ix, card.kind) != Verdict::Holds {
            continue;
        }

        let vacuity = match decisions.deciding(ix).method {
            Method::Full => system.vacuity(ix),
            _ => reported_vacuity(&card.name, vacuous_in_proofs),
        };
        if let Some(reason) = vacuity
            && (!may_be_the_claim(reason, card.kind) || is_unbreakable(&card.name))
        {
            caveats.push(Caveat::about(Kind::NotTested, Subject::Vacuous { property: card.name.clone(), reason }));
        } else {
            caveats.extend(assumed_retransmission(check, entry, card));
        }
    }
    caveats
}

/// Why the property with this name is vacuous, if one of the caveats says so.
fn reported_vacuity(name: &str, caveats: &[Caveat]) -> Option<Vacuity> {
    caveats.iter().find_map(|caveat| match &caveat.subject {
        Subject::Vacuous { property, reason } if property == name => Some(*reason),
        _ => None,
    })
}

/// The caveat that a property holds only if messages are repeated as the protocol declares. The declaration applies on a
/// network that keeps delivered messages. It only says which steps must happen, so no safety property rests on it.
fn assumed_retransmission(check: &CheckRequest, entry: &dyn Entry, card: &PropertyCard) -> Option<Caveat> {
    let declaration = entry.retransmission()?;
    let is_about_progress = matches!(card.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph);
    if !is_about_progress || !check.instance.environment.keeps_delivered() {
        return None;
    }

    Some(Caveat::about(Kind::Retransmission, Subject::Property(card.name.clone())).with_text(declaration))
}

/// Whether a property of this kind may claim exactly what makes it vacuous: that a history of mistakes never changes, that
/// no step changes some value, or that no work is ever left. Its vacuity then does not show that it is untested.
pub(in crate::run) fn may_be_the_claim(reason: Vacuity, kind: PropertyKind) -> bool {
    matches!(reason, Vacuity::HistoryUnchanged | Vacuity::NoStep)
        || kind == PropertyKind::NoDeadlock && reason != Vacuity::Inapplicable
}

/// Whether a property holds in this instance with each deviation that is declared to break it, and that the check does not
/// have already. That is also true if there is no such deviation. Each search is limited to `states_max`.
pub(super) fn no_deviation_breaks(
    check: &CheckRequest,
    property: &str,
    entry: &dyn Entry,
    states_max: u64,
    progress: &dyn Progress,
) -> bool {
    for deviation in entry.deviations() {
        let is_aimed = deviation.breaks == Some(property);
        let is_new = check.instance.deviations.iter().all(|name| name != deviation.name);
        if is_aimed && is_new && may_break(check, deviation.name, property, entry, states_max, progress) {
            return false;
        }
    }
    true
}

/// Searches the instance of a check with one more deviation. Returns whether the search fails to prove the property, by a
/// counterexample or at a limit. A deviation that this instance cannot have breaks nothing.
fn may_break(
    check: &CheckRequest,
    deviation: &str,
    property: &str,
    entry: &dyn Entry,
    states_max: u64,
    progress: &dyn Progress,
) -> bool {
    let mut instance = check.instance.clone();
    instance.deviations.push(deviation.to_owned());
    // A deviation may need a parameter that this instance does not have.
    let Ok(system) = entry.build_for(&[property.to_owned()], &instance, check.reductions) else { return false };
    let cards = system.properties();
    let Some(ix) = cards.iter().position(|card| card.name == property) else { return true };

    let settings = Settings {
        threads: 1,
        limits: Limits { states: Some(states_max), depth: None, ..check.limits },
        stop_when: StopWhen::AllFound(PropertySet::EMPTY.with(ix)),
        paths: Paths::None,
        fairness: check.fairness,
        remember_all: false,
    };
    let question = check.question(Searches::new(entry, &instance), &*system, &settings);
    let Ok(answer) = answer(&question, progress) else { return true };

    answer.decided().decisions().verdict(ix, cards[ix].kind) != Verdict::Holds
}
