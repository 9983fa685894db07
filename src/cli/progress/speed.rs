//! The note that a user's crate has compiled the searches with too little optimisation.

use std::fmt;
use std::time::Duration;

/// A run that takes this long is worth the time to optimise the searches.
const WORTH_OPTIMISING: Duration = Duration::from_secs(10);
/// A run that a limit has cut after this time might have ended with optimised searches.
const WORTH_REPEATING: Duration = Duration::from_millis(300);

/// The `opt-level` at which a crate from `new` compiles the searches.
const QUICK_LEVEL: &str = "z";
const FAST_LEVELS: [&str; 2] = ["2", "3"];

/// What to change in `Cargo.toml`.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SpeedNote {
    /// The crate from `new` prefers a quick build.
    QuickBuild,
    /// These crates of the core are slow.
    Slow {
        crates: Vec<&'static str>,
        /// Whether the manifest optimises `quorate-core`, and so has meant to optimise the searches.
        is_mistake: bool,
    },
}

impl SpeedNote {
    /// `None` if the searches are fast.
    pub(super) fn of_this_build() -> Option<Self> {
        Self::of(quorate_core::OPT_LEVEL, &quorate_core::SEARCH_OPT_LEVELS)
    }

    fn of(level_of_core: &str, levels: &[(&'static str, &str)]) -> Option<Self> {
        if levels.iter().all(|(_, level)| *level == QUICK_LEVEL) {
            return Some(Self::QuickBuild);
        }

        let slow = Vec::from_iter(levels.iter().filter(|(_, level)| !FAST_LEVELS.contains(level)));
        let is_mistake = level_of_core != "0" && slow.iter().any(|(_, level)| *level == "0");
        (!slow.is_empty()).then(|| Self::Slow { crates: slow.iter().map(|(name, _)| *name).collect(), is_mistake })
    }

    /// Whether to print it in a run that has taken this long. `is_cut` says that a check has just ended without a verdict.
    pub(super) fn is_due(&self, elapsed: Duration, is_cut: bool) -> bool {
        match self {
            Self::Slow { is_mistake: true, .. } => true,
            Self::QuickBuild if is_cut => elapsed > WORTH_REPEATING,
            Self::QuickBuild | Self::Slow { .. } => elapsed > WORTH_OPTIMISING,
        }
    }
}

impl fmt::Display for SpeedNote {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::QuickBuild => write!(
                out,
                "this engine is built for quick compiles, and one line makes its searches about four times as fast\n  \
                 in Cargo.toml, change `opt-level = \"{QUICK_LEVEL}\"` to `opt-level = 2`"
            ),
            Self::Slow { crates, .. } => {
                write!(
                    out,
                    "cargo has not optimised the searches, which makes them several times as slow\n  \
                     run with `--release`, and put these lines under `[profile.release.package]` in Cargo.toml:"
                )?;
                let settings = "opt-level = 2, codegen-units = 1, overflow-checks = false, debug-assertions = false";
                crates.iter().try_for_each(|name| write!(out, "\n    {name} = {{ {settings} }}"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use toml_edit::DocumentMut;

    use super::*;

    fn note(of_core: &str, of_search: &str, of_proof: &str) -> Option<SpeedNote> {
        SpeedNote::of(of_core, &[("quorate-search", of_search), ("quorate-proof", of_proof)])
    }

    #[test]
    fn only_slow_searches_get_a_note() {
        let has_note = ["0", "1", "s", "z", "2", "3"].map(|level| note("0", level, level).is_some());
        assert_eq!(has_note, [true, true, true, true, false, false]);
    }

    #[test]
    fn the_note_of_a_new_crate_quotes_its_manifest() {
        let manifest = include_str!("../../project/scaffold/templates/manifest.toml");
        let text = note("0", QUICK_LEVEL, QUICK_LEVEL).unwrap().to_string();
        let line = text.split('`').nth(1).unwrap();
        assert_eq!(manifest.replace("ENGINE_LEVEL", "\"z\"").matches(line).count(), 1, "{text}");
    }

    #[test]
    fn the_lines_to_add_optimise_the_slow_crates() {
        let text = note("2", "3", "0").unwrap().to_string();
        let lines: DocumentMut = text.split_once("Cargo.toml:").unwrap().1.parse().unwrap();
        assert_eq!((lines.len(), lines["quorate-proof"]["opt-level"].as_integer()), (1, Some(2)));
    }

    #[test]
    fn a_manifest_that_optimises_only_the_highest_crate_gets_the_note_at_once() {
        let is_due = |of_core| note(of_core, "0", "0").unwrap().is_due(Duration::ZERO, false);
        assert_eq!(["z", "2", "0"].map(is_due), [true, true, false]);
    }
}
