//! Atomic file writes: a killed run leaves the old file or the new one, never a partial one.

use std::collections::BTreeSet;
use std::fs::{File, Metadata, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;
use walkdir::{DirEntry, WalkDir};

use crate::program::printing::diversion;

/// A longer chain of symlinks is treated as a cycle.
const LINKS_MAX: usize = 40;

/// Atomically replaces the file at `path` with `bytes`, and returns it open for further writes.
///
/// Symlinks are followed, and permissions and owner are preserved. If the file cannot be replaced (a container's mount,
/// a read-only folder), it is overwritten in place.
///
/// # Errors
/// If it cannot be written. The old file is then as it was, unless the disk filled up while it was overwritten.
pub(crate) fn replace(path: &Path, bytes: &[u8]) -> io::Result<File> {
    if is_stream(path) {
        let mut stream = open_stream(path)?;
        return stream.write_all(bytes).map(|()| stream);
    }
    let path = behind_links(path)?;
    let old = path.metadata().ok();
    let beside = beside(&path).and_then(|file| keep_owner(&file, old.as_ref()).map(|()| file));
    let mut beside = match beside {
        Ok(file) => file,
        Err(error) if old.is_some() && is_forbidden(&error) => return overwrite(&path, bytes),
        Err(error) => return Err(error),
    };
    beside.write_all(bytes)?;
    beside.as_file().sync_all()?;
    match beside.persist(&path) {
        Ok(file) => Ok(file),
        Err(failed) if old.is_some() && is_forbidden(&failed.error) => overwrite(&path, bytes),
        Err(failed) => Err(failed.error),
    }
}

/// Like [`replace`], but closes the file.
pub(crate) fn write(path: &Path, bytes: impl AsRef<[u8]>) -> io::Result<()> {
    replace(path, bytes.as_ref()).map(drop)
}

/// Creates missing folders and checks that the file is writable, without changing it.
///
/// # Errors
/// If it cannot.
pub(crate) fn prepare(path: &Path) -> io::Result<()> {
    if is_stream(path) {
        return Ok(());
    }
    let path = behind_links(path)?;
    match path.metadata() {
        Ok(old) if old.is_dir() => Err(io::ErrorKind::IsADirectory.into()),
        Ok(_) => OpenOptions::new().append(true).open(&path).map(drop),
        Err(_) => {
            std::fs::create_dir_all(folder_of(&path))?;
            beside(&path).map(drop)
        }
    }
}

/// Whether a path is a pipe or a device, which cannot be replaced. `/dev/stdout` is one even if it leads to a file,
/// since others write to it too.
pub(crate) fn is_stream(path: &Path) -> bool {
    let is_special = |metadata: Metadata| !metadata.is_file() && !metadata.is_dir();
    let is_device = path.starts_with("/dev") && !path.starts_with("/dev/shm");
    is_device || path.starts_with("/proc") || path.metadata().is_ok_and(is_special)
}

pub(crate) fn open_stream(path: &Path) -> io::Result<File> {
    // While a model in Rust runs, these paths lead to what it prints.
    diversion::original_stream(path).unwrap_or_else(|| OpenOptions::new().append(true).open(path))
}

/// Like [`prepare`], for an output folder.
pub(crate) fn prepare_folder(path: &Path) -> io::Result<()> {
    std::fs::create_dir_all(path)?;
    tempfile::tempfile_in(path).map(drop)
}

/// Resolves symlinks. The target need not exist.
pub(crate) fn behind_links(path: &Path) -> io::Result<PathBuf> {
    let mut path = path.to_owned();
    for _ in 0..LINKS_MAX {
        match path.read_link() {
            Ok(to) => path = folder_of(&path).join(to),
            Err(_) => {
                let (Ok(folder), Some(name)) = (folder_of(&path).canonicalize(), path.file_name()) else {
                    return Ok(path);
                };
                return Ok(folder.join(name));
            }
        }
    }
    Err(io::Error::other("too many links"))
}

fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// A new file in the same folder. Its name begins with a dot, so that it is not read as a spec.
fn beside(path: &Path) -> io::Result<NamedTempFile> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let prefix = format!(".{name}.");
    let mut builder = tempfile::Builder::new();
    builder.prefix(&prefix).suffix(".tmp");
    #[cfg(unix)]
    let permissions = std::os::unix::fs::PermissionsExt::from_mode(0o666);
    #[cfg(unix)]
    builder.permissions(permissions);
    builder.tempfile_in(folder_of(path))
}

