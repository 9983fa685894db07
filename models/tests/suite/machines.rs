//! Searches on disk and on several processes give the results of a search in memory.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::process::{Child, Command, Output, Stdio};

use serde_json::{Value as Json, json};
use tempfile::TempDir;

const SECRET: &str = "a secret for these tests";
/// 292,414 states. Workers join a search at 32,768.
const LARGE: &str = "two-phase-commit -p participants=3 --property agreement --search full";

struct Folder(TempDir);

/// A worker on loopback, which is killed when it is dropped.
struct Worker {
    child: Child,
    address: String,
}

impl Drop for Worker {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Folder {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn command(&self, args: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
        command.args(args.split_whitespace()).current_dir(&self.0).env("QUORATE_SECRET", SECRET);
        command
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.0.path().join(name), text).unwrap();
    }

    /// Everything of a run that must not depend on where it ran, and its standard error.
    fn check(&self, args: &str) -> (Json, String) {
        let Output { stdout, stderr, .. } = self.command(&format!("check {args} --output json")).output().unwrap();
        let stderr = String::from_utf8(stderr).unwrap();
        let report: Json = serde_json::from_slice(&stdout).unwrap_or_else(|_| panic!("{args}: {stderr}"));
        let result = |check: &Json| {
            let statistics = &check["statistics"];
            json!({
                "ended": check["ended"],
                "counts": [statistics["distinct"], statistics["widths"], statistics["actions"]],
                "properties": check["properties"],
            })
        };
        (report["checks"].as_array().unwrap().iter().map(result).collect(), stderr)
    }

    fn assert_same(&self, args: &str, ways: &[&str]) {
        let (expected, _) = self.check(args);
        assert!(expected[0]["counts"][0].as_u64().unwrap() > 60_000, "{args} is too small");
        for way in ways {
            let (found, stderr) = self.check(&format!("{args} {way}"));
            assert!(found == expected && !stderr.contains("without workers"), "{args} {way}: {stderr}");
        }
    }

    fn worker(&self, args: &str) -> Worker {
        let mut command = self.command(&format!("worker --listen 127.0.0.1:0 {args}"));
        let (mut child, mut line) =
            (command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap(), String::new());
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
        Worker { child, address: line.trim().strip_prefix("listening on ").unwrap().to_owned() }
    }
}

fn assert_refused(command: &mut Command, expected: &str) {
    let Output { status, stderr, .. } = command.output().unwrap();
    let stderr = String::from_utf8_lossy(&stderr);
    assert!(status.code() == Some(2) && stderr.contains(expected), "{status}: {stderr}");
}

#[test]
fn workers_serve_further_checks_after_one_was_cut() {
    let folder = Folder::new();
    let check =
        |name, limits| format!("[[check]]\nname = '{name}'\nparams.participants = 3\nlimits = {{ {limits} }}\n");
    let checks = [check("a", "states = 100000"), check("b", "depth = 14"), check("c", "")].concat();
    folder.write("cut.toml", &format!("protocol = 'two-phase-commit'\n{checks}"));
    folder.assert_same("cut.toml --property agreement", &["--workers 3"]);
}

#[test]
fn a_search_on_disk_continues_past_its_memory_and_resumes() {
    let folder = Folder::new();
    let (expected, _) = folder.check(LARGE);
    let (cut, stderr) = folder.check(&format!("{LARGE} --threads 2 --memory 6500K --checkpoint saved"));
    assert!(cut != expected && stderr.contains("memory"), "{stderr}");
    let on_disk = format!("{LARGE} --threads 2 --memory 6500K --disk states");
    assert_ne!(folder.check(&format!("{on_disk} --resume saved --max-states 280000")).0, expected);
    for way in ["", "--workers 2", "--resume saved", "--resume saved --workers 2"] {
        let (found, stderr) = folder.check(&format!("{on_disk} {way}"));
        assert!(found == expected, "{way}: {stderr}");
    }
    assert_eq!(folder.0.path().join("states").read_dir().unwrap().count(), 0);
}

/// The address of a relay, which kills the worker after it has sent so many bytes.
fn killed_after(byte_count: u64, doomed: Worker) -> SocketAddr {
    let relay = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = relay.local_addr().unwrap();
    std::thread::spawn(move || {
        let leader = relay.accept().unwrap().0;
        let worker = TcpStream::connect(&doomed.address).unwrap();
        std::thread::scope(|scope| {
            scope.spawn(|| std::io::copy(&mut &leader, &mut &worker));
            std::io::copy(&mut (&worker).take(byte_count), &mut &leader).unwrap();
            drop(doomed);
            let _ = leader.shutdown(Shutdown::Both);
        });
    });
    address
}

/// The witness is at depth 18, and the worker dies some levels later. The limit on file size stands for a full disk.
#[cfg(unix)]
#[test]
fn a_finding_keeps_its_run_without_the_worker_and_without_room_on_disk() {
    let folder = Folder::new();
    folder.write("hosts.txt", &killed_after(1_600_000, folder.worker("")).to_string());

    let script = format!("ulimit -f 0; exec \"$0\" check {LARGE} --property all-commit --hosts hosts.txt");
    let mut shell = Command::new("sh");
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_quorate")]).current_dir(&folder.0).env("QUORATE_SECRET", SECRET);
    let output = shell.output().unwrap();

    assert!(String::from_utf8_lossy(&output.stderr).contains("cannot write states"), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stdout).contains("all-commit is reached after 18 steps"), "{output:?}");
}

