//! The program that runs is the one that cargo would build from the sources as they are now.

use std::path::Path;

use quorate_test_support::root;

use super::Home;

pub(super) const COUNTS: &str = "quorate::protocol! {
    protocol Model;
    enum Msg { Go }
    role node: Peer { n: usize = 1 }
    role waker: Waker { is_awake: bool }
    always small(node) { node.n < 2 }
}
impl Role for Peer {}
impl Role for Waker {
    fn on_start(&mut self, cx: &mut Cx) { cx.send(cx.id(), Msg::Go) }
    fn on_msg(&mut self, _: Msg, _: &mut Cx) { self.is_awake = true }
}
";

/// A program that looks like a checker, and prints its `TEXT`. It does not depend on quorate, so cargo builds it at once.
const STUB: &str = r##"mod quorate { pub mod cli { pub fn main(text: &str) {
    println!(r#"{{"protocols": [{{"name": "stub"}}]}} it says: {text}"#)
} } }
fn main() { quorate::cli::main(TEXT) }
"##;

fn with_real_cargo() -> Home {
    let home = Home::new();
    home.script("cargo", &format!("exec '{}' \"$@\"", env!("CARGO")));
    home
}

/// A crate with a [`STUB`], whose text is in a local dependency.
fn stub() -> Home {
    let home = with_real_cargo();
    let package = |name| format!("[package]\nname = '{name}'\nedition = '2024'\n");
    let dependency = "# For quorate.\n[workspace]\n[dependencies]\ntext = { path = 'text' }\n";
    home.write("Cargo.toml", &(package("stub") + dependency));
    home.write("src/main.rs", &STUB.replace("TEXT", "text::TEXT"));
    home.write("text/Cargo.toml", &package("text"));
    for (file, text) in [("text/src/lib.rs", "first"), ("second", "second"), ("third", "third")] {
        home.write(file, &format!("pub const TEXT: &str = \"{text}\";"));
    }
    home.run("touch -t 200001010000 text/src/lib.rs second third", 0, "");
    home
}

#[test]
fn a_file_that_is_replaced_while_it_compiles_is_compiled_again() {
    let home = Home::new();
    home.write("model.rs", COUNTS);
    home.write("bad", &COUNTS.replace("= 1", "= 2"));
    home.run("touch -t 200001010000 bad", 0, "");
    home.script("swaps", "rustc \"$@\" || exit; case \"$*\" in *model.rs) [ ! -e bad ] || mv bad model.rs ;; esac");

    home.run("RUSTC=swaps quorate check model.rs", 0, "code: model.rs");
    home.run("RUSTC=swaps quorate check model.rs", 1, "small is violated");
}

#[test]
fn a_file_and_a_crate_have_debug_assertions() {
    let home = Home::new();
    let asserting = "impl Role for Peer { fn on_start(&mut self, _: &mut Cx) { debug_assert!(false, \"unsound\") } }";
    let model = COUNTS.replace("impl Role for Peer {}", asserting);
    home.write("model.rs", &model);
    home.run("quorate check model.rs", 1, "unsound");

    home.run("quorate new mine", 0, "");
    home.edit("mine/Cargo.toml", "debug-assertions = true", "");
    let main = "fn main() -> std::process::ExitCode { quorate::cli::main(&[quorate::cluster::entry::<Model>()]) }";
    home.write("mine/src/main.rs", &(model + main));
    home.run("cd mine && quorate check model", 1, "unsound");
}

