//! The agent and its check. The parent module selects the version of foca, as `api`.

mod agent;
mod check;
mod protocol;
mod wire;

pub(crate) use self::agent::{Foca, Name, Runtime};
pub(crate) use self::protocol::Swim;
use super::{INFO, add_member, api};
