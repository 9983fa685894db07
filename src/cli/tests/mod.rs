//! Tests of the command line with unusual files, failing outputs and killed runs.

mod inputs;
mod names;
mod outputs;
#[cfg(unix)]
mod process;
mod projects;
mod protocol;

use std::path::PathBuf;

use quorate_core::exit::Exit;
use tempfile::TempDir;

pub(crate) use self::protocol::CATALOGUE;
use super::Session;

/// A folder of its own for a test.
struct Project {
    folder: TempDir,
}

/// The result of a command line.
#[derive(Debug)]
struct Ran {
    exit: Exit,
    out: String,
    err: String,
}

impl Project {
    /// A project whose specs folder has one spec with these checks.
    fn new(checks: &str) -> Self {
        let project = Self { folder: tempfile::tempdir().unwrap() };
        project.write("specs/counters.toml", format!("protocol = \"counters\"\n\n{checks}"));
        project
    }

    fn path(&self, file: &str) -> PathBuf {
        self.folder.path().join(file)
    }

    fn write(&self, file: &str, text: impl AsRef<[u8]>) {
        let path = self.path(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.path(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
    }

    fn run(&self, args: &[&str]) -> Ran {
        self.run_with(&[], args)
    }

    fn run_with(&self, variables: &[(&str, &str)], args: &[&str]) -> Ran {
        self.run_in(".", variables, args)
    }

    fn run_in(&self, folder: &str, variables: &[(&str, &str)], args: &[&str]) -> Ran {
        let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let session = Session { folder: self.path(folder), variables, ..Session::new(CATALOGUE) };
        let mut out = Vec::new();
        let mut err = Vec::new();
        let exit = session.run(args, &mut out, &mut err);
        Ran { exit, out: String::from_utf8(out).unwrap(), err: String::from_utf8(err).unwrap() }
    }
}

/// A passing check.
const GREEN: &str = "[[check]]\nname = \"green\"\n";
/// A failing check.
const RED: &str = "[[check]]\nname = \"red\"\ndeviations = [\"overshoot\"]\n";
