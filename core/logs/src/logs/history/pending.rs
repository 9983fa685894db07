//! The pending calls of one key: those that never return, and so may take effect at any later moment.
//!
//! A long history has thousands of them, but few matter at a time. Suppose that the writes of 1 to 1,000 have timed out,
//! and that a read of 7 is open. Only the write of 7 can help to explain it, and the others can wait. After the last read
//! of 7, it no longer matters whether that write has taken effect. So neither the moves of a configuration nor its size
//! grow with the history. An append builds on any value, so beside one every pending call matters.

use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::calls::Call;
use super::object::{Effect, Value};

/// The number of a class of pending calls with equal effects. Classes are numbered in the order of their first calls.
pub(super) type Class = u32;

/// By class: how many pending calls have taken effect. Classes ascend, and no count is 0.
#[derive(Default)]
pub(super) struct Used(Box<[(Class, u32)]>);

impl Used {
    fn count(&self, class: Class) -> u32 {
        self.0.binary_search_by_key(&class, |(class, _)| *class).map_or(0, |at| self.0[at].1)
    }

    /// Whether `other` has used all of these calls too.
    pub(super) fn is_within(&self, other: &Self) -> bool {
        self.0.iter().all(|(class, count)| *count <= other.count(*class))
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&*self.0)
    }
}

/// What decides which pending calls may take effect.
pub(super) struct Situation<'a> {
    pub(super) value: Value,
    /// The number of calls that have been invoked.
    pub(super) invoked: u32,
    /// The effects of the open calls that return later.
    pub(super) waiting: &'a [Effect],
    pub(super) used: &'a Used,
}

#[derive(Default)]
pub(super) struct Pending {
    /// The indices of the calls of each class, ascending.
    classes: IndexMap<Effect, Vec<u32>, FxBuildHasher>,
    /// The classes that need a value, by that value.
    needing: FxHashMap<Value, Vec<Class>>,
    /// The classes that write a value which a pending call needs.
    feeding: Vec<Class>,
    appends: Vec<Class>,
    /// By value: the number of the last event at which a call that needs it is open.
    needed_until: FxHashMap<Value, usize>,
    /// The number of the last event at which an append is open.
    appended_until: Option<usize>,
}

impl Pending {
    pub(super) fn new(calls: &[Call]) -> Self {
        let mut pending = Self::default();
        for (ix, call) in (0..).zip(calls) {
            let end = call.span.1.unwrap_or(usize::MAX);
            if let Some(value) = call.effect.needed() {
                let until = pending.needed_until.entry(value).or_default();
                *until = end.max(*until);
            } else if is_append(call.effect) {
                pending.appended_until = pending.appended_until.max(Some(end));
            }
            if call.span.1.is_none() {
                pending.classes.entry(call.effect).or_default().push(ix);
            }
        }

        for (class, effect) in (0..).zip(pending.classes.keys()) {
            match *effect {
                Effect::Read(old) | Effect::Swap(old, _) => pending.needing.entry(old).or_default().push(class),
                Effect::Append(_) => pending.appends.push(class),
                Effect::Write(_) => {}
            }
        }
        pending.feeding = pending.needing.keys().filter_map(|value| pending.write_of(*value)).collect();
        pending
    }

    /// The calls that can take effect now, and whose result some open call can use. Each stands with its class.
    pub(super) fn moves(&self, now: &Situation<'_>) -> Vec<(u32, Class)> {
        let can_append = now.waiting.iter().copied().any(is_append) || self.has_next(&self.appends, now);
        let mut classes = match can_append {
            true => (0..self.classes.len() as Class).collect(),
            false => self.classes_with_needed_results(now),
        };

        classes.retain(|class| self.effect(*class).needed().is_none_or(|old| old == now.value));
        classes.into_iter().filter_map(|class| Some((self.next(class, now)?, class))).collect()
    }

    /// `used` with one more call of `class`, and without the classes that no call can use from the event `time` on.
    pub(super) fn using(&self, used: &Used, class: Class, time: usize) -> Used {
        let mut counts = used.0.to_vec();
        counts.retain(|(other, _)| self.matters_at(*other, time));

        match counts.binary_search_by_key(&class, |(class, _)| *class) {
            Ok(at) => counts[at].1 += 1,
            Err(at) => counts.insert(at, (class, 1)),
        }
        Used(counts.into())
    }

    /// The writes, and the swaps of the current value, whose new value an open call needs. They ascend.
    fn classes_with_needed_results(&self, now: &Situation<'_>) -> Vec<Class> {
        let mut classes: Vec<Class> = now.waiting.iter().filter_map(|effect| self.write_of(effect.needed()?)).collect();
        classes.extend(&self.feeding);
        classes.extend(self.needing.get(&now.value).into_iter().flatten());

        classes.retain(|class| self.effect(*class).written().is_some_and(|new| self.is_needed(new, now)));
        classes.sort_unstable();
        classes.dedup();
        classes
    }

    fn is_needed(&self, value: Value, now: &Situation<'_>) -> bool {
        now.waiting.iter().any(|effect| effect.needed() == Some(value))
            || self.needing.get(&value).is_some_and(|classes| self.has_next(classes, now))
    }

    /// If this is false, [`moves`](Self::moves) never offers the class again, whatever its count.
    fn matters_at(&self, class: Class, time: usize) -> bool {
        let needed_until = self.effect(class).written().and_then(|new| self.needed_until.get(&new).copied());
        needed_until.max(self.appended_until) >= Some(time)
    }

    /// The earliest call of a class that has been invoked, and has not taken effect.
    fn next(&self, class: Class, now: &Situation<'_>) -> Option<u32> {
        self.classes[class as usize].get(now.used.count(class) as usize).copied().filter(|ix| *ix < now.invoked)
    }

    fn has_next(&self, classes: &[Class], now: &Situation<'_>) -> bool {
        classes.iter().any(|class| self.next(*class, now).is_some())
    }

    fn write_of(&self, value: Value) -> Option<Class> {
        self.classes.get_index_of(&Effect::Write(value)).map(|class| class as Class)
    }

    fn effect(&self, class: Class) -> Effect {
        self.classes.keys()[class as usize]
    }
}

fn is_append(effect: Effect) -> bool {
    matches!(effect, Effect::Append(_))
}
