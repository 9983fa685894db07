//! Labels and notes that come from a library type inside a protocol's messages, timers and states.
//!
//! Such a type, like the request to a store, can be anywhere in a value. `Serialize` is the only code that visits all
//! parts of a value, and it has no parameter for a context. So the types report to a thread-local collector from there,
//! while a report asks for a label. In the same way they have a second form for the explorer: see [`for_display`].

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::fmt::Display;

use serde::{Serialize, Serializer};

use super::{Payload, Value};

/// What the parts of one value have reported.
#[derive(Default)]
struct Parts {
    texts: Vec<String>,
    stores: Vec<Box<dyn Changes>>,
}

/// A state that can describe how it differs from an earlier one.
pub trait Changes: Any {
    /// The changes in a few words. Empty if none matters, or if `before` has another type.
    fn since(&self, before: &dyn Any) -> String;
}

thread_local! {
    static PARTS: RefCell<Option<Parts>> = const { RefCell::new(None) };
    static IS_FOR_DISPLAY: Cell<bool> = const { Cell::new(false) };
}

/// Calls `decode`, during which library types serialise as readers want to see them: a database as its rows, and a
/// call with whether it has returned. Traces do not use this form, so it may change.
pub fn for_display<T>(decode: impl FnOnce() -> T) -> T {
    struct Restores(bool);
    impl Drop for Restores {
        fn drop(&mut self) {
            IS_FOR_DISPLAY.set(self.0);
        }
    }
    let _restores = Restores(IS_FOR_DISPLAY.replace(true));
    decode()
}

/// Whether [`for_display`] is running.
pub fn is_for_display() -> bool {
    IS_FOR_DISPLAY.get()
}

fn is_collecting() -> bool {
    PARTS.with_borrow(Option::is_some)
}

/// Serialises a request, a reply or a timer by `data`. In a label it is `text`.
pub fn serialize_text<S: Serializer>(
    to: S,
    text: &dyn Fn() -> String,
    data: impl FnOnce(S) -> Result<S::Ok, S::Error>,
) -> Result<S::Ok, S::Error> {
    if !is_collecting() {
        return data(to);
    }
    let text = text();
    PARTS.with_borrow_mut(|parts| parts.as_mut().map(|parts| parts.texts.push(text.clone())));
    to.serialize_str(&text)
}

/// Serialises the state of a store by `data`. The note on a step has the changes of its `copy`.
pub fn serialize_store<S: Serializer>(
    to: S,
    copy: &dyn Fn() -> Box<dyn Changes>,
    data: impl FnOnce(S) -> Result<S::Ok, S::Error>,
) -> Result<S::Ok, S::Error> {
    if !is_collecting() {
        return data(to);
    }
    let copy = copy();
    PARTS.with_borrow_mut(|parts| parts.as_mut().map(|parts| parts.stores.push(copy)));
    to.serialize_unit()
}

fn collect<T: Serialize + ?Sized>(value: &T) -> (Value, Parts) {
    /// A user's `Serialize` may panic.
    struct Ends;
    impl Drop for Ends {
        fn drop(&mut self) {
            PARTS.set(None);
        }
    }
    PARTS.set(Some(Parts::default()));
    let _ends = Ends;
    (Value::of(value), PARTS.take().unwrap_or_default())
}

/// The label of a value that has parts with a text. Variants that only wrap one are left out.
pub(crate) fn label<T: Serialize + ?Sized>(value: &T) -> Option<String> {
    fn unquoted(value: Value, texts: &[String]) -> Value {
        match value {
            Value::Text(text) if texts.contains(&text) => Value::Name(text),
            other => other.map_members(&|member| unquoted(member, texts)),
        }
    }
    fn unwrapped(value: &Value) -> Option<&dyn Display> {
        match value {
            Value::Name(text) => Some(text),
            Value::Variant { payload: Payload::Values(values), .. } if values.len() == 1 => unwrapped(&values[0]),
            _ => None,
        }
    }
    let (value, Parts { texts, .. }) = collect(value);
    let value = unquoted(value, &texts);
    (!texts.is_empty()).then(|| unwrapped(&value).unwrap_or(&value).to_string())
}

/// The changes of the stores in a state. `None` if they have none to report, unless only their internals differ.
pub(crate) fn note<T: Serialize + PartialEq>(before: &T, after: &T) -> Option<String> {
    let ((rest_before, old), (rest_after, new)) = (collect(before), collect(after));
    let pairs = new.stores.iter().zip(&old.stores).filter(|_| new.stores.len() == old.stores.len());
    let changes: Vec<String> = pairs.map(|(new, old)| new.since(&**old)).filter(|text| !text.is_empty()).collect();
    let is_internal = !new.stores.is_empty() && before != after && rest_before == rest_after;
    (is_internal || !changes.is_empty()).then(|| changes.join("; "))
}
