//! Which roles form the centre, after these conflicts?
//!
//! A writer and a cleaner are two roles of one node each. They call three shards:
//!
//! ```text
//! the conflicts so far                          centre             rule
//! the writer calls a shard                      writer             3
//! and the cleaner calls a shard                 writer, cleaner    3
//! and a timer of the cleaner waits for a shard  shards             1
//! ```
//!
//! 1. A role must be in the centre if a timer waits for it, or if its members talk to each other.
//! 2. A role that is called joins it, unless all its callers together are fewer. Two clients of a quorum of five are
//!    the better centre, since the order of five answers is then left open.
//! 3. Of any other two roles that talk to each other, the smaller one joins it.
//!
//! If that leaves too few leaves, a timer that waits for a single node counts as a call. So a writer that calls three caches
//! one after the other, each with a timeout, is the centre, and the caches are the leaves.
//!
//! The centre is chosen again from all conflicts, so an early guess does not keep a client in it.
//!
//! This choice decides only how fast the search is. Each round verifies that its centre has no conflict. The rounds end,
//! because a centre resolves all conflicts so far, and so each further conflict is a new one.

use quorate_system::system::{Conflict, Dependence};

/// With fewer leaves, the search would be a slower full search.
const LEAVES_MIN: usize = 2;

/// The nodes of a centre.
#[derive(Debug, PartialEq)]
pub(super) struct Hubs {
    pub(super) nodes: Vec<usize>,
    /// Whether a timer of one of them may wait for a single leaf.
    pub(super) may_await_leaves: bool,
}

/// A centre that resolves all conflicts. `roles` is indexed by node. `None` if too few leaves remain.
pub(super) fn hubs(roles: &[&str], conflicts: &[Conflict]) -> Option<Hubs> {
    [(Dependence::Timeout, false), (Dependence::Call, true)].into_iter().find_map(
        |(of_sole_timeout, may_await_leaves)| {
            let mut conflicts = conflicts.to_vec();
            for conflict in conflicts.iter_mut().filter(|it| it.dependence == Dependence::SoleTimeout) {
                conflict.dependence = of_sole_timeout;
            }
            Some(Hubs { nodes: by_rules(roles, &conflicts)?, may_await_leaves })
        },
    )
}

/// The nodes of the centre by the three rules.
fn by_rules(roles: &[&str], conflicts: &[Conflict]) -> Option<Vec<usize>> {
    let mut required = Division { roles, hubs: Vec::new() };
    for conflict in conflicts {
        if conflict.dependence == Dependence::Timeout || roles[conflict.from] == roles[conflict.to] {
            required.add_role_of(conflict.to);
        }
    }

    // Two coordinators that call each other and their workers are a star only around the callers.
    [required.clone().with_called_roles(conflicts), required]
        .into_iter()
        .map(|division| division.with_smaller_roles(conflicts).hubs)
        .find(|hubs| roles.len() - hubs.len() >= LEAVES_MIN)
}

/// A centre of whole roles. All other nodes are leaves.
#[derive(Clone)]
struct Division<'r> {
    roles: &'r [&'r str],
    hubs: Vec<usize>,
}

impl Division<'_> {
    /// Adds each role with at least as many callers as members, in whichever roles the callers are.
    fn with_called_roles(mut self, conflicts: &[Conflict]) -> Self {
        let calls = conflicts.iter().filter(|conflict| conflict.dependence == Dependence::Call);

        for call in calls.clone() {
            let to_same_role = calls.clone().filter(|other| self.roles[other.to] == self.roles[call.to]);
            let calling: Vec<&str> = to_same_role.filter(|it| self.is_open(it)).map(|it| self.roles[it.from]).collect();
            let caller_count = self.roles.iter().filter(|role| calling.contains(role)).count();

            if caller_count >= self.role_size(call.to) {
                self.add_role_of(call.to);
            }
        }
        self
    }

    /// Adds the smaller role of each open conflict, or the receiver if the sizes are equal.
    fn with_smaller_roles(mut self, conflicts: &[Conflict]) -> Self {
        for conflict in conflicts {
            if self.is_open(conflict) {
                let is_sender_smaller = self.role_size(conflict.from) < self.role_size(conflict.to);
                self.add_role_of(if is_sender_smaller { conflict.from } else { conflict.to });
            }
        }
        self
    }

    /// Whether both nodes are still leaves.
    fn is_open(&self, conflict: &Conflict) -> bool {
        !self.hubs.contains(&conflict.from) && !self.hubs.contains(&conflict.to)
    }

    fn role_size(&self, node: usize) -> usize {
        self.roles.iter().filter(|role| **role == self.roles[node]).count()
    }

    fn add_role_of(&mut self, node: usize) {
        if !self.hubs.contains(&node) {
            self.hubs.extend((0..self.roles.len()).filter(|other| self.roles[*other] == self.roles[node]));
        }
    }
}

#[cfg(test)]
mod tests {
    use quorate_system::system::Dependence::{Call, Message, SoleTimeout, Timeout};

    use super::*;

    fn centre(roles: &str, conflicts: &[(usize, Dependence, usize)]) -> Option<Vec<usize>> {
        let conflicts = conflicts.iter().map(|&(from, dependence, to)| Conflict { from, to, dependence });
        hubs(&Vec::from_iter(roles.split(' ')), &Vec::from_iter(conflicts)).map(|hubs| hubs.nodes)
    }

    #[test]
    fn a_timer_waits_for_a_single_leaf_only_if_there_is_no_other_centre() {
        let roles = "db writer cache cache";
        assert_eq!(centre(roles, &[(1, SoleTimeout, 2)]), Some(vec![2, 3]));
        assert_eq!(centre(roles, &[(2, SoleTimeout, 0), (1, SoleTimeout, 2)]), Some(vec![0, 1]));
        assert_eq!(centre(roles, &[(2, SoleTimeout, 0), (1, Timeout, 2)]), Some(vec![2, 3]));
        assert_eq!(centre(roles, &[(2, Timeout, 0), (1, Timeout, 2)]), None);
    }

    #[test]
    fn a_role_that_a_timer_awaits_replaces_its_callers() {
        let roles = "writer cleaner shard shard shard";
        assert_eq!(centre(roles, &[(0, Call, 2), (1, Call, 3)]), Some(vec![0, 1]));
        assert_eq!(centre(roles, &[(0, Call, 2), (1, Call, 3), (1, Timeout, 3)]), Some(vec![2, 3, 4]));
    }

    #[test]
    fn callers_count_together_and_other_senders_do_not() {
        let roles = "one other pair pair";
        assert_eq!(centre(roles, &[(0, Call, 2), (1, Call, 3)]), Some(vec![2, 3]));
        assert_eq!(centre(roles, &[(0, Message, 2), (1, Message, 3)]), Some(vec![0, 1]));
    }

    #[test]
    fn callers_are_the_centre_if_only_that_leaves_two_nodes() {
        let roles = "primary backup worker worker";
        assert_eq!(centre(roles, &[(0, Call, 2), (1, Call, 2), (0, Call, 1)]), Some(vec![0, 1]));
        assert_eq!(centre(roles, &[(0, Timeout, 2), (0, Call, 1)]), None);
    }
}
