//! Questions about locks.

use quorate::__private::binary::{Question, Topic};

pub(super) const TOPICS: &[Topic] = &[
    Topic {
        protocol: "redis-setnx-no-owner",
        names: &["setnx"],
        see_also: &[],
        questions: &[Question::violated("deadlock-free", "two clients compete forever, and the holder crashes")
            .answers("What if the holder of a lock without expiry dies?", "The lock is never free again.")],
    },
    Topic {
        protocol: "redis-lock",
        names: &["redis"],
        see_also: &[],
        questions: &[
            Question::violated("no-orphan", "time to live by a second command").answers(
                "Is SETNX followed by EXPIRE safe?",
                "No. After a crash between the two, the key stays forever.",
            ),
            Question::violated("mutual-exclusion", "the holder pauses").answers(
                "Is SET NX PX safe when the holder pauses?",
                "No. The key expires, and there are two holders.",
            ),
            Question::cured("no-stale-write", "the holder pauses").shown_by("stale-write-refused").answers(
                "Does a fencing token make the pause harmless?",
                "For the resource, once it has seen a newer token. There are still two holders.",
            ),
            Question::violated("no-wrong-delete", "DEL after expiry")
                .answers("May a client unlock with DEL?", "No. It may delete the lock of the next holder.")
                .famous_as(
                    "Redis: unlocking with DEL",
                    "A lock expires, and another client takes it. The first client's \
                 `DEL` then frees that client's lock.",
                ),
            Question::violated("no-wrong-delete", "GET, expiry, DEL")
                .answers("May a client unlock with GET and then DEL?", "No. The key can expire between the two."),
            Question::violated("lockout-free", "two clients compete forever")
                .answers("Is a Redis lock fair?", "No. A client can starve."),
        ],
    },
    Topic {
        protocol: "redis-failover",
        names: &["redis-sentinel"],
        see_also: &[],
        questions: &[Question::violated("mutual-exclusion", "no WAIT")
            .answers("Does a Redis lock survive a failover?", "No. The replica may not have the key.")],
    },
    Topic {
        protocol: "redlock",
        names: &[],
        see_also: &[],
        questions: &[
            Question::violated("no-stale-write", "paused after the clock check, one server").answers(
                "Is Redlock safe when the holder pauses?",
                "No. It has no fencing token, so a stale write succeeds.",
            ),
            Question::violated("mutual-exclusion", "a server comes back empty at once").answers(
                "Is Redlock safe when a server restarts without its data?",
                "No. A second client gets a majority.",
            ),
        ],
    },
    Topic {
        protocol: "lease-lock",
        names: &["lease"],
        see_also: &[],
        questions: &[
            Question::violated("no-stale-write", "a pause without bound, no fencing")
                .answers("Is it enough to check the lease before a write?", "No. The client can pause after the check.")
                .famous_as(
                    "The pause that outlasts a lease",
                    "A client checks its lease, and pauses. \
                 It wakes up and writes while another client holds the lock.",
                ),
            Question::cured("no-stale-write", "a pause without bound").shown_by("stale-write-refused").answers(
                "Does a fencing token stop the write of an expired lease?",
                "Yes, once the next holder has written.",
            ),
            Question::violated("mutual-exclusion", "guard, drift of one tick in four: guard=1").answers(
                "Is a lease safe when clocks drift?",
                "No, unless the holder stops early enough to cover the drift.",
            ),
            Question::violated("mutual-exclusion", "a clock that jumps")
                .answers("Is a lease safe when a clock jumps?", "No. Two clients hold it."),
        ],
    },
    Topic {
        protocol: "zookeeper-lock",
        names: &["zookeeper", "zk", "zk-lock"],
        see_also: &[],
        questions: &[
            Question::violated("mutual-exclusion", "sessions end at any moment, two clients").answers(
                "Is a ZooKeeper lock safe when a session expires?",
                "No. The old holder does not know it yet.",
            ),
            Question::holds("nodes-freed", "three clients, one crashes for good").shown_by("handover").answers(
                "Does the crash of its holder free a ZooKeeper lock?",
                "Yes. The ephemeral node ends with the session.",
            ),
        ],
    },
    Topic {
        protocol: "zookeeper-queue",
        names: &[],
        see_also: &[],
        questions: &[
            Question::violated("no-herd", "all watch the first").answers(
                "May all waiters watch the holder's node?",
                "No. Each release wakes all of them (the herd effect).",
            ),
            Question::holds("lockout-free", "two clients compete forever")
                .shown_by("handover")
                .answers("Is a lock with sequential nodes fair?", "Yes. No client starves while its session lasts."),
        ],
    },
    Topic {
        protocol: "etcd-lock",
        names: &["etcd"],
        see_also: &[],
        questions: &[Question::violated("mutual-exclusion", "leases end at any moment, data in etcd").answers(
            "Is an etcd lock safe when its lease expires?",
            "No. There are two holders, so writes need a guard.",
        )],
    },
];