#[test]
fn cargo_gives_the_local_packages_debug_assertions() {
    let home = stub();
    home.write("text/src/lib.rs", r#"pub const TEXT: &str = if cfg!(debug_assertions) { "checked" } else { "not" };"#);
    home.run("unset CARGO_TARGET_DIR; quorate check stub", 0, "it says: checked");
}

#[test]
fn members_whose_binaries_have_one_name_each_run_their_own() {
    let home = with_real_cargo();
    home.write("Cargo.toml", "[workspace]\nmembers = ['one', 'two']\nresolver = '3'\n");
    for name in ["one", "two"] {
        let manifest = format!("# For quorate.\n[package]\nname = '{name}'\nedition = '2024'\n");
        home.write(&format!("{name}/Cargo.toml"), &(manifest + "[[bin]]\nname = 'check'\npath = 'src/main.rs'\n"));
        home.write(&format!("{name}/src/main.rs"), &STUB.replace("TEXT", &format!("{name:?}")));
        home.write(&format!("{name}/specs/a.toml"), "protocol = 'stub'\n[[check]]\nname = 'a'\n");
    }

    let printed = home.run("unset CARGO_TARGET_DIR; quorate check one/specs two/specs", 0, "it says: one");
    assert!(printed.contains("it says: two"), "{printed}");
}

#[test]
fn cargo_compiles_a_source_again_that_has_other_contents_and_an_old_time() {
    let home = stub();
    let run =
        |line: &str, text: &str| home.run(&format!("unset CARGO_TARGET_DIR; {line}; quorate check stub"), 0, text);
    assert!(run("true", "it says: first").contains("cargo builds stub, because "));
    assert!(!run("true", "it says: first").contains("Compiling"));
    assert!(!run("echo >> src/main.rs", "it says: first").contains("Compiling text"));
    run("mv second text/src/lib.rs", "it says: second");

    // Another call of cargo has built other sources, and those of the last command are back.
    let in_between =
        "cp -p text/src/lib.rs kept; cp third text/src/lib.rs; cargo build --release; mv kept text/src/lib.rs";
    run(in_between, "it says: second");
    run("rm -r .cache; mv third text/src/lib.rs", "it says: third");
}

#[test]
fn a_setting_of_cargo_reaches_the_program_or_sends_the_build_to_cargo() {
    let home = Home::new();
    home.run("quorate new mine", 0, "");
    let is_set = r#"option_env!("BUG").is_some() && std::env::var("BUG").is_ok() ||"#;
    home.edit("mine/src/main.rs", super::GUARD, &format!("{} {is_set}", super::GUARD));
    home.edit(
        "mine/Cargo.toml",
        "[dependencies]",
        "[dependencies]\nserde = { version = '1.0.200', features = ['derive'] }",
    );
    home.write(".cargo/config.toml", "[env]\nBUG = '1'");
    home.run("cd mine && quorate check mine", 1, "code: the crate mine in ./");

    let note = "cargo builds mine, because CARGO_BUILD_RUSTFLAGS is set\nunexpected call of cargo";
    home.run("cd mine && CARGO_BUILD_RUSTFLAGS='--cfg bug' quorate check mine", 2, note);
}

#[test]
fn crates_and_engines_start_from_the_versions_of_quorate() {
    let home = Home::new();
    let versions = std::fs::read_to_string(root().join("Cargo.lock")).unwrap();
    home.run("quorate new mine --quorate 'https://example.invalid/quorate#1234'", 0, "");
    assert!(home.read("mine/Cargo.lock") == versions);

    home.run("rm mine/Cargo.lock; cd mine && quorate check", 2, "cargo cannot build quorate's engine");
    home.run("cp .cache/quorate/engines/*/Cargo.lock of-engine", 0, "");
    assert!(home.read("of-engine") == versions);
}

#[test]
fn a_disk_without_room_is_not_blamed_on_the_model() {
    let home = Home::new();
    home.write("model.rs", COUNTS);
    home.run("TMPDIR=$PWD/gone quorate check model.rs", 2, "/gone: No such file");

    let error =
        r#"{"message": "could not write: No space left on device", "level": "error", "spans": [], "rendered": ""}"#;
    home.script("full", &format!("case \"$*\" in *model.rs) echo '{error}'; exit 1 ;; esac; exec rustc \"$@\""));
    assert!(home.run("RUSTC=full quorate check model.rs", 2, "is full").contains(".cache/quorate/models"));
}

mod nightly {
    use super::*;

    /// What a `main` prints about how it was compiled.
    const FACTS: &str = r#"fn main() -> std::process::ExitCode {
        let overflows = std::panic::catch_unwind(|| std::hint::black_box(u8::MAX) + 1).is_err();
        let package = [env!("CARGO_PKG_VERSION_PRE"), env!("CARGO_PKG_AUTHORS"), env!("CARGO_PKG_README"), env!("CARGO_BIN_NAME")];
        let flags = [cfg!(bug), cfg!(feature = "fast"), cfg!(debug_assertions), overflows];
        println!("facts: {flags:?} {package:?} {:?} {:?}", option_env!("BUG"), std::env::var("BUG"));
        quorate::cli::main(&[quorate::cluster::entry::<Model>()])
    }"#;

    /// With these settings for the dependencies, cargo compiles them once for all cases.
    const DEPENDENCIES: &str = "[profile.release.package.'*']
        opt-level = 0\noverflow-checks = false\ndebug-assertions = false\ndebug = false\nincremental = false\n";

    #[test]
    #[ignore = "cargo compiles the engine"]
    fn the_command_runs_the_program_that_cargo_builds() {
        let home = with_real_cargo();
        home.run("quorate new mine", 0, "");
        home.write("mine/src/main.rs", &format!("{COUNTS}{FACTS}"));
        let manifest = home.read("mine/Cargo.toml").split_once("[profile.release.package.").unwrap().0.to_owned();
        home.script("wrap", "exec \"$@\" --cfg bug");

        let (config, direct, by_cargo) = ("mine/.cargo/config.toml", false, true);
        let mut all_facts = Vec::new();
        for (old, new, setting, variable, needs_cargo) in [
            ("", "", "", "", direct),
            ("publish = false", "readme = 'A.md'\nauthors = ['a', 'b']", "", "", direct),
            ("0.1.0\"", "0.2.0-rc.1\"\n[lints.rust]\nunsafe_code = 'forbid'\n[package.metadata]", "", "", direct),
            ("", "", "[env]\nBUG = '1'", "", direct),
            ("", "", "[env]\nBUG = { value = 'x', relative = true, force = true }", "BUG=2", direct),
            ("", "", "profile.release.debug = 1\nenv.BUG = '3'", "", by_cargo),
            ("", "", "", "RUSTC_WORKSPACE_WRAPPER=wrap", by_cargo),
            ("[workspace]", "[workspace]\n[features]\nfast = []\ndefault = ['fast']", "", "", by_cargo),
        ] {
            // The edition comes first, so that a new table does not take it.
            let manifest =
                manifest.replace("edition = \"2024\"\n", "").replace("[package]", "[package]\nedition = '2024'");
            home.write("mine/Cargo.toml", &(manifest.replacen(old, new, 1) + DEPENDENCIES));
            home.write(config, setting);

            let start = format!("cd mine; unset CARGO_TARGET_DIR RUSTFLAGS; {variable}");
            let [of_command, of_cargo] = ["quorate", "cargo run --release --"]
                .map(|program| home.run(&format!("{start} {program} check model"), 0, "facts: "));
            let facts = [&of_command, &of_cargo].map(|text| super::super::printed(text, "facts: ").to_owned());
            assert_eq!(facts[0], facts[1], "{new}{setting}{variable}");
            assert_eq!(of_command.contains("cargo builds mine, because"), needs_cargo, "{of_command}");
            assert!(!all_facts.contains(&facts[0]), "this case changes nothing: {new}{setting}{variable}");
            all_facts.extend(facts);
        }

        let packages = |lock: &Path| {
            let text = std::fs::read_to_string(lock).unwrap();
            Vec::from_iter(text.lines().filter(|line| line.starts_with("checksum")).map(str::to_owned))
        };
        let [own, tested] = [home.path("mine/Cargo.lock"), root().join("Cargo.lock")].map(|it| packages(&it));
        assert!(own.len() < tested.len() && own.iter().all(|package| tested.contains(package)));
    }
}
