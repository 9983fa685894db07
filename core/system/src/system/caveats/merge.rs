//! Which caveats stand when two searches of one check each report some?
//!
//! A first search reports "the timer `retry` never fired with an effect". A further search has more runs, because it
//! makes a timeout free. It sees the timer act, and reports "a bound was reached: 3 retries" instead. The merged list has
//! only the bound: the first caveat was a claim about all runs, and a run has refuted it.
//!
//! The row of each kind names its rule:
//!
//! | rule | only the own list has the caveat | only the other list has it |
//! |---|---|---|
//! | `Any` | it stays | it is added |
//! | `First` | it stays | it is ignored |
//! | `Unrefuted`, same runs | it stays | it is added |
//! | `Unrefuted`, more runs | it is removed | it is ignored |

use super::kind::MergeRule;
use super::record::{Caveat, Certainty};

/// Which runs the other search of a [`merge`] covers, compared with the search of the own list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Covering {
    /// The runs of the same instance, as when another reduction proves other properties. A search claims that no run
    /// does something only if it has covered all runs, so the claim of one such search is enough.
    SameRuns,
    /// Those runs and further ones, in an environment that discards fewer.
    MoreRuns,
}

/// Merges the caveats of another search into the `own` list. Both lists keep their order, and the own caveats come first.
pub fn merge(own: &mut Vec<Caveat>, mut other: Vec<Caveat>, covering: Covering) {
    if covering == Covering::MoreRuns {
        own.retain(|caveat| rule_of(caveat) != MergeRule::Unrefuted || other.contains(caveat));
    }

    other.retain(|caveat| is_adopted(caveat, covering) && !own.contains(caveat));
    own.append(&mut other);
}

/// Whether a caveat that only the other search reports is added to the list.
fn is_adopted(caveat: &Caveat, covering: Covering) -> bool {
    match rule_of(caveat) {
        MergeRule::Any => true,
        MergeRule::First => false,
        MergeRule::Unrefuted => covering == Covering::SameRuns,
    }
}

/// The rule for one caveat. The rule of its kind applies only if it is certain. One that is raised or unconfirmed
/// describes no whole search and claims nothing about all runs, so no other search can replace or refute it.
fn rule_of(caveat: &Caveat) -> MergeRule {
    match caveat.support.certainty {
        Certainty::Certain => caveat.kind.merge_rule(),
        Certainty::Unconfirmed | Certainty::Raised => MergeRule::Any,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::system::Oversight;
    use crate::system::caveats::Kind;

    fn idle(timer: &str) -> Caveat {
        Oversight::IdleTimer { timer: timer.to_owned() }.into()
    }

    fn merged(own: &[&Caveat], other: &[&Caveat], covering: Covering) -> Vec<Caveat> {
        let mut own = own.iter().copied().cloned().collect();
        merge(&mut own, other.iter().copied().cloned().collect(), covering);
        own
    }

    #[test]
    fn more_runs_refute_a_claim_about_all_runs() {
        let bound = Caveat::new(Kind::BoundReached, "3 retries");
        let own = [&idle("retry"), &idle("lease")];
        let other = [&idle("lease"), &idle("ping"), &bound];

        assert_eq!(merged(&own, &other, Covering::MoreRuns), [idle("lease"), bound.clone()]);
        assert_eq!(merged(&own, &other, Covering::SameRuns), [idle("retry"), idle("lease"), idle("ping"), bound]);
    }

    #[test]
    fn the_first_description_stands_and_no_raised_caveat_is_lost() {
        let first = Caveat::unexplored("threads, in a.rs");
        let second = Caveat::unexplored("threads, in a.rs and b.rs");
        let raised = Caveat::raised(Kind::NotExplored, "the expiry of keys");

        assert_eq!(merged(&[&first], &[&second, &raised], Covering::SameRuns), [first, raised]);
    }
}
