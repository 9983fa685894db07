//! Renames the servers on a disk and in a role. Only the reduction `symmetry` needs it.

use quorate::Id;
use quorate::model::{Rename, Renaming};

use crate::check::Role;
use crate::store::Disk;

quorate::rename! { enum Role { Follower { leader, vote }, Candidate { votes }, Leader { progress } } }

impl Rename for Disk {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        let vote = self.vote.checked_sub(1).map(|vote| names.id(Id::from(vote as usize)));
        Self { vote: vote.map_or(0, |vote| usize::from(vote) as u64 + 1), ..self.clone() }
    }
}
