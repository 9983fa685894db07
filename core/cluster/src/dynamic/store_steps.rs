//! Which steps of a store in Python need no call of the model?
//!
//! The *contents* of a store are its fields `stored` and `live`. Its code in Python learns about them by *questions* to
//! the store in Rust: it executes a command, or reads one part. A call returns its questions, and all calls for one
//! event form a tree. Here a script of Redis takes a lock:
//!
//! ```text
//! GET lock
//! |- client1: answer False
//! `- nil:     SET lock client0
//!             `- OK: answer True
//! ```
//!
//! In a state with other keys, quorate asks these questions itself, and follows the answers. If they lead to an outcome,
//! that is the result, with the new contents. Otherwise it calls the model, and the tree gets a branch.
//!
//! # Why the outcome is that of a call
//!
//! A handler is deterministic. Its inputs are the event, the state without the contents, and the answers. So with equal
//! answers so far it asks the same next question, or ends in the same way. That needs a step which has used the contents
//! in no other way. `python/quorate/_dialogue.py` has the guards for that, and a step that fails one returns no
//! questions.

use parking_lot::RwLock;
use rustc_hash::FxHashMap;

use super::{Effect, Event, Outcome, Term};

/// Random walks find new values without end, so the trees start again at this size.
const TURNS_MAX: usize = 1 << 18;
/// A longer script keeps its call. This bounds the depth of a tree, which is freed recursively.
const QUESTIONS_MAX: usize = 64;
const STORED: &str = "stored";
const LIVE: &str = "live";
/// In a state, `live` is wrapped in a record with this field, which reports do not show.
const OPAQUE: &str = "~opaque";

/// The outcome of a call, and the list of its questions if it depends on the contents only through those.
pub type DeclaredStep = (Outcome, Option<Term>);

/// A node, an event, and the state without its contents.
type Input = (usize, Event, Term);

/// What the calls of one instance have declared.
pub struct StoreSteps {
    /// Answers a question about the contents that it has.
    store: fn(&Term) -> Term,
    trees: RwLock<Trees>,
}

#[derive(Default)]
struct Trees {
    roots: FxHashMap<Input, Turn>,
    /// At least the number of turns in all trees.
    turn_count: usize,
}

/// What a step does after some answers.
#[derive(Default)]
enum Turn {
    /// No call has shown that yet.
    #[default]
    Unknown,
    /// `next` is indexed by the answer without contents.
    Asks { question: Term, next: FxHashMap<Term, Self> },
    /// The outcome has the contents of the call that has shown it.
    Ends(Outcome),
}

impl StoreSteps {
    /// `store` answers a question.
    pub fn new(store: fn(&Term) -> Term) -> Self {
        Self { store, trees: RwLock::default() }
    }

    /// The outcome of a step. It makes the `call` unless an earlier one had the same event and answers.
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
        let input = (node, event.clone(), without_contents(state));
        if let Some(outcome) = self.follow(&input, Contents::of(state)) {
            return Ok(outcome);
        }

        let (outcome, questions) = call()?;
        if let Some(Term::List(questions)) = questions
            && questions.len() <= QUESTIONS_MAX
        {
            self.add_branch(input, Contents::of(state), &questions, &outcome);
        }
        Ok(outcome)
    }

    /// The state or the disk of a store of this kind, `ms` later. `None` if it stays as it is.
    pub fn count_down(&self, kind: &str, record: &Term, ms: u32) -> Option<Term> {
        let question =
            Term::record([("store", kind.into()), ("action", "count_down".into()), ("ms", Term::Int(ms.into()))]);
        let mut contents = Contents::of(record);
        let answer = self.ask(&question, &mut contents);

        answer.get(STORED).or(answer.get(LIVE)).is_some().then(|| contents.replace(record))
    }

    /// Takes a step along its tree. `None` if an answer is new.
    fn follow(&self, input: &Input, mut contents: Contents) -> Option<Outcome> {
        let trees = self.trees.read();
        let mut turn = trees.roots.get(input)?;

        loop {
            match turn {
                Turn::Unknown => return None,
                Turn::Asks { question, next } => turn = next.get(&self.ask(question, &mut contents))?,
                Turn::Ends(outcome) => return Some(contents.put_into(outcome)),
            }
        }
    }

    /// Asks the questions of a call again, and keeps its outcome under their answers.
    fn add_branch(&self, input: Input, mut contents: Contents, questions: &[Term], outcome: &Outcome) {
        let answers: Vec<Term> = questions.iter().map(|question| self.ask(question, &mut contents)).collect();
        // A branch must at least reproduce its own call.
        if contents.put_into(outcome) != *outcome {
            return;
        }

        let mut trees = self.trees.write();
        if trees.turn_count >= TURNS_MAX {
            *trees = Trees::default();
        }
        trees.turn_count += questions.len() + 1;

        let root = trees.roots.entry(input).or_default();
        let last =
            questions.iter().zip(answers).try_fold(root, |turn, (question, answer)| turn.after(question, answer));
        if let Some(last @ Turn::Unknown) = last {
            *last = Turn::Ends(outcome.clone());
        }
    }

    /// Lets the store answer, and change the contents. Returns the answer without them.
    fn ask(&self, question: &Term, contents: &mut Contents) -> Term {
        let given = [(STORED, contents.stored.clone()), (LIVE, contents.live[OPAQUE].clone())];
        let answer = (self.store)(&Term::record(given.into_iter().chain(question.fields().iter().cloned())));

        // An answer has only the contents that have changed.
        if let Some(stored) = answer.get(STORED) {
            contents.stored = stored.clone();
        }
        if let Some(live) = answer.get(LIVE) {
            contents.live = Term::record([(OPAQUE, live.clone())]);
        }
        without_contents(&answer)
    }
}

impl Turn {
    /// The turn after this question and answer, which is added if it is new. `None` if an earlier call has done
    /// something else here.
    fn after(&mut self, asked: &Term, answer: Term) -> Option<&mut Self> {
        if matches!(self, Self::Unknown) {
            *self = Self::Asks { question: asked.clone(), next: FxHashMap::default() };
        }

        match self {
            Self::Asks { question, next } if question == asked => Some(next.entry(answer).or_default()),
            _ => None,
        }
    }
}

/// The fields `stored` and `live` of a state.
struct Contents {
    stored: Term,
    live: Term,
}

impl Contents {
    fn of(state: &Term) -> Self {
        Self { stored: state[STORED].clone(), live: state[LIVE].clone() }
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
