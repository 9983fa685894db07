//! Clients of ready-made stores that time out, abandon their calls, or close their connections. `case` selects one.

use quorate_stores::role::{redis, sql, zookeeper};
use quorate_stores::sql::{Advisory, Isolation, Row, Statement, select, update};

quorate::protocol! {
    protocol GivingUp;
    params { case = Case::One }
    enum Case { One, Two, Again, LongPop, Behind, ClosedPop, Lock, Transaction, Tree, BadPath }
    enum Timer { Wake }

    let is_sql: bool = matches!(params.case, Case::Lock | Case::Transaction);
    let is_tree: bool = matches!(params.case, Case::Tree | Case::BadPath);
    let is_patient: bool = matches!(params.case, Case::Behind | Case::ClosedPop);
    role db: [stores::Sql; usize::from(is_sql)]
        .with_row("t", Row::new(1).with("n", 0))
        .timeout_ms((params.case == Case::Lock).then_some(500));
    role zk: [stores::ZooKeeper; usize::from(is_tree)]
        .with("/a/b", 0)
        .with(if params.case == Case::BadPath { "a" } else { "/a" }, 1);
    role redis: [stores::Redis; usize::from(!is_sql && !is_tree)].timeout_ms((!is_patient).then_some(500));
    role client: Client { stage: u8, timeouts: u8, is_wrong: bool }

    always right(client) { !client.is_wrong }
    always no_timeout(client) { client.timeouts == 0 }
    always one_timeout(client) { client.timeouts <= 1 }
    always no_write(redis, db) {
        redis.iter().all(|it| it.get("k").is_none()) && db.iter().all(|it| it.rows("t").all(|row| row.number("n") == 0))
    }
}

fn store() -> Id {
    Id::from(0)
}

fn read_tree(cx: &mut Cx) {
    cx.call(store(), zookeeper::Request::Get("/a".into(), false));
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.params.case {
            Case::One | Case::Again => cx.call(store(), words!["GET", "k"]),
            Case::Two => (0..2).for_each(|connection| cx.call_on(store(), connection, words!["GET", "k"])),
            Case::LongPop | Case::Behind | Case::ClosedPop => {
                cx.call(store(), words!["BLPOP", "jobs", 4]);
                cx.set_timer_ms(Timer::Wake, 500..=500);
            }
            Case::Lock => cx.call(store(), Statement::Advisory(Advisory::Lock, 1)),
            Case::Transaction => cx.call(store(), Statement::Begin(Isolation::ReadCommitted)),
            Case::Tree | Case::BadPath => {
                read_tree(cx);
                cx.set_timer(Timer::Wake);
            }
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.stage += 1;
        match (cx.params.case, self.stage) {
            (Case::Behind, 1) => {
                cx.abandon(store(), 0);
                cx.call(store(), words!["SET", "k", 1]);
            }
            (Case::ClosedPop, 1) => cx.close(store(), 0),
            (Case::ClosedPop, _) => return cx.call_on(store(), 1, words!["RPUSH", "jobs", "x"]),
            (Case::Transaction, 1) => cx.call(store(), select("t").id(1)),
            (Case::Transaction, 2) => cx.abandon(store(), 0),
            (Case::Transaction, _) => return cx.call(store(), update("t").id(1).add("n", 1)),
            (Case::Tree, _) => {
                cx.abandon(store(), 0);
                return read_tree(cx);
            }
            _ => return cx.abandon(store(), 0),
        }
        cx.set_timer_ms(Timer::Wake, 500..=500);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let has_timed_out = matches!(msg, Msg::Redis(_, Err(Failure::TimedOut)) | Msg::Sql(_, Err(Failure::TimedOut)));
        self.timeouts += u8::from(has_timed_out);

        match (cx.params.case, msg) {
            (Case::Again, _) if has_timed_out && self.timeouts == 1 => self.on_start(cx),
            (Case::ClosedPop, _) if self.stage == 2 => {
                self.stage = 3;
                cx.call_on(store(), 1, words!["LLEN", "jobs"]);
            }
            (Case::ClosedPop, Msg::Redis(_, result)) => self.is_wrong = result != Ok(redis::Reply::Number(1)),
            (Case::Lock, Msg::Sql(0, Ok(_))) => cx.call_on(store(), 1, Statement::Advisory(Advisory::Lock, 1)),
            (Case::Transaction, Msg::Sql(_, Ok(sql::Reply::Begun))) => cx.set_timer(Timer::Wake),
            (Case::Transaction, Msg::Sql(_, Err(_))) => cx.cancel_timer(Timer::Wake),
            (Case::Tree, Msg::ZooKeeper(0, Err(_))) => read_tree(cx),
            (Case::Tree, Msg::ZooKeeper(_, Ok(zookeeper::Reply::Data(data, _)))) => self.is_wrong = data != 1.into(),
            _ => {}
        }
    }
}
