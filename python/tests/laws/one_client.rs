//! The client of `one_client.py`, in Rust. Each parameter `first`, `second` and `third` selects one operation on the store.

use quorate_stores::objects::{self, Ask, Condition};
use quorate_stores::role::{etcd, queue, redis, sql, zookeeper};
use quorate_stores::sql::{Advisory, Isolation, Row, Statement, select, update};

/// The result of an operation that has failed.
const FAILED: u8 = 5;

quorate::protocol! {
    protocol OneClient;
    params {
        store = Kind::Redis,
        first = 0 in 0..=4,
        second = 0 in 0..=4,
        third = 0 in 0..=4,
        clients = 1 in 1..=2,
        retries = 0 in 0..=2,
        timed = false,
    }
    enum Kind { Redis, Sql, Etcd, Zookeeper, Queue, Bucket }

    let retries: u8 = params.retries as u8;
    let timeout_ms: Option<u32> = (retries > 0).then_some(5000);
    role redis: [stores::Redis; usize::from(params.store == Kind::Redis)].retries(retries).timeout_ms(timeout_ms);
    role db: [stores::Sql; usize::from(params.store == Kind::Sql)].with_row("t", Row::new(1).with("n", 0));
    role etcd: [stores::Etcd; usize::from(params.store == Kind::Etcd)].revokes_within_ms(1000);
    role zk: [stores::ZooKeeper; usize::from(params.store == Kind::Zookeeper)]
        .with("/n", 0)
        .session_timeout_ms(6000)
        .tick_time_ms(1000);
    role queue: [stores::Queue; usize::from(params.store == Kind::Queue)].with("job").retries(retries).timeout_ms(60_000);
    role bucket: [stores::Bucket; usize::from(params.store == Kind::Bucket)].retries(retries).timeout_ms(60_000);
    role client: [Client; params.clients] { results: Vec<u8>, stage: u8, found: u8 }

    eventually ends(client) { client.iter().all(|it| it.results.len() == 3) }
    // PROPERTIES
}

type All<'a, T> = &'a [quorate::short::Seen<T>];

/// The number in the one store that has a node.
fn content(
    redis: All<stores::Redis>,
    db: All<stores::Sql>,
    etcd: All<stores::Etcd>,
    zk: All<stores::ZooKeeper>,
    queue: All<stores::Queue>,
    bucket: All<stores::Bucket>,
) -> i64 {
    let of_stores = [
        redis.first().and_then(|it| it.get("n")?.number()),
        db.first().and_then(|it| Some(it.row("t", 1)?.number("n").into())),
        etcd.first().and_then(|it| it.get("n")?.value.number()),
        zk.first().and_then(|it| Some(it.get("/n")?.0.number()? + 2 * i64::from(it.get("/e").is_some()))),
        queue.first().map(|it| it.messages().len() as i64),
        bucket.first().and_then(|it| it.get("n")?.number()),
    ];
    of_stores.into_iter().flatten().sum::<i64>().min(3)
}

fn ends_with(results: &[u8], has_first_failed: bool, last: u8) -> bool {
    matches!(*results, [first, _, third] if (first == FAILED, third) == (has_first_failed, last))
}

impl Client {
    fn operation(&self, cx: &Cx) -> Option<usize> {
        [cx.params.first, cx.params.second, cx.params.third].get(self.results.len()).copied()
    }

