//! Which caveats keep a check from passing, and with which exit code? The account decides which caveats those are.
//!
//! With `--deny never-ran`, a check whose verdicts are as expected has the *objection* "lock.py:12 never ran", and exits
//! with 3.

use quorate_core::exit::Exit;
use quorate_core::system::caveats::Kind;

/// A caveat because of which a check has not proved what it claims.
#[derive(Clone, Debug)]
pub(crate) struct Objection {
    pub(crate) kind: Kind,
    pub(crate) sentence: String,
    pub(crate) ground: Ground,
}

/// Why a caveat is an objection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ground {
    /// The user denies it.
    Denied,
    /// The check would pass only if the user allowed it by name.
    Unaccepted,
    /// The same, in a check that may stay undecided. It changes the result line, and not the exit code.
    Tolerated,
}

impl Objection {
    pub(crate) fn is_denied(&self) -> bool {
        self.ground == Ground::Denied
    }

    pub(crate) fn exit(&self) -> Exit {
        match self.ground {
            Ground::Denied | Ground::Unaccepted => self.kind.exit(),
            Ground::Tolerated => Exit::Expected,
        }
    }

    /// The exit code of a check whose verdicts alone give `exit`.
    pub(crate) fn exit_with(exit: Exit, objections: &[Self]) -> Exit {
        objections.iter().map(Self::exit).fold(exit, Exit::and)
    }
}
