//! Could an invariant that holds fail at all?
//!
//! The model evaluates it on *made-up states*: mixtures of real values, and small changes of them. If "at most one leader"
//! rejects a made-up state with two leaders, the report gives that state as an example of what the invariant rules out.
//! If no made-up state fails one of its assertions, that assertion is *idle*, and the report warns that it cannot fail.
//!
//! Made-up states can miss the one that fails. So there is no warning if a deviation, a deliberate bug, may break the
//! invariant. A test that ends at a limit gets a warning too, because silence would say that the invariant can fail.

use quorate_core::cancel;
use quorate_core::engine::{Decisions, Verdict};
use quorate_core::system::caveats::{Caveat, Kind, Subject};
use quorate_core::system::{Declarations, Explain, PropertyKind, Rejections, ValuesOf};

use super::deviations::no_deviation_breaks;
use crate::run::result::is_proved;
use crate::run::search::Search;
use crate::run::trial::{Purpose, RunLimits};

/// For each invariant that holds, the caveats about its idle assertions, and then an example of what it rules out. An
/// invariant that is vacuous by the `earlier` caveats gets none, because that says more.
pub(in crate::run) fn of_made_up_states(
    search: &Search<'_>,
    system: &dyn Explain,
    decisions: &Decisions,
    earlier: &[Caveat],
) -> Vec<Caveat> {
    let run = RunLimits::within(search);
    let cards = system.properties();
    let Some(declarations) = system.report_internals().declarations else { return Vec::new() };
    if !is_proved(cards, decisions) {
        return Vec::new();
    }

    let mut caveats = Vec::new();
    for (ix, card) in cards.iter().enumerate() {
        let is_invariant = matches!(card.kind, PropertyKind::Always | PropertyKind::AlwaysStep);
        if !is_invariant || decisions.verdict(ix, card.kind) != Verdict::Holds || is_vacuous(&card.name, earlier) {
            continue;
        }
        // This system has the condition for only the first node of a role, which may be one that never acts.
        if decisions.is_tested_further(ix) {
            continue;
        }
        let tested = cancel::within(search.deadline(), || rejections(declarations, decisions, ix));
        let tested = tested.unwrap_or_else(|_| Some(Rejections::unfinished()));
        let Some(Rejections { example, idle, constant, is_unfinished }) = tested else { continue };

        let is_doubted = is_unfinished || !idle.is_empty();
        let is_unbroken =
            is_doubted && no_deviation_breaks(Purpose::IdleAssertion, search.check, search.entry, &card.name, run);
        if is_unbroken && !is_unfinished {
            for lines in idle {
                let property = card.name.clone();
                let is_whole = example.is_none();
                let assertion = Subject::Assertion { property, lines, is_whole, constant: constant.clone() };
                caveats.push(Caveat::about(Kind::CannotFail, assertion));
            }
        } else if is_unbroken || is_doubted && run.is_cut() {
            caveats.push(Caveat::about(Kind::CannotFail, Subject::UnfinishedTest(card.name.clone())));
        }

        if let Some(example) = example {
            caveats.push(Caveat::about(Kind::RulesOut, Subject::Property(card.name.clone())).with_text(example));
        }
    }
    caveats
}

/// Whether one of the caveats says that the property with this name had nothing to judge.
fn is_vacuous(name: &str, caveats: &[Caveat]) -> bool {
    caveats.iter().any(|caveat| matches!(&caveat.subject, Subject::Vacuous { property, .. } if property == name))
}

/// What an invariant does in made-up states. `None` if the model cannot find that out.
///
/// The values of the full search are tried first, because they do not depend on threads. If that search is unfinished and
/// leaves an assertion idle, the values of all searches are tried: a reduction has gone further, in a system of its own.
fn rejections(declarations: &dyn Declarations, decisions: &Decisions, property_ix: usize) -> Option<Rejections> {
    let of_full_search = declarations.rejections(property_ix, ValuesOf::Search)?;
    if decisions.has_seen_all() || of_full_search.idle.is_empty() {
        return Some(of_full_search);
    }

    declarations.rejections(property_ix, ValuesOf::Instance)
}
