//! The counterexample for openraft 0.9.14 as a plain program, without quorate. It fails if a leader lacks a committed entry.

mod io;

use std::process::ExitCode;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::{Raft, ServerState};
use tokio::sync::oneshot;

use io::{Disk, Io, RUNS, Reply, Request, Types, World};

/// Sender, receiver, request, and the place for the reply.
type Call = (usize, usize, Request, oneshot::Sender<Reply>);

#[derive(Clone)]
struct Memory {
    me: usize,
    disk: Arc<Mutex<Disk>>,
    /// Shared by all servers.
    calls: Arc<Mutex<Vec<Call>>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl World for Memory {
    fn servers(&self) -> usize {
        3
    }

    fn disk(&self) -> Disk {
        lock(&self.disk).clone()
    }

    fn save(&self, change: impl FnOnce(&mut Disk)) {
        change(&mut lock(&self.disk));
    }

    async fn call(&self, to: usize, request: Request) -> Option<Reply> {
        let (answer, reply) = oneshot::channel();
        lock(&self.calls).push((self.me, to, request, answer));
        reply.await.ok()
    }
}

/// The clock is paused, so a sleep ends when all other tasks wait.
async fn settle() {
    tokio::time::sleep(Duration::from_millis(1)).await;
}

/// Delivers the last call between two servers, and its reply.
async fn deliver(servers: &[(Io<Memory>, Raft<Types>)], from: usize, to: usize) {
    settle().await;
    let (io, raft) = &servers[to];
    let last = lock(&io.world.calls).iter().rposition(|call| (call.0, call.1) == (from, to));
    let (_, _, request, answer) = lock(&io.world.calls).remove(last.expect("there is such a call"));
    let reply = io.handle(raft, request.clone()).await;
    println!("server{from} -> server{to}: {request:?}: {reply:?}");
    _ = answer.send(reply);
    settle().await;
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> ExitCode {
    let (calls, mut servers) = (Arc::default(), Vec::new());
    for me in 0..3 {
        servers.push(Io::start(me, Memory { me, disk: Arc::default(), calls: Arc::clone(&calls) }).await);
    }
    // Server 0 is elected by server 2, and commits an entry with it.
    servers[0].1.trigger().elect().await.expect(RUNS);
    deliver(&servers, 0, 2).await;
    deliver(&servers, 0, 2).await;
    // Server 1 stands for election. Server 0 hears of that in a reply, before it is asked for its vote.
    servers[1].1.trigger().elect().await.expect(RUNS);
    deliver(&servers, 0, 1).await;
    deliver(&servers, 1, 0).await;

    let (committed, log) = (servers[0].0.applied.lock().await.clone(), servers[1].0.world.disk().log);
    let state = servers[1].1.metrics().borrow().state;
    println!("server0 has applied {committed:?}\nserver1 is {state:?} with the log {log:?}");
    ExitCode::from(u8::from(state == ServerState::Leader && !log.starts_with(&committed)))
}