    /// Sends the next request of the operation. `lease` is the one that etcd has just granted.
    fn send(&mut self, lease: Option<etcd::Lease>, cx: &mut Cx) {
        let Some(operation) = self.operation(cx) else { return };
        let put = |value: i64, lease| etcd::Operation::Put("n".into(), value.into(), lease);
        let key = || etcd::Range::Key("n".into());
        let add = || update("t").id(1).add("n", 1);

        let request: stores::Request = match (cx.params.store, operation, self.stage) {
            (Kind::Redis, 0, _) => words!["INCR", "n"].into(),
            (Kind::Redis, 1, _) => words!["GET", "n"].into(),
            (Kind::Redis, 2, _) => words!["SET", "n", 1, "NX", "PX", 2000].into(),
            (Kind::Redis, 3, _) => words!["DEL", "n"].into(),
            (Kind::Redis, _, 0) => words!["WATCH", "n"].into(),
            (Kind::Redis, ..) => redis::Request::Transaction(vec![words!["INCR", "n"]]).into(),

            (Kind::Sql, 0, _) | (Kind::Sql, 2, 1) => add().into(),
            (Kind::Sql, 1, _) => select("t").id(1).into(),
            (Kind::Sql, 3, _) => Statement::Advisory(Advisory::TryLock, 1).into(),
            (Kind::Sql, _, 0) => Statement::Begin(Isolation::ReadCommitted).into(),
            (Kind::Sql, _, 1) => select("t").id(1).for_update_skip_locked().into(),
            (Kind::Sql, ..) => Statement::Commit.into(),

            (Kind::Etcd, 0, _) => put(1, None).into(),
            (Kind::Etcd, 1, _) => etcd::Operation::Get(key()).into(),
            (Kind::Etcd, 2, _) => {
                let compare = vec![("n".into(), etcd::Relation::Equal, etcd::Target::Created(0))];
                etcd::Request::Txn { compare, success: vec![put(2, None)], failure: Vec::new() }.into()
            }
            (Kind::Etcd, 3, _) => etcd::Operation::Delete(key()).into(),
            (Kind::Etcd, _, 0) => etcd::Request::Grant(Some(1000)).into(),
            (Kind::Etcd, ..) => put(3, lease).into(),

            (Kind::Zookeeper, 0, _) => zookeeper::Request::Set("/n".into(), 1.into(), None).into(),
            (Kind::Zookeeper, 1, _) => zookeeper::Request::Get("/n".into(), false).into(),
            (Kind::Zookeeper, 2, _) => {
                zookeeper::Request::Create("/e".into(), 0.into(), zookeeper::CreateMode::default().ephemeral(true)).into()
            }
            (Kind::Zookeeper, 3, _) => zookeeper::Request::Children("/".into(), false).into(),
            (Kind::Zookeeper, ..) => zookeeper::Request::Delete("/e".into(), None).into(),

            (Kind::Queue, 0, _) => queue::Request::Put("job".into()).into(),
            (Kind::Queue, 1, _) => queue::Request::TryReceive(2000).into(),
            (Kind::Queue, 2, _) => queue::Request::Ack(1).into(),
            (Kind::Queue, 3, _) => queue::Request::Extend(1, 0).into(),
            (Kind::Queue, ..) => queue::Request::Receive(2000).into(),

            (Kind::Bucket, 0, _) => Ask::put("n", Word::from(1), Condition::Always).into(),
            (Kind::Bucket, 1, _) => Ask::Get("n".into()).into(),
            (Kind::Bucket, 2, _) => Ask::put("n", Word::from(2), Condition::IfNoneMatch).into(),
            (Kind::Bucket, 3, _) => Ask::Delete { key: "n".into(), if_match: None }.into(),
            (Kind::Bucket, ..) => Ask::List(String::new()).into(),
        };

        // Each advisory lock keeps a connection of its own.
        let connection = if (cx.params.store, operation) == (Kind::Sql, 3) { self.results.len() as u8 + 1 } else { 0 };
        cx.call_on(Id::from(0), connection, request);
    }

    fn next_stage(&mut self, lease: Option<etcd::Lease>, cx: &mut Cx) {
        self.stage += 1;
        self.send(lease, cx);
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.send(None, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        use zookeeper::Reply::{Expired, Resumed};

        let Some(operation) = self.operation(cx) else { return };
        let number = |word: &Word| word.number().unwrap_or(0);
        let result = match msg {
            Msg::ZooKeeper(_, Ok(Expired | Resumed)) => return,
            Msg::Redis(_, Ok(redis::Reply::Status(_))) if operation == 4 => return self.next_stage(None, cx),
            Msg::Sql(_, Ok(reply)) if matches!(operation, 2 | 4) && self.stage < 2 => {
                self.found = u8::from(reply != sql::Reply::Rows(Vec::new()));
                return self.next_stage(None, cx);
            }
            Msg::Etcd(_, Ok(etcd::Reply::Granted(lease))) => return self.next_stage(Some(lease), cx),

            Msg::Redis(_, Ok(reply)) => match reply {
                redis::Reply::Nil if operation == 4 => -1,
                redis::Reply::Array(replies) if let [redis::Reply::Number(n)] = replies[..] => n,
                redis::Reply::Number(n) => n,
                redis::Reply::Text(n) => number(&n),
                reply => (reply != redis::Reply::Nil).into(),
            },
            Msg::Sql(_, Ok(reply)) => match reply {
                sql::Reply::Rows(rows) => rows[0].number("n").into(),
                sql::Reply::Locked(is_locked) => is_locked.into(),
                sql::Reply::Committed => self.found.into(),
                _ => 1,
            },
            Msg::Etcd(_, Ok(etcd::Reply::Txn { succeeded, found, .. })) => match operation {
                1 => found[0].first().map_or(0, |it| number(&it.value)),
                3 => found[0].len() as i64,
                _ => succeeded.into(),
            },
            Msg::ZooKeeper(_, Ok(reply)) => match reply {
                zookeeper::Reply::Data(data, _) => number(&data),
                zookeeper::Reply::Children(names, _) => names.len() as i64 + i64::from(names[0] == "e"),
                zookeeper::Reply::Error(error) => -i64::from(error == zookeeper::Error::SessionExpired),
                _ => 1,
            },
            Msg::Queue(_, Ok(reply)) => match reply {
                queue::Reply::Message(number, _) => number.into(),
                reply => (reply != queue::Reply::Empty).into(),
            },
            Msg::Bucket(_, Ok(reply)) => match reply {
                objects::Reply::Object { content, .. } => number(&content),
                objects::Reply::Keys(keys) => keys.len() as i64,
                objects::Reply::Conflict => 3,
                reply => (!matches!(reply, objects::Reply::NotFound | objects::Reply::PreconditionFailed)).into(),
            },
            Msg::Etcd(_, Ok(_)) => 0,
            _ => -1,
        };

        self.results.push(u8::try_from(result).map_or(FAILED, |result| result.min(3)));
        (self.stage, self.found) = (0, 0);
        self.send(None, cx);
    }
}
