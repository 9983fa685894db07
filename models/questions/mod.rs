//! The textbook questions, each with the small check of the shipped specs that answers it.
//!
//! `show`, `check` and the explorer's start page use this list. The test `questions` compares it with the specs, and with
//! the examples in `docs/questions.md`.

mod commit;
mod consensus;
mod gossip;
mod locks;
mod optimistic;
mod replication;
mod services;

use quorate::__private::binary::Chapter;

pub(crate) const CHAPTERS: &[Chapter] = &[
    Chapter { title: "Commit", topics: commit::TOPICS },
    Chapter { title: "Consensus", topics: consensus::TOPICS },
    Chapter { title: "Replication", topics: replication::TOPICS },
    Chapter { title: "Gossip", topics: gossip::TOPICS },
    Chapter { title: "Locks", topics: locks::TOPICS },
    Chapter { title: "Optimistic locks", topics: optimistic::TOPICS },
    Chapter { title: "Services", topics: services::TOPICS },
];
