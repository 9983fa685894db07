//! The commands of an etcd run.
//!
//! Leases are numbered from 1 in the order of their grants. A revision is given as a distance: 0 is the run's last
//! transaction that wrote, 1 the one before it, and so on.

use serde::{Deserialize, Serialize};

use crate::conform::random::Random;

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Name {
    Lock1,
    Lock2,
    Lock3,
    /// A key outside the prefix of the lock.
    Data,
}

impl Name {
    pub(super) const ALL: [Self; 4] = [Self::Lock1, Self::Lock2, Self::Lock3, Self::Data];
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) enum Op {
    Put { key: Name, lease: Option<u8> },
    Delete(Name),
    Get(Name),
    GetFirst,
    GetLastBefore(u8),
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) enum Command {
    Grant,
    KeepAlive(u8),
    Revoke(u8),
    Txn(Vec<Op>),
    /// A transaction that tests the creation revision of a key. Without `created`, the key must not exist.
    TxnIf {
        key: Name,
        created: Option<u8>,
        then: Vec<Op>,
        otherwise: Vec<Op>,
    },
    /// Watches a key from a revision, or from now. It replaces the run's previous watch.
    Watch {
        key: Name,
        from: Option<u8>,
    },
    /// Ends the watch, and compares whether it has reported a deletion.
    EndWatch,
}

pub(super) fn random(random: &mut Random) -> Vec<Command> {
    let mut commands = Vec::new();
    if random.one_in(2) {
        commands.push(Command::Grant);
    }
    for _ in 0..2 + random.below(3) {
        let key = name(random);
        let lease = random.pick(&[1, 1, 1, 2, 2, 3]);
        let write = random.pick(&[
            Op::Put { key, lease: Some(lease) },
            Op::Put { key, lease: Some(lease) },
            Op::Put { key, lease: None },
            Op::Delete(key),
        ]);
        let reads = [Op::Get(name(random)), Op::GetFirst, Op::GetLastBefore(random.below(2))];
        let read = random.pick(&reads);
        commands.push(match random.below(14) {
            0 => Command::Revoke(lease),
            1..=3 => Command::KeepAlive(lease),
            4..=5 => Command::Txn(reads.to_vec()),
            6..=9 => Command::Txn(vec![write, read]),
            _ => {
                let created = random.pick(&[None, None, Some(0), Some(1)]);
                Command::TxnIf { key, created, then: vec![write, read], otherwise: vec![read, Op::Get(key)] }
            }
        });
    }
    // etcd takes up to 100 ms to replay history to a watch. That time passes during the next event.
    commands.push(Command::EndWatch);
    if random.one_in(3) {
        commands.push(Command::Watch { key: name(random), from: random.pick(&[None, Some(0), Some(2)]) });
    }
    commands
}

fn name(random: &mut Random) -> Name {
    if random.one_in(3) { Name::Lock1 } else { random.pick(&Name::ALL) }
}
