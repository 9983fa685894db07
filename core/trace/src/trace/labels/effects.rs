//! The effects of a step in words, by importance.
//!
//! A step changes several fields, and most are bookkeeping. The ranking prefers a field that the correct protocol
//! treats differently, that the property reads, that loses data, and that changes rarely. The history only
//! records what the nodes do, so it is an effect only if a deviation changes nothing else.

use indexmap::IndexMap;
use quorate_system::sort::Arrange;
use quorate_system::system::{Labelled, Snapshot, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::abbreviation::{unwrapped, whole, within};
use super::phrase::Phrase;
use super::reads::{FieldReads, Relevance, field, place};
use crate::trace::record::part_changes;
use crate::trace::{Change, Part, Step};

/// A longer value is left out of an effect, or reduced to the name of its variant.
pub(super) const VALUE_CHARS_MAX: usize = 22;
/// A value that the property reads is the point of a run, so it gets more room.
pub(super) const READ_CHARS_MAX: usize = 120;
/// The most lost keys that a note names.
const KEYS_MAX: usize = 4;

/// What an effect does, as far as its rank and its short form depend on that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verb {
    Panics,
    /// It adds an element to a list.
    Adds,
    /// It replaces a value in the state. Its text reads well without the verb.
    Changes,
    /// It changes something that has no name, and values too long to show.
    UpdatesState,
    Other,
}

/// One thing that a node does in a step, such as `removes log[0], log[1]`.
#[derive(Debug)]
pub(super) struct Effect {
    pub(super) verb: Verb,
    pub(super) text: Phrase,
    /// The phrase with whole values, none of them abbreviated.
    pub(super) full: Phrase,
    /// The message that it sends or loses.
    pub(super) message: Option<Value>,
    /// `None` for a message.
    pub(super) part: Option<Part>,
    /// The name of the field; empty for anything else.
    pub(super) field: String,
    /// Whether it removes an element of a collection.
    pub(super) removes: bool,
    /// Whether it removes a key that is shown like a field.
    drops_key: bool,
    /// Whether it switches a boolean field of the state.
    pub(super) is_switch: bool,
    pub(super) relevance: Relevance,
    weight: usize,
}

/// What makes a field important in one run. Fields are known by their last name, so that state and storage share them.
#[derive(Default)]
pub(super) struct Ranking {
    /// How many steps change each field.
    counts: FxHashMap<String, usize>,
    /// The fields that change in some step that the property does not notice.
    unread: FxHashSet<String>,
    pub(super) reads: FieldReads,
    /// By node: its fields in the order of their declaration, which breaks ties.
    pub(super) order: FxHashMap<String, Vec<String>>,
    /// By the state of a node whose handler has panicked: the message.
    pub(super) panics: FxHashMap<Value, String>,
    /// The fields that the correct protocol treats differently.
    pub(super) deviating: FxHashSet<String>,
    /// Whether changes of the history are effects.
    pub(super) has_history: bool,
    /// The node and the path of each map. The history has no node.
    maps: FxHashSet<(Option<String>, String)>,
}

impl Ranking {
    /// Learns where a state has maps. It must be a computed one, because JSON turns some maps into lists.
    pub(super) fn find_maps(&mut self, state: &Snapshot) {
        for node in &state.nodes {
            let paths = node.state.iter().chain(&node.storage).flat_map(Value::map_paths);
            self.maps.extend(paths.map(|path| (Some(node.name.clone()), path.to_string())));
        }
        self.maps.extend(state.history.map_paths().iter().map(|path| (None, path.to_string())));
    }

