//! Measures the default check of raft-rs on one thread: `cargo bench --profile release -p raft-rs-check`.

#[path = "../src/check.rs"]
mod check;
#[path = "../src/server.rs"]
pub mod server;
#[path = "../src/store.rs"]
pub mod store;
#[path = "../src/symmetry.rs"]
mod symmetry;

use std::time::Instant;

use quorate::cluster::entry;
use quorate::machine::log::{Params, ReplicatedLog};
use quorate::model::{Deviations, Protocol, Reductions};
use quorate_core::cluster::{AnyCluster, Instance};
use quorate_core::engine::{Decisions, SearchRun, Settings, Silent};
use quorate_core::system::{Explain, TransitionSystem};
use quorate_models::consensus::Raft;
use quorate_test_support::search::explore;

use crate::server::Server;

const ROUND_COUNT: usize = 7;

fn search(system: &dyn Explain) -> Decisions {
    explore(system, &Settings { threads: 1, ..Settings::default() }, &Silent)
}

fn print_spread(what: &str, mut values: Vec<f64>) {
    values.sort_by(f64::total_cmp);
    println!(
        "{what}: median {:.0}, from {:.0} to {:.0}",
        values[values.len() / 2],
        values[0],
        values[values.len() - 1]
    );
}

fn print_memory(what: &str, found: &Decisions) {
    let SearchRun { statistics, effort, .. } = found.first();
    let states = statistics.distinct;
    let [all, of_tables] = [statistics.peak_bytes, effort.table_bytes].map(|bytes| bytes / states);
    println!("{what}: {states} states, {all} bytes each, {of_tables} of them for inboxes and cached steps");
}

fn main() -> Result<(), String> {
    let protocol = || ReplicatedLog::<Server>::new(Params { servers: 3, terms: 2, requests: 1 }, Deviations::none());
    let environment = protocol()?.environment();
    rayon::ThreadPoolBuilder::new()
        .num_threads(1)
        .use_current_thread()
        .build_global()
        .map_err(|error| error.to_string())?;
    let (mut rates, mut shares) = (Vec::new(), Vec::new());
    for round in 0..ROUND_COUNT {
        let start = Instant::now();
        let cluster = AnyCluster::of(protocol()?, &environment)?;
        let found = search(&cluster);
        let total = start.elapsed();

        // The search has compared the twins. Repeat that part alone to time it.
        let start = Instant::now();
        cluster.internals().confirmation.confirm(&|| true).map_err(|unsound| unsound.to_string())?;
        let twins = start.elapsed();
        shares.push(100.0 * twins.div_duration_f64(total.saturating_sub(twins)));
        rates.push(found.statistics().distinct as f64 / total.as_secs_f64());
        if round == 0 {
            print_memory("raft-rs", &found);
        }
    }

    // The same bounds with native actors.
    let instance =
        Instance { protocol: "raft".to_owned(), params: Default::default(), deviations: Vec::new(), environment };
    let model = entry::<Raft>().build_for(&["log-matching".to_owned()], &instance, Reductions::NONE)?;
    print_memory("the model `raft`", &search(&*model));
    print_spread("states a second, twins included", rates);
    print_spread("percent that twins add to the search", shares);
    Ok(())
}
