//! Do the user's flags turn off something that a verdict needs?
//!
//! The compiler gets `RUSTFLAGS` last, so they win over quorate's options. With `-C debug-assertions=off` a handler
//! would skip its `debug_assert!`, and every property would hold. So such a flag is an error that names where it is
//! set.

use super::config::Configuration;
use super::error::BuildError;
use super::profile::CHECKS;

/// How the compiler spells that an option is off.
const OFF: [&str; 4] = ["n", "no", "off", "false"];

/// Requires that no flag for the compiler turns off a check, or the unwinding by which quorate catches a panic.
/// A single file is compiled with `RUSTFLAGS` alone, and a crate with all that cargo reads.
pub(super) fn require_checks(configuration: &Configuration<'_>, is_crate: bool) -> Result<(), BuildError> {
    for (place, flags) in configuration.flags().into_iter().filter(|(place, _)| is_crate || place == "RUSTFLAGS") {
        if let Some(option) = harmful_option(&flags) {
            return Err(BuildError::HarmfulFlag { option: option.to_owned(), place });
        }
    }
    Ok(())
}

/// The first such option of `-C` in a list of flags, as in `panic=abort`.
fn harmful_option(flags: &str) -> Option<&str> {
    let words = flags.split(|letter: char| letter.is_whitespace() || letter == '\x1f');
    let mut options = words.map(|word| word.trim_start_matches("-C").trim_start_matches("--codegen="));

    options.find(|option| match option.split_once('=') {
        Some(("panic", strategy)) => strategy != "unwind",
        Some((name, value)) => CHECKS.contains(&name.replace('_', "-").as_str()) && OFF.contains(&value),
        None => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_spelling_of_a_harmful_option_is_found() {
        for (flags, option) in [
            ("-Copt-level=0 -Cdebug-assertions=off", Some("debug-assertions=off")),
            ("-C debug_assertions=n", Some("debug_assertions=n")),
            ("--codegen=overflow-checks=false", Some("overflow-checks=false")),
            ("--codegen\x1fpanic=abort", Some("panic=abort")),
            ("-Cpanic=unwind -Cdebug-assertions -C overflow-checks=on -Clto=off", None),
        ] {
            assert_eq!(harmful_option(flags), option, "{flags}");
        }
    }
}
