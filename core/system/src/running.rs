//! Which handler of a protocol each thread runs at this moment, so that one that never returns can be named.
//!
//! Handlers are called millions of times a second: a call costs two stores to a number that belongs to its thread.

use std::cell::{Cell, OnceCell};
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use parking_lot::Mutex;

use crate::cancel::Cancelled;
use crate::refusal::{Breakdown, Refusal};

/// The handlers of an actor, with the names that they have in its code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Handler {
    OnStart = 1,
    OnMsg,
    OnTimeout,
    OnRandom,
    Other,
    /// A property or an assumption. Like the next, it belongs to no node.
    Condition,
    Record,
    /// The actions of a design, which has no nodes.
    Action,
}

/// A call that has not returned yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Call {
    /// The thread and the number of the call in it: two looks see the same call exactly if this is equal.
    pub id: (usize, u32),
    /// The [`key`] of the protocol.
    pub protocol: u16,
    /// The index of the node.
    pub node: usize,
    pub handler: Handler,
}

const HANDLER_BITS: u32 = 4;
const NODE_BITS: u32 = 12;
const PROTOCOL_BITS: u32 = 16;

static THREADS: Mutex<Vec<Weak<AtomicU64>>> = Mutex::new(Vec::new());

thread_local! {
    /// Whether a panic of this thread becomes a verdict.
    static IS_CAUGHT: Cell<bool> = const { Cell::new(false) };
    /// Whether such a panic is not printed.
    static IS_QUIET: Cell<bool> = const { Cell::new(false) };
    /// Whether the `on_start` that this thread runs follows a crash.
    static IS_RESTART: Cell<bool> = const { Cell::new(false) };
    /// From below: the handler, 0 between calls; the node; the protocol; how many calls there were.
    static MINE: OnceCell<Arc<AtomicU64>> = const { OnceCell::new() };
}

/// A short number for the name of a protocol. Two protocols may share one.
pub const fn key(name: &str) -> u16 {
    let bytes = name.as_bytes();
    let mut key = 0_u16;
    let mut ix = 0;
    while ix < bytes.len() {
        key = key.wrapping_mul(31).wrapping_add(bytes[ix] as u16);
        ix += 1;
    }
    key
}

/// Notes that this thread runs a handler, for as long as the result lives.
pub fn enter(protocol: u16, node: usize, handler: Handler) -> Running {
    let word = |count: u64| {
        let node = node as u64 & ((1 << NODE_BITS) - 1);
        (((count + 1) << PROTOCOL_BITS | u64::from(protocol)) << NODE_BITS | node) << HANDLER_BITS | handler as u64
    };
    MINE.with(|mine| {
        let mine = mine.get_or_init(register);
        let count = mine.load(Ordering::Relaxed) >> (HANDLER_BITS + NODE_BITS + PROTOCOL_BITS);
        mine.store(word(count), Ordering::Relaxed);
    });
    Running { is_announced: false }
}

/// Hears of calls before they run, so that it can name one that ends the process.
#[derive(Clone, Copy)]
pub struct Listener {
    /// This thread begins a call, for the node with this name if it has one.
    pub begin: fn(Handler, Option<&str>),
    /// That call has ended.
    pub end: fn(),
}

static LISTENER: OnceLock<Listener> = OnceLock::new();
static IS_LISTENING: AtomicBool = AtomicBool::new(false);

/// Reports each call to a listener from now on. A process has only one.
pub fn listen(listener: Listener) {
    LISTENER.get_or_init(|| listener);
    IS_LISTENING.store(true, Ordering::Relaxed);
}

/// Makes calls cheap again. The listener still hears the end of those that have begun.
pub fn stop_listening() {
    IS_LISTENING.store(false, Ordering::Relaxed);
}

/// Runs `on_start`, and notes whether it follows a crash. Its arguments show that only if the node has saved something.
pub fn starting<T>(is_restart: bool, on_start: impl FnOnce() -> T) -> T {
    /// Restores the previous value, even if the handler panics.
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_RESTART.set(self.0);
        }
    }
    let _restore = Restore(IS_RESTART.replace(is_restart));
    on_start()
}

