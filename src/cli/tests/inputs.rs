//! Input files as editors, shells and other systems produce them.

use super::*;

fn utf16(text: &str) -> Vec<u8> {
    [0xFF, 0xFE].into_iter().chain(text.encode_utf16().flat_map(u16::to_le_bytes)).collect()
}

fn marked(text: &str) -> Vec<u8> {
    [&[0xEF, 0xBB, 0xBF], text.as_bytes()].concat()
}

#[test]
fn editor_and_system_files_are_skipped() {
    let project = Project::new(GREEN);
    project.write("specs/._counters.toml", [0, 5, 22, 7, 0, 2]);
    project.write("specs/.git/config.toml", "[core]");
    #[cfg(unix)]
    std::os::unix::fs::symlink("user@host.1234:5678", project.path("specs/.#counters.toml")).unwrap();
    for args in [&["check"][..], &["check", "specs"]] {
        let ran = project.run(args);
        assert_eq!(ran.exit, Exit::Expected, "{}", ran.err);
    }
}

#[test]
fn specs_in_folders_below_are_checked() {
    let project = Project::new(GREEN);
    project.write("specs/more/deep/a.toml", format!("protocol = \"counters\"\n{RED}"));
    #[cfg(unix)]
    std::os::unix::fs::symlink("..", project.path("specs/more/circle")).unwrap();
    for args in [&["check"][..], &["check", "specs"]] {
        let ran = project.run(args);
        assert_eq!(ran.exit, Exit::Differs, "{}", ran.err);
        assert!(ran.out.contains("2 checks"), "{}", ran.out);
    }
}

#[test]
fn manifests_traces_and_settings_may_have_marks_and_be_utf_16() {
    let project = Project::new(RED);
    let manifest = project.read("specs/counters.toml");
    assert_eq!(project.run(&["check", "--trace-dir", "traces"]).exit, Exit::Differs);
    let trace = project.read("traces/counters.red.within-limit.json");
    for encode in [utf16, marked] {
        project.write("specs/counters.toml", encode(&manifest));
        project.write("quorate.toml", encode("[profile.default]\nthreads = 1\n"));
        let ran = project.run(&["check", "--output", "json=report.json"]);
        assert_eq!((ran.exit, &ran.err[..]), (Exit::Differs, ""), "{}", ran.out);
        project.write("trace.json", encode(&trace));
        project.write("report.json", encode(&project.read("report.json")));
        for file in ["trace.json", "report.json"] {
            let ran = project.run(&["replay", file]);
            assert_eq!(ran.exit, Exit::Expected, "{file}: {}", ran.err);
        }
    }
}

#[test]
fn a_lock_is_written_in_utf_8_and_leaves_line_ends_alone() {
    let project = Project::new("");
    let text = "protocol = \"counters\"\r\n\r\n[[check]]\r\nname = \"grün\" # kept\r\n";
    let locked = format!("{text}lock = {{ states = 16, depth = 6 }}\r\n");
    for encode in [utf16, marked, |text: &str| text.as_bytes().to_vec()] {
        project.write("specs/counters.toml", encode(text));
        let ran = project.run(&["check", "--update-lock"]);
        assert_eq!(ran.exit, Exit::Expected, "{}", ran.err);
        assert_eq!(project.read("specs/counters.toml"), locked);
    }
}

#[test]
fn a_legacy_encoding_is_named_with_its_place() {
    let project = Project::new("");
    project.write("specs/counters.toml", b"protocol = \"counters\"\n[[check]]\nname = \"gr\xFCn\"\n");
    let ran = project.run(&["check"]);
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.err.contains("specs/counters.toml: line 3, column 11: the byte 0xFC is not UTF-8"), "{}", ran.err);
}

