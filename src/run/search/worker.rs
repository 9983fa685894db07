//! Describes the system of a check to the workers of a distributed search.

use quorate_core::cluster::{Entry, Instance, find_entry};
use quorate_core::model::Reductions;
use quorate_core::system::{Explain, PropertyCard};
use serde::{Deserialize, Serialize};

use crate::project::SelectedProperties;
use crate::spec::CheckRequest;

#[derive(Debug, Serialize, Deserialize)]
struct Job {
    instance: Instance,
    reductions: Reductions,
    properties: Vec<String>,
    revision: Option<String>,
}

pub(super) fn describe(check: &CheckRequest, entry: &dyn Entry, properties: &[PropertyCard]) -> String {
    let properties = properties.iter().map(|card| card.name.clone()).collect();
    let revision = entry.revision(&check.instance);
    let job = Job { instance: check.instance.to_instance(), reductions: check.reductions, properties, revision };
    serde_json::to_string(&job).expect("a job is plain data")
}

/// Builds the system that [`describe`] has described.
#[cfg_attr(not(feature = "cli"), allow(dead_code, reason = "only the command `worker` calls it"))]
pub(crate) fn build(catalogue: &[&dyn Entry], job: &str) -> Result<Box<dyn Explain>, String> {
    let Job { instance, reductions, properties, revision } =
        serde_json::from_str(job).map_err(|error| error.to_string())?;
    let entry = find_entry(catalogue, &instance.protocol);
    let entry = entry.ok_or("the protocol is unknown; a worker needs `--load FILE` for a model in a file")?;
    if entry.revision(&instance) != revision {
        return Err(format!(
            "its {} differs from that of the run; use the same files and interpreter",
            instance.protocol
        ));
    }
    Ok(SelectedProperties::new(entry, properties).build_reduced(&instance, reductions)?)
}
