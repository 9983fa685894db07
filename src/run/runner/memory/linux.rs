//! The memory that Linux lets this process use.
//!
//! `sysinfo` reads only the root control group. It would miss the limit of a Slurm job or of a systemd service.

use std::path::{Path, PathBuf};

use rustix::process::{Resource, getrlimit};

/// The files of one version of control groups.
struct Hierarchy {
    root: &'static str,
    limits: &'static [&'static str],
    usage: &'static str,
    /// The prefix of the keys in `memory.stat`.
    prefix: &'static str,
}

const V1: Hierarchy = Hierarchy {
    root: "/sys/fs/cgroup/memory",
    limits: &["memory.limit_in_bytes"],
    usage: "memory.usage_in_bytes",
    prefix: "total_",
};
/// Above `memory.high` a process survives, but is throttled until it hardly runs.
const V2: Hierarchy =
    Hierarchy { root: "/sys/fs/cgroup", limits: &["memory.max", "memory.high"], usage: "memory.current", prefix: "" };

/// The addresses that allocators and stacks take even in a small search.
const BASE_ADDRESS_BYTES: u64 = 64 << 20;
/// Less would make the default too small to be watched.
const ALLOCATABLE_BYTES_MIN: u64 = 22 << 20;

/// The free memory within the limits of the process. `assumed_free` stands for it if Linux does not report it.
pub(super) fn available_bytes(assumed_free: u64) -> u64 {
    available_by(assumed_free, &|file| std::fs::read_to_string(file).unwrap_or_default())
}

fn available_by(assumed_free: u64, read: &dyn Fn(PathBuf) -> String) -> u64 {
    free_bytes(read).unwrap_or(assumed_free).min(allocatable_bytes(read).unwrap_or(u64::MAX))
}

/// The memory that `ulimit -v` and `ulimit -d` leave, if one is set. Beyond them an allocation aborts the process.
///
/// Both count addresses, of which allocators and the stacks of threads reserve far more than they use. So this is half of
/// the addresses that are left for data.
fn allocatable_bytes(read: &dyn Fn(PathBuf) -> String) -> Option<u64> {
    let status = read("/proc/self/status".into());
    let other_bytes = number(&status, "VmSize:")?.saturating_sub(number(&status, "VmData:")?) * 1024;

    let of_addresses = getrlimit(Resource::As).current.map(|limit| limit.saturating_sub(other_bytes));
    let left = of_addresses.into_iter().chain(getrlimit(Resource::Data).current).min()?;
    Some((left.saturating_sub(BASE_ADDRESS_BYTES) / 2).max(ALLOCATABLE_BYTES_MIN))
}

/// The least of the machine's free memory, and of what is left in each control group of the process and those above it.
fn free_bytes(read: &dyn Fn(PathBuf) -> String) -> Option<u64> {
    let mut free = number(&read("/proc/meminfo".into()), "MemAvailable:")?.checked_mul(1024)?;
    for line in read("/proc/self/cgroup".into()).lines() {
        let (Hierarchy { root, limits, usage, prefix }, group) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
            [_, "", group] => (V2, group),
            [_, controllers, group] if controllers.split(',').any(|name| name == "memory") => (V1, group),
            _ => continue,
        };
        // A container may see its own group at the root, and no folder of that name.
        for folder in Path::new(group.trim_start_matches('/')).ancestors().map(|group| Path::new(root).join(group)) {
            let bytes = |file: &str| read(folder.join(file)).trim().parse::<u64>().ok();
            let limit = limits.iter().filter_map(|file| bytes(file)).min();
            let Some((limit, usage)) = limit.zip(bytes(usage)) else { continue };
            // The kernel drops cached files when it needs room.
            let statistics = read(folder.join("memory.stat"));
            let cached = ["active_file", "inactive_file"].map(|key| number(&statistics, &format!("{prefix}{key}")));
            free = free.min(limit.saturating_sub(usage.saturating_sub(cached.into_iter().flatten().sum())));
        }
    }
    Some(free)
}

/// The first number in the line that starts with `key`.
fn number(text: &str, key: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(key)?.split_whitespace().next()?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn free(groups: &str, files: &[(&str, &str)]) -> Option<u64> {
        let machine =
            [("/proc/meminfo", "MemTotal:  100 kB\nMemAvailable:     24 kB\n"), ("/proc/self/cgroup", groups)];
        let all = || machine.iter().chain(files).map(|(name, text)| (Path::new("/sys/fs/cgroup").join(name), text));
        free_bytes(&|file| {
            all().find(|(name, _)| *name == file).map(|(_, text)| (*text).to_owned()).unwrap_or_default()
        })
    }

    #[test]
    fn there_is_a_limit_without_proc() {
        assert_eq!(available_by(4 << 30, &|_| String::new()), 4 << 30);
    }

    #[test]
    fn the_tightest_group_above_the_process_counts_without_its_cache() {
        assert_eq!(free("", &[]), Some(24 << 10));
        let nested = [
            ("job/step/memory.max", "max\n"),
            ("job/step/memory.current", "10\n"),
            ("job/memory.max", "1000\n"),
            ("job/memory.current", "900\n"),
            ("job/memory.stat", "anon 200\ninactive_file 400\nactive_file 300\n"),
        ];
        assert_eq!(free("0::/job/step\n", &nested), Some(800));
        assert_eq!(free("0::/other\n", &nested), Some(24 << 10));
        let throttled = [("job/memory.max", "max\n"), ("job/memory.high", "500\n"), ("job/memory.current", "100\n")];
        assert_eq!(free("0::/job\n", &throttled), Some(400));
        let container = [("memory/memory.limit_in_bytes", "100\n"), ("memory/memory.usage_in_bytes", "17\n")];
        assert_eq!(free("5:cpu:/a\n4:memory:/docker/abc\n0::/\n", &container), Some(83));
    }
}
