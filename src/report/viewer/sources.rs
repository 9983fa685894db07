//! The source of each step of a run.

use std::collections::BTreeMap;

use indexmap::IndexSet;
use quorate_core::cluster::Instance;
use quorate_core::engine::Path;
use quorate_core::system::{Compiled, Excerpt, Explain, Handler};
use serde::Serialize;

use super::crates::Crate;
use super::{dispatch, rust};

/// The crates that define actors around a user's type.
const TOOLKIT: [&str; 6] =
    ["quorate", "quorate_protocol", "quorate_cluster", "quorate_foreign", "quorate_logs", "quorate_tokio"];

/// The functions of each handler in Rust, by the variants of its input.
type Found = BTreeMap<(Compiled, Vec<String>), Vec<Excerpt>>;

/// The functions that the steps of a run call.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Sources {
    /// Each occurs once.
    excerpts: Vec<Excerpt>,
    /// By row: indices into `excerpts`. Row 0 has the starts of all nodes.
    rows: Vec<Vec<usize>>,
    /// Whether the excerpts say which lines have run. Those of Rust mark only the arms that fit the input.
    is_traced: bool,
    /// For Rust: the functions that consult a deviation of the run. Their `ran` has the lines that do.
    deviations: Vec<Excerpt>,
}

impl Sources {
    pub(crate) fn of(system: &dyn Explain, path: &Path, instance: &Instance) -> Self {
        let Some(labeller) = system.report_internals().notes.labeller() else { return Self::default() };
        let mut sources = Self::default();
        let mut compiled = BTreeMap::new();
        let starts = labeller.start_handlers(&path.states[0]).into_iter();
        let starts: IndexSet<usize> =
            starts.flat_map(|handler| sources.add(handler, Vec::new(), &mut compiled)).collect();
        sources.rows.push(starts.into_iter().collect());
        for (states, index) in path.states.windows(2).zip(&path.steps) {
            let action = system.action(&states[0], *index);
            let handler = labeller.handler(&action, &states[0], &states[1]);
            let row = sources.add(handler, dispatch::variants(&action), &mut compiled);
            sources.rows.push(row);
        }
        if let Some((names, _)) = compiled.keys().next() {
            let (module, _) = split(names.protocol);
            let files = Crate::named(module.first().copied().unwrap_or_default());
            let uses = |name: &String| rust::uses_of_deviation(&files.beside(&module), name);
            sources.deviations = instance.deviations.iter().flat_map(uses).collect();
        }
        sources
    }

    /// Returns the indices of its excerpts. `compiled` has the handlers in Rust that were looked up so far.
    fn add(&mut self, handler: Option<Handler>, variants: Vec<String>, compiled: &mut Found) -> Vec<usize> {
        self.is_traced |= matches!(handler, Some(Handler::Traced(_)));
        let excerpts = match handler {
            Some(Handler::Traced(excerpts)) => excerpts,
            Some(Handler::Compiled(names)) => {
                let entry = compiled.entry((names, variants));
                entry.or_insert_with_key(|(names, variants)| find_handler(names, variants).unwrap_or_default()).clone()
            }
            None => Vec::new(),
        };
        excerpts.into_iter().map(|excerpt| self.intern(excerpt)).collect()
    }

    fn intern(&mut self, excerpt: Excerpt) -> usize {
        self.excerpts.iter().position(|known| *known == excerpt).unwrap_or_else(|| {
            self.excerpts.push(excerpt);
            self.excerpts.len() - 1
        })
    }
}

/// The module of a type, from its crate on, and its name without parameters.
fn split(path: &str) -> (Vec<&str>, &str) {
    let mut module: Vec<&str> = path.split('<').next().unwrap_or(path).split("::").collect();
    let name = module.pop().unwrap_or_default();
    (module, name)
}

/// The handler in its source. Without the source it has only a name. `None` if it is part of the toolkit.
fn find_handler(names: &Compiled, variants: &[String]) -> Option<Vec<Excerpt>> {
    let (module, owner) = if names.actor.starts_with("quorate_protocol::short::") {
        // The actor of `protocol!` has the name of the role's type.
        (split(names.protocol).0, names.role.as_str())
    } else {
        // An adapter of the toolkit has the user's type as its parameter.
        let mut types = names.actor.split(['<', '>', ',', ' ']).map(split);
        types.find(|(module, _)| module.first().is_some_and(|krate| !TOOLKIT.contains(krate)))?
    };
    let files = Crate::named(module.first().copied().unwrap_or_default());
    let name = format!("{}::{owner}", module.join("::"));
    let files = files.nearest(&module);
    Some(match rust::handler(&files, owner, names.method) {
        Some(handler) => dispatch::followed(&files, handler, variants),
        None => vec![Excerpt { name, ..Excerpt::default() }],
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_actor_of_the_toolkit_is_not_shown_as_a_handler() {
        let is_shown = |actor| {
            let (role, state) = Default::default();
            find_handler(&Compiled { protocol: actor, actor, role, state, method: "on_msg" }, &[]).is_some()
        };
        assert!(!is_shown("quorate_logs::logs::history::replay::Client"));
        assert!(is_shown("quorate_cluster::adapted::Adapted<my_lock::Client>"));
    }
}
