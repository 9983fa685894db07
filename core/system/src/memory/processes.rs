//! The sizes of this process and of those that work for it, as Linux reports them.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Reading a size takes some ten microseconds. So a sample stays valid for this long for each child that there is.
const SAMPLE_TIME: Duration = Duration::from_millis(1);
/// How often the children of a worker are listed, which reads a file for each of its threads.
const LISTING_INTERVAL: Duration = Duration::from_millis(100);

/// The addresses that a round of a search, or its checkpoint and its report, may need.
const SPARE_ADDRESS_BYTES: u64 = 32 << 20;

/// By process id.
static CHILDREN: Mutex<BTreeMap<u32, Watched>> = Mutex::new(BTreeMap::new());

/// The last sample of a [`Child`].
struct Watched {
    role: Role,
    bytes: u64,
    sampled: Option<Instant>,
}

enum Role {
    /// It runs the code of a model, and had this size when it had loaded that.
    Model { loaded_bytes: u64 },
    /// It takes a share of a search, and may run a model in children of its own.
    Worker { children: Vec<u32>, listed: Option<Instant> },
}

impl Watched {
    fn sample(&mut self, id: u32) {
        self.sampled = Some(Instant::now());
        self.bytes = allocated_bytes(id).unwrap_or_default();

        if let Role::Worker { children, listed } = &mut self.role {
            if listed.is_none_or(|listed| listed.elapsed() > LISTING_INTERVAL) {
                *children = children_of(id);
                *listed = self.sampled;
            }
            self.bytes += children.iter().filter_map(allocated_bytes).sum::<u64>();
        }
    }

    /// How much a model has grown since it was loaded.
    fn model_growth_bytes(&self) -> u64 {
        match self.role {
            Role::Model { loaded_bytes } => self.bytes.saturating_sub(loaded_bytes),
            Role::Worker { .. } => 0,
        }
    }
}

/// A process that works for the searches of this one. Its memory counts as theirs until this is dropped.
#[derive(Debug)]
pub struct Child(u32);

impl Child {
    /// Counts the process of a model, such as an interpreter.
    pub fn new(id: u32) -> Self {
        Self::with_role(id, Role::Model { loaded_bytes: 0 })
    }

    /// Counts a worker on this machine, with its children.
    pub fn worker(id: u32) -> Self {
        Self::with_role(id, Role::Worker { children: Vec::new(), listed: None })
    }

    fn with_role(id: u32, role: Role) -> Self {
        CHILDREN.lock().insert(id, Watched { role, bytes: 0, sampled: None });
        Self(id)
    }

    /// Says that its model is loaded. From now on only its growth can [exceed a limit](Self::exceeded_limit).
    pub fn settle(&self) {
        let role = Role::Model { loaded_bytes: self.bytes() };
        CHILDREN.lock().insert(self.0, Watched { role, bytes: 0, sampled: None });
    }

    /// Its size now, or 0 if that is unknown.
    pub fn bytes(&self) -> u64 {
        allocated_bytes(self.0).unwrap_or_default()
    }

    /// How much its model has grown since it was loaded, and how much all models have.
    pub(super) fn model_growth_bytes(&self) -> Option<(u64, u64)> {
        let of_all = sum_of_children(Watched::model_growth_bytes);
        let own = CHILDREN.lock().get(&self.0)?.model_growth_bytes();
        Some((own, of_all))
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        CHILDREN.lock().remove(&self.0);
    }
}

/// The memory of all children.
pub(super) fn children_bytes() -> u64 {
    sum_of_children(|child| child.bytes)
}

/// Adds up a figure of each child, from recent samples.
fn sum_of_children(figure: fn(&Watched) -> u64) -> u64 {
    let mut children = CHILDREN.lock();
    let age_max = SAMPLE_TIME * children.len() as u32;
    for (id, child) in children.iter_mut() {
        if child.sampled.is_none_or(|sampled| sampled.elapsed() > age_max) {
            child.sample(*id);
        }
    }
    children.values().map(figure).sum()
}

/// The ids of the children of a process. Linux lists them by the thread that has started them.
fn children_of(id: u32) -> Vec<u32> {
    let mut children = Vec::new();
    for thread in fs::read_dir(format!("/proc/{id}/task")).into_iter().flatten().flatten() {
        let list = fs::read_to_string(thread.path().join("children")).unwrap_or_default();
        children.extend(list.split_whitespace().filter_map(|id| id.parse::<u32>().ok()));
    }
    children
}

/// The heap and the stacks of this process.
pub(super) fn own_bytes() -> Option<u64> {
    allocated_bytes("self")
}

/// The part of this program and its libraries that is in memory.
pub(super) fn code_bytes() -> u64 {
    status_bytes("self", "RssFile:").unwrap_or_default()
}

static ADDRESS_LIMIT_BYTES: LazyLock<Option<u64>> = LazyLock::new(address_limit_bytes);

/// Whether `ulimit -v` is set.
pub(super) fn has_address_limit() -> bool {
    ADDRESS_LIMIT_BYTES.is_some()
}

/// Whether the process is close to `ulimit -v`, at which an allocation aborts it. Its memory does not predict that, because
/// each thread may reserve many addresses.
pub(super) fn lacks_addresses() -> bool {
    let Some(limit_bytes) = *ADDRESS_LIMIT_BYTES else { return false };

    let [mapped, writable, used] =
        ["VmSize:", "VmData:", "RssAnon:"].map(|key| status_bytes("self", key).unwrap_or_default());
    // An allocator may take nearly all addresses at its start, and then has room in them.
    mapped + SPARE_ADDRESS_BYTES > limit_bytes && used > writable / 4
}

#[cfg(target_os = "linux")]
fn address_limit_bytes() -> Option<u64> {
    rustix::process::getrlimit(rustix::process::Resource::As).current
}

#[cfg(not(target_os = "linux"))]
fn address_limit_bytes() -> Option<u64> {
    None
}

fn allocated_bytes(process: impl Display) -> Option<u64> {
    status_bytes(process, "RssAnon:")
}

fn status_bytes(process: impl Display, key: &str) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(key))?;
    line.trim().strip_suffix("kB")?.trim().parse::<u64>().ok()?.checked_mul(1024)
}
