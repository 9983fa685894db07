//! Released items of [`project`](crate::project).

use std::path::PathBuf;

use super::check::{Check, released};
use crate::cluster::Entry;
use crate::project::{CheckPlan, Error, ModelOptions, Selection, Workspace};
use crate::spec::Profile;

/// The checks that a [`Selection`] has found, with their limits applied.
#[non_exhaustive]
pub struct Selected<'a> {
    /// The checks, in order.
    pub checks: Vec<Check>,
    /// The settings that apply.
    pub profile: Profile,
    /// The files that were read.
    pub inputs: Vec<PathBuf>,
    /// Set if the target is a protocol and not a spec.
    pub model: Option<ModelOptions>,
    /// It has the protocols. Callers may have changed the other fields since.
    pub(super) plan: CheckPlan<'a>,
}

impl Selected<'_> {
    /// The protocol of one of the checks, with the selected properties.
    pub fn entry(&self, check: &Check) -> &dyn Entry {
        self.plan.entry(&check.into())
    }
}

impl Selection {
    /// Finds and reads the checks. `note` receives remarks for the user.
    ///
    /// # Errors
    /// If a name is unknown, a file cannot be read or has mistakes, or no check is selected.
    pub fn load<'a>(&self, workspace: Workspace<'a>, note: &mut dyn FnMut(&str)) -> Result<Selected<'a>, Error> {
        let mut plan = self.plan(workspace, note)?;
        let checks = released(std::mem::take(&mut plan.checks));
        let inputs = std::mem::take(&mut plan.inputs);
        Ok(Selected { checks, profile: plan.profile.clone(), inputs, model: plan.model.clone(), plan })
    }
}
