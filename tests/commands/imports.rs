//! Checks that there are no import cycles between files, and that modules and layers keep their order.
//!
//! An import counts against the file that defines the name, even through a `pub use`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use quorate_test_support::root;

/// A module's path from the crate root.
type Module = Vec<String>;

/// The imports of a file: whether they are re-exported, and their paths.
type Imports = Vec<(bool, Vec<String>)>;

fn read(folder: &Path, module: &[String], files: &mut BTreeMap<Module, Imports>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
        let inner = [module, std::slice::from_ref(&name)].concat();
        if path.is_dir() && !["tests", "specs"].contains(&name.as_str()) {
            read(&path, &inner, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") && name != "main" {
            let module = if ["mod", "lib"].contains(&name.as_str()) { module.to_vec() } else { inner };
            files.insert(module, imports(&std::fs::read_to_string(&path).unwrap()));
        }
    }
}

/// The imports at the top level of a file.
fn imports(text: &str) -> Imports {
    let mut imports = Imports::new();
    for (start, _) in text.match_indices("use ") {
        let before = text[..start].rsplit('\n').next().unwrap_or_default();
        if before.is_empty() || before == "pub " || before.starts_with("pub(") && before.ends_with(") ") {
            let tree = text[start + 4..].split(';').next().unwrap_or_default();
            let tree: String = tree.replace(" as ", "@").split_whitespace().collect();
            flatten("", &tree, &mut |path| {
                let path = path.split('@').next().unwrap_or_default();
                imports.push((!before.is_empty(), path.split("::").map(str::to_owned).collect()));
            });
        }
    }
    imports
}

/// Each path of a tree like `a::{b, c::{d, e}}`.
fn flatten(head: &str, tree: &str, each: &mut impl FnMut(&str)) {
    let Some((inner_head, rest)) = tree.split_once('{') else { return each(&format!("{head}{tree}")) };
    let (head, inner) = (format!("{head}{inner_head}"), rest.strip_suffix('}').unwrap());
    let mut depth = 0;
    let parts = inner.split(|char| {
        depth += i32::from(char == '{') - i32::from(char == '}');
        char == ',' && depth == 0
    });
    parts.filter(|part| !part.is_empty()).for_each(|part| flatten(&head, part, each));
}

/// The file that defines `path`, as seen from `module`. `None` if it is in another crate.
fn definition(files: &BTreeMap<Module, Imports>, module: &[String], path: &[String]) -> Option<Module> {
    let mut path = path.iter();
    let mut place = module.to_vec();
    let mut next = path.next()?;
    match next.as_str() {
        "crate" => place.clear(),
        "self" => {}
        "super" => {
            place.pop();
        }
        _ => {
            place.push(next.clone());
            files.get(&place)?;
        }
    }
    for name in path {
        next = name;
        if name == "super" {
            place.pop();
            continue;
        }
        place.push(name.clone());
        if !files.contains_key(&place) {
            place.pop();
            // It may be a re-export.
            let passed = files[&place].iter().find(|(is_public, path)| *is_public && path.last() == Some(next));
            return passed.and_then(|(_, path)| definition(files, &place, path)).or(Some(place));
        }
    }
    Some(place)
}

/// The files that each file imports from.
fn graph(folder: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut files = BTreeMap::new();
    read(&root().join(folder), &[], &mut files);
    let edges = |(module, imports): (&Module, &Imports)| {
        let own = imports.iter().filter(|(is_public, _)| !is_public);
        let from = own.filter_map(|(_, path)| definition(&files, module, path));
        (module.join("/"), from.filter(|from| from != module).map(|from| from.join("/")).collect())
    };
    files.iter().map(edges).collect()
}

/// All files that `file` needs, directly or not.
fn needed<'a>(graph: &'a BTreeMap<String, BTreeSet<String>>, file: &'a str) -> BTreeSet<&'a str> {
    let mut needed = BTreeSet::new();
    let mut open = vec![file];
    while let Some(file) = open.pop() {
        open.extend(graph[file].iter().map(String::as_str).filter(|from| needed.insert(*from)));
    }
    needed
}

#[test]
fn files_have_no_import_cycles() {
    for folder in ["core/src", "src", "models", "models/stores", "tokio/src"] {
        let graph = graph(folder);
        for file in graph.keys() {
            let needed_by = |other: &&str| needed(&graph, other).contains(file.as_str());
            let circle: Vec<&str> = needed(&graph, file).into_iter().filter(needed_by).collect();
            assert!(circle.is_empty(), "these files of {folder} import each other in a cycle: {}", circle.join(", "));
        }
    }
}

