//! The default limit on memory.

#[cfg(target_os = "linux")]
mod linux;

#[cfg(target_os = "linux")]
use linux::available_bytes;

/// Stands for the free memory if the system does not report it.
const ASSUMED_FREE_BYTES: u64 = 4 << 30;

/// The default memory limit for all searches: three quarters of the free memory. The rest keeps the machine usable and
/// covers underestimated tables.
pub(super) fn memory_share() -> u64 {
    available_bytes(ASSUMED_FREE_BYTES) / 4 * 3
}

#[cfg(not(target_os = "linux"))]
fn available_bytes(assumed_free: u64) -> u64 {
    let Ok(mut system) = sysinfo::System::new() else { return assumed_free };
    system.refresh_memory();
    Some(system.available_memory()).filter(|bytes| *bytes > 0).unwrap_or(assumed_free)
}
