//! Which protocol does a stored file mean by a name that the library no longer has?
//!
//! A trace of `raft-silence` replays on `raft-leader-on-silence`. But a user may have a protocol that is called
//! `raft-silence`, so a former name counts only if the catalogue lacks it. The command line takes no former name.

use quorate_system::nearest::named;

use crate::cluster::{Entry, Instance, accepted_names, find_entry};

/// Each former name of a protocol of the library, with today's.
const RENAMED: [(&str, &str); 17] = [
    ("failover-article", "failover-on-suspicion"),
    ("optimistic-article", "optimistic-no-validation"),
    ("paxos-zookeeper", "paxos-no-quorum"),
    ("paxos-class", "paxos-number-vs-value"),
    ("paxos-block", "paxos-promise-without-vote"),
    ("paxos-leader-vote", "paxos-vote-for-all"),
    ("raft-silence", "raft-leader-on-silence"),
    ("raft-class", "raft-vote-increments-term"),
    ("raft-fragments", "raft-vote-not-recorded"),
    ("raft-block", "raft-vote-without-term"),
    ("redis-setnx", "redis-setnx-no-owner"),
    ("three-phase-article", "three-phase-timeout-abort"),
    ("two-phase-sequence", "two-phase-late-cancel"),
    ("two-phase-class", "two-phase-missing-votes"),
    ("two-phase-block", "two-phase-stale-votes"),
    ("two-phase-zookeeper", "two-phase-vote-as-outcome"),
    ("zookeeper-article", "zookeeper-blind-delete"),
];

/// The protocol that a stored trace or code names.
pub fn stored_entry<'c>(catalogue: &[&'c dyn Entry], name: &str) -> Option<&'c dyn Entry> {
    find_entry(catalogue, name).or_else(|| renamed_entry(catalogue, name))
}

/// The protocol that once had this name. As in any name in a spec, case does not matter, nor `_` in place of `-`.
pub fn renamed_entry<'c>(catalogue: &[&'c dyn Entry], name: &str) -> Option<&'c dyn Entry> {
    let (_, current) = RENAMED.iter().find(|(former, _)| named(name, [*former]).is_some())?;
    find_entry(catalogue, current)
}

/// Replaces a former name in the instance of a stored run by today's.
pub fn upgrade_protocol_name(catalogue: &[&dyn Entry], instance: &mut Instance) {
    if find_entry(catalogue, &instance.protocol).is_none()
        && let Some(entry) = renamed_entry(catalogue, &instance.protocol)
    {
        entry.card().name.clone_into(&mut instance.protocol);
    }
}

/// Every name that [`stored_entry`] accepts.
pub fn names_in_files(catalogue: &[&dyn Entry]) -> Vec<&'static str> {
    let renamed = RENAMED.iter().filter(|(_, current)| find_entry(catalogue, current).is_some());
    accepted_names(catalogue).into_iter().chain(renamed.map(|(former, _)| *former)).collect()
}

/// The name that identifies the checkpoints of a protocol. It is the first that it had, so a search resumes after a rename.
pub fn checkpoint_name(entry: &dyn Entry) -> &'static str {
    let name = entry.card().name;
    let former = RENAMED.iter().find(|(_, current)| *current == name).map(|(former, _)| *former);
    entry.aliases().first().copied().or(former).unwrap_or(name)
}
