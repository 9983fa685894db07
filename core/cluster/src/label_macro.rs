//! Labels as a table.

/// Implements the labels and notes of a [`Protocol`](crate::model::Protocol) by a table. Write it inside the `impl`.
///
/// Each section is optional, and has the arms of a `match`. A label is a format string, or the arguments of `format!`
/// in parentheses. Values without an arm get the default. `note` matches the states of a node before and after a step,
/// and its arms are expressions of type `Option<String>`; for a note that needs more, implement
/// [`step_note`](crate::model::Protocol::step_note). `action` has a pattern for the timers that are
/// [no timeouts](crate::model::Protocol::is_action), and `forged` one for the options that are
/// [messages of a Byzantine node](crate::model::Protocol::is_forged). `lane` matches the state of a node, for
/// [its lane](crate::model::Protocol::lane_label) in the explorer.
///
/// ```text
/// quorate::labels! {
///     message {
///         Msg::Get => "GET counter",
///         Msg::Append { term, entries } => ("AppendEntries term {term}, {} entries", entries.len()),
///     }
///     timer {
///         Timer::Lease(holder) => "the lease of {holder:?} expires",
///     }
///     action { Timer::Request | Timer::Compact }
///     choice {
///         Pick::Partner(node) => "contacts {node:?}",
///     }
///     lane {
///         State::Server(number) => "counter = {number}",
///     }
///     note {
///         (State::Server(before), State::Server(after)) if after < before => Some("loses an update".to_owned()),
///     }
/// }
/// ```
#[macro_export]
macro_rules! labels {
    (@text $text:literal) => { ::std::format!($text) };
    (@text ($($arguments:tt)*)) => { ::std::format!($($arguments)*) };
    (@section message $arms:tt) => { $crate::labels!(@label message_label Msg $arms); };
    (@section timer $arms:tt) => { $crate::labels!(@label timer_label Timer $arms); };
    (@section choice $arms:tt) => { $crate::labels!(@label choice_label Random $arms); };
    (@section lane $arms:tt) => { $crate::labels!(@label lane_label State $arms); };
    (@section action { $timers:pat }) => {
        #[allow(unreachable_patterns, reason = "the pattern may cover every timer")]
        fn is_action(&self, timer: &<Self::Actor as $crate::Actor>::Timer) -> bool {
            ::std::matches!(timer, $timers)
        }
    };
    (@section forged { $options:pat }) => {
        #[allow(unreachable_patterns, reason = "the pattern may cover every option")]
        fn is_forged(&self, choice: &<Self::Actor as $crate::Actor>::Random) -> bool {
            ::std::matches!(choice, $options)
        }
    };
    (@section note { $($states:pat $(if $guard:expr)? => $note:expr),* $(,)? }) => {
        #[allow(unreachable_patterns, reason = "the arms may cover every value")]
        fn step_note(&self, step: &$crate::model::Step<'_, Self::Actor>) -> Option<String> {
            match (step.before?, step.after?) {
                $($states $(if $guard)? => $note,)*
                _ => None,
            }
        }
    };
    (@label $method:ident $type:ident { $($value:pat $(if $guard:expr)? => $text:tt),* $(,)? }) => {
        #[allow(unreachable_patterns, reason = "the arms may cover every value")]
        fn $method(&self, value: &<Self::Actor as $crate::Actor>::$type) -> Option<String> {
            match value {
                $($value $(if $guard)? => Some($crate::labels!(@text $text)),)*
                _ => None,
            }
        }
    };
    ($($section:ident $arms:tt)*) => { $($crate::labels!(@section $section $arms);)* };
}
