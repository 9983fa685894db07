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
    Chapter { title: "Commit", keywords: "atomic commit, transaction", topics: commit::TOPICS },
    Chapter { title: "Consensus", keywords: "consensus", topics: consensus::TOPICS },
    Chapter { title: "Replication", keywords: "replication", topics: replication::TOPICS },
    Chapter { title: "Gossip", keywords: "gossip, eventual consistency", topics: gossip::TOPICS },
    Chapter { title: "Locks", keywords: "lock, mutual exclusion", topics: locks::TOPICS },
    Chapter { title: "Optimistic locks", keywords: "optimistic lock, race condition", topics: optimistic::TOPICS },
    Chapter { title: "Services", keywords: "microservice, race condition", topics: services::TOPICS },
];
