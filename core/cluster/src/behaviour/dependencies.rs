//! Which [rules](crate::history) of a history does each property or assumption depend on?
//!
//! Suppose that rule 0 writes `promised`, rule 1 writes `votes`, and rule 2 writes `broken` and reads `promised`:
//!
//! | reader | names the fields | depends on the rules |
//! |---|---|---|
//! | `agreement` | `votes` | 1 |
//! | `promise-respected` | `broken` | 0, 2 |
//!
//! Only these rules write a field that the reader or one of these rules can see. So by induction over the facts of a
//! run, those fields have the same values if the facts that match none of these rules are left out.
//!
//! The built-in property depends on the rules that no other reader depends on, because only it can report their panics.

use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

/// The built-in property: no handler panics, and none gives two results for one event. A panic in a witness or an
/// assumption also violates it.
pub const HANDLERS_BEHAVE: &str = "handlers-behave";

/// The fields that one rule uses.
#[derive(Clone, Copy)]
pub(super) struct RuleFields {
    pub(super) writes: &'static [&'static str],
    pub(super) reads: &'static [&'static str],
}

/// What a condition can see of the history.
#[derive(Clone, Copy)]
pub(super) enum Sight {
    Nothing,
    Fields(&'static [&'static str]),
    Everything,
}

/// The rules of all properties and assumptions of a protocol, whether or not a check selects them.
pub(super) struct Dependencies {
    /// The names of those that can see some of the history.
    readers: Vec<String>,
    /// By the name of a reader, or of the built-in property, and then indexed by rule. A random seed here would look
    /// like a hash map of the protocol.
    needed: IndexMap<String, Vec<bool>, FxBuildHasher>,
}

impl Dependencies {
    /// `conditions` has the name of its property or assumption for each condition. A name may occur several times.
    pub(super) fn new(rules: &[RuleFields], conditions: &[(&str, Sight)]) -> Self {
        let mut needed: IndexMap<String, Vec<bool>, FxBuildHasher> = IndexMap::default();
        for (name, sight) in conditions {
            let Some(writers) = writers_of(rules, *sight) else { continue };
            let of_reader = needed.entry((*name).to_owned()).or_insert_with(|| vec![false; rules.len()]);
            for (is_needed, is_writer) in of_reader.iter_mut().zip(writers) {
                *is_needed |= is_writer;
            }
            add_inputs(rules, of_reader);
        }
        let readers = needed.keys().cloned().collect();

        let mut unread = Vec::from_iter((0..rules.len()).map(|rule| needed.values().all(|own| !own[rule])));
        add_inputs(rules, &mut unread);
        needed.insert(HANDLERS_BEHAVE.to_owned(), unread);
        Self { readers, needed }
    }

    /// The names of the properties and assumptions that can see some of the history.
    pub(super) fn readers(&self) -> &[String] {
        &self.readers
    }

    /// Whether the property or assumption with this name depends on a rule.
    pub(super) fn is_needed_by(&self, name: &str, rule: usize) -> bool {
        self.needed.get(name).is_some_and(|needed| needed[rule])
    }

    /// Whether only the built-in property depends on some rule.
    pub(super) fn has_unread_rule(&self) -> bool {
        self.needed[HANDLERS_BEHAVE].contains(&true)
    }
}

/// Indexed by rule: whether it writes what a condition can see. `None` if the condition sees nothing.
fn writers_of(rules: &[RuleFields], sight: Sight) -> Option<Vec<bool>> {
    let is_written = |field: &&str| rules.iter().any(|rule| rule.writes.contains(field));

    match sight {
        Sight::Nothing => None,
        Sight::Fields(fields) if fields.iter().all(is_written) => {
            Some(rules.iter().map(|rule| rule.writes.iter().any(|field| fields.contains(field))).collect())
        }
        // A name that no rule writes may belong to a part of a field, as those of the laws of a log do.
        Sight::Fields(_) | Sight::Everything => Some(vec![true; rules.len()]),
    }
}

/// Adds each rule that writes a field which a `needed` rule uses, until there is no further one.
fn add_inputs(rules: &[RuleFields], needed: &mut [bool]) {
    let mut unvisited = Vec::from_iter((0..rules.len()).filter(|ix| needed[*ix]));

    while let Some(user_ix) = unvisited.pop() {
        let RuleFields { writes, reads } = rules[user_ix];
        for (ix, rule) in rules.iter().enumerate() {
            if !needed[ix] && rule.writes.iter().any(|field| writes.contains(field) || reads.contains(field)) {
                needed[ix] = true;
                unvisited.push(ix);
            }
        }
    }
}
