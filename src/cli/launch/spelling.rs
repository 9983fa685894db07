//! Whether a protocol of the user has the name that a command asks for.
//!
//! `2pc`, `two-phase-commit` and `TwoPhaseCommit` all name one protocol of the library. So each of them also asks for the
//! user's `two_phase_commit.py`.

use std::path::Path;

use quorate_core::cluster::Entry;

use crate::compile::{Outline, Package};
use crate::program;
use crate::project::{Workspace, find, models};
use crate::spec::named;

/// How the name of a user's protocol relates to the name that is asked for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Likeness {
    /// It is that name, or the library's own name for it.
    Same,
    /// It is another usual name for the same protocol of the library. `redis.py` may or may not be what `redis-lock` means.
    Synonym,
}

/// A name as the user has written it, and the protocol that the library takes it for.
pub(super) struct Spellings<'a> {
    pub(super) written: &'a str,
    pub(super) of_library: Option<&'static str>,
    catalogue: &'a [&'a dyn Entry],
}

impl<'a> Spellings<'a> {
    pub(super) fn new(written: &'a str, catalogue: &'a [&'a dyn Entry]) -> Self {
        let of_library = program::protocol_in_spec(catalogue, written).map(|entry| entry.card().name);
        Self { written, of_library, catalogue }
    }

    /// The written name, and the library's.
    pub(super) fn both(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        [self.written].into_iter().chain(self.of_library)
    }

    /// The likeness of the most similar of these names. `None` if they are all of other protocols.
    pub(super) fn among(&self, names: &[String]) -> Option<Likeness> {
        names.iter().filter_map(|own| self.of_name(own)).min()
    }

    pub(super) fn of_file(&self, file: &Path) -> Option<Likeness> {
        // The programs of `raft.toml` are the model `raft-clients`.
        self.of_name(&if models::is_spec(file) { models::protocol_name(file) } else { find::stem(file) })
    }

    pub(super) fn of_outline(&self, outline: &Outline) -> Option<Likeness> {
        let is_declared = self.both().any(|name| outline.may_declare(name));
        is_declared.then_some(Likeness::Same).or_else(|| self.among(&outline.protocol_names()))
    }

    /// A crate keeps its own name, and that of the protocol that it was forked from. If the user renames the protocol and
    /// forgets the spec, the spec must fail, and not pass with the library's.
    pub(super) fn of_crate(&self, workspace: Workspace<'_>, package: &Package) -> Option<Likeness> {
        let mut names = models::protocols_in(workspace, &package.folder.join(find::ORIGINAL));
        names.push(package.name().to_owned());
        self.among(&names)
    }

    fn of_name(&self, own: &str) -> Option<Likeness> {
        if self.both().any(|name| named(own, [name]).is_some()) {
            return Some(Likeness::Same);
        }
        let of_library = self.of_library?;
        (program::protocol_in_spec(self.catalogue, own)?.card().name == of_library).then_some(Likeness::Synonym)
    }
}
