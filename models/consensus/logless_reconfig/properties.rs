//! What the observer records, the properties, and the witnesses.

use quorate::Id;
use quorate::model::{Facts, Node, Property, Step};
use quorate::system::Evidence;
use serde::Serialize;

use super::{Config, LoglessReconfig, Member, State, Status, Term};

/// An event that the observer records.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Fact {
    /// A server became the primary of a term, with this log.
    Elected(Term, Id, Vec<Term>),
    /// The primary of a term committed this log.
    Committed(Term, Vec<Term>),
}

/// The facts of a run, sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct History(Vec<Fact>);

impl quorate::model::History for History {
    type Fact = Fact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &Fact) {
        if let Err(ix) = self.0.binary_search(fact) {
            self.0.insert(ix, fact.clone());
        }
    }
}

impl History {
    fn elections(&self) -> impl Iterator<Item = (Term, Id, &[Term])> {
        self.0.iter().filter_map(|fact| match fact {
            Fact::Elected(term, id, log) => Some((*term, *id, &log[..])),
            Fact::Committed(..) => None,
        })
    }

    fn commits(&self) -> impl Iterator<Item = (Term, &[Term])> {
        self.0.iter().filter_map(|fact| match fact {
            Fact::Committed(term, log) => Some((*term, &log[..])),
            Fact::Elected(..) => None,
        })
    }
}

/// Records the facts of a step.
pub(super) fn observe(step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    let Some(State::Server(me)) = step.after else { return };
    let Status::Primary(progress) = &me.role else { return };
    let term = me.durable.term;
    let log = &me.durable.log;
    let known = step.before.and_then(|State::Server(before)| match &before.role {
        Status::Primary(progress) if before.durable.term == term => Some(progress.commit),
        _ => None,
    });
    match known {
        None => facts.push(Fact::Elected(term, step.node, log.clone())),
        Some(known) if progress.commit > known => facts.push(Fact::Committed(term, log[..progress.commit].to_vec())),
        Some(_) => {}
    }
}

/// All properties.
pub(super) fn all() -> Vec<Property<LoglessReconfig>> {
    vec![
        Property::always("election-safety", "Each term has at most one primary").by_history(two_primaries),
        Property::always("leader-completeness", "A new primary has all entries that are committed in earlier terms")
            .by_history(lost_entry),
        Property::always("state-machine-safety", "No two entries are committed at one index").by_history(conflict),
        Property::sometimes("committed-again", "Two primaries commit entries").by_history(committed_again),
        Property::sometimes("two-behind", "A server is two reconfigurations behind another").by_nodes(config, behind),
        Property::sometimes("superseded", "A configuration supersedes one with a higher version, by its later term")
            .by_nodes(config, superseded),
    ]
}

fn two_primaries(_: &LoglessReconfig, history: &History) -> Option<Evidence> {
    history.elections().find_map(|(term, one, _)| {
        let (_, other, _) = history.elections().find(|(same, other, _)| *same == term && *other != one)?;
        Some(Evidence::new(format!("{one:?} and {other:?} are both elected in term {term}")))
    })
}

fn lost_entry(_: &LoglessReconfig, history: &History) -> Option<Evidence> {
    history.commits().find_map(|(term, committed)| {
        let (later, id, _) =
            history.elections().find(|(later, _, log)| *later > term && !log.starts_with(committed))?;
        Some(Evidence::new(format!(
            "entry {} is committed in term {term}, and {id:?} is elected in term {later} without it",
            committed.len()
        )))
    })
}

fn conflict(_: &LoglessReconfig, history: &History) -> Option<Evidence> {
    history.commits().find_map(|(term, log)| {
        history.commits().find_map(|(other, rival)| {
            let index = log.iter().zip(rival).position(|(one, other)| one != other)? + 1;
            Some(Evidence::new(format!("terms {term} and {other} commit different entries at index {index}")))
        })
    })
}

fn committed_again(_: &LoglessReconfig, history: &History) -> Option<Evidence> {
    let (first, _) = history.commits().next()?;
    let (last, _) = history.commits().last()?;
    (first < last).then(|| Evidence::new(format!("entries are committed in terms {first} and {last}")))
}

fn config(_: &LoglessReconfig, node: &Node<'_, Member>) -> Option<Config> {
    node.storage.map(|durable| durable.config)
}

fn behind(_: &LoglessReconfig, configs: &[Option<Config>]) -> Option<Evidence> {
    let versions = || configs.iter().flatten().map(|config| config.version);
    let low = versions().min()?;
    let high = versions().max()?;
    (high >= low + 2).then(|| Evidence::new(format!("versions {low} and {high} are both in use")))
}

fn superseded(_: &LoglessReconfig, configs: &[Option<Config>]) -> Option<Evidence> {
    let new = configs.iter().flatten().max()?;
    let old = configs.iter().flatten().find(|old| old.version > new.version)?;
    Some(Evidence::new(format!(
        "version {} of term {} supersedes version {} of term {}",
        new.version, new.term, old.version, old.term
    )))
}
