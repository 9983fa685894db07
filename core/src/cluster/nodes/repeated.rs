//! Which calls of a protocol's code run many times? Those that [create a hash map](crate::hash_maps).
//!
//! A model in another process repeats its own calls. Real nodes are too slow for it, and their twins are compared instead.

use super::NodeGraphs;
use super::calls::{CallResult, NodeCall};
use crate::hash_maps::{Code, Repeats, watch};
use crate::refusal::Refusal;

impl NodeGraphs {
    pub(crate) fn repeats(&self) -> &Repeats {
        &self.repeats
    }

    fn repeats_calls(&self) -> bool {
        !self.behaviour.is_dynamic() && !self.has_real_nodes()
    }

    /// Runs a handler once. If that creates a hash map, it [runs](Self::run) the handler with all tests.
    #[inline]
    pub(super) fn run_once_unless_it_has_maps(&self, call: &NodeCall) -> CallResult {
        let (result, has_maps) = watch(|| self.run_once(call));
        if has_maps && self.repeats_calls() { self.run(call) } else { result }
    }

    /// Runs `call`. Returns its result, and those of its repeats if it has created a hash map.
    #[inline]
    pub(super) fn with_repeats<T>(&self, code: Code, call: impl Fn() -> T) -> (T, Vec<T>) {
        let (result, has_maps) = watch(&call);
        if !has_maps || !self.repeats_calls() {
            return (result, Vec::new());
        }
        (result, (0..self.repeats.count_call(code)).map(|_| call()).collect())
    }

    /// Runs `call`, and raises a [`Refusal`] if it creates a hash map, and the `key` of its result depends on that.
    #[inline]
    pub(crate) fn with_one_result<T, K: PartialEq>(&self, code: Code, call: impl Fn() -> T, key: fn(&T) -> K) -> T {
        let (result, others) = self.with_repeats(code, call);
        if others.iter().any(|other| key(other) != key(&result)) {
            let what = match code {
                Code::Step => "the history's `record`",
                Code::Condition => "a condition",
            };
            let reason =
                format!("{what} gives two results for one state: it may not depend on the order of a hash map");
            Refusal::new(reason).by_mistake().raise();
        }
        result
    }
}
