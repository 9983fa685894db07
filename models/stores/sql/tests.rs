//! The examples of PostgreSQL's manual, and what a comparison with the server cannot show.

use quorate::Id;

use super::Isolation::{ReadCommitted, RepeatableRead, Serializable};
use super::Statement::{Begin, Commit};
use super::*;

fn sessions() -> [Session; 3] {
    [0, 1, 2].map(|client| Id::from(client).into())
}

fn two_rows() -> Database {
    Database::default().with_row("t", Row::new(1).with("n", 1)).with_row("t", Row::new(2).with("n", 1))
}

#[test]
fn only_serializable_prevents_write_skew() {
    let [a, b, _] = sessions();
    let failure = Reply::Error(Error::SerializationFailure);
    for (level, reply) in
        [(ReadCommitted, Reply::Committed), (RepeatableRead, Reply::Committed), (Serializable, failure)]
    {
        let mut database = two_rows();
        for (session, id) in [(a, 1), (b, 2)] {
            database.execute(session, Begin(level));
            database.execute(session, select("t"));
            database.execute(session, update("t").id(id).set("n", 0));
        }
        database.execute(a, Commit);
        assert_eq!(database.execute(b, Commit), [(b, reply)]);
    }
}

#[test]
fn closing_a_session_rolls_back_and_passes_its_locks_on() {
    let ([a, b, c], mut database) = (sessions(), two_rows());
    database.execute(a, Begin(ReadCommitted));
    database.execute(a, Statement::Advisory(Advisory::Lock, 7));
    database.execute(a, delete("t").id(1));
    assert_eq!(database.execute(b, update("t").id(1).add("n", 1)), []);
    assert_eq!(database.execute(c, Statement::Advisory(Advisory::Lock, 7)), []);
    assert_eq!(database.close(a), [(b, Reply::Count(1)), (c, Reply::Locked(true))]);
}

#[test]
fn a_statement_waits_behind_the_earlier_one_of_its_session() {
    let ([a, b, _], mut database) = (sessions(), two_rows());
    database.execute(a, Statement::Advisory(Advisory::Lock, 7));
    database.execute(b, Statement::Advisory(Advisory::Lock, 7));
    assert_eq!(database.execute(b, delete("t")), []);
    let replies = database.execute(a, Statement::UnlockAll);
    assert_eq!(replies, [(a, Reply::Unlocked(true)), (b, Reply::Locked(true)), (b, Reply::Count(2))]);
}

#[test]
fn a_restart_keeps_only_committed_rows() {
    let ([a, ..], mut database) = (sessions(), two_rows());
    database.execute(a, Begin(Serializable));
    database.execute(a, Statement::Advisory(Advisory::Lock, 7));
    database.execute(a, update("t").add("n", 1));
    assert_eq!(database.durable(), two_rows());
}

/// Otherwise a protocol that retries forever would have infinitely many states.
#[test]
fn finished_transactions_leave_no_trace() {
    let ([a, b, _], mut database) = (sessions(), two_rows());
    database.execute(b, Begin(Serializable));
    database.execute(b, select("t"));
    for amount in [1, -1] {
        database.execute(a, Begin(Serializable));
        database.execute(a, update("t").add("n", amount));
        database.execute(a, Commit);
    }
    assert_ne!(database, two_rows());
    database.execute(b, Commit);
    assert_eq!(database, two_rows());
}

#[test]
fn a_label_is_shorter_than_the_statement() {
    let save = Statement::from(update("item").id(1).when("version", 1).add("version", 1));
    assert_eq!(save.to_string(), "UPDATE item[1] SET version=version+1 WHERE version=1");
    assert_eq!(format!("{save:#}"), "UPDATE item SET version=version+1 WHERE id=1 AND version=1");
}