    /// If a change is that of a whole element of a list: the [place] of that list.
    fn list_of<'c>(&self, change: &'c Change) -> Option<&'c str> {
        let (parent, index) = change.path.strip_suffix(']')?.rsplit_once('[')?;
        if index.parse::<usize>().is_err() || self.maps.contains(&(change.node.clone(), parent.to_owned())) {
            return None;
        }
        Some(place(change).rsplit_once('[')?.0)
    }

    /// `is_read` has, for each step, whether it changes what the property reads.
    pub(super) fn count(&mut self, steps: &[Step], is_read: &[bool]) {
        for (step, is_read) in steps.iter().zip(is_read) {
            let changes = step.changes.iter().filter(|change| change.part == Part::State);
            for field in changes.map(field).collect::<FxHashSet<_>>() {
                *self.counts.entry(field.to_owned()).or_default() += 1;
                self.unread.extend((!is_read).then(|| field.to_owned()));
            }
        }
    }

    /// Whether a step changes a field that the finding is known to depend on.
    pub(super) fn is_decisive(&self, step: &Step) -> bool {
        step.changes.iter().any(|change| self.deviating.contains(field(change)) || self.reads.is_named(change))
    }

    /// The effects of a step, the most important first.
    pub(super) fn effects(
        &self,
        step: &Step,
        has_history: bool,
        label: &dyn Fn(Labelled, &str, &Value) -> String,
    ) -> Vec<Effect> {
        let mut groups: IndexMap<_, Vec<&Change>> = IndexMap::new();
        let is_effect = |part| part != Part::Up && (part != Part::History || has_history);
        for change in step.changes.iter().filter(|change| is_effect(change.part)) {
            let timer = change.before.as_ref().or(change.after.as_ref()).filter(|_| change.part == Part::Timers);
            groups.entry((change.part, field(change), timer, change.after.is_none())).or_default().push(change);
        }
        let own = |what, value: &Value| label(what, step.action.place().unwrap_or_default(), value);
        let mut effects: Vec<Effect> = groups.values().map(|changes| self.of_field(changes, &own)).collect();
        for (verb, messages) in [("sends", &step.sent), ("loses", &step.lost)] {
            let mut receivers: IndexMap<(&Value, String), Vec<&str>> = IndexMap::new();
            for one in messages {
                let text = label(Labelled::Message, &one.to, &one.message);
                receivers.entry((&one.message, text)).or_default().push(&one.to);
            }
            for ((message, text), to) in receivers {
                let [text, full] =
                    [text, whole(message)].map(|message| Phrase::new(verb, message, &format!(" to {}", to.join(", "))));
                effects.push(Effect {
                    verb: Verb::Other,
                    text,
                    full,
                    message: Some(message.clone()),
                    part: None,
                    field: String::new(),
                    removes: false,
                    drops_key: false,
                    is_switch: false,
                    relevance: Relevance::Unknown,
                    weight: 1,
                });
            }
        }
        let order = step.action.place().and_then(|node| self.order.get(node));
        let position = |effect: &Effect| order?.iter().position(|field| *field == effect.field);
        effects.arrange_by_key(|effect| (std::cmp::Reverse(effect.weight), position(effect).unwrap_or(usize::MAX)));
        effects
    }

    /// The changes of one field: all of them removals, or none.
    fn of_field(&self, changes: &[&Change], label: &dyn Fn(Labelled, &Value) -> String) -> Effect {
        let first = changes[0];
        let field = field(changes[0]);
        let is_data = matches!(first.part, Part::State | Part::Storage | Part::History);
        let removes = is_data && changes.iter().all(|one| one.after.is_none() && one.path.ends_with(']'));
        let words = |change: &Change, chars_max| match change.after.as_ref().and_then(|state| self.panics.get(state)) {
            Some(message) => (Verb::Panics, Phrase::new("panics with", message, "")),
            None => words(change, self.list_of(change), chars_max, label),
        };
        let each = |chars_max| changes.iter().map(|change| words(change, chars_max)).collect::<Vec<_>>();
        let (verb, text) = match (each(VALUE_CHARS_MAX).as_slice(), place(first).rsplit_once('[')) {
            (all @ [_, _, ..], Some((list, _))) if removes => {
                (Verb::Other, Phrase::new("removes", format!("{} entries from {list}", all.len()), saving(first)))
            }
            (all, _) => all[0].clone(),
        };
        let is_named = |value: &Value| whole(value).starts_with(char::is_uppercase);
        let signs = [
            (10, self.deviating.contains(field)),
            (3, self.counts.contains_key(field) && !self.unread.contains(field)),
            (4, first.before.is_some() && first.after.as_ref().is_some_and(is_named)),
            (2, self.reads.is_named(first)),
            (if self.deviating.contains(field) { 10 } else { 2 }, removes),
        ];
        let signs: usize = signs.iter().filter(|(_, is_there)| *is_there).map(|(weight, _)| weight).sum();
        let rarity = 12 / self.counts.get(field).unwrap_or(&1);
        let weight = match first.part {
            Part::State => 3 + 8 * signs + rarity,
            Part::History if self.deviating.contains(field) => 3 + 8 * signs + rarity,
            Part::Storage => 2,
            _ => 0,
        };
        let full =
            each(usize::MAX).into_iter().map(|(_, text)| text).reduce(Phrase::and).unwrap_or_else(|| text.clone());
        let field = if is_data { field.to_owned() } else { String::new() };
        Effect {
            verb,
            text,
            full,
            message: None,
            part: Some(first.part),
            field,
            removes,
            drops_key: is_data && !removes && !first.path.is_empty() && first.after.is_none(),
            is_switch: first.part == Part::State
                && matches!((&first.before, &first.after), (Some(Value::Bool(_)), Some(Value::Bool(_)))),
            relevance: self.reads.relevance(first),
            weight,
        }
    }
}

impl Effect {
    /// The text for the note on a step, such as `term 1 -> 2`.
    pub(super) fn note(&self) -> String {
        let is_whole = self.relevance == Relevance::Named && self.full.object.chars().count() <= READ_CHARS_MAX;
        let phrase = if is_whole { &self.full } else { &self.text };
        if self.verb == Verb::Changes { phrase.object.clone() } else { phrase.to_string() }
    }

