//! A printed run shows what it is about, in models that have no labels of their own.

mod actors;
mod short_form;

use quorate::__private::testing::Session;
use quorate::cluster::Entry;

/// Asserts that a command prints all these parts, whatever the white space.
#[track_caller]
fn assert_prints(protocol: &dyn Entry, command: &str, parts: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    let catalogue = [protocol];
    let session = Session { folder: folder.path().to_owned(), ..Session::new(&catalogue) };
    let mut out = Vec::new();
    session.run(command.split(' '), &mut out, &mut std::io::stderr());

    let printed = String::from_utf8(out).unwrap();
    let words = Vec::from_iter(printed.split_whitespace()).join(" ");
    for part in parts {
        assert!(words.contains(part), "no `{part}` in:\n{printed}");
    }
}
