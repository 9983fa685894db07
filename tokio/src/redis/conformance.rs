//! Compares the model with a real `redis-server`, which the test starts on a socket in a temporary folder.

use std::process::{Child, Command as Process, Stdio};
use std::time::{Duration, Instant};

use ::redis::{Connection, Value};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::server::Redis;
use super::wire::{Body, Command, Request, Turn, Word, bytes, encode};
use crate::message::{Caller, Tag};
use crate::service::Service;

/// In the templates, `k` is a key, `v` a value, `n` a number, and `t` a time to live.
const COMMANDS: &str = "PING, DEL k k, UNLINK k, EXISTS k k, EXPIRE k t, PEXPIRE k t, PERSIST k, TTL k, PTTL k, GET k, \
    MGET k k, GETDEL k, SET k v, SET k v NX, SET k v XX, SET k v NX PX t, SET k v EX t GET, SET k v KEEPTTL, \
    SET k v NX GET, GETSET k v, SETNX k v, SETEX k t v, PSETEX k t v, MSET k v k v, INCR k, DECR k, INCRBY k v, \
    DECRBY k n, HGET k v, HEXISTS k v, HLEN k, HGETALL k, HSET k v v v v, HSETNX k v v, HINCRBY k v v, HDEL k v v, \
    LPUSH k v v, RPUSH k v, LPOP k, RPOP k, LLEN k, LRANGE k n n, SADD k v v, SREM k v v, SISMEMBER k v, SCARD k";

const SCRIPTS: &[&str] = &[
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0",
    "return redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', 9000000)",
    "return redis.call('set', KEYS[1], ARGV[1], 'XX') ~= nil",
    "return { redis.call('get', KEYS[1]), 3.9, true, { ARGV[1] }, nil, 1 }",
    "redis.call('hincrby', KEYS[1], ARGV[1], 1) return redis.call('incr', KEYS[1])",
    "return type(redis.pcall('incr', KEYS[1]))",
    "local is_done, result = pcall(redis.call, 'incr', KEYS[1]) return { is_done, type(result) }",
    "return redis.call('incrby', KEYS[1], tonumber(ARGV[1]) * 2 / 4)",
    "return redis.call('set', KEYS[1], 'a').ok .. #redis.call('mget', unpack(KEYS))",
    "return redis.error_reply('BUSY now')",
    "return redis.status_reply(string.upper(ARGV[1]))",
    "leaked = 1",
    "return (",
];

struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

struct Generator(ChaCha8Rng);

impl Generator {
    fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.0.next_u32() as usize % items.len()]
    }

    fn fill(&mut self, template: &str) -> Command {
        let word = |word| match word {
            "k" => self.pick(&["a", "b", "c"]),
            "v" => self.pick(&["1", "-2", "x y", "01", "9223372036854775807"]),
            "n" => self.pick(&["-3", "-1", "0", "1", "5"]),
            "t" => self.pick(&["9000000", "9000000", "0", "x"]),
            word => word,
        };
        template.split_whitespace().map(word).map(Word::from).collect()
    }

    fn command(&mut self) -> Command {
        let script = Word::from(self.pick(SCRIPTS));
        match self.pick(&[0, 1, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3]) {
            0 => [vec![Word::from("EVAL"), script], self.fill("1 k n")].concat(),
            1 => [vec![Word::from("EVALSHA"), super::script::hash(&script)], self.fill("1 k n")].concat(),
            2 => vec![Word::from("SCRIPT"), Word::from("LOAD"), script],
            _ => {
                let template = self.pick(&COMMANDS.split(',').collect::<Vec<_>>());
                self.fill(template)
            }
        }
    }

    fn body(&mut self) -> Body {
        match self.pick(&["WATCH k", "WATCH k", "UNWATCH", "MULTI", "MULTI", "", "", "", "", "", "", "", "", ""]) {
            "" => Body::Command(self.command()),
            "MULTI" => Body::Transaction(vec![self.command(), self.command()]),
            template => Body::Command(self.fill(template)),
        }
    }
}

fn send(connection: &mut Connection, command: &[Word]) -> Value {
    let mut packed = ::redis::Cmd::new();
    command.iter().for_each(|word| _ = packed.arg(bytes(word)));
    connection.send_packed_command(&packed.get_packed_command()).unwrap();
    connection.recv_response().unwrap()
}

/// Errors are compared by their code. A real time to live shrinks.
fn rough(value: &Value) -> String {
    match value {
        Value::ServerError(error) => error.code().to_owned(),
        Value::Array(items) => format!("{:?}", items.iter().map(rough).collect::<Vec<_>>()),
        Value::Int(8_000..=9_000) => "9e3".to_owned(),
        Value::Int(8_000_000..=9_000_000) => "9e6".to_owned(),
        Value::Int(8_000_000_000..=9_000_000_000) => "9e9".to_owned(),
        other => format!("{other:?}"),
    }
}

#[test]
#[allow(clippy::disallowed_methods, reason = "it waits for a real server")]
fn random_commands_have_the_replies_of_a_real_server() {
    let folder = tempfile::tempdir().unwrap();
    let socket = folder.path().join("redis.sock");
    let mut start = Process::new("redis-server");
    start.args(["--port", "0", "--save", "", "--unixsocket"]).arg(&socket).current_dir(&folder).stdout(Stdio::null());
    let _server = Server(start.spawn().expect("redis-server is installed"));
    let client = ::redis::Client::open(format!("unix://{}", socket.display())).unwrap();
    let started = Instant::now();
    while client.get_connection().is_err() && started.elapsed() < Duration::from_secs(60) {
        std::thread::sleep(Duration::from_millis(10));
    }
    for seed in 0..150 {
        let mut real = [(); 2].map(|()| client.get_connection().unwrap());
        let mut model = Redis::with_clock();
        let mut generator = Generator(ChaCha8Rng::seed_from_u64(seed));
        let mut run = vec![];
        for command in ["FLUSHALL", "SCRIPT FLUSH"] {
            send(&mut real[0], &generator.fill(command));
        }
        for _ in 0..60 {
            let node = generator.pick(&[0, 1]);
            let body = generator.body();
            let expected = match &body {
                Body::Command(command) => send(&mut real[node], command),
                Body::Transaction(commands) => {
                    send(&mut real[node], &[Word::from("MULTI")]);
                    commands.iter().for_each(|command| _ = send(&mut real[node], command));
                    send(&mut real[node], &[Word::from("EXEC")])
                }
            };
            run.push(format!("{node}: {body:?}"));
            let request = Request { body, lane: 0, is_first: false, turn: Turn::default() };
            let mut bytes = Vec::new();
            let replies = model.handle(Caller { node: node.into(), tag: Tag::default() }, &request);
            encode(&replies[0].1.0, &mut bytes, &Word::clone);
            let reply = ::redis::parse_redis_value(&bytes).unwrap();
            assert_eq!(rough(&reply), rough(&expected), "{reply:?} and {expected:?} after:\n{}", run.join("\n"));
        }
    }
}
