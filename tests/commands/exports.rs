//! Compares the names that the crate `quorate` exports with `exports.txt`, so that none is added or lost by accident.
//!
//! It follows `pub mod` from the root of the crate, with all features. What is hidden from the documentation is no export.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use quorate_test_support::root;
use syn::{Attribute, Item, ItemMod, UseTree, Visibility};

/// The modules that the root re-exports, and the files that define them. The others are inline modules of [`FACADES`].
const REEXPORTED: [(&str, &str); 4] = [
    ("dynamic", "protocol/src/dynamic.rs"),
    ("machine", "core/cluster/src/machine/mod.rs"),
    ("model", "protocol/src/model.rs"),
    ("short", "protocol/src/short/mod.rs"),
];
const FACADES: [&str; 2] = ["src/exports/mod.rs", "protocol/src/lib.rs"];

fn items_of(file: &Path) -> Vec<Item> {
    syn::parse_file(&std::fs::read_to_string(file).unwrap()).unwrap().items
}

fn is_shown(visibility: &Visibility, attributes: &[Attribute]) -> bool {
    let is_hidden = |attribute: &Attribute| {
        attribute.path().is_ident("doc") && attribute.parse_args::<syn::Ident>().is_ok_and(|word| word == "hidden")
    };
    matches!(visibility, Visibility::Public(_)) && !attributes.iter().any(is_hidden)
}

/// The names that a tree like `a::{b, c as d}` binds.
fn bound_by(tree: &UseTree) -> Vec<String> {
    match tree {
        UseTree::Path(inner) => bound_by(&inner.tree),
        UseTree::Group(group) => group.items.iter().flat_map(bound_by).collect(),
        UseTree::Name(leaf) => vec![leaf.ident.to_string()],
        UseTree::Rename(leaf) => vec![leaf.rename.to_string()],
        UseTree::Glob(_) => panic!("a glob would export names that no list shows"),
    }
}

/// The names that an item exports, unless it is a module.
fn names_of(item: &Item) -> Vec<String> {
    let (visibility, attributes, name) = match item {
        Item::Use(it) if is_shown(&it.vis, &it.attrs) => return bound_by(&it.tree),
        Item::Const(it) => (&it.vis, &it.attrs, &it.ident),
        Item::Enum(it) => (&it.vis, &it.attrs, &it.ident),
        Item::Fn(it) => (&it.vis, &it.attrs, &it.sig.ident),
        Item::Static(it) => (&it.vis, &it.attrs, &it.ident),
        Item::Struct(it) => (&it.vis, &it.attrs, &it.ident),
        Item::Trait(it) => (&it.vis, &it.attrs, &it.ident),
        Item::Type(it) => (&it.vis, &it.attrs, &it.ident),
        _ => return Vec::new(),
    };
    Vec::from_iter(is_shown(visibility, attributes).then(|| name.to_string()))
}

/// The items of a module that is declared in `folder`, and the folder of its own modules.
fn content(module: &ItemMod, folder: &Path) -> (Vec<Item>, PathBuf) {
    let own = folder.join(module.ident.to_string());
    let items = match &module.content {
        Some((_, items)) => items.clone(),
        None if own.is_dir() => items_of(&own.join("mod.rs")),
        None => items_of(&own.with_extension("rs")),
    };
    (items, own)
}

/// Adds the exports of some items, each after `prefix`.
fn collect(items: &[Item], folder: &Path, prefix: &str, exports: &mut BTreeSet<String>) {
    for item in items {
        match item {
            Item::Mod(module) if is_shown(&module.vis, &module.attrs) => {
                let (inner, folder) = content(module, folder);
                collect(&inner, &folder, &format!("{prefix}{}::", module.ident), exports);
            }
            _ => exports.extend(names_of(item).iter().map(|name| format!("{prefix}{name}"))),
        }
    }
}

/// The macros that the files below `folder` put at the root of their crate.
fn exported_macros(folder: &Path) -> Vec<String> {
    let mut names = Vec::new();
    for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            names.extend(exported_macros(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = std::fs::read_to_string(path).unwrap();
            let definitions = text.split("#[macro_export]\nmacro_rules! ").skip(1);
            names.extend(definitions.map(|rest| rest.split(' ').next().unwrap().to_owned()));
        }
    }
    names
}

fn exports() -> BTreeSet<String> {
    let src = root().join("src");
    let mut exports = BTreeSet::from_iter(exported_macros(&src));
    collect(&items_of(&src.join("lib.rs")), &src, "", &mut exports);

    let mut facades = FACADES.map(|file| items_of(&root().join(file))).concat();
    facades.retain(|item| matches!(item, Item::Mod(module) if module.content.is_some()));
    collect(&facades, &src, "", &mut exports);

    for (module, file) in REEXPORTED {
        let file = root().join(file);
        collect(&items_of(&file), file.parent().unwrap(), &format!("{module}::"), &mut exports);
    }
    exports
}

#[test]
fn the_crate_exports_the_listed_names() {
    let list = include_str!("exports.txt");
    let listed = BTreeSet::from_iter(list.lines().map(str::to_owned));
    let exported = exports();

    let unlisted = Vec::from_iter(exported.difference(&listed));
    let lost = Vec::from_iter(listed.difference(&exported));
    assert!(unlisted.is_empty(), "make these private, or add them to exports.txt: {unlisted:#?}");
    assert!(lost.is_empty(), "users' programs may need these: {lost:#?}");
}
