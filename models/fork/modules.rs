//! The modules of the library that a protocol needs.
//!
//! A family such as `locks` has modules, each a file or a folder. A module is copied whole and keeps its path, so its
//! imports stay as they are. The imports are found in the text. `.ci/long forks` compiles the result for each protocol.

use std::collections::{BTreeMap, BTreeSet};

use quorate::cluster::Entry;
use quorate_models::{FAMILIES, Family};

/// A family, and a module of it.
type Module = (&'static str, &'static str);

/// A protocol's module, and all that it imports.
pub(super) struct Copied {
    /// The protocol's type, such as `locks::Aba`.
    protocol: &'static str,
    own: Module,
    modules: BTreeSet<Module>,
}

impl Copied {
    pub(super) fn for_protocol(name: &str) -> Option<Self> {
        let (protocol, _) = FAMILIES.iter().flat_map(typed_entries).find(|(_, entry)| entry.card().name == name)?;
        let (family, item) = protocol.split_once("::")?;
        let own = module_of(family, item.split("::").next()?)?;
        let mut modules = BTreeSet::from([own]);
        let mut open = vec![own];
        while let Some(module) = open.pop() {
            open.extend(imports(module).into_iter().filter(|import| modules.insert(*import)));
        }
        Some(Self { protocol, own, modules })
    }

    /// The file or folder of the protocol in the new crate.
    pub(super) fn own_path(&self) -> String {
        let (family, module) = self.own;
        let is_file = files(self.own).iter().any(|(path, _)| !path.contains('/'));
        format!("src/{family}/{module}{}", if is_file { ".rs" } else { "" })
    }

    pub(super) fn uses_stores(&self) -> bool {
        self.modules.iter().flat_map(|module| files(*module)).any(|(_, text)| code(text).contains("stores::"))
    }

    /// The files of `src`, without `main.rs`.
    pub(super) fn into_files(self, name: &str) -> BTreeMap<String, String> {
        let mut copied = BTreeMap::new();
        let mut root = format!(
            "//! `{name}`, copied from the protocol library of quorate.\n\n\
             #![allow(dead_code, reason = \"parts of the helpers are for other protocols\")]\n\n"
        );
        for family in BTreeSet::from_iter(self.modules.iter().map(|(family, _)| *family)) {
            root += &format!("pub mod {family};\n");
            let kept = declarations(family).filter(|(module, _)| self.modules.contains(&(family, module)));
            copied.insert(format!("{family}/mod.rs"), kept.map(|(_, line)| format!("{line};\n")).collect());
        }
        if self.uses_stores() {
            root += "\npub use quorate_stores as stores;\n";
        }
        let entry = format!("quorate::cluster::entry::<{}>()", self.protocol);
        root += &format!(
            "\n/// The protocols of this crate.\npub const CATALOGUE: &[&dyn quorate::cluster::Entry] = &[{entry}];\n"
        );
        copied.insert("lib.rs".to_owned(), root);
        for &module in &self.modules {
            copied.extend(
                files(module).into_iter().map(|(path, text)| (format!("{}/{path}", module.0), text.to_owned())),
            );
        }
        copied
    }
}

fn family_named(name: &str) -> Option<&'static Family> {
    FAMILIES.iter().find(|family| family.name == name)
}

/// A file at the top of a family's folder.
fn text_of(family: &Family, file: &str) -> &'static str {
    family.sources.get_file(file).and_then(|file| file.contents_utf8()).unwrap_or_default()
}

/// The entries of a family, each with the path of its type. The list in `lib.rs` has one line for each.
fn typed_entries(family: &Family) -> impl Iterator<Item = (&'static str, &'static dyn Entry)> {
    let lines = text_of(family, "lib.rs").lines();
    let types = lines.filter_map(|line| line.split_once("entry::<")?.1.strip_suffix(">(),"));
    types.zip(family.protocols.iter().copied())
}

/// The files of a module, by their paths in the family.
fn files((family, module): Module) -> Vec<(&'static str, &'static str)> {
    let Some(Family { sources: dir, .. }) = family_named(family) else { return Vec::new() };
    let mut files = Vec::from_iter(dir.get_file(format!("{module}.rs")));
    let mut open = Vec::from_iter(dir.get_dir(module));
    while let Some(dir) = open.pop() {
        files.extend(dir.files());
        open.extend(dir.dirs());
    }
    files.into_iter().filter_map(|file| Some((file.path().to_str()?, file.contents_utf8()?))).collect()
}

/// The lines of a family's `mod.rs` that declare a module or export from it, each with that module.
fn declarations(family: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let text = family_named(family).map(|family| text_of(family, "mod.rs")).unwrap_or_default();
    text.lines().filter(|line| !line.starts_with("//")).filter_map(|line| {
        let line = line.strip_suffix(';')?;
        let (_, path) = line.split_once("mod ").or_else(|| line.split_once(" use "))?;
        Some((path.split("::").next()?, line))
    })
}

/// The module that is `item`, or from which the family exports it.
fn module_of(family: &str, item: &str) -> Option<Module> {
    let family = family_named(family)?.name;
    declarations(family).find(|(_, line)| words(line).any(|word| word == item)).map(|(module, _)| (family, module))
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}

/// A text without its comment lines.
fn code(text: &str) -> String {
    text.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n")
}

/// The names that directly follow `prefix`, also in `prefix{a, b::c}`.
fn after<'t>(code: &'t str, prefix: &str) -> Vec<&'t str> {
    let places = code.match_indices(prefix).filter(|(at, _)| !code[..*at].ends_with("::"));
    let names = places.flat_map(|(at, _)| {
        let rest = &code[at + prefix.len()..];
        let Some(group) = rest.strip_prefix('{') else {
            return Vec::from_iter(words(rest).next().filter(|name| rest.starts_with(name)));
        };
        let mut depth = 0;
        let parts = group.split(';').next().unwrap_or_default().split(|letter| {
            depth += i32::from(letter == '{') - i32::from(letter == '}');
            letter == ',' && depth == 0
        });
        parts.filter_map(|part| words(part).next()).collect()
    });
    names.collect()
}

fn imports(module: Module) -> Vec<Module> {
    let mut found = Vec::new();
    for (path, text) in files(module) {
        let code = code(text);
        let depth = path.split('/').count() - usize::from(path.ends_with("/mod.rs"));
        let to_families = FAMILIES.iter().map(|family| (family.name, format!("crate::{}::", family.name)));
        for (family, prefix) in to_families.chain([(module.0, "super::".repeat(depth))]) {
            found.extend(after(&code, &prefix).into_iter().filter_map(|item| module_of(family, item)));
        }
    }
    found
}
