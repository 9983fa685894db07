//! Questions about consensus.

use quorate::__private::binary::{Question, Topic};

pub(super) const TOPICS: &[Topic] = &[
    Topic {
        protocol: "paxos",
        names: &["synod", "basic-paxos"],
        see_also: &["paxos-duel"],
        questions: &[
            Question::holds("terminates", "an acceptor never comes back").shown_by("chosen")
                .answers("Does Paxos survive the crash of a minority?", "Yes. Two of three acceptors choose a value."),
            Question::violated("terminates", "two acceptors never come back")
                .answers("Does Paxos choose a value without a majority?", "No. It waits forever."),
            Question::violated("agreement", "votes are ignored")
                .answers("May a proposer always propose its own value?", "No. Two values are chosen."),
            Question::violated("agreement", "four acceptors, quorums of two and two")
                .answers("Is half of four acceptors a quorum?", "No. The two halves choose different values."),
            Question::holds("agreement", "four acceptors, quorums of three and two").shown_by("carried-over").answers(
                "Must every quorum be a majority?",
                "No. Only the quorums of different phases must intersect.",
            ),
            Question::violated("agreement", "a promise is not saved").answers(
                "Must an acceptor save its promise?",
                "Yes. Otherwise it votes in an older ballot after a restart.",
            ),
        ],
    },
    Topic {
        protocol: "paxos-duel",
        names: &["duelling-proposers", "dueling-proposers"],
        see_also: &[],
        questions: &[
            Question::violated("terminates", "duelling proposers").answers(
                "Can Paxos livelock?",
                "Yes. Two proposers can outbid each other forever. `-p leader=true` cures it.",
            ),
            Question::holds("terminates", "a distinguished proposer").shown_by("decided").answers(
                "What cures the livelock of Paxos?",
                "A distinguished proposer. In the end only that one retries.",
            ),
        ],
    },
    Topic {
        protocol: "multi-paxos",
        names: &[],
        see_also: &[],
        questions: &[
            Question::violated("progress", "holes stay").answers(
                "Must a new leader fill the holes in its log?",
                "Yes. Otherwise later commands are never executed.",
            ),
            Question::violated("linearizable", "a read without a slot")
                .answers("May a leader of Multi-Paxos read locally?", "No. It may have been replaced."),
        ],
    },
    Topic {
        protocol: "raft",
        names: &[],
        see_also: &[],
        questions: &[
            Question::reachable("two-leaders", "a leader and a rival")
                .answers("Can Raft have two leaders at once (split brain)?", "Only in different terms."),
            Question::violated("leader-completeness", "a vote for any log")
                .answers("May a server vote without comparing logs?", "No. The new leader lacks a committed entry."),
            Question::violated("election-safety", "a vote is not saved")
                .answers("Must a server save votedFor?", "Yes. Otherwise a term has two leaders."),
            Question::violated("leader-completeness", "an entry of an earlier term is counted")
                .answers(
                    "Is an entry of an earlier term committed once a majority has it?",
                    "No. The next leader can overwrite it (Figure 8).",
                )
                .famous_as(
                    "Raft's Figure 8",
                    "An entry is on a majority of the servers, so the leader commits it. \
                 The next leader does not have it.",
                ),
            Question::holds("election-safety", "elections only").shown_by("two-leaders")
                .answers("Can a split vote elect two leaders?", "No. A term has one leader or none."),
            Question::holds("state-machine-safety", "one server of three is left").shown_by("elected")
                .answers("Does Raft stay safe when servers crash?", "Yes, however many. Without a majority it only makes no progress."),
            Question::holds("state-machine-safety", "the leader is cut off forever").shown_by("two-leaders").answers(
                "Is Raft safe in a partition?",
                "Yes. A leader that is cut off may still believe that it leads, but it cannot commit.",
            ),
            Question::violated("reads-current", "a deposed leader reads without asking")
                .answers("May a leader of Raft read locally?", "No. A deposed leader returns stale data."),
            Question::violated("leader-completeness", "no joint configuration").answers(
                "May a cluster change several members in one step?",
                "No. The old and the new majority need not intersect.",
            ),
        ],
    },
    Topic {
        protocol: "raft-timers",
        names: &[],
        see_also: &[],
        questions: &[
            Question::violated("majority-led", "without pre-votes a deaf server deposes every leader").answers(
                "Why does Raft need pre-votes?",
                "Without them, a server that receives nothing deposes every leader.",
            ),
            Question::holds("one-active-leader", "the leader is cut off, and may return").shown_by("replaced").answers(
                "Can two leaders of Raft have a lease at once in a partition?",
                "No, if the clocks are accurate. The lease of a leader that is cut off ends before the next one begins.",
            ),
        ],
    },
    Topic {
        protocol: "viewstamped-replication",
        names: &["vr", "vsr", "viewstamped"],
        see_also: &[],
        questions: &[Question::violated("committed-kept", "the new primary's own log")
            .answers("May a new primary keep its own log?", "No. It may lack a committed operation.")],
    },
    Topic {
        protocol: "zab",
        names: &[],
        see_also: &[],
        questions: &[Question::violated("linearizable", "a read from a lagging server")
            .answers("Are the reads of ZooKeeper linearizable?", "No. A server that lags returns stale data.")],
    },
    Topic {
        protocol: "oral-messages",
        names: &["byzantine-generals"],
        see_also: &[],
        questions: &[
            Question::violated("ic2", "three generals, a lieutenant is a traitor")
                .answers("Can three generals tolerate one traitor?", "No. They need a fourth."),
            Question::holds("ic2", "signed: three generals, a lieutenant is a traitor").shown_by("lied-to").answers(
                "Can three generals with signatures tolerate one traitor?",
                "Yes. A lieutenant that is a traitor cannot forge an order.",
            ),
        ],
    },
    Topic {
        protocol: "pbft",
        names: &[],
        see_also: &[],
        questions: &[
            Question::holds("agreement", "the first primary lies").shown_by("done").answers(
                "Do four replicas of PBFT tolerate a primary that lies?",
                "Yes. Any two quorums share a correct replica.",
            ),
            Question::violated("agreement", "two of four lie")
                .answers("Do four replicas of PBFT tolerate two that lie?", "No. The correct ones disagree."),
        ],
    },
    Topic {
        protocol: "bracha",
        names: &["reliable-broadcast"],
        see_also: &[],
        questions: &[Question::holds("agreement", "the sender lies").shown_by("delivered").answers(
            "Does reliable broadcast tolerate a sender that lies?",
            "Yes, with four processes. No two deliver different values.",
        )],
    },
    Topic {
        protocol: "tendermint",
        names: &[],
        see_also: &[],
        questions: &[Question::violated("agreement", "two of four lie").answers(
            "Can Tendermint fork if more than a third of the validators lie?",
            "Yes. Correct ones decide differently.",
        )],
    },
    Topic {
        protocol: "proof-of-work",
        names: &["pow", "nakamoto", "bitcoin", "blockchain"],
        see_also: &[],
        questions: &[Question::violated("finality", "two slow miners undo two confirmations")
            .answers("Is a confirmed block final?", "No. A longer fork replaces it, even without an attacker.")],
    },
    Topic {
        protocol: "double-spend",
        names: &[],
        see_also: &[],
        questions: &[Question::violated("irreversible", "six blocks do not withstand six").answers(
            "Do six confirmations rule out a double spend?",
            "No. An attacker that mines enough blocks reverses the payment.",
        )],
    },
];