/// Copies the owner and permissions of the old file.
fn keep_owner(new: &NamedTempFile, old: Option<&Metadata>) -> io::Result<()> {
    let Some(old) = old else { return Ok(()) };
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt, fchown};
        let own = new.as_file().metadata()?;
        if (own.uid(), own.gid()) != (old.uid(), old.gid()) {
            fchown(new.as_file(), Some(old.uid()), Some(old.gid()))?;
        }
    }
    new.as_file().set_permissions(old.permissions())
}

/// Whether replacing failed for a reason that may still allow overwriting. A full disk does not count, because
/// overwriting would destroy the old file.
fn is_forbidden(error: &io::Error) -> bool {
    use io::ErrorKind::{CrossesDevices, PermissionDenied, ReadOnlyFilesystem, ResourceBusy};
    matches!(error.kind(), CrossesDevices | PermissionDenied | ReadOnlyFilesystem | ResourceBusy)
}

fn overwrite(path: &Path, bytes: &[u8]) -> io::Result<File> {
    let mut file = OpenOptions::new().write(true).truncate(true).open(path)?;
    file.write_all(bytes)?;
    Ok(file)
}

/// The files with an extension in a folder and below it, by name, without those of git and of cargo's builds.
pub(crate) fn sources_below(root: &Path, extension: &str) -> Vec<PathBuf> {
    let members = WalkDir::new(root).min_depth(1).sort_by_file_name().into_iter().filter_entry(|it| !is_generated(it));
    let files = members.flatten().filter(|member| !member.file_type().is_dir()).map(DirEntry::into_path);
    files.filter(|file| file.extension().is_some_and(|it| it == extension)).collect()
}

/// Whether it is the folder of git, or the output of cargo, which is marked as a cache.
fn is_generated(member: &DirEntry) -> bool {
    member.file_name() == ".git" || member.path().join("CACHEDIR.TAG").exists()
}

/// The way from `folder` to `path`, which is absolute and has no links.
pub(crate) fn relative(path: &Path, folder: &Path) -> PathBuf {
    let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    let shared_count = path.iter().zip(&folder).take_while(|(one, other)| one == other).count();
    let ups = folder.iter().skip(shared_count).map(|_| "..".as_ref());
    ups.chain(path.iter().skip(shared_count)).collect()
}

/// A name that is not yet taken. Different checks can have the same slug.
pub(crate) fn free_name(stem: &str, ending: &str, taken: &mut BTreeSet<String>) -> String {
    let name = |n: usize| if n == 1 { format!("{stem}.{ending}") } else { format!("{stem}.{n}.{ending}") };
    let free = (1..).map(name).find(|name| !taken.contains(name)).expect("there are more numbers than names");
    taken.insert(free.clone());
    free
}

/// A text as part of a file name.
pub(crate) fn slug(words: &str) -> String {
    let plain: String = words.chars().map(|c| if c.is_alphanumeric() { c } else { '-' }).collect();
    let parts: Vec<&str> = plain.split('-').filter(|part| !part.is_empty()).collect();
    parts.join("-").chars().take(60).collect()
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn a_file_is_replaced_and_keeps_its_links_and_permissions() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("report.xml");
        let link = folder.path().join("link");
        fs::write(&file, "old").unwrap();
        fs::set_permissions(&file, Permissions::from_mode(0o640)).unwrap();
        symlink("report.xml", &link).unwrap();
        write(&link, "new").unwrap();
        assert!(link.is_symlink());
        assert_eq!(fs::read_to_string(&file).unwrap(), "new");
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o640);
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2, "nothing is left beside it");
    }

    #[test]
    fn a_link_to_a_file_that_is_not_there_makes_the_file() {
        let folder = tempfile::tempdir().unwrap();
        symlink("later", folder.path().join("link")).unwrap();
        write(&folder.path().join("link"), "new").unwrap();
        assert_eq!(fs::read_to_string(folder.path().join("later")).unwrap(), "new");
        let mode = folder.path().join("later").metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o600, 0o600);
        fs::write(folder.path().join("plain"), "").unwrap();
        assert_eq!(mode, folder.path().join("plain").metadata().unwrap().permissions().mode(), "as any new file");
    }

    #[test]
    fn prepare_creates_only_the_folders() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a/b/report.xml");
        prepare(&file).unwrap();
        assert_eq!(fs::read_dir(file.parent().unwrap()).unwrap().count(), 0);
        fs::write(&file, "old").unwrap();
        prepare(&file).unwrap();
        assert_eq!(fs::read_to_string(&file).unwrap(), "old");
        assert!(prepare(folder.path()).is_err(), "a folder is no file");
        assert!(prepare(&file.join("below")).is_err(), "a file has nothing below it");
    }
}
