//! Steps of real nodes, recorded in their own types.
//!
//! The test of twins runs each step many times, on nodes with different inputs. Interning the result costs half as
//! much as the step itself. So the first result is recorded, and later ones are compared with it directly.

use std::cell::RefCell;

/// A step of a real node, with its result.
pub(crate) trait Recording: Send + Sync {
    /// Runs the step on the [live](super::alive) node. Returns whether the result is the same.
    fn recurs(&self) -> bool;
}

/// `None` stands for a step that cannot be recorded.
type Steps = Vec<Option<Box<dyn Recording>>>;

thread_local! {
    /// `None` outside of [`recorded`].
    static STEPS: RefCell<Option<Steps>> = const { RefCell::new(None) };
}

/// Calls a handler, which must not panic. Also returns its step, if it took exactly one and that can be recorded.
pub(crate) fn recorded<T>(handler: impl FnOnce() -> T) -> (T, Option<Box<dyn Recording>>) {
    STEPS.set(Some(Steps::new()));
    let result = handler();
    let steps = STEPS.take().and_then(|steps| <[_; 1]>::try_from(steps).ok());
    (result, steps.and_then(|[step]| step))
}

/// Notes a step. `make` is called only within [`recorded`].
pub(super) fn record(make: &dyn Fn() -> Option<Box<dyn Recording>>) {
    STEPS.with_borrow_mut(|steps| steps.iter_mut().for_each(|steps| steps.push(make())));
}
