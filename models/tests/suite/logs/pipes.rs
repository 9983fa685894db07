//! Limits and signals while input is read.

use std::io::Write;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

const COMMANDS: [&str; 2] = ["history check FILE --model register", "trace check FILE --protocol raft"];
/// More than a pipe holds. Once it is written, the program reads, and its signal handlers are installed.
static BLANKS: [u8; 1 << 18] = [b'\n'; 1 << 18];

fn start(command: &str, file: &str, options: &str) -> Child {
    let mut program = Command::new(env!("CARGO_BIN_EXE_quorate"));
    program.args(command.replace("FILE", file).split(' ')).args(options.split_whitespace());
    program.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap()
}

fn signal(process: u32, name: &str) {
    assert!(Command::new("kill").args([name, &process.to_string()]).status().unwrap().success());
}

/// Waits with the pipe open.
#[track_caller]
fn assert_ends(mut child: Child, code: i32, message: &str) {
    let (_pipe, process, (sender, ended)) = (child.stdin.take(), child.id(), mpsc::channel());
    std::thread::spawn(move || sender.send(child.wait_with_output().unwrap()));
    let output = ended.recv_timeout(Duration::from_secs(300)).inspect_err(|_| signal(process, "-KILL")).unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(code) && text.contains(message), "{}: {text}", output.status);
}

/// Writes `start`, and then `unit` until the program ends.
fn feed(child: &mut Child, start: &'static [u8], unit: &'static [u8]) {
    let mut pipe = child.stdin.take().unwrap();
    std::thread::spawn(move || {
        let (mut written, units) = (pipe.write_all(start), unit.repeat(4096));
        while written.is_ok() {
            written = pipe.write_all(&units);
        }
    });
}

#[test]
fn time_ends_a_pipe_that_stalls_or_is_never_opened() {
    let folder = tempfile::tempdir().unwrap();
    let fifo = folder.path().join("fifo").display().to_string();
    assert!(Command::new("mkfifo").arg(&fifo).status().unwrap().success());
    for (command, file) in COMMANDS.into_iter().flat_map(|command| [(command, "-"), (command, &fifo)]) {
        assert_ends(start(command, file, "--max-time 100ms"), 3, "the time ran out before the end of the input");
    }
}

#[test]
fn time_ends_an_endless_input() {
    const EMPTY_GZIP: &[u8] = b"\x1F\x8B\x08\0\0\0\0\0\0\x03\x03\0\0\0\0\0\0\0\0\0";
    for command in COMMANDS {
        for unit in [b"other\n", &b" "[..], b"\n\0", EMPTY_GZIP] {
            let mut child = start(command, "-", "--max-time 100ms");
            feed(&mut child, b"", unit);
            assert_ends(child, 3, "the time ran out before the end of the input");
        }
    }
}

#[test]
fn endless_line_in_utf_16_is_refused() {
    let mut child = start(COMMANDS[0], "-", "");
    feed(&mut child, b"\xFF\xFE", b"\xAC\x20");
    assert_ends(child, 2, "longer than the limit of 16 MiB");
}

#[test]
fn interrupt_ends_a_pipe_that_stalls() {
    for command in COMMANDS {
        let mut child = start(command, "-", "");
        child.stdin.as_mut().unwrap().write_all(&BLANKS).unwrap();
        signal(child.id(), "-INT");
        assert_ends(child, quorate::exit::Exit::Interrupted.code().into(), "");
    }
}
