//! The files on which a check of programs may depend.
//!
//! A shell command can read anything, so these are all files below the folder of the spec, and below each folder that the
//! spec names by a relative path. Programs also write there. That must not start the check again, or it would never
//! end: code counts if its text differs, and any other file if it changes while no program runs.

use std::collections::{BTreeSet, VecDeque};
use std::fs::File;
use std::hash::{DefaultHasher, Hasher};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// Each is polled ten times a second.
pub(super) const FILES_MAX: usize = 5_000;
const CODE: &[&str] = &[
    "bash", "c", "cc", "cjs", "cpp", "cs", "ex", "exs", "go", "h", "java", "js", "kt", "lua", "mjs", "php", "pl", "py",
    "rb", "rs", "sh", "sql", "ts",
];

/// How many calls the programs have answered; `None` during a call.
type Activity = fn() -> Option<u64>;

pub(super) struct ClientFiles {
    files: Vec<Followed>,
    activity: Activity,
    /// The activity before the last poll.
    last_activity: Option<u64>,
    is_edited: bool,
}

struct Followed {
    path: PathBuf,
    stamp: Stamp,
    is_code: bool,
    digest: Option<u64>,
}

/// The time and the length of a file; `None` if it does not exist.
pub(super) type Stamp = Option<(SystemTime, u64)>;

pub(super) fn stamp(file: &Path) -> Stamp {
    let metadata = file.metadata().ok()?;
    Some((metadata.modified().ok()?, metadata.len()))
}

impl Followed {
    fn new(path: PathBuf) -> Self {
        let stamp = stamp(&path);
        let is_code = path.is_file() && is_code(&path);
        let mut hasher = DefaultHasher::new();
        if is_code {
            hasher.write(&std::fs::read(&path).unwrap_or_default());
        }
        // The time of a folder also changes with an editor's temporary files.
        members(&path).iter().for_each(|member| hasher.write(member.as_os_str().as_encoded_bytes()));
        let digest = (is_code || path.is_dir()).then(|| hasher.finish());
        Self { path, stamp, is_code, digest }
    }

    /// Whether it has changed since the last call.
    fn renew(&mut self) -> bool {
        if stamp(&self.path) == self.stamp {
            return false;
        }
        let now = Self::new(self.path.clone());
        self.stamp = now.stamp;
        std::mem::replace(&mut self.digest, now.digest).is_none_or(|digest| Some(digest) != now.digest)
    }
}

impl ClientFiles {
    /// The files of the commands in a spec, nearest first.
    pub(super) fn of(spec: &Path, activity: Activity) -> Self {
        let folder = spec.parent().unwrap_or(spec);
        let text = crate::project::text::read(spec).unwrap_or_default();
        let mut ahead = VecDeque::from([folder.to_owned()]);
        for word in text.lines().flat_map(words) {
            let path = folder.join(word);
            // The folder of `/usr/bin/psql` is not the user's.
            let is_near = Path::new(word).is_relative();
            if path.is_file() {
                ahead.extend(path.parent().filter(|_| is_near || is_code(&path)).map(Path::to_owned));
                ahead.push_front(path);
            } else if is_near && path.is_dir() {
                ahead.push_back(path);
            }
        }
        let mut seen = BTreeSet::new();
        let mut files = Vec::new();
        while let Some(path) = ahead.pop_front().filter(|_| files.len() < FILES_MAX) {
            // Links may form a cycle.
            if path.canonicalize().is_ok_and(|real| seen.insert(real)) {
                ahead.extend(members(&path));
                files.push(Followed::new(path));
            }
        }
        Self { files, last_activity: activity(), activity, is_edited: false }
    }

    /// Whether [`FILES_MAX`] has left some out.
    pub(super) fn is_partial(&self) -> bool {
        self.files.len() == FILES_MAX
    }

    /// Whether the user has edited one. `is_writing` is whether this program may have written reports since the last call.
    pub(super) fn is_edited(&mut self, is_writing: bool) -> bool {
        let before = std::mem::replace(&mut self.last_activity, (self.activity)());
        let mut has_other_change = false;
        for file in &mut self.files {
            if file.renew() {
                self.is_edited |= file.is_code;
                has_other_change = true;
            }
        }
        self.is_edited |= has_other_change && !is_writing && before.is_some() && before == (self.activity)();
        self.is_edited
    }
}

/// The parts of a shell command that may be paths. A pattern gives the part before its `*`.
fn words(command: &str) -> impl Iterator<Item = &str> {
    let bare = command.split(|letter: char| letter.is_whitespace() || "\"'`;&|<>()=:*\\".contains(letter));
    bare.chain(command.split(['"', '\''])).filter(|word| !word.is_empty())
}

fn is_code(file: &Path) -> bool {
    let mut start = [0; 2];
    match file.extension() {
        Some(extension) => CODE.iter().any(|known| extension == *known),
        None => File::open(file).and_then(|mut file| file.read_exact(&mut start)).is_ok() && start == *b"#!",
    }
}

/// What a folder contains, without hidden files, backups, logs, caches and installed packages.
fn members(folder: &Path) -> BTreeSet<PathBuf> {
    let is_followed = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_skipped = name.starts_with(['.', '#']) && name != ".env"
            || name.ends_with('~')
            || path.extension().is_some_and(|extension| extension == "log")
            || matches!(&*name, "node_modules" | "__pycache__")
            || ["CACHEDIR.TAG", "pyvenv.cfg"].iter().any(|mark| path.join(mark).exists());
        !is_skipped
    };
    folder.read_dir().into_iter().flatten().flatten().map(|member| member.path()).filter(is_followed).collect()
}
