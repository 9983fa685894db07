//! The command `quorate` checks the user's own Rust, and never the library's protocol of the same name.
//!
//! These tests call the real compiler. A script stands in for cargo, which would compile the engine for minutes.
//! One long test, `.ci/install` and `.ci/forks` use the real one for that.
#![cfg(unix)]
#![allow(clippy::unwrap_used, reason = "the helpers of tests")]

mod builds;
mod mixed;
mod names;
mod released;
mod wild;

use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use quorate_test_support::root;
use serde_json::json;
use tempfile::TempDir;

const QUORATE: &str = env!("CARGO_BIN_EXE_quorate");
const GUARD: &str = "expected == self.number ||";
const OF_LIBRARY: &str =
    "protocol = 'two-phase-commit'\n[[check]]\nname = 'of the library'\nproperties = ['agreement']\n";

/// A folder with a cache of its own. Programs in its `bin` come first in the `PATH`.
struct Home(TempDir);

impl Home {
    fn new() -> Self {
        let home = Self(TempDir::new().unwrap());
        home.script("cargo", "echo unexpected call of cargo; exit 1");
        std::os::unix::fs::symlink(QUORATE, home.path("bin/quorate")).unwrap();
        home
    }

    fn path(&self, file: &str) -> PathBuf {
        self.0.path().join(file)
    }

    fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.path(file)).unwrap()
    }

    fn write(&self, file: &str, text: &str) {
        std::fs::create_dir_all(self.path(file).parent().unwrap()).unwrap();
        std::fs::write(self.path(file), text).unwrap();
    }

    fn edit(&self, file: &str, old: &str, new: &str) {
        assert!(self.read(file).contains(old), "{file} lacks {old}");
        self.write(file, &self.read(file).replace(old, new));
    }

    fn script(&self, name: &str, text: &str) {
        let file = format!("bin/{name}");
        self.write(&file, &format!("#!/bin/sh\n{text}\n"));
        std::fs::set_permissions(self.path(&file), PermissionsExt::from_mode(0o755)).unwrap();
    }

    /// Lets cargo's stand-in say that it has built the binary `name`, which is this script.
    fn built_by_script(&self, name: &str, text: &str) {
        let artifact =
            json!({ "target": { "name": name }, "filenames": [], "executable": self.path("bin").join(name) });
        self.script("cargo", &format!("echo \"cargo $*\"; echo '{artifact}'"));
        self.script(name, text);
    }

    fn shell(&self, line: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("exec 2>&1; PATH=$PWD/bin:$PATH; {line}")]).current_dir(self.path(""));
        shell.env("XDG_CACHE_HOME", self.path(".cache")).env("RUSTFLAGS", "-Copt-level=0");
        shell.env_remove("CARGO").env_remove("GITHUB_ACTIONS").env_remove("RUSTC_WRAPPER");
        shell
    }

    /// Runs a line in a shell, and expects its exit code and a part of its output.
    #[track_caller]
    fn run(&self, line: &str, code: i32, part: &str) -> String {
        let output = self.shell(line).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.code() == Some(code) && text.contains(part), "{line}: {}\n{text}", output.status);
        text
    }
}

/// Ends a process that would run until Ctrl-C.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The command that a report prints after a label.
fn printed<'t>(report: &'t str, label: &str) -> &'t str {
    report.split_once(label).unwrap().1.lines().next().unwrap()
}

/// The first block of "Getting started" in a language.
fn block_of_guide(language: &str) -> String {
    let page = std::fs::read_to_string(root().join("docs/start.md")).unwrap();
    page.split_once(&format!("```{language}\n")).unwrap().1.split_once("```").unwrap().0.to_owned()
}

#[test]
fn a_fork_that_does_not_compile_passes_no_command() {
    let home = Home::new();
    home.run("quorate fork --short 2pc mine && echo 'fn broken( {' >> mine/src/two_phase_commit.rs", 0, "");

    for line in [
        "cd mine && quorate",
        "cd mine/src && quorate check",
        "cd mine && quorate check 2pc",
        "cd mine && quorate simulate two-phase-commit",
        "cd mine && quorate show two-phase-commit",
        "cd mine && quorate explore",
        "quorate check mine/specs/two-phase-commit.toml",
        "quorate check . --output github=annotations",
    ] {
        home.run(line, 2, "--> src/two_phase_commit.rs:");
    }
    assert!(home.read("annotations").contains("file=mine/src/two_phase_commit.rs,line="));
    assert!(home.read("annotations").contains("title=mine"));

    home.run("cd mine && echo 'broken(' > src/main.rs && quorate check", 2, "--> src/main.rs:1");
    home.run("cd mine && echo 'fn main() {}' > src/main.rs && quorate check", 2, "cargo run --release --");
    home.run("cd mine && rm src/main.rs && quorate check", 2, "src/main.rs");
}

