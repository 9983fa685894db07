//! The files of a git revision, in a temporary folder.
//!
//! Only commands that read objects are used. So the working tree and the index stay as they are, and no hook or filter runs.

use std::io::{BufRead, BufReader, Read, Seek, Write};
use std::path::{Component, Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::TempDir;

use crate::text::file_kind::is_python;
use crate::text::visible::visible;

/// A larger tree is not copied whole.
const FILES_MAX: usize = 3_000;
const BYTES_MAX: u64 = 32 << 20;

pub(in crate::cli) struct Checkout {
    /// The top of the working tree, without links.
    top: PathBuf,
    copy: TempDir,
    /// The files of the folder that the copy is for, from the top, without documentation.
    inner_files: Vec<PathBuf>,
}

/// Why a revision cannot be copied. The user's word may also have meant a file, so the messages mention that.
#[derive(Debug, thiserror::Error)]
pub(in crate::cli) enum GitError {
    #[error("cannot start git: {0}")]
    NotStarted(std::io::Error),
    #[error("git says: {first_line}")]
    Failed { first_line: String },
    #[error("there is no such file, and a revision needs a repository; {0}")]
    NoRepository(Box<Self>),
    #[error("there is no such file, and no such revision in this repository")]
    UnknownRevision,
    #[error(
        "this clone is shallow, and lacks that revision; fetch it with `git fetch --deepen=N` or `git \
         fetch origin REVISION`, or set `fetch-depth` in actions/checkout"
    )]
    Shallow,
    #[error("cannot copy its files: {0}")]
    NotCopied(std::io::Error),
    #[error(transparent)]
    Folder(#[from] std::io::Error),
}

/// A file of a tree.
struct Blob {
    mode: String,
    id: String,
    bytes: u64,
    path: PathBuf,
}

fn git(folder: &Path, args: &[&str]) -> Command {
    let mut command = Command::new("git");
    command.args(args).current_dir(folder).env("GIT_OPTIONAL_LOCKS", "0").stdin(Stdio::null());
    command
}

/// The output of a command, or the first line of its error.
fn output(folder: &Path, args: &[&str]) -> Result<String, GitError> {
    let ended = git(folder, args).output().map_err(GitError::NotStarted)?;
    let error = String::from_utf8_lossy(&ended.stderr);
    match ended.status.success() {
        true => Ok(String::from_utf8_lossy(&ended.stdout).trim_end_matches('\n').to_owned()),
        false => Err(GitError::Failed { first_line: visible(error.lines().next().unwrap_or_default()).to_string() }),
    }
}

/// The commit that a revision names in the repository of `folder`.
fn commit(folder: &Path, revision: &str) -> Result<String, GitError> {
    let verified = |name: &str| output(folder, &["rev-parse", "--verify", "--quiet", "--end-of-options", name]).ok();
    // The suffix would be part of the text in `:/text`, so it is added to the object's own name.
    let object = Some(revision).filter(|revision| !revision.starts_with(['-', '^'])).and_then(verified);
    object.and_then(|id| verified(&format!("{id}^{{commit}}"))).ok_or_else(|| {
        match output(folder, &["rev-parse", "--is-shallow-repository"]).as_deref() {
            Ok("true") => GitError::Shallow,
            _ => GitError::UnknownRevision,
        }
    })
}

fn blobs(folder: &Path, commit: &str) -> Result<Vec<Blob>, GitError> {
    let blob = |line: &str| {
        let (head, path) = line.split_once('\t')?;
        let [mode, "blob", id, bytes] = head.split_whitespace().collect::<Vec<_>>()[..] else { return None };
        let blob = Blob { mode: mode.to_owned(), id: id.to_owned(), bytes: bytes.parse().ok()?, path: path.into() };
        blob.path.components().all(|part| matches!(part, Component::Normal(_))).then_some(blob)
    };
    Ok(output(folder, &["ls-tree", "-r", "-l", "-z", "--full-tree", commit])?.split('\0').filter_map(blob).collect())
}

