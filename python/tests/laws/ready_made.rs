//! One small client for each rule of the ready-made stores that `one_client.rs` does not reach. `case` selects it.

use quorate_stores::role::{etcd, redis, sql, zookeeper};
use quorate_stores::sql::{Advisory, Isolation, Row, Statement, select, update};

quorate::protocol! {
    protocol ReadyMade;
    params { case = Case::LateCommit, fixed = false }
    enum Case { LateCommit, Snapshot, StaleRead, Session, Lease, Script, Subscription, Abandon, Close, Busy, WrongStore }
    enum Msg { Written }
    enum Timer { Wake }

    let is_sql: bool = matches!(params.case, Case::LateCommit | Case::Snapshot | Case::Abandon | Case::Close);
    let is_zookeeper: bool = matches!(params.case, Case::StaleRead | Case::Session);
    let is_etcd: bool = params.case == Case::Lease;
    role db: [stores::Sql; usize::from(is_sql)].with_row("t", Row::new(1).with("n", 0));
    role zk: [stores::ZooKeeper; usize::from(is_zookeeper)].with("/config/n", 0);
    role etcd: [stores::Etcd; usize::from(is_etcd)].min_ttl_ms(if params.fixed { 0 } else { 2000 }).revokes_within_ms(0);
    role redis: [stores::Redis; usize::from(!is_sql && !is_zookeeper && !is_etcd)].script("add", add);
    role client: Client { stage: u8, is_wrong: bool, is_done: bool }
    role other: Other { is_wrong: bool }

    always right(client, other) { !client.is_wrong && !other.is_wrong }
    always at_most_once(db) { db.iter().all(|it| it.row("t", 1).is_some_and(|row| row.number("n") <= 1)) }
    eventually ends(client) { client.is_done }
}

fn add(execute: &mut dyn FnMut(&[Word]) -> redis::Reply, arguments: &[Word]) -> redis::Reply {
    execute(&words!["INCR", "n"]);
    execute(&words!["INCRBY", "n", arguments[0].clone()])
}

fn store() -> Id {
    Id::from(0)
}

fn lock(key: u8) -> Statement {
    Statement::Advisory(Advisory::Lock, key)
}

impl Client {
    fn end(&mut self, is_right: bool) {
        (self.is_wrong, self.is_done) = (!is_right, true);
    }

    /// Adds 1 in a transaction. After a lost connection it reads the row, and begins again if that is still 0.
    fn add_once(&mut self, result: Result<sql::Reply, Failure>, cx: &mut Cx) {
        match result {
            Ok(sql::Reply::Begun) if cx.params.fixed => cx.call(store(), update("t").id(1).when("n", 0).add("n", 1)),
            Ok(sql::Reply::Begun) => cx.call(store(), update("t").id(1).add("n", 1)),
            Ok(sql::Reply::Count(_)) => cx.call(store(), Statement::Commit),
            Ok(sql::Reply::Rows(rows)) if rows[0].number("n") == 0 => self.on_start(cx),
            Ok(_) => self.end(true),
            Err(_) => cx.call(store(), select("t").id(1)),
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        let ephemeral = zookeeper::CreateMode::default().ephemeral(true);
        match cx.params.case {
            Case::LateCommit => cx.call(store(), Statement::Begin(Isolation::ReadCommitted)),
            Case::Snapshot => cx.call(store(), select("t").id(1).for_update_skip_locked()),
            Case::StaleRead => cx.call(store(), zookeeper::Request::Set("/config/n".into(), 1.into(), None)),
            Case::Session => cx.call(store(), zookeeper::Request::Create("/lock".into(), 0.into(), ephemeral)),
            Case::Lease => cx.call(store(), etcd::Request::Grant(Some(1000))),
            Case::Script => cx.call(store(), words!["FCALL", "add", 2]),
            Case::Subscription => cx.call(store(), words!["SUBSCRIBE", "news"]),
            Case::Abandon | Case::Close => cx.call(store(), lock(1)),
            Case::Busy => (0..2).for_each(|_| cx.call(store(), words!["GET", "n"])),
            Case::WrongStore => cx.call(store(), lock(1)),
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        use zookeeper::{Change, Error, Reply, Request};

        self.stage = (self.stage + 1).min(4);
        match (cx.params.case, msg) {
            _ if self.is_done => {}
            (Case::LateCommit, Msg::Sql(_, result)) => self.add_once(result, cx),
            (Case::Snapshot, Msg::Sql(_, result)) => self.end(result != Ok(sql::Reply::Rows(Vec::new()))),
            (Case::StaleRead, _) => {
                cx.send(cx.other, Msg::Written);
                self.end(true);
            }

            // After a restart, it waits until the node of its former session is gone.
            (Case::Session, Msg::ZooKeeper(_, Ok(Reply::Error(Error::NodeExists)))) => {
                cx.call(store(), Request::Exists("/lock".into(), true));
            }
            (Case::Session, Msg::ZooKeeper(_, Ok(Reply::Error(Error::NoNode) | Reply::Watched(_, Change::Deleted)))) => {
                self.on_start(cx);
            }
            (Case::Session, Msg::ZooKeeper(_, Ok(Reply::Created(..)))) => self.end(true),

            (Case::Lease, Msg::Etcd(_, Ok(etcd::Reply::Granted(lease)))) => {
                cx.call(store(), etcd::Operation::Put("k".into(), 1.into(), Some(lease)));
            }
            (Case::Lease, _) if self.stage == 2 => cx.set_timer_ms(Timer::Wake, 1500..=1500),
            (Case::Lease, Msg::Etcd(_, Ok(etcd::Reply::Txn { found, .. }))) => self.end(found[0].is_empty()),

            (Case::Script, Msg::Redis(_, result)) => self.end(result == Ok(redis::Reply::Number(3))),
            (Case::Subscription, _) if self.stage == 1 => cx.call_on(store(), 1, words!["PUBLISH", "news", "x"]),
            (Case::Subscription, Msg::Redis(0, Ok(redis::Reply::Array(parts)))) => {
                self.end(parts[2] == redis::Reply::Text("x".into()));
            }

            // Connection 1 gives up its wait for the lock of connection 0.
            (Case::Abandon | Case::Close, _) if self.stage == 1 => {
                cx.call_on(store(), 1, lock(1));
                cx.set_timer(Timer::Wake);
            }
            (Case::Abandon | Case::Close, Msg::Sql(connection, result)) => {
                self.end(connection == 1 && result == Ok(sql::Reply::Unlocked(cx.params.case == Case::Abandon)));
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        match cx.params.case {
            Case::Lease => return cx.call(store(), etcd::Operation::Get(etcd::Range::Key("k".into()))),
            Case::Abandon => cx.abandon(store(), 1),
            _ => cx.close(store(), 1),
        }
        cx.close(store(), 0);
        cx.call_on(store(), 1, Statement::Advisory(Advisory::Unlock, 1));
    }
}

impl Role for Other {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.params.case == Case::Snapshot && !cx.params.fixed {
            cx.call(store(), update("t").id(1).add("n", 1));
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Written if cx.params.fixed => cx.call(store(), zookeeper::Request::Sync),
            Msg::Written | Msg::ZooKeeper(_, Ok(zookeeper::Reply::Done)) => {
                cx.call(store(), zookeeper::Request::Get("/config/n".into(), false));
            }
            Msg::ZooKeeper(_, Ok(zookeeper::Reply::Data(data, _))) => self.is_wrong = data != 1.into(),
            _ => {}
        }
    }
}
