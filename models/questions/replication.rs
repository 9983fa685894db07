//! Questions about replication.

use quorate::__private::binary::{Question, Topic};

pub(super) const TOPICS: &[Topic] = &[
    Topic {
        protocol: "primary-backup",
        names: &["master-slave", "leader-follower", "primary-replica"],
        see_also: &[],
        questions: &[
            Question::violated("no-lost-write", "asynchronous, the primary crashes").answers(
                "Does asynchronous replication lose acknowledged writes at a failover?",
                "Yes. The new primary may not have received them.",
            ),
            Question::cured("no-lost-write", "accurate failure detector, synchronous").shown_by("failover").answers(
                "Does synchronous replication lose acknowledged writes at a failover?",
                "No, if crashes are detected accurately. Every backup has them.",
            ),
            Question::violated("one-primary", "split brain, two servers").answers(
                "Can a failover leave two primaries (split brain)?",
                "Yes. The old one may be only slow or cut off.",
            ),
            Question::violated("read-your-writes", "reads anywhere, asynchronous")
                .answers("Does a client see its own write on a replica?", "Not always. The replica may lag."),
            Question::violated("monotonic-reads", "reads from any server, asynchronous, two reads")
                .answers("Can a later read return an older value?", "Yes, if it goes to another replica."),
        ],
    },
    Topic {
        protocol: "cap-register",
        names: &["cap"],
        see_also: &[],
        questions: &[
            Question::violated("linearizable", "available, split")
                .answers("Is a register that stays available in a partition consistent (CAP)?", "No. A read is stale."),
            Question::violated("available", "consistent, split").answers(
                "Is a consistent register available in a partition (CAP)?",
                "No. The side that is cut off refuses requests.",
            ),
        ],
    },
    Topic {
        protocol: "abd",
        names: &["quorum-register"],
        see_also: &["tunable-register"],
        questions: &[Question::violated("linearizable", "no write-back").answers(
            "Does R + W > N make a register linearizable?",
            "No. A reader must also write back what it has read.",
        )],
    },
    Topic {
        protocol: "tunable-register",
        names: &["quorum", "dynamo", "nwr"],
        see_also: &["abd"],
        questions: &[
            Question::violated("no-stale-read", "N=3, R=1, W=1").answers(
                "Can a read miss an acknowledged write with N=3, R=1, W=1?",
                "Yes. The two quorums need not share a replica.",
            ),
            Question::cured("no-stale-read", "N=3, R=2, W=2").shown_by("write-is-read").answers(
                "Does R + W > N prevent stale reads?",
                "Yes, of acknowledged writes. Each read quorum meets each write quorum.",
            ),
        ],
    },
    Topic {
        protocol: "in-sync-replicas",
        names: &["kafka", "isr"],
        see_also: &[],
        questions: &[Question::violated("no-loss", "an unclean election").answers(
            "Does an unclean leader election lose data?",
            "Yes. The new leader lacks an acknowledged record.",
        )],
    },
];
