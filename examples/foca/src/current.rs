//! The code that is specific to foca 2.0.0.

#[path = "shared/mod.rs"]
pub(crate) mod shared;

use foca as api;
use quorate::model::ProtocolInfo;

const INFO: ProtocolInfo = ProtocolInfo::new("foca", "Membership with foca 2.0.0");

fn add_member(foca: &mut shared::Foca, name: shared::Name, runtime: &mut shared::Runtime) -> Result<(), api::Error> {
    foca.apply_many([api::Member::alive(name)].into_iter(), true, runtime)
}
