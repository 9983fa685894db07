//! An instance that can be read, and changed only through its request.
//!
//! ```text
//! let larger = check.instance.edit(entry, |request| request.params.insert(name, value));
//! let lossy = check.instance.edit_environment(entry, |environment| environment.loss.total = Budget::AtMost(1));
//! ```
//!
//! `larger` has the time and the faults that the model declares for the new value. If the model has no such instance, the
//! result is *refused*, and so is every search of it.

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use quorate_core::cluster::{Entry, Instance};
use quorate_core::model::Environment;
use quorate_core::settle::with_tick;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::defaults::{Described, ModelDefaults, describe};
use super::given::GivenTime;
use super::request::InstanceRequest;

/// The instance of a check.
#[derive(Clone)]
pub struct Resolved {
    instance: Instance,
    source: Source,
}

/// Where an instance comes from.
#[derive(Clone)]
enum Source {
    Request(Arc<InstanceRequest>, Arc<ModelDefaults>),
    /// A run, a share or a program has supplied it whole.
    Recorded,
    /// The model has no instance for the request, for this reason. The environment means nothing.
    Refused(Arc<InstanceRequest>, String),
}

impl Resolved {
    /// Resolves a request to the protocol with this name. `defaults` are those for its parameters and deviations.
    pub(super) fn of(protocol: &str, request: InstanceRequest, defaults: &Arc<ModelDefaults>) -> Self {
        match request.environment(defaults) {
            Ok(environment) => Self {
                instance: instance_of(protocol, &request, environment),
                source: Source::Request(Arc::new(request), Arc::clone(defaults)),
            },
            Err(misfit) => Self::refused(protocol, request, misfit.to_string()),
        }
    }

    /// Resolves a request by what its model has answered for its parameters and deviations.
    pub(crate) fn by_answer(protocol: &str, request: InstanceRequest, described: &Described) -> Self {
        match described {
            Ok(defaults) => Self::of(protocol, request, defaults),
            Err(reason) => Self::refused(protocol, request, reason.clone()),
        }
    }

    /// Takes an instance that was stored. Clippy forbids any other use, because it
    /// would get around the request.
    pub(crate) fn recorded(instance: Instance) -> Self {
        Self { instance, source: Source::Recorded }
    }

    pub(super) fn refused(protocol: &str, request: InstanceRequest, reason: String) -> Self {
        let environment =
            Environment { assume: request.assumptions.clone().unwrap_or_default(), ..Environment::default() };
        let instance = instance_of(protocol, &request, environment);
        Self { instance, source: Source::Refused(Arc::new(request), reason) }
    }

    /// Why the model has no such instance.
    pub(crate) fn refusal(&self) -> Option<&str> {
        if let Source::Refused(_, reason) = &self.source { Some(reason) } else { None }
    }

    /// Whether the user has said what happens to an ignored message.
    pub(crate) fn states_no_op(&self) -> bool {
        matches!(&self.source, Source::Request(request, _) if request.no_op.is_some())
    }

    /// The plain instance, for a trace or a report.
    pub fn to_instance(&self) -> Instance {
        self.instance.clone()
    }

    /// What the model declares for its parameters and deviations.
    pub(crate) fn defaults(&self, entry: &dyn Entry) -> Described {
        match &self.source {
            Source::Request(_, defaults) => Ok(Arc::clone(defaults)),
            Source::Refused(_, reason) => Err(reason.clone()),
            Source::Recorded => describe(entry, &self.params, &self.deviations),
        }
    }

    /// What was given. Of a recorded instance, that is taken to be whatever differs from the model's defaults.
    pub(crate) fn request(&self, entry: &dyn Entry) -> InstanceRequest {
        if let Source::Request(request, _) | Source::Refused(request, _) = &self.source {
            return InstanceRequest::clone(request);
        }
        match self.defaults(entry) {
            Ok(defaults) => InstanceRequest::inferred(&self.instance, &defaults),
            Err(_) => InstanceRequest {
                params: self.params.clone(),
                deviations: self.deviations.clone(),
                ..InstanceRequest::default()
            },
        }
    }

    /// The instance of a changed request.
    pub fn edit<T>(&self, entry: &dyn Entry, change: impl FnOnce(&mut InstanceRequest) -> T) -> Self {
        let mut request = self.request(entry);
        change(&mut request);

        let has_same_defaults = request.params == self.params && request.deviations == self.deviations;
        match &self.source {
            Source::Request(_, defaults) if has_same_defaults => Self::of(&self.protocol, request, defaults),
            _ => {
                let described = describe(entry, &request.params, &request.deviations);
                Self::by_answer(&self.protocol, request, &described)
            }
        }
    }

    /// The instance of a request that also gives each setting which `change` changes.
    pub fn edit_environment(&self, entry: &dyn Entry, change: impl FnOnce(&mut Environment)) -> Self {
        // This instance may have a shorter tick than its request.
        let present = self.edit(entry, |_| ());
        let Ok(defaults) = present.defaults(entry) else { return present };

        let mut wanted = present.environment.clone();
        change(&mut wanted);
        present.edit(entry, |request| request.give_differences(&wanted, &present.environment, &defaults))
    }

    /// The same instance, without the parameters that only repeat their defaults.
    #[cfg(feature = "explorer")]
    pub(crate) fn without_default_values(&self, parameters: &[quorate_core::model::Parameter]) -> Self {
        let mut plain = self.clone();
        for parameter in parameters {
            if plain.params.get(parameter.name) == Some(&parameter.domain.default_value()) {
                plain.instance.params.shift_remove(parameter.name);
            }
        }
        plain
    }

    /// Whether a spec or a command has set the length of a tick.
    pub(crate) fn has_given_tick(&self) -> bool {
        let Source::Request(request, _) = &self.source else { return false };
        matches!(request.time, Some(GivenTime::Table(table)) if table.tick_ms.is_some())
    }

    /// The same durations in shorter ticks. The request stays, because a search of it finds that it needs this tick.
    ///
    /// Returns `None` unless the new tick divides the old one, so that each duration is still a whole number of ticks.
    pub(crate) fn with_needed_tick(&self, tick_ms: u32) -> Option<Self> {
        let own_ms = self.environment.timing()?.tick_ms;
        if tick_ms >= own_ms || !own_ms.is_multiple_of(tick_ms) {
            return None;
        }

        let environment = with_tick(&self.environment, tick_ms)?;
        Some(Self { instance: Instance { environment, ..self.to_instance() }, source: self.source.clone() })
    }
}

fn instance_of(protocol: &str, request: &InstanceRequest, environment: Environment) -> Instance {
    let InstanceRequest { params, deviations, .. } = request;
    Instance { protocol: protocol.to_owned(), params: params.clone(), deviations: deviations.clone(), environment }
}

impl Deref for Resolved {
    type Target = Instance;

    fn deref(&self) -> &Instance {
        &self.instance
    }
}

/// Two requests may mean the same instance.
impl PartialEq for Resolved {
    fn eq(&self, other: &Self) -> bool {
        self.instance == other.instance
    }
}

/// Shares store a hash of this text, so it must not change.
impl fmt::Debug for Resolved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Instance { protocol, params, deviations, environment } = &self.instance;
        f.debug_struct("Instance")
            .field("protocol", protocol)
            .field("params", params)
            .field("deviations", deviations)
            .field("environment", &environment.for_digest())
            .finish()
    }
}

impl Serialize for Resolved {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.instance.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Resolved {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self { instance: Instance::deserialize(deserializer)?, source: Source::Recorded })
    }
}
