//! Finds the folder with `specs` and `LICENSE`, and copies `Cargo.lock` for the binary.
//!
//! A package has copies of them, for which the repository has links. In a clone without symbolic links, those are
//! small text files.

use std::path::PathBuf;

fn main() {
    let package = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
    let folder = if package.join("specs").is_dir() { "." } else { ".." };
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=SHIPPED_FOLDER={folder}");

    // A package may lack the file.
    let lock = [package.join("Cargo.lock"), package.join("../Cargo.lock")].into_iter().find(|file| file.is_file());
    let versions = lock.as_ref().and_then(|file| std::fs::read(file).ok()).unwrap_or_default();
    if let Some(file) = lock {
        println!("cargo::rerun-if-changed={}", file.display());
    }
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    std::fs::write(out.join("Cargo.lock"), versions).expect("cargo has created the folder");
}
