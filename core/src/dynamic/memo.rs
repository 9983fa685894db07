//! Keeps the results of an instance's code, for all searches and reports of a run.

use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, PoisonError, RwLock};

use rustc_hash::FxHashMap;

use super::{Event, Handlers, Outcome, Term};
use crate::refusal::Refusal;

/// Random walks find new values without end, so a table starts again at this size.
const RESULTS_MAX: usize = 1 << 19;

/// Why a call has no result.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Failure {
    /// An error of the model's own code, which is a violation.
    Error(String),
    Refusal(Refusal),
}

impl Failure {
    /// Continues like a panic of a Rust protocol, which the caller reports with the run that leads to it.
    pub(crate) fn raise(self) -> ! {
        match self {
            Self::Error(error) => resume_unwind(Box::new(error)),
            Self::Refusal(refusal) => refusal.raise(),
        }
    }
}

/// Makes a call, and turns a refusal that it raises into a value that can be kept.
fn attempt<T>(call: impl FnOnce() -> Result<T, String>) -> Result<T, Failure> {
    match catch_unwind(AssertUnwindSafe(call)).map_err(|panic| panic.downcast::<Refusal>()) {
        Ok(result) => result.map_err(Failure::Error),
        Err(Ok(refusal)) => Err(Failure::Refusal(*refusal)),
        Err(Err(panic)) => resume_unwind(panic),
    }
}

/// Results by arguments. Errors are never forgotten: one that depends on chance or on time must still replay.
pub(crate) struct Memo<K, V>(RwLock<FxHashMap<K, Result<V, Failure>>>);

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(RwLock::default())
    }
}

impl<K: Eq + Hash, V: Clone> Memo<K, V> {
    pub(crate) fn get(&self, key: K, compute: &dyn Fn(&K) -> Result<V, Failure>) -> Result<V, Failure> {
        if let Some(result) = self.0.read().unwrap_or_else(PoisonError::into_inner).get(&key) {
            return result.clone();
        }
        let result = compute(&key);
        let mut results = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if results.len() >= RESULTS_MAX {
            results.retain(|_, result| result.is_err());
        }
        results.entry(key).or_insert(result).clone()
    }
}

/// What a node's code is called for.
#[derive(PartialEq, Eq, Hash)]
pub(crate) enum Call {
    /// `restarts` is 0 unless the node counts them.
    Start {
        disk: Option<Term>,
        restarts: u32,
    },
    Handle {
        state: Term,
        event: Event,
    },
}

/// An instance whose code runs once for each input.
pub(crate) struct Memoised {
    pub(crate) code: Arc<dyn Handlers>,
    steps: Memo<(usize, Call), Arc<Outcome>>,
    findings: Memo<(&'static str, Term, Option<Term>), Option<String>>,
    histories: Memo<[Term; 2], Term>,
    objects: Memo<[Term; 2], (Term, Term)>,
    corruptions: Memo<(usize, Term), Vec<Term>>,
}

impl Memoised {
    pub(crate) fn new(code: Arc<dyn Handlers>) -> Self {
        let (steps, findings, histories, objects, corruptions) = Default::default();
        Self { code, steps, findings, histories, objects, corruptions }
    }

    pub(crate) fn step(&self, node: usize, call: Call) -> Result<Arc<Outcome>, Failure> {
        self.steps.get((node, call), &|(_, call)| {
            let outcome = attempt(|| match call {
                Call::Start { disk, restarts: 0 } => self.code.start(node, disk.as_ref()),
                Call::Start { disk, restarts } => self.code.restart(node, disk.as_ref(), *restarts),
                Call::Handle { state, event } => self.code.handle(node, state, event),
            });
            outcome.map(Arc::new)
        })
    }

    pub(crate) fn judge(
        &self,
        name: &'static str,
        scene: Term,
        before: Option<Term>,
    ) -> Result<Option<String>, Failure> {
        self.findings.get((name, scene, before), &|(name, scene, before)| {
            attempt(|| self.code.judge(name, scene, before.as_ref()))
        })
    }

    pub(crate) fn record(&self, history: &Term, fact: &Term) -> Result<Term, Failure> {
        self.histories.get([history.clone(), fact.clone()], &|_| attempt(|| self.code.record(history, fact)))
    }

    pub(crate) fn apply(&self, object: &Term, operation: &Term) -> Result<(Term, Term), Failure> {
        self.objects.get([object.clone(), operation.clone()], &|_| attempt(|| self.code.apply(object, operation)))
    }

    pub(crate) fn corrupt(&self, node: usize, message: &Term) -> Result<Vec<Term>, Failure> {
        self.corruptions.get((node, message.clone()), &|_| attempt(|| self.code.corrupt(node, message)))
    }
}
