//! `fork --short`: a crate with one file of actors. It has the checks of the fork in Python, and its own.

use std::io;
use std::path::Path;

use include_dir::{Dir, include_dir};
use quorate::__private::binary::{NewCrate, Origin};
use toml_edit::{ArrayOfTables, DocumentMut, value};

use super::python;
use super::specs::{self, ForkSpecs};

/// The binary has only their text. The test `short_forks` compiles them.
static FILES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/short");

/// The start of the spec that a variant must satisfy.
const BUDGET: &str = "\
# Time budget: 100 seconds on one core. `--skip-tag thorough` is quicker, and catches fewer mistakes.
";

struct Short {
    name: &'static str,
    /// The type that its file declares.
    protocol: &'static str,
    uses_stores: bool,
}

const ALL: [Short; 11] = [
    Short { name: "lease-lock", protocol: "LeaseLock", uses_stores: false },
    Short { name: "multi-paxos", protocol: "MultiPaxos", uses_stores: false },
    Short { name: "paxos", protocol: "Paxos", uses_stores: false },
    Short { name: "raft", protocol: "Raft", uses_stores: false },
    Short { name: "redis-lock", protocol: "RedisLock", uses_stores: true },
    Short { name: "redlock", protocol: "Redlock", uses_stores: true },
    Short { name: "three-phase-commit", protocol: "ThreePhaseCommit", uses_stores: false },
    Short { name: "two-phase-commit", protocol: "TwoPhaseCommit", uses_stores: false },
    Short { name: "version-column", protocol: "VersionColumn", uses_stores: true },
    Short { name: "zab", protocol: "Zab", uses_stores: false },
    Short { name: "zookeeper-lock", protocol: "ZookeeperLock", uses_stores: true },
];

fn find(wanted: &str) -> io::Result<&'static Short> {
    let name = python::plain(python::protocol_of(wanted));
    ALL.iter().find(|short| python::plain(short.name) == name).ok_or_else(|| {
        let all = ALL.map(|short| short.name).join(", ");
        io::Error::other(format!("`{wanted}` has no short version: choose one of {all}, or leave out `--short`"))
    })
}

/// A line for the user of a full fork, if the protocol has a short one.
#[cfg(feature = "default")]
pub(super) fn mention(protocol: &str) -> Option<String> {
    let name = find(protocol).ok()?.name;
    Some(format!("For only the core algorithm, in one file: `quorate fork --short {name} short-{name}`.\n"))
}

/// Writes the crate into `folder`, which is relative to `base`. Returns what to print: the next commands.
pub(super) fn write(protocol: &str, folder: Option<&Path>, origin: Option<&str>, base: &Path) -> io::Result<String> {
    let Short { name, protocol, uses_stores } = *find(protocol)?;
    let module = name.replace('-', "_");
    let source = FILES.get_file(format!("{module}.rs")).and_then(|file| file.contents_utf8());
    let source = source.expect("each short protocol has its file");
    let ForkSpecs { required, original } = specs_of(name);
    let origin = Origin::find(origin, base).map_err(io::Error::other)?;
    let new = NewCrate::new(folder.unwrap_or(Path::new(name)), origin)
        .map_err(io::Error::other)?
        .file("src/main.rs", include_str!("main.rs.in").replace("MODULE", &module).replace("PROTOCOL", protocol))
        .file(format!("src/{module}.rs"), source)
        .file(format!("original/src/{module}.rs"), source)
        .file(format!("specs/{name}.toml"), BUDGET.to_owned() + &for_actors(&required, name))
        .file(specs::ORIGINAL, for_actors(&original, name))
        .file(".rustfmt.toml", "max_width = 120\nuse_small_heuristics = \"Max\"\n")
        .file("LICENSE", include_str!(concat!("../", env!("SHIPPED_FOLDER"), "/LICENSE")));
    let new = if uses_stores { new.with_stores() } else { new };
    let advice = new.write(base).map_err(io::Error::other)?;
    Ok(format!(
        "{advice}The protocol is in src/{module}.rs, and its checks are in specs/{name}.toml.\n\
         After a change, `quorate check --against library` says what it has changed.\n"
    ))
}

/// The specs of a protocol: the checks that it shares with its file in Python, and then those in `short/specs`.
fn specs_of(name: &str) -> ForkSpecs {
    let own = FILES.get_file(format!("specs/{name}.toml")).and_then(|file| file.contents_utf8());
    let shared = python::spec_of(name);
    let (head, _) = head_and_checks(own.unwrap_or(shared));
    let spec = [head, head_and_checks(shared).1, head_and_checks(own.unwrap_or_default()).1].concat();
    ForkSpecs::new(name, &spec, concat!(include_str!("python.toml"), include_str!("short.toml")))
}

fn head_and_checks(spec: &str) -> (&str, &str) {
    spec.split_at(spec.find("\n[[check]]").unwrap_or(spec.len()))
}

/// The spec of a file in Python, for the actors of the same protocol.
fn for_actors(spec: &str, name: &str) -> String {
    let mut spec: DocumentMut = spec.parse().expect("the shipped files are valid");
    spec["protocol"] = value(name);
    for check in spec["check"].as_array_of_tables_mut().into_iter().flat_map(ArrayOfTables::iter_mut) {
        // The actors declare no symmetry: the searches find it.
        check.remove("reduce");
    }
    spec.to_string()
}
