//! Keeps the results of an instance's code, for all searches and reports of a run.

use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::{Mutex, RwLock};
use quorate_system::refusal::Breakdown;
use quorate_system::system::{Caption, Diagram, ShownNode};
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::batches::Lookahead;
use super::read_tree::ReadTree;
use super::{Event, Handlers, Judgement, Outcome, Term};

/// Random walks find new values without end, so a table starts again at this size.
const RESULTS_MAX: usize = 1 << 19;
const FREED_ELSEWHERE_MIN: usize = 1 << 14;

/// Makes a call, and turns its error or its refusal into a value that can be kept.
fn attempt<T>(call: impl FnOnce() -> Result<T, String>) -> Result<T, Breakdown> {
    quorate_system::cancel::point();
    quorate_system::running::attempt(call)?.map_err(Breakdown::Panic)
}

/// A key with its hash. Hashing a large state again for each insertion and each growth of the table is expensive.
#[derive(PartialEq, Eq)]
struct Hashed<K> {
    hash: u64,
    key: K,
}

impl<K> Hash for Hashed<K> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.hash);
    }
}

/// Results by arguments. Errors are never forgotten: one that depends on chance or on time must still replay.
pub(crate) struct Memo<K, V>(RwLock<FxHashMap<Hashed<K>, Result<V, Breakdown>>>);

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(RwLock::default())
    }
}

impl<K: Eq + Hash, V: Clone> Memo<K, V> {
    pub(crate) fn get(&self, key: K, compute: &dyn Fn(&K) -> Result<V, Breakdown>) -> Result<V, Breakdown> {
        self.get_keeping(key, true, compute)
    }

