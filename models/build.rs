//! Finds the folder with `specs` and `LICENSE`.
//!
//! A package has copies of them, for which the repository has links. In a clone without symbolic links, those are
//! small text files.

use std::path::PathBuf;

fn main() {
    let package = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
    let folder = if package.join("specs").is_dir() { "." } else { ".." };
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=SHIPPED_FOLDER={folder}");
}
