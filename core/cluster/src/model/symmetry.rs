//! Members that are interchangeable.

use std::fmt;

use stateright::actor::{Actor, Id};

use super::protocol::Renamer;
use super::{History, Protocol, Rename, Renaming, Roster, Symmetry};

impl<P: Protocol> Symmetry<P> {
    /// The members of each of these roles are interchangeable among themselves. Unknown roles and roles with one member
    /// are ignored.
    pub fn of_roles(roster: &Roster<P::Actor>, roles: &[&str]) -> Self
    where
        <P::Actor as Actor>::State: Rename,
        <P::Actor as Actor>::Storage: Rename,
        <P::Actor as Actor>::Msg: Rename,
        <P::Actor as Actor>::Timer: Rename,
        <P::Actor as Actor>::Random: Rename + Ord,
        P::History: Rename,
        <P::History as History>::Fact: Rename,
    {
        let members = |role: &&str| -> Vec<Id> {
            let members = roster.members().iter().enumerate();
            members.filter(|(_, member)| member.role == *role).map(|(node, _)| Id::from(node)).collect()
        };
        Self::of_groups(roles.iter().map(members))
    }

    /// The members of each of these groups are interchangeable among themselves; each group has one role, and no member
    /// is in two groups.
    pub fn of_groups(groups: impl IntoIterator<Item = Vec<Id>>) -> Self
    where
        <P::Actor as Actor>::State: Rename,
        <P::Actor as Actor>::Storage: Rename,
        <P::Actor as Actor>::Msg: Rename,
        <P::Actor as Actor>::Timer: Rename,
        <P::Actor as Actor>::Random: Rename + Ord,
        P::History: Rename,
        <P::History as History>::Fact: Rename,
    {
        Self {
            groups: groups.into_iter().filter(|group| group.len() > 1).collect(),
            state: Rename::rename,
            storage: Rename::rename,
            message: Rename::rename,
            timer: Rename::rename,
            options: |options, names| Self::renamed_options(options, names, Rename::rename),
            history: Rename::rename,
            fact: Rename::rename,
        }
    }

    /// Like [`of_groups`](Self::of_groups), with a function for each kind of value.
    #[allow(clippy::too_many_arguments, reason = "only `protocol!` calls it")]
    pub fn guessed(
        groups: &[&[Id]],
        state: Renamer<<P::Actor as Actor>::State>,
        storage: Renamer<<P::Actor as Actor>::Storage>,
        message: Renamer<<P::Actor as Actor>::Msg>,
        timer: Renamer<<P::Actor as Actor>::Timer>,
        options: Renamer<Vec<<P::Actor as Actor>::Random>>,
        history: Renamer<P::History>,
        fact: Renamer<<P::History as History>::Fact>,
    ) -> Self {
        let groups = groups.iter().filter(|group| group.len() > 1).map(|group| group.to_vec()).collect();
        Self { groups, state, storage, message, timer, options, history, fact }
    }

    /// Sorted options, such as one for each member, stay sorted after renaming.
    pub fn renamed_options<R: Ord>(options: &[R], names: &Renaming<'_>, rename: Renamer<R>) -> Vec<R> {
        let mut renamed = Vec::with_capacity(options.len());
        let is_sorted = options.is_sorted();
        // There are few, and a sort would be compiled for each protocol.
        for option in options {
            let option = rename(option, names);
            let at = if is_sorted { renamed.partition_point(|other| *other <= option) } else { renamed.len() };
            renamed.insert(at, option);
        }
        renamed
    }
}

impl<P: Protocol> fmt::Debug for Symmetry<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Symmetry").field("groups", &self.groups).finish_non_exhaustive()
    }
}
