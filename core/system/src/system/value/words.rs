//! How does a library type inside a protocol's messages, timers and states describe itself in a report?
//!
//! Such a type, like the request to a store, can be anywhere in a value. `Serialize` is the only code that visits all
//! of a value, and it has no parameter for a context. So while a report asks for a label or a note, the types report to
//! a thread-local *collector* from their `Serialize`. At all other times they serialise as plain data.
//!
//! # Example
//!
//! A protocol has the message `Msg::Store(request)`, and the request calls [`serialize_text`] with the text `GET lock`.
//!
//! | caller | the message is |
//! |---|---|
//! | a trace | `Store(Get { key: lock })`, the request's own data |
//! | `label` | `GET lock` |
//!
//! Likewise, the state of a store calls [`serialize_store`], and `note` then describes how a step has changed it.
//! The explorer gets a third form of some types: see [`for_display`].

use std::any::Any;
use std::cell::{Cell, RefCell};

use serde::{Serialize, Serializer};

use super::{Payload, Value};

/// What the library types in one value have reported, in the order of serialisation.
#[derive(Default)]
struct Collected {
    /// The texts of requests, replies and timers.
    texts: Vec<String>,
    /// Copies of the states of stores.
    stores: Vec<Box<dyn Changes>>,
}

/// A state that can describe how it differs from an earlier one.
pub trait Changes: Any {
    /// The changes in a few words. Empty if none matters, or if `before` has another type.
    fn since(&self, before: &dyn Any) -> String;

    /// Whether sessions outlive their connections here, and the node `client` has had only the one that its id stands for.
    fn has_only_default_session(&self, _client: usize) -> bool {
        false
    }
}

thread_local! {
    /// `Some` only while [`collect`] runs on this thread.
    static COLLECTOR: RefCell<Option<Collected>> = const { RefCell::new(None) };
    /// `true` only while [`for_display`] runs on this thread.
    static IS_FOR_DISPLAY: Cell<bool> = const { Cell::new(false) };
}

/// Calls `decode`, during which library types serialise as readers want to see them: a database as its rows, and a
/// call with whether it has returned. Traces do not use this form, so it may change.
pub fn for_display<T>(decode: impl FnOnce() -> T) -> T {
    /// Restores the earlier setting, also after a panic. So calls can be nested.
    struct RestoreOnDrop(bool);
    impl Drop for RestoreOnDrop {
        fn drop(&mut self) {
            IS_FOR_DISPLAY.set(self.0);
        }
    }

    let _restore = RestoreOnDrop(IS_FOR_DISPLAY.replace(true));
    decode()
}

/// Whether [`for_display`] is running on this thread.
pub fn is_for_display() -> bool {
    IS_FOR_DISPLAY.get()
}

/// Serialises a request, a reply or a timer by `data`. For a label it is `text` instead.
pub fn serialize_text<S: Serializer>(
    to: S,
    text: &dyn Fn() -> String,
    data: impl FnOnce(S) -> Result<S::Ok, S::Error>,
) -> Result<S::Ok, S::Error> {
    if !is_collecting() {
        return data(to);
    }

    let text = text();
    report_text(text.clone());
    to.serialize_str(&text)
}

/// Serialises the state of a store by `data`. For the note on a step, its `copy` is collected and it is `()`, so that
/// the rest of the state can be compared without it.
pub fn serialize_store<S: Serializer>(
    to: S,
    copy: &dyn Fn() -> Box<dyn Changes>,
    data: impl FnOnce(S) -> Result<S::Ok, S::Error>,
) -> Result<S::Ok, S::Error> {
    if !is_collecting() {
        return data(to);
    }

    report_store(copy());
    to.serialize_unit()
}

fn is_collecting() -> bool {
    COLLECTOR.with_borrow(Option::is_some)
}

fn report_text(text: String) {
    COLLECTOR.with_borrow_mut(|collector| {
        if let Some(collected) = collector {
            collected.texts.push(text);
        }
    });
}

fn report_store(store: Box<dyn Changes>) {
    COLLECTOR.with_borrow_mut(|collector| {
        if let Some(collected) = collector {
            collected.stores.push(store);
        }
    });
}

/// Serialises `value` with a collector. Returns what the library types have reported, and the plain value, in which
/// each of them is its text or `()`.
fn collect<T: Serialize + ?Sized>(value: &T) -> (Value, Collected) {
    /// Ends the collection even if a user's `Serialize` panics. Otherwise later traces would get the texts.
    struct EndOnDrop;
    impl Drop for EndOnDrop {
        fn drop(&mut self) {
            COLLECTOR.set(None);
        }
    }

    COLLECTOR.set(Some(Collected::default()));
    let _end = EndOnDrop;

    let plain = Value::of(value);
    let collected = COLLECTOR.take().unwrap_or_default();
    (plain, collected)
}

/// The label of a message or a timer: its usual text, with each library type in its own words. Variants that only wrap
/// such a text are left out. `None` if the value contains no type with a text.
pub fn label<T: Serialize + ?Sized>(value: &T) -> Option<String> {
    let plain = in_words(value)?;
    Some(wrapped_text(&plain).map_or_else(|| plain.to_string(), str::to_owned))
}

/// A value with each library type in its own words. `None` if it contains no type with a text.
pub fn in_words<T: Serialize + ?Sized>(value: &T) -> Option<Value> {
    let (plain, Collected { texts, .. }) = collect(value);
    (!texts.is_empty()).then(|| without_quotes(plain, &texts))
}

/// Turns each of `texts` in a value into a name, which is displayed without quotes even if it has spaces.
fn without_quotes(value: Value, texts: &[String]) -> Value {
    match value {
        Value::Text(text) if texts.contains(&text) => Value::Name(text),
        other => other.map_members(&|member| without_quotes(member, texts)),
    }
}

/// The text of a value that is only a name inside of any number of variants: `GET lock` of `Store(Request(GET lock))`.
/// `None` if the value has anything else, which a label must then show too.
fn wrapped_text(value: &Value) -> Option<&str> {
    match value {
        Value::Name(text) => Some(text),
        Value::Variant { payload: Payload::Values(values), .. } if values.len() == 1 => wrapped_text(&values[0]),
        _ => None,
    }
}

/// The note on a step of a node from the state `before` to `after`: the changes of the stores in that state.
///
/// If the stores report none, the result is usually `None`. But if the step has changed only their internals, the note
/// is empty: there is nothing that a reader needs to see.
pub fn note<T: Serialize + PartialEq>(before: &T, after: &T) -> Option<String> {
    let (rest_before, old) = collect(before);
    let (rest_after, new) = collect(after);

    let changes = store_changes(&old.stores, &new.stores);
    let is_internal = !new.stores.is_empty() && before != after && rest_before == rest_after;
    (is_internal || !changes.is_empty()).then(|| changes.join("; "))
}

/// Whether some store in a state [has only the default session](Changes::has_only_default_session) of a client.
pub fn has_only_default_session<T: Serialize>(state: &T, client: usize) -> bool {
    collect(state).1.stores.iter().any(|store| store.has_only_default_session(client))
}

/// What each store says about its changes, if anything. Stores are paired by their order in the state, so the result is
/// empty if their number has changed.
fn store_changes(before: &[Box<dyn Changes>], after: &[Box<dyn Changes>]) -> Vec<String> {
    if before.len() != after.len() {
        return Vec::new();
    }

    let changes = after.iter().zip(before).map(|(new, old)| new.since(&**old));
    changes.filter(|text| !text.is_empty()).collect()
}
