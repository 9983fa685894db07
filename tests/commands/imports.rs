//! Checks that there are no import cycles between files or between folders, and that the modules of a crate keep
//! their order. Cargo enforces the order of the crates.
//!
//! A file *imports* every item that it names by a path: in a `use`, in a type, in an expression, or in the arguments of
//! a macro. The import counts against the file that defines the item, even through a `pub use`. So if `run/mod.rs` has
//! `pub use rank::Rank`, then `crate::run::Rank::of(..)` in the body of a function is an import from `run/rank.rs`.
//!
//! These paths are no imports:
//! - A re-export. It only gives an item another name.
//! - A path in an inline module of unit tests.
//! - A path from `$crate`. It belongs to the file that calls the macro.
//! - In the protocol library, a path outside of a `use` from a `mod.rs` into its own folder. A protocol's `mod.rs` has
//!   the parameters and messages that its roles import, and its `impl Protocol` names the roles and their properties.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::OnceLock;

use proc_macro2::TokenTree;
use quorate_test_support::root;
use syn::ext::IdentExt;
use syn::parse::discouraged::Speculative;
use syn::parse::{Parse, ParseStream, Parser};
use syn::{Attribute, Ident, ItemMod, ItemUse, LitStr, Token, UseTree, Visibility};

/// A path as its segments. That of a module begins at the crate root, without `crate`.
type Segments = Vec<String>;

/// The files of a crate, by their modules.
type Files = BTreeMap<Segments, FilePaths>;

/// For each file, such as `run/rank`, the other files that it imports from.
type Graph = BTreeMap<String, BTreeSet<String>>;

/// One name that a `use` brings into scope.
struct Binding {
    name: String,
    path: Segments,
    is_reexport: bool,
}

/// The paths in one file, each as the top level of the file would write it.
#[derive(Default)]
struct FilePaths {
    bindings: Vec<Binding>,
    /// The paths with several segments outside of a `use`.
    inline: Vec<Segments>,
}

impl FilePaths {
    fn of(text: &str) -> syn::Result<Self> {
        let mut paths = Self::default();
        Parser::parse_str(|input: ParseStream| paths.scan(input, 0), text)?;
        Ok(paths)
    }

