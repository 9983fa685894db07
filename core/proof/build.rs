//! Passes the optimisation level to the crate.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=QUORATE_OPT_LEVEL={}", std::env::var("OPT_LEVEL").unwrap_or_default());
}
