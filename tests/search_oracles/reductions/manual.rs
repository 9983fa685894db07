//! The manual says what the reductions answer.

use quorate_core::proof::REDUCTIONS;
use quorate_core::system::Feature;
use quorate_test_support::{hold, root};

const PAGE: &str = "docs/searches.md";
const CORNER: &str = "a check with";

#[test]
fn the_table_of_features_is_generated() {
    let row = |name: &str, cells: &[&str]| format!("| {name} | {} |\n", cells.join(" | "));
    let mut table = row(CORNER, &REDUCTIONS.map(|reduction| reduction.card().method.word()));
    table += &format!("|---|{}\n", "---|".repeat(REDUCTIONS.len()));
    for feature in Feature::ALL {
        table += &row(feature.words(), &REDUCTIONS.map(|it| if it.supports(*feature) { "yes" } else { "no" }));
    }
    let page = std::fs::read_to_string(root().join(PAGE)).unwrap();
    let (before, rest) = page.split_once(&format!("| {CORNER} |")).expect("the page has the table");
    let (_, after) = rest.split_once("\n\n").expect("the page goes on after the table");
    hold(PAGE, &format!("{before}{table}\n{after}"));
}
