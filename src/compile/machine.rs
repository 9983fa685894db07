//! The options that fit the program of a design to the machine that compiles it, and on which it runs.

/// On Linux the program has fixed addresses. So it need not relocate the engine's tables at each start.
const OF_SYSTEM: Option<&str> = if cfg!(target_os = "linux") { Some("-Crelocation-model=static") } else { None };

/// The variable that keeps glibc from its routines for AVX-512. Their `memcmp` loads short vectors under a mask, which is
/// slow if the address is invalid, as that of an empty `Vec` is. Other systems ignore it.
pub(super) const VARIABLE: (&str, &str) = ("GLIBC_TUNABLES", "glibc.cpu.hwcaps=-AVX512VL");

/// The compiler's options for this machine. Machines that share a cache may have different ones, and then need separate builds.
pub(super) fn options() -> Vec<&'static str> {
    OF_SYSTEM.into_iter().chain(of_processor()).collect()
}

/// With AVX2, a state is copied and compared in fewer instructions.
#[cfg(target_arch = "x86_64")]
fn of_processor() -> Option<&'static str> {
    use std::arch::is_x86_feature_detected as has;

    let has_vectors = has!("avx2") && has!("f16c") && has!("fma");
    let has_scalars = has!("bmi1") && has!("bmi2") && has!("lzcnt") && has!("movbe") && has!("popcnt");
    (has_vectors && has_scalars).then_some("-Ctarget-cpu=x86-64-v3")
}

#[cfg(not(target_arch = "x86_64"))]
fn of_processor() -> Option<&'static str> {
    None
}
