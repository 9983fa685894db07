//! The evidence of a `bool` condition: the values that it reads.

use quorate_cluster::model::{Datum, Operations};
use quorate_system::system::words::for_display;
use quorate_system::system::{Evidence, Value};
use serde::Serialize;
use stateright::actor::{Envelope, Id};

use super::seen::{Change, Seen};

/// A longer value is cut. The trace has all of it.
const CHARS_MAX: usize = 240;

type Fields = Vec<(&'static str, Value)>;

/// The parts of a sentence.
#[doc(hidden)]
#[derive(Default)]
pub struct Found(Vec<String>);

impl Found {
    pub fn nodes<T>(&mut self, nodes: &[Seen<T>], fields: &dyn Fn(&Seen<T>) -> Fields) {
        nodes.iter().for_each(|node| self.node(node.id(), node.is_up(), for_display(|| fields(node))));
    }

    fn node(&mut self, id: Id, is_up: bool, fields: Fields) {
        if !is_up {
            self.0.push(format!("{id:?} is down"));
        }
        fields.into_iter().for_each(|(name, value)| self.0.push(format!("{id:?}.{name} = {}", cut(&value))));
    }

    pub fn changed_nodes<T>(&mut self, nodes: &[Change<Seen<T>>], fields: &dyn Fn(&Seen<T>) -> Fields) {
        for Change { before, after } in nodes {
            if before.is_up() != after.is_up() {
                self.0.push(format!("{:?} {}", after.id(), if after.is_up() { "restarts" } else { "crashes" }));
            }
            self.changed_node(after.id(), for_display(|| fields(before)), for_display(|| fields(after)));
        }
    }

    fn changed_node(&mut self, id: Id, before: Fields, after: Fields) {
        for ((name, before), (_, after)) in
            before.into_iter().zip(after).filter(|(before, after)| before.0 == after.0 && before != after)
        {
            self.0.push(format!("{id:?}.{name} {} -> {}", cut(&before), cut(&after)));
        }
    }

    /// It is never cut, because the facts that conflict are often the last.
    pub fn history(&mut self, history: &impl Serialize) {
        self.0.push(format!("history = {}", Value::of(history)));
    }

    pub fn calls<O: Datum, A: Datum>(&mut self, calls: &Operations<O, A>) {
        for (client, call) in calls.calls() {
            let answer =
                call.answer.as_ref().map_or("is open".to_owned(), |answer| format!("-> {}", Value::of(answer)));
            let after = call
                .after
                .iter()
                .map(|(other, count)| format!(" (invoked after call {count} of {other:?} has returned)"));
            self.0.push(format!("{client:?}: {} {answer}{}", Value::of(&call.operation), after.collect::<String>()));
        }
    }

    pub fn in_flight<M: Serialize>(&mut self, messages: &[&Envelope<M>]) {
        let messages = Value::Seq(messages.iter().map(|message| Value::of(&message.msg)).collect());
        self.0.push(format!("in flight: {}", cut(&messages)));
    }

    /// `value` is the value of the condition.
    pub fn evidence(self, value: bool) -> Evidence {
        Evidence::new(if self.0.is_empty() { format!("the condition is {value}") } else { self.0.join(", ") })
    }
}

fn cut(value: &Value) -> String {
    let text = value.to_string();
    text.char_indices().nth(CHARS_MAX).map_or_else(|| text.clone(), |(end, _)| format!("{}…", &text[..end]))
}