    /// Adds the paths among some tokens, which are inside of `depth` inline modules.
    ///
    /// It walks tokens and not a syntax tree, because a tree leaves the arguments of macros unparsed.
    fn scan(&mut self, input: ParseStream, depth: usize) -> syn::Result<()> {
        while !input.is_empty() {
            if input.peek(Token![#]) && skip_unit_tests(input) {
                continue;
            }

            if (input.peek(Token![use]) || input.peek(Token![pub]))
                && let Some(item) = try_parse::<ItemUse>(input)
            {
                self.bind(&[], &item.tree, !matches!(item.vis, Visibility::Inherited), depth);
            } else if input.peek(Token![pub]) {
                // `pub(in crate::run)` imports nothing.
                input.parse::<Visibility>()?;
            } else if input.peek(Token![mod]) && input.peek3(syn::token::Brace) {
                input.parse::<Token![mod]>()?;
                input.parse::<Ident>()?;
                let content;
                syn::braced!(content in input);
                self.scan(&content, depth + 1)?;
            } else if input.peek(Token![$]) && input.peek2(Ident::peek_any) {
                input.parse::<Token![$]>()?;
                parse_segments(input)?;
            } else if input.peek(Ident::peek_any) {
                self.add_inline(&parse_segments(input)?, depth);
            } else if input.peek(LitStr) {
                // Serde's attributes name functions in strings.
                let text = input.parse::<LitStr>()?.value();
                if let Ok(path) = parse_segments.parse_str(&text)
                    && ["crate", "super"].contains(&path[0].as_str())
                {
                    self.add_inline(&path, depth);
                }
            } else if let TokenTree::Group(group) = input.parse()? {
                Parser::parse2(|inner: ParseStream| self.scan(inner, depth), group.stream())?;
            }
        }
        Ok(())
    }

    /// Adds each name of a tree like `a::{b, c::{d, e}}`, which comes after `prefix`.
    fn bind(&mut self, prefix: &[String], tree: &UseTree, is_reexport: bool, depth: usize) {
        let mut path = prefix.to_vec();
        let mut alias = None;
        match tree {
            UseTree::Path(inner) => {
                path.push(inner.ident.to_string());
                return self.bind(&path, &inner.tree, is_reexport, depth);
            }
            UseTree::Group(group) => {
                for inner in &group.items {
                    self.bind(prefix, inner, is_reexport, depth);
                }
                return;
            }
            UseTree::Name(leaf) => path.push(leaf.ident.to_string()),
            UseTree::Rename(leaf) => {
                path.push(leaf.ident.to_string());
                alias = Some(leaf.rename.to_string());
            }
            UseTree::Glob(_) => path.push("*".to_owned()),
        }

        path.pop_if(|last| last == "self");
        let name = alias.unwrap_or_else(|| path.last().unwrap().clone());
        self.bindings.push(Binding { name, path: from_top_level(&path, depth), is_reexport });
    }

    fn add_inline(&mut self, path: &[String], depth: usize) {
        if path.len() > 1 {
            self.inline.push(from_top_level(path, depth));
        }
    }

    /// The paths that are imports.
    fn imports(&self) -> impl Iterator<Item = &Segments> {
        let own = self.bindings.iter().filter(|binding| !binding.is_reexport);
        own.map(|binding| &binding.path).chain(&self.inline)
    }
}

/// Parses a `T` if one comes next, and otherwise consumes nothing.
fn try_parse<T: Parse>(input: ParseStream) -> Option<T> {
    let ahead = input.fork();
    let parsed = ahead.parse().ok()?;
    input.advance_to(&ahead);
    Some(parsed)
}

/// Consumes a module with `#[cfg(test)]` if one comes next. Returns whether it did.
fn skip_unit_tests(input: ParseStream) -> bool {
    let attributes = input.fork().call(Attribute::parse_outer).unwrap_or_default();
    attributes.iter().any(is_cfg_test) && try_parse::<ItemMod>(input).is_some()
}

fn is_cfg_test(attribute: &Attribute) -> bool {
    attribute.path().is_ident("cfg") && attribute.parse_args::<Ident>().is_ok_and(|condition| condition == "test")
}

/// Parses a path up to its generic arguments.
fn parse_segments(input: ParseStream) -> syn::Result<Segments> {
    let mut path = vec![Ident::parse_any(input)?.to_string()];
    while input.peek(Token![::]) && input.peek3(Ident::peek_any) {
        input.parse::<Token![::]>()?;
        path.push(Ident::parse_any(input)?.to_string());
    }
    Ok(path)
}

/// Rewrites a path inside of `depth` inline modules for the top level of the file: so many `super` stay in the file.
fn from_top_level(path: &[String], depth: usize) -> Segments {
    let inner_count = path.iter().take(depth).take_while(|segment| *segment == "super").count();
    if inner_count == 0 { path.to_vec() } else { [&["self".to_owned()], &path[inner_count..]].concat() }
}

/// Whether a file is the root of a binary, or of the crate around a family. Here the families are modules of `models`.
fn is_outside_of_modules(file: &Path) -> bool {
    file.ends_with("main.rs") || file.ends_with("lib.rs") && file.with_file_name("mod.rs").exists()
}

/// Adds the files of `folder`, which is the module `module`.
fn read(folder: &Path, module: &[String], files: &mut Files) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
        let inner = [module, std::slice::from_ref(&name)].concat();
        if path.is_dir() && !["tests", "specs"].contains(&name.as_str()) {
            read(&path, &inner, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") && !is_outside_of_modules(&path) {
            let module = if ["mod", "lib"].contains(&name.as_str()) { module.to_vec() } else { inner };
            let paths = FilePaths::of(&std::fs::read_to_string(&path).unwrap());
            files.insert(module, paths.unwrap_or_else(|error| panic!("{}: {error}", path.display())));
        }
    }
}