#[test]
fn an_empty_variable_is_not_set() {
    let project = Project::new(GREEN);
    let variables = ["QUORATE_MAX_TIME", "QUORATE_SIZE", "QUORATE_PROFILE", "QUORATE_THREADS", "GITHUB_STEP_SUMMARY"];
    let variables: Vec<(&str, &str)> =
        variables.iter().map(|name| (*name, "")).chain([("GITHUB_ACTIONS", "true")]).collect();
    let ran = project.run_with(&variables, &["check"]);
    assert_eq!((ran.exit, &ran.err[..]), (Exit::Expected, ""));
}

#[test]
fn annotations_name_files_from_the_root_of_the_repository() {
    let project = Project::new("");
    project.write("services/ledger/specs/a.toml", format!("protocol = \"counters\"\n{RED}"));
    let github = [("GITHUB_ACTIONS", "true")];
    let below = |variables: &[(&str, &str)]| {
        let ran = project.run_in(
            "services/ledger",
            variables,
            &["check", "--output", "sarif=s.json", "--output", "json=r.json"],
        );
        assert_eq!(ran.exit, Exit::Differs, "{}", ran.err);
        (ran.out, project.read("services/ledger/s.json"), project.read("services/ledger/r.json"))
    };
    let workspace = project.path(".").display().to_string();
    let by_workspace = below(&[github[0], ("GITHUB_WORKSPACE", &workspace)]);
    project.write(".git/HEAD", "");
    for (annotations, sarif, json) in [by_workspace, below(&github)] {
        assert!(annotations.contains("::error file=services/ledger/specs/a.toml,line=2,"), "{annotations}");
        assert!(sarif.contains("\"uri\": \"services/ledger/specs/a.toml\""), "{sarif}");
        assert!(json.contains("\"file\": \"specs/a.toml\""), "a report names files as the command line does");
    }
}

/// Nanoseconds that this thread has run: other programs do not count.
#[cfg(target_os = "linux")]
fn ran_ns() -> u64 {
    let numbers = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap();
    numbers.split(' ').next().and_then(|ns| ns.parse().ok()).unwrap()
}

#[cfg(target_os = "linux")]
#[test]
fn spec_parsing_time_is_linear() {
    let time = |count: usize| {
        let checks: String = (0..count).map(|ix| format!("[[check]]\nname = \"{ix}\"\n")).collect();
        let source = crate::spec::Source::file("a.toml", format!("protocol = \"counters\"\n{checks}"));
        let started = ran_ns();
        assert_eq!(crate::spec::parse(source, CATALOGUE).unwrap().checks.len(), count);
        ran_ns() - started
    };
    time(100);
    let small = time(2_000);
    let large = time(20_000);
    assert!(large < 30 * small, "{small} ns, and {large} ns for ten times as many checks");
}

#[test]
fn a_sweep_with_too_many_cells_is_refused_at_once() {
    let all = (0..1_000).map(|ix| ix.to_string()).collect::<Vec<_>>().join(", ");
    let axes =
        ["loss", "duplicates", "crashes", "pauses"].map(|fault| format!("\"faults.{fault}\" = [{all}]")).join(", ");
    let project = Project::new(&format!("[[check]]\nname = \"a\"\nsweep = {{ {axes} }}\n"));
    let ran = project.run(&["check"]);
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.err.contains("at most 1000, and its axes have 1000 × 1000 × 1000 × 1000 values"), "{}", ran.err);
}

#[test]
fn assertion_without_the_command_line_follows_the_profile_and_names_the_failure() {
    let project = Project::new(&format!("{GREEN}{RED}tags = [\"red\"]\n"));
    let folder = project.path(".").display().to_string();
    let assert =
        || quorate_core::running::caught(|| crate::assertion::assert_spec(&folder, "specs/counters.toml", CATALOGUE));
    let message = assert().unwrap_err();
    assert!(message.contains("exit code 1") && message.contains("counters: red"), "{message}");
    project.write("quorate.toml", "[profile.default]\nskip_tag = \"red\"\n");
    assert_eq!(assert(), Ok(()));
}
