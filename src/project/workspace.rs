//! The folder and the protocols that names refer to.

use std::path::{Path, PathBuf};

use quorate_core::cluster::{Entry, accepted_names};

use super::error::Error;
use super::trust::Trust;
use super::{files, left_out, text};
use crate::program::{is_target_file, model_file, protocol_named};
use crate::spec::{named, suggestion};
use crate::text::file_kind::is_python;
use crate::text::visible::visible;

/// The protocols of a program, and the folder that relative paths start from.
#[derive(Clone, Copy)]
pub struct Workspace<'a> {
    pub(crate) catalogue: &'a [&'a dyn Entry],
    pub(super) folder: &'a Path,
    pub(super) trust: Trust<'a>,
    /// The file or folder whose project is meant, if not that of `folder`.
    pub(super) target: Option<&'a Path>,
}

impl<'a> Workspace<'a> {
    /// The project is the nearest folder with `quorate.toml` or `specs`: `folder`, or one above it.
    pub fn new(catalogue: &'a [&'a dyn Entry], folder: &'a Path) -> Self {
        Self { catalogue, folder, trust: Trust::All, target: None }
    }

    pub(crate) fn trusting(self, trust: Trust<'a>) -> Self {
        Self { trust, ..self }
    }

    /// This workspace with the project around a file or folder. Relative paths keep their meaning.
    pub(crate) fn around(self, target: &'a Path) -> Self {
        Self { target: Some(target), ..self }
    }

    /// This workspace with the project around a protocol's file, if it has one.
    pub(crate) fn around_model(self, entry: &dyn Entry) -> Self {
        model_file(entry).map_or(self, |file| self.around(Path::new(file)))
    }

    /// Looks up a protocol with [`protocol_named`]. A file or folder hides a usual name, such as `redis`.
    pub(crate) fn entry(self, name: &str) -> Option<&'a dyn Entry> {
        let is_hidden = || named(name, accepted_names(self.catalogue)).is_none() && self.path(name).exists();
        protocol_named(self.catalogue, name).filter(|_| is_target_file(name) || !is_hidden())
    }

    /// The protocol with this name, alias or usual name. Case does not matter, nor `_` in place of `-`.
    ///
    /// # Errors
    /// If there is none, with the nearest known name.
    pub fn protocol(self, name: &str) -> Result<&'a dyn Entry, Error> {
        protocol_named(self.catalogue, name).ok_or_else(|| {
            if is_python(name) {
                let advice = "a model is a program, so it runs only if you name its file: add `--load FILE`";
                return Error::Usage(format!("the model `{}` is not loaded\n  {advice}", visible(name)));
            }
            let near = suggestion(name, self.catalogue.iter().map(|entry| entry.card().name));
            let unknown = format!("unknown protocol `{name}`{near}\n  `quorate list` lists all protocols");
            left_out::by_name(name).unwrap_or(Error::Usage(unknown))
        })
    }

    pub(crate) fn path(self, file: impl AsRef<Path>) -> PathBuf {
        self.folder.join(file)
    }

    /// Reads a text file, which is named as the user named it.
    pub(crate) fn read(self, file: &Path) -> Result<String, Error> {
        text::read(&self.path(file)).map_err(|error| Error::File { verb: "read", path: file.to_owned(), error })
    }

    /// Replaces a file in one step. Missing folders are created.
    pub(crate) fn write(self, file: &Path, bytes: impl AsRef<[u8]>) -> Result<(), Error> {
        let path = self.path(file);
        let written = files::prepare(&path).and_then(|()| files::write(&path, bytes));
        written.map_err(|error| Error::File { verb: "write", path: file.to_owned(), error })
    }
}
