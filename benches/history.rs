//! How long `history check` takes for 100,000 calls of ten clients.

#![allow(clippy::unwrap_used, reason = "in a bench a panic is the message")]

use std::time::Instant;

use quorate_core::logs::Verdict;
use quorate_core::logs::history::{History, Object, check};
use quorate_core::trace::Bounds;

const CALLS: usize = 100_000;
const CLIENTS: usize = 10;

/// A run of real registers: each call is invoked, takes effect and returns at three random moments. One write in 500
/// never returns. With `is_wrong`, a read in the middle returns a value that no call wrote.
fn history(key_count: usize, mut is_wrong: bool) -> String {
    let mut seed = 1_u64;
    let mut below = |end: usize| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (seed >> 33) as usize % end
    };
    let (mut registers, mut open) = (vec![0; key_count], [None; CLIENTS]);
    let (mut text, mut invoked) = (String::new(), 0);
    while invoked < CALLS {
        let client = below(CLIENTS);
        let (phase, (key, f, value)) = match open[client].take() {
            None => {
                let call = (below(key_count), ["read", "write"][below(2)], below(5));
                (open[client], invoked) = (Some((call, false)), invoked + 1);
                ("invoke", call)
            }
            Some(((key, f, value), false)) => {
                registers[key] = if f == "write" { value } else { registers[key] };
                open[client] = Some(((key, f, registers[key]), true));
                continue;
            }
            Some(((key, "read", _), true)) if invoked > CALLS / 2 && std::mem::take(&mut is_wrong) => {
                ("ok", (key, "read", 9))
            }
            Some((call, true)) => (if call.1 == "write" && below(500) == 0 { "info" } else { "ok" }, call),
        };
        text += &format!("{{:process {client}, :type :{phase}, :f :{f}, :key {key}, :value {value}}}\n");
    }
    text
}

fn main() {
    for (key_count, is_wrong) in [(1, false), (100, false), (100, true)] {
        let (text, start) = (history(key_count, is_wrong), Instant::now());
        let history = History::read(Object::Register, &mut text.as_bytes()).unwrap().with_initial("0");
        let outcome = check(&history, 2_000_000, &Bounds::NONE);
        assert_eq!(outcome.verdict, if is_wrong { Verdict::Rejected } else { Verdict::Accepted });
        println!("{key_count} keys: {:?}, {} states, {:.2?}", outcome.verdict, outcome.states, start.elapsed());
    }
}
