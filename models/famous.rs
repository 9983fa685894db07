//! The bugs with which the explorer's start page opens. Each names a small check of the shipped specs.

use quorate::cli::Famous;

pub(crate) const FAMOUS: &[Famous] = &[
    Famous {
        title: "Raft's Figure 8",
        story: "An entry is on a majority of the servers, so the leader commits it. The next leader does not have it.",
        protocol: "raft",
        check: "an entry of an earlier term is counted",
    },
    Famous {
        title: "The pause that outlasts a lease",
        story: "A client checks its lease, and pauses. It wakes up and writes while another client holds the lock.",
        protocol: "lease-lock",
        check: "a pause without bound, no fencing",
    },
    Famous {
        title: "Redis: unlocking with DEL",
        story: "A lock expires, and another client takes it. The first client's `DEL` then frees that client's lock.",
        protocol: "redis-lock",
        check: "DEL after expiry",
    },
    Famous {
        title: "Two-phase commit blocks",
        story: "A participant votes yes, and the coordinator dies. The participant can neither commit nor abort.",
        protocol: "two-phase-commit",
        check: "the coordinator never comes back",
    },
    Famous {
        title: "The dual write",
        story: "A service commits to its database, and then publishes the event. It crashes between the two.",
        protocol: "outbox",
        check: "no outbox",
    },
    Famous {
        title: "The retry that charges twice",
        story: "A payment succeeds, but its answer is late. The client tries again with a new idempotency key.",
        protocol: "idempotency-key",
        check: "each try has a new key",
    },
];
