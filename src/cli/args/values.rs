//! Values that several commands take.

use clap::ValueEnum;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum FormatArg {
    /// Text for people
    Text,
    /// JSON for programs
    Json,
}

/// A parser whose error names the expected form.
pub(super) fn expected<T>(read: fn(&str) -> Result<T, String>) -> impl Fn(&str) -> Result<T, String> + Clone {
    move |text| read(text).map_err(|expected| format!("expected {expected}"))
}
