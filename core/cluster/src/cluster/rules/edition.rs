//! Which rules does a cluster follow in each [edition](Edition)?
//!
//! A stored run replays only under the rules with which it was found. Take a run of version 0.7 in which a paused store
//! serves a key after its deadline. Today that key has expired, so the run does not replay. It is tried again in the
//! edition of 0.7, in which `expires_keys_in_pauses` is off, and there it replays.
//!
//! | rule | current | 0.8 to 0.10 | 0.7 | 0.6 and earlier |
//! |---|---|---|---|---|
//! | `counts_down_times` | on | on | on | |
//! | `counts_down_for_sessions` | on | on | | |
//! | `counts_sessions_from_last_ping` | on | on | | |
//! | `expires_keys_in_pauses` | on | on | | |
//! | `ignores_futile_resends` | on | on | | |
//! | `uses_current_library` | on | | | |
//!
//! Only this file knows what an edition means for a cluster. All other code reads the named rules, or passes the edition
//! on. The editions before 0.6 differ only in the Python library, which decodes them itself.

use crate::model::{Edition, Environment};

/// The rules that have changed between versions. Each is on in the current edition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EditionRules {
    /// The times that a node keeps are [counted down](crate::model::CountDown). Without this rule, a store forgets its
    /// deadlines in a crash.
    pub(crate) counts_down_times: bool,
    /// Times are also counted down where only [sessions](crate::model::Countdown::ForSessions) need that.
    pub(crate) counts_down_for_sessions: bool,
    /// Both ends of a [session](crate::cluster#sessions) count from the last ping. Without this rule, a session has its
    /// whole timeout after the end of its connection, and its client has no lead.
    pub(crate) counts_sessions_from_last_ping: bool,
    /// In a store that tests deadlines at each request, a key expires even while the store is paused. Without this rule,
    /// the key lasts until its timer fires.
    pub(crate) expires_keys_in_pauses: bool,
    /// The [assumption about resends](crate::model::Protocol::RETRY_BOUND) ignores a message to a node that stays down
    /// or cut off, because no resend could arrive either. Without this rule, such a message counts as lost.
    pub(crate) ignores_futile_resends: bool,
    /// A model in another language runs with its library as it is today. Without this rule, the model is started again
    /// with the library of 0.10, which also imitates the earlier ones.
    pub(crate) uses_current_library: bool,
}

impl EditionRules {
    const CURRENT: Self = Self {
        counts_down_times: true,
        counts_down_for_sessions: true,
        counts_sessions_from_last_ping: true,
        expires_keys_in_pauses: true,
        ignores_futile_resends: true,
        uses_current_library: true,
    };

    // Each version has the rules of the next one, without those that the next one has introduced.
    const VERSION_0_10: Self = Self { uses_current_library: false, ..Self::CURRENT };
    const VERSION_0_7: Self = Self {
        counts_down_for_sessions: false,
        counts_sessions_from_last_ping: false,
        expires_keys_in_pauses: false,
        ignores_futile_resends: false,
        ..Self::VERSION_0_10
    };
    const VERSION_0_6: Self = Self { counts_down_times: false, ..Self::VERSION_0_7 };

    /// Decodes an edition.
    pub(crate) fn of(edition: Edition) -> Self {
        match edition {
            Edition::Current => Self::CURRENT,
            Edition::FormerStores | Edition::FormerOrders => Self::VERSION_0_10,
            Edition::FormerSessions => Self::VERSION_0_7,
            Edition::FormerDeadlines | Edition::FormerCalls | Edition::FormerNames | Edition::FormerRules => {
                Self::VERSION_0_6
            }
        }
    }
}

/// Whether a protocol in Rust may have other runs in `edition` than in the next later one. Editions are tried from the
/// latest on, so one that changes nothing in this environment can be skipped.
pub(crate) fn may_differ_from_next_edition(edition: Edition, environment: &Environment) -> bool {
    let is_timed = environment.timing().is_some();

    match edition {
        // The rules about sessions and keys need ticks. The one about resends belongs to an assumption.
        Edition::FormerSessions => is_timed || !environment.assume.is_empty(),
        // Without `counts_down_times`, a deadline is forgotten in a crash.
        Edition::FormerDeadlines => is_timed && environment.crashes.total.allows_any(),
        // The current edition has no later one, and the others change only the Python library.
        Edition::Current
        | Edition::FormerStores
        | Edition::FormerOrders
        | Edition::FormerCalls
        | Edition::FormerNames
        | Edition::FormerRules => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Budget, Time, Timing};

    const EDITIONS: [Edition; 8] = [
        Edition::Current,
        Edition::FormerStores,
        Edition::FormerOrders,
        Edition::FormerSessions,
        Edition::FormerDeadlines,
        Edition::FormerCalls,
        Edition::FormerNames,
        Edition::FormerRules,
    ];

    /// Stored files depend on these values. A new rule adds a field here, and changes no other.
    #[test]
    fn each_edition_keeps_its_rules() {
        let rules = |since_0_7, since_0_8| EditionRules {
            counts_down_times: since_0_7,
            counts_down_for_sessions: since_0_8,
            counts_sessions_from_last_ping: since_0_8,
            expires_keys_in_pauses: since_0_8,
            ignores_futile_resends: since_0_8,
            uses_current_library: since_0_8,
        };
        let (current, of_0_7, earlier) = (rules(true, true), rules(true, false), rules(false, false));
        let of_0_9 = EditionRules { uses_current_library: false, ..current };

        assert_eq!(
            EDITIONS.map(EditionRules::of),
            [current, of_0_9, of_0_9, of_0_7, earlier, earlier, earlier, earlier]
        );
    }

    #[test]
    fn an_edition_is_tried_only_where_its_rules_matter() {
        let tried = |environment: &Environment| {
            Vec::from_iter(EDITIONS.into_iter().filter(|edition| may_differ_from_next_edition(*edition, environment)))
        };

        let mut environment = Environment::default();
        environment.crashes.total = Budget::Unlimited;
        assert_eq!(tried(&environment), []);

        let assuming = Environment { assume: vec!["enough-resends".to_owned()], ..environment.clone() };
        assert_eq!(tried(&assuming), [Edition::FormerSessions]);

        environment.time = Time::Timed(Timing::default());
        assert_eq!(tried(&environment), [Edition::FormerSessions, Edition::FormerDeadlines]);

        environment.crashes.total = Budget::NEVER;
        assert_eq!(tried(&environment), [Edition::FormerSessions]);
    }
}
