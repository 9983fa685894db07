//! Logs against protocols, and protocols side by side.

mod budgets;
mod commands;
mod comparisons;
mod etcd;
mod formats;
mod histories;
mod long;
mod midway;
mod names;
mod oracles;
#[cfg(unix)]
mod pipes;
mod server;
mod sparse;
mod typos;

use std::sync::atomic::{AtomicUsize, Ordering};

use quorate::__private::testing::Session;
use quorate::exit::Exit;
use quorate_models::CATALOGUE;
use quorate_test_support::root;

fn example(file: &str) -> String {
    std::fs::read_to_string(root().join("examples/logs").join(file)).unwrap()
}

/// Runs a command in a folder with these files. Returns standard output and standard error in one text.
fn run_in(session: Session<'_>, command: &str, files: &[(&str, &[u8])]) -> (Exit, String) {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
    let name = format!("quorate-logs-{}-{}", std::process::id(), RUNS.fetch_add(1, Ordering::Relaxed));
    let session = Session { folder: std::env::temp_dir().join(name), ..session };
    std::fs::create_dir_all(&session.folder).unwrap();
    for (name, content) in files {
        std::fs::write(session.folder.join(name), content).unwrap();
    }
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let exit = session.run(command.split_whitespace(), &mut out, &mut err);
    std::fs::remove_dir_all(&session.folder).unwrap();
    (exit, String::from_utf8([out, err].concat()).unwrap())
}

/// Runs a command of the protocol library in a folder with the files `log` and `map`.
fn run(command: &str, log: impl AsRef<[u8]>, mapping: &str) -> (Exit, String) {
    run_in(Session::new(CATALOGUE), command, &[("log", log.as_ref()), ("map", mapping.as_bytes())])
}

fn check(options: &str, log: impl AsRef<[u8]>, mapping: &str) -> (Exit, String) {
    run(&format!("trace check log --mapping map --protocol {options}"), log, mapping)
}

#[track_caller]
fn assert_ends((exit, text): (Exit, String), expected: Exit, part: &str) {
    assert!(exit == expected && text.contains(part), "expected {expected:?} and `{part}`, got {exit:?}:\n{text}");
}

#[track_caller]
fn assert_accepted(result: (Exit, String)) {
    assert_ends(result, Exit::Expected, "accepted: ");
}

#[track_caller]
fn assert_rejected(result: (Exit, String), line: usize) {
    assert_ends(result, Exit::Differs, &format!("rejected: log:{line}: "));
}

/// Seeded random numbers: Knuth's linear congruential generator.
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }
}
