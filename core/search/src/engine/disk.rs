//! Files for the states that do not fit in memory.
//!
//! The files have no names, so the operating system frees them however the process ends.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;

/// A file that only grows.
#[derive(Debug)]
pub(super) struct ScratchFile {
    folder: PathBuf,
    file: Mutex<File>,
    bytes: AtomicU64,
}

/// Some bytes of a file.
#[derive(Clone, Debug)]
pub(super) struct Extent {
    file: Arc<ScratchFile>,
    offset: u64,
    bytes: u32,
    sum: u32,
}

/// Unwinds a search whose states are lost. Nothing can continue without them, so readers have no error to handle.
#[derive(Debug, thiserror::Error)]
#[error("cannot read states from {}: {cause}", folder.display())]
pub struct Lost {
    folder: PathBuf,
    cause: io::Error,
}

/// Runs a search that reads extents.
///
/// # Errors
/// If one of them could not be read.
pub(super) fn reading<T>(search: impl FnOnce() -> T) -> Result<T, Lost> {
    let lost = |panic: Box<dyn std::any::Any + Send>| match panic.downcast::<Lost>() {
        Ok(lost) => *lost,
        Err(other) => resume_unwind(other),
    };
    catch_unwind(AssertUnwindSafe(search)).map_err(lost)
}

fn write_error(folder: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("cannot write states to {}: {error}", folder.display()))
}

impl ScratchFile {
    /// Creates a file in `folder`, and the folder if it is missing.
    pub(super) fn new(folder: &Path) -> io::Result<Arc<Self>> {
        let file = std::fs::create_dir_all(folder).and_then(|()| tempfile::tempfile_in(folder));
        let file = Mutex::new(file.map_err(|error| write_error(folder, &error))?);
        Ok(Arc::new(Self { folder: folder.to_owned(), file, bytes: AtomicU64::new(0) }))
    }

    /// Creates another file in the same folder.
    pub(super) fn sibling(&self) -> io::Result<Arc<Self>> {
        Self::new(&self.folder)
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    pub(super) fn append(self: &Arc<Self>, data: &[u8]) -> io::Result<Extent> {
        let offset = self.bytes.fetch_add(data.len() as u64, Ordering::Relaxed);
        self.at(offset, |file| file.write_all(data)).map_err(|error| write_error(&self.folder, &error))?;
        Ok(Extent { file: Arc::clone(self), offset, bytes: data.len() as u32, sum: crc32fast::hash(data) })
    }

    fn at(&self, offset: u64, access: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
        let mut file = self.file.lock();
        file.seek(SeekFrom::Start(offset))?;
        access(&mut file)
    }
}

impl Extent {
    /// Reads and verifies the bytes. On failure it unwinds to [`reading`].
    pub(super) fn read(&self) -> Vec<u8> {
        let mut data = vec![0; self.bytes as usize];
        let cause = match self.file.at(self.offset, |file| file.read_exact(&mut data)) {
            Ok(()) if crc32fast::hash(&data) == self.sum => return data,
            Ok(()) => io::Error::other("the disk returned other data than was written"),
            Err(error) => error,
        };
        resume_unwind(Box::new(Lost { folder: self.file.folder.clone(), cause }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_data_is_an_error() {
        let file = ScratchFile::new(&std::env::temp_dir()).unwrap();
        let [first, second] = [b"one", b"two"].map(|data| file.append(data).unwrap());
        file.at(4, |file| file.write_all(b"x")).unwrap();
        assert_eq!(reading(|| first.read()).unwrap(), b"one");
        assert!(reading(|| second.read()).unwrap_err().to_string().ends_with("other data than was written"));
    }
}
