//! Panics and refusals in tasks.
//!
//! tokio catches the panic of a task, and reports only that there was one. The program can catch it too. So both are
//! recorded when they are raised, and a refusal ends the step even if it is caught.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, resume_unwind, set_hook, take_hook};
use std::pin::pin;
use std::sync::Once;

use quorate::model::Refusal;
use tokio::task::{Id, try_id};

use super::place::{Place, Site, is_own};

/// A part of tokio's panic for a socket in a runtime without I/O. Nothing but this text shows that case.
const IO_IS_DISABLED: &str = "IO is disabled";
/// The panic of the standard library before it aborts the process.
const ABORTS: &str = "panic in a destructor during cleanup";

/// Why a step has no outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// The program has panicked with this message.
    Panic(String),
    Refusal(Refusal),
}

impl Stop {
    /// Ends the handler. The panic hook has seen a panic at its own line, so this bypasses it.
    pub(crate) fn raise(self) -> ! {
        match self {
            Self::Panic(message) => resume_unwind(Box::new(message)),
            Self::Refusal(refusal) => refusal.raise(),
        }
    }
}

/// What has happened in the runtime that this thread runs.
#[derive(Default)]
struct Record {
    is_trial: bool,
    /// The task that is running.
    polled: Option<Id>,
    last_site: Option<Site>,
    refusal: Option<Refusal>,
    /// The message of the last panic in a task. Earlier ones were caught by the program.
    panic: Option<String>,
    panic_place: Option<Place>,
}

thread_local! {
    /// `None` outside of [`Watch::run`].
    static RECORD: RefCell<Option<Record>> = const { RefCell::new(None) };
}

fn record<T>(change: impl FnOnce(&mut Record) -> T) -> Option<T> {
    RECORD.with_borrow_mut(|record| record.as_mut().map(change))
}

/// Catches the panics and refusals of one runtime.
#[derive(Default)]
pub(crate) struct Watch {
    is_trial: bool,
    /// The last call of `Cx` or `spawn`.
    last_site: Cell<Option<Site>>,
    panic_place: RefCell<Option<Place>>,
}

impl Watch {
    /// For a run that is not part of the search. Its panics are not printed.
    pub(crate) fn of_trial() -> Self {
        Self { is_trial: true, ..Self::default() }
    }

    /// Runs the runtime.
    pub(crate) fn run<T>(&self, run: impl FnOnce() -> T) -> Result<T, Stop> {
        static HOOK: Once = Once::new();
        HOOK.call_once(|| {
            let earlier = take_hook();
            set_hook(Box::new(move |panic| {
                if record(|record| record.add_panic(panic)).unwrap_or(true) {
                    earlier(panic);
                }
            }));
        });
        RECORD.set(Some(Record { is_trial: self.is_trial, last_site: self.last_site.get(), ..Record::default() }));
        let result = catch_unwind(AssertUnwindSafe(run));
        let Record { last_site, refusal, panic, panic_place, .. } = RECORD.take().unwrap_or_default();
        self.last_site.set(last_site);
        self.panic_place.replace(panic_place);
        match refusal {
            Some(refusal) => Err(Stop::Refusal(refusal)),
            None => result.map_err(|payload| Stop::Panic(panic.unwrap_or_else(|| message(&*payload)))),
        }
    }

    /// A refusal of something that has no line of its own.
    pub(crate) fn refusal(&self, reason: &str) -> Stop {
        Stop::Refusal(after(self.last_site.get(), reason))
    }

    /// In a trial: the user's line of a panic in the last run.
    pub(crate) fn panic_place(&self) -> Option<Place> {
        self.panic_place.borrow().clone()
    }
}

impl Record {
    /// Returns whether the panic should be printed.
    fn add_panic(&mut self, panic: &PanicHookInfo<'_>) -> bool {
        let message = message(panic.payload());
        if message.contains(IO_IS_DISABLED) {
            self.refuse(
                "the node opens a real socket, a child process or a signal handler: pass its code a connection from an \
                 adapter, or use `Cx::call`",
            );
        }
        // After a panic tokio drops the other tasks, in an order that differs between runs. It panics if one of them then
        // wakes another, and again outside of the tasks.
        let is_consequence = self.panic.is_some() && (self.polled.is_none() || self.polled != try_id());
        if message == ABORTS {
            eprintln!(
                "error: tokio cannot drop the other tasks of a node after this, so no run can be shown: {}",
                self.refusal.as_ref().map(Refusal::to_string).or(self.panic.take()).unwrap_or(message)
            );
            return true;
        }
        if self.refusal.is_some() || is_consequence {
            return false;
        }
        self.panic = Some(message);
        self.panic_place = self.is_trial.then(Place::on_stack).flatten();
        !self.is_trial
    }

    fn refuse(&mut self, reason: &str) {
        self.refusal.get_or_insert_with(|| match Place::on_stack() {
            Some(place) => place.locate(Refusal::new(reason)),
            None => after(self.last_site, reason),
        });
    }
}

fn after(last_site: Option<Site>, reason: &str) -> Refusal {
    match last_site {
        Some(site) => Refusal::new(format!("{reason}. The line is its last use of `Cx` or `spawn`")).at_location(site),
        None => Refusal::new(reason),
    }
}

fn message(panic: &dyn Any) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "with no message".to_owned())
}

/// Notes that the program has run this line.
pub(crate) fn mark(site: Site) {
    if !is_own(site) {
        record(|record| record.last_site = Some(site));
    }
}

/// Notes which task is running.
pub(crate) fn polling(task: Option<Id>) {
    record(|record| record.polled = task);
}

/// Ends the step at a limit of the tool, with the user's line on the stack. `reason` includes the remedy.
pub(crate) fn refuse(reason: &str) -> ! {
    record(|record| record.refuse(reason));
    Refusal::new(reason).raise()
}

/// Like [`refuse`], with a known line.
pub(crate) fn refuse_at(site: Site, reason: &str) -> ! {
    let refusal = Refusal::new(reason).at_location(site);
    keep(&refusal);
    refusal.raise()
}

fn keep(refusal: &Refusal) {
    record(|record| _ = record.refusal.get_or_insert_with(|| refusal.clone()));
}

/// Runs a task, and records a [`Refusal`] that its own code raises.
pub(crate) async fn keeping_refusals(task: impl Future<Output = ()>) {
    let mut task = pin!(task);
    poll_fn(|context| {
        catch_unwind(AssertUnwindSafe(|| task.as_mut().poll(context))).unwrap_or_else(|payload| {
            payload.downcast_ref().into_iter().for_each(keep);
            resume_unwind(payload)
        })
    })
    .await;
}
