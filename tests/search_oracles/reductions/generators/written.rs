//! Small protocols for the guards that random ones rarely need. Their goals are met while no node is in phase 2.

use std::time::Duration;

use quorate_core::model::{Budget, Environment, NetworkKind};
use stateright::actor::{Actor, Id, Out};

pub struct Written {
    pub name: &'static str,
    /// Whether setting a running timer reaches the cluster, which then need not fire it.
    pub renews_timers: bool,
    /// Changes an unordered network without faults.
    pub adjust: fn(&mut Environment),
    /// By node.
    pub roles: &'static [usize],
    /// By role: rows `PHASE EVENT > PHASE ACTS`, separated by `;`.
    ///
    /// The events are `start`, messages `m0`, timers `t0` and options `c0`. The acts are `t0` and `-t0` for timers,
    /// `choose`, `offer` for a choice with one option, `reply:0`, and `b:0` for a message to the other members of a role.
    /// An event such as `m0@2` is only for that node.
    rows: &'static [&'static str],
}

pub const WRITTEN: &[Written] = &[
    // The answer to a request that is dead by the time it is sent could have come before the timer.
    Written {
        name: "late-answer",
        renews_timers: false,
        adjust: |_| {},
        roles: &[0, 1, 2],
        rows: &["0 start > 0 t0; 0 t0 > 1; 0 m0 > 2", "0 m0 > 0 a:0", "0 start > 0 t0; 0 t0 > 1 b:0"],
    },
    // Two sends before the first delivery count as one.
    Written {
        name: "two-sends",
        renews_timers: false,
        adjust: |it| it.network = NetworkKind::Duplicating,
        roles: &[0, 1],
        rows: &["0 m0 > 2; 2 m0 > 3", "0 start > 0 a:0 choose; 0 c0 > 1 a:0; 0 c1 > 1 a:0"],
    },
    // Only one order of two timers passes through phase 2.
    Written {
        name: "passing-phase",
        renews_timers: false,
        adjust: |_| {},
        roles: &[0],
        rows: &[
            "0 start > 3 choose; 3 c0 > 0 t0 t1; 3 c1 > 0 t0 t1; 0 t0 > 1; 0 t1 > 2; 1 t1 > 3 choose; 2 t0 > 3 choose",
        ],
    },
    // Only one order of two timers cancels a third, so only there can that one be put off forever.
    Written {
        name: "cancelled-timer",
        renews_timers: false,
        adjust: |it| it.network = NetworkKind::Duplicating,
        roles: &[0, 1],
        rows: &[
            "0 start > 3 choose t2; 3 c0 > 0 t0 t1; 3 c1 > 0 t0 t1; 0 t0 > 1; 0 t1 > 4 -t2; 1 t1 > 3 choose t2;
             4 t0 > 3 choose t2; 0 t2 > 0 b:0; 1 t2 > 1 b:0; 3 t2 > 3 b:0",
            "0 start > 2; 2 m0 > 1",
        ],
    },
    // Two members pass a token forever. The timer of each fires, but always in the same place of the stored state.
    Written {
        name: "token",
        renews_timers: false,
        adjust: |_| {},
        roles: &[0, 1, 1],
        rows: &["0 m0 > 1 reply:1", "0 start > 2 a:0 t0; 2 m1 > 1; 1 t0 > 2 t0 b:1; 2 t0 > 3"],
    },
    // A choice is disabled only while its single option is blocked, and a timer adds another.
    Written {
        name: "blocked-option",
        renews_timers: false,
        adjust: guard_in_order,
        roles: &[0, 1, 2],
        rows: &[
            "0 start > 0 offer t0; 0 t0 > 1 choose t1; 1 t1 > 8 t2; 8 t2 > 0 offer t0;
             0 c0 > 6 c:0; 6 t0 > 7 t1; 1 c0 > 7 c:0; 1 c1 > 4 c:0; 8 c0 > 4 c:0; 8 c1 > 4 c:0",
            "0 start > 0 t0; 0 t0 > 6 t1; 6 t1 > 0 t0",
            "0 start > 2; 2 m0 > 1",
        ],
    },
    // A message and a timer commute at one member, and not at the other.
    Written {
        name: "odd-order",
        renews_timers: false,
        adjust: guard_in_order,
        roles: &[0, 1, 1],
        rows: &[
            "0 m0 > 1 reply:1 reply:0",
            "0 start > 0 a:0; 0 m1 > 1 t0; 1 m0 > 3; 3 t0 > 7; 1 t0 > 6; 6 m0@2 > 2; 6 m0 > 7",
        ],
    },
    // Two steps of the hub send the same message, and a receiver can block only the earlier one.
    Written {
        name: "blocked-broadcast",
        renews_timers: false,
        adjust: guard_in_order,
        roles: &[0, 1, 1],
        rows: &[
            "0 start > 0 choose; 0 c0 > 6 b:0; 0 c1 > 1; 1 m0 > 3; 3 m0 > 4 b:0",
            "0 start > 0 t0; 0 t0 > 6 a:0; 6 m0 > 7",
        ],
    },
    // Heartbeats set a timer again and again, so it need not fire.
    Written {
        name: "heartbeat",
        renews_timers: true,
        adjust: |_| {},
        roles: &[0, 1],
        rows: &["0 start > 2 t0; 2 m0 > 2 t0 reply:0; 2 t0 > 1", "0 start > 0 a:0; 0 m0 > 0 reply:0"],
    },
    // Answers set a timer again, but only that timer asks for further ones.
    Written {
        name: "polling",
        renews_timers: true,
        adjust: |_| {},
        roles: &[0, 1],
        rows: &[
            "0 start > 2 t0 b:0; 2 t0 > 2 b:0; 2 m0 > 2 t0; 2 m1 > 1",
            "0 start > 0 t0; 0 m0 > 0 reply:0; 0 t0 > 1; 1 m0 > 1 reply:1",
        ],
    },
    // A timer repeats a message forever, and every copy may be lost.
    Written {
        name: "lost-repeats",
        renews_timers: false,
        adjust: |it| {
            it.network = NetworkKind::Duplicating;
            it.loss.total = Budget::Unlimited;
        },
        roles: &[0, 1],
        rows: &["0 start > 2; 2 m0 > 1", "0 start > 0 t0; 0 t0 > 0 t0 a:0"],
    },
    // One message goes back and forth forever, and changes a phase each time. Another one is sent only once.
    Written {
        name: "ping-pong",
        renews_timers: false,
        adjust: |_| {},
        roles: &[0, 1],
        rows: &["0 start > 2 b:0 b:1; 2 m0 > 1 reply:0; 1 m0 > 2 reply:0", "0 m0 > 0 reply:0"],
    },
];

