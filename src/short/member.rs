//! The roles of a protocol as one stateright actor.

use std::borrow::Cow;
use std::sync::Arc;

use quorate_core::model::{Cause, Node, Step};
use stateright::actor::{Actor, Id, Out};

use super::context::{Context, Input, Roles};

/// The actor of a protocol whose roles are declared with fields. The id of a node decides its role.
#[derive(Clone, Debug)]
pub struct Member<P>(Arc<P>);

impl<P: Roles> Member<P> {
    /// The actor of every node of this instance.
    pub fn new(protocol: &P) -> Self {
        Self(Arc::new(protocol.clone()))
    }

    /// stateright takes any write to the state for a change, so an equal state is not written.
    fn step(&self, id: Id, sender: Option<Id>, state: &mut Cow<'_, P::State>, input: Input<P>, out: &mut Out<Self>) {
        let mut next = P::State::clone(state);
        out.append(&mut Context::run(&*self.0, id, sender, &mut next, input).0);
        if next != **state {
            *state = Cow::Owned(next);
        }
    }
}

impl<P: Roles> Actor for Member<P> {
    type Msg = P::Msg;
    type Timer = P::Timer;
    type State = P::State;
    type Storage = P::Saved;
    type Random = P::Choice;

    fn on_start(&self, id: Id, saved: &Option<P::Saved>, out: &mut Out<Self>) -> P::State {
        let mut state = restored(&*self.0, id, saved.as_ref());
        out.append(&mut Context::run(&*self.0, id, None, &mut state, Input::Start).0);
        state
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, P::State>, src: Id, msg: P::Msg, out: &mut Out<Self>) {
        self.step(id, Some(src), state, Input::Msg(msg), out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, P::State>, timer: &P::Timer, out: &mut Out<Self>) {
        self.step(id, None, state, Input::Timer(timer.clone()), out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, P::State>, choice: &P::Choice, out: &mut Out<Self>) {
        self.step(id, None, state, Input::Choice(choice.clone()), out);
    }
}

/// The state with which a node starts or restarts.
fn restored<P: Roles>(protocol: &P, id: Id, saved: Option<&P::Saved>) -> P::State {
    let mut state = protocol.initial_state(id);
    if let Some(saved) = saved {
        P::restore(&mut state, saved.clone());
    }
    state
}

/// The state of a node or, while it is down, the state with which it would restart.
#[doc(hidden)]
pub fn current<'a, P: Roles>(protocol: &P, node: &Node<'a, Member<P>>) -> Cow<'a, P::State> {
    node.state.map_or_else(|| Cow::Owned(restored(protocol, node.id, node.storage)), Cow::Borrowed)
}

/// The facts that a step records. An actor has no command for them, so the handler runs again.
///
/// The save is the first effect of a step. So a step that a crash interrupts has either no effect, and is not observed,
/// or has saved what the whole handler computed.
#[doc(hidden)]
pub fn facts<P: Roles>(protocol: &P, step: &Step<'_, Member<P>>) -> Vec<P::Fact> {
    let (sender, input) = match step.cause {
        Cause::Crash => return Vec::new(),
        Cause::Start | Cause::Restart => (None, Input::Start),
        Cause::Deliver { src, msg } => (Some(src), Input::Msg(msg.clone())),
        Cause::Timeout(timer) => (None, Input::Timer(timer.clone())),
        Cause::Choose(choice) => (None, Input::Choice(choice.clone())),
    };
    let mut state = step.before.cloned().unwrap_or_else(|| restored(protocol, step.node, step.stored_before));
    Context::run(protocol, step.node, sender, &mut state, input).1
}

/// One tick of a node's clock.
#[doc(hidden)]
pub fn tick<P: Roles>(protocol: &P, id: Id, state: &mut P::State) {
    let (effects, _) = Context::run(protocol, id, None, state, Input::Tick);
    assert!(effects.is_empty(), "`on_tick` changes a saved field");
}
