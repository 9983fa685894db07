//! A function `pairs` that a glob imports has priority over that of quorate.

use quorate::cluster::entry;

#[allow(clippy::wildcard_imports, reason = "the glob is what this file tests")]
use self::tools::*;
use crate::{assert_has, run};

// The macro reads this file, so the function is in another.
mod tools;

quorate::protocol! {
    /// Nothing happens.
    protocol Still;
    enum Msg { Ping }
    role server: [Server; 2] { term: usize, vote: usize }

    always counted(server) { pairs(server) == 4 }
}

impl Role for Server {}

#[test]
fn a_condition_and_other_code_call_the_function_of_the_user() {
    assert_eq!(pairs(&[1, 2, 3]), 9);
    assert_has(&run(entry::<Still>(), "check still"), "counted always not tested");
}