    /// A text that differs from that of `other`, which has the same [`text`](Self::text).
    pub(super) fn apart_from(&self, other: &Self) -> Phrase {
        let differences = part_changes(None, Part::State, other.message.as_ref(), self.message.as_ref());
        let detail = differences.first().and_then(|first| {
            let value =
                first.after.as_ref().map_or(Some("none".to_owned()), |value| within(value, 2 * VALUE_CHARS_MAX))?;
            let start = first.path.rmatch_indices('.').nth(1).map_or(0, |(dot, _)| dot + 1);
            let field = Some(&first.path[start..]).filter(|field| !field.is_empty())?;
            Some(Phrase { object: format!("{} ({field}: {value})", self.text.object), ..self.text.clone() })
        });
        detail.unwrap_or_else(|| self.full.clone())
    }
}

/// One note for all keys that these effects drop, such as `removes hint = 1, lock = held`. `None` unless the first effect
/// and another one drop keys, and the property reads no field of the step.
pub(super) fn note_on_dropped_keys(effects: &[Effect]) -> Option<String> {
    let keys = Vec::from_iter(effects.iter().filter(|effect| effect.drops_key).map(|it| it.text.object.as_str()));
    if keys.len() < 2 || !effects[0].drops_key || effects.iter().any(|effect| effect.relevance == Relevance::Named) {
        return None;
    }

    let (named, others) = keys.split_at(keys.len().min(KEYS_MAX));
    let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
    Some(format!("removes {}{more}", named.join(", ")))
}

fn saving(change: &Change) -> &'static str {
    if change.part == Part::Storage { " on disk" } else { "" }
}

/// A change in words. `list` is the list whose element it changes, if there is one.
fn words(
    change: &Change,
    list: Option<&str>,
    chars_max: usize,
    label: &dyn Fn(Labelled, &Value) -> String,
) -> (Verb, Phrase) {
    let plain = |verb, object: String| (Verb::Other, Phrase::new(verb, object, ""));
    let located = |verb, object: &str| (Verb::Other, Phrase::new(verb, object, saving(change)));
    let place = place(change);
    let short = |value: &Value| within(value, chars_max);
    let (verb, preposition, value) = match (&change.before, &change.after, change.part) {
        (Some(timer), _, Part::Timers) => return plain("clears the timer", label(Labelled::Timer, timer)),
        (_, Some(timer), Part::Timers) => return plain("sets the timer", label(Labelled::Timer, timer)),
        (_, Some(options), Part::Choices) => return plain("may choose", alternatives(options, label)),
        (Some(options), None, Part::Choices) => return plain("gives up the choice", alternatives(options, label)),
        (Some(before), Some(after), part) => {
            let values = match unwrapped(before, after).each_ref().map(short) {
                [Some(before), Some(after)] if before != after => format!("{before} -> {after}"),
                [None, Some(after)] => format!("-> {after}"),
                _ if place.is_empty() && part != Part::Storage => {
                    return (Verb::UpdatesState, Phrase::new("updates", "its state", ""));
                }
                _ => return located("updates", if place.is_empty() { "its state" } else { place }),
            };
            let (verb, word) = if part == Part::Storage { (Verb::Other, "saves") } else { (Verb::Changes, "changes") };
            return (verb, Phrase::new(word, format!("{place} {values}").trim_start(), ""));
        }
        (None, Some(value), part) if place.is_empty() => {
            let verb = if part == Part::Storage { "saves" } else { "starts as" };
            return plain(verb, short(value).unwrap_or_else(|| "its state".to_owned()));
        }
        (Some(_), None, _) if place.is_empty() => return located("loses", "its state"),
        (None, Some(value), _) => ("adds", "to", value),
        (Some(value), None, _) => ("removes", "from", value),
        (None, None, _) => return located("updates", place),
    };
    // The position of an element means less than its value; the key of a map means more.
    let object = match (short(value), list) {
        (Some(value), Some(list)) if list.is_empty() || list.starts_with('[') => value,
        (value, Some(list)) if !list.is_empty() => {
            format!("{} {preposition} {list}", value.as_deref().unwrap_or("an entry"))
        }
        (Some(value), _) if change.after.is_some() => return located("sets", &format!("{place} = {value}")),
        (Some(value), _) => format!("{place} = {value}"),
        (None, _) => place.to_owned(),
    };
    (if change.after.is_some() { Verb::Adds } else { Verb::Other }, Phrase::new(verb, object, saving(change)))
}

/// The options of a choice, or one of them.
fn alternatives(options: &Value, label: &dyn Fn(Labelled, &Value) -> String) -> String {
    let options = if let Value::Seq(options) = options { options } else { std::slice::from_ref(options) };
    options.iter().map(|option| label(Labelled::Choice, option)).collect::<Vec<_>>().join(" or ")
}
