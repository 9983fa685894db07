//! Shipped protocols compared with independent results.
//!
//! | module | what |
//! |---|---|
//! | `consumed` | deadlocks and liveness, against the search that consumes ignored messages |
//! | `estimates` | random walks, and tables in papers |
//! | `reduced` | the reduced search, against the expected verdicts |
//! | `reductions` | what is left out makes no difference, and where it would, that is found |

mod consumed;
mod estimates;
mod reduced;
mod reductions;

use std::collections::BTreeSet;

use quorate::__private::testing;
use quorate::__private::testing::{CheckRequest, Source};
use quorate_models::CATALOGUE;
use quorate_test_support::root;

fn shipped_checks() -> Vec<CheckRequest> {
    let files = ["specs", "specs/gallery", "specs/incidents"].map(|folder| root().join(folder).read_dir().unwrap());
    let files = files.into_iter().flatten().map(|file| file.unwrap().path()).filter(|path| path.is_file());
    let files: BTreeSet<_> = files.collect();
    let source =
        |file: std::path::PathBuf| Source::file(file.display().to_string(), std::fs::read_to_string(file).unwrap());
    files.into_iter().flat_map(|file| testing::parse(source(file), CATALOGUE).unwrap().checks).collect()
}
