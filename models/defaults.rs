//! What the defaults of the protocols leave out. The test `passes` runs a command for each row.

use quorate::__private::binary::{AssumedAway, Spared};

/// The roles that `--crashes` leaves alone unless it names them. `show` lists their crashes as left out.
pub(crate) const SPARED: &[Spared] = &[
    spared("aba", "client"),
    spared("aba", "memory"),
    spared("cap-register", "replica"),
    spared("checksum", "sender"),
    spared("checksum", "receiver"),
    Spared { unless_deviation: Some("reuse-connection"), ..spared("optimistic", "client") },
    spared("primary-backup", "monitor"),
    spared("rate-limiter", "store"),
    // By default the store has no disk, and its crash would hide what the crash of a holder does.
    Spared { unless_set: Some("durability"), ..spared("redis-lock", "store") },
];

/// A row for each assumption that a protocol declares, if its command shows a violation.
pub(crate) const ASSUMED_AWAY: &[AssumedAway] = &[
    assumed("advisory-lock", "no pool shares a session between clients", "mutual-exclusion", &[]),
    assumed("checksum", "no frame is forged", "integrity", &["corruptions"]),
    assumed("idempotency-key", "a key is remembered forever", "charged-once", &[]),
    assumed("oral-messages", "the commander is among the traitors", "ic2", &[]),
    assumed("redis-failover", "no key expires", "mutual-exclusion", DELAYS),
    assumed("redis-failover", "the sentinel reaches every replica", "no-lost-lock", &["partitions"]),
    assumed("redis-lock", "no key expires while its owner uses it", "mutual-exclusion", DELAYS),
    assumed("three-phase-commit", "no live node is ever suspected", "agreement", DELAYS),
    assumed("zab", "no client reads", "linearizable", &[]),
    assumed("zab", "no client reads twice", "linearizable", &[]),
    // Only progress rests on these.
    assumed("etcd-raft", NO_LOSS, "catches-up", &[]),
    assumed("lease-lock", NO_LOSS, "no-waiter", &[]),
    assumed("multi-paxos", "no leader outbids the last ballot", "terminates", &[]),
    assumed("paxos", "no proposer outbids the last ballot", "terminates", &[]),
    assumed("raft", NO_LOSS, "progress", &[]),
    assumed("redis-failover", NO_LOSS, "no-waiter", &[]),
    assumed("redis-lock", NO_LOSS, "no-waiter", &[]),
    assumed("redis-lock", FINITE_ROUNDS, "lockout-free", &[]),
    assumed("redlock", NO_LOSS, "no-waiter", &[]),
    assumed("two-phase-commit", "no node crashes", "termination", &[]),
    assumed("zookeeper-lock", NO_LOSS, "deadlock-free", &[]),
    assumed("zookeeper-lock", FINITE_ROUNDS, "lockout-free", &[]),
];

const NO_LOSS: &str = "no message is lost";
const FINITE_ROUNDS: &str = "each client takes the lock finitely often";

/// The faults that make a live node look dead.
const DELAYS: &[&str] = &["loss", "partitions", "pauses", "timeouts"];

const fn spared(protocol: &'static str, role: &'static str) -> Spared {
    Spared { protocol, role, unless_set: None, unless_deviation: None }
}

const fn assumed(
    protocol: &'static str,
    premise: &'static str,
    property: &'static str,
    hides: &'static [&'static str],
) -> AssumedAway {
    AssumedAway { protocol, premise, property, hides }
}