impl Checkout {
    /// Copies the whole tree, since a model may read any file. Of a large one it copies `folder`, or only the sources
    /// in that and the small files beside the model.
    pub(in crate::cli) fn new(folder: &Path, revision: &str) -> Result<Self, GitError> {
        let no_repository = |error| GitError::NoRepository(Box::new(error));
        let top = output(folder, &["rev-parse", "--show-toplevel"]).map_err(no_repository)?;
        let top = Path::new(&top).canonicalize()?;
        let mut blobs = blobs(folder, &commit(folder, revision)?)?;
        let is_large =
            |blobs: &[Blob]| blobs.len() > FILES_MAX || blobs.iter().map(|it| it.bytes).sum::<u64>() > BYTES_MAX;
        let inner = folder.strip_prefix(&top).unwrap_or(Path::new(""));
        let is_inner = |path: &PathBuf| path.starts_with(inner) && path.extension().is_none_or(|it| it != "md");
        let inner_files = blobs.iter().map(|blob| blob.path.clone()).filter(is_inner).collect();
        if is_large(&blobs) {
            blobs.retain(|blob| blob.path.starts_with(inner));
        }
        if is_large(&blobs) {
            let is_source = |blob: &Blob| is_python(&blob.path) || blob.path.extension().is_some_and(|it| it == "rs");
            blobs.retain(|blob| is_source(blob) || blob.path.parent() == Some(inner) && blob.bytes < BYTES_MAX);
        }
        let copy = tempfile::Builder::new().prefix("quorate-base-").tempdir()?;
        write(folder, &mut blobs, copy.path()).map_err(GitError::NotCopied)?;
        Ok(Self { top, copy, inner_files })
    }

    pub(super) fn top(&self) -> &Path {
        &self.top
    }

    /// Whether a file is in the working tree, and has other contents in the copy.
    pub(super) fn has_other(&self, own: &Path) -> bool {
        let old = self.path(own).and_then(|old| std::fs::read(old).ok());
        old.is_some_and(|old| std::fs::read(own).is_ok_and(|new| new != old))
    }

    /// Whether the working tree has each file of the folder as the revision has it.
    pub(super) fn has_same_folder(&self) -> bool {
        self.inner_files.iter().all(|file| {
            let [old, new] = [self.copy.path(), &self.top].map(|top| std::fs::read(top.join(file)).ok());
            old.is_some() && old == new
        })
    }

    /// Where a path of the working tree is in the copy.
    pub(in crate::cli) fn path(&self, own: &Path) -> Option<PathBuf> {
        Some(self.copy.path().join(own.strip_prefix(&self.top).ok()?))
    }
}

fn write(folder: &Path, blobs: &mut [Blob], copy: &Path) -> std::io::Result<()> {
    const LINK: &str = "120000";
    // Links come last, so that no file is written through one.
    blobs.sort_by_key(|blob| blob.mode == LINK);
    let mut names = tempfile::tempfile()?;
    names.write_all(blobs.iter().flat_map(|blob| [blob.id.as_str(), "\n"]).collect::<String>().as_bytes())?;
    names.rewind()?;
    blobs.iter().filter_map(|blob| blob.path.parent()).try_for_each(|it| std::fs::create_dir_all(copy.join(it)))?;
    let mut child =
        git(folder, &["cat-file", "--batch"]).stdin(names).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
    let mut objects = BufReader::new(child.stdout.take().ok_or(std::io::ErrorKind::BrokenPipe)?);
    let written = blobs.iter().try_for_each(|blob| {
        let mut head = String::new();
        let mut content = vec![0; blob.bytes as usize + 1];
        let path = copy.join(&blob.path);
        objects.read_line(&mut head)?;
        if !head.contains(" blob ") {
            return Err(std::io::Error::other(format!("this clone lacks {}", blob.path.display())));
        }
        objects.read_exact(&mut content)?;
        content.pop();
        #[cfg(unix)]
        if blob.mode == LINK {
            return std::os::unix::fs::symlink(&*String::from_utf8_lossy(&content), path);
        }
        std::fs::write(&path, content)?;
        #[cfg(unix)]
        if blob.mode == "100755" {
            std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o700))?;
        }
        Ok(())
    });
    drop(objects);
    child.wait().and(written)
}
