//! Handlers that print, and handlers that end the process.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use serde_json::Value as Json;

use super::{Home, Running};

const WILD: &str = r#"quorate::protocol! {
    protocol Wild;
    params { mode = Mode::Print, last = 300 in 0..=300 }
    enum Mode { Print, Recurse, Exit, Allocate, Wait }
    enum Msg { Go }
    role node: Node { n: usize }
    always small(node) { println!("a property"); node.n < 200 }
}
fn deep(n: usize) -> usize { if n == usize::MAX { 0 } else { std::hint::black_box(deep(n + 1)) + 1 } }
impl Role for Node {
    fn on_start(&mut self, cx: &mut Cx) { print!("started"); cx.send(cx.node, Msg::Go); }
    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        println!("{{ n = {}", self.n);
        match cx.params.mode {
            Mode::Print => _ = dbg!(self.n),
            Mode::Recurse => self.n = deep(0),
            Mode::Exit => std::process::exit(0),
            Mode::Allocate => _ = Vec::from_iter((0..1 << 15).map(|_| { std::thread::yield_now(); vec![1_u8; 1 << 16] })),
            Mode::Wait => loop { std::thread::park() },
        }
        if self.n < cx.params.last { self.n += 1; cx.send(cx.node, Msg::Go); }
    }
}
"#;

fn json(home: &Home, file: &str) -> Json {
    home.read(file).parse().unwrap()
}

/// One test, because each would compile the model.
#[test]
fn a_model_cannot_damage_its_report() {
    let home = Home::new();
    home.write("wild.rs", WILD);
    prints_are_few_in_a_search_and_complete_in_a_counterexample(&home);
    a_handler_that_ends_the_process_is_an_error_in_each_report(&home);
    signals_reach_the_program(&home);
}

fn prints_are_few_in_a_search_and_complete_in_a_counterexample(home: &Home) {
    let report = home.run("quorate check wild.rs -p last=1", 0, "a property");
    assert_eq!(report.matches("self.n = 1\n").count(), 1, "{report}");
    assert!(report.lines().last().unwrap().starts_with("result: "), "{report}");

    let errors = home.run(
        "quorate check wild.rs --output json --output text=text --output github=github > json",
        1,
        "the model prints more",
    );
    assert!(errors.lines().count() < 30, "{errors}");
    let check = &json(home, "json")["checks"][0];
    let printed = check["findings"][0]["steps"][150]["printed"].as_str().unwrap();
    assert!(printed.starts_with("{ n = 150\n[wild.rs:") && printed.ends_with("] self.n = 150\n"), "{printed}");
    assert_eq!([&check["origin"]["kind"], &check["origin"]["path"]], ["file", "wild.rs"]);
    assert!(home.read("github").contains("%0Acode: wild.rs%0A"));
    let text = home.read("text");
    assert!(text.contains("the start prints: started\n") && text.contains("step 200 prints: { n = 199\n"), "{text}");

    home.run("QUORATE_PRINT=all quorate check wild.rs -p last=150 --output json > json", 0, "self.n = 149");
    assert_eq!(json(home, "json")["exit"]["code"], 0);
}

fn a_handler_that_ends_the_process_is_an_error_in_each_report(home: &Home) {
    let mut cases = vec![
        ("recurse", 2, "`on_msg` of node overflows its stack"),
        ("exit", 2, "`on_msg` of node ends the process with exit code 0"),
    ];
    cases.extend(cfg!(target_os = "linux").then_some(("allocate --memory 32M", 3, "`on_msg` of node needs more than")));

    for (mode, code, sentence) in cases {
        home.run(
            &format!("quorate check wild.rs -p mode={mode} --output junit=xml --output json=json"),
            code,
            sentence,
        );
        assert!(home.read("xml").contains(sentence));
        assert_eq!(json(home, "json")["exit"]["code"], code);
    }
}

fn signals_reach_the_program(home: &Home) {
    let start = || {
        let mut command = home.shell("exec quorate check wild.rs -p mode=wait --output json=json");
        let mut running = Running(command.stdout(Stdio::piped()).spawn().unwrap());
        let mut lines = BufReader::new(running.0.stdout.take().unwrap()).lines().map(Result::unwrap);
        assert!(lines.any(|line| line.contains("n = 0")));
        (running, lines)
    };

    let (mut running, lines) = start();
    home.run(&format!("kill {}", running.0.id()), 0, "");
    lines.for_each(drop);
    assert_eq!(running.0.wait().unwrap().code(), Some(130));
    assert_eq!(json(home, "json")["exit"]["code"], 130);

    // The output ends only when the program has noticed that its supervisor is gone.
    let (running, lines) = start();
    drop(running);
    lines.for_each(drop);
}