/// The crates whose imports are checked, relative to the repository.
const FOLDERS: [&str; 13] = [
    "core/system/src",
    "core/cluster/src",
    "core/search/src",
    "core/proof/src",
    "core/foreign/src",
    "core/trace/src",
    "core/logs/src",
    "core/src",
    "protocol/src",
    "src",
    "models",
    "models/stores",
    "tokio/src",
];

/// The files of the crate in one of [`FOLDERS`]. They are parsed once for all tests.
fn files_of(folder: &str) -> &'static Files {
    static PARSED: [OnceLock<Files>; FOLDERS.len()] = [const { OnceLock::new() }; FOLDERS.len()];
    let ix = FOLDERS.iter().position(|other| *other == folder).unwrap();
    PARSED[ix].get_or_init(|| parse_crate(folder))
}

fn parse_crate(folder: &str) -> Files {
    let mut files = Files::new();
    read(&root().join(folder), &[], &mut files);
    if folder == "models" {
        remove_paths_into_own_folders(&mut files);
    }
    files
}

/// Removes the paths outside of a `use` that lead from a module to one below it. `conform` is no protocol, and keeps
/// them.
fn remove_paths_into_own_folders(files: &mut Files) {
    let modules: Vec<Segments> = files.keys().cloned().collect();
    for module in modules.iter().filter(|module| module.first().is_none_or(|top| top != "conform")) {
        let mut inline = files[module].inline.clone();
        inline.retain(|path| definition(files, module, path).is_none_or(|file| !file.starts_with(module)));
        files.get_mut(module).unwrap().inline = inline;
    }
}

/// The file that defines `path`, as seen from `module`. `None` if it is in another crate.
fn definition(files: &Files, module: &[String], path: &[String]) -> Option<Segments> {
    let (first, rest) = path.split_first()?;
    let mut place = module.to_vec();
    match first.as_str() {
        "crate" => place.clear(),
        "self" => {}
        "super" => {
            place.pop();
        }
        _ => {
            place.push(first.clone());
            if !files.contains_key(&place) {
                // It may be a module that a `use` has brought into scope.
                let mut bindings = files.get(module)?.bindings.iter();
                let binding = bindings.find(|binding| binding.name == *first && binding.path[0] != *first)?;
                return definition(files, module, &[&binding.path, rest].concat());
            }
        }
    }

    for (ix, name) in rest.iter().enumerate() {
        if name == "super" {
            place.pop();
            continue;
        }
        place.push(name.clone());
        if !files.contains_key(&place) {
            place.pop();
            let reexport = files[&place].bindings.iter().find(|binding| binding.is_reexport && binding.name == *name);
            let Some(reexport) = reexport else { return Some(place) };
            return definition(files, &place, &[&reexport.path, &rest[ix + 1..]].concat());
        }
    }
    Some(place)
}

fn graph(files: &Files) -> Graph {
    let mut graph = Graph::new();
    for (module, paths) in files {
        let sources = paths.imports().filter_map(|path| definition(files, module, path));
        graph.insert(module.join("/"), sources.filter(|from| from != module).map(|from| from.join("/")).collect());
    }
    graph
}

/// All files that `file` needs, directly or not.
fn needed<'a>(graph: &'a Graph, file: &'a str) -> BTreeSet<&'a str> {
    let mut needed = BTreeSet::new();
    let mut open = vec![file];
    while let Some(file) = open.pop() {
        for from in &graph[file] {
            if needed.insert(from.as_str()) {
                open.push(from);
            }
        }
    }
    needed
}

/// Each set of files that need one another, as the imports among them: `a -> b, b -> a`.
fn cycles(graph: &Graph) -> BTreeSet<String> {
    let needs: BTreeMap<&str, _> = graph.keys().map(|file| (file.as_str(), needed(graph, file))).collect();
    let mut cycles = BTreeSet::new();
    for (file, all) in needs.iter().filter(|(file, all)| all.contains(*file)) {
        let members: Vec<&str> = all.iter().copied().filter(|other| needs[other].contains(file)).collect();
        let mut imports = Vec::new();
        for member in &members {
            let sources = graph[*member].iter().filter(|from| members.contains(&from.as_str()));
            imports.extend(sources.map(|from| format!("{member} -> {from}")));
        }
        cycles.insert(imports.join(", "));
    }
    cycles
}

