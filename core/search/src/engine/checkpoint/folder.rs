//! Checkpoint files: written atomically and verified by checksum.

use std::fs::{self, File};
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::error::CheckpointError;

/// The file that lists the others. It is written last.
const MANIFEST: &str = "checkpoint";

/// The file that a run holds locked for as long as it writes to the folder. It is empty, and stays.
const LOCK: &str = "lock";

/// An exclusive lock on a folder. The operating system releases it if the process dies.
#[derive(Debug)]
pub(super) struct Lock {
    file: Option<File>,
}

impl Lock {
    /// `None` if another run has locked the file.
    fn of(file: File) -> Option<Self> {
        is_free(&file).then(|| Self { file: Some(file) })
    }
}

/// Closing the file is not enough: a child process that another thread is starting has a copy of it for a moment.
impl Drop for Lock {
    fn drop(&mut self) {
        if let Some(file) = &self.file {
            let _ = file.unlock();
        }
    }
}

/// A file that belongs to a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Kept {
    pub(super) name: String,
    bytes: u64,
    sum: u32,
}

/// Where a checkpoint is.
#[derive(Clone, Debug)]
pub(super) struct Folder {
    path: PathBuf,
}

impl Folder {
    pub(super) fn new(path: &Path) -> Self {
        Self { path: path.to_owned() }
    }

    /// Locks the folder against other runs; `None` if another run has it. Where files cannot be locked, there is no
    /// protection.
    pub(super) fn lock(&self) -> Option<Lock> {
        let file = fs::create_dir_all(&self.path)
            .and_then(|()| File::options().create(true).truncate(false).write(true).open(self.path.join(LOCK)));
        let Ok(file) = file else { return Some(Lock { file: None }) };
        Lock::of(file)
    }

    /// Whether another run holds the lock.
    pub(super) fn is_in_use(&self) -> bool {
        File::options().write(true).open(self.path.join(LOCK)).is_ok_and(|file| Lock::of(file).is_none())
    }

    /// Whether there is a checkpoint.
    pub(super) fn is_taken(&self) -> bool {
        self.path.join(MANIFEST).exists()
    }

    /// Writes a file of these pieces.
    pub(super) fn write(&self, name: &str, pieces: impl IntoIterator<Item: AsRef<[u8]>>) -> io::Result<Kept> {
        fs::create_dir_all(&self.path)?;
        let unfinished = self.path.join(format!("{name}.tmp"));
        let mut file = BufWriter::new(File::create(&unfinished)?);
        let mut sum = crc32fast::Hasher::new();
        let mut bytes = 0;
        for piece in pieces {
            let piece = piece.as_ref();
            file.write_all(piece)?;
            sum.update(piece);
            bytes += piece.len() as u64;
        }
        file.into_inner()?.sync_all()?;
        fs::rename(unfinished, self.path.join(name))?;
        Ok(Kept { name: name.to_owned(), bytes, sum: sum.finalize() })
    }

    /// Writes the manifest, and makes sure that it and all that was written before is on disk.
    pub(super) fn write_manifest(&self, text: &str) -> io::Result<()> {
        self.write(MANIFEST, [format!("{:08x}\n", crc32fast::hash(text.as_bytes())).as_bytes(), text.as_bytes()])?;
        // Only Unix opens a folder like a file.
        if cfg!(unix) { File::open(&self.path)?.sync_all() } else { Ok(()) }
    }

    pub(super) fn read_manifest(&self) -> Result<String, CheckpointError> {
        let text = self.load(MANIFEST)?;
        let damaged = || self.damaged(MANIFEST);
        let text = String::from_utf8(text).map_err(|_| damaged())?;
        let (written, text) = text.split_once('\n').ok_or_else(damaged)?;
        if written != format!("{:08x}", crc32fast::hash(text.as_bytes())) {
            return Err(damaged());
        }
        Ok(text.to_owned())
    }

    pub(super) fn read(&self, kept: &Kept) -> Result<Vec<u8>, CheckpointError> {
        let bytes = self.load(&kept.name)?;
        if bytes.len() as u64 != kept.bytes || crc32fast::hash(&bytes) != kept.sum {
            return Err(self.damaged(&kept.name));
        }
        Ok(bytes)
    }

    /// Verifies a file that may not fit in memory, and opens it.
    pub(super) fn open(&self, kept: &Kept) -> Result<File, CheckpointError> {
        let unreadable = |source| CheckpointError::Unreadable { path: self.path.join(&kept.name), source };
        let open = || File::open(self.path.join(&kept.name)).map_err(unreadable);
        let found = size_and_sum(open()?).map_err(unreadable)?;
        if found == (kept.bytes, kept.sum) { open() } else { Err(self.damaged(&kept.name)) }
    }

    /// Removes a file of the previous checkpoint.
    pub(super) fn remove(&self, name: &str) {
        // A leftover file is harmless.
        let _ = fs::remove_file(self.path.join(name));
    }

    fn load(&self, name: &str) -> Result<Vec<u8>, CheckpointError> {
        let path = self.path.join(name);
        fs::read(&path).map_err(|source| CheckpointError::Unreadable { path, source })
    }

    pub(super) fn damaged(&self, name: &str) -> CheckpointError {
        CheckpointError::Damaged { path: self.path.join(name) }
    }
}

/// The bytes and the checksum of a file that may not fit in memory.
pub(super) fn size_and_sum(mut file: File) -> io::Result<(u64, u32)> {
    let mut sum = crc32fast::Hasher::new();
    let mut bytes = 0;
    let mut piece = vec![0; 1 << 16];
    while let count @ 1.. = file.read(&mut piece)? {
        sum.update(&piece[..count]);
        bytes += count as u64;
    }
    Ok((bytes, sum.finalize()))
}

/// Locks a file. False only if another process has locked it.
fn is_free(file: &File) -> bool {
    !matches!(file.try_lock(), Err(std::fs::TryLockError::WouldBlock))
}
