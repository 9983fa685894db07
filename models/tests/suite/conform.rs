//! `quorate conform` without servers. `.ci/conform` runs it with them.

use std::process::Command;

/// Runs quorate in a folder that has `trace.json`, with no server on the path. Returns the exit code and the output.
fn run(args: &str, trace: &[u8]) -> (i32, String) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("trace.json"), trace).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
    command.args(args.split(' ')).current_dir(&folder).env("PATH", folder.path()).env("TMPDIR", folder.path());
    let output = command.output().unwrap();
    assert_eq!(folder.path().read_dir().unwrap().count(), 1, "a temporary folder was left behind");
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

fn assert_rejected(args: &str, trace: &[u8], expected: &str) {
    let (code, output) = run(args, trace);
    assert!(code == 2 && output.contains(expected) && !output.contains('\x1b'), "{args}: exit code {code}: {output}");
}

fn trace(scenario: &str, steps: &str) -> String {
    format!("{{\"version\": 1, \"store\": \"redis\", \"scenario\": \"{scenario}\", \"steps\": [\r\n{steps}]}}")
}

#[test]
fn added_subcommand_is_in_help_completions_and_man_page() {
    for args in ["--help", "conform --help", "completions bash", "man"] {
        let (code, output) = run(args, b"");
        assert!(code == 0 && output.contains("conform"), "{args}: {output}");
    }
}

#[test]
fn missing_server_names_its_package() {
    assert_rejected("conform bucket", b"", "from conda-forge, install the package seaweedfs");
    for (store, package) in
        [("redis", "redis-server"), ("zookeeper", "zookeeper"), ("etcd", "etcd-server"), ("queue", "beanstalkd")]
    {
        assert_rejected(&format!("conform {store}"), b"", &format!("install the package {package}"));
    }
}

#[test]
fn invalid_arguments_are_rejected() {
    assert_rejected("conform reddis", b"", "'redis'");
    assert_rejected("conform etcd --runs 0", b"", "1..=1000000");
    assert_rejected("conform etcd --scenario elect", b"", "expected one of: election, restart");
    assert_rejected("conform postgres --scenario snapshot", b"", "expected one of: read-committed, repeatable-read");
    assert_rejected("conform etcd --replay missing.json", b"", "cannot read missing.json");
}

#[test]
fn invalid_traces_are_rejected() {
    let tick = r#"{"event":"tick"}"#;
    let valid = trace("durability-none", tick);
    for (text, expected) in [
        (valid.replace("tick", "tock"), "expected one of `tick`, `sync`, `restart` at line 2"),
        (valid.replace("tick", "\\u001b[2J"), "trace.json: unknown variant"),
        (valid.replace('1', "2"), "has version 2"),
        (valid.replace("redis", "etcd"), "is for `etcd`"),
        (trace("durability-none", &[tick; 251].join(",")), "has 251 steps"),
        (trace("failover-offset", r#"{"event":{"failover":{}}},{"event":"resume"}"#), "must be the last event"),
    ] {
        assert_rejected("conform redis --replay trace.json", text.as_bytes(), expected);
    }
}

#[test]
fn trace_in_utf_16_is_read() {
    let text = format!("\u{feff}{}", trace("durability-none", r#"{"command":["a","get","lock"]}"#));
    let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_rejected("conform redis --replay trace.json", &bytes, "cannot find `redis-server`");
}
