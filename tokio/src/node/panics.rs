//! Catches the panic of a task with its own message. tokio reports only that some task has panicked.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use std::sync::Once;

thread_local! {
    static IS_WATCHED: Cell<bool> = const { Cell::new(false) };
    static FIRST: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Runs a runtime.
///
/// # Errors
/// The message of the first panic, if the runtime has panicked.
pub(super) fn caught<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let earlier = take_hook();
        set_hook(Box::new(move |panic| {
            if IS_WATCHED.get() {
                if FIRST.with_borrow(Option::is_some) {
                    return;
                }
                FIRST.set(Some(message(panic.payload())));
            }
            earlier(panic);
        }));
    });
    IS_WATCHED.set(true);
    let result = catch_unwind(AssertUnwindSafe(run));
    IS_WATCHED.set(false);
    let first = FIRST.take();
    result.map_err(|panic| explained(first.unwrap_or_else(|| message(&*panic))))
}

fn message(panic: &dyn Any) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "with no message".to_owned())
}

/// tokio advises to enable I/O, which a program cannot do here.
fn explained(message: String) -> String {
    if message.contains("IO is disabled") {
        return "the node has opened a real socket: connect it through `Cx::call` or an adapter".to_owned();
    }
    message
}
