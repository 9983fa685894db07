//! Questions about commit.

use quorate::__private::binary::{Question, Topic};

pub(super) const TOPICS: &[Topic] = &[
    Topic {
        protocol: "two-phase-commit",
        names: &["2pc", "two-phase", "xa"],
        see_also: &[],
        questions: &[
            Question::violated("termination", "the coordinator never comes back").answers(
                "Does 2PC block when the coordinator dies?",
                "Yes. A participant that has voted Yes can neither commit nor abort.",
            ),
            Question::holds("termination", "one crash")
                .shown_by("commit-after-restart")
                .answers("Does 2PC finish if the crashed node restarts?", "Yes. It recovers from its log."),
            Question::violated("termination", "the coordinator never comes back, peers are asked")
                .answers(
                    "Does 2PC still block if the participants ask each other?",
                    "Yes. All of them may be uncertain.",
                )
                .famous_as(
                    "Two-phase commit blocks",
                    "The participants vote yes, and the coordinator dies. They can neither commit nor abort.",
                ),
            Question::holds("agreement", "a lost message, and participants ask").shown_by("abort-by-timeout").answers(
                "Does 2PC stay atomic when a message is lost?",
                "Yes. The loss can delay the outcome or cause an abort, but all agree.",
            ),
            Question::violated("termination", "the coordinator is cut off for good")
                .answers("Does 2PC block in a partition?", "Yes, for as long as the coordinator is cut off."),
            Question::violated("agreement", "abort after Yes")
                .answers("May a prepared participant abort on a timeout?", "No. The coordinator may have committed."),
            Question::violated("agreement", "the outcome is not in the log").answers(
                "Must the coordinator log its decision?",
                "Yes. Otherwise it may decide differently after a restart.",
            ),
        ],
    },
    Topic {
        protocol: "three-phase-commit",
        names: &["3pc", "three-phase"],
        see_also: &[],
        questions: &[
            Question::holds("non-blocking", "the coordinator never comes back")
                .shown_by("commit-by-termination")
                .answers(
                    "Does 3PC block when the coordinator dies?",
                    "No, if crashes are detected accurately. A participant takes over.",
                ),
            Question::violated("agreement", "timeouts, and the network splits: both sides decide independently")
                .answers("Is 3PC safe in a partition?", "No. One side commits, and the other aborts."),
            Question::violated("agreement", "no detector")
                .answers("Is 3PC safe if a slow node is suspected?", "No. It needs timeouts that are never wrong."),
            Question::violated("agreement", "timeouts without a termination protocol").answers(
                "May each participant decide alone on a timeout?",
                "No. Only some may have received PreCommit.",
            ),
        ],
    },
    Topic {
        protocol: "quorum-commit",
        names: &["e3pc"],
        see_also: &[],
        questions: &[Question::holds("agreement", "the network splits for a while").answers(
            "Can a commit protocol stay atomic in a partition?",
            "Yes, if only a side with a quorum decides.",
        )],
    },
    Topic {
        protocol: "saga",
        names: &["sagas"],
        see_also: &[],
        questions: &[
            Question::violated("isolation", "a reader sees an intermediate state")
                .answers("Is a saga isolated?", "No. A reader can see the state between two steps."),
            Question::violated("once", "compensations are not idempotent")
                .answers("Must compensations be idempotent?", "Yes. A retry runs them twice."),
        ],
    },
];