/// The modules that `ARCHITECTURE.md` lists, each with the number of its row. Those that every module may use come last.
fn stated_rows() -> BTreeMap<String, usize> {
    let text = std::fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let mut paragraphs = text.split("\n\n").skip_while(|paragraph| !paragraph.starts_with("| module | contains |"));
    let cells = paragraphs.next().unwrap().lines().map(|line| line.split('|').nth(1).unwrap());
    let mut rows = BTreeMap::new();
    for (row, text) in cells.enumerate().chain([(usize::MAX, paragraphs.next().unwrap())]) {
        rows.extend(text.split('`').skip(1).step_by(2).map(|name| (name.to_owned(), row)));
    }
    rows
}

/// The words after `crate::` in the code of a file, also outside of a `use`, and without its unit tests.
fn named_from_root(text: &str) -> BTreeSet<String> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    // A macro names its paths where it is used.
    let paths = lines.filter(|line| !line.contains("$crate")).flat_map(|line| line.split("crate::").skip(1));
    let words = paths.map(|path| path.chars().take_while(char::is_ascii_lowercase).collect());
    let imported = imports(code).into_iter().filter(|(_, path)| path[0] == "crate").map(|(_, path)| path[1].clone());
    words.chain(imported).collect()
}

#[test]
fn modules_keep_the_order_of_the_architecture() {
    let rows = stated_rows();
    let mut mistakes = BTreeSet::new();
    for folder in ["core/src", "src"] {
        for (file, imported) in graph(folder) {
            let top = |file: &str| file.split('/').next().unwrap().to_owned();
            let module = top(&file);
            if ["", "compat"].contains(&module.as_str()) || file.ends_with("/tests") {
                continue;
            }
            let Some(own) = rows.get(&module) else {
                mistakes.insert(format!("ARCHITECTURE.md does not list `{module}`"));
                continue;
            };
            let source = |end: &str| std::fs::read_to_string(root().join(format!("{folder}/{file}{end}")));
            let mut named = named_from_root(&source(".rs").or_else(|_| source("/mod.rs")).unwrap_or_default());
            named.extend(imported.iter().map(|from| top(from)));
            let is_above = |other: &String| rows.get(other).is_some_and(|row| row <= own && *row != usize::MAX);
            let above = named.into_iter().filter(|other| *other != module && is_above(other));
            mistakes.extend(above.map(|other| format!("{folder}/{file} uses `{other}`, which is not below it")));
        }
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
    let named = named_from_root("use crate::{run, spec::Check};\n// crate::cli\nfn f() { crate::report::g() }");
    assert_eq!(Vec::from_iter(named.iter().filter(|name| rows.contains_key(*name))), ["report", "run", "spec"]);
}

#[test]
fn layers_of_the_cluster_import_only_lower_ones() {
    let layers = ["rules", "nodes", "words", "orbits", "judge", "steps"];
    // The rest of the cluster is above all layers.
    let height = |file: &str| {
        let folder = file.strip_prefix("cluster/")?.split('/').next()?;
        Some(layers.iter().position(|layer| *layer == folder).unwrap_or(layers.len()))
    };
    let graph = graph("core/src");
    assert!(layers.iter().all(|layer| graph.contains_key(&format!("cluster/{layer}"))));
    for (file, imported) in graph.iter().filter(|(file, _)| height(file).is_some()) {
        let higher = imported.iter().find(|from| height(from) > height(file));
        assert_eq!(higher, None, "{file} imports from a higher layer");
    }
}

/// This reads every path, also those outside of a `use`.
#[test]
fn modules_of_the_stores_name_only_lower_ones() {
    let layers = ["plain", "text", "objects", "sql", "zookeeper", "etcd", "server", "redis", "reports", "python"];
    let height = |file: &str| layers.iter().position(|layer| file.split('/').next() == Some(layer));
    for (file, imported) in graph("models/stores").iter().filter(|(file, _)| !file.is_empty()) {
        let own = height(file).unwrap_or_else(|| panic!("{file} is in no layer"));
        assert_eq!(imported.iter().find(|from| height(from) > Some(own)), None, "{file} imports from a higher layer");
        let source = |end: &str| std::fs::read_to_string(root().join(format!("models/stores/{file}{end}")));
        let source = source(".rs").or_else(|_| source("/mod.rs")).unwrap();
        let higher = layers[own + 1..].iter().find(|layer| source.contains(&format!("crate::{layer}::")));
        assert_eq!(higher, None, "{file} names a higher layer");
    }
}
