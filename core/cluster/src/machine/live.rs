//! Real nodes that are kept between handler calls.
//!
//! A handler normally rebuilds its node from the inputs that are stored with its state. These can be the inputs of a
//! twin. Within [`alive`], a handler instead continues with the node that the previous call on this thread left.

use std::any::Any;
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use quorate_system::system::Value;
use stateright::actor::Id;

use super::inputs::{Given, Input, Inputs};
use super::{IoOf, Machine};

/// A node and the inputs that it has handled.
pub(super) struct Run<M: Machine> {
    pub(super) machine: M,
    pub(super) me: Id,
    /// `None` if the node must be rebuilt.
    pub(super) node: Option<M::Node>,
    pub(super) io: IoOf<M>,
    pub(super) inputs: Inputs<M>,
}

impl<M: Machine> Run<M> {
    /// Replays the inputs if there is no node.
    pub(super) fn rebuild(&mut self) {
        let Self { machine, me, node, io, inputs } = self;
        if node.is_none() {
            io.replay(|io| inputs.in_order().into_iter().for_each(|given| give(machine, *me, node, given, io)));
        }
    }
}

/// Calls the user's code.
pub(super) fn give<M: Machine>(machine: &M, me: Id, node: &mut Option<M::Node>, given: &Given<M>, io: &mut IoOf<M>) {
    io.start_step(&given.draws);
    let mut boot = |is_restart, disk| {
        io.is_restart = is_restart;
        Some(machine.boot(me, disk, io))
    };
    match (&given.input, node) {
        (Input::Boot, node) => *node = boot(false, None),
        (Input::Restart(disk), node) => *node = boot(true, disk.as_ref()),
        (Input::Message(from, message), Some(node)) => machine.receive(node, *from, message, io),
        (Input::Timer(timer), Some(node)) => machine.fire(node, timer, io),
        (_, None) => unreachable!("the first input is the boot"),
    }
}

trait AnyRun: Any {
    fn inputs(&self) -> Vec<Value>;
    fn fingerprint(&mut self) -> Option<String>;
    fn is_dumped(&self) -> bool;
}

impl<M: Machine> AnyRun for Run<M> {
    fn inputs(&self) -> Vec<Value> {
        self.inputs.values()
    }

    fn is_dumped(&self) -> bool {
        M::IS_DUMPED
    }

    fn fingerprint(&mut self) -> Option<String> {
        self.rebuild();
        // There is no node while its boot waits for a random number.
        self.node.as_ref().map_or(Some(String::new()), |node| self.machine.fingerprint(node))
    }
}

/// Indexed by node.
type Nodes = Vec<Option<Box<dyn AnyRun>>>;

thread_local! {
    /// `None` outside of [`alive`].
    static NODES: RefCell<Option<Nodes>> = const { RefCell::new(None) };
}

/// Calls `run`, and keeps real nodes between the handler calls that it makes.
pub(crate) fn alive<T>(run: impl FnOnce() -> T) -> T {
    /// Restores the previous nodes, even if `run` panics.
    struct Restore(Option<Nodes>);
    impl Drop for Restore {
        fn drop(&mut self) {
            NODES.set(self.0.take());
        }
    }
    let _restore = Restore(NODES.replace(Some(Nodes::new())));
    run()
}

/// The inputs that a kept node has handled since it booted; `None` if no such node is kept.
pub(crate) fn live_inputs(node: usize) -> Option<Vec<Value>> {
    NODES.with_borrow(|nodes| Some(nodes.as_ref()?.get(node)?.as_ref()?.inputs()))
}

/// The [fingerprint](Machine::fingerprint) of a kept node, if it has one.
pub(crate) fn live_fingerprint(node: usize) -> Option<String> {
    NODES.with_borrow_mut(|nodes| nodes.as_mut()?.get_mut(node)?.as_mut()?.fingerprint())
}

/// Whether a kept node [is observed by a dump](Machine::IS_DUMPED); `None` if no such node is kept.
pub(crate) fn live_is_dumped(node: usize) -> Option<bool> {
    NODES.with_borrow(|nodes| Some(nodes.as_ref()?.get(node)?.as_ref()?.is_dumped()))
}

/// Removes a kept node and returns it.
pub(super) fn take<M: Machine>(node: usize) -> Option<Box<Run<M>>> {
    let run: Box<dyn Any> = NODES.with_borrow_mut(|nodes| nodes.as_mut()?.get_mut(node)?.take())?;
    run.downcast().ok()
}

/// Runs a step, and keeps the node for the next handler call. Outside of [`alive`] it drops the node.
///
/// If the step panics, only the inputs are kept, so that a report can list them.
pub(super) fn keep_after<M: Machine, T>(node: usize, mut run: Box<Run<M>>, step: impl FnOnce(&mut Run<M>) -> T) -> T {
    let outcome = catch_unwind(AssertUnwindSafe(|| step(&mut run)));
    if outcome.is_err() {
        run.node = None;
    }
    NODES.with_borrow_mut(|nodes| {
        if let Some(nodes) = nodes {
            nodes.resize_with(nodes.len().max(node + 1), || None);
            nodes[node] = Some(run);
        }
    });
    outcome.unwrap_or_else(|panic| resume_unwind(panic))
}
