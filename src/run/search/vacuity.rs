//! Did a property that holds have anything to judge?
//!
//! A search reports a property as *vacuous* if what it reads never varies. "Calls are linearizable" is vacuous if no call
//! returns, and the report says that it is not tested.
//!
//! Sometimes that is the very claim. A history that records only double payments never changes in a correct protocol. Such a
//! property counts as tested, unless the caller knows that no bug could break it in this instance.

use quorate_core::cluster::Entry;
use quorate_core::engine::{Decisions, Method, Verdict};
use quorate_core::system::caveats::{Caveat, Kind, Subject};
use quorate_core::system::{Explain, PropertyCard, PropertyKind, ShowsIn, Vacuity};

use crate::spec::CheckRequest;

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
    is_unbreakable: &dyn Fn(&str) -> bool,
) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for (ix, card) in system.properties().iter().enumerate() {
        if decisions.verdict(ix, card.kind) != Verdict::Holds {
            continue;
        }

        let vacuity = match decisions.deciding(ix).method {
            _ if decisions.is_tested_further(ix) => None,
            Method::Full => system.internals().conditions.vacuity(ix),
            _ => reported_vacuity(&card.name, vacuous_in_proofs),
        };
        if let Some(reason) = vacuity
            && (!may_be_the_claim(&reason, card.kind) || is_unbreakable(&card.name))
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
        Subject::Vacuous { property, reason } if property == name => Some(reason.clone()),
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
fn may_be_the_claim(reason: &Vacuity, kind: PropertyKind) -> bool {
    matches!(reason, Vacuity::HistoryUnchanged | Vacuity::NoStep)
        || kind == PropertyKind::NoDeadlock && *reason != Vacuity::Inapplicable
}
