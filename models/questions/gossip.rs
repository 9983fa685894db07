//! Questions about gossip.

use quorate::__private::binary::{Question, Topic};

pub(super) const TOPICS: &[Topic] = &[
    Topic {
        protocol: "anti-entropy",
        names: &["gossip"],
        see_also: &[],
        questions: &[
            Question::holds("converges", "the network is split, and heals")
                .shown_by("everybody-knows")
                .answers("Does gossip converge after a partition?", "Yes, once it heals."),
            Question::reachable("divergence", "push, one item")
                .answers("Can a site be stale before gossip converges?", "Yes. It is only eventually consistent."),
            Question::holds("converges", "messages are lost")
                .shown_by("everybody-knows")
                .answers("Does gossip converge when messages are lost?", "Yes. A later exchange repairs the loss."),
            Question::violated("stays-deleted", "deleted without a certificate")
                .answers("May a site delete an item without a tombstone?", "No. Another site brings it back."),
        ],
    },
    Topic {
        protocol: "rumour-mongering",
        names: &["rumor-mongering"],
        see_also: &[],
        questions: &[Question::violated("spreads", "three sites, k of one")
            .answers("Does a rumour reach every site?", "Not always. It needs anti-entropy as a backup.")],
    },
    Topic {
        protocol: "lww-register",
        names: &["lww", "last-writer-wins"],
        see_also: &[],
        questions: &[Question::violated("no-lost-update", "two writers: convergence is not correctness")
            .answers("Does last-writer-wins lose updates?", "Yes. One of two concurrent writes is discarded.")],
    },
    Topic {
        protocol: "crdt-counter",
        names: &["crdt", "g-counter"],
        see_also: &[],
        questions: &[Question::holds("adds-up", "the network is split, and heals").shown_by("counted").answers(
            "Does a CRDT counter lose increments in a partition?",
            "No. Each replica counts in its own slot.",
        )],
    },
    Topic {
        protocol: "swim",
        names: &[],
        see_also: &[],
        questions: &[Question::violated("accuracy", "a member pauses for too long")
            .answers("Can a failure detector declare a live member dead?", "Yes. A long pause looks like a crash.")],
    },
    Topic {
        protocol: "or-set",
        names: &[],
        see_also: &[],
        questions: &[Question::holds("add-wins", "two replicas add and remove").shown_by("outlived").answers(
            "Does a concurrent add survive a remove in an OR-Set?",
            "Yes. A remove affects only the adds that it has seen.",
        )],
    },
];
