//! The time that keys have left, to the millisecond, against a real server that is killed and restarts.
//!
//! The model follows the server's own clock, which `TIME` shows before and after each command. So the speed of the
//! machine does not matter.

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use quorate::Id;
use quorate::model::CountDown;

use super::general::{decode, rough};
use super::server::Server;
use crate::conform::clock::Clock;
use crate::conform::random::Random;
use crate::stores::server::Store;
use crate::stores::server::redis::{Redis, Reply, Request};

const KEYS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
/// Longer than the test takes, so that no timer has to fire.
const TIMES_MS: [u32; 3] = [3_000_000, 3_000_020, 4_000_500];
const CONDITIONS: [&str; 9] = ["", "NX", "XX", "GT", "GT", "LT", "XX lt", "NX GT", "GT LT"];
const DOWNTIME: Duration = Duration::from_millis(150);

/// A server and its model.
struct Pair {
    server: Server,
    model: Redis,
    /// The model at the last `SAVE`. `None` if every write is saved.
    snapshot: Option<Redis>,
    /// The server's time, up to which the model is counted down.
    now_ms: i64,
}

impl Pair {
    /// Compares the replies to a command. Returns `false` if the server's clock has ticked during it, so that the
    /// time of the command is unknown.
    fn compare(&mut self, command: &str) -> bool {
        let replies = decode(self.server.admin.call(&format!("MULTI\nTIME\n{command}\nTIME\nEXEC")).unwrap());
        let Reply::Array(replies) = replies else { panic!("`{command}` fails: {replies}") };
        self.advance_to(milliseconds(&replies[0]));

        let mut effects = self.model.serve(Id::from(0).into(), &Request::command(command.split_whitespace()));
        let is_instant = milliseconds(&replies[2]) == self.now_ms;
        if is_instant {
            assert_eq!(rough(effects.replies.remove(0).1), rough(replies[1].clone()), "{command}");
        }
        is_instant
    }

    fn advance_to(&mut self, now_ms: i64) {
        let passed_ms = u32::try_from(now_ms - self.now_ms).unwrap();
        self.model.count_down(passed_ms);
        self.snapshot.count_down(passed_ms);
        self.now_ms = now_ms;
    }

    fn compare_random_commands(&mut self, random: &mut Random) {
        for _ in 0..100 {
            let key = random.pick(&KEYS);
            let ms = random.pick(&TIMES_MS);
            let command = match random.below(9) {
                0 => format!("SET {key} 1 PX {ms}"),
                1 => format!("SET {key} 1 {}", random.pick(&["", "KEEPTTL"])),
                2 => format!("{} {key}", random.pick(&["PERSIST", "INCR", "DEL"])),
                3 => format!("EXPIRE {key} {} {}", ms / 1_000, random.pick(&CONDITIONS)),
                4 | 5 => format!("PEXPIRE {key} {ms} {}", random.pick(&CONDITIONS)),
                _ => format!("{} {key}", random.pick(&["TTL", "PTTL"])),
            };
            if !self.compare(&command) {
                self.compare(&format!("DEL {key}"));
            }
        }
    }

    fn restart(&mut self, clock: &Clock<'_>) {
        self.server.process.kill();
        clock.sleep(DOWNTIME).unwrap();
        self.server.restart(clock).unwrap();

        let now_ms = time_of(&mut self.server);
        self.advance_to(now_ms);
        if let Some(snapshot) = &self.snapshot {
            self.model = snapshot.clone();
        }
        _ = self.model.restart();
    }
}

/// A reply to `TIME`.
fn milliseconds(time: &Reply) -> i64 {
    let Reply::Array(parts) = time else { panic!("{time} is no time") };
    let [Reply::Text(seconds), Reply::Text(microseconds)] = &parts[..] else { panic!("{time} is no time") };
    seconds.number().unwrap() * 1_000 + microseconds.number().unwrap() / 1_000
}

fn time_of(server: &mut Server) -> i64 {
    milliseconds(&decode(server.admin.call("TIME").unwrap()))
}

fn compare_across_restarts(config: &str, takes_snapshots: bool) {
    let interrupted = AtomicBool::new(false);
    let clock = Clock::new(Duration::ZERO, &interrupted);
    let mut server = Server::start(config, &[], &clock).unwrap();
    let mut pair = Pair { now_ms: time_of(&mut server), server, model: Redis::default(), snapshot: None };
    let mut random = Random::new(0, 0);

    for _ in 0..3 {
        pair.compare_random_commands(&mut random);
        pair.compare(&format!("SET brief 1 PX {}", DOWNTIME.as_millis() - 10));
        if takes_snapshots {
            pair.server.admin.require("SAVE").unwrap();
            pair.snapshot = Some(pair.model.clone());
            pair.compare_random_commands(&mut random);
        }

        pair.restart(&clock);
        for key in KEYS.into_iter().chain(["brief"]) {
            while !pair.compare(&format!("PTTL {key}")) {}
        }
        assert!(pair.model.expiring().next().is_some() && !pair.model.exists("brief"));
    }
}

mod needs_server {
    use super::*;

    #[test]
    #[ignore = "needs redis-server"]
    fn deadlines_in_an_append_only_file_run_on_during_the_downtime() {
        compare_across_restarts("appendonly yes\nappendfsync always", false);
    }

    #[test]
    #[ignore = "needs redis-server"]
    fn an_older_snapshot_has_its_own_deadlines() {
        compare_across_restarts("appendonly no", true);
    }
}
