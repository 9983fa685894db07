//! The application: a table whose manifest lists its files. It does not use quorate.

use object_store::path::Path;
use object_store::{Error, ObjectStore, ObjectStoreExt, PutMode, Result, UpdateVersion};

pub(crate) const MANIFEST: &str = "manifest";

pub(crate) struct Settings {
    /// Whether the write of the manifest requires that it is unchanged.
    pub(crate) is_conditional: bool,
    /// Whether a writer looks for its file before it adds it. A put that is refused may have succeeded, because the
    /// client of the store repeats requests.
    pub(crate) looks_for_own_file: bool,
}

/// Adds a file to the manifest, and starts again after a conflict.
pub(crate) async fn commit(store: &dyn ObjectStore, file: &str, settings: &Settings) -> Result<()> {
    let path = Path::from(MANIFEST);
    loop {
        let manifest = store.get(&path).await?;
        let version = UpdateVersion { e_tag: manifest.meta.e_tag.clone(), version: None };
        let files = String::from_utf8_lossy(&manifest.bytes().await?).into_owned();
        if settings.looks_for_own_file && files.split_whitespace().any(|listed| listed == file) {
            return Ok(());
        }
        let mode = if settings.is_conditional { PutMode::Update(version) } else { PutMode::Overwrite };
        match store.put_opts(&path, format!("{files} {file}").trim().to_owned().into(), mode.into()).await {
            Err(Error::Precondition { .. }) => {}
            result => return result.map(drop),
        }
    }
}
