//! Questions about services.

use quorate::__private::binary::{Question, Topic};

pub(super) const TOPICS: &[Topic] = &[
    Topic {
        protocol: "outbox",
        names: &[],
        see_also: &[],
        questions: &[
            Question::violated("no-lost-event", "no outbox")
                .answers(
                    "May a service commit, and then publish the event?",
                    "No. A crash between the two loses the event.",
                )
                .famous_as(
                    "The dual write",
                    "A service commits to its database, and then publishes the event. It crashes between the two.",
                ),
            Question::violated("at-most-once", "the consumer does not deduplicate")
                .answers("Does an outbox deliver exactly once?", "No. The consumer must deduplicate."),
        ],
    },
    Topic {
        protocol: "idempotency-key",
        names: &[],
        see_also: &[],
        questions: &[Question::violated("charged-once", "each try has a new key")
            .answers("May a retry use a new idempotency key?", "No. The customer pays twice.")
            .famous_as(
                "The retry that charges twice",
                "A payment succeeds, but its answer is late. The client tries again with a new idempotency key.",
            )],
    },
    Topic {
        protocol: "cache-aside",
        names: &[],
        see_also: &[],
        questions: &[Question::violated("stale-passes", "no tokens, deleted after the write").answers(
            "Does deleting the entry after a write keep a cache fresh?",
            "No. A slow reader stores the old value afterwards.",
        )],
    },
    Topic {
        protocol: "client-request",
        names: &[],
        see_also: &[],
        questions: &[Question::violated("at-most-once", "request ids are ignored")
            .answers("Can a retry execute a request twice?", "Yes, unless the server remembers the ids of requests.")],
    },
];
