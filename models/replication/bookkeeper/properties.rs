//! The properties of a closed ledger, and the witnesses.

use quorate::model::{Node, Property};
use quorate::system::Evidence;

use super::{Bookkeeper, Entry, Member, Stored};

/// All properties.
pub(super) fn all() -> Vec<Property<Bookkeeper>> {
    vec![
        Property::always("confirmed-kept", "A closed ledger includes every entry that the writer confirms")
            .by_nodes(disk, lost),
        Property::always("closed-replicated", "Every entry of a closed ledger is on an ack quorum of bookies")
            .by_nodes(disk, under_replicated),
        Property::sometimes("recovered", "A closed ledger includes an entry that the writer has not confirmed")
            .by_nodes(disk, recovered),
        Property::sometimes("dropped", "A closed ledger excludes an entry that a bookie has").by_nodes(disk, dropped),
    ]
}

fn disk(_: &Bookkeeper, node: &Node<'_, Member>) -> Option<Stored> {
    node.storage.cloned()
}

fn confirmed(disks: &[Option<Stored>]) -> Option<Entry> {
    disks.iter().find_map(|disk| if let Some(Stored::Confirmed(entry)) = disk { Some(*entry) } else { None })
}

fn closed(disks: &[Option<Stored>]) -> Option<Entry> {
    disks.iter().find_map(|disk| if let Some(Stored::Closed(last)) = disk { Some(*last) } else { None })
}

fn copies(disks: &[Option<Stored>], entry: Entry) -> usize {
    disks.iter().filter(|disk| matches!(disk, Some(Stored::Bookie(ledger)) if ledger.entries.contains(&entry))).count()
}

fn lost(_: &Bookkeeper, disks: &[Option<Stored>]) -> Option<Evidence> {
    let entry = confirmed(disks)?;
    (entry > closed(disks)?)
        .then(|| Evidence::new(format!("entry {entry} is confirmed, and the ledger ends before it")))
}

fn under_replicated(it: &Bookkeeper, disks: &[Option<Stored>]) -> Option<Evidence> {
    let entry = (1..=closed(disks)?).find(|entry| copies(disks, *entry) < it.params.ack_quorum)?;
    Some(Evidence::new(format!("entry {entry} of the closed ledger is on {} of the bookies", copies(disks, entry))))
}

fn recovered(_: &Bookkeeper, disks: &[Option<Stored>]) -> Option<Evidence> {
    let last = closed(disks)?;
    (last > confirmed(disks)?).then(|| Evidence::new(format!("the ledger ends with the unconfirmed entry {last}")))
}

fn dropped(_: &Bookkeeper, disks: &[Option<Stored>]) -> Option<Evidence> {
    let next = closed(disks)? + 1;
    (copies(disks, next) > 0)
        .then(|| Evidence::new(format!("a bookie has entry {next}, and the ledger ends before it")))
}
