//! How does the program of a design get a fast allocator, without a change to its source?
//!
//! Each step of a design clones a state and drops it, and with glibc a third of the time goes into that. The library cannot
//! choose the allocator, because any program may link it. So a direct build first compiles a crate of three lines, which
//! exports all of quorate and declares mimalloc. The user's code gets that crate under the name `quorate`.

use std::path::{Path, PathBuf};

use super::outline::Outline;

/// The allocator's crate. Only an engine on Linux has it.
pub(super) const LIBRARY: &str = "mimalloc";

pub(super) const SOURCE: &str = "pub use ::quorate::*;
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
";

/// Whether these sources have a design, and no allocator of their own.
pub(super) fn is_wanted(sources: &[PathBuf]) -> bool {
    let outlines = Vec::from_iter(sources.iter().filter_map(|file| outline_if_relevant(file)));
    outlines.iter().any(Outline::has_design) && !outlines.iter().any(Outline::has_allocator)
}

/// Most files have neither word, and are not parsed.
fn outline_if_relevant(file: &Path) -> Option<Outline> {
    let source = std::fs::read_to_string(file).ok()?;
    ["model_entry", "global_allocator"].iter().any(|word| source.contains(word)).then(|| Outline::of_file(file))?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_design_without_an_allocator_gets_one() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, source: &str| {
            std::fs::write(folder.path().join(name), source).unwrap();
            folder.path().join(name)
        };
        let design = file("design.rs", "// No #[global_allocator] here.\nfn main() { model_entry(\"a\", build); }");
        let own = file("own.rs", "#[global_allocator] static OWN: Own = Own;");

        assert!(is_wanted(std::slice::from_ref(&design)));
        assert!(!is_wanted(&[design, own]));
        assert!(!is_wanted(&[file("nodes.rs", "quorate::protocol! { protocol Lock; }")]));
    }
}