#[test]
fn files_have_no_import_cycles() {
    let mut mistakes = Vec::new();
    for folder in FOLDERS {
        mistakes.extend(cycles(&graph(files_of(folder))).iter().map(|cycle| format!("{folder}: {cycle}")));
    }
    assert!(mistakes.is_empty(), "these files import each other in a cycle:\n{}", mistakes.join("\n"));
}

/// The imports between the members of each folder. A folder inside it counts as one member, with all its files.
///
/// An import from `cli/launch/child` into `cli/args/check` becomes one from `cli/launch` into `cli/args`. The file
/// `cli/mod.rs` is a member too, and has the name `cli/mod`.
fn between_members(of_files: &Graph) -> Graph {
    fn segments(file: &str) -> Vec<&str> {
        file.split('/').filter(|segment| !segment.is_empty()).chain(["mod"]).collect()
    }

    let mut graph = Graph::new();
    // Unit tests may use what is above their folder, in a file of their own as in an inline module.
    for (file, sources) in of_files.iter().filter(|(file, _)| !file.ends_with("/tests")) {
        for source in sources {
            let (file, source) = (segments(file), segments(source));
            let depth = file.iter().zip(&source).take_while(|(one, other)| one == other).count();
            let [member, other] = [file, source].map(|path| path[..=depth].join("/"));
            graph.entry(other.clone()).or_default();
            graph.entry(member).or_default().insert(other);
        }
    }
    graph
}

#[test]
fn folders_have_no_import_cycles() {
    let mut mistakes = Vec::new();
    for folder in FOLDERS {
        let found = cycles(&between_members(&graph(files_of(folder))));
        mistakes.extend(found.iter().map(|cycle| format!("{folder}: {cycle}")));
    }
    assert!(mistakes.is_empty(), "these members of a folder import each other in a cycle:\n{}", mistakes.join("\n"));
}

#[test]
fn a_cycle_between_folders_is_found_where_files_have_none() {
    let cycles_of = |imports: &[(&str, &str)]| {
        let mut of_files = Graph::new();
        for (file, source) in imports {
            of_files.entry((*source).to_owned()).or_default();
            of_files.entry((*file).to_owned()).or_default().insert((*source).to_owned());
        }
        assert!(cycles(&of_files).is_empty());
        Vec::from_iter(cycles(&between_members(&of_files)))
    };

    assert_eq!(cycles_of(&[("a/x", "b/x"), ("b/y", "a/y")]), ["a -> b, b -> a"]);
    assert_eq!(cycles_of(&[("p/q/a/x", "p/q/b"), ("p/q/b/y", "p/q/a/r/y")]), ["p/q/a -> p/q/b, p/q/b -> p/q/a"]);
    assert_eq!(cycles_of(&[("p/a/x", "p/file"), ("p/file", "p/a/y")]), ["p/a -> p/file, p/file -> p/a"]);
    assert_eq!(cycles_of(&[("p/a/x", "p"), ("p", "p/a/y")]), ["p/a -> p/mod, p/mod -> p/a"]);
    assert_eq!(cycles_of(&[("a/x", "b/x"), ("b/y", "c/x"), ("c/y", "a/y")]), ["a -> b, b -> c, c -> a"]);
    assert!(cycles_of(&[("a/x", "b/x"), ("a/y", "b/y"), ("b/y", "b/x"), ("", "a")]).is_empty());
}

