//! The roles of a protocol as one stateright actor.

use std::borrow::Cow;
use std::sync::Arc;

use quorate_cluster::model::{Cause, Node, Step};
use quorate_system::running::starting;
use stateright::actor::{Actor, Id, Out};

use super::context::{Context, Input, Origin, Roles};

/// The actor of a protocol whose roles are declared with fields. The id of a node decides its role.
#[derive(Clone, Debug)]
pub struct Member<P> {
    protocol: Arc<P>,
    /// The type of the role, by which the explorer finds its handlers.
    name: &'static str,
}

impl<P: Roles> Member<P> {
    /// The actor of every node of this instance.
    pub fn new(protocol: &P) -> Self {
        Self { protocol: Arc::new(protocol.clone()), name: "" }
    }

    /// The same actor, for the role whose type has this name.
    #[doc(hidden)]
    #[must_use]
    pub fn named(&self, name: &'static str) -> Self {
        Self { protocol: Arc::clone(&self.protocol), name }
    }

    /// stateright takes any write to the state for a change, so an equal state is not written.
    fn step(&self, id: Id, origin: Origin<'_, P>, state: &mut Cow<'_, P::State>, input: Input<P>, out: &mut Out<Self>) {
        let mut next = P::State::clone(state);
        out.append(&mut Context::run(&*self.protocol, id, origin, &mut next, input).0);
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

    fn name(&self) -> String {
        self.name.to_owned()
    }

    fn on_start(&self, id: Id, saved: &Option<P::Saved>, out: &mut Out<Self>) -> P::State {
        let mut state = restored(&*self.protocol, id, saved.as_ref());
        out.append(&mut Context::run(&*self.protocol, id, Origin::Start(saved.as_ref()), &mut state, Input::Start).0);
        state
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, P::State>, src: Id, msg: P::Msg, out: &mut Out<Self>) {
        self.step(id, Origin::Sender(src), state, Input::Msg(msg), out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, P::State>, timer: &P::Timer, out: &mut Out<Self>) {
        self.step(id, Origin::Local, state, Input::Timer(timer.clone()), out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, P::State>, choice: &P::Choice, out: &mut Out<Self>) {
        self.step(id, Origin::Local, state, Input::Choice(choice.clone()), out);
    }
}

/// The state with which a node starts or restarts.
fn restored<P: Roles>(protocol: &P, id: Id, saved: Option<&P::Saved>) -> P::State {
    let mut state = protocol.initial_state(id);
    if let Some(saved) = saved {
        P::restore(&mut state, saved);
    }
    state
}

/// The state of a node or, while it is down, the state with which it would restart.
#[doc(hidden)]
pub fn current<'a, P: Roles>(protocol: &P, node: &Node<'a, Member<P>>) -> Cow<'a, P::State> {
    node.state.map_or_else(|| Cow::Owned(restored(protocol, node.id, node.storage)), Cow::Borrowed)
}

/// The facts that a whole step records. The commands of an actor only mark their places, so the handler runs again.
#[doc(hidden)]
pub fn facts<P: Roles>(protocol: &P, step: &Step<'_, Member<P>>) -> Vec<P::Fact> {
    let (origin, input) = match step.cause {
        Cause::Crash => return Vec::new(),
        Cause::Start | Cause::Restart => (Origin::Start(step.stored_before), Input::Start),
        Cause::Deliver { src, msg } => (Origin::Sender(src), Input::Msg(msg.clone())),
        Cause::Timeout(timer) => (Origin::Local, Input::Timer(timer.clone())),
        Cause::Choose(choice) => (Origin::Local, Input::Choice(choice.clone())),
    };
    let mut state = step.before.cloned().unwrap_or_else(|| restored(protocol, step.node, step.stored_before));
    let is_restart = matches!(step.cause, Cause::Restart);
    starting(is_restart, || Context::run(protocol, step.node, origin, &mut state, input).1)
}

/// One tick of a node's clock.
#[doc(hidden)]
pub fn tick<P: Roles>(protocol: &P, id: Id, state: &mut P::State) {
    let (effects, _) = Context::run(protocol, id, Origin::Local, state, Input::Tick);
    assert!(effects.is_empty(), "`on_tick` changes a saved field");
}
