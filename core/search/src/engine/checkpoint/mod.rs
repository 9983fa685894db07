//! Checkpoints let a stopped or killed search resume.
//!
//! A checkpoint holds the search at its last complete level: all levels, the findings, the counts and the [interning
//! tables](quorate_system::system::SavedTables::save_tables). The levels that are new in a checkpoint share one immutable file,
//! which has the name of the first. So a deep search does not wait for the disk at each level. The manifest is written last and atomically. Whenever the process dies, the folder holds a complete
//! checkpoint: this one or the previous one.
//!
//! The visited set is not saved. It is rebuilt from the levels.
//!
//! Each file has a checksum. Values of the protocol are not stored: resuming calls the handlers again, and compares
//! checksums of the results. Changed code can pass that test and still have other steps, so another build also computes
//! each level again.
//!
//! | file | what |
//! |---|---|
//! | `error` | what can go wrong |
//! | `folder` | atomic file writes |
//! | `identity` | whether a checkpoint belongs to the same search |
//! | `record` | keys as bytes |

mod error;
mod folder;
pub(super) mod identity;
mod record;
#[cfg(test)]
mod tests;

use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate_system::running;
use quorate_system::system::{PropertySet, RestoreError, TransitionSystem};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

pub use self::error::CheckpointError;
use self::folder::{Folder, Kept, Lock};
use self::record::Record;
use super::block::{Block, sorted_blocks};
use super::disk::ScratchFile;
use super::exploration::{Statistics, Subtotals};
use super::level::Level;
use super::packing::Packing;
use super::retrace::Target;
use super::space::store;

const FORMAT: &str = "quorate-checkpoint";
const VERSION: u32 = 2;
/// Keys that are read and sorted at once.
const READ_STATES: usize = 1 << 16;

/// Where and how often to write checkpoints.
#[derive(Clone, Debug)]
pub struct Checkpoints {
    /// The folder of its checkpoint.
    pub folder: PathBuf,
    /// The interval between checkpoints. One is also written at a limit or an interruption.
    pub every: Duration,
    /// Identifies the search. A checkpoint with a different identity is rejected.
    pub identity: Json,
    /// The folder of a checkpoint to resume from.
    pub resume: Option<PathBuf>,
}

impl Checkpoints {
    /// Whether there is a checkpoint in a folder: a run that was killed before its first one leaves none.
    pub fn is_kept(folder: &Path) -> bool {
        Folder::new(folder).is_taken()
    }

    /// Whether another run is writing checkpoints to a folder.
    pub fn is_in_use(folder: &Path) -> bool {
        Folder::new(folder).is_in_use()
    }
}

/// The manifest's entry for a level.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct LevelRow {
    /// Consecutive levels with the same file follow one another in it.
    file: Kept,
    /// By part: the index of its packing, and its bytes.
    parts: Vec<(usize, usize)>,
}

impl LevelRow {
    /// Passes the states to `take`, some at a time, in the packing `to`. They come next in `file`.
    fn read(
        &self,
        file: &mut dyn Read,
        folder: &Folder,
        packings: &[Arc<Packing>],
        to: &Packing,
        take: &mut dyn FnMut(Vec<Block>) -> Result<(), CheckpointError>,
    ) -> Result<(), CheckpointError> {
        for &(packing_ix, mut left) in &self.parts {
            let packing = packings.get(packing_ix).ok_or_else(|| folder.damaged("checkpoint"))?;
            let record = Record::of(packing);
            while left > 0 {
                let mut records = vec![0; left.min(READ_STATES * record.bytes())];
                file.read_exact(&mut records).map_err(|_| folder.damaged("checkpoint"))?;
                left -= records.len();
                let mut keys = record.read(&records);
                if (packing.family, packing.limb_count) != (to.family, to.limb_count) {
                    packing.repack(&std::mem::take(&mut keys), to, &mut keys);
                }
                take(sorted_blocks(&mut keys, to.limb_count))?;
            }
        }
        Ok(())
    }
}

#[derive(Debug, Serialize, Deserialize)]
struct Manifest {
    format: String,
    version: u32,
    identity: Json,
    open: PropertySet,
    found: Vec<Option<Target>>,
    statistics: Statistics,
    #[serde(default, skip_serializing_if = "Subtotals::is_empty")]
    subtotals: Subtotals,
    tables: Kept,
    packings: Vec<Packing>,
    levels: Vec<LevelRow>,
}

