//! Checks which crates an edit compiles again, and that no crate of the core grows too large to compile quickly.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use quorate_test_support::root;
use toml_edit::DocumentMut;

const CORE_LINES_MAX: usize = 45_000;

/// The folders directly in `parent` that have a package.
fn packages_in(parent: &str) -> Vec<String> {
    let folders = std::fs::read_dir(root().join(parent)).unwrap().map(|entry| entry.unwrap().path());
    let packages = folders.filter(|folder| folder.join("Cargo.toml").exists());
    packages.map(|folder| format!("{parent}/{}", folder.file_name().unwrap().display())).collect()
}

/// The packages of the product, each with those that it depends on directly, and with tests left out.
fn dependencies() -> BTreeMap<String, Vec<String>> {
    let own = [".", "core", "macros", "models", "protocol"].map(str::to_owned).to_vec();
    let read = |folder: String| {
        let manifest: DocumentMut =
            std::fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap().parse().unwrap();
        let lines = manifest["dependencies"].as_table().unwrap().iter();
        let names = lines.map(|(key, line)| line.get("package").and_then(|it| it.as_str()).unwrap_or(key).to_owned());
        (manifest["package"]["name"].as_str().unwrap().to_owned(), names.collect())
    };
    [own, packages_in("core"), packages_in("models")].concat().into_iter().map(read).collect()
}

/// The other packages that cargo compiles again after an edit of this one.
fn compiled_after(edited: &str) -> BTreeSet<String> {
    let mut compiled = BTreeSet::new();
    for (package, _) in dependencies().into_iter().filter(|(_, needed)| needed.iter().any(|it| it == edited)) {
        compiled.extend(compiled_after(&package));
        compiled.insert(package);
    }
    compiled
}

#[test]
fn an_edit_of_a_report_or_a_search_compiles_no_protocol() {
    assert_eq!(Vec::from_iter(compiled_after("quorate")), ["quorate-models"]);
    assert_eq!(Vec::from_iter(compiled_after("quorate-proof")), ["quorate", "quorate-core", "quorate-models"]);
    assert!(!compiled_after("quorate-search").contains("quorate-protocol"));
}

#[test]
fn an_edit_of_raft_compiles_no_lock() {
    assert_eq!(Vec::from_iter(compiled_after("quorate-consensus")), ["quorate-gallery", "quorate-models"]);
}

fn line_count(path: &Path) -> usize {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| line_count(&entry.unwrap().path())).sum(),
        Err(_) => std::fs::read_to_string(path).unwrap().lines().count(),
    }
}

#[test]
fn no_crate_of_the_core_is_too_large() {
    for folder in packages_in("core").into_iter().chain(["core".to_owned()]) {
        let count = line_count(&root().join(&folder).join("src"));
        assert!(count <= CORE_LINES_MAX, "{folder} has {count} lines: split it");
    }
}