#[test]
fn the_original_of_a_fork_is_compiled_only_for_a_comparison() {
    let home = Home::new();
    home.run("quorate fork --short 2pc mine", 0, "");
    let check = "cd mine && quorate check --name 'nothing fails'";
    home.run(&format!("{check} --against library"), 0, "1 unchanged");

    home.run("echo 'fn broken( {' >> mine/original/src/two_phase_commit.rs", 0, "");
    home.run(check, 0, "as expected");
    home.run(&format!("{check} --against library"), 2, "original/src/two_phase_commit.rs:");
}

#[test]
fn a_crate_gets_its_own_names_and_the_library_the_others() {
    let home = Home::new();
    home.run("quorate new three-phase-commit && mv three-phase-commit mine", 0, "quorate check");
    home.run("cd mine && quorate check", 0, "compiling three-phase-commit");
    assert!(!home.run("cd mine && touch src/main.rs && quorate check 3pc", 0, "no-lost-update").contains("compiling"));
    home.run("cd mine && quorate check 2pc --workers 2", 0, "your crate has no `two-phase-commit`");
    home.run("cd mine && quorate check 3pc --workers 2", 0, "no-lost-update");

    // The commands of a report work where it was printed.
    home.run("cd mine && git init -q && git add . && git -c user.name=t -c user.email=t commit -qm t", 0, "");
    home.edit("mine/src/main.rs", GUARD, "true ||");
    let report = home.run("quorate check mine --against HEAD", 1, "holds -> violated");
    // The program gets the base as a built executable, and must still call it by the user's word.
    assert!(report.contains(" against HEAD: "), "{report}");
    home.run(printed(&report, "again:"), 1, "no-lost-update");
    home.run(&printed(&report, "open:").replace("explore", "replay"), 0, "confirmed");
    home.run("quorate check mine --output json=mine/r.json; quorate replay mine/r.json", 0, "confirmed");

    home.write("mine/specs/library.toml", OF_LIBRARY);
    home.run("cd mine && quorate check", 1, "1 of these 2 commands have passed");
    home.run("cd mine && quorate check --name 'of the library'", 0, "1 as expected");
    home.run("cd mine && quorate check --share 1/2", 2, "quorate check --share 1/2 specs/library.toml");

    home.edit("mine/src/main.rs", "name \"three-phase-commit\"", "name \"renamed\"");
    home.run("cd mine && quorate check specs/three-phase-commit.toml", 2, "unknown protocol");
}

#[test]
fn a_long_fork_has_the_counts_of_its_original() {
    let home = Home::new();
    home.run("quorate fork two-phase-commit mine", 0, "");
    let original = home.run("quorate check two-phase-commit --verbose", 0, "generated");
    let counts = original.lines().find_map(|line| line.split_once(" generated")).unwrap().0;
    assert!(home.run("cd mine && quorate check two-phase-commit --verbose", 0, counts).contains("compiling mine"));
}

#[test]
fn a_fork_that_adds_time_is_told_which_checks_fit() {
    let home = Home::new();
    home.run("quorate fork --short paxos", 0, "");
    home.edit("paxos/src/paxos.rs", "    params {", "    timed { tick_ms = 1_000, delay = 1 }\n    params {");
    home.run("cd paxos && quorate check --max-states 100", 3, "`--tag fits-timed`");
    assert!(!home.run("cd paxos && quorate check --tag fits-timed", 0, "2 as expected").contains("too large"));
}

