//! A node's connection to the search.

use std::fmt;
use std::future::poll_fn;
use std::panic::Location;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Poll;

use quorate::Id;
use quorate::model::Deviations;
use quorate::system::Value;
use serde::Serialize;
use tokio::sync::oneshot;

use super::shared::Shared;
use crate::message::{Caller, Saved};
use crate::program::{Program, ReplyOf, RequestOf};

/// What a node knows from the start.
pub(crate) struct Setup<P: Program> {
    pub(crate) me: usize,
    pub(crate) role: &'static str,
    pub(crate) name: String,
    pub(crate) params: P::Params,
    pub(crate) failures: usize,
    pub(crate) deviations: Deviations<P::Deviation>,
    /// The number of nodes that run the program. The stores have the next ids.
    pub(crate) node_count: usize,
    pub(crate) store_count: usize,
}

/// The error of [`Cx::try_call`]. The request may have arrived, may arrive later, or may never arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Failed;

impl fmt::Display for Failed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the call failed, and its outcome is unknown")
    }
}

impl std::error::Error for Failed {}

/// A node's connection to the other nodes, its disk and the properties. Clone it for other tasks.
pub struct Cx<P: Program> {
    setup: Arc<Setup<P>>,
    shared: Arc<Mutex<Shared<P>>>,
    is_restart: bool,
}

impl<P: Program> Clone for Cx<P> {
    fn clone(&self) -> Self {
        Self { setup: Arc::clone(&self.setup), shared: Arc::clone(&self.shared), is_restart: self.is_restart }
    }
}

impl<P: Program> fmt::Debug for Cx<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Cx").field(&self.name()).finish()
    }
}

impl<P: Program> Cx<P> {
    pub(super) fn new(setup: &Arc<Setup<P>>, saved: Saved<P::Disk>, is_restart: bool) -> Self {
        let shared = Shared::new(saved, is_restart, setup.failures);
        Self { setup: Arc::clone(setup), shared: Arc::new(Mutex::new(shared)), is_restart }
    }

    /// The index of this node.
    pub fn me(&self) -> usize {
        self.setup.me
    }

