//! Which instance does a check mean?
//!
//! What a user says is a *request*: a protocol, and the parameters, faults and settings that were given. An *instance* is
//! what one function, [`InstanceRequest::environment`], makes of a request by adding the model's defaults. Take a model
//! that declares `timing(delay=param("delay", 2))`:
//!
//! | request | instance |
//! |---|---|
//! | nothing | a delay of 2 seconds, and no faults |
//! | `-p delay=3` | a delay of 3 seconds, and no faults |
//! | `-p delay=3 --loss 1` | a delay of 3 seconds, and a lost message |
//!
//! Setting the parameter in the first instance would keep its delay of 2 seconds, and so give an instance that no command
//! means. That is why a check holds a [`Resolved`] instance, which is read-only. [`Resolved::edit`] changes its request,
//! and resolves that again.
//!
//! | file | contains |
//! |---|---|
//! | `given` | time and faults, as far as they were given |
//! | `choices`, `environment` | reading parameters and deviations; reading the network, faults and time |
//! | `defaults` | what a model says for some parameters and deviations |
//! | `request` | a request, and how it is resolved |
//! | `resolved` | an instance that remembers its request |
//! | `reading` | the instance of a check in a spec |

mod choices;
mod defaults;
mod environment;
mod given;
pub(super) mod reading;
mod request;
mod resolved;

pub(super) use self::defaults::ModelDefaults;
pub(crate) use self::defaults::{Described, describe};
pub(super) use self::environment::FAULT_KEYS;
pub(crate) use self::given::{GivenTime, TimeTable};
pub(crate) use self::reading::Inherited;
pub(crate) use self::request::{Budgets, InstanceRequest};
pub(crate) use self::resolved::Resolved;
