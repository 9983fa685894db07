//! A role that serves plain stores, and two clients that each send it one request. `store` selects the store.

use quorate_stores::objects::{Ask, Bucket};
use quorate_stores::server::{Step, Store, etcd, queue, zookeeper};
use quorate_stores::sql::{Database, Isolation, Row, Statement, insert};

quorate::protocol! {
    protocol ByHand;
    params { store = Kind::Zookeeper, is_stated = false }
    enum Kind { Zookeeper, Etcd, Queue, Sql, Write, Bucket }
    enum Msg { Request, Closed }
    enum Choice { Race(Step) }

    role server: Server {
        zookeeper: zookeeper::ZooKeeper = zookeeper::ZooKeeper::new(1000),
        etcd: etcd::Etcd,
        queue: queue::Queue,
        sql: Database,
        bucket: Bucket<u8>,
        served: u8,
    }
    role client: [Client; 2] {}
    connect client, server => Msg::Closed;

    always few(server) { server.served <= 2 }

    impl {
        fn assumes_kind_stores(&self) -> bool {
            self.params.is_stated
        }
    }
}

impl Role for Server {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if msg == Msg::Closed {
            return;
        }

        self.served += 1;
        let session = cx.sender().into();
        match cx.params.store {
            Kind::Zookeeper => drop(self.zookeeper.serve(session, &zookeeper::Request::Get("/".into(), false))),
            Kind::Etcd => drop(self.etcd.serve(session, &etcd::Request::Grant(Some(1000)))),
            Kind::Queue => drop(self.queue.serve(session, &queue::Request::Receive(1000)).offer(cx, "queue", Choice::Race)),
            Kind::Sql => drop(self.sql.execute(session, Statement::Begin(Isolation::ReadCommitted))),
            Kind::Write => {
                let write = insert("t", &Row::new(self.served)).into();
                drop(self.sql.serve(session, &write).offer(cx, "sql", Choice::Race));
            }
            Kind::Bucket => drop(self.bucket.apply(&Ask::List(String::new()))),
        }
    }

    fn on_choice(&mut self, _: Choice, _: &mut Cx) {}
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.server, Msg::Request);
    }

    fn on_msg(&mut self, _: Msg, _: &mut Cx) {}
}