#[test]
fn the_messages_of_a_compiled_base_have_labels() {
    let home = Home::new();
    home.run("quorate fork --short redis-lock mine", 0, "");
    home.edit("mine/src/redis_lock.rs", r#""DELEX", KEY, "IFEQ", self.token(cx)"#, r#""DEL", KEY"#);
    let report = home.run("cd mine && quorate check --against library --name 'two nodes pause'", 1, "cause:");
    assert!(Vec::from_iter(report.split_whitespace()).join(" ").contains("`DELEX lock IFEQ client"), "{report}");
}

#[test]
fn a_service_is_neither_built_nor_run() {
    let home = Home::new();
    home.write("Cargo.toml", "[package]\nname = 'service'\n[dev-dependencies]\nquorate = '*'\n");
    home.write("src/main.rs", "fn main() { serve() }");
    home.write("specs/library.toml", OF_LIBRARY);
    home.run("quorate check", 0, "1 as expected");

    home.write("tests/model.rs", "quorate::protocol! { protocol TwoPhaseCommit; }");
    home.run("quorate check", 2, "cargo test --release");
    home.run("quorate check src/main.rs", 2, "expected `quorate::protocol!`");
    home.run("quorate check gone.rs", 2, "gone.rs");
}

#[test]
fn the_file_of_the_guide_is_a_model() {
    let home = Home::new();
    home.write("counter.rs", &format!("\u{feff}{}", block_of_guide("rust").replace('\n', "\r\n")));
    home.write("specs/library.toml", OF_LIBRARY);

    let shown = block_of_guide("text");
    let mut lines = shown.lines().filter(|line| *line != "…");
    let report = home.run(lines.next().unwrap().trim_start_matches("$ "), 1, "");
    lines.for_each(|line| assert!(report.contains(line), "{line}\n{report}"));

    let open = printed(&report, "open:");
    home.run(&open.replace("explore", "replay"), 0, "confirmed");
    home.run(&open.replace("explore", "trace convert --to html"), 0, "self.is_done = true");
    home.run("quorate init counter.rs && cd specs && quorate check counter.toml", 0, "as expected");
    home.run(open.replace("explore", "replay").split_once("--load").unwrap().0, 0, "confirmed");

    home.edit("counter.rs", "Msg::Write(number) =>", "Msg::Write(number) if number == self.number + 1 =>");
    home.run("quorate check counter.rs", 0, "2 properties hold");
    let grow = "quorate check counter.rs --grow=1 --output text --output spec=specs/grown.toml";
    home.run(grow, 1, "quorate check counter.rs --loss 1");
    home.run("quorate check specs/grown.toml", 0, "as expected");

    home.edit("counter.rs", "number + 1", "number - 1");
    home.run("quorate check counter.rs", 1, "subtract with overflow");
}

#[test]
fn a_watch_follows_the_modules_of_a_file() {
    let home = Home::new();
    home.write("my model.rs", &(block_of_guide("rust").replace("number + 1", "number + step::STEP") + "mod step;"));
    home.write("step.rs", "pub const STEP: usize = true;");

    let mut watch =
        Running(home.shell("exec quorate check 'my model.rs' --watch").stdout(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(watch.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    let mut next_round = || lines.by_ref().take_while(|line| !line.starts_with("waiting")).collect::<String>();
    assert!(next_round().contains("mismatched types"));

    for (step, expected) in [(1, "no-lost-update is violated"), (2, "hold in every run")] {
        home.run(&format!("echo 'pub const STEP: usize = {step};' > new && mv new step.rs"), 0, "");
        let round = next_round();
        assert!(round.contains(expected), "{round}");
    }
}

#[test]
fn a_file_needs_the_compiler_only_after_an_edit() {
    let home = Home::new();
    home.write("a.rs", &block_of_guide("rust"));
    home.run("quorate show a.rs", 0, "compiling a.rs");
    home.run("RUSTC=no-such-compiler quorate show a.rs", 0, "no-lost-update");
    home.run("echo >> a.rs; RUSTC=no-such-compiler quorate show a.rs", 2, "install Rust");
}

#[test]
fn a_stale_engine_is_built_once_for_two_commands() {
    let home = Home::new();
    home.write("a.rs", &block_of_guide("rust"));
    home.write("b.rs", &block_of_guide("rust"));
    home.run("RUSTC=no-such-compiler quorate check a.rs", 2, "install Rust");

    // This compiler refuses the libraries of the installation, and takes the same files under another path.
    home.script("other-rustc", "case \"$*\" in */out/libquorate-*) exit 1 ;; esac; exec rustc \"$@\"");
    home.run("RUSTC=other-rustc quorate check a.rs", 2, "cargo cannot build quorate's engine");

    let linked = quorate::__private::binary::linked_crates!();
    let artifact =
        |name: &str, file: &Path| json!({ "target": { "name": name }, "filenames": [file] }).to_string() + "\n";
    let libraries = linked.libraries.iter().enumerate().map(|(ix, (name, file))| {
        let (file, rebuilt) = (Path::new(file), home.path(&format!("rebuilt-{ix}")));
        std::os::unix::fs::symlink(file.parent().unwrap(), &rebuilt).unwrap();
        artifact(name, &rebuilt.join(file.file_name().unwrap()))
    });
    let dependencies = linked.folders.iter().map(|folder| artifact("dependency", &Path::new(folder).join("library")));
    home.write("artifacts", &libraries.chain(dependencies).collect::<String>());
    home.script("cargo", "echo 'Compiling quorate-core' >&2; cat artifacts");

    home.run("export RUSTC=other-rustc; for m in a b; do quorate check $m.rs > $m.txt 2>&1 & done; wait", 0, "");
    let both = home.read("a.txt") + &home.read("b.txt");
    let counts =
        ["compiling quorate's engine", "Compiling quorate-core", "result: "].map(|it| both.matches(it).count());
    assert_eq!(counts, [1, 1, 2], "{both}");
}

#[test]
fn a_further_dependency_goes_through_cargo() {
    let home = Home::new();
    home.run("quorate new mine", 0, "");
    home.edit("mine/Cargo.toml", "[dependencies]", "[dependencies]\nrand = '0.9'");

    home.built_by_script("mine", r#"echo "mine $*" '{"protocols": [{"name": "mine"}]}'; exit 3"#);
    assert!(home.run("cd mine && quorate check --verbose", 3, "mine check --verbose").contains("--bin=mine"));

    home.run("cd mine && CARGO=no-such-cargo quorate check", 2, "install Rust");
    home.edit("mine/Cargo.toml", "path = \"", "path = \"gone");
    home.run("cd mine && quorate check", 2, "needs the sources of quorate");
}
