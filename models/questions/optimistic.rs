//! Questions about optimistic locks.

use quorate::__private::binary::{Question, Topic};

pub(super) const TOPICS: &[Topic] = &[
    Topic {
        protocol: "optimistic",
        names: &["optimistic-lock", "optimistic-locking", "occ", "cas"],
        see_also: &[],
        questions: &[
            Question::violated("no-lost-update", "SET without a condition")
                .answers("Does GET followed by SET lose updates?", "Yes. Two clients read the same value."),
            Question::cured("no-lost-update", "compare and set, two clients").shown_by("conflict").answers(
                "Does compare-and-set cure the lost update?",
                "Yes. The second writer fails, and must try again.",
            ),
            Question::violated("no-lost-update", "watched after it was read")
                .answers("May WATCH come after the GET?", "No. It misses a write between the two."),
        ],
    },
    Topic {
        protocol: "optimistic-no-validation",
        names: &[],
        see_also: &["optimistic"],
        questions: &[Question::violated("unique-version", "two clients: no DEL, no retry").answers(
            "Is GET version, SET version + 1 a lock?",
            "No. Two clients get the same version. It needs an atomic compare-and-set.",
        )],
    },
    Topic {
        protocol: "aba",
        names: &[],
        see_also: &[],
        questions: &[
            Question::violated("one-owner", "values compared: a cell in two places").answers(
                "Is it enough to compare the value (ABA)?",
                "No. It may have changed and changed back, which corrupts a stack.",
            ),
            Question::cured("one-owner", "pointer and tag, twice each")
                .shown_by("conflict")
                .answers("Does a version number cure ABA?", "Yes, if it never repeats."),
        ],
    },
    Topic {
        protocol: "version-column",
        names: &[],
        see_also: &[],
        questions: &[
            Question::holds("no-lost-update", "two clients, one row")
                .shown_by("conflict")
                .answers("Does a version column prevent lost updates?", "Yes, if the UPDATE tests it."),
            Question::violated("no-lost-update", "a SELECT tests the version")
                .answers("May a SELECT test the version?", "No. Another client can write before the UPDATE."),
            Question::violated("no-write-skew", "only one of two rows is guarded")
                .answers("Does a version column prevent write skew?", "No, unless it guards every row that was read."),
        ],
    },
];
