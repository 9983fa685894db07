//! The crates of the core as one crate, for their unit tests.
//!
//! Cargo optimises the tests of a package like the package, and links them with the optimised packages below it. Here every
//! layer is compiled once more without optimisation, and with its debug assertions. So a test of a reduction also meets the
//! assertions of the cluster, and an edit is tested without optimising anything.

#![allow(dead_code, missing_docs, unreachable_pub, reason = "the crates above the core use the rest")]

// A path into another crate of the core, or into the support of the tests, leads back here.
extern crate self as quorate_cluster;
extern crate self as quorate_core;
extern crate self as quorate_foreign;
extern crate self as quorate_logs;
extern crate self as quorate_proof;
extern crate self as quorate_search;
extern crate self as quorate_system;
extern crate self as quorate_test_support;
extern crate self as quorate_trace;

#[path = "../../core/system/src/cancel.rs"]
pub mod cancel;
#[path = "../../core/system/src/components.rs"]
pub mod components;
#[path = "../../core/system/src/exit.rs"]
pub mod exit;
#[path = "../../core/system/src/hash_maps.rs"]
pub mod hash_maps;
#[path = "../../core/system/src/memory/mod.rs"]
pub mod memory;
#[path = "../../core/system/src/nearest.rs"]
pub mod nearest;
#[path = "../../core/system/src/parallel.rs"]
pub mod parallel;
#[path = "../../core/system/src/public_error.rs"]
mod public_error;
#[path = "../../core/system/src/refusal.rs"]
pub mod refusal;
#[path = "../../core/system/src/rng.rs"]
pub mod rng;
#[path = "../../core/system/src/running.rs"]
pub mod running;
#[path = "../../core/system/src/sort.rs"]
pub mod sort;
#[path = "../../core/system/src/store/mod.rs"]
pub mod store;
#[path = "../../core/system/src/subsequence.rs"]
pub mod subsequence;
#[path = "../../core/system/src/system/mod.rs"]
pub mod system;
#[path = "../../core/system/src/traversal.rs"]
pub mod traversal;
#[path = "../../core/system/src/wrap.rs"]
pub mod wrap;

#[path = "../../core/cluster/src/adapted.rs"]
pub mod adapted;
#[path = "../../core/cluster/src/behaviour/mod.rs"]
pub mod behaviour;
#[path = "../../core/cluster/src/cluster/mod.rs"]
pub mod cluster;
#[path = "../../core/cluster/src/debug_text.rs"]
pub mod debug_text;
#[path = "../../core/cluster/src/dynamic/mod.rs"]
pub mod dynamic;
#[path = "../../core/cluster/src/error.rs"]
mod error;
#[path = "../../core/cluster/src/label_macro.rs"]
mod label_macro;
#[path = "../../core/cluster/src/machine/mod.rs"]
pub mod machine;
#[path = "../../core/cluster/src/model/mod.rs"]
pub mod model;
#[path = "../../core/cluster/src/renamed.rs"]
pub mod renamed;

#[path = "../../core/search/src/endless.rs"]
pub mod endless;
#[path = "../../core/search/src/engine/mod.rs"]
pub mod engine;
#[path = "../../core/search/src/simulate/mod.rs"]
pub mod simulate;

#[path = "../../core/proof/src/proof/mod.rs"]
pub mod proof;

#[path = "../../core/foreign/src/foreign/mod.rs"]
pub mod foreign;

#[path = "../../core/trace/src/trace/mod.rs"]
pub mod trace;

#[path = "../../core/logs/src/logs/mod.rs"]
pub mod logs;

#[path = "../../core/src/auto/mod.rs"]
pub mod auto;
#[path = "../../core/src/settle/mod.rs"]
pub mod settle;

#[path = "../search_oracles/reductions/asserted.rs"]
mod asserted;
#[path = "../support/damage.rs"]
pub mod damage;
#[path = "../support/effort.rs"]
pub mod effort;

// The macros refer to this name.
pub use stateright::actor::Actor;
