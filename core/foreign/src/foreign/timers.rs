//! Timers that are set again. Such a timer starts over, so it need not fire, but no state of stateright shows that.

use quorate_system::system::{FairInstance, TimerClaims};
use stateright::Model;

use super::presenter::Presenter;

/// The claims of a state, from the model's own code. `taken_by` has the instance of each transition.
pub(super) fn timer_claims<M: Model<State: PartialEq>>(
    model: &M,
    presenter: &dyn Presenter<M>,
    state: &M::State,
    taken_by: &[FairInstance],
    instance_of: &dyn Fn(&M::Action) -> FairInstance,
) -> TimerClaims {
    let mut claims = TimerClaims::default();
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    for action in actions {
        let timers: Vec<_> = presenter.renewed(model, state, &action).iter().map(instance_of).collect();
        if timers.is_empty() {
            continue;
        }
        let instance = instance_of(&action);
        if model.next_state(state, action).as_ref() == Some(state) {
            claims.postponed.extend(timers);
            continue;
        }
        for index in (0..taken_by.len()).filter(|index| taken_by[*index] == instance) {
            claims.renewed.extend(timers.iter().map(|timer| (index, *timer)));
        }
    }
    claims
}
