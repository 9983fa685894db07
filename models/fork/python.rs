//! `fork --python`: a protocol as one file in Python, with its spec and a workflow for CI.

use std::io;
use std::path::Path;

use include_dir::{Dir, include_dir};
use quorate::__private::binary::write_models;

use super::specs::{self, ForkSpecs};

/// `two_phase_commit.py` and `specs/two-phase-commit.toml` for each protocol.
static FILES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/python");

/// The names of the protocols, in order.
fn names() -> impl Iterator<Item = &'static str> {
    let specs = FILES.get_dir("specs").into_iter().flat_map(Dir::files);
    specs.filter_map(|spec| spec.path().file_name()?.to_str()?.strip_suffix(".toml"))
}

/// Names ignore case, `-` and `_`, as they do everywhere.
pub(super) fn plain(name: &str) -> String {
    name.replace(['-', '_'], "").to_lowercase()
}

/// The protocol of the textbook question with this name, or else the name itself.
pub(super) fn protocol_of(wanted: &str) -> &str {
    let mut topics = crate::questions::CHAPTERS.iter().flat_map(|chapter| chapter.topics);
    let topic = topics.find(|topic| topic.names.iter().any(|name| plain(name) == plain(wanted)));
    topic.map_or(wanted, |topic| topic.protocol)
}

fn find(wanted: &str) -> io::Result<&'static str> {
    let wanted = protocol_of(wanted);
    names().find(|name| plain(name) == plain(wanted)).ok_or_else(|| {
        let all = names().collect::<Vec<_>>().join(", ");
        io::Error::other(format!(
            "`{wanted}` is not among the protocols in Python: choose one of {all}, or leave out `--python` for a crate"
        ))
    })
}

fn shipped(path: &str) -> &'static str {
    FILES.get_file(path).and_then(|file| file.contents_utf8()).unwrap_or_default()
}

/// The library's spec of a protocol. Empty if it has no file in Python.
pub(super) fn spec_of(name: &str) -> &'static str {
    shipped(&format!("specs/{name}.toml"))
}

/// Writes the files into `folder`, which is relative to `base`. Returns what to print: the next commands.
pub(super) fn write(protocol: &str, folder: Option<&Path>, origin: Option<&str>, base: &Path) -> io::Result<String> {
    let name = find(protocol)?;
    let model = format!("{}.py", name.replace('-', "_"));
    let spec = format!("specs/{name}.toml");
    let ForkSpecs { required, original } = ForkSpecs::new(name, spec_of(name), include_str!("python.toml"));
    let files = [(model.as_str(), shipped(&model)), (&spec, &required), (specs::ORIGINAL, &original)];
    let next = format!(
        "  quorate check {model} --watch\n  quorate check\n\
         The protocol is in {model}. `quorate check` runs {spec}, which catches each known bug.\n\
         After a change, `quorate check --against library` says what it has changed.\n"
    );
    write_models(base, folder.unwrap_or(Path::new(name)), &files, origin, &next).map_err(io::Error::other)
}