    fn get_keeping(
        &self,
        key: K,
        keeps_all: bool,
        compute: &dyn Fn(&K) -> Result<V, Breakdown>,
    ) -> Result<V, Breakdown> {
        let key = Hashed { hash: FxBuildHasher.hash_one(&key), key };
        if let Some(result) = self.0.read().get(&key) {
            return result.clone();
        }
        let result = compute(&key.key);
        if result.is_ok() && !keeps_all {
            return result;
        }
        let mut results = self.0.write();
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
        ticks: u32,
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
    /// Only the failures of conditions. Their results are in `trees`.
    judgements: Memo<(&'static str, Term, Option<Term>), Judgement>,
    trees: Mutex<FxHashMap<String, Arc<ReadTree>>>,
    /// By the node that handles a value and the one that has sent it, where there are such.
    captions: Memo<([Option<usize>; 2], Term), Caption>,
    shown: Memo<(usize, Term), Option<ShownNode>>,
    comparables: Memo<Term, Term>,
    histories: Memo<[Term; 2], Term>,
    objects: Memo<[Term; 2], (Term, Term)>,
    corruptions: Memo<(usize, Term), Vec<Term>>,
    ahead: Lookahead,
    /// Whether `steps` has an error.
    has_failed_step: AtomicBool,
}

impl Drop for Memoised {
    /// Freeing many states takes seconds. The process usually ends before a thread has done that.
    fn drop(&mut self) {
        let steps = std::mem::take(self.steps.0.get_mut());
        let ahead = std::mem::take(&mut self.ahead);
        if steps.len() + ahead.state_count() >= FREED_ELSEWHERE_MIN {
            let _ = std::thread::Builder::new().spawn(move || drop((steps, ahead)));
        }
    }
}

impl Memoised {
    pub(crate) fn new(code: Arc<dyn Handlers>) -> Self {
        let (steps, judgements, trees, captions, shown, comparables, histories, objects, corruptions) =
            Default::default();
        Self {
            code,
            steps,
            judgements,
            trees,
            captions,
            shown,
            comparables,
            histories,
            objects,
            corruptions,
            ahead: Lookahead::default(),
            has_failed_step: AtomicBool::new(false),
        }
    }

    pub(crate) fn step(&self, node: usize, call: Call) -> Result<Arc<Outcome>, Breakdown> {
        // The lookahead keeps its own results. But it must not replace an error, which has to replay.
        let is_ahead_first = !self.has_failed_step.load(Ordering::Relaxed);
        if is_ahead_first && let Some(outcome) = self.step_ahead(&call)? {
            return Ok(outcome);
        }

        let outcome = self.steps.get((node, call), &|(_, call)| {
            if !is_ahead_first && let Some(outcome) = self.step_ahead(call)? {
                return Ok(outcome);
            }

            let outcome = attempt(|| match call {
                Call::Start { disk, restarts: 0, ticks: 0 } => self.code.start(node, disk.as_ref()),
                Call::Start { disk, restarts, ticks } => self.code.restart_at(node, disk.as_ref(), *restarts, *ticks),
                Call::Handle { state, event } => self.code.handle(node, state, event),
            })?;
            if let (Some(_), Call::Start { .. }) = (self.code.batches(), call) {
                self.ahead.add_start(&outcome);
            }
            Ok(Arc::new(outcome))
        });
        if outcome.is_err() {
            self.has_failed_step.store(true, Ordering::Relaxed);
        }
        outcome
    }

    /// The result of a call from a batch. `None` if it takes a single call.
    fn step_ahead(&self, call: &Call) -> Result<Option<Arc<Outcome>>, Breakdown> {
        let (Some(batches), Call::Handle { state, event: Event::Timer(timer) }) = (self.code.batches(), call) else {
            return Ok(None);
        };
        let outcome = attempt(|| Ok(self.ahead.step(batches, state, timer)))?.transpose()?;
        Ok(outcome.map(Arc::new))
    }

    pub(crate) fn judge(&self, name: &'static str, scene: Term, before: Option<Term>) -> Result<Judgement, Breakdown> {
        self.judgements.get_keeping((name, scene, before), false, &|(name, scene, before)| {
            if let (Some(batches), None) = (self.code.batches(), before)
                && let Some(judgement) = attempt(|| Ok(self.ahead.judge(batches, name, scene)))?
            {
                return judgement;
            }
            attempt(|| self.code.judge_reading(name, scene, before.as_ref()))
        })
    }

    /// The search keeps the result. A request is too large to be a key.
    pub(crate) fn diagram(&self, request: &Term) -> Option<Diagram> {
        attempt(|| Ok(self.code.diagram(request))).ok()?
    }

    /// The states that handlers have returned so far, each with its node, and the histories.
    pub(crate) fn results(&self) -> (Vec<(usize, Term)>, Vec<Term>) {
        let steps = self.steps.0.read();
        let histories = self.histories.0.read();
        let states =
            steps.iter().filter_map(|(call, outcome)| Some((call.key.0, outcome.as_ref().ok()?.state.clone())));
        let of_batches = self.ahead.returned_states().into_iter().map(|state| (0, state));
        (states.chain(of_batches).collect(), histories.values().flatten().cloned().collect())
    }

    /// The results of a condition so far.
    pub(crate) fn read_tree(&self, condition: &str) -> Arc<ReadTree> {
        let mut trees = self.trees.lock();
        trees.retain(|_, tree| !tree.is_large());
        Arc::clone(trees.entry(condition.to_owned()).or_default())
    }

    pub(crate) fn label(&self, node: Option<usize>, value: &Term) -> Option<String> {
        self.caption(node, None, value).label
    }

    pub(crate) fn caption(&self, node: Option<usize>, sender: Option<usize>, value: &Term) -> Caption {
        let ask =
            || Ok(node.map_or_else(|| self.code.label(value).into(), |node| self.code.caption(node, sender, value)));
        self.captions.get(([node, sender], value.clone()), &|_| attempt(ask)).unwrap_or_default()
    }

    pub(crate) fn show(&self, node: usize, state: &Term) -> Option<ShownNode> {
        self.shown.get((node, state.clone()), &|_| attempt(|| Ok(self.code.show(node, state)))).ok()?
    }

    pub(crate) fn comparable(&self, answer: &Term) -> Result<Term, Breakdown> {
        self.comparables.get(answer.clone(), &|_| attempt(|| self.code.comparable(answer)))
    }

    pub(crate) fn record(&self, history: &Term, fact: &Term) -> Result<Term, Breakdown> {
        self.histories.get([history.clone(), fact.clone()], &|_| attempt(|| self.code.record(history, fact)))
    }

    pub(crate) fn apply(&self, object: &Term, operation: &Term) -> Result<(Term, Term), Breakdown> {
        self.objects.get([object.clone(), operation.clone()], &|_| attempt(|| self.code.apply(object, operation)))
    }

    pub(crate) fn corrupt(&self, node: usize, message: &Term) -> Result<Vec<Term>, Breakdown> {
        self.corruptions.get((node, message.clone()), &|_| attempt(|| self.code.corrupt(node, message)))
    }
}