/// Whether this thread is [`starting`] a node after a crash.
pub fn is_restart() -> bool {
    IS_RESTART.get()
}

/// Runs code of a protocol that may panic.
///
/// # Errors
/// The panic or the refusal.
#[inline]
pub fn attempt<T>(run: impl FnOnce() -> T) -> Result<T, Breakdown> {
    let before = IS_CAUGHT.replace(true);
    let outcome = catch_unwind(AssertUnwindSafe(run));
    IS_CAUGHT.set(before);
    outcome.map_err(|payload| match payload.downcast::<Refusal>() {
        Ok(refusal) => Breakdown::Refusal(*refusal),
        Err(payload) if payload.is::<Cancelled>() => std::panic::resume_unwind(payload),
        Err(payload) => Breakdown::Panic(message(&*payload)),
    })
}

/// Runs work that a [`Refusal`] may end outside of any call of the model, as when a step cannot be repeated.
///
/// # Errors
/// That refusal. A panic is passed on.
pub fn unless_refused<T>(work: impl FnOnce() -> T) -> Result<T, Refusal> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|payload| match payload.downcast::<Refusal>() {
        Ok(refusal) => *refusal,
        Err(payload) => std::panic::resume_unwind(payload),
    })
}

/// Like [`attempt`], for callers that only report the failure.
///
/// # Errors
/// The message of the panic or the refusal.
pub fn caught<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    attempt(run).map_err(|breakdown| breakdown.to_string())
}

fn message(panic: &dyn std::any::Any) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "with no message".to_owned())
}

/// The messages of caught panics, each with its place in the code. The place is no part of a state or a trace, which
/// would otherwise change with every edit.
static PANICS: Mutex<BTreeSet<(String, String)>> = Mutex::new(BTreeSet::new());
/// Messages may contain values. When there are more, all are forgotten: a report replays its panic.
const PANICS_MAX: usize = 10_000;

/// Runs `work`, in which the panics that are [`caught`] are not [printed](print_caught_panics_once).
pub fn quietly<T>(work: impl FnOnce() -> T) -> T {
    /// Restores the previous value, even if the work is cancelled.
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_QUIET.set(self.0);
        }
    }
    let _restore = Restore(IS_QUIET.replace(true));
    work()
}

/// Whether a thread is within [`attempt`], and within [`quietly`]. A thread that works for another one adopts that, so
/// that the same panics are printed with any number of threads.
#[derive(Clone, Copy)]
pub struct PanicHandling {
    is_caught: bool,
    is_quiet: bool,
}

impl PanicHandling {
    pub fn current() -> Self {
        Self { is_caught: IS_CAUGHT.get(), is_quiet: IS_QUIET.get() }
    }

    /// Applies it to this thread from now on.
    pub fn adopt(self) {
        IS_CAUGHT.set(self.is_caught);
        IS_QUIET.set(self.is_quiet);
    }
}

/// From now on a panic that becomes a verdict is printed once for each place in the code. The same code panics in many states.
pub fn print_caught_panics_once() {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let place = panic.location().map(ToString::to_string).unwrap_or_default();
        if IS_CAUGHT.get() {
            let mut panics = PANICS.lock();
            if panics.len() >= PANICS_MAX {
                panics.clear();
            }
            panics.insert((message(panic.payload()), place.clone()));
        }
        let is_new = || PRINTED.lock().insert(place);
        if !IS_CAUGHT.get() || !IS_QUIET.get() && is_new() {
            print(panic);
        }
    }));
}

/// The places in the code that have panicked with this message, since [`print_caught_panics_once`].
pub fn places_of_panic(message: &str) -> Vec<String> {
    let panics = PANICS.lock();
    panics.iter().filter(|(other, _)| other == message).map(|(_, place)| place.clone()).collect()
}

/// That a handler runs.
pub struct Running {
    is_announced: bool,
}

