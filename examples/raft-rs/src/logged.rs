//! Runs three live servers and prints their log, for `trace check`. No model checker is involved in the run.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Write};
use std::process::ExitCode;

use quorate::exit::Exit;
use quorate::model::Deviations;
use raft::StateRole;
use raft::eraftpb::Message;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use serde_json::json;

use crate::server::{Server, World, encode};
use crate::store::Disk;

const SERVERS: u64 = 3;
const TERMS: u64 = 3;
/// Entries of each leader: its empty one, and those of clients.
const ENTRIES: usize = 3;

/// The messages in flight, by sender and receiver.
#[derive(Default)]
struct Network(BTreeMap<(u64, u64), VecDeque<Message>>);

impl World for Network {
    fn send(&mut self, message: &Message) {
        self.0.entry((message.from, message.to)).or_default().push_back(message.clone());
    }

    /// No server crashes, so none reads its disk.
    fn save(&mut self, _: &Disk) {}
}

/// Prints the log of the run that `seed` chooses.
pub(crate) fn print(seed: Option<String>) -> ExitCode {
    let seed = seed.map_or(Ok(0), |seed| seed.parse()).map_err(|_| io::Error::other("the seed must be a number"));
    let Err(error) = seed.and_then(run) else { return ExitCode::SUCCESS };
    eprintln!("error: {error}");
    Exit::Usage.into()
}

fn run(seed: u64) -> io::Result<()> {
    let (mut random, mut network, mut out) = (ChaCha8Rng::seed_from_u64(seed), Network::default(), io::stdout().lock());
    let mut servers: Vec<_> =
        (1..=SERVERS).map(|id| Server::start(id, SERVERS, None, Deviations::none(), &mut network)).collect();
    loop {
        let [from, id] = [(); 2].map(|()| random.next_u64() % SERVERS + 1);
        let server = &mut servers[id as usize - 1];
        let (term, leads) = (server.raft.raft.term, server.raft.raft.state == StateRole::Leader);
        let entries = server.raft.raft.raft_log.all_entries().iter().filter(|entry| entry.term == term).count();
        let event = if let Some(message) = network.0.get_mut(&(from, id)).and_then(VecDeque::pop_front) {
            let event =
                json!({"id": id, "what": format!("{:?}", message.msg_type), "from": from, "term": message.term});
            server.receive(message.from, &encode(&message), &mut network);
            event
        } else if leads && entries < ENTRIES {
            server.propose(format!("request {term}.{entries}"), &mut network);
            json!({"id": id, "what": "propose"})
        } else if leads || network.0.values().any(|channel| !channel.is_empty()) {
            continue;
        } else if term < TERMS {
            server.time_out(&mut network);
            json!({"id": id, "what": "timeout"})
        } else {
            return Ok(());
        };
        let raft = &server.raft.raft;
        let status = json!({
            "id": id, "what": "status", "role": format!("{:?}", raft.state), "term": raft.term, "vote": raft.vote,
            "last": raft.raft_log.last_index(), "commit": raft.raft_log.committed,
        });
        writeln!(out, "{event}\n{status}")?;
    }
}
