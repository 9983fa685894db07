//! The members of a cluster, by role.

use stateright::actor::Id;

/// The members of a cluster, in the order of their ids, each with a role and a name.
///
/// A role with one member gives it its own name (`coordinator`); a role with several numbers them (`acceptor0`,
/// `acceptor1`).
#[derive(Clone, Debug)]
pub struct Roster<A> {
    members: Vec<Member<A>>,
}

/// One member of a cluster.
#[derive(Clone, Debug)]
pub struct Member<A> {
    /// Its role in the protocol.
    pub role: &'static str,
    /// Its name in reports.
    pub name: String,
    /// Its code.
    pub actor: A,
}

impl<A> Default for Roster<A> {
    fn default() -> Self {
        Self::new()
    }
}

impl<A> Roster<A> {
    /// A roster without members.
    pub fn new() -> Self {
        Self { members: Vec::new() }
    }

    /// Adds the members of a role. They get the next ids.
    ///
    /// # Panics
    /// If the role exists already.
    #[must_use]
    pub fn role(self, role: &'static str, actors: impl IntoIterator<Item = A>) -> Self {
        self.with_role(role, actors.into_iter().collect())
    }

    fn with_role(mut self, role: &'static str, actors: Vec<A>) -> Self {
        assert!(self.members.iter().all(|member| member.role != role), "role {role} exists already");
        let first = self.members.len();
        let count = actors.len();
        for actor in actors {
            self.members.push(Member { role, name: member_name(role, self.members.len() - first, count), actor });
        }
        self
    }

    /// Gives the members these names, in the order of their ids.
    pub fn named(mut self, names: &[String]) -> Self {
        self.members.iter_mut().zip(names).for_each(|(member, name)| member.name.clone_from(name));
        self
    }

    /// All members, in the order of their ids.
    pub fn members(&self) -> &[Member<A>] {
        &self.members
    }

    /// How many members there are.
    pub fn len(&self) -> usize {
        self.members.len()
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// The name of a member, if there is one with this id.
    pub fn name(&self, id: Id) -> Option<&str> {
        self.members.get(usize::from(id)).map(|member| member.name.as_str())
    }

    /// The roles, in order.
    pub fn roles(&self) -> Vec<&'static str> {
        let mut roles: Vec<&'static str> = self.members.iter().map(|member| member.role).collect();
        roles.dedup();
        roles
    }
}

fn member_name(role: &str, index: usize, count: usize) -> String {
    if count == 1 { role.to_owned() } else { format!("{role}{index}") }
}