#[test]
fn paths_outside_of_a_use_close_a_cycle() {
    let is_cycle = |text: &str| {
        let texts = [("a", "pub use c::f as g;"), ("a/b", text), ("a/c", "use super::b::B;")];
        let files =
            texts.map(|(file, text)| (file.split('/').map(str::to_owned).collect(), FilePaths::of(text).unwrap()));
        !cycles(&graph(&Files::from(files))).is_empty()
    };
    for text in [
        "use super::{c::{self, f}};",
        "fn h() { use super::c::f; }",
        "fn h() -> Vec<super::c::C> { todo!() }",
        "fn h() { crate::a::g::<u8>() }",
        "use crate::a; fn h() { a::g() }",
        "fn h() { println!(\"{}\", super::c::f()) }",
        "#[serde(with = \"crate::a::c\")] struct B;",
        "mod inner { fn h() { super::super::c::f() } }",
    ] {
        assert!(is_cycle(text), "{text}");
    }
    for text in [
        "pub use super::c::f;",
        "/// See [`super::c::f`].\npub(in crate::a::c) struct B;",
        "#[cfg(test)] mod tests { use crate::a::c::f; }",
        "macro_rules! m { () => { $crate::a::c::f() } }",
        "mod inner { fn h() { super::c::f() } }",
    ] {
        assert!(!is_cycle(text), "{text}");
    }
}

#[test]
fn modules_of_the_tool_keep_the_order_of_the_architecture() {
    let text = std::fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let table = text.split("\n\n").find(|paragraph| paragraph.starts_with("| module | contains |")).unwrap();
    let row_of = |file: &str| {
        let name = format!("`{}`", file.split('/').next().unwrap());
        let row = table.lines().position(|line| line.split('|').nth(1).unwrap().contains(&name));
        row.unwrap_or_else(|| panic!("ARCHITECTURE.md does not list {name}"))
    };

    let is_checked = |file: &&String| !file.is_empty() && !file.ends_with("/tests");
    for (file, imported) in graph(files_of("src")).iter().filter(|(file, _)| is_checked(file)) {
        let higher = imported.iter().filter(is_checked).find(|from| row_of(from) < row_of(file));
        assert_eq!(higher, None, "src/{file} imports from a higher module");
    }
}

/// Requires that each of `layers`, which are the folders of `module`, imports only earlier ones. The rest of the module
/// is above all of them.
fn assert_layers(folder: &str, module: &str, layers: &[&str]) {
    let height = |file: &str| {
        let folder = file.strip_prefix(module)?.strip_prefix('/')?.split('/').next()?;
        Some(layers.iter().position(|layer| *layer == folder).unwrap_or(layers.len()))
    };
    let graph = graph(files_of(folder));
    assert!(layers.iter().all(|layer| graph.contains_key(&format!("{module}/{layer}"))));
    for (file, imported) in graph.iter().filter(|(file, _)| height(file).is_some()) {
        let higher = imported.iter().find(|from| height(from) > height(file));
        assert_eq!(higher, None, "{file} imports from a higher layer");
    }
}

#[test]
fn layers_of_the_cluster_import_only_lower_ones() {
    assert_layers("core/cluster/src", "cluster", &["rules", "nodes", "words", "orbits", "judge", "pruning", "steps"]);
}

#[test]
fn layers_of_a_run_import_only_lower_ones() {
    assert_layers("src", "run", &["result", "search", "trial", "explain", "growth", "check", "runner", "tools"]);
}

/// This also reads the text of each file, with its documentation and its unit tests.
#[test]
fn modules_of_the_stores_name_only_lower_ones() {
    let plain_models =
        ["plain", "deadlines", "text", "kindness", "objects", "sql", "zookeeper", "etcd", "server", "redis"];
    let layers = [&plain_models[..], &["reports", "service", "actor", "role", "python"]].concat();
    let height = |file: &str| layers.iter().position(|layer| file.split('/').next() == Some(layer));
    for (file, imported) in graph(files_of("models/stores")).iter().filter(|(file, _)| !file.is_empty()) {
        let own = height(file).unwrap_or_else(|| panic!("{file} is in no layer"));
        assert_eq!(imported.iter().find(|from| height(from) > Some(own)), None, "{file} imports from a higher layer");
        let source = |end: &str| std::fs::read_to_string(root().join(format!("models/stores/{file}{end}")));
        let source = source(".rs").or_else(|_| source("/mod.rs")).unwrap();
        let higher = layers[own + 1..].iter().find(|layer| source.contains(&format!("crate::{layer}::")));
        assert_eq!(higher, None, "{file} names a higher layer");
    }
}