/// A snapshot of a search with a complete, unexpanded last level.
#[derive(Debug)]
pub(super) struct Kernel {
    pub(super) open: PropertySet,
    pub(super) found: Vec<Option<Target>>,
    pub(super) statistics: Statistics,
    pub(super) subtotals: Subtotals,
    pub(super) levels: Vec<Arc<Level>>,
    pub(super) packing: Arc<Packing>,
    /// Whether another build of the program wrote it.
    pub(super) is_of_another_build: bool,
}

/// Writes the checkpoints of a search.
#[derive(Debug)]
pub(super) struct Keeper {
    folder: Folder,
    identity: Json,
    every: Duration,
    last: Instant,
    packings: Vec<Arc<Packing>>,
    /// The levels already written.
    levels: Vec<LevelRow>,
    /// The sequence number of the tables file. Each checkpoint writes a new one.
    number: u64,
    tables: Option<String>,
    _lock: Lock,
}

impl Keeper {
    /// Creates a writer. Also returns the checkpoint to resume from, if any.
    pub(super) fn new(
        checkpoints: &Checkpoints,
        system: &dyn TransitionSystem,
        disk: Option<&Arc<ScratchFile>>,
    ) -> Result<(Self, Option<Kernel>), CheckpointError> {
        let in_use = |path: &Path| CheckpointError::InUse { path: path.to_owned() };
        let folder = Folder::new(&checkpoints.folder);
        let lock = folder.lock().ok_or_else(|| in_use(&checkpoints.folder))?;
        let identity = identity::with_build(&checkpoints.identity);
        let mut keeper = Self {
            folder,
            identity,
            every: checkpoints.every,
            last: Instant::now(),
            packings: Vec::new(),
            levels: Vec::new(),
            number: 0,
            tables: None,
            _lock: lock,
        };
        let Some(path) = &checkpoints.resume else {
            return match keeper.folder.is_taken() {
                true => Err(CheckpointError::Taken { path: checkpoints.folder.clone() }),
                false => Ok((keeper, None)),
            };
        };
        if *path != checkpoints.folder && keeper.folder.is_taken() {
            return Err(CheckpointError::Taken { path: checkpoints.folder.clone() });
        }
        if *path != checkpoints.folder && Folder::new(path).is_in_use() {
            return Err(in_use(path));
        }
        let kernel = keeper.read(path, *path == checkpoints.folder, system, disk)?;
        Ok((keeper, kernel))
    }

    /// Reads the checkpoint in `path`. `here` is whether new ones go to the same folder. Returns `None` if it was
    /// written under incompatible transition rules.
    fn read(
        &mut self,
        path: &Path,
        here: bool,
        system: &dyn TransitionSystem,
        disk: Option<&Arc<ScratchFile>>,
    ) -> Result<Option<Kernel>, CheckpointError> {
        let folder = Folder::new(path);
        let text = folder.read_manifest()?;
        let plain: Json = serde_json::from_str(&text).map_err(|_| folder.damaged("checkpoint"))?;
        let of_another = |difference| CheckpointError::OfAnother { path: path.to_owned(), difference };
        let head = serde_json::json!({ "format": plain["format"], "version": plain["version"] });
        let ours = serde_json::json!({ "format": FORMAT, "version": VERSION });
        identity::difference(&head, &ours)
            .or_else(|| identity::difference_of_searches(&plain["identity"], &self.identity))
            .map_or(Ok(()), |difference| Err(of_another(difference)))?;
        let manifest: Manifest = serde_json::from_value(plain).map_err(|_| folder.damaged("checkpoint"))?;
        let tables = folder.read(&manifest.tables)?;
        let numbers: Vec<u32> = tables.as_chunks::<4>().0.iter().map(|number| u32::from_le_bytes(*number)).collect();
        drop(tables);
        let is_of_another_build = identity::is_of_another_build(&manifest.identity, &self.identity);
        if is_of_another_build && !system.internals().tables.can_restore_tables(&numbers) {
            return Ok(None);
        }
        let refused = |reason| CheckpointError::Tables { path: path.to_owned(), reason };
        // Changed code may get values that it never produces itself.
        let restored = running::caught(|| system.internals().tables.restore_tables(&numbers))
            .unwrap_or_else(|panic| Err(RestoreError::Panicked { panic }));
        restored.map_err(|reason| CheckpointError::changed(path, reason))?;
        let packings: Vec<Arc<Packing>> = manifest.packings.into_iter().map(Arc::new).collect();
        let last = packings.last().filter(|_| !manifest.levels.is_empty());
        let packing = Arc::new(last.ok_or_else(|| folder.damaged("checkpoint"))?.widened(&[]));
        let mut levels = Vec::new();
        for rows in manifest.levels.chunk_by(|one, next| one.file == next.file) {
            let mut file = BufReader::new(folder.open(&rows[0].file)?);
            for row in rows {
                let mut blocks = Vec::new();
                row.read(&mut file, &folder, &packings, &packing, &mut |mut run| {
                    store(&mut run, disk).map_err(|error| refused(error.to_string()))?;
                    blocks.extend(run);
                    Ok(())
                })?;
                levels.push(Level::new(&packing, blocks));
            }
        }
        if here {
            self.number = 1 + manifest.tables.name.split_once('-').and_then(|(_, n)| n.parse().ok()).unwrap_or(0);
            self.tables = Some(manifest.tables.name);
            self.levels = manifest.levels;
            self.packings = packings;
        }
        let Manifest { open, found, statistics, subtotals, .. } = manifest;
        Ok(Some(Kernel { open, found, statistics, subtotals, levels, packing, is_of_another_build }))
    }

