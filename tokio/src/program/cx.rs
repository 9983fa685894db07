//! A node's connection to the search.

use std::fmt;
use std::future::poll_fn;
use std::panic::Location;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Poll;

use quorate::Id;
use quorate::system::Value;
use serde::Serialize;
use tokio::sync::oneshot;

use super::{Cx, Program, ReplyOf, RequestOf, SetupOf, SharedOf};
use crate::message::{Caller, Saved};
use crate::task::{Shared, Site, mark, refuse_at};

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
    pub(crate) fn new(setup: &Arc<SetupOf<P>>, saved: Saved<P::Disk>, is_restart: bool) -> Self {
        let shared = Shared::new(saved, is_restart, setup.failures);
        Self { setup: Arc::clone(setup), shared: Arc::new(Mutex::new(shared)), is_restart }
    }

    /// The index of this node.
    #[track_caller]
    pub fn me(&self) -> usize {
        here();
        self.setup.me
    }

    /// Its role.
    #[track_caller]
    pub fn role(&self) -> &'static str {
        here();
        self.setup.role
    }

    /// Its name in reports, such as `client0`.
    pub fn name(&self) -> &str {
        &self.setup.name
    }

    /// The parameters of the check.
    #[track_caller]
    pub fn params(&self) -> &P::Params {
        here();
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
    #[track_caller]
    pub fn store(&self, index: usize) -> usize {
        let count = self.setup.store_count;
        assert!(index < count, "there is no store {index}: `Program::stores` returns {count}");
        let address = self.setup.node_count + index;
        self.setup.connections.add(self.setup.me, address, here());
        address
    }

    /// Sends a request, and waits for its reply. It waits forever if a fault loses one of them.
    #[track_caller]
    pub fn call(&self, to: usize, request: RequestOf<P>) -> impl Future<Output = ReplyOf<P>> {
        let reply = self.send(to, request, false);
        async { reply.await.expect("this call cannot fail") }
    }

    /// Like [`call`](Self::call), but it may fail at any moment, as often as the parameter `failures` allows.
    ///
    /// # Errors
    /// [`Failed`]: the outcome is unknown.
    #[track_caller]
    pub fn try_call(&self, to: usize, request: RequestOf<P>) -> impl Future<Output = Result<ReplyOf<P>, Failed>> {
        self.send(to, request, true)
    }

    #[track_caller]
    fn send(
        &self,
        to: usize,
        request: RequestOf<P>,
        may_fail: bool,
    ) -> impl Future<Output = Result<ReplyOf<P>, Failed>> {
        let to = self.address(to);
        let site = Location::caller();
        async move {
            mark(site);
            let reply = self.shared().call(to, request, may_fail, None);
            reply.await.map_err(|_| Failed)
        }
    }

    /// Waits for the next request. It is cancel safe.
    #[track_caller]
    pub fn accept(&self) -> impl Future<Output = (RequestOf<P>, Responder<P>)> {
        here();
        self.shared().takes_requests = true;
        self.next_request()
    }

    async fn next_request(&self) -> (RequestOf<P>, Responder<P>) {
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
            let (request, responder) = self.next_request().await;
            responder.send(handle(&mut state, request));
        }
    }

    /// Waits for a local event, which may happen at any moment. Use it for work that takes time.
    #[track_caller]
    pub fn event(&self, name: &'static str) -> impl Future<Output = ()> {
        self.event_if(name, |_| true)
    }

    /// Like [`event`](Self::event), but it happens only while `guard` is true of what the node shows.
    ///
    /// Only one task may wait for an event with this name.
    #[track_caller]
    pub fn event_if(
        &self,
        name: &'static str,
        guard: impl Fn(&P::Shown) -> bool + Send + 'static,
    ) -> impl Future<Output = ()> {
        let site = here();
        async move {
            let (sender, happened) = oneshot::channel();
            let other = self.shared().events.insert(name, (Box::new(guard), sender));
            if other.is_some_and(|(_, other)| !other.is_closed()) {
                refuse_at(site, &format!("two tasks wait for the event `{name}`: give each its own name"));
            }
            _ = happened.await;
        }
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
    #[track_caller]
    pub fn choose(&self, options: u32) -> u32 {
        here();
        assert!(options > 0, "`choose` needs at least one option");
        self.shared().choose(options, &[])
    }

    /// Like [`choose`](Self::choose), with a name for each option. Reports show the name.
    #[track_caller]
    pub fn choose_as(&self, names: &[&'static str]) -> usize {
        here();
        assert!(!names.is_empty(), "`choose_as` needs at least one option");
        self.shared().choose(names.len() as u32, names) as usize
    }

    /// Sets what properties see of this node.
    ///
    /// Replacing a value that was set in the same step is refused, because no property could see that value.
    #[track_caller]
    pub fn show(&self, shown: P::Shown) {
        self.shared().show(shown, here());
    }

    /// Declares that the future of the *whole node* depends only on this line, on `state`, on what is shown and saved,
    /// and on the open calls. The search forgets the inputs so far, which makes a loop finite.
    ///
    /// Quorate tests the declaration after the search. If it is wrong, no property holds.
    #[track_caller]
    pub fn checkpoint(&self, state: &impl Serialize) {
        let state = Value::of(state);
        self.shared().checkpoint(here(), state);
    }

    /// What was saved last.
    pub fn disk(&self) -> P::Disk {
        self.shared().view.saved.disk.clone()
    }

    /// Changes the disk atomically.
    #[track_caller]
    pub fn save(&self, change: impl FnOnce(&mut P::Disk)) {
        here();
        let mut disk = self.disk();
        change(&mut disk);
        let mut shared = self.shared();
        shared.view.saved.disk = disk;
        shared.save();
    }

    #[track_caller]
    fn address(&self, to: usize) -> Id {
        let count = self.setup.node_count + self.setup.store_count;
        assert!(to < count, "there is no node {to} to call: the nodes are numbered from 0 to {}", count - 1);
        Id::from(to)
    }

    pub(crate) fn shared(&self) -> MutexGuard<'_, SharedOf<P>> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The caller's line. It locates a later refusal that has no line of its own.
#[track_caller]
fn here() -> Site {
    let site = Location::caller();
    mark(site);
    site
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