    /// Its role.
    pub fn role(&self) -> &'static str {
        self.setup.role
    }

    /// Its name in reports, such as `client0`.
    pub fn name(&self) -> &str {
        &self.setup.name
    }

    /// The parameters of the check.
    pub fn params(&self) -> &P::Params {
        &self.setup.params
    }

    /// Whether the check has this deviation.
    pub fn has(&self, deviation: P::Deviation) -> bool {
        self.setup.deviations.has(deviation)
    }

    /// Whether the node has started after a crash.
    pub fn is_restart(&self) -> bool {
        self.is_restart
    }

    /// The address of a store for calls. Stores are numbered from 0.
    ///
    /// # Panics
    /// If there is no such store.
    pub fn store(&self, index: usize) -> usize {
        let count = self.setup.store_count;
        assert!(index < count, "there is no store {index}: `Program::stores` returns {count}");
        self.setup.node_count + index
    }

    /// Sends a request, and waits for its reply. It waits forever if a fault loses one of them.
    pub async fn call(&self, to: usize, request: RequestOf<P>) -> ReplyOf<P> {
        let reply = self.shared().call(self.address(to), request, false, None);
        reply.await.expect("this call cannot fail")
    }

    /// Like [`call`](Self::call), but it may fail at any moment, as often as the parameter `failures` allows.
    ///
    /// # Errors
    /// [`Failed`]: the outcome is unknown.
    pub async fn try_call(&self, to: usize, request: RequestOf<P>) -> Result<ReplyOf<P>, Failed> {
        let reply = self.shared().call(self.address(to), request, true, None);
        reply.await.map_err(|_| Failed)
    }

    /// Waits for the next request. It is cancel safe.
    pub async fn accept(&self) -> (RequestOf<P>, Responder<P>) {
        poll_fn(|task| {
            let mut shared = self.shared();
            let Some((caller, request)) = shared.view.queue.pop_front() else {
                if !shared.acceptors.iter().any(|waker| waker.will_wake(task.waker())) {
                    shared.acceptors.push(task.waker().clone());
                }
                return Poll::Pending;
            };
            shared.view.accepted.insert(caller, request.clone());
            Poll::Ready((request, Responder { cx: self.clone(), caller }))
        })
        .await
    }

    /// Answers requests forever, with a checkpoint before each. `state` must be all that the node remembers.
    pub async fn serve<S: Serialize>(&self, mut state: S, mut handle: impl FnMut(&mut S, RequestOf<P>) -> ReplyOf<P>) {
        loop {
            self.checkpoint(&state);
            let (request, responder) = self.accept().await;
            responder.send(handle(&mut state, request));
        }
    }

    /// Waits for a local event, which may happen at any moment. Use it for work that takes time.
    pub async fn event(&self, name: &'static str) {
        self.event_if(name, |_| true).await;
    }

    /// Like [`event`](Self::event), but it happens only while `guard` is true of what the node shows.
    ///
    /// # Panics
    /// If another task waits for an event with this name.
    pub async fn event_if(&self, name: &'static str, guard: impl Fn(&P::Shown) -> bool + Send + 'static) {
        let (sender, happened) = oneshot::channel();
        let other = self.shared().events.insert(name, (Box::new(guard), sender));
        let is_alone = other.is_none_or(|(_, other)| other.is_closed());
        assert!(is_alone, "two tasks wait for the event `{name}`: give each its own name");
        _ = happened.await;
    }

    /// Waits until all other tasks of the node wait: the end of this step, or of the next one if it has already
    /// returned in this step. Use it to observe a library that runs its own tasks.
    pub async fn idle(&self) {
        let (sender, idle) = oneshot::channel();
        self.shared().idlers.push(sender);
        _ = idle.await;
    }

    /// A number below `options`. The search tries each.
    ///
    /// # Panics
    /// If `options` is 0.
    pub fn choose(&self, options: u32) -> u32 {
        assert!(options > 0, "`choose` needs at least one option");
        self.shared().choose(options, &[])
    }

    /// Like [`choose`](Self::choose), with a name for each option. Reports show the name.
    pub fn choose_as(&self, names: &[&'static str]) -> usize {
        assert!(!names.is_empty(), "`choose_as` needs at least one option");
        self.shared().choose(names.len() as u32, names) as usize
    }

    /// Sets what properties see of this node.
    ///
    /// # Panics
    /// If it replaces a value that was set in the same step, because no property could see that value.
    pub fn show(&self, shown: P::Shown) {
        self.shared().show(shown);
    }

    /// Declares that the future of the *whole node* depends only on this line, on `state`, on what is shown and saved,
    /// and on the open calls. The search forgets the inputs so far, which makes a loop finite.
    ///
    /// Quorate tests the declaration after the search. If it is wrong, no property holds.
    #[track_caller]
    pub fn checkpoint(&self, state: &impl Serialize) {
        let state = Value::of(state);
        self.shared().checkpoint(Location::caller(), state);
    }

    /// What was saved last.
    pub fn disk(&self) -> P::Disk {
        self.shared().view.saved.disk.clone()
    }

    /// Changes the disk atomically.
    pub fn save(&self, change: impl FnOnce(&mut P::Disk)) {
        let mut disk = self.disk();
        change(&mut disk);
        let mut shared = self.shared();
        shared.view.saved.disk = disk;
        shared.save();
    }

    fn address(&self, to: usize) -> Id {
        let count = self.setup.node_count + self.setup.store_count;
        assert!(to < count, "there is no node {to} to call: the nodes are numbered from 0 to {}", count - 1);
        Id::from(to)
    }

    pub(crate) fn shared(&self) -> MutexGuard<'_, Shared<P>> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Answers one request. If it is dropped, the caller gets no reply.
pub struct Responder<P: Program> {
    cx: Cx<P>,
    caller: Caller,
}

impl<P: Program> Responder<P> {
    /// The index of the node that has called.
    pub fn caller(&self) -> usize {
        self.caller.node()
    }

    /// Sends the reply.
    pub fn send(self, reply: ReplyOf<P>) {
        self.cx.shared().reply(self.caller, reply);
    }
}

impl<P: Program> Drop for Responder<P> {
    fn drop(&mut self) {
        self.cx.shared().view.accepted.remove(&self.caller);
    }
}
