//! Exit codes of the command line. They are public and stable.

use std::process::ExitCode;

use serde::Serialize;

/// An exit code.
///
/// If several codes apply, the most severe one wins. See [`and`](Self::and).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Exit {
    /// 0: every verdict is as expected. In an ad hoc run, no property is violated and every witness is reached. In a
    /// replay, the trace still reproduces its result.
    Expected = 0,
    /// 1: a verdict or a count differs. In an ad hoc run, a property is violated. In a replay, the trace no longer
    /// applies.
    Differs = 1,
    /// 2: the command line, a spec, a trace or a parameter is invalid, or a file cannot be read or written.
    Usage = 2,
    /// 3: nothing differs, but something is undecided: a limit was reached, or an ad hoc run did not reach a witness.
    Undecided = 3,
    /// 4: nothing was selected, so nothing was run.
    NothingSelected = 4,
    /// 101: a bug in quorate. This is the exit code of a Rust panic.
    Internal = 101,
    /// 130: interrupted by Ctrl-C or a closed output pipe. The results so far were reported.
    Interrupted = 130,
}

impl Exit {
    /// The numeric code.
    pub fn code(self) -> u8 {
        self as u8
    }

    /// The more severe of two codes.
    ///
    /// An interruption outranks a finding, because the run did not check everything that was requested.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let severity = |exit: Self| match exit {
            Self::Expected => 0,
            Self::NothingSelected => 1,
            Self::Undecided => 2,
            Self::Differs => 3,
            Self::Interrupted => 4,
            Self::Usage => 5,
            Self::Internal => 6,
        };
        if severity(other) > severity(self) { other } else { self }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.code())
    }
}

#[cfg(test)]
mod tests {
    use super::Exit;

    #[test]
    fn exit_codes_are_stable() {
        let exits = [
            Exit::Expected,
            Exit::Differs,
            Exit::Usage,
            Exit::Undecided,
            Exit::NothingSelected,
            Exit::Internal,
            Exit::Interrupted,
        ];
        assert_eq!(exits.map(Exit::code), [0, 1, 2, 3, 4, 101, 130]);
    }

    #[test]
    fn more_severe_code_wins_in_any_order() {
        assert_eq!(Exit::Expected.and(Exit::Undecided), Exit::Undecided);
        assert_eq!(Exit::Undecided.and(Exit::Differs), Exit::Differs);
        assert_eq!(Exit::Differs.and(Exit::Undecided), Exit::Differs);
        assert_eq!(Exit::Differs.and(Exit::Interrupted), Exit::Interrupted);
    }
}
