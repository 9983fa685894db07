//! A spec as a test.

use std::io::Write;

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;

use super::Session;

/// Checks a spec within `cargo test`: panics with the table and the stories if a verdict is not as expected, if
/// something is undecided, or if the spec has mistakes.
///
/// Warnings, such as of a property that is not tested, are written to standard error. They fail the test only if they
/// are denied.
///
/// ```no_run
/// # const CATALOGUE: &[&dyn quorate::cluster::Entry] = &[];
/// #[test]
/// fn the_lock_excludes() {
///     quorate::assert_spec!("specs/lock.toml", CATALOGUE);
/// }
///
/// #[test]
/// fn the_larger_checks() {
///     quorate::assert_spec!("specs/lock.toml", CATALOGUE, "--size", "standard", "--total-time", "5m");
/// }
/// ```
///
/// The path is relative to the crate's `Cargo.toml`. Arguments after the catalogue are passed to `quorate check`.
/// Environment variables are ignored.
#[macro_export]
macro_rules! assert_spec {
    ($file:expr, $catalogue:expr $(, $arg:expr)* $(,)?) => {
        $crate::__private::macros::assert_spec(::core::env!("CARGO_MANIFEST_DIR"), $file, $catalogue, &[$($arg),*])
    };
}

/// The implementation of [`assert_spec!`](crate::assert_spec). `file` is relative to `folder`.
///
/// # Panics
/// If the run does not end with [`Exit::Expected`].
#[track_caller]
pub fn assert_spec(folder: &str, file: &str, catalogue: &[&dyn Entry], args: &[&str]) {
    // Each warning must be one line.
    let variables = [("COLUMNS".to_owned(), usize::MAX.to_string())].into();
    let session = Session { folder: folder.into(), variables, ..Session::new(catalogue) };
    let mut out = Vec::new();
    let mut err = Vec::new();
    // Be verbose, because the panic message is the test's only output.
    let args = ["check", file, "--verbose"].into_iter().chain(args.iter().copied());
    let exit = session.run(args, &mut out, &mut err);
    let out = String::from_utf8_lossy(&out);
    let err = String::from_utf8_lossy(&err);
    assert!(exit == Exit::Expected, "{file} is not as expected (exit code {})\n\n{out}{err}", exit.code());
    for line in out.lines().filter(|line| line.starts_with("warning: ")) {
        // The harness would hide the output of `eprintln!` in a test that passes.
        let _ = writeln!(std::io::stderr(), "{file}: {line}");
    }
}
