//! Which nodes does `--crashes 1` crash?
//!
//! Suppose that a protocol has the roles `server`, `monitor` and `client`, and [spares](crate::program::Spared) the monitor:
//!
//! | given | may crash |
//! |---|---|
//! | `--crashes 1` | `server`, `client` |
//! | `--crashes 1,monitor` | `monitor` |
//! | `--crashes 1,server,monitor,client`, or `crashes = 1` in a spec | all |
//!
//! If every role is spared, `--crashes 1` can only mean those roles. They crash, and the report has a note.

use quorate_core::cluster::Entry;

use crate::program;
use crate::spec::CheckRequest;

/// The roles with nodes of an instance in which some may crash, and of which some are spared.
pub(crate) struct CrashRoles {
    pub(crate) spared: Vec<String>,
    others: Vec<String>,
}

impl CrashRoles {
    /// `None` if the check has no crashes, or its protocol spares no role.
    pub(crate) fn of(check: &CheckRequest, entry: &dyn Entry) -> Option<Self> {
        let declared = program::spared_roles(&check.instance);
        if declared.is_empty() || !check.instance.environment.crashes.total.allows_any() {
            return None;
        }

        let defaults = check.instance.defaults(entry).ok()?;
        let present = defaults.roles.iter().filter(|(_, count)| *count > 0).map(|(role, _)| (*role).to_owned());
        let (spared, others): (Vec<_>, Vec<_>) = present.partition(|role| declared.contains(&role.as_str()));
        (!spared.is_empty()).then_some(Self { spared, others })
    }

    /// The roles that a command line must name, so that every node may crash.
    pub(super) fn all(&self) -> Vec<String> {
        [&self.others[..], &self.spared].concat()
    }

    /// Whether the protocol models no crash at all.
    pub(crate) fn are_all_spared(&self) -> bool {
        self.others.is_empty()
    }

    /// Whether exactly the spared roles are left out of the crashes of a check.
    pub(crate) fn are_spared_in(&self, check: &CheckRequest) -> bool {
        !self.are_all_spared() && check.instance.environment.crashes.of_roles == self.others
    }
}

/// The check that a command line means, given the check that the same words would be in a spec.
pub(super) fn as_on_command_line(check: CheckRequest, entry: &dyn Entry) -> CheckRequest {
    let Some(roles) = CrashRoles::of(&check, entry) else { return check };
    let named = &check.instance.environment.crashes.of_roles;

    let crashing = if roles.all().iter().all(|role| named.contains(role)) {
        // This is the instance of a spec that names no role.
        Vec::new()
    } else if named.is_empty() && !roles.are_all_spared() {
        roles.others
    } else {
        return check;
    };

    let instance = check.instance.edit_environment(entry, |environment| environment.crashes.of_roles = crashing);
    CheckRequest { instance, ..check }
}
