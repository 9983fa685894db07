//! Why is a property violated, or how was a witness reached?
//!
//! A condition answers in one sentence. It knows nodes only by their ids, so reports put in the names later. If node 1
//! is `acceptor0` and there is no node 7, then `Id(1) sent to Id(7)` becomes `acceptor0 sent to Id(7)`.

use std::cell::Cell;

thread_local! {
    /// Whether the caller of the running condition reads only whether there is evidence.
    static IS_SENTENCE_UNREAD: Cell<bool> = const { Cell::new(false) };
}

/// How `{:?}` begins a node's id. The index and `)` follow.
const ID_START: &str = "Id(";

/// A description of a property's finding that names the nodes and values involved.
///
/// Write ids with `{:?}`: the reports put the roster's names in their place, so that `Id(1) decided A`
/// reads `acceptor1 decided A`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Evidence {
    /// One sentence, without a full stop.
    pub sentence: String,
    /// The indices of the nodes that [wait](Self::with_waiting).
    pub waiting: Vec<usize>,
}

impl Evidence {
    /// Evidence in one sentence.
    pub fn new(sentence: impl Into<String>) -> Self {
        Self { sentence: sentence.into(), waiting: Vec::new() }
    }

    /// For a deadlock or liveness property: names the nodes that have not reached its goal. The picture of a counterexample
    /// marks them as waiting forever.
    #[must_use]
    pub fn with_waiting(self, nodes: impl IntoIterator<Item = stateright::actor::Id>) -> Self {
        Self { waiting: nodes.into_iter().map(usize::from).collect(), ..self }
    }

    /// Evidence that is built only if it may be shown.
    ///
    /// A deadlock or liveness condition finds something in most states, and a search needs none of these sentences.
    pub fn lazily(build: impl FnOnce() -> Self) -> Self {
        if IS_SENTENCE_UNREAD.get() { Self::new(String::new()) } else { build() }
    }

    /// Runs a condition for a caller that asks only whether there is evidence. [Lazy](Self::lazily) sentences are empty.
    pub fn unread<T>(condition: impl FnOnce() -> T) -> T {
        /// Restores the flag, also if a limit cancels the condition.
        struct Restore(bool);
        impl Drop for Restore {
            fn drop(&mut self) {
                IS_SENTENCE_UNREAD.set(self.0);
            }
        }

        let _restore = Restore(IS_SENTENCE_UNREAD.replace(true));
        condition()
    }

    /// Replaces every id printed with `{:?}` by its `name`. An id for which that returns `None` stays as it is.
    pub fn with_names(&self, name: impl Fn(usize) -> Option<String>) -> Self {
        let mut sentence = String::with_capacity(self.sentence.len());
        let mut rest = self.sentence.as_str();

        while let Some((before, after)) = rest.split_once(ID_START) {
            sentence.push_str(before);

            // `NodeId(2)` is another type.
            let is_in_longer_name = before.ends_with(|c: char| c.is_alphanumeric() || c == '_');
            if !is_in_longer_name
                && let Some((node_ix, after_id)) = split_index(after)
                && let Some(node_name) = name(node_ix)
            {
                sentence.push_str(&node_name);
                rest = after_id;
            } else {
                sentence.push_str(ID_START);
                rest = after;
            }
        }

        sentence.push_str(rest);
        Self { sentence, waiting: self.waiting.clone() }
    }
}

/// Splits `1) decided` into the index 1 and ` decided`. `None` unless `text` begins with a number and `)`.
fn split_index(text: &str) -> Option<(usize, &str)> {
    let digit_count = text.bytes().take_while(u8::is_ascii_digit).count();
    let (digits, rest) = text.split_at(digit_count);
    Some((digits.parse().ok()?, rest.strip_prefix(')')?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_become_names_and_the_rest_stays() {
        let name = |ix| (ix < 2).then(|| format!("n{ix}"));
        let named = Evidence::new("Id(0) and Id(1), not Id(7), Id(x or NodeId(1)").with_names(name);
        assert_eq!(named.sentence, "n0 and n1, not Id(7), Id(x or NodeId(1)");
    }
}