/// A tree of large states, with `fan` branches down to a `depth`. With `leaks`, one step allocates without end. With
/// `prunes`, every second branch is outside the boundary. With `leaf_bytes`, only the leaves are large.
const BUSH: &str = r#"use quorate::checker::{Design, model_entry};
quorate::params! { pub struct Bush { fan: usize = 2, in 1..=100000; depth: usize = 1, in 1..=5; leaks: bool = false;
    prunes: bool = false; leaf_bytes: usize = 0, in 0..=10_000_000; } }
#[derive(Clone, Debug, PartialEq)]
pub struct Ballast(Vec<u8>);
impl std::hash::Hash for Ballast { fn hash<H: std::hash::Hasher>(&self, _: &mut H) {} }
impl quorate::stateright::Model for Bush {
    type State = (Vec<usize>, Ballast);
    type Action = usize;
    fn init_states(&self) -> Vec<Self::State> { vec![(Vec::new(), Ballast(vec![1; 100_000]))] }
    fn actions(&self, (path, _): &Self::State, actions: &mut Vec<usize>) {
        if path.len() < self.depth { actions.extend(0..self.fan); }
    }
    fn next_state(&self, (path, ballast): &Self::State, branch: usize) -> Option<Self::State> {
        if self.leaks { _ = Vec::from_iter((0..1 << 15).map(|_| { std::thread::yield_now(); vec![1_u8; 1 << 16] })); }
        let bytes = if self.leaf_bytes == 0 { ballast.0.len() } else if path.len() + 1 == self.depth { self.leaf_bytes } else { 0 };
        Some(([path, &[branch][..]].concat(), Ballast(vec![1; bytes])))
    }
    fn within_boundary(&self, (path, _): &Self::State) -> bool { !self.prunes || path.iter().all(|branch| branch % 2 == 0) }
}
fn main() -> std::process::ExitCode {
    let design = |bush: Bush| Design::new(bush).always("true", |_, _| true).symmetry(|_, state| state.clone());
    quorate::cli::main(&[&model_entry("bush", design)])
}
"#;

#[test]
#[cfg(target_os = "linux")]
fn successors_that_fill_the_memory_are_a_limit_and_a_step_that_does_so_is_an_error() {
    let home = Home::new();
    home.write("bush.rs", BUSH);
    let check = "quorate check bush.rs --memory 64M --threads 1";

    // The successors of one state take 1 GB in the first cases, and those of one batch in the last.
    for options in [
        "-p fan=10000",
        "-p fan=10000 --search full --reduce symmetry",
        "-p fan=20000 -p prunes=true --search full",
        "-p fan=100 -p depth=2",
    ] {
        home.run(&format!("{check} {options}"), 3, "the limit on memory was reached");
    }
    home.run(&format!("{check} -p leaks=true"), 3, "`actions` or `next_state` needs more than");
}

#[test]
#[cfg(target_os = "linux")]
fn threads_stop_soon_if_the_states_of_a_wide_level_are_large() {
    let home = Home::new();
    home.write("bush.rs", BUSH);
    home.run("quorate check bush.rs", 0, "holds");

    let peak = "import resource, subprocess, sys; subprocess.run(sys.argv[1:]); \
                print('KiB:', resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)";
    // The program runs by itself. Under a supervisor it may also end because one slow call has seen it grow.
    let options = "-p fan=7 -p depth=5 -p leaf_bytes=4000000 --search full --memory 64M --threads 2";
    let check = format!(".cache/quorate/models/*/program check bush {options}");
    let report = home.run(&format!("python3 -c \"{peak}\" {check}"), 0, "the limit on memory was reached");

    let peak_kib: u64 = super::printed(&report, "KiB: ").parse().unwrap();
    assert!(peak_kib < 3 << 19, "{peak_kib} KiB");
}

#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn a_design_is_linked_also_by_a_linker_that_reads_no_bitcode() {
    let home = Home::new();
    home.write("bush.rs", BUSH);
    home.run("RUSTFLAGS='-Copt-level=0 -Clink-arg=-fuse-ld=bfd' quorate check bush.rs", 0, "holds");
}
