//! What the name of a file says about its language.

use std::path::Path;

/// Whether the name ends in `.py`. Some file systems and archives write names in capitals, so `.PY` counts too.
pub(crate) fn is_python(file: impl AsRef<Path>) -> bool {
    file.as_ref().extension().is_some_and(|extension| extension.eq_ignore_ascii_case("py"))
}

/// Whether the name ends in `.rs`, or in `.RS`.
pub(crate) fn is_rust(file: impl AsRef<Path>) -> bool {
    file.as_ref().extension().is_some_and(|extension| extension.eq_ignore_ascii_case("rs"))
}