impl Running {
    /// Counts what follows as a new call, which is not to blame for the time and memory of the earlier ones.
    pub fn renew(&self) {
        MINE.with(|mine| {
            let mine = mine.get().expect("it was made when the handler was entered");
            let one_call = 1 << (HANDLER_BITS + NODE_BITS + PROTOCOL_BITS);
            mine.store(mine.load(Ordering::Relaxed).wrapping_add(one_call), Ordering::Relaxed);
        });
    }

    /// Reports this call to the [`Listener`], if there is one.
    #[inline]
    pub fn announced<'n>(mut self, handler: Handler, node: impl FnOnce() -> Option<&'n str>) -> Self {
        if IS_LISTENING.load(Ordering::Relaxed)
            && let Some(listener) = LISTENER.get()
        {
            (listener.begin)(handler, node());
            self.is_announced = true;
        }
        self
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if self.is_announced
            && let Some(listener) = LISTENER.get()
        {
            (listener.end)();
        }
        MINE.with(|mine| {
            let mine = mine.get().expect("it was made when the handler was entered");
            mine.store(mine.load(Ordering::Relaxed) >> HANDLER_BITS << HANDLER_BITS, Ordering::Relaxed);
        });
    }
}

fn register() -> Arc<AtomicU64> {
    let mine = Arc::default();
    let mut threads = THREADS.lock();
    threads.retain(|thread| thread.strong_count() > 0);
    threads.push(Arc::downgrade(&mine));
    mine
}

/// The calls that run now, in all threads.
pub fn calls() -> Vec<Call> {
    let threads = THREADS.lock();
    let call = |thread: &Weak<AtomicU64>| {
        let thread = thread.upgrade()?;
        let word = thread.load(Ordering::Relaxed);
        let handler = match word & ((1 << HANDLER_BITS) - 1) {
            1 => Handler::OnStart,
            2 => Handler::OnMsg,
            3 => Handler::OnTimeout,
            4 => Handler::OnRandom,
            5 => Handler::Other,
            6 => Handler::Condition,
            7 => Handler::Record,
            8 => Handler::Action,
            _ => return None,
        };
        let word = word >> HANDLER_BITS;
        let node = (word & ((1 << NODE_BITS) - 1)) as usize;
        let word = word >> NODE_BITS;
        Some(Call {
            id: (Arc::as_ptr(&thread) as usize, (word >> PROTOCOL_BITS) as u32),
            protocol: word as u16,
            node,
            handler,
        })
    };
    threads.iter().filter_map(call).collect()
}

impl Handler {
    /// Its name in the code of an actor.
    pub fn word(self) -> &'static str {
        match self {
            Self::OnStart => "on_start",
            Self::OnMsg => "on_msg",
            Self::OnTimeout => "on_timeout",
            Self::OnRandom => "on_random",
            Self::Other => "the protocol's code",
            Self::Condition => "a property or an assumption",
            Self::Record => "the history's `record`",
            Self::Action => "`actions` or `next_state`",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mine() -> Option<Call> {
        calls().into_iter().find(|call| call.protocol == key("running-test"))
    }

    #[test]
    fn a_caught_panic_has_its_place() {
        print_caught_panics_once();
        let message = caught(|| panic!("a message of this test")).unwrap_err();
        let line = line!() - 1;
        let places = places_of_panic(&message);
        assert!(places.len() == 1 && places[0].contains(&format!("running.rs:{line}:")), "{places:?}");
        assert!(places_of_panic("another message").is_empty());
    }

    #[test]
    fn a_call_is_seen_while_it_runs() {
        assert_eq!(mine(), None);
        let running = enter(key("running-test"), 7, Handler::OnTimeout);
        let first = mine().unwrap();
        assert_eq!((first.node, first.handler), (7, Handler::OnTimeout));
        assert_eq!(mine(), Some(first));
        drop(running);
        assert_eq!(mine(), None);
        let _running = enter(key("running-test"), 7, Handler::OnTimeout);
        assert_ne!(mine().unwrap().id, first.id, "another call of the same handler is another call");
    }
}
