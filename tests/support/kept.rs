//! A temporary folder for checkpoints.

use std::path::PathBuf;
use std::time::Duration;

use quorate_core::engine::Checkpoints;
use serde_json::Value as Json;

/// The folder, which is removed when it is dropped.
pub struct Kept(PathBuf);

impl Kept {
    /// One for the test with this name, in this process.
    pub fn new(test: &str) -> Self {
        let folder = std::env::temp_dir().join(format!("quorate-{test}-{}", std::process::id()));
        let _ = std::fs::remove_dir_all(&folder);
        Self(folder)
    }

    /// Settings for a new search.
    pub fn anew(&self) -> Checkpoints {
        self.checkpoints(None)
    }

    /// Settings that resume the search.
    pub fn going_on(&self) -> Checkpoints {
        self.checkpoints(Some(self.0.clone()))
    }

    fn checkpoints(&self, resume: Option<PathBuf>) -> Checkpoints {
        Checkpoints { folder: self.0.clone(), every: Duration::from_secs(60), identity: Json::Null, resume }
    }
}

impl Drop for Kept {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
