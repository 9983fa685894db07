//! A project on disk: its specs and profiles, and which checks are selected.
//!
//! A [`Workspace`] is a folder and the protocols of a program. [`Selection::load`] finds and reads specs in it, or builds a
//! check from [`ModelOptions`], and applies the profile. [`crate::run`] runs the result.

pub(crate) mod budget_words;
mod error;
pub(crate) mod files;
pub(crate) mod find;
pub(crate) mod index;
mod left_out;
pub(crate) mod models;
mod options;
pub(crate) mod packages;
pub(crate) mod profile;
mod properties;
pub(crate) mod recipes;
pub(crate) mod scaffold;
mod select;
mod spared;
pub(crate) mod text;
pub(crate) mod trust;
mod workspace;

pub(crate) use error::Error;
pub(crate) use options::{ModelOptions, option_of_unusual};
#[cfg(feature = "cli")]
pub(crate) use properties::PropertyNames;
pub(crate) use properties::{SelectedProperties, unknown_target};
pub use scaffold::{NewCrate, Origin, write_models};
pub(crate) use select::Purpose;
pub use select::{CheckPlan, Selection};
pub(crate) use spared::CrashRoles;
pub use workspace::Workspace;