    /// Whether the next checkpoint is due.
    pub(super) fn is_due(&self) -> bool {
        self.last.elapsed() >= self.every
    }

    /// Writes a checkpoint. On failure the previous one stays valid.
    pub(super) fn keep(&mut self, kernel: &Kernel, system: &dyn TransitionSystem) -> io::Result<()> {
        // Reset the timer first, so that a full disk is not retried at once.
        self.last = Instant::now();
        // A search that still replays the levels in this folder must not replace them by fewer.
        if kernel.levels.len() < self.levels.len() {
            return Ok(());
        }
        self.write_levels(&kernel.levels[self.levels.len()..])?;

        // The last packing is that of the set.
        let packing_ix = self.packing_ix(&kernel.packing);
        let last = self.packings.len() - 1;
        if packing_ix != last {
            self.packings.push(Arc::clone(&kernel.packing));
        }
        let numbers = system
            .internals()
            .tables
            .save_tables()
            .ok_or_else(|| io::Error::other("this model does not support checkpoints"))?;
        let bytes: Vec<u8> = numbers.iter().flat_map(|number| number.to_le_bytes()).collect();
        drop(numbers);
        let tables = self.folder.write(&format!("tables-{}", self.number), [&bytes[..]])?;
        let name = tables.name.clone();
        let manifest = Manifest {
            format: FORMAT.to_owned(),
            version: VERSION,
            identity: self.identity.clone(),
            open: kernel.open,
            found: kernel.found.clone(),
            statistics: kernel.statistics.clone(),
            subtotals: kernel.subtotals,
            tables,
            packings: self.packings.iter().map(|packing| Packing::clone(packing)).collect(),
            levels: self.levels.clone(),
        };
        self.folder.write_manifest(&serde_json::to_string(&manifest)?)?;
        self.number += 1;
        if let Some(before) = self.tables.replace(name) {
            self.folder.remove(&before);
        }
        Ok(())
    }

    /// Writes the levels that follow those of the last checkpoint.
    fn write_levels(&mut self, new: &[Arc<Level>]) -> io::Result<()> {
        if new.is_empty() {
            return Ok(());
        }

        let pieces = new.iter().flat_map(|level| {
            let record = Record::of(level.packing());
            let mut keys = Vec::new();
            level.blocks().iter().map(move |block| {
                block.read(level.packing().limb_count, &mut keys);
                record.write(&keys)
            })
        });
        let file = self.folder.write(&format!("level-{:05}", self.levels.len()), pieces)?;

        for level in new {
            let bytes = level.state_count() * Record::of(level.packing()).bytes();
            let parts = vec![(self.packing_ix(level.packing()), bytes)];
            self.levels.push(LevelRow { file: file.clone(), parts });
        }
        Ok(())
    }

    fn packing_ix(&mut self, packing: &Arc<Packing>) -> usize {
        let known = self.packings.iter().rposition(|known| **known == **packing);
        known.unwrap_or_else(|| {
            self.packings.push(Arc::clone(packing));
            self.packings.len() - 1
        })
    }
}
