// The command `quorate` sets `without_original`, so that it compiles the original only for a comparison.
#![allow(unexpected_cfgs)]

mod version_column;

/// The protocol as it was forked, for `check --against library`.
#[cfg(not(without_original))]
#[path = "../original/src/version_column.rs"]
mod original;

use quorate::cli::{Program, main_with};
use quorate::cluster::{Entry, entry};

const CATALOGUE: &[&dyn Entry] = &[entry::<version_column::VersionColumn>()];

fn main() -> std::process::ExitCode {
    let program = Program::default();
    #[cfg(not(without_original))]
    let program = program.forked_from::<original::VersionColumn>();
    main_with(CATALOGUE, program)
}

#[test]
fn the_protocol_meets_its_specs() {
    quorate::assert_spec!("specs", CATALOGUE);
}
