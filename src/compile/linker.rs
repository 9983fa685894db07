//! Can the linker optimise a design together with its [allocator](super::allocator)?
//!
//! The allocator is declared in another crate, so each allocation is a call that tests its size. A linker that reads LLVM's
//! bitcode inlines that call, and most sizes are constants. Rust's own linker can do so, and GNU's cannot.

use std::path::Path;
use std::process::Command;

use super::profile::LLVM_OPTIONS_OF_DESIGN;

/// The options with which to compile the design and the allocator's crate, so that the linker inlines the allocator.
///
/// It first lets `rustc` link an empty program with them, in the folder `scratch`. If that fails, it returns no options.
pub(super) fn options_for_inlining(mut rustc: Command, scratch: &Path) -> Vec<String> {
    let for_linker = LLVM_OPTIONS_OF_DESIGN.map(|option| format!("-Clink-arg=-Wl,-mllvm,{option}"));
    let options = Vec::from_iter(["-Clinker-plugin-lto".to_owned()].into_iter().chain(for_linker));

    let probe = scratch.join("probe.rs");
    rustc.args(&options).arg("--out-dir").arg(scratch).arg(&probe);
    let links = std::fs::write(&probe, "fn main() {}").is_ok() && rustc.output().is_ok_and(|ran| ran.status.success());
    if links { options } else { Vec::new() }
}
