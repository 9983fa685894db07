//! Keeps the results of an instance's code, for all searches and reports of a run.

use std::hash::Hash;
use std::sync::{Arc, PoisonError, RwLock};

use rustc_hash::FxHashMap;

use super::{Event, Handlers, Outcome, Term};

/// Random walks find new values without end, so a table starts again at this size.
const RESULTS_MAX: usize = 1 << 19;

/// Results by arguments. Errors are never forgotten: one that depends on chance or on time must still replay.
pub(crate) struct Memo<K, V>(RwLock<FxHashMap<K, Result<V, String>>>);

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(RwLock::default())
    }
}

impl<K: Eq + Hash, V: Clone> Memo<K, V> {
    pub(crate) fn get(&self, key: K, compute: &dyn Fn(&K) -> Result<V, String>) -> Result<V, String> {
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

/// A node, its state and an event; or without an event, a node that starts with this disk.
type Call = (usize, Option<Term>, Option<Event>);

/// An instance whose code runs once for each input.
pub(crate) struct Memoised {
    pub(crate) code: Arc<dyn Handlers>,
    steps: Memo<Call, Arc<Outcome>>,
    findings: Memo<(&'static str, Term, Option<Term>), Option<String>>,
    histories: Memo<[Term; 2], Term>,
    objects: Memo<[Term; 2], (Term, Term)>,
}

impl Memoised {
    pub(crate) fn new(code: Arc<dyn Handlers>) -> Self {
        let (steps, findings, histories, objects) = Default::default();
        Self { code, steps, findings, histories, objects }
    }

    pub(crate) fn step(&self, call: Call) -> Result<Arc<Outcome>, String> {
        self.steps.get(call, &|(node, value, event)| {
            let outcome = match value.as_ref().zip(event.as_ref()) {
                Some((state, event)) => self.code.handle(*node, state, event),
                None => self.code.start(*node, value.as_ref()),
            };
            outcome.map(Arc::new)
        })
    }

    pub(crate) fn judge(
        &self,
        name: &'static str,
        scene: Term,
        before: Option<Term>,
    ) -> Result<Option<String>, String> {
        self.findings.get((name, scene, before), &|(name, scene, before)| self.code.judge(name, scene, before.as_ref()))
    }

    pub(crate) fn record(&self, history: &Term, fact: &Term) -> Result<Term, String> {
        self.histories.get([history.clone(), fact.clone()], &|_| self.code.record(history, fact))
    }

    pub(crate) fn apply(&self, object: &Term, operation: &Term) -> Result<(Term, Term), String> {
        self.objects.get([object.clone(), operation.clone()], &|_| self.code.apply(object, operation))
    }
}
