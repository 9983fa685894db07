//! The service: it fails and recovers.

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;

use super::message::{Commands, Health, Msg};

/// The service.
#[derive(Clone, Debug)]
pub struct Service {
    /// The largest number of outages.
    pub outages: usize,
}

/// The service's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ServiceState {
    /// Its health.
    pub health: Health,
    /// The number of outages left.
    pub outages: usize,
}

impl Role for Service {
    type Commands = Commands;
    type State = ServiceState;

    fn on_start(&self, _: Id, _: Option<&()>, out: &mut Out<Commands>) -> ServiceState {
        let me = ServiceState { health: Health::Well, outages: self.outages };
        proceed(me, out);
        me
    }

    fn on_msg(&self, _: Id, me: &mut ServiceState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        if let Msg::Call(number) = msg {
            out.send(src, Msg::Answer { number, is_well: me.health == Health::Well });
        }
    }

    fn on_random(&self, _: Id, me: &mut ServiceState, health: &Health, out: &mut Out<Commands>) {
        me.health = *health;
        me.outages -= usize::from(*health == Health::Sick);
        proceed(*me, out);
    }
}

/// A failing service recovers, and a healthy one may fail.
fn proceed(me: ServiceState, out: &mut Out<Commands>) {
    match me {
        ServiceState { health: Health::Sick, .. } => out.choose_random("falls or gets", vec![Health::Well]),
        ServiceState { outages: 0, .. } => {}
        ServiceState { .. } => out.choose_random("falls or gets", vec![Health::Sick]),
    }
}