/// The first node and another one are never both in phase 6 or above.
fn guard_in_order(environment: &mut Environment) {
    environment.network = NetworkKind::Fifo;
    environment.assume.push("first-waits".to_owned());
}

impl Written {
    /// Carries out the row of a node for its phase and an event. Returns the next phase.
    pub fn handle<A>(&self, [id, sender]: [Id; 2], phase: u8, event: &str, out: &mut Out<A>) -> u8
    where
        A: Actor<Msg = u8, Timer = u8, Random = u8>,
    {
        let mut rows =
            self.rows[self.roles[usize::from(id)]].split(';').map(|row| Vec::from_iter(row.split_whitespace()));
        let events = [event, &format!("{event}@{}", usize::from(id))];
        let Some(row) = rows.find(|row| row[0].parse() == Ok(phase) && events.contains(&row[1])) else { return phase };
        for act in &row[4..] {
            let number = || act[act.len() - 1..].parse().unwrap();
            match act.as_bytes() {
                b"choose" => out.choose_random("key", vec![0, 1]),
                b"offer" => out.choose_random("key", vec![0]),
                [b't', _] => out.set_timer(number(), Duration::ZERO..Duration::ZERO),
                [b'-', ..] => out.cancel_timer(number()),
                [b'r', ..] => out.send(sender, number()),
                other => {
                    let members =
                        (0..self.roles.len()).filter(|node| self.roles[*node] == usize::from(other[0] - b'a'));
                    members.map(Id::from).filter(|member| *member != id).for_each(|member| out.send(member, number()));
                }
            }
        }
        row[3].parse().unwrap()
    }
}
