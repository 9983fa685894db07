//! How can a proof know which facts a property depends on, without trusting a declaration?
//!
//! [`history!`](crate::history) records facts by *rules*, and gives each rule only the fields that it names.
//! [`fields!`](crate::fields) does the same for a condition. The compiler refuses any other access, so the names are
//! never stale:
//!
//! ```text
//! Fact::Promised(..) => writes(promised)
//! Fact::Voted(..)    => writes(votes)
//! Fact::Voted(..)    => writes(broken_promise) reads(promised)
//! ```
//!
//! A condition on `votes` depends on the second rule alone, so its proof records no promises. A condition on
//! `broken_promise` depends on the third rule, and through `promised` on the first.

use std::fmt;

use quorate_system::system::Evidence;

type Find<P, H> = Box<dyn Fn(&P, &H) -> Option<Evidence> + Send + Sync>;

/// A condition of the protocol `P` on some fields of its history `H`. [`fields!`](crate::fields) creates one.
pub struct Fields<P, H> {
    pub(crate) names: &'static [&'static str],
    find: Find<P, H>,
}

impl<P, H> Fields<P, H> {
    /// `find` must read only the named fields.
    pub fn new(
        names: &'static [&'static str],
        find: impl Fn(&P, &H) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Self {
        Self { names, find: Box::new(find) }
    }

    /// Evaluates the condition.
    pub fn find(&self, protocol: &P, history: &H) -> Option<Evidence> {
        (self.find)(protocol, history)
    }
}

impl<P, H> fmt::Debug for Fields<P, H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Fields").field(&self.names).finish()
    }
}

/// Implements [`History`](crate::model::History) for a struct by rules, so that a proof records only the facts that its
/// properties depend on.
///
/// A rule has a pattern for a reference to a fact, and names the fields that it uses. It gets a mutable reference to each
/// field that it `writes`, a shared one to each that it `reads`, and nothing else of the history. A fact runs all rules
/// that it matches, in their order. Each fact needs a rule.
///
/// ```
/// use quorate::model::History;
///
/// #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize)]
/// struct Ghost {
///     promised: u8,
///     votes: Vec<u8>,
///     has_broken_promise: bool,
/// }
///
/// #[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize)]
/// enum Fact {
///     Promised(u8),
///     Voted(u8),
/// }
///
/// quorate::history! {
///     Ghost records Fact;
///
///     Fact::Promised(ballot) => writes(promised) { *promised = *ballot; }
///     Fact::Voted(ballot) => writes(votes) { votes.push(*ballot); }
///     Fact::Voted(ballot) => writes(has_broken_promise) reads(promised) { *has_broken_promise |= ballot < promised; }
/// }
///
/// let mut ghost = Ghost::default();
/// ghost.record(&Fact::Promised(2));
/// ghost.record(&Fact::Voted(1));
/// assert!(ghost.has_broken_promise);
/// ```
///
/// A condition that is written with [`fields!`](crate::fields) *depends* on the rules that write its fields, and in turn
/// on the rules that write the fields of those. Any other condition that reads the history depends on all rules.
///
/// A panic in a rule counts as a panic of each condition that depends on the rule. If the protocol has no such condition,
/// the panic violates `handlers-behave`, and so every proof records the facts of that rule.
#[macro_export]
macro_rules! history {
    (
        $History:ident records $Fact:ty;
        $($pattern:pat => writes($($written:ident),+) $(reads($($read:ident),+))? $body:block)+
    ) => {
        // A rule gets no `self`, and hygiene hides `history` from it.
        #[allow(irrefutable_let_patterns, unreachable_patterns, clippy::match_same_arms)]
        impl $crate::model::History for $History {
            type Fact = $Fact;

            const RULES: &'static [$crate::model::HistoryRule<Self>] = &[$($crate::model::HistoryRule {
                writes: &[$(::std::stringify!($written)),+],
                reads: &[$($(::std::stringify!($read)),+)?],
                #[allow(unused_variables)]
                matches: |fact| ::std::matches!(fact, $pattern),
                apply: |history, fact| {
                    if let $pattern = fact {
                        let $History { $($written,)+ $($($read,)+)? .. } = history;
                        $($(let $read = &*$read;)+)?
                        $body
                    }
                },
            }),+];

            fn record(&mut self, fact: &$Fact) {
                // This refuses a fact without a rule.
                #[allow(unused_variables)]
                match fact {
                    $($pattern => {})+
                }

                for rule in <Self as $crate::model::History>::RULES {
                    (rule.apply)(self, fact);
                }
            }
        }
    };
}

/// A condition on some fields of a history, for [`by_fields`](crate::model::PropertyBuilder::by_fields).
///
/// `fields!(Ghost { votes, learned }, learned_unchosen)` calls `learned_unchosen(protocol, &ghost.votes, &ghost.learned)`.
/// The function gets nothing else of the history. So if [`history!`](crate::history) implements that, a proof can leave
/// out the facts that these fields do not depend on.
#[macro_export]
macro_rules! fields {
    ($History:ident { $($field:ident),+ $(,)? }, $find:expr $(,)?) => {
        $crate::model::Fields::new(&[$(::std::stringify!($field)),+], move |protocol, history: &$History| {
            let find = $find;
            let $History { $($field,)+ .. } = history;
            find(protocol, $($field),+)
        })
    };
}
