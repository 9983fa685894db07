//! The steps of stores that need no call of the model.
//!
//! Most steps of a store in Python turn an event into one *action* of a store in Rust, and the answer into effects.
//! Neither translation looks at the contents of the store, which are the fields `stored` and `live`. The model declares
//! the action of such a step. So there is one call for each distinct event and answer, and not for each state.
//!
//! A copy of the translations in Rust would need no call at all, but would have to follow each change of the library.

use parking_lot::RwLock;
use rustc_hash::FxHashMap;

use super::{Effect, Event, Outcome, Term};

/// Random walks find new values without end, so the tables start again at this size.
const ENTRIES_MAX: usize = 1 << 17;
const STORED: &str = "stored";
const LIVE: &str = "live";
/// In a state, `live` is wrapped in a record with this field, which reports do not show.
const OPAQUE: &str = "~opaque";

/// The outcome of a call, and its action if it has declared one. An action without fields does not use the store.
pub type DeclaredStep = (Outcome, Option<Term>);

/// What the calls of one instance have declared.
pub struct StoreSteps {
    /// Carries out an action on the contents that it has.
    store: fn(&Term) -> Term,
    known: RwLock<Known>,
}

#[derive(Default)]
struct Known {
    /// By node, and then by event and state without contents.
    steps: FxHashMap<usize, FxHashMap<(Event, Term), Step>>,
    entry_count: usize,
}

struct Step {
    action: Term,
    /// By the answer without contents: the outcome in some state.
    outcomes: FxHashMap<Term, Outcome>,
}

impl StoreSteps {
    /// `store` answers an action.
    pub fn new(store: fn(&Term) -> Term) -> Self {
        Self { store, known: RwLock::default() }
    }

    /// The outcome of a step. It makes the `call` unless an earlier one had the same event and answer.
    ///
    /// # Errors
    /// Those of `call`.
    pub fn handle(
        &self,
        node: usize,
        state: &Term,
        event: &Event,
        call: &dyn Fn() -> Result<DeclaredStep, String>,
    ) -> Result<Outcome, String> {
        let input = (event.clone(), without_contents(state));
        let known = || self.known.read();
        let action = known().step(node, &input).map(|step| step.action.clone());
        let Some(action) = action else {
            let (outcome, action) = call()?;
            if let Some(action) = action {
                let step = Step { action, outcomes: FxHashMap::default() };
                self.add(|known| {
                    known.steps.entry(node).or_default().entry(input).or_insert(step);
                });
            }
            return Ok(outcome);
        };
        let answer = self.act(&action, state);
        let contents = Contents::after(state, &answer);
        let answer = without_contents(&answer);
        if let Some(outcome) = known().step(node, &input).and_then(|step| step.outcomes.get(&answer)) {
            return Ok(contents.put_into(outcome));
        }
        let (outcome, declared) = call()?;
        // An answer may be a refusal, or ask for a function of the model. Then the call declares nothing.
        if declared == Some(action) && contents.put_into(&outcome) == outcome {
            self.add(|known| {
                if let Some(step) = known.steps.get_mut(&node).and_then(|steps| steps.get_mut(&input)) {
                    step.outcomes.insert(answer, outcome.clone());
                }
            });
        }
        Ok(outcome)
    }

    /// The state or the disk of a store of this kind, `ms` later. `None` if it stays as it is.
    pub fn count_down(&self, kind: &str, record: &Term, ms: u32) -> Option<Term> {
        let action =
            Term::record([("store", kind.into()), ("action", "count_down".into()), ("ms", Term::Int(ms.into()))]);
        let answer = self.act(&action, record);
        answer.get(STORED).or(answer.get(LIVE)).is_some().then(|| Contents::after(record, &answer).replace(record))
    }

    fn act(&self, action: &Term, state: &Term) -> Term {
        if action.fields().is_empty() {
            return action.clone();
        }
        let contents = [(STORED, state[STORED].clone()), (LIVE, state[LIVE][OPAQUE].clone())];
        (self.store)(&Term::record(contents.into_iter().chain(action.fields().iter().cloned())))
    }

    fn add(&self, insert: impl FnOnce(&mut Known)) {
        let mut known = self.known.write();
        if known.entry_count >= ENTRIES_MAX {
            *known = Known::default();
        }
        known.entry_count += 1;
        insert(&mut known);
    }
}

impl Known {
    fn step(&self, node: usize, input: &(Event, Term)) -> Option<&Step> {
        self.steps.get(&node)?.get(input)
    }
}

/// The fields `stored` and `live` of a state.
struct Contents {
    stored: Term,
    live: Term,
}

impl Contents {
    /// An answer has only the contents that have changed.
    fn after(state: &Term, answer: &Term) -> Self {
        Self {
            stored: answer.get(STORED).unwrap_or(&state[STORED]).clone(),
            live: answer.get(LIVE).map_or_else(|| state[LIVE].clone(), |live| Term::record([(OPAQUE, live.clone())])),
        }
    }

    /// The same outcome with these contents, in its state and in what it saves.
    fn put_into(&self, outcome: &Outcome) -> Outcome {
        let effect = |effect: &Effect| match effect {
            Effect::Save(disk) => Effect::Save(self.replace(disk)),
            other => other.clone(),
        };
        Outcome {
            state: self.replace(&outcome.state),
            effects: outcome.effects.iter().map(effect).collect(),
            reached: outcome.reached.clone(),
        }
    }

    fn replace(&self, record: &Term) -> Term {
        let field = |(name, value): &(&'static str, Term)| match *name {
            STORED => (STORED, self.stored.clone()),
            LIVE => (LIVE, self.live.clone()),
            _ => (*name, value.clone()),
        };
        Term::Record { fields: record.fields().iter().map(field).collect() }
    }
}

/// Keeps the names of the contents, because the effects depend on which of them an answer has changed.
fn without_contents(record: &Term) -> Term {
    Contents { stored: Term::Null, live: Term::Null }.replace(record)
}