#[test]
fn a_dead_worker_ends_the_run_with_a_checkpoint() {
    let folder = Folder::new();
    let address = killed_after(400_000, folder.worker(""));
    let mut other = folder.worker("");
    folder.write("hosts.txt", &format!("{address}\n{}\n", other.address));

    let (cut, stderr) = folder.check(&format!("{LARGE} --hosts hosts.txt --checkpoint saved"));
    assert!(stderr.contains(&format!("lost the connection to worker {address}; --resume")), "{stderr}");
    assert!(!stderr.contains("panic"), "{stderr}");
    assert_eq!(cut[0]["properties"][0]["verdict"], "undecided");
    assert!(cut[0]["counts"][0].as_u64().unwrap() > 60_000, "{}", cut[0]["counts"]);
    assert_eq!(other.child.wait().unwrap().code(), Some(130));
    folder.assert_same(LARGE, &["--resume saved", "--resume saved --workers 4"]);
}

#[test]
fn a_worker_without_memory_leaves_the_search_undecided() {
    let folder = Folder::new();
    let worker = folder.worker("--memory 100K");
    folder.write("hosts.txt", &worker.address);
    let (cut, stderr) = folder.check(&format!("{LARGE} --hosts hosts.txt"));
    assert!(stderr.contains(&format!("worker {} is out of memory", worker.address)), "{stderr}");
    assert_eq!(cut[0]["properties"][0]["verdict"], "undecided");
}

#[test]
fn the_leader_reports_why_a_worker_failed() {
    let folder = Folder::new();
    let mut worker = folder.worker("--disk states");
    std::fs::remove_dir(folder.0.path().join("states")).unwrap();
    folder.write("states", "");
    folder.write("hosts.txt", &worker.address);
    let Output { status, stderr, .. } = folder.command(&format!("check {LARGE} --hosts hosts.txt")).output().unwrap();
    let stderr = String::from_utf8_lossy(&stderr);
    assert_eq!([status.code(), worker.child.wait().unwrap().code()], [Some(3); 2], "{stderr}");
    assert!(stderr.contains(&format!("worker {} failed: cannot write states", worker.address)), "{stderr}");
}

#[test]
fn a_worker_serves_only_a_leader_with_its_secret() {
    let folder = Folder::new();
    let mut worker = folder.worker("");
    folder.write("hosts.txt", &format!("\u{feff}# one worker\r\n{}\r\n", worker.address));
    TcpStream::connect(&worker.address).unwrap().write_all(b"GET / HTTP/1.1\r\n\r\n").unwrap();
    let mut leader = folder.command("check abd --hosts hosts.txt");
    assert_refused(leader.env("QUORATE_SECRET", "another secret, as long"), "it has another QUORATE_SECRET");
    assert_refused(leader.env("QUORATE_SECRET", "short"), "at least 16 characters");
    folder.assert_same(LARGE, &["--hosts hosts.txt"]);
    assert!(worker.child.wait().unwrap().success());
}

#[test]
fn bad_hosts_and_folders_are_refused_before_the_search() {
    let folder = Folder::new();
    folder.write("hosts.txt", "\n127.0.0.1:port\n");
    assert_refused(&mut folder.command("check abd --hosts hosts.txt"), "hosts.txt:2: expected HOST or HOST:PORT");
    assert_refused(&mut folder.command("check abd --disk hosts.txt"), "--disk hosts.txt: cannot write");
    assert_refused(folder.command("worker --listen 127.0.0.1:0").env_remove("QUORATE_SECRET"), "set QUORATE_SECRET");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn workers_find_the_same_verdicts_counts_and_counterexamples() {
        let folder = Folder::new();
        for (args, way) in [
            ("two-phase-commit --crashes 1 --keep-going", "--workers 5"),
            ("quorum-commit --loss 1 --keep-going", "--workers 2 --threads 4"),
            ("paxos --deviation pick-lowest", "--workers 5"),
            ("raft --reduce symmetry --max-depth 17", "--workers 2 --threads 4"),
        ] {
            folder.assert_same(args, &[way]);
        }
    }

    /// Below 16 MiB only the tables count, so the allocator does not decide where these searches end.
    #[test]
    #[ignore = "long"]
    fn further_hosts_add_room_also_after_a_checkpoint() {
        const EACH: &str = "--memory 8M --threads 1";
        const MODEL: &str = "two-phase-commit -p participants=5 -p queries=0 -p multicast=at-once --property agreement \
                             --crashes {total=2,restart=false,of=[\"participant\"]} --search full";
        fn states(folder: &Folder, worker_count: usize, options: &str) -> u64 {
            let workers: Vec<Worker> = (0..worker_count).map(|_| folder.worker(EACH)).collect();
            folder.write("hosts.txt", &workers.iter().map(|worker| worker.address.clone() + "\n").collect::<String>());
            folder.check(&format!("{MODEL} {EACH} {options}")).0[0]["counts"][0].as_u64().unwrap()
        }

        let folder = Folder::new();
        let alone = states(&folder, 0, "--checkpoint saved");
        for options in ["--hosts hosts.txt", "--hosts hosts.txt --resume saved"] {
            let together = states(&folder, 3, options);
            assert!(together > 2 * alone, "{options}: {together} states, and {alone} alone");
        }
    }
}

#[test]
fn a_silent_worker_leaves_the_checks_undecided_at_the_total_time() {
    let folder = Folder::new();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    folder.write("hosts.txt", &silent.local_addr().unwrap().to_string());

    let output = folder.command("check abd --hosts hosts.txt --total-time 100ms").output().unwrap();
    let is_named = String::from_utf8_lossy(&output.stderr).contains("cannot connect to worker 127.0.0.1");
    assert!(output.status.code() == Some(3) && is_named, "{output:?}");
}
