//! What may the condition of a design return?

use std::fmt::Display;

/// The result of a condition of a [`Design`](super::Design): a `bool`, or a `Result` whose error says what is false.
///
/// A counterexample shows that error. The macro `all_of!` makes one from the source of the first false part.
#[diagnostic::on_unimplemented(message = "a condition returns `bool` or `Result<(), impl Display>`, and not `{Self}`")]
pub trait Truth {
    /// Whether the condition is true.
    fn is_true(&self) -> bool;

    /// Why it is false, if it says that.
    fn reason(&self) -> Option<String>;
}

impl Truth for bool {
    #[inline]
    fn is_true(&self) -> bool {
        *self
    }

    fn reason(&self) -> Option<String> {
        None
    }
}

impl<E: Display> Truth for Result<(), E> {
    fn is_true(&self) -> bool {
        self.is_ok()
    }

    fn reason(&self) -> Option<String> {
        self.as_ref().err().map(E::to_string)
    }
}
